import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import { type Test, test } from 'tap';
import { shellWord } from '../../../../lib/host/programs/shell-word';
import { findProcesses, kill, waitUntil } from '../../../lab/processes';

const undisturbed = 'children: 0,0; interrupted: false\nfinished\n';
/** script(1) gives the command a terminal, which hangs up when script is killed. */
const onTerminal = (words: string) => `exec script --quiet --return --command "exec $RUN ${words}" /dev/null`;

/** The runner preloads nothing into a process that a shell starts. */
const node = [process.execPath, '--require', require.resolve('../../../runner/module-cache')];

/** The command, its children and its logger outlive their shell, and would create files while tap removes the directory. */
function endProcessesIn(directory: string): Promise<void> {
  const haveEnded = () => {
    const remaining = findProcesses((argv) => argv.some((argument) => argument.includes(directory)));
    remaining.forEach(kill);
    return remaining.length === 0;
  };
  return waitUntil(haveEnded, 120_000, 'the processes of the test have ended');
}

/** Starts a shell line in a session of its own, in the directory that is switched. `driven` runs driven-command.ts. */
function start(t: Test, line: string) {
  // A teardown that is registered after t.testdir would run after the removal.
  t.teardown(() => endProcessesIn(t.testdirName));
  const directory = t.testdir({ install: {}, events: '', syslog: '' });
  const read = (name: string) => readFileSync(join(directory, name), 'utf8');
  writeFileSync(join(directory, 'logger'), '#!/bin/sh\nexec cat >>"$(dirname "$0")/syslog"\n', { mode: 0o755 });
  const RUN = [...node, join(__dirname, 'driven-command.js'), directory].map(shellWord).join(' ');
  const env = { PATH: `${directory}:/usr/bin:/bin`, HA_RSCTMP: directory, MODULE_CACHE: process.env.MODULE_CACHE, RUN };
  const child = spawn('sh', ['-c', line.replace('driven', RUN)], {
    cwd: join(directory, 'install'),
    detached: true,
    env,
  });
  const exited = once(child, 'exit');
  const release = () => writeFileSync(join(directory, 'go'), '');
  return {
    child,
    exited,
    release,
    read,
    events: () => read('events'),
    syslog: () => read('syslog'),
    /** Signals the whole job, as a shell or a terminal does. */
    signal: (name: NodeJS.Signals) => process.kill(-Number(child.pid), name),
    waitFor: (part: string, file = 'events') => waitUntil(async () => read(file).includes(part), 120_000, part),
    async finish() {
      release();
      const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), exited]);
      return { code, stdout, stderr };
    },
  };
}

test('a command leaves its working directory, and SIGHUP disturbs neither it nor its children', async (t) => {
  const command = start(t, 'exec driven');
  await command.waitFor('waiting\nwaiting');
  command.signal('SIGHUP');
  t.match(await command.finish(), { code: 0, stdout: / done\n$/ });
  t.match(command.events(), 'planning in /\n');
  t.match(command.events(), undisturbed);
});

for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  test(`${signal} asks the step to stop, and does not reach its children`, async (t) => {
    const command = start(t, 'exec driven');
    await command.waitFor('waiting\nwaiting');
    command.signal(signal);
    await command.waitFor(`${signal}: stopping`, 'syslog');
    await command.finish();
    t.match(command.events(), 'children: 0,0; interrupted: true');
  });
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  test(`a command whose change has ended its shell logs and ignores one SIGTERM, and a further ${signal} interrupts it`, async (t) => {
    const command = start(t, 'driven ended; exit');
    await command.waitFor('waiting\nwaiting');
    command.child.kill('SIGKILL');
    await command.exited;
    command.signal('SIGTERM');
    await command.waitFor('SIGTERM: ignored', 'syslog');
    t.notMatch(command.syslog(), 'stopping');
    command.signal(signal);
    await command.waitFor(`${signal}: stopping`, 'syslog');
    command.release();
    await command.waitFor('children: 0,0; interrupted: true');
  });
}

for (const words of ['yes', 'json']) {
  test(`a run with --${words} succeeds after its terminal has hung up`, async (t) => {
    const command = start(t, onTerminal(words));
    await command.waitFor('waiting\nwaiting');
    command.child.kill('SIGKILL');
    await command.exited;
    command.release();
    await command.waitFor('exit');
    t.match(command.events(), `${undisturbed}exit 0`);
    await command.waitFor('done\n', 'syslog');
  });
}

test('a plan is refused if the terminal hangs up before the confirmation prompt', async (t) => {
  const command = start(t, onTerminal('slow-plan'));
  await command.waitFor('planning');
  command.child.kill('SIGKILL');
  await command.exited;
  command.release();
  await command.waitFor('exit');
  t.match(command.events(), /^planning.*\nexit 2\n$/);
});

for (const [answer, code, stdout] of [
  ['y', 0, /the plan\s+Run it\? \[y\/N\].*the test goes on if this session ends/s],
  ['n', 2, /not confirmed: nothing was changed/],
] as const) {
  test(`on a terminal, the answer "${answer}" gives exit code ${code}`, async (t) => {
    const command = start(t, onTerminal(''));
    command.child.stdin.write(`${answer}\n`);
    t.match(await command.finish(), { code, stdout });
  });
}

test('a no to a question after an earlier change does not claim that nothing was changed', async (t) => {
  const command = start(t, onTerminal('second'));
  command.child.stdin.write('n\n');
  const { stdout } = await command.finish();
  t.match(stdout, 'not confirmed');
  t.notMatch(stdout, 'nothing was changed');
});

test('a question that nobody answers in five minutes is a no, and the message names --yes', async (t) => {
  const command = start(t, onTerminal('hurried'));
  // Node discards the output of a child that ends before anything reads it.
  const { stdout } = await command.finish();
  t.match(command.events(), /^planning.*\nexit 2\n$/);
  t.match(stdout, /\[y\/N\] \r\n.*no answer in 5 minutes: nothing was changed.*add --yes/s);
});

/** Runs a shell line on a terminal. */
const lineOnTerminal = (line: string) =>
  `exec script --quiet --return --command "${line.replace('driven', '$RUN')}" /dev/null`;

for (const line of [
  'driven | cat',
  'driven | true',
  'driven </dev/null',
  'yes | driven',
  'nohup driven >../log 2>&1',
]) {
  for (const answer of ['y', 'n']) {
    test(`"${line}" shows its warnings and plan on the terminal, and obeys the answer "${answer}"`, async (t) => {
      const command = start(t, lineOnTerminal(line));
      command.child.stdin.write(`${answer}\n`);
      t.match((await command.finish()).stdout, /warning: planned.*the plan\s+Run it\? \[y\/N\]/s);
      t.match(command.events(), answer === 'y' ? `${undisturbed}exit 0` : /^planning.*\nexit 2\n$/);
    });
  }
}

for (const [line, code, output] of [
  ['driven harmful', 2, /the test must be confirmed, and there is no terminal.* add --yes/s],
  ['yes | driven harmful', 2, /no terminal/],
  ['driven harmful yes', 0, / done\n/],
  ['driven harmful json', 0, /"error": null/],
  ['driven harmful dry-run', 0, /^the plan/],
  ['driven', 0, / done\n/],
  [lineOnTerminal('set -m; driven & wait \\$!'), 2, /a background job cannot ask.* add --yes/s],
  [lineOnTerminal('set -m; driven harmful yes & wait \\$!'), 0, / done\s/],
] as const) {
  test(`where it cannot ask, "${line}" ends with ${code}`, async (t) => {
    const command = start(t, line);
    const result = await command.finish();
    t.equal(result.code, code);
    t.match(result.stdout + result.stderr, output);
    t.equal(command.events().includes('waiting'), code === 0 && !line.includes('dry-run'), 'whether the step has run');
  });
}

test('a command that sudo keeps in the background until it uses the terminal asks', async (t) => {
  const likeSudo =
    'set -m; $RUN harmful & until jobs -s | grep -q .; do sleep 0.1; jobs -r | grep -q . || break; done; fg';
  const command = start(t, `until [ -e ../sudo ]; do sleep 0.1; done; ${lineOnTerminal('exec ../sudo ../script')}`);
  writeFileSync(join(t.testdirName, 'script'), likeSudo);
  symlinkSync('/bin/bash', join(t.testdirName, 'sudo'));
  const screen = watch(command);
  await screen.shows(/y\/N|cannot ask/);
  command.child.stdin.end('y\n');
  t.match(await screen.screen(), / done\s/);
});

/** Collects what a command shows. `screen` is what remains of it once the erased lines are gone. */
function watch(command: ReturnType<typeof start>) {
  let shown = '';
  command.child.stdout.setEncoding('utf8').on('data', (piece) => (shown += piece));
  const closed = once(command.child, 'close');
  return {
    shown: () => shown,
    shows: (pattern: RegExp) => waitUntil(async () => pattern.test(shown), 120_000, String(pattern)),
    async screen() {
      command.release();
      await closed;
      return shown.replace(/[^\n]*\r\x1b\[K/g, '').replaceAll('\r', '');
    },
  };
}

test('on a terminal, a command without output shows a waiting line, and erases it afterwards', async (t) => {
  const terminal = watch(start(t, onTerminal('yes')));
  await terminal.shows(/\d s .*: waiting for sh -c /);
  t.match(
    await terminal.screen(),
    /^(driven: warning: .*\n( {17}.*\n)*)+( +[\d.]+ s (?!.*waiting for).*\n( {18}(?!.*waiting for).*\n| {2}journalctl -t driven\n)*)+$/,
  );
});

test('with --json the waiting line goes to the terminal, and not into the redirected document', async (t) => {
  const command = start(t, onTerminal('json >../result'));
  const terminal = watch(command);
  await terminal.shows(/\d s waiting for sh -c /);
  t.match(await terminal.screen(), /^(driven: warning: .*\n( {17}.*\n)*)+$/);
  t.match(JSON.parse(readFileSync(join(t.testdirName, 'result'), 'utf8')), { error: null });
});

test('the waiting line is erased before a prompt, and does not overwrite it', async (t) => {
  const command = start(t, onTerminal('slow-plan'));
  const terminal = watch(command);
  await terminal.shows(/\d s working/);
  command.release();
  await terminal.shows(/\[y\/N\] $/);
  await setTimeout(2000);
  t.match(terminal.shown(), /\x1b\[Kdriven: warning: planned[^\x1b]+Run it\? \[y\/N\] $/);
  command.child.stdin.write('y\n');
  t.match(await terminal.screen(), / done\n$/);
});

for (const [what, line] of Object.entries({ pipe: 'driven flood | cat', terminal: onTerminal('flood yes') })) {
  test(`a ${what} that nobody reads does not delay the run, and gets all output later`, async (t) => {
    const command = start(t, line);
    command.release();
    await command.waitFor(undisturbed);
    const { stdout } = await command.finish();
    t.equal(/x{100,}/.exec(stdout)?.[0].length, 2_000_000);
    t.match(stdout.slice(-100), / done\s+$/);
  });
}

test('a finished command that is blocked on its output pipe ends on SIGTERM', async (t) => {
  const command = start(t, 'exec driven flood');
  command.release();
  await command.waitFor(undisturbed);
  await waitUntil(async () => !command.child.kill('SIGTERM'), 120_000, 'it has ended');
  t.same(await command.exited, [null, 'SIGTERM']);
});

test('with closed pipes, a failure is still in the exit code and the system log', async (t) => {
  const command = start(t, 'exec driven fail');
  command.child.stdout.destroy();
  command.child.stderr.destroy();
  command.release();
  t.same(await command.exited, [1, null]);
  await command.waitFor('the step has failed', 'syslog');
});

test('the JSON result has the warnings of the plan and of the run, also after a failure', async (t) => {
  const { code, stdout } = await start(t, 'exec driven json fail').finish();
  t.equal(code, 1);
  t.match(JSON.parse(stdout), {
    error: 'the step has failed',
    steps: [{ id: 'step', result: 'failed' }],
    warnings: ['planned', 'found on the way'],
  });
});

test('a result that cannot be written is a failure', async (t) => {
  t.match(await start(t, 'exec driven json >/dev/full').finish(), { code: 1, stderr: /cannot write the result/ });
});

for (const [title, line, code, stderr] of [
  [
    'a shell whose working directory is replaced gets the advice to cd again',
    'driven; exit',
    0,
    /of\s+sh\s+\(\d+\),\s.*cd\s+there\s+again/s,
  ],
  ['a shell that Pacemaker may end is warned', 'driven ended; exit', 0, /of sh \(\d+\), which Pacemaker may end/],
  ['a shell that would make the unmount fail is refused', 'driven obstacle; exit', 2, /of sh \(\d+\), .*cd \/ there/],
  [
    'a run is refused if ending its parent process would end it too',
    'exec timeout 600 driven ended',
    2,
    /of timeout \(/,
  ],
  [
    'output to a file on the disk to release is refused',
    'exec driven ended >nohup.out',
    2,
    /install\/nohup.out\s+open/,
  ],
  ['a shell in another directory gets no warning', 'cd /; driven obstacle; exit', 0, /^driven: warning: planned\n$/],
] as const) {
  test(title, async (t) => {
    const command = start(t, line);
    t.match(await command.finish(), { code, stderr });
    t.equal(command.events().includes('waiting'), code === 0, 'a refusal comes before the first step');
  });
}

test('a command that plans for long warns the shell before that, and only once', async (t) => {
  const command = start(t, 'driven ended early slow-plan 2>../stderr; exit');
  await command.waitFor('planning');
  await command.waitFor('Pacemaker', 'stderr');
  t.notMatch(command.read('stderr'), 'planned');
  t.match(await command.finish(), { code: 0 });
  t.strictSame(command.read('stderr').match(/Pacemaker|planned/g), ['Pacemaker', 'planned']);
});

test('a dry run prints the plan with the warning about the shell, and runs nothing', async (t) => {
  const command = start(t, 'driven dry-run json; exit');
  t.match(JSON.parse((await command.finish()).stdout).warnings, ['planned', /cd there again/]);
  t.notMatch(command.events(), 'waiting');
});
