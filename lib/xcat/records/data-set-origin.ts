import { anyObject, anyText, ifValid, type TypeOf } from '../../host/files/json';
import { type JsonRecord, jsonRecord } from './json-record';
import type { interfacesShape, originShape } from './validators';

/** Describes the data when it was first copied, for nodes that join: where it came from, its size, and what it needs of every host. */
export interface DataSetOrigin extends TypeOf<typeof originShape> {}
/** The UIDs and GIDs, other than root's, that own files in a tree. */
export type FileOwners = DataSetOrigin['owners'];
/** What xCAT's tables say of the management node's interfaces. */
export type TableInterfaces = TypeOf<typeof interfacesShape>;

/** A data set that an earlier release created has none. */
export function dataSetOriginFile(directory: string): JsonRecord<DataSetOrigin> {
  return jsonRecord(directory, 'origin.json', (value) =>
    ifValid<DataSetOrigin>(value, { node: anyText, owners: anyObject }),
  );
}
