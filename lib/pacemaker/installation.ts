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

/** Whether a node is in this node's partition; false also when the cluster cannot be asked. */
export async function isInPartition(node: string): Promise<boolean> {
  const { stdout } = await run('crm_node', ['--partition'], { timeoutMs: 2000 });
  return stdout.split(/\s+/).includes(node);
}
