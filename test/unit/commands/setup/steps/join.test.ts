import { join } from 'node:path';
import { type Test, test } from 'tap';
import { sampleContext } from '../samples';

const lib = '../../../../../lib';

/** The states of the step's own plan and of that for a change of the disk, on a node that was set up before `changes`. */
async function statesAfter(t: Test, changes: object, stoppedTimer?: string): Promise<string[]> {
  const records: object[] = [];
  const { joinDataSetStep, joinPlanApartFromHostFacts } = t.mockRequire(`${lib}/commands/setup/steps/join`, {
    [`${lib}/host/programs/units`]: { isActive: async (unit) => unit !== stoppedTimer, startTriggers: async () => {} },
    [`${lib}/commands/setup/nightly-backup`]: { planNightlyBackup: async () => ({ problems: [], plan: [] }) },
    [`${lib}/commands/setup/node-records`]: {
      putNodeRecord: async (_directory, _node, record) => records.push(JSON.parse(JSON.stringify(record))),
    },
    [`${lib}/resources/services/xcatd/command-guard`]: { outdatedGuardFiles: () => [], installCommandGuard() {} },
    [`${lib}/xcat/records/local-data-set`]: { localSetId: () => 'set-1', writeLocalSetId() {} },
  });
  const before = sampleContext(join(t.testdir(), 'journal'));
  await joinDataSetStep.run({ context: before, note() {} });
  const context = { ...before, records, ...changes };
  return [(await joinDataSetStep.check(context)).state, (await joinPlanApartFromHostFacts(context)).state];
}

test('a new account outdates the record, but does not stand in the way of a change of the disk', async (t) => {
  t.strictSame(await statesAfter(t, {}), ['done', 'done']);
  t.strictSame(await statesAfter(t, { accounts: { users: { erin: 1005 }, groups: {} } }), ['todo', 'done']);
});

test('a new option does, and so does a stopped timer, which has to end a change that is killed', async (t) => {
  t.strictSame(await statesAfter(t, { prefer: 'mn2' }), ['todo', 'todo']);
  t.strictSame(await statesAfter(t, {}, 'xcatha-retry.timer'), ['todo', 'todo']);
});

test("the set-up replaces this node's report if an earlier release has published it", async (t) => {
  const headers = new Map<string, unknown>([
    ['mn1', { id: 'current' }],
    ['mn2', 'other-release'],
  ]);
  let refreshes = 0;
  const { replaceOldReport } = t.mockRequire(`${lib}/commands/setup/steps/join`, {
    [`${lib}/readiness/comparison/report`]: { reportKey: () => undefined, readHeaders: async () => headers },
    [`${lib}/readiness/comparison/refresh`]: { refreshReport: async () => refreshes++ },
  });
  await replaceOldReport('mn1');
  t.equal(refreshes, 0);
  await replaceOldReport('mn2');
  t.equal(refreshes, 1);
});
