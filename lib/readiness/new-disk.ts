import { findingText } from '../findings/finding';
import { competingMounts } from '../inspection/facts/competing-mounts';
import { bootMountFinding } from '../inspection/rules/boot-mounts';
import { Deadline } from '../ocf/deadline';
import { askNodes, type Details } from './questions';
import { diskFault } from './shared-disks';

// Before the pair changes its shared disk, the active node asks the others whether they could use the new one.

const answerMs = 120_000;
const toolMs = 30_000;

/** The new disk, as the active node sees it. */
export type NewDisk = Details<'newDisk'>;

/** What would keep this node from using the disk, or would mount it outside the cluster. @throws as competingMounts. */
export async function newDiskFault(disk: NewDisk, activeNode: string): Promise<string | undefined> {
  const deadline = Deadline.in(toolMs);
  const fault = await diskFault(disk.device, { ...disk, id: '', physicalVolumes: [] }, activeNode, deadline);
  const [finding] = fault ? [fault.finding] : (await competingMounts(undefined, disk, deadline)).map(bootMountFinding);
  return finding && findingText(finding);
}

/** Returns the faults of these nodes. No answer is a fault too, unless it goes to `onSilence`. @throws Failure as runOk. */
export async function askAboutNewDisk(
  disk: NewDisk,
  nodes: readonly string[],
  stop?: AbortSignal,
  onSilence?: (node: string) => void,
): Promise<string[]> {
  return [...(await askNodes(nodes, 'newDisk', disk, Deadline.in(answerMs), stop))].flatMap(([node, answer]) => {
    if ('known' in answer) return answer.known.fault === undefined ? [] : `on ${node}, ${answer.known.fault}`;
    onSilence?.(node);
    return onSilence ? [] : `${answer.why}: run xcatha-setup check on ${node}`;
  });
}
