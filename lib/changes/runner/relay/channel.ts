import { deletePropertySet, propertySets, putPropertySet } from '../../../cluster/property-set';
import { anyText, anything, fields, optional, requireValid } from '../../../host/files/json';
import { run } from '../../../host/programs/run';
import { Deadline } from '../../../ocf/deadline';
import { errorText, tryCall } from '../../../ocf/failure';
import { toolFailure } from '../../../pacemaker/access';
import { corosyncNodes } from '../../../pacemaker/corosync';
import { decrypt, deflateJson, encrypterFor, inflateJson, messageText, newKeys, splitMessage } from './encryption';

// A set-up writes its request to its own property set in the CIB, and the active node replaces it with the answer. Pacemaker enforces the
// writer's ACLs on property sets. It does not on node attributes: pacemaker-attrd accepts an update from any member of haclient, and writes
// it to the CIB as the user who first used the attribute's name.

const toolMs = 15_000;
/** The exit code of crm_attribute if there is no such attribute. */
const noMatch = 105;
const pollMs = 2000;
/** The active node polls when xcatha-compare.service starts. That may run for 180 s, and starts again 20 s later. */
const answerMs = 240_000;
/** A set-up sends several requests in a row, so the active node keeps polling for a while. */
const lingerMs = 20_000;

const answerShape = fields({ value: anything, error: optional(anyText) });

type Handler = (node: string, request: unknown) => Promise<unknown>;

/** Sends a request from this node, and returns the answer. @throws Error if there is none, or with what has failed on the active node. */
export async function sendRequest(node: string, request: object): Promise<unknown> {
  const keys = newKeys();
  const message = messageText('request', [keys.getPublicKey(), deflateJson(request)]);
  const deadline = Deadline.in(answerMs);
  try {
    await write(node, message);
    while (!deadline.passed()) {
      await deadline.sleep(pollMs);
      // After a failed query, ask again: writing the request again could replace its answer.
      const received = await read(node).catch((error: unknown) =>
        deadline.passed() ? Promise.reject(error) : message,
      );
      if (received === message) continue;
      const answer = tryCall(() => decrypt(keys, splitMessage(received, 'answer') ?? []));
      if (answer !== undefined) return valueIn(answer);
      // A late answer to a killed run, or the cleanup of such an answer, has replaced this request.
      await write(node, message);
    }
    const advice = 'check there that xcatha is the same release, and that xcatha-compare.timer is active';
    throw new Error(`no answer from the active node within ${answerMs / 1000} s: ${advice}`);
  } finally {
    await remove(node);
  }
}

function valueIn(answer: unknown): unknown {
  const { value, error } = requireValid(answer, answerShape, "the active node's answer");
  if (error !== undefined) throw new Error(`on the active node: ${error}`);
  return value;
}

/** Answers the requests of all nodes. Returns at once if there are none. @throws Failure `cluster-refused`. */
export async function serveRequests(handle: Handler, deadline: Deadline): Promise<void> {
  const answered = new Set<string>();
  let linger = Deadline.in(0);
  do {
    for (const node of corosyncNodes().flatMap(({ name }) => name ?? [])) {
      const received = await read(node).catch(() => '');
      const answer = await answerTo(received, (request) => handle(node, inflateJson(request)));
      if (answer !== undefined) {
        await write(node, answer);
        answered.add(node);
        linger = deadline.within(lingerMs);
      } else if (received !== '' && !answered.has(node)) {
        // A killed set-up has not collected its answer.
        await remove(node);
      }
    }
    await linger.sleep(pollMs);
  } while (!linger.passed());
}

/** Returns the encrypted answer, or undefined if the message is not a request with a valid key. */
async function answerTo(message: string, work: (request: Buffer) => Promise<unknown>): Promise<string | undefined> {
  const [key, request] = splitMessage(message, 'request') ?? [];
  const encrypt = key && tryCall(() => encrypterFor(key));
  if (!encrypt || !request) return undefined;
  try {
    return messageText('answer', encrypt({ value: await work(request) }));
  } catch (error) {
    return messageText('answer', encrypt({ error: errorText(error) }));
  }
}

async function write(node: string, message: string): Promise<void> {
  await putPropertySet(propertySets.relay(node), { message });
}

/** Deletes a node's message. Errors are ignored, since the active node cleans up leftovers. */
async function remove(node: string): Promise<void> {
  await deletePropertySet(propertySets.relay(node)).catch(() => undefined);
}

/** Returns a node's message, or an empty string if it has none. @throws Failure `cluster-refused`. */
async function read(node: string): Promise<string> {
  const words = ['--type', 'crm_config', '--name', `${propertySets.relay(node)}-message`, '--query', '--quiet'];
  const result = await run('crm_attribute', words, { timeoutMs: toolMs });
  if (result.code !== 0 && result.code !== noMatch) throw toolFailure('crm_attribute', result);
  return result.code === 0 ? result.stdout.trim() : '';
}
