import { findProcesses } from '../host/programs/process-search';
import { programName } from '../host/programs/processes';
import { run } from '../host/programs/run';

/** Whether Pacemaker runs on this node; also while it is just starting or stopping, when the cluster may not answer. */
export function pacemakerRuns(): boolean {
  return findProcesses((words) => /^(\S*\/)?pacemakerd( |$)/.test(words)).length > 0;
}

/** Whether Pacemaker's fencer has started this process. The kernel keeps 15 characters of a program's name. */
export function isChildOfFencer(): boolean {
  return programName(process.ppid) === 'pacemaker-fence';
}

/** Whether Pacemaker runs this action of an agent, and not a command or an administrator. */
export function isChildOfExecutor(): boolean {
  return programName(process.ppid) === 'pacemaker-execd';
}

/** Whether a node is in this node's partition. Undefined if the query does not finish in time. */
export async function isInPartition(node: string, timeoutMs: number): Promise<boolean | undefined> {
  const { stdout, timedOut } = await run('crm_node', ['--partition'], { timeoutMs });
  return timedOut ? undefined : stdout.split(/\s+/).includes(node);
}
