import { createCipheriv, createDecipheriv, createECDH, createHash, type ECDH, randomBytes } from 'node:crypto';
import { deflateSync, inflateSync } from 'node:zlib';
import { corosyncNodes } from '../../host/corosync';
import { deleteAttribute } from '../../host/node-attributes';
import { run, runOk } from '../../host/programs/run';
import { Deadline } from '../../ocf/deadline';
import { attempt, messageOf } from '../../ocf/failure';

// A set-up asks the active node through a transient attribute of its own node, which the active node replaces by the answer. The
// attribute is read from the CIB, so only those who may change the cluster can ask or answer. Pacemaker logs it, and an answer may hold
// ssh host keys: it is encrypted for a key that exists only in the asking process.

const attribute = 'xcatha-relay';
const curve = 'prime256v1';
const cipher = 'aes-256-gcm';
const toolMs = 15_000;
const pollMs = 2000;
/** The active node looks for requests every 30 s. */
const answerMs = 75_000;
/** A set-up asks several times in a row, so the active node keeps looking for a while, within its unit's time limit. */
const lingerMs = 20_000;
const longestMs = 80_000;

/** The active node has not answered in time. */
export class NoAnswer extends Error {}

/** Sends a request from this node, and returns the answer. @throws NoAnswer; Error with what has failed on the active node. */
export async function ask(node: string, request: object): Promise<unknown> {
  const keys = createECDH(curve);
  const deadline = Deadline.in(answerMs);
  try {
    await write(node, 'request', keys.generateKeys(), pack(request));
    while (!deadline.passed()) {
      await deadline.sleep(pollMs);
      const parts = await read(node, 'answer');
      // The late answer to a killed run was encrypted for another key, and may have replaced this request.
      const answer = parts && attempt(() => decrypt(keys, parts) as { value?: unknown; error?: string });
      if (parts && !answer) await write(node, 'request', keys.getPublicKey(), pack(request));
      if (answer?.error !== undefined) throw new Error(`on the active node: ${answer.error}`);
      if (answer) return answer.value;
    }
    throw new NoAnswer(`no answer from the active node within ${answerMs / 1000} s`);
  } finally {
    await deleteAttribute(attribute);
  }
}

/** Answers the requests of all nodes, and returns at once where there is none. @throws Failure as runOk. */
export async function serve(handle: (node: string, request: unknown) => Promise<unknown>): Promise<void> {
  const whole = Deadline.in(longestMs);
  let linger = Deadline.in(0);
  do {
    for (const node of corosyncNodes().flatMap(({ name }) => name ?? [])) {
      const [key, request] = (await read(node, 'request')) ?? [];
      if (!key || !request) continue;
      const answer = await handle(node, unpack(request)).then(
        (value) => ({ value }),
        (error: unknown) => ({ error: messageOf(error) }),
      );
      await write(node, 'answer', ...encrypt(key, answer));
      linger = whole.within(lingerMs);
    }
    await linger.sleep(pollMs);
  } while (!linger.passed());
}

type Kind = 'request' | 'answer';

async function write(node: string, kind: Kind, ...parts: readonly Buffer[]): Promise<void> {
  const value = [kind, ...parts.map((part) => part.toString('base64url'))].join('.');
  const words = ['--node', node, '--name', attribute, '--update', value, '--delay', '0'];
  await runOk('attrd_updater', words, { timeoutMs: toolMs });
}

/** Undefined unless the node's attribute is of this kind. */
async function read(node: string, kind: Kind): Promise<Buffer[] | undefined> {
  const words = ['--node', node, '--name', attribute, '--lifetime', 'reboot', '--query', '--quiet'];
  const [found, ...parts] = (await run('crm_attribute', words, { timeoutMs: toolMs })).stdout.trim().split('.');
  return found === kind ? parts.map((part) => Buffer.from(part, 'base64url')) : undefined;
}

function pack(value: object): Buffer {
  return deflateSync(JSON.stringify(value));
}

function unpack(bytes: Buffer): unknown {
  return JSON.parse(inflateSync(bytes).toString());
}

function sharedKey(own: ECDH, other: Buffer): Buffer {
  return createHash('sha256').update(own.computeSecret(other)).digest();
}

function encrypt(receiver: Buffer, value: object): Buffer[] {
  const keys = createECDH(curve);
  const [sender, nonce] = [keys.generateKeys(), randomBytes(12)];
  const stream = createCipheriv(cipher, sharedKey(keys, receiver), nonce);
  const text = Buffer.concat([stream.update(pack(value)), stream.final()]);
  return [sender, nonce, text, stream.getAuthTag()];
}

/** Throws for what was not encrypted for these keys. */
function decrypt(keys: ECDH, parts: readonly Buffer[]): unknown {
  const [sender, nonce, text, tag] = parts as [Buffer, Buffer, Buffer, Buffer];
  const stream = createDecipheriv(cipher, sharedKey(keys, sender), nonce).setAuthTag(tag);
  return unpack(Buffer.concat([stream.update(text), stream.final()]));
}
