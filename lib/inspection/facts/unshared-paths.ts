import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { filesystemIdChains } from '../../cluster/state/storage';
import { realPath } from '../../host/files/path-lookup';
import { isBelow } from '../../host/files/paths';
import { sortedUnique } from '../../host/lists';
import { unitProcesses } from '../../host/programs/unit-processes';
import { localOnlyFs, type Mount, mountOf, readMounts, resolveSymlinks } from '../../host/storage/mounts';
import { sharedStorage } from '../../host/storage/storage';
import { isKnownLocal } from '../../host/storage/submounts';
import { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import type { Cib } from '../../pacemaker/cib';
import { isMoving } from '../../resources/host-files/used-paths';
import { catalogue } from '../../resources/services/catalogue';
import { daemonConfigs, includedFiles } from '../../resources/services/data/daemon-configs';
import { savedFiles } from '../../resources/services/data/saved-files';
import { keaHookFile } from '../../resources/services/dhcp/kea-hook';
import { customApacheFiles } from '../../resources/services/web-configuration';
import { commandGuardFiles } from '../../resources/services/xcatd/command-guard';
import { attachedDataSets } from '../../xcat/attached-data';
import { type Row, type SiteTable, siteOf } from '../../xcat/client';
import { type ConfiguredPath, configuredPaths, type TableWithPaths } from '../../xcat/data-paths';
import { xcatDirectories } from '../../xcat/directories';
import { type HostMentions, hostMentions } from '../../xcat/files/host-mentions';
import { referencedFiles } from '../../xcat/files/includes';
import { foreignMounts, type UsedFile } from '../../xcat/files/table-files';
import { bootFileDirs, configurationDirectory } from '../../xcat/layout';
import type { ServerReplacements } from '../../xcat/references/replace-servers';
import { enabledRows, type TableRows } from '../../xcat/references/rows';
import { localPath } from './local-path';

/** A path that xCAT uses and that is not part of the shared data. */
export interface UnsharedPath {
  /** A setting, or the path of a symbolic link. */
  readonly namedBy: string;
  readonly path: string;
  /** It is on other storage that both nodes can have: on the network, or mounted by the cluster. */
  readonly isRemote: boolean;
  /** For a path that is not remote, what exists on this node. `data`: data of xCAT, DNS or DHCP, which can be shared as it is. */
  readonly found?: 'data' | 'other' | 'absent';
}

/** The shared data that paths are checked against. */
export interface SharedData {
  readonly directory: string;
  /** The paths that are shared. */
  readonly paths: readonly string[];
  /** Whether the paths lead to the shared directory now. */
  readonly isAttached: boolean;
  readonly cib?: Cib | undefined;
}

const webServerMs = 60_000;
const searchMs = 15_000;

/** Packages put the same files there on both nodes. */
export const packaged = [xcatDirectories.programs.path, '/usr/share'];
/** A list may name these as well: programs, which packages install too, and root's keys, which the agents carry along. */
const onEachHost = ['/usr/bin', '/usr/sbin', '/usr/lib', '/usr/lib64', '/usr/libexec', '/root/.ssh'];
/** A setting may name these directories, but they belong to the host. */
const generalDirectories = ['/home', '/media', '/mnt', '/srv'];

/** The paths in xCAT's tables, and in the configuration of DNS and DHCP. Throws what `read` throws, and system errors. */
export async function xcatPaths(read: (table: TableWithPaths) => Promise<readonly Row[]>): Promise<ConfiguredPath[]> {
  const rows = await read('site');
  const site = siteOf(rows);
  const named = await configuredPaths(async (table) => (table === 'site' ? rows : read(table)));
  const configured = includedFiles(daemonConfigs(site), site);
  return [...named.filter(({ path }) => !configured.some((one) => one.path === path)), ...configured];
}

/** Where `places`, or a link near the top of `trees`, leads out of the shared data. @throws Failure `storage-*`. */
export async function unsharedPaths(
  places: readonly ConfiguredPath[],
  shared: SharedData,
  deadline: Deadline,
  trees = servedTrees(places, shared),
): Promise<UnsharedPath[]> {
  const mounts = readMounts();
  const ofServices = Object.values(catalogue).flatMap(({ data }) => data?.directories ?? []);
  const inside = [shared.directory, ...shared.paths, ...ofServices, ...packaged];
  const outside = ({ namedBy, path, kind }: ConfiguredPath): UnsharedPath[] => {
    if (isBelow(path, inside)) return [];
    const real = resolveSymlinks(mounts, path);
    if (isBelow(real, inside)) return [];
    // Do not touch the path: unreachable network storage would hang.
    if (isOnOtherStorage(real, shared, mounts)) return [{ namedBy, path, isRemote: true }];
    if (kind === 'moving') return [];
    return [{ namedBy, path, isRemote: false, found: localContent(path, kind) }];
  };
  const named = places.flatMap((place) =>
    outside(place).filter(({ found }) => !(place.mayBeElsewhere && found === 'absent')),
  );
  const links = await linksIn(trees, shared, deadline);
  const linked = links
    .filter(({ path }) => !isBelow(path, ['/usr']))
    .flatMap(outside)
    .filter(({ path, found }) => found === undefined || (found !== 'absent' && localPath(path).kind === 'directory'));
  const leaving = links.filter(({ path }) => !isBelow(path, shared.paths)).map(({ namedBy }) => namedBy);
  const used = places.map(({ path }) => path).filter((path) => isBelow(path, shared.paths));
  return [...named, ...linked, ...brokenLinks([...leaving, ...used], shared, mounts)];
}

/** The links by which these paths leave the shared data for something that this node lacks, as it does after a move from the host that has it. */
function brokenLinks(paths: readonly string[], shared: SharedData, mounts: readonly Mount[]): UnsharedPath[] {
  const foreign = foreignMounts(shared.directory, mounts);
  const realOf = (path: string, links?: string[]) => tryCall(() => realPath(path, '/', foreign, links));
  const data = [shared.directory, ...shared.paths].map((path) => realOf(path) ?? path);
  const broken = paths.flatMap((path) => {
    const links: string[] = [];
    const real = realOf(path, links);
    if (real === undefined || isBelow(real, data)) return [];
    const link = links.findLast((one) => isBelow(one, data));
    const target = link && realOf(link);
    if (!link || !target || existsSync(target)) return [];
    const namedBy = isBelow(link, [shared.directory]) ? link.slice(shared.directory.length) : link;
    return [[link, { namedBy, path: target, isRemote: false, found: 'absent' }] as const];
  });
  return [...new Map(broken).values()];
}

/** What this node has at a path that xCAT uses. `data` is what could be shared as it is. */
function localContent(path: string, use: ConfiguredPath['kind']): 'data' | 'absent' | 'other' {
  const local = tryCall(() => localPath(path), 'ELOOP', 'ENAMETOOLONG');
  if (local === undefined || local.kind === 'absent') return 'absent';
  if (local.real !== path || generalDirectories.includes(path)) return 'other';
  const isDataDirectory = local.kind === 'directory' && use !== 'input';
  const isConfigurationFile = local.kind === 'file' && use === 'configuration';
  return isDataDirectory || isConfigurationFile ? 'data' : 'other';
}

/** What the tables name on this host's own disks and what that includes, other than synclists and their sources. Throws system errors. */
export function hostOnlyFiles(tables: TableRows, shared: SharedData): UnsharedPath[] {
  return filesOnHost(tables, hostPathFinder(shared, []), shared, () => true);
}

/** Those of them that do not move with the management node. Throws system errors. */
export function unmovedFiles(tables: TableRows, shared: SharedData): UnsharedPath[] {
  return filesOnHost(tables, hostPathFinder(shared), shared, (file) => !isMoving(file));
}

/** Missing files are left to `missingFiles`. */
function filesOnHost(
  tables: TableRows,
  onHost: (path: string) => string | undefined,
  { directory }: SharedData,
  isMeant: (file: UsedFile) => boolean,
): UnsharedPath[] {
  const enabled = Object.fromEntries(Object.keys(tables).map((table) => [table, enabledRows(tables, table)]));
  const named = new Map<string, UnsharedPath>();
  for (const file of referencedFiles(enabled, foreignMounts(directory)).files.filter(isMeant)) {
    const path = file.kind === 'synclist' || file.kind === 'source' ? undefined : onHost(file.path);
    if (path !== undefined && !named.has(path))
      named.set(path, { namedBy: file.namedBy, path, isRemote: false, found: 'other' });
  }
  return [...named.values()];
}

/** What DNS, DHCP and the console servers need in order to start, and have on this host's own disks. Throws as daemonConfigs. */
export function hostServicePaths(site: SiteTable, shared: SharedData): { unit: string; path: string }[] {
  const onHost = hostPathFinder(shared);
  return daemonConfigs(site).flatMap((one) => {
    const [unit = ''] = one.service.units;
    if (unitProcesses(unit).length === 0) return [];
    const paths = new Set([...includedFiles([one], site).map(({ path }) => path), ...(one.hostPaths ?? [])]);
    return [...paths].flatMap((path) => onHost(path) ?? []).map((path) => ({ unit, path }));
  });
}

/** The site's own configuration of the web server, unless it is shared. @throws Failure as runOk; system errors. */
export async function hostWebFiles(shared: SharedData): Promise<string[]> {
  const onHost = hostPathFinder(shared);
  return (await customApacheFiles(Deadline.in(webServerMs))).flatMap((path) => onHost(path) ?? []);
}

/** The site's files that name one of the `hosts`, other than those that the agents rewrite. @throws Failure as runOk; system errors. */
export function filesNamingHosts(
  tables: TableRows,
  hosts: ServerReplacements,
  directory: string,
): Promise<HostMentions> {
  const skipped = [...foreignMounts(directory), ...packaged, ...onEachHost, ...agentFiles];
  return hostMentions(tables, hosts, skipped, Deadline.in(searchMs));
}

/** Adds the files that are not in one of the `places`. */
export function mergeUnsharedPaths(places: readonly UnsharedPath[], files: readonly UnsharedPath[]): UnsharedPath[] {
  const paths = places.map(({ path }) => path);
  return [...places, ...files.filter(({ path }) => !isBelow(path, paths))];
}

/** Returns a function that gives a path back if only this host has it; for a link that leads out of the shared data, its target. */
function hostPathFinder(shared: SharedData, alike = packaged): (path: string) => string | undefined {
  const mounts = readMounts();
  const foreign = foreignMounts(shared.directory, mounts);
  const realOf = (path: string) => tryCall(() => realPath(path, '/', foreign));
  const everywhere = [shared.directory, ...shared.paths, ...pathsThatFailOver(), ...alike, ...onEachHost];
  const inside = everywhere.flatMap((path) => [path, realOf(path) ?? path]);
  return (path) => {
    const real = realOf(path);
    if (real === undefined || isBelow(real, inside) || isOnOtherStorage(real, shared, mounts) || !existsSync(real))
      return undefined;
    return isBelow(path, inside) ? real : path;
  };
}

/** The directories from which nodes boot and install. */
function servedTrees(places: readonly ConfiguredPath[], { paths }: SharedData): string[] {
  const named = places.filter(({ namedBy, path }) => /^site\.(install|tftp)dir$/.test(namedBy) && paths.includes(path));
  return [...new Set([...bootFileDirs, ...named.map(({ path }) => path)])];
}

function isOnOtherStorage(path: string, { directory, cib }: SharedData, mounts: readonly Mount[]): boolean {
  const mount = mountOf(mounts, path);
  if (mount && !isKnownLocal(mount, mounts)) return true;
  const isBeside = mount?.device === mountOf(mounts, directory)?.device && localOnlyFs(mounts, path) === undefined;
  return isBeside || (cib !== undefined && filesystemIdChains(cib, path).length > 0);
}

async function linksIn(
  trees: readonly string[],
  { directory, isAttached }: SharedData,
  deadline: Deadline,
): Promise<ConfiguredPath[]> {
  const links = ['-H', ...trees, '-maxdepth', '2', '-type', 'l', '-printf', '%p\\0%l\\0'];
  // Limit find's own run time: a child that overruns would be taken for hung storage.
  const find = ['/usr/bin/timeout', '3', 'find', ...links];
  const { stdout } = await sharedStorage(isAttached ? directory : configurationDirectory, deadline).run(find);
  return [...stdout.matchAll(/([^\0]+)\0([^\0]+)\0/g)]
    .map(
      ([, link = '', target = '']): ConfiguredPath => ({
        namedBy: link,
        path: resolve(dirname(link), target),
        kind: 'input',
      }),
    )
    .sort((one, other) => one.namedBy.localeCompare(other.namedBy));
}

/** Local files that xcat-vip and the NFS server's takeover change on the active node. */
const editedFiles = ['/etc/resolv.conf', '/etc/nsswitch.conf', '/etc/exports', '/etc/exports.d'];
/** Those, the files that follow the active node, and those of the set-up. */
const agentFiles = [
  ...savedFiles.flatMap(({ paths = [] }) => paths),
  ...editedFiles,
  ...commandGuardFiles,
  keaHookFile,
];

/** What is attached now, and what the agents carry to the next active node. */
export function pathsThatFailOver(): string[] {
  const shared = attachedDataSets().flatMap(({ directory, attachments }) => [
    directory,
    ...attachments.map(({ path }) => path),
  ]);
  const ofServices = Object.values(catalogue).flatMap(({ data }) => data?.directories ?? []);
  return sortedUnique([...shared, ...ofServices, ...agentFiles]);
}
