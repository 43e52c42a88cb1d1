import { randomUUID } from 'node:crypto';
import { findingText } from '../findings/finding';
import { fields, number, optional, type TypeOf } from '../host/files/json';
import { matching, textLine } from '../host/files/text-validators';
import { competingMounts } from '../inspection/facts/competing-mounts';
import { bootMountFinding } from '../inspection/rules/boot-mounts';
import { Deadline, waitUntil } from '../ocf/deadline';
import { errorText, succeeds } from '../ocf/failure';
import { thisNode } from '../pacemaker/access';
import { publishRecord, readRecords } from '../pacemaker/attribute-records';
import { deleteAttribute, nodeAttributes } from '../pacemaker/node-attributes';
import { diskFault } from './shared-disks';

// Before the pair changes its shared disk, the active node asks the others whether they could use the new one. xcatha-compare answers.

/** That unit may run for 180 s, and starts again 30 s later. */
const answerMs = 240_000;
const toolMs = 30_000;

const diskFields = { directory: textLine, device: matching(/^\/dev\/\S+$/), fstype: textLine, uuid: textLine };
const questionShape = fields({ id: textLine, disk: fields({ ...diskFields, bytes: number }) });
const answerShape = fields({ id: textLine, fault: optional(textLine) });

/** The new disk, as the active node sees it. */
export type NewDisk = TypeOf<typeof questionShape>['disk'];

/** What would keep this node from using the disk, or would mount it outside the cluster. @throws as competingMounts. */
export async function newDiskFault(disk: NewDisk, activeNode: string): Promise<string | undefined> {
  const deadline = Deadline.in(toolMs);
  const fault = await diskFault(disk.device, { ...disk, id: '', physicalVolumes: [] }, activeNode, deadline);
  const [finding] = fault ? [fault.finding] : (await competingMounts(undefined, disk, deadline)).map(bootMountFinding);
  return finding && findingText(finding);
}

/** Returns the faults of these nodes. No answer is a fault too. @throws Failure as runOk. */
export async function askAboutNewDisk(disk: NewDisk, nodes: readonly string[], stop?: AbortSignal): Promise<string[]> {
  const id = randomUUID();
  const read = () => readRecords(nodeAttributes.newDiskAnswer, answerShape, Deadline.in(toolMs));
  const haveAnswered = async () => read().then((answers) => nodes.every((node) => answers.get(node)?.id === id));
  await publishRecord(nodeAttributes.newDisk, { id, disk }, Deadline.in(toolMs));
  await waitUntil(() => stop?.aborted || haveAnswered(), Deadline.in(answerMs), 1000);
  await succeeds(deleteAttribute(nodeAttributes.newDisk));
  const answers = await read();
  return nodes.flatMap((node) => {
    const answer = answers.get(node);
    if (answer?.id === id) return answer.fault === undefined ? [] : `on ${node}, ${answer.fault}`;
    return `${node} has not answered: check there that xcatha is the same release, and that xcatha-compare.timer is active`;
  });
}

/** Answers the question of another node, once. `prepare` runs before that. @throws Failure as runOk. */
export async function answerAboutNewDisk(prepare: () => Promise<void>): Promise<void> {
  const questions = await readRecords(nodeAttributes.newDisk, questionShape, Deadline.in(toolMs));
  const answers = await readRecords(nodeAttributes.newDiskAnswer, answerShape, Deadline.in(toolMs));
  const node = await thisNode();
  for (const [asker, { id, disk }] of questions) {
    if (asker === node || answers.get(node)?.id === id) continue;
    const fault = await prepare()
      .then(() => newDiskFault(disk, asker))
      .catch(errorText);
    await publishRecord(nodeAttributes.newDiskAnswer, { id, fault }, Deadline.in(toolMs));
  }
}
