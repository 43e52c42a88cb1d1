import { installFile, removeFile } from '../../host/files/atomic-file';
import { readLocalFile } from '../../host/files/local-file';
import type { SharedPath } from '../../host/storage/shared-path';
import { recordWriteLimitMs, type SharedStorage, sharedStorage } from '../../host/storage/storage';
import type { ActionContext } from '../../ocf/agent';
import { Deadline } from '../../ocf/deadline';
import { Failure, succeeds, tryCall } from '../../ocf/failure';
import { corosyncNodes } from '../../pacemaker/corosync';
import { pacemakerRuns } from '../../pacemaker/installation';
import { nodeAttributes, readAttribute, setAttribute } from '../../pacemaker/node-attributes';
import { configurationDirectory } from '../../xcat/layout';
import { localSetId } from '../../xcat/records/local-data-set';
import { readNodeRecords } from '../../xcat/records/node-record';
import { type OwnerRecord, ownerRecordPath, readOwner } from './owner';

// The generation is a counter in the owner record, which tells an older copy of the data from the current one. A start, a stop and the deep
// monitor raise it. Only once a value is on the storage do the hosts note it, on their own disks and in a node attribute. So the current
// copy is never behind what a host knows, wherever a crash happens.

const localFile = '/var/lib/xcatha/generation';
const queryMs = 5000;
/** A copy without a generation gets one this far ahead, because a host that is off may know of later ones: two years' worth. */
const leap = 1_000_000;
/**
 * Releases up to 0.11.0 claim the data without a generation, and 0.12.0 accepts a copy by removing it. Once no host has such a release, the
 * counter jumps to this value. A host that knows so high a generation takes a copy without one for a copy from before the upgrade.
 */
const firstStrictGeneration = 1_000_000_000_000;
/** For data that is new or restored: no host can know of a later state that should be served instead. */
const anyGeneration = Number.MAX_SAFE_INTEGER;

export const acceptCommand = 'xcatha-failover --accept-older-data';

/** What the hosts know about the data that the pair has served. A generation of 0 is unknown. */
export interface ServedData {
  readonly set: string;
  /** The highest generation that any host reports. */
  readonly generation: number;
  /** The one on this host's disk. */
  readonly own: number;
  /** What each node that has the attribute reports. */
  readonly reported: ReadonlyMap<string, number>;
}

/** False for a set-up's trial, which may be rolled back, and for a site's additional resource of this agent. */
export function servesXcat(attachments: readonly SharedPath[], { isTrial }: ActionContext): boolean {
  return !isTrial && attachments.some(({ path }) => path === configurationDirectory);
}

/** Undefined on a host that is not set up. Never throws. */
export async function lastServed(deadline: Deadline): Promise<ServedData | undefined> {
  const set = tryCall(localSetId);
  if (set === undefined) return undefined;
  const reading = pacemakerRuns() ? readAttribute(nodeAttributes.generation, deadline.within(queryMs)) : undefined;
  const reports = (await reading?.catch(() => undefined)) ?? new Map<string, string>();
  const generationIn = (text = ''): number => {
    const [, ofSet, generation] = /^(.*)\/(\d{1,15})$/.exec(text.trim()) ?? [];
    return ofSet === set ? Number(generation) : 0;
  };
  const own = generationIn(tryCall(() => readLocalFile(localFile)));
  const reported = new Map([...reports].map(([node, text]) => [node, generationIn(text)]));
  return { set, own, generation: Math.max(own, ...reported.values()), reported };
}

function generationOf(record: OwnerRecord | undefined): number | undefined {
  return Number.isSafeInteger(record?.generation) ? record?.generation : undefined;
}

/** Whether a copy is older than this generation. A missing record or a damaged counter proves nothing. */
export function isOlderCopy(record: OwnerRecord | undefined, generation: number): boolean {
  if (record && record.generation === undefined)
    return generation >= firstStrictGeneration && generation > (record.acceptedUpTo ?? 0);
  return (generationOf(record) ?? generation) < generation;
}

/** @throws Failure `older-data`. */
export function refuseOlderCopy(record: OwnerRecord | undefined, generation: number): void {
  if (!isOlderCopy(record, generation)) return;
  throw new Failure(
    'older-data',
    `this copy of the data is older than the one last served; to use it: ${acceptCommand}`,
  );
}

/** The next generation of the copy that is being served, which is ahead of all that are known. */
function nextGeneration(record: OwnerRecord | undefined, { generation }: ServedData): number {
  return Math.max(generationOf(record) ?? (generation > 0 ? generation + leap : 0), generation) + 1;
}

/** What a claim records of the copy's age. A claim that does not serve the data changes nothing about which starts accept it. */
export function ageAtClaim(
  former: OwnerRecord | undefined,
  served: ServedData | undefined,
): Pick<OwnerRecord, 'generation' | 'acceptedUpTo'> {
  if (served) return { generation: nextGeneration(former, served) };
  return former
    ? { generation: former.generation, acceptedUpTo: former.acceptedUpTo }
    : { acceptedUpTo: anyGeneration };
}

/** The owner's record with the next generation, for its deep monitor and its stop. Never throws. */
export async function withNextGeneration(
  directory: string,
  record: OwnerRecord,
  served: ServedData,
  deadline: Deadline,
): Promise<OwnerRecord> {
  const next = nextGeneration(record, served);
  const jumps = next < firstStrictGeneration && (await doAllHostsMarkAcceptance(directory, deadline));
  return { ...record, generation: jumps ? firstStrictGeneration : next, acceptedUpTo: undefined };
}

async function doAllHostsMarkAcceptance(directory: string, deadline: Deadline): Promise<boolean> {
  const all = await readNodeRecords(directory, deadline).catch(() => []);
  // The record of a host that was replaced under another name stays, and is never upgraded.
  const nodes = tryCall(corosyncNodes) ?? [];
  const records = all.filter(({ node }) => nodes.length === 0 || nodes.some(({ name = node }) => name === node));
  return records.length > 0 && records.every(({ marksAcceptance }) => marksAcceptance);
}

/** Notes a generation on this host, and in the attribute of this node and of `nodes`. Never throws: less is refused without it. */
async function noteGeneration(set: string, generation: number, nodes: readonly string[] = []): Promise<void> {
  const text = `${set}/${generation}`;
  const targets = pacemakerRuns() ? [{}, ...nodes.map((node) => ({ node }))] : [];
  const reports = targets.map((target) => setAttribute(nodeAttributes.generation, text, target));
  const stored = generation > 0 ? [installFile(localFile, `${text}\n`)] : [];
  await Promise.all([...reports, ...stored].map(succeeds));
}

/**
 * After a claim or a release, tells the hosts of the generation on the storage. Pacemaker erases the attributes of a node that it has lost,
 * so those of the other nodes are set too. Never throws.
 */
export async function publishGeneration(directory: string, served: ServedData, deadline: Deadline): Promise<void> {
  const generation = generationOf(await readOwner(directory, deadline).catch(() => undefined)) ?? 0;
  if (generation > served.generation) await noteGeneration(served.set, generation, [...served.reported.keys()]);
}

/**
 * For the owner's deep monitor, so that a snapshot of the running pair is older than what a crash leaves. It does not note the generation
 * that it writes, since storage may acknowledge a flush too early.
 * @throws Failure `older-data` if the storage has been rolled back; `storage-*`.
 */
export async function renewGeneration(directory: string, record: OwnerRecord, deadline: Deadline): Promise<void> {
  const served = await lastServed(deadline);
  if (!served) return;
  refuseOlderCopy(record, served.own);
  await rewriteRecord(
    sharedStorage(directory, deadline),
    await withNextGeneration(directory, record, served, deadline),
  );
  await noteGeneration(served.set, Math.max(generationOf(record) ?? 0, served.generation));
}

/**
 * A passive node keeps the highest generation on its disk. Returns whether it knew a higher one than any node has reported.
 * It reports that too, so that the owner overtakes it.
 */
export async function learnGeneration(): Promise<boolean> {
  const served = await lastServed(Deadline.in(queryMs));
  if (!served) return false;
  const { set, generation, own, reported } = served;
  const isAhead = own > Math.max(0, ...reported.values());
  if (own === 0 || isAhead) await noteGeneration(set, generation);
  else if (generation > own) await succeeds(installFile(localFile, `${set}/${generation}\n`));
  return isAhead;
}

/** Whether this host knows a higher generation than the active node reports, so that it would refuse the data. Never throws. */
export async function isAheadOf(activeNode: string, deadline: Deadline): Promise<boolean> {
  const served = await lastServed(deadline);
  const active = served?.reported.get(activeNode) ?? 0;
  return active > 0 && (served?.own ?? 0) > active;
}

/**
 * Makes a start accept this copy, unless another one has been served beyond the generation `upTo` meanwhile. The copy loses its own
 * generation, so that a host with 0.12.0 accepts it too. @throws Failure `storage-*`.
 */
export async function acceptCopy(directory: string, deadline: Deadline, upTo = anyGeneration): Promise<void> {
  const record = await readOwner(directory, deadline);
  if (!record) return;
  const storage = sharedStorage(directory, deadline, recordWriteLimitMs());
  await rewriteRecord(storage, { ...record, generation: undefined, acceptedUpTo: upTo });
}

/** The record's time stays that of the claim, since only a later fencing proves that the owner has stopped (takeover-proof.ts). */
function rewriteRecord(storage: SharedStorage, record: OwnerRecord): Promise<void> {
  return storage.write(ownerRecordPath(storage.directory), JSON.stringify(record), { keepsTime: true });
}

export function forgetGeneration(): void {
  removeFile(localFile);
}
