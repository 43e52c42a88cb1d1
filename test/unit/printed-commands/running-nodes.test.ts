import { test } from 'tap';
import { StepPlan } from '../../../lib/changes/runner/step';
import { JsonReporter, removalPlanAsJson } from '../../../lib/commands/cli/json';
import { describePlan } from '../../../lib/commands/cli/plan';
import { ProgressReporter } from '../../../lib/commands/cli/progress';
import * as change from '../../../lib/xcat/references/change';
import { commandsMatching } from '../../lab/command-lines';

// The commands that update running nodes are part of a plan and of a run's progress, and not of a finding.

const lib = '../../../lib';
const found = {
  addressing: { exchange: new Map([['10.0.0.1', '10.0.0.100']]) },
  tables: { nodelist: [{ node: 'cn1' }] },
  changes: [{ attribute: 'master', found: '10.0.0.1' }],
  files: [],
  shared: ['/install'],
};

const wholeCommands = (items: readonly string[]) => items.filter((item) => /^ +xdsh all "[^"\n]+"$/.test(item));
const shownCommands = (output: string) => commandsMatching(output, /^ +xdsh all "[^"]+"$/);

function readdressing(t) {
  return t.mockRequire(`${lib}/changes/readdressing/tables`, {
    [`${lib}/xcat/references/change`]: { ...change, applyChanges: async () => [] },
    [`${lib}/xcat/references/boot-files`]: { replaceServersInFiles: async () => {} },
  });
}

function runWith(t, reporter) {
  return readdressing(t).correctReferences(async () => found, { say: (text) => reporter.say(text) });
}

test('a plan shows each command on short lines, and has it as one item in JSON', async (t) => {
  const plan = [{ id: 'tables', title: 'tables', finding: StepPlan.todo(...readdressing(t).updateNodesAdvice(found)) }];
  t.equal(shownCommands(describePlan(plan)).length, 3);
  t.notMatch(describePlan(plan), /^.{101}|\n {0,7}\S/m);
  t.equal(wholeCommands(JSON.parse(removalPlanAsJson('mn1', plan)).steps[0].plan).length, 3);
});

test('a run shows each command on short lines, and logs it as one line', async (t) => {
  const [shown, logged] = [[], []];
  await runWith(t, new ProgressReporter({ write: (text) => shown.push(text) }, (text) => logged.push(text)));
  t.equal(shownCommands(shown.join('')).length, 3);
  t.notMatch(shownCommands(shown.join('')).join('\n'), /^.{101}/m);
  t.equal(wholeCommands(logged.join('\n').split('\n')).length, 3);
});

test('a run with --json has each command as one remark', async (t) => {
  const reporter = new JsonReporter([], () => {});
  await runWith(t, reporter);
  t.equal(wholeCommands(reporter.remarks).length, 3);
});
