import { type Test, test } from 'tap';
import { isFlash, requestsText } from '../../../../lib/resources/services/xcatd/requests';

// That a move, and each move of a drill, really asks for the running requests. running-requests.test.ts has the wait itself.

const lib = '../../../../lib';
const done = async () => undefined;

/** The modules that report requests and processes, with this one request, if any, on `busyNode`. */
function hostsRunning(title: string, busyNode: string) {
  const publishedRequests = async (node: string) =>
    node === busyNode && title ? { count: 1, oldest: [{ pid: 1, title, began: 0 }] } : { count: 0, oldest: [] };
  return {
    [`${lib}/resources/services/xcatd/requests.js`]: { isFlash, publishedRequests, requestsText },
    [`${lib}/pacemaker/attribute-records.js`]: { readRecords: async () => new Map() },
  };
}

/** Runs xcatha-failover on mn2 while mn1 is active. Returns the change that it carries out, or the id of its refusal. */
async function outcomeOf(t: Test, request: string, ...args: string[]): Promise<string> {
  let outcome = 'nothing';
  const plan = async () => ({ parameters: {}, plan: ['move'], stops: { node: 'mn1', isHere: false } });
  const record = (what: string) => {
    outcome = what;
  };
  const driver = { session: { stdout: { write: () => {} } }, carryOut: async ({ name }) => record(name) };
  const { failoverCommand } = t.mockRequire(`${lib}/commands/cli/failover.js`, {
    ...hostsRunning(request, 'mn1'),
    [`${lib}/commands/cli/change-runner.js`]: {
      ChangeRunner: { run: (_program, _flags, command) => command(driver).catch((error) => record(error.id ?? error)) },
    },
    [`${lib}/commands/cli/drill.js`]: { performDrill: async () => record('the drill') },
    [`${lib}/commands/failover/drill/plan.js`]: { planDrill: plan },
    [`${lib}/commands/failover/failover.js`]: {
      ...require(`${lib}/commands/failover/failover.js`),
      planFailover: plan,
      withFailoverLock: (work) => work(),
    },
  });
  await failoverCommand().parseAsync(args, { from: 'user' });
  return outcome;
}

for (const [flag, change] of Object.entries({ '--activate': 'the move', '--drill': 'the drill' })) {
  test(`${flag} is refused while a request runs, unless it is forced`, async (t) => {
    t.equal(await outcomeOf(t, 'packimage', flag, '--wait-for-requests', '1s'), 'requests-running');
    t.equal(await outcomeOf(t, 'packimage', flag, '--force'), change);
    t.equal(await outcomeOf(t, 'packimage', flag, '--dry-run'), change, 'a dry run does not wait');
  });
}

/** Drills from mn1 to mn2, where the request then runs. Returns the drill's report. */
function drillWith(t: Test, request: string, options: object) {
  let activeNode = 'mn1';
  const status = async () => ({ activeNode, units: [] });
  const { Drill } = t.mockRequire(`${lib}/commands/failover/drill/drill.js`, {
    ...hostsRunning(request, 'mn2'),
    [`${lib}/changes/runner/runner.js`]: { runStage: (_show, _stage, act) => act() },
    [`${lib}/cluster/state/failures.js`]: { groupFailures: () => ({ degraded: [] }) },
    [`${lib}/cluster/state/status.js`]: { readClusterStatus: status },
    [`${lib}/inspection/facts/cluster.js`]: { queryCluster: done },
    [`${lib}/inspection/facts/local-xcat.js`]: { savedOrLocalSite: async () => ({ master: '10.0.0.100' }) },
    [`${lib}/inspection/placement/simulation.js`]: { simulateMove: done },
    [`${lib}/inspection/rules/takeover-obstacles.js`]: { takeoverObstacles: () => [] },
    [`${lib}/readiness/failed-drill.js`]: { clearFailedDrill: done },
    [`${lib}/commands/failover/constraint.js`]: {
      requestMove: async ({ node }) => {
        activeNode = node;
      },
      requireNoConcurrentMove: done,
      clearMove: done,
    },
    [`${lib}/commands/failover/incidents.js`]: { requireNoFailedStop: () => {} },
    [`${lib}/commands/failover/stickiness.js`]: { stickinessBan: () => undefined },
    [`${lib}/commands/failover/with-pacemaker.js`]: { waitUntilSettled: status, waitWithProgress: status },
    [`${lib}/commands/failover/drill/cleanup-unit.js`]: { startCleanupUnit: done },
    [`${lib}/commands/failover/drill/coverage.js`]: { servicesToTest: async () => ({ services: [], unasked: [] }) },
    [`${lib}/commands/failover/drill/service-tests.js`]: {
      servedUrls: async () => [],
      testServiceNodes: async () => [],
    },
  });
  const plan = { found: { node: 'mn1', leftovers: [] }, home: 'mn1', passive: 'mn2', services: [], units: [] };
  return new Drill(plan, { show: { say: () => {} }, stop: new AbortController().signal }, options).run();
}

test('a drill does not move back while an rflash runs on the other node, unless it is forced', async (t) => {
  const { result, activeNode, steps } = await drillWith(t, 'rflash to cn1', { waitForRequests: 0 });
  t.strictSame([result, activeNode], ['failed', 'mn2']);
  t.match(steps.at(-1), { id: 'move-back', result: 'failed', detail: /mn2 is still running .*rflash.*ruin a BMC/ });
  t.has(await drillWith(t, 'rflash to cn1', { force: true }), { result: 'passed', activeNode: 'mn1' });
  t.has(await drillWith(t, '', {}), { result: 'passed', activeNode: 'mn1' });
});
