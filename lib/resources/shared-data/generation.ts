import { installFile, removeFile } from '../../host/files/atomic-file';
import { readLocalFile } from '../../host/files/local-file';
import type { SharedPath } from '../../host/storage/shared-path';
import { recordWriteLimitMs, type SharedStorage, sharedStorage } from '../../host/storage/storage';
import type { ActionContext } from '../../ocf/agent';
import { Deadline } from '../../ocf/deadline';
import { Failure, succeeds, tryCall } from '../../ocf/failure';
import { pacemakerRuns } from '../../pacemaker/installation';
import { nodeAttributes, readAttribute, setAttribute } from '../../pacemaker/node-attributes';
import { configurationDirectory } from '../../xcat/layout';
import { localSetId } from '../../xcat/records/local-data-set';
import { type OwnerRecord, ownerRecordPath, readOwner } from './owner';

// The generation is a counter in the owner record, which tells an older copy of the data from the current one. A start, a stop and the deep
// monitor raise it. Only once a value is on the storage do the hosts note it, on their own disks and in a node attribute. So the current
// copy is never behind what a host knows, wherever a crash happens. An earlier release claims the data without a generation.

const localFile = '/var/lib/xcatha/generation';
const queryMs = 5000;
/** A copy without a generation gets one this far ahead, because a host that is off may know of later ones: two years' worth. */
const leap = 1_000_000;

export const acceptCommand = 'xcatha-failover --accept-older-data';

/** What the hosts know about the data that the pair has served. A generation of 0 is unknown. */
export interface ServedData {
  readonly set: string;
  /** The highest generation that any host reports. */
  readonly generation: number;
  /** The one on this host's disk. */
  readonly own: number;
  /** The nodes that have the attribute. */
  readonly nodes: readonly string[];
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
  return {
    set,
    own,
    generation: Math.max(own, ...[...reports.values()].map(generationIn)),
    nodes: [...reports.keys()],
  };
}

function generationOf(record: OwnerRecord | undefined): number | undefined {
  return Number.isSafeInteger(record?.generation) ? record?.generation : undefined;
}

export function isOlderCopy(record: OwnerRecord | undefined, generation: number): boolean {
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
export function nextGeneration(record: OwnerRecord | undefined, { generation }: ServedData): number {
  return Math.max(generationOf(record) ?? (generation > 0 ? generation + leap : 0), generation) + 1;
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
  if (generation > served.generation) await noteGeneration(served.set, generation, served.nodes);
}

/**
 * For the owner's deep monitor, so that a snapshot of the running pair is older than what a crash leaves. It notes only the generation that
 * it has found: storage that acknowledges a flush too early has written that one by now.
 * @throws Failure `older-data` if the storage has been rolled back; `storage-*`.
 */
export async function renewGeneration(directory: string, record: OwnerRecord, deadline: Deadline): Promise<void> {
  const served = await lastServed(deadline);
  if (!served) return;
  refuseOlderCopy(record, served.own);
  await storeGeneration(sharedStorage(directory, deadline), record, nextGeneration(record, served));
  await noteGeneration(served.set, generationOf(record) ?? 0);
}

/** A passive node keeps the highest generation on its disk. Its probe also reports it, because a restart of Pacemaker erases that. */
export async function learnGeneration({ reports = false } = {}): Promise<void> {
  const served = await lastServed(Deadline.in(queryMs));
  if (!served) return;
  const { set, generation, own } = served;
  if (reports || own === 0) await noteGeneration(set, generation);
  else if (generation > own) await succeeds(installFile(localFile, `${set}/${generation}\n`));
}

/** Makes the next start accept this copy, by removing its generation. @throws Failure `storage-*`. */
export async function acceptCopy(directory: string, deadline: Deadline): Promise<void> {
  const record = await readOwner(directory, deadline);
  if (record?.generation === undefined) return;
  await storeGeneration(sharedStorage(directory, deadline, recordWriteLimitMs()), record, undefined);
}

/** The record's time stays that of the claim, since only a later fencing proves that the owner has stopped (takeover-proof.ts). */
function storeGeneration(storage: SharedStorage, record: OwnerRecord, generation: number | undefined): Promise<void> {
  const text = JSON.stringify({ ...record, generation });
  return storage.write(ownerRecordPath(storage.directory), text, { keepsTime: true });
}

export function forgetGeneration(): void {
  removeFile(localFile);
}
