import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runOk } from '../host/programs/run';
import { runWithTempDirectory } from '../host/run-state';
import type { Deadline } from '../ocf/deadline';
import { type Cib, childrenOf, descendants, nodeStates, parseXml, type XmlElement } from './cib';

// Asks Pacemaker's scheduler which stops are still to come on a node, and in what order. The cluster is not touched.

export interface PlannedStop {
  /** The primitive's id, without the instance number of a clone. */
  readonly resource: string;
  /** The provider of an OCF agent. */
  readonly provider: string | undefined;
  /** The agent has been called, and has not returned yet. */
  readonly isPending: boolean;
}

/** An action of the transition graph, with the ids of those that it waits for. */
interface Synapse {
  readonly action: XmlElement;
  readonly inputs: readonly string[];
}

const schedulerMs = 20_000;
const pendingStatus = -1;

/**
 * The stops on a node that must finish before one of these primitives stops there. Undefined if none of them is going to stop.
 * @throws Failure as runOk, `unreadable-xml`; system errors.
 */
export async function stopsBefore(
  cib: Cib,
  resources: readonly string[],
  node: string,
  deadline: Deadline,
): Promise<PlannedStop[] | undefined> {
  const pending = pendingStops(cib, node);
  // A pending stop replaces the start in the history, so the scheduler would take that resource for stopped.
  const starts = pending.map((resource) => `--op-inject=${resource}_start_0@${node}=0`);
  const graph = await transitionGraph(cib, starts, deadline);
  const isStopHere = ({ action: { name, attributes } }: Synapse) =>
    name === 'rsc_op' && attributes.operation === 'stop' && attributes.on_node === node;
  const describe = (synapse: Synapse) => describeStop(synapse, pending);
  const wanted = [...graph.values()].filter((one) => isStopHere(one) && resources.includes(describe(one).resource));
  if (wanted.length === 0) return undefined;

  const reached = new Set(wanted);
  // Iterating over a Set also visits the elements added during the loop.
  for (const { inputs } of reached) {
    for (const input of inputs.flatMap((id) => graph.get(id) ?? [])) reached.add(input);
  }
  return [...reached].filter((one) => isStopHere(one) && !wanted.includes(one)).map(describe);
}

/** The actions of the next transition, by id. `events` are options of crm_simulate. */
function transitionGraph(cib: Cib, events: readonly string[], deadline: Deadline): Promise<Map<string, Synapse>> {
  // The graph and crm_simulate's shadow file may hold passwords.
  return runWithTempDirectory(async (directory) => {
    const saved = join(directory, 'graph.xml');
    const options = { input: cib.text, env: { CIB_shadow_dir: directory }, deadline, timeoutMs: schedulerMs };
    await runOk('crm_simulate', ['--xml-pipe', `--save-graph=${saved}`, ...events], options);
    const graph = await parseXml(readFileSync(saved, 'utf8'), 'crm_simulate');
    const synapses = new Map<string, Synapse>();
    for (const synapse of childrenOf(graph, 'synapse')) {
      const action = childrenOf(synapse, 'action_set')[0]?.children[0];
      const triggers = descendants(synapse, 'trigger').flatMap(({ children }) => children);
      const inputs = triggers.flatMap(({ attributes }) => attributes.id ?? []);
      if (action?.attributes.id) synapses.set(action.attributes.id, { action, inputs });
    }
    return synapses;
  });
}

/** The resources whose stop on a node has begun, and has no result yet. */
function pendingStops(cib: Cib, node: string): string[] {
  const history = nodeStates(cib, node).flatMap((state) => descendants(state, 'lrm_rsc_op'));
  return history
    .filter(({ attributes }) => attributes.operation === 'stop' && Number(attributes['op-status']) === pendingStatus)
    .flatMap(({ parent }) => parent?.attributes.id ?? []);
}

function describeStop({ action }: Synapse, pending: readonly string[]): PlannedStop {
  const { id = '', provider } = childrenOf(action, 'primitive')[0]?.attributes ?? {};
  return { resource: id.replace(/:\d+$/, ''), provider, isPending: pending.includes(id) };
}
