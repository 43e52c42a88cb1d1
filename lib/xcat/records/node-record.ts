import type { TypeOf } from '../../host/files/json';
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
