import { configuredExports, currentExports, type NfsExport } from '../../host/exports';
import { isBelow } from '../../host/files/paths';
import { listeningPorts } from '../../host/network/ports';
import { errorLine } from '../../host/programs/error-line';
import { isActive, stopUnit } from '../../host/programs/units';
import { onStorage, programOnStorage } from '../../host/storage/storage';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure, messageOf } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { attachedPlaces, attachedSet, attachedSets, namesOfPath } from '../data/attached';
import { standardPaths } from '../data/layout';
import { runBy, type Service } from './service';

export const nfs: Service = {
  ...runBy(
    {
      debian: ['nfs-kernel-server', 'nfs-server'],
      redHat: ['nfs-server'],
      suse: ['nfsserver', 'nfs-server'],
      unknown: ['nfsserver', 'nfs-server', 'nfs', 'nfs-kernel-server'],
    },
    ['nfs-mountd'],
  ),
  family: 'network',
  supervisor: 'cluster',
  tcp: [2049],
  inKernel: true,
  // A server that ran before exports the former content of the paths.
  finish: (deadline) => exportfs(['-ra'], deadline),
  problem: exportsProblem,
};

/** exportfs looks at the paths that it exports, so that dead storage blocks it. ms. */
const limitMs = 10_000;
const politeMs = 20_000;
const nfsPort = 2049;
/** A path written here makes the kernel drop the locks and open files of clients on that file system (nfsd(7)). */
const unlockFile = '/proc/fs/nfsd/unlock_filesystem';

/** Whether the NFS server runs now; it has no process that would say so. */
export async function nfsRuns(deadline: Deadline): Promise<boolean> {
  const [unit] = nfs.units();
  return unit !== undefined && (await isActive(unit, deadline));
}

/**
 * Ends the NFS exports of the management node's data, so that nothing keeps the shared directory busy. The server itself is stopped
 * unless it ran before the management node was here and /etc/exports has other paths too. Then only the management node's exports
 * are removed, with the locks and open files of clients there.
 * @throws Failure `unit-stop`, `nfs-stays`.
 */
export async function stopNfs(
  units: readonly string[],
  ranBefore: boolean,
  deadline: Deadline,
  log: Log,
): Promise<void> {
  const warn = (error: unknown) => log.warning(`nfs: ${messageOf(error)}`);
  if (ranBefore && !exportsBelongToRole()) {
    for (const { path, client } of roleExportsNow()) await exportfs(['-u', `${client}:${path}`], deadline).catch(warn);
    await unlock(deadline).catch(warn);
    const left = roleExportsNow().map(({ path }) => path);
    if (left.length > 0) throw new Failure('nfs-stays', `nfs: still exported: ${left.join(', ')}`);
    return;
  }
  const runs = await nfsRuns(deadline);
  if (runs) await exportfs(['-ua'], deadline).catch(warn);
  for (const unit of units) await stopUnit(unit, deadline, politeMs);
  const ended = () => !listeningPorts().has('tcp', nfsPort);
  if (!runs || (await waitUntil(ended, deadline.within(limitMs)))) return;
  throw new Failure('nfs-stays', `nfs: the kernel still serves tcp port ${nfsPort}; it may be blocked on the storage`);
}

async function exportfs(args: readonly string[], deadline: Deadline): Promise<void> {
  const directory = attachedSet()?.directory ?? '/install';
  const { code, stderr } = await programOnStorage(directory, ['exportfs', ...args], deadline, limitMs);
  if (code !== 0)
    throw new Failure('nfs-exports', `exportfs ${args.join(' ')}: ${errorLine(stderr) || `code ${code}`}`);
}

async function unlock(deadline: Deadline): Promise<void> {
  for (const { directory } of attachedSets()) {
    await onStorage(directory, { op: 'overwrite', path: unlockFile, text: `${directory}\n` }, deadline, limitMs);
  }
}

/** Whether /etc/exports names a path of the management node's data. Reads local files only. */
export function roleIsExported(): boolean {
  return configuredPaths().some(isOfRole);
}

/** Whether all that /etc/exports names is the management node's data: then the NFS server serves nothing else on this node. */
export function exportsBelongToRole(): boolean {
  const paths = configuredPaths();
  return paths.length > 0 && paths.every(isOfRole);
}

/** What of the management node's data is exported now, and to whom. */
function roleExportsNow(): NfsExport[] {
  return currentExports().filter(({ path, client }) => client !== '' && isOfRole(path));
}

/** Which of the management node's paths in /etc/exports is not exported, if so. */
function exportsProblem(): Failure | undefined {
  const now = new Set(roleExportsNow().map(({ path }) => path));
  // exportfs follows symbolic links: a path that is attached by one is exported under its name on the shared directory.
  const lost = configuredPaths().filter((path) => isOfRole(path) && !namesOfPath(path).some((name) => now.has(name)));
  return lost.length > 0 ? new Failure('nfs-exports', `nfs: no longer exported: ${lost.join(', ')}`) : undefined;
}

function configuredPaths(): string[] {
  return [...new Set(configuredExports().map(({ path }) => path))];
}

function isOfRole(path: string): boolean {
  const places = attachedPlaces();
  return isBelow(path, places.length > 0 ? places : standardPaths('sqlite'));
}
