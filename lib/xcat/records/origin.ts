import { withFields } from '../../host/files/json';
import type { TypeOf } from '../../host/files/shape';
import { type JsonRecord, jsonRecord } from './json-record';
import type { originShape } from './shapes';

/** Describes the data when it was first copied, for nodes that join: where it came from, its size, and what it needs of every host. */
export interface Origin extends TypeOf<typeof originShape> {}
/** The UIDs and GIDs, other than root's, that own files in a tree. */
export type FileOwners = Origin['owners'];
/** What xCAT's tables say of the management node's interfaces. */
export type NamedInterfaces = Origin['interfaces'];

/** A data set that an earlier release created has none. */
export function originFile(directory: string): JsonRecord<Origin> {
  return jsonRecord(directory, 'origin.json', (value) =>
    withFields<Origin>(value, { node: 'string', owners: 'object', interfaces: 'object' }),
  );
}
