import { type Test, test } from 'tap';

const lib = '../../../../../lib';

/** Plans a drill until its readiness test fails, or it is refused earlier. Returns what has happened by then. */
async function eventsOfPlanning(t: Test, activeNode: string | undefined): Promise<string[]> {
  const events: string[] = [];
  const { planDrill } = t.mockRequire(`${lib}/commands/failover/drill/plan.js`, {
    [`${lib}/pacemaker/installation.js`]: { pacemakerRuns: () => true },
    [`${lib}/inspection/placement/simulation.js`]: { simulateMove: async () => ({}) },
    [`${lib}/commands/failover/failover-state.js`]: {
      readFailoverState: async () => ({ node: 'mn1', clusterNodes: ['mn1', 'mn2'], situation: { activeNode } }),
      requireTargetNodes: () => ['mn2'],
    },
    [`${lib}/readiness/exchange.js`]: { askForReports: () => Promise.reject(new Error('the readiness test')) },
  });
  const warn = async () => events.push('the warning');
  await planDrill({}, false, warn).catch(({ id, message }) => events.push(id ?? message));
  return events;
}

test('a drill warns its callers before the readiness test', async (t) => {
  t.strictSame(await eventsOfPlanning(t, 'mn1'), ['the warning', 'the readiness test']);
});

test('a drill that can move nothing does not warn them', async (t) => {
  t.strictSame(await eventsOfPlanning(t, undefined), ['not-running']);
});
