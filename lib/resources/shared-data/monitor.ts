import { existsSync } from 'node:fs';
import { uptimeSeconds } from '../../host/clock';
import { trimSlash } from '../../host/files/paths';
import { shellWord } from '../../host/programs/shell-word';
import { loadState, runRecords, storeState } from '../../host/run-state';
import { linkReplacementAt } from '../../host/storage/replaced-link';
import { detachedPaths } from '../../host/storage/shared-path';
import { sharedStorage } from '../../host/storage/storage';
import { clearChildStall, recordChildStall, stuckChild } from '../../host/storage/stuck-child';
import type { ActionContext, Outcome } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { Failure, tryCall } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import { type AttachedData, attachedPaths } from '../../xcat/attached-data';
import { type DatabaseEngine, recordsDirectory } from '../../xcat/layout';
import type { OwnerRecord } from './owner';

// What xcat-shareddata's monitor examines.

/** How long after a start the services may still need the space that was freed for them. */
const startingSeconds = 50;

/** Refills the reserve. Returns "degraded" where neither disk nor reserve has room for a takeover. @throws Failure `storage-*`. */
export async function refillReserve(
  { directory, since = 0 }: AttachedData,
  database: DatabaseEngine,
  deadline: Deadline,
): Promise<Outcome | undefined> {
  const { isTooFullToStart, maintainReserve, measureSpace } = await import('./reserve.js');
  const room = await measureSpace(directory, deadline);
  if (!room) return undefined;
  if (uptimeSeconds() - since > startingSeconds) await maintainReserve(directory, room, database, deadline);
  if (!isTooFullToStart(room, database)) return undefined;
  const reason = `${directory} has no room for a takeover: ${database} would not start; free some space there`;
  return { code: ReturnCode.degraded, id: 'storage-exhausted', reason };
}

/** For this many seconds after a claim, the rest of the takeover has the disk and the processor to itself. */
const renewableSeconds = 60;

/** Raises the generation of the data. Storage that is full or slow is left to the other tests. @throws Failure `older-data`. */
export async function renewOwnerRecord(set: AttachedData, record: OwnerRecord, context: ActionContext): Promise<void> {
  if (uptimeSeconds() - (record.since ?? 0) < renewableSeconds) return;
  const { renewGeneration, servesXcat } = await import('./generation.js');
  if (!servesXcat(set.attachments, context)) return;
  await renewGeneration(set.directory, record, context.deadline).catch((error: unknown) => {
    if (error instanceof Failure && error.id === 'older-data') throw error;
  });
}

/** "Degraded" where the data is not on the configured device. The CIB is read once for each start, since a new device restarts the group. */
export async function wrongDeviceOutcome({ directory, since }: AttachedData): Promise<Outcome | undefined> {
  let verdict = loadState(runRecords.deviceVerdict) as
    | { since: number | undefined; reason: string | undefined }
    | undefined;
  if (!verdict || verdict.since !== since || verdict.reason) {
    const cib = await (await import('../../pacemaker/access.js')).readOnDiskCib().catch(() => undefined);
    verdict = { since, reason: cib && (await import('./wrong-device.js')).wrongDeviceText(cib, directory) };
    tryCall(() => storeState(runRecords.deviceVerdict, verdict));
  }
  return verdict.reason ? { code: ReturnCode.degraded, id: 'wrong-device', reason: verdict.reason } : undefined;
}

/** How long a write may take to reach the disk before it is reported, ms. While a distribution is copied into /install, that takes seconds. */
const writtenLimitMs = 20_000;

/** Tries to write to the storage, and returns "degraded" if it is full. @throws Failure `storage-*`. */
export async function probeWrite(directory: string, deadline: Deadline): Promise<Outcome | undefined> {
  const storage = sharedStorage(directory, deadline, writtenLimitMs);
  return storage.perform({ op: 'probe', directory: recordsDirectory(directory) }).then(() => undefined, enospcOutcome);
}

/**
 * Decides about storage that leaves a request unanswered. No other monitor does, so that one resource's `stall_timeout` applies.
 * @throws Failure `storage-hung` after that time; any `error` but `storage-waits`.
 */
export async function stalledStorageOutcome(error: unknown, directory: string, deadline: Deadline): Promise<Outcome> {
  if (!(error instanceof Failure && error.id === 'storage-waits')) throw error;
  const child = stuckChild(directory);
  const drbd = existsSync('/proc/drbd') ? await import('./suspension.js') : undefined;
  const reason = await drbd?.whyDrbdBlocksWrites(deadline).catch(() => undefined);
  if (child && reason) clearChildStall(child.pid);
  if (reason) return { code: ReturnCode.degraded, id: 'storage-suspended', reason };
  if (child && recordChildStall(directory, child.pid).isTooLong) throw new Failure('storage-hung', error.message);
  return { code: ReturnCode.degraded, id: error.id, reason: error.message };
}

/** A full disk is only "degraded": another node would find it full too. Throws any other error. */
export function enospcOutcome(error: unknown): Outcome {
  if (!(error instanceof Failure && error.id === 'storage-full')) throw error;
  return { code: ReturnCode.degraded, id: error.id, reason: error.message };
}

/**
 * Whether all paths are attached. Content that has replaced a link is copied into the shared data by a restart, as soon as it no longer
 * changes; where there is too much of it, by an administrator.
 * @throws Failure `path-detached`, `path-replaced`.
 */
export async function checkPathsAttached({ directory, attachments }: AttachedData, depth: number): Promise<Outcome> {
  // A path may have been retired since this monitor began.
  const detached = detachedPaths(attachments).filter(({ path }) => attachedPaths().some((one) => one.path === path));
  if (detached.length === 0) return { code: ReturnCode.success };
  const paths = detached.map((attachment) => attachment.path).join(', ');
  const replacements = detached.flatMap((attachment) => linkReplacementAt(attachment) ?? []);
  const isNothingNew = replacements.every(({ size, isGrowing }) => size === 'nothing' && !isGrowing);
  if (replacements.length < detached.length || isNothingNew) {
    throw new Failure('path-detached', `no longer attached to ${directory}: ${paths}`);
  }
  const degraded = (reason: string): Outcome => ({ code: ReturnCode.degraded, id: 'path-replaced', reason });
  const what = `replaced by newer content on the local disk`;
  if (replacements.some(({ size }) => size === 'much')) {
    return degraded(`${paths}: ${what}, too much for a restart to copy; copy it to ${directory}, then move it away`);
  }
  // Only the monitor of depth 0 fails, since each failure raises the fail count.
  if (depth > 0 || replacements.some(({ isGrowing }) => isGrowing)) {
    return degraded(`${paths}: ${what}; a restart copies it into the shared data when it has not changed for 30 s`);
  }
  const text = `${paths}: newer content on the local disk; this restart copies it into the shared data`;
  throw new Failure('path-replaced', text);
}

/** "Degraded" where a configured path is still local. */
export function unsharedPathOutcome(
  { attachments, leftOut = [] }: AttachedData,
  shares: readonly string[] = [],
): Outcome | undefined {
  const configured = new Set([...leftOut, ...shares.map(trimSlash)]);
  const local = [...configured].filter((path) => !attachments.some((attachment) => attachment.path === path));
  if (local.length === 0) return undefined;
  const reason = `${local.join(', ')} is not shared yet: run xcatha-setup on this node again, with --share ${local.map(shellWord).join(' --share ')}`;
  return { code: ReturnCode.degraded, id: 'path-not-shared', reason };
}
