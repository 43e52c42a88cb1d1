import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Edit } from './takeover-cib';

// What the cluster may do between a cleanup or refresh and the answers of the probes.

/** Takes the place of a resource's id in `eraseHistory`. */
export const everyResource = '[^"]+';

/** Erases the history of a resource on a node, as a refresh does. */
export function eraseHistory(resource: string, node: string): Edit {
  const nodeState = new RegExp(`<node_state [^>]*uname="${node}".*?</node_state>`, 's');
  const history = new RegExp(`<lrm_resource id="${resource}(:\\d+)?".*?</lrm_resource>`, 'gs');
  return (cib) => cib.replace(nodeState, (state) => state.replace(history, ''));
}

interface Action {
  readonly id: string;
  /** Such as `xcat-db_stop_0 mn1`. */
  readonly name: string;
  /** Whether an agent runs. The other actions only order these. */
  readonly runsAgent: boolean;
  /** The ids of the actions that it waits for. */
  readonly inputs: readonly string[];
}

function nextTransition(cib: string): Action[] {
  const graphFile = '/tmp/graph.xml';
  execFileSync('/usr/sbin/crm_simulate', ['--run', '--xml-pipe', `--save-graph=${graphFile}`], {
    input: cib,
    env: { CIB_shadow_dir: '/tmp' },
    stdio: 'pipe',
  });
  return Array.from(readFileSync(graphFile, 'utf8').matchAll(/<synapse .*?<\/synapse>/gs), ([synapse]) => {
    const [action, ...triggers] = synapse.match(/<(rsc_op|pseudo_event|crm_event) [^>]*>/g);
    const attributeOf = (tag: string, name: string) => new RegExp(` ${name}="([^"]*)"`).exec(tag)?.[1];
    return {
      id: attributeOf(action, 'id'),
      name: `${attributeOf(action, 'operation_key')} ${attributeOf(action, 'on_node')}`,
      runsAgent: action.startsWith('<rsc_op'),
      inputs: triggers.map((trigger) => attributeOf(trigger, 'id')),
    };
  });
}

const answers = new Map<string, string[]>();

/**
 * The starts, stops, promotions and demotions of the next transition that wait for no probe on the active node, mn1. A probe that finds its
 * resource running there aborts the transition, and so cancels the others. Fencing devices are left out: moving one interrupts nothing.
 */
export function actionsBeforeProbes(cib: string): string[] {
  if (answers.has(cib)) return answers.get(cib);
  const actions = nextTransition(cib);
  const waiting = new Set(actions.filter(({ name }) => name.endsWith('_monitor_0 mn1')).map(({ id }) => id));
  // Iterating over a Set also visits the elements added during the loop.
  for (const earlier of waiting) {
    for (const { id, inputs } of actions) if (inputs.includes(earlier)) waiting.add(id);
  }
  const names = actions
    .filter(({ id, runsAgent }) => runsAgent && !waiting.has(id))
    .map(({ name }) => name)
    .filter((name) => /_(start|stop|promote|demote)_0 /.test(name) && !/^fence-|_notify_/.test(name));
  answers.set(cib, names);
  return names;
}
