import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'tap';

/** Runs xcatha-failover in a child process. Only suitable for testing argument handling. */
function runFailover(...args: string[]) {
  const program = join(__dirname, 'xcatha-failover.js');
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, ...args], { encoding: 'utf8', cwd: '/' });
  return { status, stdout, stderr };
}

test('invalid arguments give exit code 2 and a one-line error', async (t) => {
  const either = 'xcatha-failover: give either --activate or --deactivate: see xcatha-failover --help [bad-option]\n';
  const cases: readonly (readonly [string[], string])[] = [
    [[], either],
    [['-a', '-d'], either],
    [['--is-active', '-d'], 'xcatha-failover: --is-active takes no other options [bad-option]\n'],
    [['--drill', '-a'], 'xcatha-failover: --drill moves both ways: omit --activate and --deactivate [bad-option]\n'],
    [['-d', '--json'], 'xcatha-failover: --json can only be used with --drill [bad-option]\n'],
    [['-x'], "xcatha-failover: unknown option '-x': see xcatha-failover --help\n"],
    [
      ['-a', '-v', '1.2.3'],
      'xcatha-failover: -v, --vip: must be an IPv4 or IPv6 address such as 10.0.0.100 or fd00::100 [bad-option]\n',
    ],
    [
      ['-d', '--owner-is-off', 'mn1'],
      'xcatha-failover: --owner-is-off can only be used with --activate [bad-option]\n',
    ],
    ...['soon', '', '1.5h'].map((time): [string[], string] => [
      ['-d', '--wait-for-requests', time],
      'xcatha-failover: --wait-for-requests: must be a time such as 90s or 10min [bad-option]\n',
    ]),
  ];
  for (const [args, line] of cases) t.same(runFailover(...args), { status: 2, stdout: '', stderr: line });
});

test("--help shows the flags of xCAT's xcatha.py, examples and exit codes", async (t) => {
  const { status, stdout } = runFailover('--help');
  t.equal(status, 0);
  for (const word of ['-a,', '-d,', '-p,', '-i,', '-v,', '-m,', '-t,', '--dry-run', 'Examples:', 'Exit codes:']) {
    t.ok(stdout.includes(word), word);
  }
  t.match(runFailover('--version'), { status: 0, stdout: /^xcatha-failover \d+\.\d+\.\d+\n$/ });
});
