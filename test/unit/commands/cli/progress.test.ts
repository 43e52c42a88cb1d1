import { test } from 'tap';
import { StepPlan } from '../../../../lib/changes/runner/step';
import { describePlan } from '../../../../lib/commands/cli/plan';
import { ProgressReporter } from '../../../../lib/commands/cli/progress';
import type { Terminal } from '../../../../lib/commands/cli/terminal';
import { warning } from '../../../../lib/findings/finding';

function fakeTerminal(changes: Partial<Terminal> = {}): Terminal & { text(): string } {
  let written = '';
  return {
    write: (text) => {
      written += text;
    },
    interactive: false,
    colour: false,
    columns: 60,
    text: () => written,
    ...changes,
  };
}

test('non-interactive output has one plain line per step, with the elapsed time and the result', async (t) => {
  const terminal = fakeTerminal();
  const log: string[] = [];
  const reporter = new ProgressReporter(terminal, (line) => log.push(line));
  reporter.begin(1, 2, 'the address is there');
  reporter.progress('adding');
  reporter.end('passed', '');
  reporter.begin(2, 2, 'the name is there');
  reporter.end('failed', 'no such name');
  t.match(
    terminal.text(),
    /^ +\d+\.\d s {2}1\/2 the address is there \[Passed\]\n +\d+\.\d s {2}2\/2 the name is there \[Failed\] no such name\n$/,
  );
  t.same(log, [' 1/2 the address is there [Passed]', ' 2/2 the name is there [Failed] no such name']);
});

test('colours never reach the log', async (t) => {
  const terminal = fakeTerminal({ interactive: true, colour: true });
  const log: string[] = [];
  const reporter = new ProgressReporter(terminal, (line) => log.push(line));
  reporter.begin(6, 12, 'data');
  reporter.end('passed', '');
  t.match(terminal.text(), /\x1b\[32m\[Passed\]\x1b\[0m\n$/);
  t.same(log, [' 6/12 data [Passed]']);
});

test('a single step is shown without a step number', async (t) => {
  const log: string[] = [];
  const reporter = new ProgressReporter(fakeTerminal(), (line) => log.push(line));
  reporter.begin(1, 1, 'DRBD replicates /dev/sdb');
  reporter.end('already', '');
  t.same(log, ['DRBD replicates /dev/sdb [Passed]']);
});

test('an unneeded step has no line, and each warning is repeated once at the end', async (t) => {
  const log: string[] = [];
  const reporter = new ProgressReporter(fakeTerminal(), (line) => log.push(line));
  reporter.expectWarnings(['planned']);
  reporter.begin(0, 2, 'DRBD');
  reporter.end('unneeded', 'no disk');
  reporter.warn('planned');
  reporter.warn('unforeseen');
  reporter.repeatWarnings();
  t.same(log, ['warning: planned', 'warning: unforeseen', 'finished with 2 warnings:']);
});

test('the text of a plan leaves out the unneeded steps', async (t) => {
  const findings = [StepPlan.unneeded('no disk'), StepPlan.done('it is there'), StepPlan.todo('copy')];
  const plan = findings.map((finding, index) => ({ id: '', title: `step ${index}`, finding }));
  t.equal(describePlan(plan), ' 1/2 step 1 [done] it is there\n 2/2 step 2 [to do]\n        copy\n');
  const keeping = { id: 'one', title: 'step', finding: { ...StepPlan.todo('copy'), kept: ['priority=1'] } };
  t.equal(describePlan([keeping]), ' 1/1 step [to do]\n        copy\n        left unchanged: priority=1\n');
});

test('the end of a run has the commands of what is left to do, and only names the other warnings', async (t) => {
  const terminal = fakeTerminal();
  const reporter = new ProgressReporter(terminal, () => {});
  const left = warning('no backup', { command: 'dumpxCATdb' });
  reporter.expectWarnings([warning('a shell is in the way', { command: 'cd /' }), left]);
  reporter.repeatWarnings([left]);
  t.match(terminal.text(), /warning: a shell is in the way\n.* warning: no backup\n.*\n +dumpxCATdb\n$/);
});
