import { readLocalFile } from '../files/local-file';
import { decodeOctalEscapes } from '../files/paths';
import type { Mount } from './mounts';

// What the kernel's NFS client knows of a mount. Reading it sends nothing to the server.

/** The default of Linux servers. Clients before Linux 5.3 do not report the lease. */
const usualLeaseSeconds = 90;

/** How long the server keeps the delegations and locks of a client that has fallen silent. */
export function leaseSeconds(mount: Mount): number {
  return Number(/\blease_time=([1-9]\d*)/.exec(statisticsOf(mount))?.[1] ?? usualLeaseSeconds);
}

/** How many delegations this node has returned since the file system was mounted. */
export function delegationReturns(mount: Mount): number {
  return Number(/^\s*DELEGRETURN: (\d+)/m.exec(statisticsOf(mount))?.[1] ?? 0);
}

/** The NFS version of a mount, such as 4.2. */
export function nfsVersion(mount: Mount): string | undefined {
  return /[\s,]vers=([\d.]+)/.exec(statisticsOf(mount))?.[1];
}

function statisticsOf({ mountPoint }: Mount): string {
  const sections = (readLocalFile('/proc/self/mountstats') ?? '').split(/^device /m);
  return (
    sections.findLast((text) => decodeOctalEscapes(/ mounted on (\S+) /.exec(text)?.[1] ?? '') === mountPoint) ?? ''
  );
}
