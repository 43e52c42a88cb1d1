import { isProbe, type OperationRecord } from '../../../cluster/state/history';
import { listText } from '../../../findings/finding';
import { sortedUnique } from '../../../host/lists';

/**
 * Explains a start of the group at time `at`, if it is Pacemaker's recovery from a disk that it has found mounted twice. `mounts` are the
 * operations of the disks' Filesystem resources, and `since` is the time of the group's previous start.
 */
export function doubleMountText(mounts: readonly OperationRecord[], since: number, at: number): string | undefined {
  const before = mounts.filter((one) => one.since > since && one.since <= at);
  for (const probe of before.filter((one) => isProbe(one) && one.code === 0)) {
    const later = before.filter((one) => one.resource === probe.resource && one.ended >= probe.ended);
    const restart = Math.min(...later.filter(({ task }) => task === 'start').map((one) => one.since));
    // Pacemaker stops a resource only where it is active, or where its probe has failed.
    const failed = before.filter((one) => isProbe(one) && ![0, 7].includes(one.code)).map(({ node }) => node);
    const stops = later.filter((one) => one.task === 'stop' && one.since <= restart && !failed.includes(one.node));
    const nodes = sortedUnique(stops.map(({ node }) => node));
    if (nodes.length < 2) continue;
    const advice = 'check the file system, as "A disk that was mounted twice" in the guide to storage describes';
    return `the disk of ${probe.resource} was mounted on both ${listText(nodes)}, which can damage it: ${advice}`;
  }
  return undefined;
}
