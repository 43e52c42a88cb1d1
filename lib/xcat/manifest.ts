import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Accounts } from '../host/accounts';
import { removeFile, replaceFile } from '../host/files/atomic-file';
import { jsonValue, withFields } from '../host/files/json';
import { readLocalFile } from '../host/files/local-file';
import type { HeldAddress } from '../host/network/addresses';
import type { VirtualAddress } from '../host/network/virtual-address';
import type { AttachMode } from '../host/storage/attachment';
import { onStorage } from '../host/storage/storage';
import type { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { type DatabaseEngine, recordsDirectory } from './layout';

// The records that the set-up writes: on the shared directory, about the data set and each node; on each node, which data set it belongs
// to.

/** The time limit for one small read or write on the shared directory, in ms. */
export const storageLimitMs = 5000;

/** The text of a small file on the shared directory; null when there is none. @throws Failure `storage-*`. */
export async function readShared(directory: string, path: string, deadline: Deadline): Promise<string | null> {
  return (await onStorage(directory, { op: 'read', path }, deadline, storageLimitMs)).text;
}

async function writeShared(directory: string, path: string, record: object, deadline: Deadline): Promise<void> {
  const text = `${JSON.stringify(record, null, 2)}\n`;
  await onStorage(directory, { op: 'write', path, text }, deadline, storageLimitMs);
}

/** What a shared directory holds: written by xcatha-setup, compared by every start. */
export interface Manifest {
  /** Version of this layout; another one is refused. */
  readonly layout: 1;
  /** Identifies this set of data among all shared directories. */
  readonly set: string;
  readonly database: DatabaseEngine;
  readonly xcatVersion: string;
  /** The paths whose data is here. */
  readonly paths: readonly string[];
  /** The node whose set-up has not finished it yet. */
  readonly unfinishedOn?: string;
}

export function manifestPath(directory: string): string {
  return join(recordsDirectory(directory), 'manifest.json');
}

/** The manifest is renamed to this once the data has been copied back to a node. The remaining files no longer count as a data set. */
export function copiedBackPath(directory: string): string {
  return join(recordsDirectory(directory), 'manifest-taken-home.json');
}

/** The manifest of a shared directory, or undefined when it has no finished data set. @throws Failure `storage-*`, `bad-manifest`. */
export async function readManifest(directory: string, deadline: Deadline): Promise<Manifest | undefined> {
  const manifest = await readAnyManifest(directory, deadline);
  return manifest?.unfinishedOn === undefined ? manifest : undefined;
}

/** Like readManifest, but also returns the manifest of an unfinished data set. @throws as readManifest. */
export function readAnyManifest(directory: string, deadline: Deadline): Promise<Manifest | undefined> {
  return readAsManifest(directory, manifestPath(directory), deadline);
}

/** The manifest of the set that was last copied back from a shared directory. @throws as readManifest. */
export function readCopiedBack(directory: string, deadline: Deadline): Promise<Manifest | undefined> {
  return readAsManifest(directory, copiedBackPath(directory), deadline);
}

async function readAsManifest(directory: string, path: string, deadline: Deadline): Promise<Manifest | undefined> {
  const text = await readShared(directory, path, deadline);
  if (text === null) return undefined;
  const manifest = jsonValue(text) as Manifest | undefined;
  if (manifest?.layout === 1 && typeof manifest.set === 'string') return manifest;
  const layout = Number(manifest?.layout);
  const reason =
    layout > 1
      ? `upgrade xcatha on this node: ${path} has layout ${layout}, written by a newer release`
      : `${path} is damaged: restore it from a backup`;
  throw new Failure('bad-manifest', reason);
}

/** @throws Failure `storage-*`. */
export function writeManifest(directory: string, manifest: Manifest, deadline: Deadline): Promise<void> {
  return writeShared(directory, manifestPath(directory), manifest, deadline);
}

/** Records that the shared directory holds these paths too, so that a removal copies them back. @throws as readManifest. */
export async function addToManifest(directory: string, paths: readonly string[], deadline: Deadline): Promise<void> {
  const manifest = paths.length > 0 ? await readManifest(directory, deadline) : undefined;
  if (!manifest || paths.every((path) => manifest.paths.includes(path))) return;
  await writeManifest(directory, { ...manifest, paths: [...new Set([...manifest.paths, ...paths])] }, deadline);
}

/** What a node records about itself on the shared directory when it joins, for comparison with the other nodes. */
export interface NodeRecord {
  readonly node: string;
  readonly set: string;
  readonly xcatVersion: string;
  /** The distribution with its major release, such as `debian 12`. Earlier releases did not record it. */
  readonly distribution?: string;
  /** The version of the database server, as far as its data depends on it; none with SQLite. */
  readonly databaseVersion?: string;
  /** Where the node sees the shared directory: the group has one value for all nodes. */
  readonly directory: string;
  readonly ip: string;
  readonly prefix: number;
  readonly nic: string;
  readonly hostname: string;
  readonly extraVips?: readonly VirtualAddress[] | undefined;
  readonly database: string;
  readonly attach: AttachMode;
  /** The storage resource that the group must follow (--after), if one was given. */
  readonly after?: string | undefined;
  /** What the cluster is to mount at the shared directory. */
  readonly filesystem?:
    | { readonly device: string; readonly type: string; readonly options?: string | undefined }
    | undefined;
  readonly nodes?: readonly string[] | undefined;
  /** The preferred node, and the addresses that show whether a node reaches the network. */
  readonly prefer?: string | undefined;
  readonly ping?: readonly string[] | undefined;
  /** Whether its set-up was run with --tune-cluster. */
  readonly tuneCluster?: boolean | undefined;
  /** The site's own units (--unit). Undefined where the node's xcatha knows neither them nor --share. */
  readonly units?: readonly { readonly name: string; readonly critical: boolean }[];
  /** The node's local accounts, which map UIDs and GIDs to names, and its own addresses. Earlier releases did not record them. */
  readonly accounts?: Accounts;
  readonly addresses?: readonly OwnAddress[];
  /** When it joined, in seconds since 1970 by its own clock. Earlier releases did not record it. */
  readonly joined?: number;
}

export function nodeRecordPath(directory: string, node: string): string {
  return join(recordsDirectory(directory), 'nodes', `${node}.json`);
}

/** The record of a node, or undefined when it has not joined. @throws Failure `storage-*`. */
export async function readNodeRecord(
  directory: string,
  node: string,
  deadline: Deadline,
): Promise<NodeRecord | undefined> {
  const text = await readShared(directory, nodeRecordPath(directory, node), deadline);
  const record = jsonValue(text) as NodeRecord | undefined;
  return record?.node === node ? record : undefined; // a damaged record counts as missing, so the node has to join again
}

/** @throws Failure `storage-*`. */
export function writeNodeRecord(directory: string, record: NodeRecord, deadline: Deadline): Promise<void> {
  return writeShared(directory, nodeRecordPath(directory, record.node), record, deadline);
}

/** The UIDs and GIDs, other than root's, that own files in a tree. */
export interface FileOwners {
  readonly users: readonly number[];
  readonly groups: readonly number[];
}

export type OwnAddress = Pick<HeldAddress, 'nic' | 'ip' | 'prefix'>;

/** What xCAT's tables say of the management node's interfaces. */
export interface NamedInterfaces {
  /** site.dhcpinterfaces; empty where it is not set. */
  readonly dhcp: string;
  /** site.dnsinterfaces, if set. */
  readonly dns?: string;
  /** networks.mgtifname of the networks that the management node is in. Kea uses them if site.dhcpinterfaces is not set. */
  readonly networks: readonly string[];
}

/** Describes the data when it was first copied, for nodes that join: where it came from, its size, and what it needs of every host. */
export interface Origin {
  readonly node: string;
  /** How many nodes xCAT defined; undefined if that could not be read. */
  readonly nodes?: number;
  readonly owners: FileOwners;
  readonly interfaces: NamedInterfaces;
}

export function originPath(directory: string): string {
  return join(recordsDirectory(directory), 'origin.json');
}

/** Undefined if an earlier release created the data set. @throws Failure `storage-*`. */
export async function readOrigin(directory: string, deadline: Deadline): Promise<Origin | undefined> {
  const origin = jsonValue(await readShared(directory, originPath(directory), deadline));
  return withFields<Origin>(origin, { node: 'string', owners: 'object', interfaces: 'object' });
}

/** @throws Failure `storage-*`. */
export function writeOrigin(directory: string, origin: Origin, deadline: Deadline): Promise<void> {
  return writeShared(directory, originPath(directory), origin, deadline);
}

/** The local record of which set this node belongs to. */
const localSetFile = '/var/lib/xcatha/set.json';

/** The set that this node was set up for, or undefined when xcatha-setup has not run here. @throws Failure `bad-set-record`. */
export function localSet(): string | undefined {
  const text = readLocalFile(localSetFile);
  if (text === undefined) return undefined;
  const record = withFields<{ readonly set: string }>(jsonValue(text), { set: 'string' });
  if (record) return record.set;
  const advice = `write {"set":"ID"} there, with the ID that .xcatha/manifest.json on the shared directory has`;
  throw new Failure('bad-set-record', `${localSetFile} is damaged; it says which data set this node is for: ${advice}`);
}

/** Whether xcatha-setup has run here. Never throws. */
export function isSetUp(): boolean {
  return existsSync(localSetFile);
}

/** Records which data set this node belongs to; undefined removes the record. Throws system errors. */
export async function writeLocalSet(set: string | undefined): Promise<void> {
  if (set === undefined) return removeFile(localSetFile);
  mkdirSync(dirname(localSetFile), { recursive: true, mode: 0o755 });
  await replaceFile(localSetFile, `${JSON.stringify({ set })}\n`);
}
