import { type Test, test } from 'tap';
import { fact, once } from '../../../lib/inspection/fact';
import { Deadline } from '../../../lib/ocf/deadline';

// The two hosts work on a readiness test at the same time. The verdict must still cover every change that its state ids stand for.

const lib = '../../../lib';
const cluster = (node: string) => async () => ({ known: { node, cib: {}, situation: { activeNode: 'mn1' } } });
const turn = () => new Promise(setImmediate);

/** Runs the test on mn2. Each listing gives it a new state id. As in the product, the timer lists only if the scope has changed. */
async function tested(t: Test, { activeChanges = 'never', setUpBegins = false } = {}) {
  const events: string[] = [];
  const ids = { own: 'own 0', active: 'active 0' };
  const localRule = Promise.withResolvers<void>();
  let listings = 0;
  let setUpPid: number | undefined;
  let verdict: { stateIds: string[] } | undefined;
  let adopted: string | undefined;
  const refreshReport = async (occasion = 'check') => {
    if (occasion === 'timer' && adopted === ids.active) return;
    adopted = ids.active;
    await turn();
    if (activeChanges === 'during the listing') ids.active = 'active 1';
    ids.own = `own ${++listings}`;
    events.push('listing');
  };
  const { testReadiness } = t.mockRequire(`${lib}/readiness/test`, {
    [`${lib}/cluster/state/status`]: { readClusterStatus: async () => ({ activeNode: 'mn1' }) },
    [`${lib}/host/lock`]: { lockHolder: () => setUpPid },
    [`${lib}/host/network/virtual-address`]: { hostIpInSubnet: () => undefined },
    [`${lib}/pacemaker/node-attributes`]: { nodeAttributes: {}, setAttribute: async () => {} },
    [`${lib}/xcat/attached-data`]: { dataSetInUse: () => undefined },
    [`${lib}/readiness/comparison/checks`]: {},
    [`${lib}/readiness/comparison/refresh`]: { refreshReport },
    [`${lib}/readiness/comparison/report`]: { readStateIds: async () => ({ ...ids }) },
    [`${lib}/readiness/facts`]: { readinessFactQueries: () => ({ disks: async () => ({ known: undefined }) }) },
    [`${lib}/readiness/messages`]: {
      needsRetest: () => false,
      async publishVerdict(published) {
        verdict = published;
      },
    },
    [`${lib}/readiness/ask-active-node`]: {
      async askActiveNode() {
        await localRule.promise;
        if (activeChanges === 'after the listing') ids.active = 'active 1';
        if (setUpBegins) setUpPid = 7;
        events.push('answer');
        return { remarks: [] };
      },
    },
    [`${lib}/readiness/judge`]: {
      pendingComparisonResult: () => ({ reasons: [], remarks: [] }),
      async reasonsNotReady({ descriptions, comparison }) {
        events.push('local rule');
        localRule.resolve();
        await Promise.all([descriptions(), comparison()]);
        return [];
      },
    },
  });
  const reading = (name: string) => once(() => events.push(name) && { known: undefined });
  const site = {
    cluster: cluster('mn2'),
    settings: async () => ({}),
    addresses: async () => ({ known: [] }),
    descriptions: reading('published'),
    comparison: reading('published'),
  };
  const request = { occasion: 'check', report: fact(refreshReport) };
  await testReadiness({ allFactQueries: () => site }, request, () => {}, Deadline.in(60_000));
  return { events, stateIds: verdict?.stateIds };
}

test("a local rule waits for this host's listing, but not for the active node", async (t) => {
  t.strictSame(await tested(t), {
    events: ['listing', 'local rule', 'answer', 'published', 'published'],
    stateIds: ['own 1', 'active 0'],
  });
});

for (const activeChanges of ['during the listing', 'after the listing']) {
  test(`if the active node changes ${activeChanges}, this host lists itself again, and the verdict does not claim that state`, async (t) => {
    t.strictSame(await tested(t, { activeChanges }), {
      events: ['listing', 'local rule', 'answer', 'listing', 'published', 'published'],
      stateIds: ['own 1', 'active 1'],
    });
  });
}

test('there is no verdict if a set-up has begun meanwhile', async (t) => {
  t.equal((await tested(t, { setUpBegins: true })).stateIds, undefined);
});

test('the active node publishes its requirements again if its listing has noticed a change', async (t) => {
  const published = async (changedAt: number) => {
    const seen: number[] = [];
    let lastChange = 1;
    const { answerRequirements } = t.mockRequire(`${lib}/readiness/answer`, {
      [`${lib}/inspection/queries`]: { factQueries: () => ({ cluster: cluster('mn1'), settings: async () => ({}) }) },
      [`${lib}/readiness/exchange`]: {},
      [`${lib}/readiness/verdict`]: {},
      [`${lib}/readiness/comparison/changes`]: { lastFileChange: () => lastChange },
      [`${lib}/readiness/comparison/refresh`]: {
        async refreshReport() {
          await turn();
          lastChange = changedAt;
        },
      },
      [`${lib}/readiness/requirements`]: { publishRequirements: async () => seen.push(lastChange) },
    });
    await answerRequirements({ occasion: 'check' }, Deadline.in(60_000));
    return seen;
  };
  t.strictSame([await published(1), await published(2)], [[1], [1, 2]]);
});
