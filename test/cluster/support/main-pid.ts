import type { LabNode } from '../../lab';

/** The pid of a unit's main process, or "0" if it has none. A restart changes it. */
export async function mainPid(node: LabNode, unit: string): Promise<string> {
  return (await node.run(['systemctl', 'show', '--value', '--property=MainPID', unit])).trim();
}
