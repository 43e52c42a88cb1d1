import { requireOutput, run, runOk, runToEnd } from '../host/programs/run';
import { Deadline } from '../ocf/deadline';

// Transient node attributes: what the nodes tell each other without the shared directory. Pacemaker erases them when it stops on that
// node, so a missing one proves nothing. It logs each new value, and every member of the group haclient can read and write them, whatever
// the ACLs say. So they hold no secret in plain text, and a reader checks every field. Records are sealed (attribute-records.ts).
//
// A write that fails throws; a read that fails finds nothing.

export interface Attribute {
  readonly name: string;
  /** A private attribute stays out of the CIB, so a change causes no transition. */
  readonly isPrivate: boolean;
}

const privateOne = (name: string): Attribute => ({ name, isPrivate: true });
const publicOne = (name: string): Attribute => ({ name, isPrivate: false });

export const degradedPrefix = 'xcatha-degraded-';

/** All attributes of xcatha. A node with the last release reads those of the agents too, so it must still understand their values. */
export const nodeAttributes = {
  /** The problems of a degraded monitor (degraded-attribute.ts), in the format of ocf/problem-list.ts. */
  degraded: (resource: string, interval: number) => publicOne(`${degradedPrefix}${resource}-${interval}`),

  /** Up to when the node has flushed its writes to a shared directory. */
  flushed: (directory: string) => privateOne(`xcatha-flushed${directory.replace(/[^\w.]/g, '-')}`),
  /** Set while the storage hangs after a stop. */
  pendingWrites: publicOne('xcatha-pending-writes'),

  /** The data set, and the highest generation of it that the node knows. */
  generation: privateOne('xcatha-generation'),

  /** When and why this node could not power a fenced node on again. */
  leftOff: (target: string) => publicOne(`xcatha-left-off-${target}`),

  /** The active node: how the management node came to it. */
  lastMove: privateOne('xcatha-last-move'),

  /** The active node: why the shared files are older than its xCAT packages. */
  packagedFiles: privateOne('xcatha-packaged-files'),

  runningServices: (resource: string) => privateOne(`xcatha-running-${resource}`),
  /** The requests that xcatd is processing, which a move would cut off. */
  xcatdRequests: privateOne('xcatha-requests'),
  /** The active node: a move that is run on another node wants new requests held back. Each new value renews that. */
  requestHold: privateOne('xcatha-request-hold'),
  /** The processes that a move may end to free the shared disk. */
  diskHolders: privateOne('xcatha-disk-holders'),
  /** Set while the node guards the shared disk. */
  diskGuard: privateOne('xcatha-disk-guard'),

  /** A question to other nodes, and the node's latest replies (readiness/questions.ts). */
  question: privateOne('xcatha-question'),
  replies: privateOne('xcatha-replies'),

  /** The node's versions, accounts and addresses. */
  description: privateOne('xcatha-description'),

  /** The node's listing, for the comparison of the hosts. It is long and seldom changes. */
  listing: privateOne('xcatha-listing-body'),
  /** Which listing is current, and since when. */
  listingHeader: privateOne('xcatha-listing'),

  /** The active node: the accounts that a passive one has last asked for. */
  accounts: privateOne('xcatha-accounts'),

  /** The active node: what the management node needs of a host. */
  testNeeds: privateOne('xcatha-test-needs'),
  /** A passive node: the result of its readiness test. */
  testVerdict: privateOne('xcatha-test-verdict'),
  /** The result for crm_mon. Each change causes a transition, so it holds no time and no measured value. */
  ready: publicOne('xcatha-ready'),

  /** When `xcatha-setup restore` last ran on this node, in ISO 8601. */
  lastRestore: privateOne('xcatha-last-restore'),
} as const;

/** Stands for "nothing", since an attribute cannot be empty. */
export const noValue = '-';

interface Target {
  /** By default, this node. */
  readonly node?: string;
  readonly deadline?: Deadline;
}

const shortMs = 5000;
const longestMs = 15_000;

/** @throws Failure as runOk. */
export function setAttribute(attribute: Attribute, value: string, target: Target = {}): Promise<void> {
  return change(attribute, `--update=${value}`, target);
}

/** @throws Failure as runOk. */
export function deleteAttribute(attribute: Attribute, target: Target = {}): Promise<void> {
  return change(attribute, '--delete', target);
}

async function change({ name, isPrivate }: Attribute, action: string, target: Target): Promise<void> {
  const { node, deadline = Deadline.in(shortMs) } = target;
  const where = node === undefined ? [] : ['--node', node];
  const args = ['--name', name, action, ...where, ...(isPrivate ? ['--private'] : ['--delay', '0'])];
  await runOk('attrd_updater', args, { deadline, timeoutMs: longestMs });
}

/** The values of all nodes, except `noValue`. attrd_updater fails if there are none. @throws Failure as runToEnd and requireOutput. */
export async function readAttribute({ name }: Attribute, deadline: Deadline): Promise<Map<string, string>> {
  const args = ['--name', name, '--query', '--all'];
  const { stdout } = requireOutput(await runToEnd('attrd_updater', args, { deadline, timeoutMs: longestMs }));
  const pairs = [...stdout.matchAll(/ host="([^"]*)" value="([^"]+)"/g)];
  return new Map(pairs.flatMap(([, node = '', value = '']) => (value === noValue ? [] : [[node, value] as const])));
}

export async function attributeOf(node: string, { name }: Attribute, deadline: Deadline): Promise<string | undefined> {
  const args = ['--name', name, '--query', '--node', node];
  const { code, stdout } = await run('attrd_updater', args, { deadline, timeoutMs: shortMs });
  return code === 0 ? /\bvalue="([^"]+)"/.exec(stdout)?.[1] : undefined;
}
