import { type Test, test } from 'tap';
import { checkPlan } from '../../../../lib/changes/runner/runner';
import { StepPlan } from '../../../../lib/changes/runner/step';
import { ProgressReporter } from '../../../../lib/commands/cli/progress';
import { waitingLine } from '../../../../lib/commands/cli/terminal';
import { trackWait } from '../../../../lib/host/waiting';
import { runQueries } from '../../../../lib/inspection/fact';

const erase = '\r\x1b[K';

/** Shows the line on a terminal whose time only `after` advances. That returns what has been drawn since the last call. */
function onTerminal(t: Test, interactive = true) {
  let [now, written] = [0, ''];
  const ticks = t.capture(globalThis, 'setInterval', () => setTimeout(() => {}));
  t.capture(performance, 'now', () => now);
  waitingLine.showOn({ interactive, columns: 60, write: (text) => (written += text) });
  waitingLine.beforeOutput('\n');
  t.teardown(() => waitingLine.showOn(undefined));
  const [tick] = ticks()[0]?.args ?? [];
  return (ms: number) => {
    now += ms;
    tick?.();
    const drawn = written;
    written = '';
    return drawn;
  };
}

test('the line appears after a second without output, and is erased before the next output', async (t) => {
  const after = onTerminal(t);
  await trackWait('mn2', async () => {
    t.equal(after(900), '');
    t.equal(after(200), `${erase}   1.1 s waiting for mn2 ...`);
    waitingLine.beforeOutput('a line\n');
    t.equal(after(900), erase);
    t.match(after(200), '2.2 s waiting for mn2');
  });
  waitingLine.showOn(undefined);
  t.equal(after(5000), erase);
});

test('nothing is written to a pipe or a file', async (t) => {
  const after = onTerminal(t, false);
  t.equal(after(60_000), '');
  waitingLine.beforeOutput('a line\n');
  t.equal(after(0), '');
});

test('the waiting line is not shown until a prompt is answered', async (t) => {
  const after = onTerminal(t);
  waitingLine.beforeOutput('Run it? [y/N] ');
  t.equal(after(60_000), '');
  waitingLine.beforeOutput('y\n');
  t.match(after(1000), 'working');
});

test('the waiting line names the pending fact or plan step, and drops a wait that has failed', async (t) => {
  const after = onTerminal(t);
  const slow = () => trackWait('crm_mon', () => Promise.resolve().then(() => after(1000)));
  t.match((await runQueries({ cluster: slow })).cluster, 'waiting for fact cluster; crm_mon ...');
  const [checked] = await checkPlan([{ id: 'data', check: async () => StepPlan.done(after(1000)) }], {});
  t.match(JSON.stringify(checked.finding), 'waiting for the plan of step data');
  await t.rejects(trackWait('mn2', () => Promise.reject(new Error('refused'))));
  t.match(after(1000), /s working \.\.\.$/);
});

test("a step's progress fits on one terminal line, and its title is truncated first", async (t) => {
  const after = onTerminal(t);
  const reporter = new ProgressReporter({ write: () => {}, interactive: true, colour: false, columns: 60 }, () => {});
  reporter.begin(6, 12, 'the data is on the shared directory');
  reporter.progress('50%');
  t.equal(after(1000), `${erase}   1.0 s  6/12 the data is on the shared directory: 50% ...`);
  reporter.progress(`copying\n${'x'.repeat(200)}`);
  t.equal(after(200), erase + '   1.2 s  6/12 the data is on : copying '.padEnd(59, 'x'));
  t.match(await trackWait('sync', async () => after(10_000)), ': waiting for sync ...', 'an old text gives way');
  reporter.end('passed', '');
  t.notMatch(after(1000), '6/12');
});

test("a password in a program's arguments is masked", async (t) => {
  const after = onTerminal(t);
  t.notMatch(await trackWait('fence password=hunter2', async () => after(1000)), 'hunter2');
});
