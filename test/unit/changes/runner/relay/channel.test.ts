import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inflateSync } from 'node:zlib';
import { type Test, test } from 'tap';
import {
  deflateJson,
  encrypterFor,
  messageText,
  newKeys,
  splitMessage,
} from '../../../../../lib/changes/runner/relay/encryption';
import { projectRoot } from '../../../../lab/paths';

const own = 'xcatha-relay-mn2-message';

/** The channel on a cluster of mn1 and mn2 whose time passes only in sleeps. */
function cluster(t: Test) {
  const properties = new Map<string, string>();
  const attributes = new Map<string, string>();
  const written: string[] = [];
  /** How many of the next queries fail. */
  const faults = { queries: 0 };
  let now = 0;
  const until = (end: number) => ({
    passed: () => now >= end,
    within: (ms: number) => until(Math.min(end, now + ms)),
    async sleep(ms: number) {
      await new Promise(setImmediate);
      now += ms;
    },
  });
  const answer = (program: string, words: string[], input = '') => {
    const option = (flag: string) => new RegExp(`${flag}[ =](\\S+)`).exec(words.join(' '))?.[1] ?? '';
    if (program === 'crm_attribute')
      return option('--type') === 'crm_config' ? properties.get(option('--name')) : attributes.get(option('--node'));
    if (program === 'attrd_updater' && option('--update')) attributes.set(option('--node'), option('--update'));
    if (program === 'attrd_updater')
      return [...attributes].map(([node, text]) => ` host="${node}" value="${text}"`).join('\n');
    if (words.includes('--delete')) properties.delete(`${/id="(.*)"/.exec(words.join())?.[1]}-message`);
    for (const [, name = '', value = ''] of input.matchAll(/name="(.*?)" value="(.*?)"/g)) {
      properties.set(name, value);
      written.push(value);
    }
    return '';
  };
  const run = async (program: string, words: string[], options?: { input?: string }) => {
    if (program === 'crm_attribute' && faults.queries-- > 0)
      return { command: program, code: 102, stdout: '', stderr: 'Could not connect to the CIB' };
    const stdout = answer(program, words, options?.input);
    return { code: stdout === undefined ? 105 : 0, stdout: stdout ?? '' };
  };
  const channel = t.mockRequire('../../../../../lib/changes/runner/relay/channel', {
    '../../../../../lib/ocf/deadline': { Deadline: { in: (ms: number) => until(now + ms) } },
    '../../../../../lib/pacemaker/corosync': { corosyncNodes: () => [{ name: 'mn1' }, { name: 'mn2' }] },
    '../../../../../lib/host/programs/run': {
      ...require('../../../../../lib/host/programs/run'),
      run,
      runOk: run,
      runToEnd: run,
    },
  });
  /** Calls sendRequest, and waits until the request is in the cluster. */
  const send = async (request: object) => {
    const answered: Promise<unknown> = channel.sendRequest('mn2', request);
    while (!properties.has(own)) await new Promise(setImmediate);
    return { answered };
  };
  const serveRequests = (handle) => channel.serveRequests(handle, until(now + 80_000));
  return { ...channel, serveRequests, send, properties, attributes, written, faults, seconds: () => now / 1000 };
}

test('only the requesting process can decrypt the reply, and nothing stays in the CIB', async (t) => {
  const { send, serveRequests, properties, written } = cluster(t);
  const { answered } = await send({ name: 'look' });
  await serveRequests(async (node: string, request: object) => ({ node, request, key: 'private' }));
  t.same(await answered, { node: 'mn2', request: { name: 'look' }, key: 'private' });
  t.equal(properties.size, 0);
  t.match(written, [/^request\./, /^answer\./]);
  for (const part of written[1].split('.').slice(1)) t.throws(() => inflateSync(Buffer.from(part, 'base64url')));
});

test('an error on the active node is passed to the requesting node', async (t) => {
  const { send, serveRequests } = cluster(t);
  const refused = t.rejects((await send({})).answered, /^on the active node: disk full$/);
  await serveRequests(() => Promise.reject(new Error('disk full')));
  await refused;
});

test('a request that gets no reply is removed from the CIB', async (t) => {
  const { sendRequest, properties } = cluster(t);
  await t.rejects(sendRequest('mn2', {}), /no answer from the active node/);
  t.equal(properties.size, 0);
});

test('a request waits for an active node that has just begun its longest comparison', async (t) => {
  const setting = (unit: string, key: string) =>
    Number(
      readFileSync(join(projectRoot(), 'packaging/units', unit), 'utf8')
        .split(`\n${key}=`)[1]
        .split('\n')[0],
    );
  const nextPoll =
    setting('xcatha-compare.service', 'TimeoutStartSec') + setting('xcatha-compare.timer', 'OnUnitInactiveSec');
  const { send, serveRequests, properties, seconds } = cluster(t);
  const answered = (await send({})).answered.catch(String);
  while (properties.has(own) && seconds() < nextPoll) await new Promise(setImmediate);
  await serveRequests(async () => 'done');
  t.equal(await answered, 'done');
});

test('a failed query does not make the requesting node replace the answer with its request', async (t) => {
  const { send, properties, written, faults } = cluster(t);
  const { answered } = await send({});
  const [key] = splitMessage(properties.get(own), 'request') as [Buffer];
  properties.set(own, messageText('answer', encrypterFor(key)({ value: 'done' })));
  faults.queries = 2;
  t.equal(await answered.catch(String), 'done');
  t.equal(written.length, 1);
});

test('a request that has been deleted is sent again', async (t) => {
  const { send, properties, written } = cluster(t);
  const { answered } = await send({});
  properties.clear();
  await t.rejects(answered, /no answer from the active node/);
  t.equal(written.length, 2);
});

test('the active node is not blamed if its answer cannot be queried', async (t) => {
  const { sendRequest, faults } = cluster(t);
  faults.queries = Number.POSITIVE_INFINITY;
  await t.rejects(sendRequest('mn2', {}), /^crm_attribute .*Could not connect to the CIB/);
});

test("a failed query of one node's message does not keep the active node from answering another", async (t) => {
  const { serveRequests, properties, written, faults } = cluster(t);
  properties.set(own, messageText('request', [newKeys().getPublicKey(), deflateJson({})]));
  faults.queries = 1;
  await serveRequests(async () => 'done');
  t.match(written, [/^answer\./]);
});

test('a request in a node attribute, which no ACL protects, is ignored', async (t) => {
  const { serveRequests, attributes, written } = cluster(t);
  const request = messageText('request', [newKeys().getPublicKey(), deflateJson({ name: 'look', details: {} })]);
  attributes.set('mn2', request);
  await serveRequests(async () => 'the host keys');
  t.strictSame([attributes.get('mn2'), written], [request, []]);
});

test('an answer in the node attribute is ignored', async (t) => {
  const { send, properties, attributes } = cluster(t);
  const { answered } = await send({ name: 'look' });
  const [key] = splitMessage(properties.get(own), 'request') as [Buffer];
  attributes.set('mn2', messageText('answer', encrypterFor(key)({ value: 'other keys' })));
  await t.rejects(answered, /no answer from the active node/);
});

test('damaged messages, and the answer to a killed run, are ignored and deleted', async (t) => {
  const { serveRequests, properties } = cluster(t);
  const key = newKeys().getPublicKey();
  const handled: unknown[] = [];
  for (const parts of [
    [],
    [Buffer.from('no key'), deflateJson({})],
    [key, Buffer.from('x')],
    [key, deflateJson(['x'.repeat(5e6)])],
  ]) {
    properties.set(own, messageText('request', parts));
    for (const _run of [1, 2]) await serveRequests(async (_node: string, request: unknown) => handled.push(request));
    t.strictSame([handled, properties.size], [[], 0]);
  }
});
