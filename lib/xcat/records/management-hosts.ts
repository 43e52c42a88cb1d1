import type { Deadline } from '../../ocf/deadline';
import { corosyncNodes } from '../../pacemaker/corosync';
import { dataSetInUse } from '../attached-data';
import { type NodeRecord, nodeRecordFile } from './node-record';

// Which members of the cluster are hosts of the management node. Another member, such as one that is kept for quorum, is an ordinary
// machine to xCAT: it gets no privileges, and references to it stay as they are.

/** The members that have `joined` or are `listed` by --nodes. Without a list, both members of a two-node cluster count from the start. */
export function managementHosts(
  members: readonly string[],
  joined: readonly string[],
  listed: readonly string[] | undefined,
): string[] {
  const expected = listed ?? (members.length <= 2 ? members : []);
  return members.filter((name) => joined.includes(name) || expected.includes(name));
}

/** The list of --nodes that was given last. Of undated records the longest counts: their releases let the list only grow. */
export function latestNodeList(records: readonly NodeRecord[]): readonly string[] | undefined {
  const lists = records.flatMap(({ nodes, joined = 0 }) => (nodes ? [{ nodes, joined }] : []));
  return lists.sort((one, other) => other.joined - one.joined || other.nodes.length - one.nodes.length)[0]?.nodes;
}

/** The management hosts according to the nodes' records. */
export function recordedHosts(members: readonly string[], records: readonly NodeRecord[]): string[] {
  const current = records.filter(({ node }) => members.includes(node));
  return managementHosts(
    members,
    current.map(({ node }) => node),
    latestNodeList(current),
  );
}

/** The management hosts of the data set that is attached on this node. @throws Failure `storage-*`. */
export async function readManagementHosts(deadline: Deadline): Promise<string[]> {
  const members = corosyncNodes().flatMap(({ name }) => name ?? []);
  const directory = dataSetInUse()?.directory;
  const records =
    directory === undefined
      ? []
      : await Promise.all(members.map((node) => nodeRecordFile(directory, node).read(deadline)));
  return recordedHosts(
    members,
    records.filter((record) => record !== undefined),
  );
}
