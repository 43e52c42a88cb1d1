import { join } from 'node:path';
import { expandGlob, leadsIntoAny } from '../../host/files/path-lookup';
import { isBelow, outermostPaths, trimSlash } from '../../host/files/paths';
import { sortedUnique } from '../../host/lists';
import { ipFamily, prefixLength } from '../../host/network/ip-address';
import { addressPart, networkContains } from '../../host/network/routes';
import { sharedStorage } from '../../host/storage/storage';
import { hostOnlyFiles, pathsThatFailOver } from '../../inspection/facts/unshared-paths';
import type { Deadline } from '../../ocf/deadline';
import { type Cib, nvpairValues, primitives } from '../../pacemaker/cib';
import { attachedPaths } from '../../xcat/attached-data';
import { xcatDirectories } from '../../xcat/directories';
import { synclistSources } from '../../xcat/files/synclist';
import { foreignMounts } from '../../xcat/files/table-files';
import { admittedUsers } from '../../xcat/files/users';
import { enabledRows, siteValues, type TableRows } from '../../xcat/references/rows';
import type { TableCache } from '../../xcat/table-cache';
import { type ManagedAddresses, managedAddresses } from '../managed-addresses';

/** What only the active node can find out. The others take it from its listing, and keep it while no node is active. */
export interface Scope {
  readonly directory: string | undefined;
  readonly shared: readonly string[];
  /** Those, and the other paths that follow the management node. They differ on a passive node. */
  readonly following: readonly string[];
  /** When xcatha-setup last ran on an active node, and may have shared a further path; in ms since 1970. */
  readonly setUpAt: number;
  /** Undefined until the tables have been read. */
  readonly tables?: TableScope | undefined;
  /** What the other tables name on the host's own disks. */
  readonly namedElsewhere?: readonly string[] | undefined;
  /** Where the cluster mounts file systems, which a passive node may therefore lack. */
  readonly mounted?: readonly string[] | undefined;
  /** The database's configuration, and what the services' configuration includes. */
  readonly included?: readonly string[] | undefined;
  /** A digest of the active node's `savedFiles`, so that the others read its listing again after each save. */
  readonly filesId?: string | undefined;
}

/** What `scopeTables` add to the comparison. */
export interface TableScope {
  /** Synclists and their sources, with wildcards. */
  readonly sources: readonly string[];
  /** The other files and directories that they name on the host's own disks. */
  readonly named: readonly string[];
  /** The names in the policy table that may be users other than root, and the members of its groups. */
  readonly users: readonly string[];
  /** As ADDRESS/PREFIX. */
  readonly networks: readonly string[];
  /** Those that a virtual address is in, and which a takeover therefore connects. */
  readonly connected: readonly string[];
  /** From the other tables. Undefined until they have been read. */
  readonly managed?: ManagedAddresses | undefined;
}

/** The tables that are read often. The others that name files have a row for each node, or are seldom used. */
const scopeTables = ['site', 'osimage', 'linuximage', 'policy', 'networks', 'routes'];

interface ScopeRequest {
  readonly directory: string;
  readonly virtual: readonly string[];
  readonly isFromCheck?: boolean;
}

/** Finds the scope on the active node. @throws Failure; system errors. */
export async function readScope(
  request: ScopeRequest,
  readTables: TableCache,
  deadline: Deadline,
): Promise<TableScope> {
  const { directory, virtual, isFromCheck = false } = request;
  const tables = await readTables(scopeTables, () => deadline);
  const networks = networksToReach(tables);
  return {
    sources: await readSources(tables, directory, deadline),
    named: configuredLocalPaths(tables, directory),
    users: sortedUnique(await admittedUsers(tables, deadline)),
    networks,
    connected: networks.filter((network) => virtual.some((ip) => networkContains(network, ip))),
    managed: await managedAddresses(readTables, isFromCheck, deadline),
  };
}

/** The synclists and their sources that stay on each host. @throws as readScope. */
async function readSources(tables: TableRows, directory: string, deadline: Deadline): Promise<string[]> {
  const installdir = siteValues(tables).installdir || xcatDirectories.install.path;
  const foreign = foreignMounts(directory);
  const storageOf = (path: string) => foreign.find((mountPoint) => leadsIntoAny(path, [mountPoint])) ?? directory;
  const defaults = defaultSynclists(installdir, foreign).map((path) => ({ path, environment: '' }));
  const texts = new Map<string, string>();
  const sources: string[] = [];
  for (const { path, environment } of [...imageSynclists(tables), ...defaults]) {
    const text = texts.get(path) ?? (await readSynclist(path, storageOf(path), deadline));
    texts.set(path, text);
    sources.push(path, ...synclistSources(text, environment));
  }
  const following = pathsThatFailOver();
  return sortedUnique(sources.filter((path) => !isBelow(path, following)));
}

export function clusterMountPoints(cib: Cib): string[] {
  const filesystems = primitives(cib).filter(({ attributes }) => attributes.type === 'Filesystem');
  return sortedUnique(
    filesystems.flatMap((one) => trimSlash(nvpairValues(one, 'instance_attributes').directory ?? '') || []),
  );
}

/** Throws system errors. */
export function configuredLocalPaths(tables: TableRows, directory: string): string[] {
  const shared = { directory, paths: attachedPaths().map(({ path }) => path), isAttached: true };
  return hostOnlyFiles(tables, shared)
    .map(({ path }) => path)
    .sort();
}

/** All that the tables and the services' configuration name, other than synclists. */
export function configuredScopePaths({ tables, namedElsewhere = [], included = [] }: Scope): string[] {
  return outermostPaths([...(tables?.named ?? []), ...namedElsewhere, ...included]).sort();
}

/** The networks of the nodes, and the destinations of the routes that makeroutes gives the management node. */
export function networksToReach(tables: TableRows): string[] {
  const own = (siteValues(tables).mnroutenames ?? '').split(',').map((name) => name.trim());
  const routes = enabledRows(tables, 'routes').filter(({ routename = '' }) => own.includes(routename));
  const networks = [...enabledRows(tables, 'networks'), ...routes].flatMap(({ net = '', mask = '' }) => {
    const prefix = prefixLength(net.split('/')[1] ?? mask.replace(/^\//, ''));
    return ipFamily(addressPart(net)) && prefix && !net.startsWith('fe80:') ? `${addressPart(net)}/${prefix}` : [];
  });
  return sortedUnique(networks);
}

/** The synclists of the enabled images, each with the variables of its image. */
export function imageSynclists(tables: TableRows): { readonly path: string; readonly environment: string }[] {
  return enabledRows(tables, 'osimage')
    .flatMap(({ synclists = '', environvar: environment = '' }) =>
      synclists.split(',').map((path) => ({ path: path.trim(), environment })),
    )
    .filter(({ path }) => path.startsWith('/'));
}

/** Where xCAT looks for the synclist of a node that has no image. */
function defaultSynclists(installdir: string, foreign: readonly string[]): string[] {
  const patterns = ['install', 'netboot'].flatMap((method) =>
    ['*.synclist', '*/*.synclist'].map((name) => join('/', installdir, 'custom', method, name)),
  );
  return patterns.flatMap((pattern) => expandGlob(pattern, foreign));
}

/** Returns an empty text if the synclist is missing or not a file, although xCAT would fail on it. `storage` is blamed for a delay. */
async function readSynclist(path: string, storage: string, deadline: Deadline): Promise<string> {
  return (await sharedStorage(storage, deadline).run(['/bin/cat', '--', path])).stdout;
}
