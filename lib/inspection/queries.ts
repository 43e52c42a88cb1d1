import { locationPrefix } from '../cluster/configuration/model';
import { inspectDevices } from '../cluster/fencing/traits';
import { readLastBackup } from '../cluster/last-backup';
import { registeredUnits } from '../cluster/state/colocated';
import { localAccounts } from '../host/accounts';
import { readLocalFile } from '../host/files/local-file';
import { lockHolder } from '../host/lock';
import { autoRestartedUnits } from '../host/needrestart';
import { nicAddresses } from '../host/network/addresses';
import { autoUpgradedPackages } from '../host/packages';
import { isInstalled } from '../host/programs/run';
import { locks } from '../host/run-state';
import { selinuxMode } from '../host/selinux/mode';
import { processesToBeKilled } from '../host/storage/disk-holders';
import { Journal } from '../journal/journal';
import { lastCopyProgress } from '../journal/removal-progress';
import { databaseContext } from '../local-services';
import type { Deadline } from '../ocf/deadline';
import type { SetupOptions } from '../options';
import { findConstraint } from '../pacemaker/cib';
import { corosyncConf } from '../pacemaker/corosync';
import { deadLinks } from '../pacemaker/corosync-links';
import { databaseFor } from '../resources/database/engines';
import { pendingUpgrade } from '../resources/database/mariadb/server';
import { findClosedSchema } from '../resources/database/postgresql/schema-privilege';
import { conflictsOnActive, conflictsOnPassive } from '../resources/saved-state/hosts-conflicts';
import { savedStateIn } from '../resources/saved-state/saved-state';
import { assumedPlatformText } from '../resources/services/assumed-platform';
import { runningDhcp } from '../resources/services/dhcp/configuration';
import { activeNodeNics } from '../resources/services/dhcp/node-interfaces';
import { isUpdateDue, updateProblem } from '../resources/services/packaged-files/schedule';
import { sshState } from '../resources/services/ssh';
import { diskUserNames } from '../resources/shared-data/disk-users';
import { dataSetInUse } from '../xcat/attached-data';
import { certificateFacts } from '../xcat/certificates';
import { parseCfgloc, readCfgloc } from '../xcat/cfgloc';
import { databaseInUse, siteOf } from '../xcat/client';
import { dbServerPaths } from '../xcat/database-servers';
import { abandonedMarkers } from '../xcat/files/image-markers';
import { unfinishedImages } from '../xcat/files/images';
import { isosOnHost } from '../xcat/files/linked-isos';
import { missingFiles } from '../xcat/files/missing';
import { fileTableNames } from '../xcat/files/table-files';
import { xcatInstallationProblems } from '../xcat/installation';
import { isSetUp, localSetId as readLocalSet } from '../xcat/records/local-data-set';
import { removedManifestFile } from '../xcat/records/manifest';
import { bootFilePaths, findBootFiles } from '../xcat/references/boot-files';
import { tableCache } from '../xcat/table-cache';
import { afterXcatd } from './after-xcatd';
import { fact, NotApplicable, once, type Results, requiredValue, valueIfKnown, valueOrSkip } from './fact';
import { factWrappers } from './fact-wrappers';
import { hostsInCib, localPacemakerRelease, queryCluster } from './facts/cluster';
import { competingMounts } from './facts/competing-mounts';
import { filesWithAddress } from './facts/config-search';
import { clientsWithoutAccess, findUnsharedFiles, queryDatabase, serverIncompatibility } from './facts/database';
import { withFormerServers } from './facts/former-servers';
import { hostnameFacts, localFreeSpace, timeFacts } from './facts/host';
import { clusterAddresses, nodeAddresses, readAddressing } from './facts/host-addresses';
import { savedOrLocalSite } from './facts/local-xcat';
import { dependentNames, ownResolver } from './facts/name-sources';
import { neededNames } from './facts/needed-names';
import { obsoleteAddresses } from './facts/obsolete-addresses';
import { dnsQueryFacts } from './facts/resolving';
import { hostPolicy, sharedLabels } from './facts/selinux';
import { askServiceNode, locateServiceNodes } from './facts/service-nodes';
import { serviceFacts } from './facts/service-states';
import {
  bootScriptStatus,
  conflictingDnsUnits,
  exportsWithoutFsid,
  missingKeaDdns,
  nfsFacts,
  serviceListFacts,
  writeFlushFacts,
} from './facts/services';
import {
  allVirtualAddresses,
  configuredSettings,
  type NodeSetupState,
  requestedSettings,
  type Settings,
} from './facts/settings';
import { delegationFacts, fileOwners, storageFacts } from './facts/shared-directory';
import { coveredMounts, pathFacts } from './facts/shared-paths';
import { missingAgents, toolFacts } from './facts/tools';
import { activatorFacts, clusterUnitStates, unitFacts } from './facts/units';
import { mergeUnsharedPaths, unmovedFiles, unsharedPaths, xcatPaths } from './facts/unshared-paths';
import { localVersions } from './facts/versions';
import { findDuplicateAddress, networkdLinks, resolvConfConflict } from './facts/virtual-address';
import { badFlowControlAddresses, requireXcatd, tableFacts } from './facts/xcat';
import { simulateNodeLoss } from './placement/simulation';
import { simulateStart } from './placement/start-forecast';
import { notActive, settingsOrSkip } from './preconditions';

/**
 * The facts that can be collected about the site from this node. Collecting them changes nothing. To add one, add a line to the list at the
 * end, with one of the wrappers of fact-wrappers.ts. A higher layer builds its own questions on these: see allFactQueries in lib/commands/check/inspect.ts.
 *
 * With a `request`, the facts are for the options of that set-up instead of the registered ones.
 */
export function factQueries(deadline: Deadline, request?: SetupOptions) {
  /** Undefined: no cluster software on this node. */
  const cluster = fact(() => (isInstalled('cibadmin') ? queryCluster({ deadline }) : undefined));
  const knownCluster = async () => valueIfKnown(await cluster());
  const knownCib = async () => (await knownCluster())?.cib;
  const ownSet = fact(readLocalSet);
  /** The data set that this node belongs to. */
  const localSet = once(async () => valueIfKnown(await ownSet()));
  /** Taken from the cluster or, if that does not answer, from what was attached here since boot. */
  const role = once(async (): Promise<NodeSetupState> => {
    const here = await knownCluster();
    const resources = here?.situation.resources ?? [];
    const isHere = resources.some(({ nodes }) => nodes.includes(here?.node ?? ''));
    if (resources.length > 0 ? isHere : dataSetInUse() !== undefined) return 'active';
    return (await localSet()) === undefined ? 'plain' : 'passive';
  });
  const isActiveHere = async () => (await role()) === 'active';
  /** What the management node is set up with. Undefined where neither the cluster nor this node has any. */
  const registered = once(async () => (request ? requestedSettings(request) : configuredSettings(await knownCib())));
  /** Like `registered`, but undefined on a node that was never set up and that the group is banned from. */
  const settings = once(async () => {
    const here = await knownCluster();
    const isBarred = here && findConstraint(here.cib, `${locationPrefix}${here.node}`) !== undefined;
    return !request && isBarred && (await role()) === 'plain' ? undefined : registered();
  });
  const engine = async () => (await settings())?.database ?? 'sqlite';
  /** How the names of the database server's packages and units begin. */
  const serverNames = async () => ({ sqlite: [], postgresql: ['postgresql'], mariadb: ['mariadb'] })[await engine()];
  /** What the fence agents and SBD's disks say of the cluster's devices. */
  const fenceTraits = fact(async () => {
    const cib = await knownCib();
    return cib ? inspectDevices(cib) : {};
  });
  const addresses = fact(() => nicAddresses(deadline));
  const corosync = once(() => readLocalFile(corosyncConf));
  const services = fact(async () => serviceFacts(await knownCluster()));
  const storage = fact(async () => storageFacts(settingsOrSkip({ settings: await registered() }).directory, deadline));

  const { ofSetup, ofXcat, ofData } = factWrappers({ cluster, role, settings, storage });
  /** Like `ofSetup`, for a list that is empty unless this node is active. */
  const listOnActive = <T>(gather: (settings: Settings) => Promise<T[]>) =>
    ofSetup(async (own) => ((await isActiveHere()) ? gather(own) : []));

  const ofSelinux = <T>(gather: (settings: Settings) => Promise<T>) =>
    ofSetup((own) => {
      if (selinuxMode() === 'disabled') throw new NotApplicable('SELinux is disabled');
      if (!isSetUp()) throw new NotApplicable('this node is not set up');
      return gather(own);
    });

  /** Also available on the passive node, which cannot read the tables. */
  const siteTable = ofXcat((_, directory) => savedOrLocalSite(directory, deadline));
  const hasExternalDns = async () => valueIfKnown(await siteTable())?.externalDns ?? false;
  const resolver = ofSetup(async (own) => {
    const virtual = allVirtualAddresses(own).map(({ ip }) => ip);
    const held = valueOrSkip(await addresses()).filter(({ ip }) => !virtual.includes(ip));
    return ownResolver(held, (await role()) === 'passive' || (await hasExternalDns()), deadline);
  });
  const readTables = tableCache();
  const tables = ofXcat(() => tableFacts(readTables, deadline));
  const fileTables = once(async () => {
    valueOrSkip(await tables());
    return readTables(fileTableNames, () => afterXcatd(deadline));
  });
  const addressing = ofSetup(async (own) => {
    const here = await knownCluster();
    const records = (valueIfKnown(await storage())?.records ?? []).filter(
      ({ node }) => here?.clusterNodes.includes(node) ?? true,
    );
    const hosts = {
      nodes: records.map(({ node }) => node),
      records,
      clusterAddresses: here ? clusterAddresses(here.cib) : [],
    };
    const rows = valueOrSkip(await tables());
    return readAddressing({ ...hosts, virtual: allVirtualAddresses(own) }, rows, afterXcatd(deadline));
  });

  return {
    now: once(() => new Date()),
    cluster,
    ownSet,
    localSet,
    role,
    registered,
    settings,
    storage,
    /** The data set that a removal has last copied back from the shared directory. */
    copiedBack: ofSetup(async ({ directory }) =>
      requiredValue(await storage()).kind === 'directory'
        ? (await removedManifestFile(directory).read(deadline))?.set
        : undefined,
    ),
    delegations: ofData((_, directory) => {
      if (directory === undefined) throw new NotApplicable('there is no data set');
      return delegationFacts(directory, deadline);
    }),
    fenceTraits,
    /** What would happen if the active node were lost. Undefined if no node is active. */
    forecast: once(async () => {
      const here = await knownCluster();
      return here && simulateNodeLoss(here, deadline, fenceTraits());
    }),
    /** Why the management node does not run. Undefined if it does, or the scheduler need not be asked. */
    startForecast: once(async () => {
      const here = await knownCluster();
      return here && simulateStart(here, deadline);
    }),
    /** corosync.conf; undefined where there is none. */
    corosync,
    deadLinks: fact(async () => {
      const here = valueIfKnown(await cluster());
      if (!here) throw new NotApplicable('the cluster does not answer, see cluster-running');
      return deadLinks((await corosync()) ?? '', here.node, deadline);
    }),
    /** The PID of the xcatha-setup that is changing this node now. */
    atWork: once(() => lockHolder(locks.setup)),
    /** Whether a run of xcatha-setup was interrupted. */
    unfinished: fact(() => Journal.read()?.unfinished ?? false),
    /** Whether a removal, running or interrupted, has begun to copy the data back. */
    removing: fact(async () => {
      const set = valueOrSkip(await ownSet());
      return set !== undefined && lastCopyProgress(set) !== undefined;
    }),
    paths: ofSetup(pathFacts),
    coveredMounts: ofXcat(async (_, directory) =>
      coveredMounts((await settings())?.attachments ?? [], directory, deadline),
    ),
    diskHolders: ofXcat((_, directory) => (directory === undefined ? [] : processesToBeKilled(directory))),
    diskUsers: ofXcat((_, directory) => (directory === undefined ? [] : diskUserNames(directory))),
    addresses,
    /** The hardware address of another host that answers for the virtual address; undefined: none. */
    otherHolder: ofSetup(async (own) =>
      findDuplicateAddress(own, await isActiveHere(), (await knownCluster())?.situation, deadline),
    ),
    /** This node's local users and groups. */
    accounts: fact(localAccounts),
    /** The UIDs and GIDs that own files in the shared data. */
    owners: ofData(async (_, directory) => {
      if (directory === undefined) throw new Error('there is no data set');
      return fileOwners(directory, valueIfKnown(await storage()) ?? {}, deadline);
    }),
    /** Files of this node that would bring the virtual address up at boot. */
    persistent: ofSetup(({ ip }) => filesWithAddress(ip)),
    /** What would mount the cluster's file systems at boot. */
    competingMounts: fact(async () => competingMounts(await knownCib(), request, deadline)),
    resolver,
    /** The names that fencing, the quorum or the mount needs, and that this host cannot resolve by itself. */
    dependentNames: ofSetup(async (own) => {
      const here = await knownCluster();
      if (!here) throw new NotApplicable('the cluster does not answer');
      const names = neededNames(here, (await corosync()) ?? '', own.directory, request);
      if (names.length === 0) return [];
      const peers = nodeAddresses(hostsInCib(here).filter((node) => node !== here.node));
      const ofPair = [own.ip, ...own.extraVips.map(({ ip }) => ip), ...peers] as const;
      return dependentNames(names, valueOrSkip(await resolver()), ofPair, deadline);
    }),
    names: fact(async () => hostnameFacts((await isActiveHere()) ? await settings() : undefined)),
    resolving: ofSetup(async ({ ip }) =>
      (await isActiveHere())
        ? dnsQueryFacts(ip, valueOrSkip(await siteTable()), valueOrSkip(await addresses()), deadline)
        : undefined,
    ),
    units: fact(async () => unitFacts(await engine(), deadline)),
    externalDns: ofData(
      async (_, directory) => directory !== undefined && valueOrSkip(await siteTable()).externalDns === true,
    ),
    starters: fact(async () => {
      const cib = await knownCib();
      return activatorFacts(await engine(), cib ? registeredUnits(cib) : [], deadline);
    }),
    services,
    /** The web server's status for a file that every compute node needs. */
    bootScript: ofSetup(async ({ ip }) => {
      const site = valueIfKnown(await siteTable());
      // vip-held reports a missing address.
      const isHeld = valueIfKnown(await addresses())?.some((address) => address.ip === ip) ?? true;
      if (!site || !isHeld || !(await isActiveHere())) return undefined;
      return bootScriptStatus(ip, site, valueOrSkip(await services()), deadline);
    }),
    roleServices: ofXcat(async (_, directory) => serviceListFacts(await knownCluster(), directory, deadline)),
    flushing: fact(writeFlushFacts),
    namedVariants: fact(async () => conflictingDnsUnits(await knownCib(), hasExternalDns, deadline)),
    time: fact(() => timeFacts(deadline)),
    room: fact(() => localFreeSpace(deadline)),
    tools: fact(toolFacts),
    missingAgents: once(missingAgents),
    /** What is assumed about an unknown distribution; undefined for a known one. */
    assumptions: once(assumedPlatformText),
    missingOfXcat: once(async () => xcatInstallationProblems((await settings())?.directory ?? '/')),
    versions: ofXcat(async (database) =>
      localVersions(database, deadline, valueIfKnown(await storage())?.records[0]?.databaseVersion),
    ),
    cfgloc: ofData(async (_, directory) => parseCfgloc(await readCfgloc(deadline, directory))),
    databaseAnswer: ofData((database, directory) => queryDatabase(database, directory, deadline)),
    /** The database clients that lack access. Collected on the active node only. */
    withoutAccess: ofXcat(async (database) => ((await isActiveHere()) ? clientsWithoutAccess(database, deadline) : [])),
    /** The schema of PostgreSQL in which xCAT may not create its tables, if any. Collected on the active node only. */
    closedSchema: ofData(async (database) =>
      database === 'postgresql' && (await isActiveHere()) ? findClosedSchema(databaseContext(deadline)) : undefined,
    ),
    /** Why the database server of this node cannot work on the shared data; undefined: it can. */
    databaseMisfit: ofData((database, directory) =>
      directory === undefined ? undefined : serverIncompatibility(database, directory, deadline),
    ),
    mariadbUpgrade: ofData(async (database) =>
      database === 'mariadb' && (await isActiveHere())
        ? pendingUpgrade(dbServerPaths(database).data, databaseContext(deadline))
        : undefined,
    ),
    databaseFilesOutside: ofData(async (_, directory) =>
      findUnsharedFiles(await settings(), directory, await isActiveHere(), deadline),
    ),
    xcatd: ofXcat(() => {
      requireXcatd();
      return databaseInUse(deadline);
    }),
    tables,
    addressing,
    misanswered: listOnActive(async (own) => {
      const virtual = allVirtualAddresses(own).map(({ ip }) => ip);
      return badFlowControlAddresses(valueOrSkip(await tables()).site, virtual);
    }),
    /** What the xcatd of each service node answers. With SQLite none can use the database, and none is asked. */
    serviceNodes: listOnActive(async (own) => {
      if (own.database === 'sqlite') return [];
      const { xcatdPort } = siteOf(valueOrSkip(await tables()).site);
      const virtual = allVirtualAddresses(own).map(({ ip }) => ip);
      const nodes = await locateServiceNodes(virtual, afterXcatd(deadline));
      return Promise.all(nodes.map((node) => askServiceNode(node, xcatdPort, virtual)));
    }),
    /** The boot files that name a single host, or a former address. */
    bootFiles: listOnActive(async (own) => {
      const shared = own.attachments.map(({ path }) => path);
      const rows = valueOrSkip(await tables());
      const { exchange } = await withFormerServers(valueOrSkip(await addressing()), rows, shared, afterXcatd(deadline));
      return findBootFiles(bootFilePaths(rows, shared), exchange, afterXcatd(deadline));
    }),
    deadAddresses: listOnActive(async (own) => {
      const cib = await knownCib();
      const site = {
        tables: valueOrSkip(await tables()),
        addressing: valueOrSkip(await addressing()),
        records: valueOrSkip(await storage()).records,
        held: valueOrSkip(await addresses()),
        registered: cib ? clusterAddresses(cib) : allVirtualAddresses(own).map(({ ip }) => ip),
        shared: own.attachments.map(({ path }) => path),
      };
      return obsoleteAddresses(site, afterXcatd(deadline));
    }),
    /** The interfaces of all nodes; undefined where the virtual address is not started. */
    placement: ofXcat(async (_, directory) =>
      directory === undefined ? undefined : activeNodeNics((await knownCluster())?.node, directory, deadline),
    ),
    dhcp: ofXcat(async (_, directory) =>
      directory !== undefined && (await isActiveHere()) ? runningDhcp(directory, deadline) : undefined,
    ),
    outside: listOnActive(async ({ directory, attachments }) => {
      const rows = await fileTables();
      const paths = attachments.map(({ path }) => path);
      const shared = { directory, paths, isAttached: true, cib: await knownCib() };
      const used = await xcatPaths(async (table) => rows[table] ?? []);
      const places = await unsharedPaths(used, shared, afterXcatd(deadline));
      const isos = isosOnHost(directory, paths).map(
        ({ link, target }) => ({ namedBy: link, path: target, isRemote: false, found: 'other' }) as const,
      );
      return mergeUnsharedPaths(places, [...unmovedFiles(rows, shared), ...isos]);
    }),
    /** The files that tables and boot files name, and that do not exist. */
    missingFiles: listOnActive(async ({ directory }) => {
      const rows = await fileTables();
      return missingFiles(rows, directory, afterXcatd(deadline));
    }),
    unfinishedImages: listOnActive(async ({ directory }) => unfinishedImages(await fileTables(), directory)),
    abandonedMarkers: listOnActive(async ({ directory }) =>
      abandonedMarkers(await fileTables(), directory, afterXcatd(deadline)),
    ),
    certificates: ofData(async (_, directory) =>
      certificateFacts(directory, deadline, directory && valueIfKnown(await siteTable())?.configDirectory),
    ),
    selinuxMode: fact(selinuxMode),
    hostPolicy: ofSelinux(({ directory }) => hostPolicy(directory)),
    sharedLabels: ofSelinux(async ({ directory, attachments }) => {
      if (!valueIfKnown(await storage())?.manifest) throw new NotApplicable('this node does not see the data');
      return sharedLabels(directory, attachments, 'sample', deadline);
    }),
    networkdLinks: ofSetup(async (own) => networkdLinks(own, valueOrSkip(await addresses()))),
    hostsConflicts: ofData(async (_, directory) => {
      if (directory === undefined) throw new NotApplicable('there is no data set');
      const savedState = savedStateIn(directory, deadline);
      if (await isActiveHere()) return conflictsOnActive(savedState);
      return conflictsOnPassive(requiredValue(await siteTable()), savedState);
    }),
    resolverObstacle: ofSetup(resolvConfConflict),
    missingKeaDdns: ofXcat(async () => {
      if ((await role()) === 'passive') throw new NotApplicable('on the passive node, see services-installed');
      return missingKeaDdns(deadline);
    }),
    packagedFiles: ofXcat(async (_, directory) => {
      if (directory === undefined || !(await isActiveHere())) throw new NotApplicable(notActive);
      const problem = await updateProblem(valueIfKnown(await cluster())?.node, deadline);
      return { isDue: await isUpdateDue(savedStateIn(directory, deadline)), problem };
    }),
    /** Packages of the cluster and the database that may be upgraded at any time. */
    unattended: fact(async () => autoUpgradedPackages(['corosync', 'pacemaker', ...(await serverNames())], deadline)),
    /** Units of the cluster and the database that may be restarted after any upgrade. */
    autoRestarted: fact(async () => {
      const running = databaseFor(await engine()).runningUnits();
      const servers = running.length > 0 ? running : await serverNames();
      return autoRestartedUnits(['corosync', 'pacemaker', ...servers], deadline);
    }),
    ssh: ofSetup(() => sshState(deadline)),
    lastBackup: ofData(async (_, directory) =>
      directory === undefined ? undefined : readLastBackup(await knownCib(), directory, deadline, await localSet()),
    ),
    nfs: fact(async () => nfsFacts((await settings())?.attachments ?? [])),
    exportsWithoutFsid: fact(async () => exportsWithoutFsid((await settings())?.attachments ?? [])),
    pacemakerRelease: fact(() => localPacemakerRelease(deadline)),
    clusterUnits: fact(() => clusterUnitStates(deadline)),
  };
}

export type FactQueries = ReturnType<typeof factQueries>;

/** The facts that every check can use. */
export type Facts = Results<FactQueries>;
