import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'tap';
import { optionKey, optionRowsHaving } from '../../../../lib/commands/setup/read-options';

/** Runs xcatha-setup in a child process, without a cluster. Only suitable for testing argument handling. */
function runSetup(...args: string[]) {
  const program = join(__dirname, 'xcatha-setup.js');
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, ...args], { encoding: 'utf8', cwd: '/' });
  return { status, stdout, stderr };
}

/** Runs all these command lines in one child process. Not for generate, check and status, whose usage errors end the process. */
function runEach(commandLines: readonly string[][]) {
  const words = [join(__dirname, 'xcatha-setup-batch.js'), JSON.stringify(commandLines)];
  const child = spawnSync(process.execPath, words, { encoding: 'utf8', cwd: '/' });
  return [...child.stderr.matchAll(/(.*?)\0(\d+)\0/gs)].map(([, stderr, code]) => ({ status: Number(code), stderr }));
}

test('invalid arguments give exit code 2 and a one-line error', async (t) => {
  const cases: readonly (readonly [string[], string])[] = [
    [['--foo'], "xcatha-setup: unknown option '--foo': see xcatha-setup --help\n"],
    [['remoev'], 'xcatha-setup: there is no command "remoev": see xcatha-setup --help\n'],
    [['-p'], "xcatha-setup: option '-p, --shared-directory <directory>' argument missing: see xcatha-setup --help\n"],
    [
      ['-p', '/s', '-i', 'eth0', '-v', '1.2.3'],
      'xcatha-setup: --vip "1.2.3" must be an IPv4 address such as 10.0.0.100\n',
    ],
    [
      ['-p', '/s', '-i', 'eth0', '-v', '10.0.0.9', '-t', 'db2'],
      'xcatha-setup: --database "db2" must be sqlite or postgresql or mariadb\n',
    ],
    [
      ['generate', '--format', 'yaml'],
      "xcatha-setup: option '--format <format>' argument 'yaml' is invalid. Allowed choices are crm, pcs, cib.\n",
    ],
  ];
  for (const [args, line] of cases) t.same(runSetup(...args), { status: 2, stdout: '', stderr: line });
});

/** A valid command line. */
const validArguments = ['-p', '/shared/xcat', '-i', 'eth0', '-v', '10.88.0.100', '-n', 'xcatmn'];

/** Invalid arguments, each added to the valid command line or replacing part of it. */
const invalidArguments: readonly (readonly [words: readonly string[], why: RegExp])[] = [
  [['-v', ''], /--vip "" must not be empty/],
  [['-v', 'fd00::100'], /is an IPv6 address/],
  [['-v', '127.0.0.1'], /not a loopback one/],
  [['-v', '0.0.0.0'], /0\.0\.0\.0/],
  [['-v', '224.0.0.1'], /224\.0\.0\.1/],
  [['-v', '10.88.0.100/24'], /must be an IPv4 address/],
  [['-m', '33'], /--netmask "33"/],
  [['-m', '0'], /--netmask "0"/],
  [['-m', '255.0.255.0'], /--netmask "255\.0\.255\.0"/],
  [['-m', ''], /--netmask ""/],
  [['-n', ''], /--hostname ""/],
  [['-n', 'under_score!'], /--hostname "under_score!"/],
  [['-n', 'x'.repeat(300)], /--hostname "x+/],
  [['-p', 'shared/xcat'], /must be an absolute path/],
  [['-p', '/'], /must not be the root directory/],
  [['-p', '/install/ha'], /is inside \/install/],
  [['-p', '/shared/a b'], /must not contain blanks/],
  [['-p', '/shared/../etc'], /must be a plain path/],
  [['-p', '/tmp/xcat'], /is inside the system directory \/tmp/],
  [['-i', ''], /--nic ""/],
  [['-i', 'eth0;reboot'], /--nic "eth0;reboot"/],
  [['-t', 'oracle'], /--database "oracle"/],
  [
    ['-t', 'postgresql', '--database-password-file', 'secret'],
    /--database-password-file "secret" must be an absolute path/,
  ],
  [['--xcat-install', 'curl x | sh'], /--xcat-install "curl x \| sh" is run without a shell/],
  [['--attach', 'glue'], /--attach "glue"/],
  [['--after', 'a b'], /--after "a b"/],
  [['--nodes', ','], /--nodes ","/],
  [['--prefer', 'a b'], /--prefer "a b"/],
  [['--ping', 'gateway'], /--ping "gateway"/],
  [['--fence', 'mn1'], /must be NODE=AGENT/],
  [['--fence', 'mn1=fence_lab:passwd=open'], /has a secret in passwd/],
  [['--fence', 'mn1=fence_lab:plug'], /where key=value is expected/],
  [['--fence', 'mn1=fence_lab', '--fence', 'mn1=fence_lab'], /two devices for mn1/],
  [['--fence', 'mn1=fence_lab', '--no-fencing'], /contradict each other/],
  [['--sbd', '--no-fencing'], /--sbd and --no-fencing contradict each other/],
  [['--device', '/dev/sdz'], /--device and --fstype go together/],
  [['--device', 'sdz', '--fstype', 'xfs'], /--device must be a block device/],
  [['--device', '/dev/sdz', '--fstype', 'gfs2'], /--fstype gfs2 is mounted on all nodes by a clone/],
  [['--device', '/dev/sdz', '--fstype', 'xfs', '--after', 'fence-mn1'], /contradict each other/],
  [['--mount-options', 'noatime'], /requires --device/],
  [['--templates', 'mine'], /--templates "mine" must be an absolute path/],
  [['--config', '/nowhere.conf'], /there is no file \/nowhere\.conf/],
  [['surplus'], /there is no command/],
  [['rollback', 'surplus'], /too many arguments/],
];

test('each invalid value is refused with a one-line reason before the host is examined', async (t) => {
  const results = runEach(invalidArguments.map(([words]) => withArguments(words)));
  for (const [at, [words, why]] of invalidArguments.entries()) {
    const { status, stderr } = results[at];
    t.equal(status, 2, words.join(' '));
    t.match(stderr, why);
    t.match(stderr, /^xcatha-setup: .*\n$/, 'one line');
  }
});

function withArguments(words: readonly string[]): string[] {
  const [flag = '', value = '', ...more] = words;
  const at = validArguments.indexOf(flag);
  if (at >= 0) return [...validArguments.toSpliced(at + 1, 1, value), ...more];
  return flag.startsWith('-') ? [...validArguments, ...words] : [...words];
}

test('the help begins with the options that the set-up requires, and only general ones have no group', async (t) => {
  const sections = runSetup('--help').stdout.split('\n\n');
  const groups = sections.map((text) => text.match(/(?<=^ {2}(-\w, )?)--[\w-]+/gm)).filter((flags) => flags !== null);
  t.same(groups[0], ['--shared-directory', '--nic', '--vip']);
  t.same(
    groups[0],
    optionRowsHaving('required').map(([name]) => `--${optionKey(name)}`),
  );
  t.same(groups.at(-1), ['--version', '--dry-run', '--yes', '--json', '--config', '--help']);
});

test('restore --help marks no option as required, and omits --change-address', async (t) => {
  const { stdout } = runSetup('restore', '--help');
  t.match(stdout, /^Taken from the backup or the cluster, unless given:\n {2}-p,/m);
  t.notMatch(stdout, /pair needs|--change-address/);
});

test("--help shows every option of xCAT's xcatha.py, and examples", async (t) => {
  const { status, stdout } = runSetup('--help');
  t.equal(status, 0);
  for (const word of ['-p,', '-i,', '-v,', '-n,', '-m,', '-t,', '--dry-run', '--no-fencing', 'generate', 'Examples:']) {
    t.ok(stdout.includes(word), word);
  }
});

test('the version goes to standard output', async (t) => {
  t.match(runSetup('--version'), { status: 0, stdout: /^xcatha-setup \d+\.\d+\.\d+\n$/ });
});
