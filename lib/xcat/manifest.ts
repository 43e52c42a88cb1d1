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

// What the set-up writes down: of the data and of each node on the shared directory, and on each node which data it is for.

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

/** The manifest of a set that was copied back to a node is renamed to this; the copy that stays no longer counts as a set. */
export function copiedBackPath(directory: string): string {
  return join(recordsDirectory(directory), 'manifest-taken-home.json');
}

/** The manifest of a shared directory, or undefined when it has no finished data set. @throws Failure `storage-*`, `bad-manifest`. */
export async function readManifest(directory: string, deadline: Deadline): Promise<Manifest | undefined> {
  const manifest = await readAnyManifest(directory, deadline);
  return manifest?.unfinishedOn === undefined ? manifest : undefined;
}

/** The same, also for a data set that is not finished. @throws as readManifest. */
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

/** What a node that has joined says of itself on the shared directory, so that the others can be compared with it. */
export interface NodeRecord {
  readonly node: string;
  readonly set: string;
  readonly xcatVersion: string;
  /** The distribution with its major release, such as `debian 12`; nodes that joined by an older xcatha did not say. */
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
  /** The storage resource that the group has to follow, and the nodes it may run on, where the administrator said so. */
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
  /** Its own accounts, by which it reads the numbers of files, and its own addresses; an older xcatha did not say. */
  readonly accounts?: Accounts;
  readonly addresses?: readonly OwnAddress[];
  /** When it joined, by its own clock: seconds since 1970; nodes that joined by an older xcatha did not say. */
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
  return record?.node === node ? record : undefined; // one that is damaged was not written by us: the node has to join again
}

/** @throws Failure `storage-*`. */
export function writeNodeRecord(directory: string, record: NodeRecord, deadline: Deadline): Promise<void> {
  return writeShared(directory, nodeRecordPath(directory, record.node), record, deadline);
}

/** The numbers of the accounts that own something in a tree, root aside. */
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
  /** networks.mgtifname of the networks that the management node is in. Kea goes by them where the site does not say. */
  readonly networks: readonly string[];
}

/** What the data of a set was when it was taken, for nodes that join: how much it is, and what it needs of every host. */
export interface Origin {
  readonly node: string;
  /** How many nodes xCAT knew; undefined where it did not say. */
  readonly nodes?: number;
  readonly owners: FileOwners;
  readonly interfaces: NamedInterfaces;
}

export function originPath(directory: string): string {
  return join(recordsDirectory(directory), 'origin.json');
}

/** Undefined where an older xcatha has taken the data. @throws Failure `storage-*`. */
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

/** Enters this node into a set, or into none. Throws system errors. */
export async function writeLocalSet(set: string | undefined): Promise<void> {
  if (set === undefined) return removeFile(localSetFile);
  mkdirSync(dirname(localSetFile), { recursive: true, mode: 0o755 });
  await replaceFile(localSetFile, `${JSON.stringify({ set })}\n`);
}
