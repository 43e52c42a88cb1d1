import { join } from 'node:path';
import { uptimeSeconds } from '../../host/clock';
import { flag, ifValid, number } from '../../host/files/json';
import { run } from '../../host/programs/run';
import { startInBackground } from '../../host/programs/self';
import { bootId, loadState, runRecords, storeState } from '../../host/run-state';
import { mountOf, readMounts } from '../../host/storage/mounts';
import { sharedStorage, storageTimeoutMs } from '../../host/storage/storage';
import { Deadline, sleep, waitUntil } from '../../ocf/deadline';
import { errorText, succeeds } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { withdrawFencingRequest } from '../../pacemaker/fencing/terminate';
import { pacemakerRuns } from '../../pacemaker/installation';
import { attributeOf, deleteAttribute, nodeAttributes, setAttribute } from '../../pacemaker/node-attributes';
import { recordsDirectory } from '../../xcat/layout';

// A stop succeeds on hung storage, since the storage may be gone for good. The node may then still have writes in its kernel, which NFS
// sends when the server answers again, overwriting whatever another node has written by then. So a node that could not release the owner
// record flushes in the background, and reports when that is done. The next owner waits for the report (takeover-proof.ts).
//
// A report stays true forever: "in this boot, all that was attached before this uptime is written". It goes into a node attribute, which
// needs no storage, and into a file on the shared directory, which needs no Pacemaker on this node.
//
// A stop that releases the record also reports, but only in the attribute: a snapshot or a replica of the storage may bring back a copy of
// the record that is still held. Such a copy does not show later claims, so the next start on this node withdraws the report.

/** A node's report that it has flushed a shared directory. */
export interface FlushReport {
  readonly boot: string;
  /** In seconds after that boot; 0 where it has had nothing to flush. */
  readonly upTo: number;
}

/** The last stop that could not release the owner record. */
interface UnreleasedStop {
  /** In seconds after boot. */
  readonly at: number;
  /** The file system that the data was on. */
  readonly device?: string | undefined;
  readonly hangs: boolean;
}

const syncLimitMs = 10_000;
const dayMs = 24 * 3600 * 1000;
/** How long to retry storing the report on storage that is still recovering. */
const storingMs = 30_000;
const pauseMs = 1000;

export function reportPath(directory: string, node: string): string {
  return join(recordsDirectory(directory), `owner.flushed.${node}`);
}

function flushedUpTo(directory: string): number {
  return Number(loadState(runRecords.flushedUpTo(directory)) ?? 0);
}

function ownReport(directory: string): string {
  return `${bootId()}/${reportedUpTo(directory)}`;
}

/** The last release or flush, unless this node has claimed the directory since. Earlier releases remembered only the flush. */
function reportedUpTo(directory: string): number {
  return Number(loadState(runRecords.reportedUpTo(directory)) ?? flushedUpTo(directory));
}

/** After a stop that has released the owner record. Never throws. */
export async function publishOwnerRelease(directory: string, log: Log): Promise<void> {
  try {
    storeState(runRecords.reportedUpTo(directory), uptimeSeconds());
    await publishFlushReport(directory);
  } catch (error) {
    log.warning(`the release of ${directory} could not be reported to the cluster: ${errorText(error)}`);
  }
}

/**
 * Withdraws the report before this node claims the directory again. @throws Failure as runOk: the node must not write while the report
 * stands.
 */
export async function withdrawFlushReport(directory: string, deadline: Deadline): Promise<void> {
  if (reportedUpTo(directory) === 0) return;
  if (pacemakerRuns()) await setAttribute(nodeAttributes.flushed(directory), `${bootId()}/0`, { deadline });
  storeState(runRecords.reportedUpTo(directory), 0);
}

function pendingStop(directory: string): UnreleasedStop | undefined {
  const stop = ifValid<UnreleasedStop>(loadState(runRecords.unreleasedStop(directory)), { at: number, hangs: flag });
  return stop && stop.at > flushedUpTo(directory) ? stop : undefined;
}

/** Whether writes from before an earlier stop on this node may still be on their way. */
export function hasPendingWrites(directory: string): boolean {
  return pendingStop(directory) !== undefined;
}

/** After a stop that has not released the owner record: flushes in the background. Never throws. */
export async function notePendingWrites(
  directory: string,
  node: string,
  { device, hangs }: Omit<UnreleasedStop, 'at'>,
  log: Log,
): Promise<void> {
  log.warning(`another node can take over ${directory} only after this one has flushed its writes, or has been fenced`);
  try {
    const earlier = pendingStop(directory);
    const stop: UnreleasedStop = {
      at: uptimeSeconds(),
      device: earlier?.device ?? device ?? mountOf(readMounts(), directory)?.device,
      hangs: hangs || earlier?.hangs === true,
    };
    if (stop.hangs) await succeeds(setAttribute(nodeAttributes.pendingWrites, '1'));
    storeState(runRecords.unreleasedStop(directory), stop);
    await startInBackground(['written', directory, node]);
  } catch (error) {
    log.warning(`the flush could not be started, so this node will be fenced: ${errorText(error)}`);
  }
}

/** The background process: flushes, then reports it. It exits if a later stop has started another one. */
export async function flushPendingWrites(directory: string, node: string): Promise<void> {
  const stop = pendingStop(directory);
  if (!stop) return;
  const isLatest = () => pendingStop(directory)?.at === stop.at;
  while (isLatest() && !(await flush(directory, stop))) await sleep(pauseMs);
  if (!isLatest()) return;
  storeState(runRecords.reportedUpTo(directory), stop.at);
  storeState(runRecords.flushedUpTo(directory), stop.at);
  await Promise.all([
    publishFlushReport(directory),
    succeeds(deleteAttribute(nodeAttributes.pendingWrites)),
    withdrawFencingRequest(),
  ]);
  await waitUntil(() => storeReport(directory, node).catch(() => false), Deadline.in(storingMs), pauseMs);
}

/** Flushes the file system, and returns whether all writes have reached it. */
async function flush(directory: string, { device }: UnreleasedStop): Promise<boolean> {
  const words = ['/bin/sync', '--file-system', directory];
  const storage = sharedStorage(directory, Deadline.in(syncLimitMs), syncLimitMs);
  const result = await storage.run(words).catch(() => undefined);
  // No exit code means that the storage still hangs, or that the child was killed.
  if (typeof result?.code !== 'number') return false;
  if (result.code === 0 && mountOf(readMounts(), directory)?.device === device) return true;
  // A file system that fails, or was unmounted lazily, cannot be reached by its path, but may still have writes.
  return (await run('sync', [], { timeoutMs: dayMs })).code === 0;
}

/** Returns false where the storage is not mounted. @throws Failure `storage-*`. */
async function storeReport(directory: string, node: string): Promise<boolean> {
  const storage = sharedStorage(directory, Deadline.in(2 * storageTimeoutMs));
  const [kind] = await storage.kinds([recordsDirectory(directory)]);
  if (kind !== 'directory') return false;
  await storage.write(reportPath(directory, node), ownReport(directory));
  return true;
}

/** Publishes this node's flush state in node attributes. The probe calls it too, because a restart of Pacemaker erases them. */
export async function publishFlushReport(
  directory: string,
  limit: { readonly deadline?: Deadline } = {},
): Promise<void> {
  await succeeds(setAttribute(nodeAttributes.flushed(directory), ownReport(directory), limit));
  if (pendingStop(directory)?.hangs) await succeeds(setAttribute(nodeAttributes.pendingWrites, '1', limit));
}

/** What another node has reported: `current` through the cluster, in its present boot; `stored` in any boot. @throws Failure `storage-*`. */
export async function readFlushReports(
  node: string,
  directory: string,
  deadline: Deadline,
): Promise<Record<'current' | 'stored', FlushReport | undefined>> {
  const [current, stored] = await Promise.all([
    attributeOf(node, nodeAttributes.flushed(directory), deadline),
    sharedStorage(directory, deadline).read(reportPath(directory, node)),
  ]);
  return { current: parseReport(current ?? ''), stored: parseReport(stored ?? '') };
}

function parseReport(text: string): FlushReport | undefined {
  const [, boot, upTo] = /^([\w-]+)\/([\d.]+)$/.exec(text.trim()) ?? [];
  return boot === undefined ? undefined : { boot, upTo: Number(upTo) };
}

/** Whether another node says that its storage hangs. False proves nothing. */
export async function reportsIoHang(node: string, deadline: Deadline): Promise<boolean> {
  return (await attributeOf(node, nodeAttributes.pendingWrites, deadline)) === '1';
}
