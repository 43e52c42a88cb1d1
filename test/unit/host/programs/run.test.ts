import { readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { test } from 'tap';
import { identityOf } from '../../../../lib/host/programs/processes';
import { failureText, run, runOk, useSeparateProcessGroups } from '../../../../lib/host/programs/run';
import { Deadline, waitUntil } from '../../../../lib/ocf/deadline';
import { tryCall } from '../../../../lib/ocf/failure';
import { failureFrom } from '../../support';

test('run closes the files of a command, whether or not it can be started', async (t) => {
  const directory = t.testdir({ input: 'text' });
  const files = (output: string) => ({ inputFile: `${directory}/input`, outputFile: `${directory}/${output}` });
  const openFiles = () =>
    readdirSync('/proc/self/fd')
      .map((descriptor) => tryCall(() => readlinkSync(`/proc/self/fd/${descriptor}`)))
      .filter((path) => path?.startsWith(directory));

  await run('cat', [], files('copy'));
  t.equal(readFileSync(`${directory}/copy`, 'utf8'), 'text');
  t.strictSame(openFiles(), [], 'it has run');
  await t.rejects(run('cat', [], files('copy')), { code: 'EEXIST' });
  t.strictSame(openFiles(), [], 'its output file exists');
  await t.rejects(run('cat', ['\0'], files('other')), /null bytes/);
  t.strictSame(openFiles(), [], 'its argument is invalid');
});

test("run returns a command's output and exit code", async (t) => {
  const result = await run('sh', ['-c', 'echo out; echo err >&2; exit 3']);
  t.strictSame(result, {
    command: "sh -c 'echo out; echo err >&2; exit 3'",
    code: 3,
    stdout: 'out',
    stderr: 'err',
    timedOut: false,
    missing: false,
    refusal: undefined,
    survivor: undefined,
  });
});

test('arguments are passed verbatim, without a shell', async (t) => {
  const words = ['a b', '$HOME', '*', "it's", '"', '\\', ';', '', '節'];
  const { stdout } = await run('printf', ['%s|', ...words]);
  t.equal(stdout, `${words.join('|')}|`);
});

test('a command inherits no environment variables, and gets HOME, LC_ALL and a PATH with xCAT', async (t) => {
  process.env.SECRET = 'x';
  t.teardown(() => delete process.env.SECRET);
  const { stdout } = await run('env', [], { env: { EXTRA: 'y' } });
  t.notMatch(stdout, /^SECRET=/m);
  for (const line of ['EXTRA=y', 'LC_ALL=C', 'XCATROOT=/opt/xcat']) t.ok(stdout.split('\n').includes(line), line);
  t.match(stdout, /^HOME=\/root$/m);
  t.match(stdout, /^PATH=\S*:\/opt\/xcat\/sbin:/m);
});

test('long output is returned complete, including multi-byte characters', async (t) => {
  const script = 'process.stdout.write("節".repeat(300000)); process.stderr.write("é".repeat(300000))';
  const { stdout, stderr } = await run(process.execPath, ['-e', script]);
  t.equal(stdout === '節'.repeat(300_000), true);
  t.equal(stderr === 'é'.repeat(300_000), true);
});

test('standard input is the given text, or nothing', async (t) => {
  t.equal((await run('cat', [], { input: 'one\ntwo' })).stdout, 'one\ntwo');
  t.equal((await run('cat', [])).stdout, '');
});

test('a command that times out is killed, and its output so far is kept', async (t) => {
  const timers = t.capture(globalThis, 'setTimeout', setTimeout);
  // The time limit expires as soon as the command has printed something.
  const expire = () =>
    timers
      .args()
      .find(([, ms]) => ms === 600_000)?.[0]();
  const result = await run('sh', ['-c', 'echo begun; exec sleep infinity'], { timeoutMs: 600_000, onOutput: expire });
  t.match(result, { code: undefined, timedOut: true, stdout: 'begun' });
  t.equal(failureText(result), "sh -c 'echo begun; exec sleep infinity' timed out: begun");
});

test("a deadline can shorten a command's timeout, but not extend it", async (t) => {
  // The command would succeed within the longer of the two.
  t.equal((await run('sleep', ['60'], { timeoutMs: 600_000, deadline: Deadline.in(300) })).timedOut, true);
  t.equal((await run('sleep', ['60'], { timeoutMs: 200, deadline: Deadline.in(600_000) })).timedOut, true);
});

test('run does not wait for a background process that holds its pipe open', async (t) => {
  const result = await run('sh', ['-c', 'sleep 600 & echo $!; exit 4']);
  t.match(result, { code: 4, stdout: /^[1-9]\d*$/, timedOut: false });
  t.ok(result.stdout && process.kill(Number(result.stdout)), 'it is still running');
});

test('a missing program is reported as not installed', async (t) => {
  const result = await run('xcatha-no-such-program', ['--all']);
  t.match(result, { code: undefined, missing: true, timedOut: false });
  t.equal(failureText(result), 'xcatha-no-such-program --all: not installed');
});

test('a program that cannot be executed is reported with its errno', async (t) => {
  const directory = t.testdir({ program: 'no program' });
  const result = await run(`${directory}/program`, []);
  t.match(result, { code: undefined, missing: false, timedOut: false, refusal: 'EACCES' });
  t.match(failureText(result), /could not be started \(EACCES\)$/);
});

test('a command that is killed has no exit code', async (t) => {
  const result = await run('sh', ['-c', 'kill -9 $$']);
  t.match(result, { code: undefined, timedOut: false, missing: false });
  t.match(failureText(result), /was killed$/);
});

test('onOutput receives output as it arrives', async (t) => {
  const pieces: string[] = [];
  const seen = `${t.testdir()}/seen`;
  const onOutput = (piece: string) => {
    pieces.push(piece);
    writeFileSync(seen, '');
  };
  await run('sh', ['-c', 'echo one; until test -e "$0"; do sleep 0.01; done; echo two', seen], { onOutput });
  t.strictSame(pieces, ['one\n', 'two\n']);
});

test('runOk throws a distinct Failure for an error exit, a timeout and a missing program', async (t) => {
  t.equal((await runOk('echo', ['well'])).stdout, 'well');
  const failed = await failureFrom(() => runOk('sh', ['-c', 'echo one; echo two >&2; exit 3']));
  t.strictSame([failed.id, failed.code], ['command-failed', 1]);
  t.match(failed.message, /ended with 3: two$/);
  const late = await failureFrom(() => runOk('sleep', ['60'], { timeoutMs: 100 }));
  t.strictSame([late.id, late.code], ['command-timeout', 1]);
  const missing = await failureFrom(() => runOk('xcatha-no-such-program', []));
  t.strictSame([missing.id, missing.code], ['missing-program', 5]);
});

test('run does not wait for an input stream that never ends', async (t) => {
  t.match(await run('echo', ['done'], { input: new PassThrough() }), { code: 0, stdout: 'done' });
});

test('in its own process group, a command is stopped together with its children', async (t) => {
  useSeparateProcessGroups();
  const stop = new AbortController();
  const result = await run('sh', ['-c', 'sleep 600 & echo $!; wait'], {
    stop: stop.signal,
    onOutput: () => stop.abort(),
  });
  t.match(result, { code: undefined, timedOut: false, stdout: /^[1-9]\d*$/ });
  t.ok(await waitUntil(() => identityOf(Number(result.stdout)) === undefined, Deadline.in(60_000)));
});
