import { ancestors, hasEnded, isOfLogin, jobsEndingWith, programName } from '../../host/programs/processes';
import { pipelinePids } from '../../host/programs/writers';
import { isInOurNamespace, processesToBeKilled } from '../../host/storage/disk-holders';
import { diskUserSearch } from '../../host/storage/disk-users';
import { endProcesses, processNamesText } from '../../host/storage/end-processes';
import { isSingleNodeFileSystem, localOnlyFs, type Mount, readMounts, resolveMount } from '../../host/storage/mounts';
import type { Respawns } from '../../host/storage/respawns';
import { hasStorageStalled } from '../../host/storage/stuck-child';
import type { ActionContext } from '../../ocf/agent';
import { Deadline, pollUntil } from '../../ocf/deadline';
import { printable } from '../../ocf/parameters';
import { queryCib } from '../../pacemaker/access';
import { nvpairValues, type XmlElement } from '../../pacemaker/cib';
import { type PlannedStop, stopsBefore } from '../../pacemaker/planned-stops';
import { mountersOf, queryMounters } from './disk';

// The Filesystem agent sends the users of its file system only SIGTERM for half of its stop timeout, and an interactive shell ignores that.
// The services are down meanwhile. So the stop of xcat-shareddata ends those users first, if the scheduler plans that unmount.

const cibQueryMs = 5000;
const askAgainMs = 500;

/** Ends the processes that would delay the unmount of the shared storage, if that is to follow. @throws Failure as queryCib, stopsBefore. */
export async function endDiskUsers(
  directory: string,
  { node, deadline, log }: ActionContext,
  respawns: Respawns,
): Promise<void> {
  const disk = sharedMount(directory);
  if (node === undefined || !disk || hasStorageStalled() || !(await mayBeUnmounted(disk, deadline))) return;
  const users = await diskUserSearch(disk);
  if (users().length === 0) return;

  const siteStops = await waitForSiteStops(disk, node, deadline);
  if (siteStops === undefined) return;
  const job = { home: disk, deadline, respawns };
  const reason = `it uses ${disk.mountPoint}, which the cluster is about to unmount`;
  if (siteStops.length === 0) return endProcesses(users, reason, job);

  // Nothing tells which processes a resource has started, but they come from no login.
  await endProcesses(() => users().filter(isInHostLogin), reason, job);
  const spared = processNamesText(users());
  const resources = siteStops.map(({ resource }) => resource).join(', ');
  if (spared) log.info(`${disk.mountPoint} is still used by ${spared}, which the stop of ${resources} may end`);
}

/** Saves the search of all processes where storage such as NFS is mounted outside the cluster. */
async function mayBeUnmounted(disk: Mount, deadline: Deadline): Promise<boolean> {
  return isSingleNodeFileSystem(disk) || (await queryMounters(disk, deadline)).length > 0;
}

/** Waits while the site's resources are stopping, as the unmount has to. Returns what siteStopsBeforeUnmount says in the end. */
function waitForSiteStops(disk: Mount, node: string, deadline: Deadline): Promise<PlannedStop[] | undefined> {
  let idleLooks = 0;
  const isFinal = (stops: PlannedStop[] | undefined) => {
    if (!stops?.length) return true;
    idleLooks = stops.some(({ isPending }) => isPending) ? 0 : idleLooks + 1;
    // A single look may fall between two stops.
    return idleLooks > 1;
  };
  const look = () => siteStopsBeforeUnmount(disk, node, deadline);
  return pollUntil(look, isFinal, deadline.within(deadline.remaining() / 3), askAgainMs);
}

/** The stops of the site's own resources that have to precede the unmount. Undefined if no unmount is planned that would end users. */
async function siteStopsBeforeUnmount(
  disk: Mount,
  node: string,
  deadline: Deadline,
): Promise<PlannedStop[] | undefined> {
  const cib = await queryCib({ deadline });
  const forceful = mountersOf(disk, cib).filter((mounter) => !sparesUsers(mounter));
  const mounters = forceful.flatMap(({ attributes }) => attributes.id ?? []);
  if (mounters.length === 0) return undefined;
  const stops = await stopsBefore(cib, mounters, node, deadline);
  return stops?.filter(({ provider }) => provider !== 'xcat');
}

function sparesUsers(mounter: XmlElement): boolean {
  return /^(false|no|off|0)$/i.test(nvpairValues(mounter, 'instance_attributes').force_unmount ?? '');
}

/** A container may have a terminal of its own. */
function isInHostLogin(pid: number): boolean {
  return isOfLogin(pid) && isInOurNamespace('mnt', pid);
}

/** Names the processes that a move away from this node may end. */
export async function processesEndedByMove(directory: string): Promise<string[]> {
  return [...new Set([...(await diskUserNames(directory)), ...(await processesToBeKilled(directory))])];
}

/** Names the users of the shared storage and the jobs that end with them, if a move unmounts it. Leaves out this command and its callers. */
export async function diskUserNames(directory: string): Promise<string[]> {
  const disk = sharedMount(directory);
  if (!disk || !(await mayBeUnmounted(disk, Deadline.in(cibQueryMs)))) return [];
  const search = await diskUserSearch(disk);
  const users = withoutThisCommand(search());
  if (users.length === 0) return [];
  const ended = [...users, ...withoutThisCommand(jobsEndingWith(users))];
  const names = ended.map((pid) => `${printable(programName(pid))} (${pid})`);
  return (await isUnmountedByMove(disk)) ? names : [];
}

function withoutThisCommand(pids: readonly number[]): number[] {
  if (pids.length === 0) return [];
  const callers = pipelinePids();
  // A child that has ended since the search no longer shows its parent.
  return pids.filter((pid) => !callers.has(pid) && !ancestors(pid).includes(process.pid) && !hasEnded(pid));
}

/** Whether a Filesystem resource mounts the storage on the active node only. */
export async function isUnmountedByMove(disk: Mount): Promise<boolean> {
  return (await queryMounters(disk, Deadline.in(cibQueryMs))).some((mounter) => !isCloned(mounter));
}

function isCloned({ parent }: XmlElement): boolean {
  return parent !== undefined && (parent.name === 'clone' || isCloned(parent));
}

/** The mount that the shared directory lies on, unless that can only be local. */
export function sharedMount(directory: string): Mount | undefined {
  const mount = resolveMount(readMounts(), directory);
  return mount && !localOnlyFs(readMounts(), mount.mountPoint) ? mount : undefined;
}
