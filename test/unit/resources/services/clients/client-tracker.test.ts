import { test } from 'tap';
import * as deadlines from '../../../../../lib/ocf/deadline';

const lib = '../../../../../lib';

test('publishing the running requests is retried after a failure', async (t) => {
  const stop = new AbortController();
  let attempts = 0;
  let rounds = 0;
  const { trackXcatdRequests } = t.mockRequire(`${lib}/resources/services/clients/client-tracker`, {
    [`${lib}/ocf/deadline`]: { ...deadlines, sleep: async () => ++rounds < 5 },
    // A lab on this machine may be running xCAT requests.
    [`${lib}/host/programs/process-search`]: { findProcesses: () => [] },
    [`${lib}/pacemaker/installation`]: { pacemakerRuns: () => true },
    [`${lib}/pacemaker/node-attributes`]: {
      nodeAttributes: {},
      setAttribute: async () => {
        if (++attempts < 3) throw new Error('attrd does not answer');
      },
    },
  });
  await trackXcatdRequests('/shared', stop.signal);
  t.equal(attempts, 3, 'retries stop after a success');
});

test('a writer is published with the requests, for as long as it writes', async (t) => {
  const writer = { pid: 700, title: 'cp writing /install/a', began: 0, isWriter: true };
  const rounds = [[], [writer], [writer], []];
  const published: unknown[] = [];
  const { trackXcatdRequests } = t.mockRequire(`${lib}/resources/services/clients/client-tracker`, {
    [`${lib}/ocf/deadline`]: { ...deadlines, sleep: async () => rounds.length > 0 },
    [`${lib}/host/programs/process-search`]: { findProcesses: () => [] },
    [`${lib}/resources/services/clients/file-writers`]: { fileWriterWatch: () => () => rounds.shift() },
    [`${lib}/pacemaker/installation`]: { pacemakerRuns: () => true },
    [`${lib}/pacemaker/node-attributes`]: {
      nodeAttributes: {},
      setAttribute: async (_, value) => published.push(JSON.parse(Buffer.from(value, 'base64url').toString())),
    },
  });
  await trackXcatdRequests('/shared', new AbortController().signal);
  const none = { count: 0, oldest: [] };
  t.strictSame(published, [none, { count: 1, oldest: [writer] }, none]);
});

/** Returns the rounds in which the hold is renewed, and how often the cluster is asked. `demands` has the attribute in each round. */
async function relayOf(t, demands: string, count: number) {
  const seen = { renewed: [] as number[], queries: 0 };
  let round = 0;
  const { trackXcatdRequests } = t.mockRequire(`${lib}/resources/services/clients/client-tracker`, {
    [`${lib}/ocf/deadline`]: { ...deadlines, sleep: async () => ++round < demands.length },
    [`${lib}/resources/services/clients/file-writers`]: { fileWriterWatch: () => () => [] },
    [`${lib}/resources/services/xcatd/requests`]: {
      ...require(`${lib}/resources/services/xcatd/requests`),
      runningRequests: () => ({ count, oldest: [] }),
      publishRequests: async () => true,
    },
    [`${lib}/resources/services/xcatd/request-hold`]: { renewHold: () => seen.renewed.push(round) },
    [`${lib}/pacemaker/installation`]: { pacemakerRuns: () => true },
    [`${lib}/pacemaker/access`]: { thisNode: async () => 'mn1' },
    [`${lib}/pacemaker/node-attributes`]: {
      nodeAttributes: {},
      attributeOf: async () => {
        seen.queries++;
        return demands[round];
      },
    },
  });
  await trackXcatdRequests('/shared', new AbortController().signal);
  return seen;
}

test('a move on another node holds requests back only while it renews its demand', async (t) => {
  t.strictSame((await relayOf(t, 'aaabcddd', 1)).renewed, [3, 4, 5]);
  t.strictSame(await relayOf(t, 'aaabcddd', 0), { renewed: [], queries: 0 }, 'an idle node does not ask');
});

test("the processes that block the disk's unmount are published when the list changes", async (t) => {
  const rounds = [[], [], ['sleep (700)'], ['sleep (700)'], []];
  const published: unknown[] = [];
  const { trackDiskHolders } = t.mockRequire(`${lib}/resources/services/clients/client-tracker`, {
    [`${lib}/ocf/deadline`]: { ...deadlines, sleep: async () => rounds.length > 0 },
    [`${lib}/resources/shared-data/disk-users`]: { processesEndedByMove: async () => rounds.shift() },
    [`${lib}/pacemaker/installation`]: { pacemakerRuns: () => true },
    [`${lib}/pacemaker/attribute-records`]: { publishRecord: async (_, names) => published.push(names) },
  });
  await trackDiskHolders('/shared', new AbortController().signal);
  t.strictSame(published, [[], ['sleep (700)'], []]);
});

test('a failed search for those processes leaves the published list as it is', async (t) => {
  const rounds = [undefined, ['sleep (700)'], undefined, ['sleep (700)'], []];
  const published: unknown[] = [];
  const processesEndedByMove = async () => rounds.shift() ?? Promise.reject(new Error('EMFILE'));
  const { trackDiskHolders } = t.mockRequire(`${lib}/resources/services/clients/client-tracker`, {
    [`${lib}/ocf/deadline`]: { ...deadlines, sleep: async () => rounds.length > 0 },
    [`${lib}/resources/shared-data/disk-users`]: { processesEndedByMove },
    [`${lib}/pacemaker/installation`]: { pacemakerRuns: () => true },
    [`${lib}/pacemaker/attribute-records`]: { publishRecord: async (_, names) => published.push(names) },
  });
  await trackDiskHolders('/shared', new AbortController().signal);
  t.strictSame(published, [['sleep (700)'], []]);
});
