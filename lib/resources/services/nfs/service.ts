import { configuredExports, currentExports, listExportsFiles, type NfsExport } from '../../../host/exports';
import { readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import type { UnitDefinition } from '../../../host/programs/unit-definition';
import { runningStartOrStop, stallTimeoutMs } from '../../../host/stall';
import { isSingleNodeFileSystem, localOnlyFs, mountOf, readMounts } from '../../../host/storage/mounts';
import type { Deadline } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { attachedDataSets, attachedPathsAndSources, pathAliases } from '../../../xcat/attached-data';
import { standardPaths } from '../../../xcat/layout';
import { type Service, unitFields } from '../service';

// The other files of this folder make the exports and the clients' locks follow the management node.

export const nfs: Service = {
  ...unitFields(
    {
      debian: ['nfs-kernel-server', 'nfs-server'],
      redHat: ['nfs-server'],
      // nfsserver only pulls in nfs-server, so a drop-in for it would not reach the server.
      suse: ['nfs-server', 'nfsserver'],
      unknown: ['nfs-server', 'nfsserver', 'nfs', 'nfs-kernel-server'],
    },
    ['nfs-mountd'],
  ),
  family: 'network',
  supervisor: 'cluster',
  tcp: [2049],
  inKernel: true,
  // It would refuse clients whose names it cannot resolve.
  needsNames: true,
  // The clients are told to reclaim their locks when the wait ends.
  isAwaitedInFull: true,
  mayServeHost: true,
  hooks: scopeHooks,
  afterStart: reexport,
  problem: exportsProblem,
};

/** Timeout for exportfs outside a start or stop, ms. It accesses the exported paths and resolves the clients' names, so a timeout does not tell what hangs. */
const exportfsLimitMs = 10_000;
/** Begins the lines that xcatha has added to the exports files, or commented out. */
export const exportsCommentMarker = '#xcatha';
/** An NFSv4.1 client reclaims nothing from a server whose scope has changed. */
const serverScope = 'xcat-management-node';

/**
 * The kernel takes the scope from the host name of the process that sets the number of threads, so that process gets a host name of its own.
 * The last line sets the number again, for where another drop-in replaces ExecStart.
 */
function scopeHooks({ name, replaceableCommands }: UnitDefinition): string[] {
  if (name !== nfs.units()[0] || replaceableCommands.length === 0) return [];
  const renamed = `/usr/bin/unshare --uts /bin/sh -c 'hostname ${serverScope} && exec "$$@"' sh `;
  // A command with the prefix `@` names its argv[0], and stays as it is.
  const commands = replaceableCommands.map((command) =>
    command.replace(/^[-+!:]*(?![-+!:@])/, (flags) => flags + renamed),
  );
  const threads = '/proc/fs/nfsd/threads';
  return [
    ...['', ...commands].map((command) => `ExecStart=${command}`),
    `ExecStartPost=-${renamed}/bin/dd if=${threads} of=${threads} conv=notrunc,nocreat status=none`,
  ];
}

/** Whether the NFS server runs, or may run. systemd is asked, because the server has no user-space process. */
export async function nfsRuns(deadline: Deadline): Promise<boolean> {
  const { isActive } = await import('../../../host/programs/units.js');
  const [unit] = nfs.units();
  return unit !== undefined && (await isActive(unit, deadline)) !== false;
}

/**
 * Exports what the files say. exportfs also fails for an unrelated path that is missing, so its exit code is ignored, and exportsProblem
 * judges the result. @throws Failure `command-timeout`.
 */
export async function reexport(deadline: Deadline): Promise<void> {
  const { failureText, run } = await import('../../../host/programs/run.js');
  const timeoutMs = runningStartOrStop() ? stallTimeoutMs() : exportfsLimitMs;
  const result = await run('exportfs', ['-ra'], { deadline, timeoutMs });
  if (result.timedOut) throw new Failure('command-timeout', failureText(result));
}

/** Whether /etc/exports names a path of the management node's data. Reads local files only. */
export function exportsSharedPaths(): boolean {
  return roleExportsAmong(configuredExports()).length > 0;
}

/** Whether xcatha has changed the exports files. */
export function hasEditedExports(): boolean {
  return listExportsFiles().some((file) => `\n${readLocalFile(file)}`.includes(`\n${exportsCommentMarker}`));
}

/** Whether the management node exports anything, as far as this node knows when it is passive. */
export function xcatUsesNfs(): boolean {
  return exportsSharedPaths() || hasEditedExports();
}

/** Whether the NFS server serves nothing but the management node's data on this node. */
export function exportsOnlyShared(): boolean {
  const all = configuredExports();
  return xcatUsesNfs() && roleExportsAmong(all).length === all.length;
}

/** Returns the current exports of the management node's data, with their clients. */
export function sharedExports(): NfsExport[] {
  return roleExportsAmong(currentExports()).filter(({ client }) => client !== '');
}

/** Returns a failure if a management node path in /etc/exports is not exported. */
function exportsProblem(): Failure | undefined {
  const now = new Set(sharedExports().map(({ path }) => path));
  // exportfs follows symbolic links: a path that is attached by one is exported under its name on the shared directory.
  const configured = new Set(roleExportsAmong(configuredExports()).map(({ path }) => path));
  const lost = [...configured].filter((path) => !pathAliases(path).some((name) => now.has(name)));
  return lost.length > 0 ? new Failure('nfs-exports', `nfs: no longer exported: ${lost.join(', ')}`) : undefined;
}

function roleExportsAmong(exports: readonly NfsExport[]): NfsExport[] {
  const places = exports.length > 0 ? allSharedPaths() : [];
  return exports.filter(({ path }) => isBelow(path, places));
}

/** Returns the shared paths, both as attached and on the shared directory, and the mount point of any file system that moves with them. */
export function allSharedPaths(): readonly string[] {
  const places = attachedPathsAndSources();
  if (places.length === 0) return standardPaths('sqlite');
  const mounts = readMounts();
  const moving = attachedDataSets().flatMap(({ directory }) => {
    const mount = mountOf(mounts, directory);
    return mount && isSingleNodeFileSystem(mount) && !localOnlyFs(mounts, directory) ? [mount.mountPoint] : [];
  });
  return [...places, ...moving];
}
