import { removeFromStorage } from '../../changes/transfer/file-operations';
import { Deadline } from '../../ocf/deadline';
import { reportPath } from '../../resources/shared-data/flush-report';
import { heartbeatPath } from '../../resources/shared-data/owner';
import { type NodeRecord, nodeRecordFile } from '../../xcat/records/node-record';

// The per-node records in the shared directory. The node that has it mounted writes them, also on behalf of other nodes.

const recordAccessMs = 30_000;

/** Writes a node's record; undefined removes it. @throws Failure `storage-*`; Error. */
export async function putNodeRecord(directory: string, node: string, record: NodeRecord | undefined): Promise<void> {
  const path = nodeRecordFile(directory, node).path;
  if (!record) return removeFromStorage(path);
  await nodeRecordFile(directory, record.node).write(record, Deadline.in(recordAccessMs));
  if (!(await nodeRecordFile(directory, node).read(Deadline.in(recordAccessMs))))
    throw new Error(`${path} cannot be read after it was written`);
}

/** Removes all records of nodes that have left the cluster. @throws Failure as runOk. */
export async function forgetNodes(directory: string, nodes: readonly string[]): Promise<void> {
  for (const node of nodes) {
    const paths = [heartbeatPath(directory, node), reportPath(directory, node), nodeRecordFile(directory, node).path];
    for (const path of paths) await removeFromStorage(path);
  }
}
