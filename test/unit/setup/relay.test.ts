import { inflateSync } from 'node:zlib';
import { type Test, test } from 'tap';

/** The channel on a cluster of mn1 and mn2 whose time passes only in sleeps. */
function cluster(t: Test) {
  const attributes = new Map<string, string>();
  const written: string[] = [];
  const after = (words: string[], flag: string) => words[words.indexOf(flag) + 1];
  let now = 0;
  const until = (end: number) => ({
    passed: () => now >= end,
    within: (ms: number) => until(Math.min(end, now + ms)),
    async sleep(ms: number) {
      await new Promise(setImmediate);
      now += ms;
    },
  });
  const channel = t.mockRequire('../../../lib/setup/relay/channel', {
    '../../../lib/ocf/deadline': { Deadline: { in: (ms: number) => until(now + ms) } },
    '../../../lib/host/corosync': { corosyncNodes: () => [{ name: 'mn1' }, { name: 'mn2' }] },
    '../../../lib/host/node-attributes': { deleteAttribute: async () => attributes.delete('mn2') },
    '../../../lib/host/programs/run': {
      run: async (_program: string, words: string[]) => ({ stdout: attributes.get(after(words, '--node')) ?? '' }),
      runOk: async (_program: string, words: string[]) => {
        attributes.set(after(words, '--node'), after(words, '--update'));
        written.push(after(words, '--update'));
      },
    },
  });
  return { ...channel, attributes, written };
}

test('only the asking process can read the answer, and nothing stays in the cluster', async (t) => {
  const { ask, serve, attributes, written } = cluster(t);
  const [answer] = await Promise.all([
    ask('mn2', { name: 'look' }),
    serve(async (node: string, request: object) => ({ node, request, key: 'private' })),
  ]);
  t.same(answer, { node: 'mn2', request: { name: 'look' }, key: 'private' });
  t.equal(attributes.size, 0);
  t.match(written, [/^request\./, /^answer\./]);
  for (const part of written[1].split('.').slice(1)) t.throws(() => inflateSync(Buffer.from(part, 'base64url')));
});

test('an error on the active node reaches the asking one', async (t) => {
  const { ask, serve } = cluster(t);
  const refused = t.rejects(ask('mn2', {}), /^on the active node: disk full$/);
  await serve(() => Promise.reject(new Error('disk full')));
  await refused;
});

test('without an answer the request is withdrawn', async (t) => {
  const { ask, attributes } = cluster(t);
  await t.rejects(ask('mn2', {}), /no answer from the active node/);
  t.equal(attributes.size, 0);
});
