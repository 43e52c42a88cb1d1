import { run } from '../../host/programs/run';
import { loadState, runRecords, storeState } from '../../host/run-state';
import { blockDevice, storageMounts } from '../../host/storage/block-device';
import { singleNodeMount } from '../../host/storage/disk-holders';
import { isSingleNodeFileSystem, readMounts } from '../../host/storage/mounts';
import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { Failure, tryCall } from '../../ocf/failure';
import { queryCib } from '../../pacemaker/access';
import {
  type Cib,
  descendants,
  filesystemResources,
  nodeStates,
  nvpairValues,
  primitives,
  type XmlElement,
} from '../../pacemaker/cib';

// A disk that a host has mounted outside the cluster. Its cache knows nothing of what the other host writes meanwhile, and the Filesystem
// agent would take such a mount for its own.

const queryMs = 5000;
/** The CIB and systemd give whole seconds. */
const toleranceSeconds = 2;

/** Where this host has mounted the disk of the shared directory. A file system that a second mount cannot damage is left out. */
export function diskMountPoints(cib: Cib, directory: string): string[] {
  const mounts = filesystemResources(cib, directory).flatMap((resource) => {
    const { device = '', directory: mountPoint = '' } = nvpairValues(resource, 'instance_attributes');
    return storageMounts(readMounts(), { directory: mountPoint, device: blockDevice(device) });
  });
  return [...new Set(mounts.filter(isSingleNodeFileSystem).map(({ mountPoint }) => mountPoint))];
}

/** Refuses a disk that was mounted here before its Filesystem resource started. What is unknown passes. @throws Failure `second-mount`. */
export async function refuseSecondMount(directory: string, { node, isTrial, deadline }: ActionContext): Promise<void> {
  const home = singleNodeMount(directory);
  // DRBD admits no second mount.
  if (node === undefined || isTrial || !home || home.source.startsWith('/dev/drbd')) return;
  const by = deadline.within(queryMs);
  const cib = await queryCib({ deadline: by }).catch(() => undefined);
  const mountedAt = cib && (await earliestMountTime(diskMountPoints(cib, directory), by));
  if (!cib || mountedAt === undefined) return;
  // The first verdict on a mount stands: a refresh erases the start from the CIB, and systemd can miss a quick unmount and mount.
  const earlier = loadState(runRecords.mountVerdict) as Record<number, boolean> | undefined;
  const isSecond = earlier?.[mountedAt] ?? mountedAt < earliestStartTime(cib, directory, node) - toleranceSeconds;
  tryCall(() => storeState(runRecords.mountVerdict, { [mountedAt]: isSecond }));
  if (!isSecond) return;
  const advice = 'see "Repairing the file system" in docs/guide/emergencies.md';
  throw new Failure(
    'second-mount',
    `${home.source} was mounted here outside the cluster, and may be outdated: ${advice}`,
  );
}

/** In Unix time. systemd follows all mounts, whoever makes them. */
async function earliestMountTime(mountPoints: readonly string[], deadline: Deadline): Promise<number | undefined> {
  if (mountPoints.length === 0) return undefined;
  const args = ['show', '--property=ActiveState,ActiveEnterTimestamp', '--', ...mountPoints];
  const { stdout } = await run('systemctl', args, { deadline, env: { TZ: 'UTC' } });
  const times = stdout
    .split('\n\n')
    .filter((unit) => /^ActiveState=active$/m.test(unit))
    .map((unit) => Date.parse(/\d{4}-\d\d-\d\d [\d:]+ UTC$/m.exec(unit)?.[0] ?? '') / 1000)
    .filter(Number.isFinite);
  return times.length > 0 ? Math.min(...times) : undefined;
}

/** When the cluster began to mount the disk on a node, in Unix time; 0 if a probe has found it mounted, and on no other node. */
function earliestStartTime(cib: Cib, directory: string, node: string): number {
  const deviceOf = (resource: XmlElement) => nvpairValues(resource, 'instance_attributes').device;
  const devices = filesystemResources(cib, directory).map(deviceOf);
  const mounters = primitives(cib).filter(
    (one) => one.attributes.type === 'Filesystem' && devices.includes(deviceOf(one)),
  );
  const operations = nodeStates(cib, node).flatMap((state) => descendants(state, 'lrm_rsc_op'));
  const times = mounters.map(({ attributes: { id } }) => {
    const last = operations.find(({ attributes }) => attributes.id === `${id}_last_0`)?.attributes;
    // Depending on its release, Pacemaker records the beginning or the end.
    return last?.operation === 'start' ? Number(last['last-rc-change']) - Number(last['exec-time'] ?? 0) / 1000 : 0;
  });
  return Math.min(...times);
}
