import { ancestors, hasEnded, isOfLogin, programName } from '../../host/programs/processes';
import { pipelinePids } from '../../host/programs/writers';
import { isInOurNamespace, processesToBeKilled } from '../../host/storage/disk-holders';
import { diskUserSearch } from '../../host/storage/disk-users';
import { localOnlyFs, type Mount, readMounts, resolveMount } from '../../host/storage/mounts';
import { hasStorageStalled } from '../../host/storage/stuck-child';
import { endProcesses, processNamesText } from '../../host/storage/unmounting';
import type { ActionContext } from '../../ocf/agent';
import { Deadline, pollUntil } from '../../ocf/deadline';
import { printable } from '../../ocf/parameters';
import { queryCib } from '../../pacemaker/access';
import type { XmlElement } from '../../pacemaker/cib';
import { type PlannedStop, stopsBefore } from '../../pacemaker/planned-stops';
import { mountersOf } from './disk';

// The Filesystem agent sends the users of its file system only SIGTERM for half of its stop timeout, and an interactive shell ignores that.
// The services are down meanwhile. So the stop of xcat-shareddata ends those users first, if the scheduler plans that unmount.

const cibQueryMs = 5000;
const askAgainMs = 500;

/** Ends the processes that would delay the unmount of the shared storage, if that is to follow. @throws Failure as queryCib, stopsBefore. */
export async function endDiskUsers(directory: string, { node, deadline, log }: ActionContext): Promise<void> {
  const disk = sharedMount(directory);
  if (node === undefined || !disk || hasStorageStalled()) return;
  const { users, hasOwnMounts } = await diskUserSearch(disk);
  if (users().length === 0) return;

  // The unmount waits for these stops anyway.
  const siteStops = await pollUntil(
    () => siteStopsBeforeUnmount(disk, node, deadline),
    (stops) => !stops?.some(({ isPending }) => isPending),
    deadline.within(deadline.remaining() / 3),
    askAgainMs,
  );
  if (siteStops === undefined) return;
  const reason = `it uses ${disk.mountPoint}, which the cluster is about to unmount`;
  if (siteStops.length === 0) return endProcesses(users, reason, deadline, hasOwnMounts);

  // Nothing tells which processes a resource has started, but they come from no login.
  await endProcesses(() => users().filter(isInHostLogin), reason, deadline);
  const spared = processNamesText(users());
  const resources = siteStops.map(({ resource }) => resource).join(', ');
  if (spared) log.info(`${disk.mountPoint} is still used by ${spared}, which the stop of ${resources} may end`);
}

/** The stops of the site's own resources that have to precede the unmount. Undefined if the storage stays mounted. */
async function siteStopsBeforeUnmount(
  disk: Mount,
  node: string,
  deadline: Deadline,
): Promise<PlannedStop[] | undefined> {
  const cib = await queryCib({ deadline });
  const mounters = mountersOf(disk, cib).flatMap(({ attributes }) => attributes.id ?? []);
  if (mounters.length === 0) return undefined;
  const stops = await stopsBefore(cib, mounters, node, deadline);
  return stops?.filter(({ provider }) => provider !== 'xcat');
}

/** A container may have a terminal of its own. */
function isInHostLogin(pid: number): boolean {
  return isOfLogin(pid) && isInOurNamespace('mnt', pid);
}

/** Names the processes that a move away from this node may end, apart from this command and its callers. */
export async function processesEndedByMove(directory: string): Promise<string[]> {
  const holders = await processesToBeKilled(directory);
  const disk = sharedMount(directory);
  if (!disk) return holders;
  const search = await diskUserSearch(disk);
  const users = withoutThisCommand(search.users());
  const names = users.map((pid) => `${printable(programName(pid))} (${pid})`);
  if (users.length === 0 || !(await isUnmountedByMove(disk))) return holders;
  return [...new Set([...names, ...holders])];
}

function withoutThisCommand(pids: readonly number[]): number[] {
  if (pids.length === 0) return [];
  const callers = pipelinePids();
  // A child that has ended since the search no longer shows its parent.
  return pids.filter((pid) => !callers.has(pid) && !ancestors(pid).includes(process.pid) && !hasEnded(pid));
}

/** Whether a Filesystem resource mounts the storage on the active node only. False without a cluster, since nothing unmounts it then. */
export async function isUnmountedByMove(disk: Mount): Promise<boolean> {
  const cib = await queryCib({ deadline: Deadline.in(cibQueryMs) }).catch(() => undefined);
  return cib !== undefined && mountersOf(disk, cib).some((mounter) => !isCloned(mounter));
}

function isCloned({ parent }: XmlElement): boolean {
  return parent !== undefined && (parent.name === 'clone' || isCloned(parent));
}

/** The mount that the shared directory lies on, unless that can only be local. */
export function sharedMount(directory: string): Mount | undefined {
  const mount = resolveMount(readMounts(), directory);
  return mount && !localOnlyFs(readMounts(), mount.mountPoint) ? mount : undefined;
}
