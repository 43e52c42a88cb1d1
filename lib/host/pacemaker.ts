import type { Deadline } from '../ocf/deadline';
import { readLocalFile } from './files/localfile';
import { findProcesses } from './programs/processes';
import { run } from './programs/run';

/** What is used here of crm_mon's XML. */
interface View {
  readonly summary?: readonly { readonly cluster_options?: readonly { readonly $: Record<string, string> }[] }[];
  readonly nodes?: readonly { readonly node?: readonly { readonly $: Record<string, string> }[] }[];
}

/** Whether Pacemaker runs on this node; also while it is just starting or stopping, when the cluster may not answer. */
export function pacemakerRuns(): boolean {
  return findProcesses((words) => /^(\S*\/)?pacemakerd( |$)/.test(words)).length > 0;
}

/** Whether Pacemaker's fencer has started this process. The kernel keeps 15 characters of a program's name. */
export function isChildOfFencer(): boolean {
  return readLocalFile(`/proc/${process.ppid}/comm`)?.trim() === 'pacemaker-fence';
}

/** Whether a node is in this node's partition; false also when the cluster cannot be asked. */
export async function isInPartition(node: string): Promise<boolean> {
  const { stdout } = await run('crm_node', ['--partition'], { timeoutMs: 2000 });
  return stdout.split(/\s+/).includes(node);
}

async function ownName(): Promise<string> {
  return (await run('crm_node', ['--name'], { timeoutMs: 2000 })).stdout.trim();
}

/** Whether this very node is to be fenced, since a stop has failed here. One that was just lost may look the same for a moment. */
export async function isToBeFenced(): Promise<boolean> {
  const view = run('crm_mon', ['-1', '--output-as=xml'], { timeoutMs: 5000 });
  const [name, { stdout }] = await Promise.all([ownName(), view]);
  const own = stdout.split('<node ').find((element) => element.startsWith(`name="${name}" `));
  return own !== undefined && /^[^>]* online="true"[^>]* unclean="true"/.test(own);
}

/** What a cluster with fencing can guarantee about one of its nodes. */
export type Vouched =
  /** It is not online, and no fencing of it is pending. */
  | 'dead'
  /** It has nothing of a resource that is just starting here: its stop on every other node has succeeded, or that one was fenced. */
  | 'clear';

/** Whether the cluster guarantees that. False also where fencing is not enabled, or when the cluster cannot be asked. */
export async function clusterVouches(node: string, that: Vouched, deadline: Deadline): Promise<boolean> {
  const answer = await run('crm_mon', ['-1', '--output-as=xml'], { deadline, timeoutMs: 10_000 });
  return answer.code === 0 && vouches(answer.stdout, node, that);
}

/** The same, read from crm_mon's XML. */
export async function vouches(xml: string, node: string, that: Vouched): Promise<boolean> {
  const entry = await fenceableNode(xml, node);
  return entry?.unclean === 'false' && (that === 'clear' || entry.online === 'false');
}

/** Whether fencing is enabled and the node is one of the cluster's; undefined when the cluster cannot be asked. */
export async function clusterCanFence(node: string, deadline: Deadline): Promise<boolean | undefined> {
  const answer = await run('crm_mon', ['-1', '--output-as=xml'], { deadline, timeoutMs: 10_000 });
  return answer.code === 0 ? (await fenceableNode(answer.stdout, node)) !== undefined : undefined;
}

/** What crm_mon says of a node, where fencing is enabled. */
async function fenceableNode(xml: string, node: string): Promise<Record<string, string> | undefined> {
  const { parseStringPromise } = await import('xml2js');
  const document = (await parseStringPromise(xml)) as Readonly<Record<string, View | undefined>>;
  const view = document['pacemaker-result'] ?? document.crm_mon;
  const options = view?.summary?.[0]?.cluster_options?.[0]?.$ ?? {};
  // Pacemaker 3.0.2 renamed the property.
  const fencing = options['fencing-enabled'] ?? options['stonith-enabled'];
  const entry = view?.nodes?.[0]?.node?.find((candidate) => candidate.$.name === node)?.$;
  return fencing === 'true' ? entry : undefined;
}
