import { join } from 'node:path';
import { type Test, test } from 'tap';
import * as refusal from '../../../../../lib/changes/runner/refusal';
import { checkPlan, performPlan } from '../../../../../lib/changes/runner/runner';
import { StepPlan } from '../../../../../lib/changes/runner/step';
import { describeError } from '../../../../../lib/commands/cli/errors';
import { Journal } from '../../../../../lib/journal/journal';
import { printedCommands } from '../../../printed';
import { recordingReporter, sampleContext } from '../../setup/samples';

const lib = '../../../../../lib';
const succeed = async () => {};
const refuse = () => Promise.reject(new Error('no connection'));

/** Runs a step that restores the data, and then the real last step. */
async function restore(t: Test, { runToolOk = succeed, enableGroup = succeed }) {
  const { startGroupStep } = t.mockRequire(`${lib}/commands/backup/restore/group`, {
    [`${lib}/changes/runner/refusal`]: refusal,
    [`${lib}/pacemaker/access`]: { runToolOk },
    [`${lib}/cluster/change/resource-settings`]: { enableGroup },
    [`${lib}/cluster/change/storage-pin`]: { unpinStorage: succeed },
  });
  const dataStep = {
    id: 'restore-files',
    title: () => 'the files are restored',
    check: async () => StepPlan.todo('unpack'),
    run: ({ note }) => note({}),
    undo: async () => t.fail('the data is rolled back'),
  };
  const path = join(t.testdir(), 'journal');
  const context = sampleContext(path, { registered: true });
  const reporter = recordingReporter();
  const plan = await checkPlan([dataStep, startGroupStep], context);
  const error = await performPlan(plan, context, reporter, new AbortController().signal).catch((thrown) => thrown);
  t.notOk(Journal.read(path).unfinished, 'nothing is left for a later rollback');
  return { error, lastLine: reporter.said.at(-1) };
}

for (const [what, cluster] of Object.entries({ 'clean up': { runToolOk: refuse }, enable: { enableGroup: refuse } })) {
  test(`a restore that cannot ${what} the group fails, and keeps the data`, async (t) => {
    const { error, lastLine } = await restore(t, cluster);
    t.equal(lastLine, 'end failed the data is restored, but g-xcat is not started: no connection');
    const { exitCode, messages } = describeError(error);
    t.equal(exitCode, 1);
    t.strictSame(messages.map(printedCommands), [
      ['crm resource cleanup g-xcat', 'crm resource cleanup xcat-network', 'crm resource start g-xcat'],
    ]);
  });
}

test('a restore that enables the group succeeds', async (t) => {
  t.strictSame(await restore(t, {}), { error: undefined, lastLine: 'end passed' });
});
