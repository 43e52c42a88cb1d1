import { execFileSync, spawnSync } from 'node:child_process';
import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { Refusal } from '../../../../lib/changes/runner/refusal';
import { settableOptions } from '../../../../lib/commands/cli/config-file';
import { setupCommand } from '../../../../lib/commands/cli/setup';
import { parseSettings, permissionProblem } from '../../../../lib/commands/settings/settings-file';
import { templates } from '../../cluster/sources';
import { savedForms } from '../../saved-forms';

/** Runs xcatha-setup in a child process with a configuration file. */
function runWith(file: string, ...args: string[]) {
  const program = join(__dirname, 'xcatha-setup.js');
  const words = [program, '--config', file, ...args];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8', cwd: '/' });
  return { status, stdout, stderr };
}

test('key = value lines are parsed, with comments and quotes', async (t) => {
  const text = '# the site\n\nvip = 10.0.0.100   # virtual\nnic=eth0\nshared-directory = "/a #b"\n';
  t.same(parseSettings(text, 'f'), [
    { key: 'vip', value: '10.0.0.100', line: 3 },
    { key: 'nic', value: 'eth0', line: 4 },
    { key: 'shared-directory', value: '/a #b', line: 5 },
  ]);
});

test('a malformed line is refused with its number and the reason', async (t) => {
  const form = 'must be "key = value", or a comment that begins with #';
  const empty = 'vip has no value: set one, or remove the line';
  const quote = 'the value of vip has an unclosed quote, or text after the closing quote';
  const cases: readonly (readonly [string, string])[] = [
    ...['vip', '= 1', 'vip: 1', '[site]'].map((line) => [line, form] as const),
    ...['vip =', 'vip = # none', 'vip = ""'].map((line) => [line, empty] as const),
    ...['vip = "a" b', 'vip = "a'].map((line) => [line, quote] as const),
  ];
  for (const [line, problem] of cases) {
    try {
      parseSettings(`nic = eth0\n${line}\n`, '/etc/f');
      t.fail(line);
    } catch (error) {
      t.ok(error instanceof Refusal);
      t.same((error as Refusal).problems, [`/etc/f line 2: ${problem}`], line);
    }
  }
});

test('the file is trusted only if nobody but root or the current user can write it', async (t) => {
  t.equal(permissionProblem({ uid: 0, mode: 0o100644 }, 0), undefined);
  t.equal(permissionProblem({ uid: 1000, mode: 0o100600 }, 1000), undefined);
  t.match(permissionProblem({ uid: 1000, mode: 0o100644 }, 0), /^belongs to user 1000/);
  for (const mode of [0o100664, 0o100646])
    t.match(permissionProblem({ uid: 0, mode }, 0), /writable by group or others/);
});

test('an invalid key or value is reported with its line, and the command line overrides the file', async (t) => {
  const file = join(t.testdir(), 'xcatha.conf');
  const writing = (text: string) => writeFileSync(file, text, { mode: 0o644 });
  writing('vip = 10.0.0.100\ncolour = red\nvip = 10.0.0.101\n');
  t.same(runWith(file), {
    status: 2,
    stdout: '',
    stderr: `xcatha-setup: ${file} line 2: unknown key colour: keys are the long options of xcatha-setup --help\nxcatha-setup: ${file} line 3: vip is already set in line 1\n`,
  });
  writing('shared-directory = /s\nnic = eth0\nvip = 1.2.3\n');
  const wrong = {
    status: 2,
    stderr: `xcatha-setup: ${file} line 3: vip "1.2.3" must be an IPv4 address such as 10.0.0.100\n`,
  };
  t.match(runWith(file), wrong);
  t.match(runWith(file, '-v', '1.2'), {
    stderr: 'xcatha-setup: --vip "1.2" must be an IPv4 address such as 10.0.0.100\n',
  });
  writing('shared-directory = /s\nno-fencing = maybe\n');
  t.match(runWith(file), {
    status: 2,
    stderr: `xcatha-setup: ${file} line 2: no-fencing "maybe": must be yes or no\n`,
  });
});

test('generate reads its options from the file', async (t) => {
  const file = join(t.testdir(), 'xcatha.conf');
  writeFileSync(file, 'shared-directory = /s\nvip = 10.0.0.100\nnodes = mn1,mn2\nno-fencing = yes\n', { mode: 0o644 });
  const { status, stdout } = runWith(file, 'generate', '-v', '10.0.0.7', '--templates', templates);
  t.equal(status, 0);
  t.match(stdout, /ip=10\.0\.0\.7/);
  t.match(stdout, /directory=\/s/);
  t.match(stdout, /stonith-enabled=false/);
});

test('a --config file that does not exist is an error', async (t) => {
  t.match(runWith('/nonexistent'), {
    status: 2,
    stderr: 'xcatha-setup: there is no file /nonexistent: correct --config\n',
  });
});

test('every set-up option except --help, --version and --config can be set in the file', async (t) => {
  const keys = settableOptions(setupCommand()).map((option) => option.long);
  for (const key of ['--shared-directory', '--nic', '--vip', '--no-fencing', '--nodes', '--format'])
    t.ok(keys.includes(key), key);
  for (const key of ['--help', '--version', '--config']) t.notOk(keys.includes(key), key);
});

test('the parser accepts any letter case, indentation, and both kinds of quotes and comments', async (t) => {
  const cases: readonly (readonly [string, string, string])[] = [
    ['\tShared_Directory=/Shared', 'shared-directory', '/Shared'],
    ["NIC = 'eth0' # it's the first", 'nic', 'eth0'],
    ['nic = "eth0" # or "eth1"', 'nic', 'eth0'],
    ['fence = mn1=f:username="a #b",ip=1 # BMC', 'fence', 'mn1=f:username="a #b",ip=1'],
    ['fence = "mn1=f:username="root""', 'fence', 'mn1=f:username="root"'],
    ["fence = mn1=f:username=o'neil#1 # it's he", 'fence', "mn1=f:username=o'neil#1"],
  ];
  for (const [line, key, value] of cases) {
    t.same(parseSettings(`; comment\n${line}\n`, 'f'), [{ key, value, line: 2 }], line);
  }
});

test('a semicolon after a value begins a comment', async (t) => {
  const values = [
    ['share', '/etc/slurm'],
    ['fence', 'mn1=f:ip=10.0.1.1,username=root'],
    ['fence', 'mn1=f:username="a ; b"'],
    ['fence', 'mn1=f:password=@/root/bmc'],
    ['fence', 'all=f:pcmk_host_map=mn1:1;mn2:2'],
    ['fence', 'mn1=f'],
  ];
  for (const [key, value] of values) {
    const lines = [`${value} ; BMC of mn1`, `${value}\t;it's new, see #4`, `'${value}' ; a "b"`];
    for (const line of lines) t.same(parseSettings(`${key} = ${line}\n`, 'f'), [{ key, value, line: 1 }], line);
  }
});

test('a semicolon that may or may not belong to a fence value is refused', async (t) => {
  for (const parameters of [
    'username=root; BMC of mn1',
    'ip=10.0.1.1; lanplus',
    'username=root ; BMC of mn1, rack=3',
    'password_script=/root/get ; BMC/iLO of mn1',
    'pcmk_host_list=mn1 mn2 ; both nodes',
  ])
    t.throws(() => parseSettings(`fence = mn1=f:${parameters}\n`, 'f'), /line 1: a ; may belong/, parameters);
});

test('a semicolon that belongs to a value stays, and so does one that stands for a comma', async (t) => {
  const values = [
    ['share', '/a;b'],
    ['ping', '10.0.0.1; 10.0.0.2'],
    ['fence', 'all=f:pcmk_host_map=mn1:1 ; mn2:2'],
    ['fence', 'all=f:pcmk_host_map=mn1.example.com=1 ; mn2.example.com=2'],
    ['fence', 'all=f:pcmk_host_map=mn1.example.com=1; mn2.example.com=2'],
    ['fence', 'all=f:ip=1,pcmk_host_map=mn1:1\\,2; mn2:3\\,4'],
    ['fence', 'all=f:pcmk_host_list=mn1 ; mn2'],
    ['fence', 'mn1=f:password_script=. /etc/profile.d/xcat.sh ; getpw mn1'],
    ['fence', 'mn1=f:password_script=/root/unlock ; /root/get'],
    ['fence', 'mn1=f:password_script=sleep 1; getpw mn1'],
    ['fence', 'all=f:pcmk_host_list=mn1; mn2 mn3'],
    ['fence', 'mn1=f:plug=a ; b,ip=1'],
    ['fence', 'mn1=f:ip=1 ; username=root'],
  ];
  for (const [key, value] of values)
    for (const comment of ['', ' # a ; b'])
      t.same(parseSettings(`${key} = ${value}${comment}\n`, 'f'), [{ key, value, line: 1 }], value + comment);
});

test("the file's encoding and line endings do not change the result", async (t) => {
  const file = join(t.testdir(), 'xcatha.conf');
  const generate = (content: string | Buffer) => {
    writeFileSync(file, content, { mode: 0o644 });
    return runWith(file, 'generate', '--templates', templates);
  };
  const text = '# für mn1\nshared-directory = /s\nvip = 10.0.0.100\nattach = symlink\nno-fencing = yes\nformat = pcs\n';
  const expected = generate(text);
  t.match(expected, { status: 0, stdout: /stonith-enabled --update false/ });
  for (const [form, bytes] of savedForms(text)) t.same(generate(bytes), expected, form);
  t.same(generate(Buffer.from(text, 'latin1')), expected, 'Latin-1 in a comment');
  t.same(generate(text.toUpperCase().replace('/S', '/s')), expected, 'upper case');
  t.match(generate(Buffer.from(`${text}fence = mn1=f:username=jörg\n`, 'latin1')), {
    status: 2,
    stderr: /line 7: the value of fence is not UTF-8/,
  });
  t.match(generate(Buffer.from(text, 'utf16le')), { status: 2, stderr: /UTF-16 without a BOM: save it as UTF-8\n$/ });
});

test('an oversized file, a FIFO and a file of unrelated text are refused with a short message', async (t) => {
  const directory = t.testdir();
  const [file, fifo] = [join(directory, 'xcatha.conf'), join(directory, 'fifo')];
  writeFileSync(file, 'some prose\n'.repeat(1000), { mode: 0o644 });
  t.match(runWith(file), { status: 2, stderr: /^(.* line \d+: .*\n){20}.*: 980 more problems\n$/ });
  truncateSync(file, 2 * 1024 * 1024);
  t.match(runWith(file), { status: 2, stderr: /^xcatha-setup: \S+ is larger than the limit of 1 MiB.*\n$/ });
  execFileSync('mkfifo', [fifo]);
  t.match(runWith(fifo), { status: 2, stderr: /fifo is not a regular file/ });
});

test('generate warns about keys that it does not use', async (t) => {
  const file = join(t.testdir(), 'xcatha.conf');
  writeFileSync(file, 'shared-directory = /s\nvip = 10.0.0.100\nnodes = mn1,mn2\nchecksum = yes\nnightly-keep = 3\n', {
    mode: 0o644,
  });
  t.match(runWith(file, 'generate', '--templates', templates), {
    status: 0,
    // The timer reads only /etc/xcatha.conf.
    stderr: `xcatha-setup: warning: ${file}: generate does not use nodes, checksum, nightly-keep\n`,
  });
});

test('paths and units of the command line are added to those of the file', async (t) => {
  const file = join(t.testdir(), 'xcatha.conf');
  const lines = ['shared-directory = /s', 'vip = 10.0.0.100', 'nodes = mn1,mn2', 'no-fencing = yes'];
  writeFileSync(file, [...lines, 'share = /srv/one', 'share = /srv/two', 'unit = jobd'].join('\n'), { mode: 0o644 });
  const more = ['--share', '/srv/three', '--share', '/srv/two', '--unit', 'report'];
  const { stdout } = runWith(file, 'generate', ...more, '--templates', templates);
  t.strictSame(stdout.match(/\/srv\/\w+/g)?.sort(), ['/srv/one', '/srv/three', '/srv/two']);
  for (const unit of ['jobd', 'report']) t.match(stdout, `systemd:${unit}`);
});
