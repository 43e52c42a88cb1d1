import { createHmac } from 'node:crypto';
import { anyObject, type Validator } from '../../host/files/json';
import { bootId } from '../../host/run-state';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { succeeds } from '../../ocf/failure';
import {
  keyFrom,
  keyFromCorosync,
  onlyReadable,
  publishRecord,
  type ReadError,
  RecordTooLong,
  readRecordsOrErrors,
} from '../../pacemaker/attribute-records';
import { nodeAttributes, noValue, setAttribute } from '../../pacemaker/node-attributes';
import type { AccountVersions } from '../../resources/host-files/accounts/versions';
import { configurationDirectory } from '../../xcat/layout';
import { loadCached, saveCached } from '../cache';
import type { Listing } from './listing';

// A host's report is its listing and a short header. It holds secrets, so a host without a key publishes none.

export const keyAdvice =
  'give both hosts the same /etc/corosync/authkey, readable by root only; corosync-keygen creates one';

export interface Header {
  /** The host's boot id, by which it knows its own header. */
  readonly boot: string;
  /** When it last found its listing to be current, in seconds since 1970. */
  readonly at: number;
  /** A digest of the listing, and one of its scope. */
  readonly id: string;
  readonly scopeId: string;
  /** Changes with the listing, and with every other change of the host that it notices. */
  readonly stateId: string;
  readonly isActive: boolean;
  /** Whether its own /install or /tftpboot has files that were written while it was passive. */
  readonly hasOwnWrites?: boolean | undefined;
  /** Whether it is active, and lacks some of the management node's files or cannot save them. */
  readonly hasUnsettledSources?: boolean | undefined;
  /** The patterns of its own ignore file, so that the other hosts need not list those files either. */
  readonly ignored?: readonly string[];
  /** On the active node, unless the accounts do not move. Release 0.13.0 has neither of these two. */
  readonly savedAccounts?: AccountVersions | undefined;
  readonly mergedAccounts?: MergedAccounts;
}

/** How far a host has got with the management node's accounts. */
export interface MergedAccounts {
  /** The last one that it has merged or saved since its boot. */
  readonly version?: string | undefined;
  /** Why its last merge has failed. */
  readonly error?: string | undefined;
  /** A list of the accounts that are locked, deleted or damaged only on this host. */
  readonly revoked?: string | undefined;
}

/** The key of the reports: corosync's, or that of keyFromXcatCa once `refreshReport` has run. */
export function reportKey(): Buffer | undefined {
  const saved = loadCached<string>('key');
  return keyFromCorosync() ?? (saved ? Buffer.from(saved, 'base64') : undefined);
}

/** From the key of xCAT's certificate authority. Undefined if this host cannot read the shared directory. */
export async function keyFromXcatCa(directory: string, deadline: Deadline): Promise<Buffer | undefined> {
  const file = `${directory}${configurationDirectory}/ca/private/ca-key.pem`;
  const read = await sharedStorage(directory, deadline.within(5000))
    .run(['/bin/cat', '--', file])
    .catch(() => undefined);
  return read?.code === 0 && read.stdout !== '' ? keyFrom(read.stdout) : undefined;
}

export function keyedDigest(value: object, key: Buffer): string {
  return createHmac('sha256', key).update(JSON.stringify(value)).digest('base64url').slice(0, 16);
}

/** The headers of all nodes that have one, this node's included. Without a key, none can be read. */
export async function readHeaders(
  key: Buffer | undefined,
  deadline: Deadline,
): Promise<Map<string, Header | ReadError>> {
  const headers = await readRecordsOrErrors(
    nodeAttributes.listingHeader,
    anyObject as Validator<Header>,
    deadline,
    key,
  );
  return key ? headers : new Map([...headers.keys()].map((node) => [node, 'other-key']));
}

/** The state ids of this node and, if it is passive, of the active one, as far as they have published them. */
export interface StateIds {
  readonly own: string | undefined;
  readonly active: string | undefined;
}

export async function readStateIds(deadline: Deadline): Promise<StateIds> {
  const headers = [...onlyReadable(await readHeaders(reportKey(), deadline)).values()];
  const own = headers.find(({ boot }) => boot === bootId());
  // A node that has just become passive may not have said so yet.
  const active = headers.find((header) => header.isActive && header !== own);
  return { own: own?.stateId, active: active?.stateId };
}

/** Like readPublishedListing. A large listing takes a process for each of its many pages, so a copy is kept until its digest changes. */
export async function readListing(
  node: string,
  header: Header,
  key: Buffer,
  deadline: Deadline,
): Promise<Listing | undefined> {
  const kept = loadCached<IdentifiedListing>(`listing-${node}`);
  if (kept?.id === header.id) return kept.listing;
  const listing = await readPublishedListing(node, header, key, deadline);
  if (listing) await saveCached(`listing-${node}`, { id: header.id, listing } satisfies IdentifiedListing);
  return listing;
}

interface IdentifiedListing {
  readonly id: string;
  readonly listing: Listing;
}

/** Undefined unless it is the listing of this header, as while the node replaces it. */
export async function readPublishedListing(
  node: string,
  header: Header,
  key: Buffer,
  deadline: Deadline,
): Promise<Listing | undefined> {
  const shape = anyObject as Validator<IdentifiedListing>;
  const all = await readRecordsOrErrors(nodeAttributes.listing, shape, deadline, key, (one) => one === node);
  const found = all.get(node);
  return typeof found === 'object' && found.id === header.id ? found.listing : undefined;
}

/** @throws Failure as runOk. */
export async function publishListing(listing: Listing, id: string, key: Buffer, deadline: Deadline): Promise<void> {
  try {
    await publishRecord(nodeAttributes.listing, { id, listing }, deadline, key);
  } catch (error) {
    if (!(error instanceof RecordTooLong)) throw error;
    await publishListing(withoutLargestSection(listing, error.message), id, key, deadline);
  }
}

/** What is only compared for a note goes first. */
function withoutLargestSection(listing: Listing, limit: string): Listing {
  const sizes = Object.entries(listing.sections).map(([name, { files }]) => [name, Object.keys(files).length] as const);
  sizes.sort((one, other) => other[1] - one[1]);
  const [name = '', size = 0] =
    sizes.find(([one, count]) => count > 0 && ['other', 'local'].includes(one)) ?? sizes[0] ?? [];
  if (size === 0) throw new Error(`this host's listing exceeds ${limit}`);
  const gap = `the names of ${size} files exceed ${limit}`;
  return { ...listing, sections: { ...listing.sections, [name]: { files: {}, gap } } };
}

/** @throws Failure as runOk. */
export function publishHeader(header: Header, key: Buffer, deadline: Deadline): Promise<void> {
  return publishRecord(nodeAttributes.listingHeader, header, deadline, key);
}

/** Tells the other nodes that this one has no key. @throws Failure as runOk. */
export function publishNoKeyHeader(deadline: Deadline): Promise<void> {
  return setAttribute(nodeAttributes.listingHeader, 'no-key', { deadline });
}

/** For a node that leaves the pair. Never throws. */
export async function withdrawReport(deadline: Deadline): Promise<void> {
  const { listingHeader, listing, description, accounts } = nodeAttributes;
  for (const attribute of [listingHeader, listing, description, accounts])
    await succeeds(setAttribute(attribute, noValue, { deadline }));
}
