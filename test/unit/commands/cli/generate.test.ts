import { spawnSync } from 'node:child_process';
import { openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { generate } from '../../../../lib/commands/cli/generate';
import type { OptionTexts } from '../../../../lib/options';
import { expected, templates } from '../../cluster/sources';

/** A program like xcatha-setup, whose own flags are those of generate. */
const program = `
  const { Command } = require('commander');
  const { addGenerateCommand } = require(${JSON.stringify(join(__dirname, '../../../../lib/commands/cli/generate.js'))});
  const program = new Command('xcatha-setup').option('-p, --shared-directory <directory>').option('--no-fencing').action(() => console.log('set-up'));
  addGenerateCommand(program);
  program.parseAsync(['node', 'xcatha-setup', ...process.argv.slice(1)]);`;

function run(...args: string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, ['-e', program, '--', ...args], {
    cwd: __dirname,
    encoding: 'utf8',
  });
  return { status, stdout, stderr };
}

const site = ['generate', '--templates', templates, '-p', '/shared', '-v', '10.0.0.100'];
const flags = { format: 'crm', directory: '/shared', ip: '10.0.0.100', fencing: true, templates } as const;

test('generate prints only the configuration', async (t) => {
  t.same(run(...site, '--attach', 'symlink'), { status: 0, stdout: expected('usual.crm'), stderr: '' });
  t.match(run(...site).stdout, ' attach=bind ', 'the default is the same as for the set-up');
  const more = [
    '--format',
    'cib',
    '-n',
    'xcatmn',
    '-i',
    'eth0:0',
    '-m',
    '255.255.255.0',
    '-t',
    'sqlite',
    '--attach',
    'bind',
    '--tune-cluster',
  ];
  const { status, stdout } = run(...site, ...more, '--no-fencing', '--after', 'drbd-clone:promoted', '--not-on', 'mn3');
  t.same([status, withoutLinks(stdout)], [0, withoutLinks(expected('full.xml'))]);
});

/** Removes the links parameter, the only part of the full example that has no flag. */
function withoutLinks(xml: string): string {
  return xml.replace(/^.* name="links" .*\n/m, '');
}

test('default values are omitted from the output', async (t) => {
  t.equal(await generate({ ...flags, format: 'pcs', database: 'sqlite', attach: 'symlink' }), expected('usual.pcs'));
  t.equal(await generate({ ...flags, format: 'cib', attach: 'symlink' }), expected('usual.xml'));
});

test('--not-on bans the group from the named nodes', async (t) => {
  const text = await generate({ ...flags, notOn: 'mn3, mn4' });
  t.match(text, /^location g-xcat-not-on-mn3 g-xcat resource-discovery=never -inf: mn3$/m);
  t.match(text, /^location g-xcat-not-on-mn4 g-xcat resource-discovery=never -inf: mn4$/m);
});

test('an invalid value is reported with the name of its flag', async (t) => {
  const bad: [OptionTexts, RegExp][] = [
    [{ ip: '10.0.0.300' }, /^-v, --vip 10\.0\.0\.300: must be an IPv4 or IPv6 address/],
    [{ ip: '' }, /^-v, --vip: must not be empty$/],
    [{ directory: 'shared' }, /^-p, --shared-directory shared: must be an absolute path$/],
    [{ netmask: '33' }, /^-m, --netmask 33: must be a prefix length/],
    [{ ip: 'fd00::100', netmask: '255.255.255.0' }, /^-m, --netmask 255.255.255.0: must be a prefix length such as 64/],
    [{ nic: 'eth 0' }, /^-i, --nic eth 0: /],
    [{ hostname: 'a_b' }, /^-n, --hostname a_b: /],
    [{ hostname: 'a\nb' }, /^-n, --hostname a\?b: /],
    [{ database: 'oracle' }, /^-t, --database oracle: must be one of /],
    [{ attach: 'glue' }, /^--attach glue: must be one of symlink, bind$/],
    [{ after: 'a b' }, /^--after a b: must be the id of a resource/],
    [{ after: 'g-xcat' }, /^--after g-xcat: is part of the group itself$/],
    [{ notOn: 'mn3,-x' }, /^--not-on mn3,-x: must be names of cluster nodes/],
    [{ templates: '/nonexistent' }, /^cannot read the template \/nonexistent\/group\.crm: there is no such file$/],
  ];
  for (const [wrong, message] of bad) {
    await t.rejects(generate({ ...flags, ...wrong }), { code: 2, message }, JSON.stringify(wrong));
  }
});

test('a usage error gives exit code 2, one line on stderr and nothing on stdout', async (t) => {
  const bad: [string[], string][] = [
    [['-v', '10.0.0.300'], '-v, --vip 10.0.0.300: must be an IPv4 or IPv6 address such as 10.0.0.100 or fd00::100'],
    [['--format', 'yaml'], "option '--format <format>' argument 'yaml' is invalid. Allowed choices are crm, pcs, cib."],
    [['--frob'], "unknown option '--frob'"],
    [['-n'], "option '-n, --hostname <name>' argument missing"],
  ];
  for (const [args, message] of bad) {
    t.same(run(...site, ...args), { status: 2, stdout: '', stderr: `xcatha-setup: ${message}\n` });
  }
});

test('all missing options are reported in one line', async (t) => {
  const hint = 'required: see xcatha-setup generate --help';
  const missing: [string[], string][] = [
    [[], `-v, --vip and -p, --shared-directory are ${hint}`],
    [['-p', '/shared'], `-v, --vip is ${hint}`],
    [['-v', '10.0.0.300'], `-p, --shared-directory is ${hint}`],
  ];
  for (const [args, message] of missing) {
    t.same(run('generate', ...args), { status: 2, stdout: '', stderr: `xcatha-setup: ${message}\n` });
  }
});

test('generate fails if its output cannot be written', async (t) => {
  const full = openSync('/dev/full', 'w');
  const { status, stderr } = spawnSync(process.execPath, ['-e', program, '--', ...site], {
    cwd: __dirname,
    encoding: 'utf8',
    stdio: ['ignore', full, 'pipe'],
  });
  t.equal(status, 1);
  t.match(stderr, /^xcatha-setup: cannot write the result: ENOSPC[^\n]*\n$/);
});

test('the pcs script passes no secret as an argument', async (t) => {
  const directory = t.testdir();
  const [community, file] = [join(directory, 'community'), join(directory, 'password')];
  writeFileSync(community, 'private\n', { mode: 0o600 });
  writeFileSync(file, 'Grüße1\n', { mode: 0o600 });
  const fence = ['--fence', `mn1=fence_x:community=@${community},password=@${file}`];
  const { status, stdout } = run(...site, '--format', 'pcs', ...fence);
  t.equal(status, 0);
  t.match(
    stdout.split('\n').filter((line) => /private|Grüße1/.test(line)),
    [/^printf .*"private"/, /^printf .*"Grüße1"/],
  );
  t.match(run(...site, ...fence), {
    status: 2,
    stdout: /^$/,
    stderr: /password of fence-mn1 .* crm would alter: use --format cib/,
  });
});

test('storage fencing provides unfencing, and alone it gets a warning', async (t) => {
  t.match(run(...site, '--fence', 'all=fence_scsi:devices=/dev/sdb'), {
    stdout: /meta failure-timeout=5min provides=unfencing/,
    stderr: /a fenced node keeps the virtual address/,
  });
});

test('a comma that may be missing in --fence gets a warning, which is not part of the output', async (t) => {
  const { status, stdout, stderr } = run(
    ...site,
    '--fence',
    'all=fence_apc:ip=10.0.1.9,pcmk_host_map=mn1:1;mn2:2 switch=2',
  );
  t.equal(status, 0);
  t.match(stdout, 'pcmk_host_map="mn1:1;mn2:2 switch=2"');
  t.notMatch(stdout, 'comma');
  t.match(stderr, /^xcatha-setup: warning: --fence all: .*write\s+pcmk_host_map=…,switch=…/s);
});
