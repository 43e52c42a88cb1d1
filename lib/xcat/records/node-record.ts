import { join } from 'node:path';
import type { TypeOf } from '../../host/files/json';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { recordsDirectory } from '../layout';
import { type JsonRecord, jsonRecord } from './json-record';
import type { addressShape, nodeRecordShape } from './validators';

/** What a node records about itself on the shared directory when it joins, for comparison with the other nodes. */
export interface NodeRecord extends TypeOf<typeof nodeRecordShape> {}
export interface NodeAddress extends TypeOf<typeof addressShape> {}

/** A node that has not joined has no record. A damaged one counts as missing, so the node has to join again. */
export function nodeRecordFile(directory: string, node: string): JsonRecord<NodeRecord> {
  return jsonRecord(directory, `nodes/${node}.json`, (value) => {
    const record = value as NodeRecord | undefined;
    return record?.node === node ? record : undefined;
  });
}

/** The records of all nodes that have ever joined, including those since removed from the cluster. @throws Failure `storage-*`. */
export async function readNodeRecords(directory: string, deadline: Deadline): Promise<readonly NodeRecord[]> {
  const place = join(recordsDirectory(directory), 'nodes');
  const files = (await sharedStorage(directory, deadline).list(place)) ?? [];
  const names = files.flatMap((file) => /^([^.].*)\.json$/.exec(file)?.[1] ?? []);
  const records: NodeRecord[] = [];
  for (const name of names) {
    const record = await nodeRecordFile(directory, name).read(deadline);
    if (record) records.push(record);
  }
  return records;
}
