import { createPropertySet, propertySets, propertySetXml, readPropertySet } from '../../cluster/property-set';
import { queryCib, runToolOk } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';
import type { DrbdHost, DrbdLayout } from './resource-file';

/**
 * The DRBD settings that the first node has chosen. The second node needs them before it can read the shared directory, so they are stored
 * in a property set in the CIB. Only one node can create that set, and that node is the first.
 */
export interface DrbdRecord extends DrbdLayout {
  /** The id of the data set. */
  readonly set: string;
  readonly first: string;
  /** The first node's --drbd, which is the default for other nodes. */
  readonly device?: string | undefined;
  /** The size of the first node's disk. */
  readonly bytes: number;
  readonly fstype: string;
  readonly mountOptions: string | undefined;
  /** The first node has copied its data and unmounted it. */
  readonly isReady: boolean;
  /** The resource files have a shared secret, which another node can get only from the active one. */
  readonly isAuthenticated?: true;
}

/** The record as names and values. */
export function drbdRecordValues(record: DrbdRecord): Record<string, string> {
  const { set, first, device, hosts, port, minor, bytes, fstype, mountOptions, isReady } = record;
  const addresses = hosts.map(({ node, ip }) => `${node}=${ip}`).join(' ');
  const values = { set, first, device, addresses, port, minor, bytes, fstype, options: mountOptions, ready: isReady };
  const given = Object.entries({ ...values, authenticated: record.isAuthenticated }).filter(
    ([, value]) => value !== undefined,
  );
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
}

/** Returns undefined if no node has been set up with --drbd. */
export function readDrbdRecord(cib: Cib): DrbdRecord | undefined {
  const values = readPropertySet(cib, propertySets.drbd);
  if (!values) return undefined;
  return {
    set: values.set ?? '',
    first: values.first ?? '',
    ...(values.device && { device: values.device }),
    hosts: (values.addresses ?? '').split(' ').map(parseDrbdAddress),
    port: Number(values.port),
    minor: Number(values.minor),
    bytes: Number(values.bytes),
    fstype: values.fstype ?? '',
    mountOptions: values.options,
    isReady: values.ready === 'true',
    ...(values.authenticated === 'true' && { isAuthenticated: true }),
  };
}

/**
 * Stores the record unless the cluster already has one. Returns the stored record, which may be another node's. @throws Failure
 * `cluster-refused`.
 */
export async function createDrbdRecord(record: DrbdRecord): Promise<DrbdRecord> {
  // This is race-free: all nodes apply CIB changes in the same order, and --create fails if the id exists.
  const refusal = await createPropertySet(propertySets.drbd, drbdRecordValues(record)).catch((error: unknown) => error);
  const stored = readDrbdRecord(await queryCib());
  if (!stored) throw refusal instanceof Error ? refusal : new Error(`the cluster does not show ${propertySets.drbd}`);
  return stored;
}

/** @throws Failure `cluster-refused`. */
export async function updateDrbdRecord(record: DrbdRecord): Promise<void> {
  const input = propertySetXml(propertySets.drbd, drbdRecordValues(record));
  await runToolOk('cibadmin', ['--modify', '--xml-pipe'], {}, { input });
}

/** Reads NODE=ADDRESS. */
export function parseDrbdAddress(text: string): DrbdHost {
  const [, node = '', ip = ''] = /^([\w.-]+)=(.*)$/.exec(text) ?? [];
  return { node, ip };
}
