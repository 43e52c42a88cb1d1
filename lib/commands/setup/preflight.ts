import { randomUUID } from 'node:crypto';
import { isNewHost } from '../../changes/runner/membership';
import { OwnerLease } from '../../changes/runner/owner-lease';
import { errorToRefusal, Refusal, refuseProblems, XcatMissing } from '../../changes/runner/refusal';
import { askForSharedDirectory } from '../../changes/runner/relay/active-node';
import type { SharedDirectoryInfo } from '../../changes/runner/relay/protocol';
import type { PreparationStep, SetupContext } from '../../changes/runner/step';
import { isAddressId } from '../../cluster/configuration/colocated';
import { filesystemId } from '../../cluster/configuration/model';
import { checkTemplates } from '../../cluster/configuration/render';
import { vip } from '../../cluster/configuration/resources';
import type { FileSystemRequest } from '../../cluster/configuration/storage';
import { registeredAddresses } from '../../cluster/state/colocated';
import { withClusterSettings } from '../../cluster/state/current-record';
import { isBannedEverywhere } from '../../cluster/state/group';
import { findPeerMount } from '../../cluster/state/storage';
import { examineExtraVips } from '../../features/extra-vips/preflight';
import type { ProvidedStorage } from '../../features/feature';
import { storageFeature } from '../../features/features';
import { resolveSharesAndUnits } from '../../features/shares/preflight';
import { type Finding, isProblem, type Message } from '../../findings/finding';
import { renameHost } from '../../host/names/hosts-file';
import { resolveInterface } from '../../host/network/add-address';
import type { NicAddress } from '../../host/network/addresses';
import { isIPv4, sameNetwork } from '../../host/network/ip-address';
import type { VirtualAddress } from '../../host/network/virtual-address';
import { mountAt } from '../../host/storage/mounts';
import { requiredValue, valueIfKnown, valueOrSkip } from '../../inspection/fact';
import type { Cluster } from '../../inspection/facts/cluster';
import { localSiteTable } from '../../inspection/facts/local-xcat';
import type { StorageFacts } from '../../inspection/facts/shared-directory';
import { optionalTools } from '../../inspection/facts/tools';
import { localVersions } from '../../inspection/facts/versions';
import { bootMountFinding } from '../../inspection/rules/boot-mounts';
import { quorumDeviceFinding } from '../../inspection/rules/cluster';
import { unsharedFindings } from '../../inspection/rules/data';
import { keaDdnsFinding } from '../../inspection/rules/dhcp';
import { selinuxFinding, toolFinding } from '../../inspection/rules/host';
import { engineProblem, joinDirectionProblem } from '../../inspection/rules/local-xcat';
import {
  absentDeviceProblems,
  mountProblems,
  peerMountProblem,
  secondMountProblem,
  unmanagedDiskProblem,
} from '../../inspection/rules/mounts';
import { resolverFinding } from '../../inspection/rules/names';
import { dependentNameFindings } from '../../inspection/rules/needed-names';
import { netmaskChangeProblem, netmaskWarning } from '../../inspection/rules/netmask';
import {
  accountWarnings,
  databaseProblem,
  hostnameProblem,
  joinProblems,
  nodeListProblem,
  withoutRemovedNodes,
} from '../../inspection/rules/node-mismatches';
import {
  dataSetMismatch,
  interfaceStateProblem,
  nodeRunningGroup,
  notMountedProblem,
  notSetUpProblem,
  vipPlacementProblem,
} from '../../inspection/rules/prerequisites';
import { bindConflictFinding, exportsFinding } from '../../inspection/rules/services';
import { accessFindings, directoryFinding, symlinkFinding } from '../../inspection/rules/storage';
import { bootAddressFinding } from '../../inspection/rules/vip';
import { setupFactQueries } from '../../inspection/setup-queries';
import { Journal } from '../../journal/journal';
import { Deadline } from '../../ocf/deadline';
import type { Log } from '../../ocf/log';
import { directoryLocationProblem, type ResolvedOptions, type SetupOptions } from '../../options';
import { findResource } from '../../pacemaker/cib';
import { firewallWarnings } from '../../readiness/firewall';
import { refuseMysql } from '../../resources/database/mariadb/server';
import { readSavedSite } from '../../resources/saved-state/saved-site';
import { savedStateIn } from '../../resources/saved-state/saved-state';
import { notInstalledReason } from '../../xcat/installation';
import { configuredSharedPaths, standardPaths } from '../../xcat/layout';
import { managementHosts } from '../../xcat/records/management-hosts';
import type { NodeAddress, NodeRecord } from '../../xcat/records/node-record';
import { type ExaminedCluster, examineCluster } from './cluster-preflight';
import { databasePassword } from './database-preflight';
import { preliminaryFencingStep, storageAwaitsFencing } from './early-fencing';
import { brokenGroupElsewhereProblem } from './regroup';
import { optionMismatches, resolveOptions } from './resolve-options';
import { softwareProblems } from './software-preflight';

const preflightMs = 60_000;

type Site = ReturnType<typeof setupFactQueries>;

/** Collects problems, so that one refusal names as many as possible. */
class Problems {
  readonly found: Message[] = [];

  get any(): boolean {
    return this.found.length > 0;
  }

  add(...problems: readonly (Message | undefined)[]): void {
    this.found.push(...problems.filter((one) => one !== undefined));
  }

  /** Returns the result of a check. If it throws, adds its problems and returns undefined. */
  async attempt<T>(check: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await check();
    } catch (error) {
      this.add(...errorToRefusal(error).problems);
      return undefined;
    }
  }

  refusal(): Refusal {
    return new Refusal(this.found);
  }
}

/** What every phase of the preflight works with. */
interface Survey {
  readonly options: SetupOptions;
  readonly earlier: Journal | undefined;
  readonly relayed: SharedDirectoryInfo | undefined;
  readonly site: Site;
  readonly deadline: Deadline;
  readonly problems: Problems;
}

/** The result of the first phase: what does not depend on the data set. */
interface ExaminedHost extends Survey, ExaminedCluster {
  /** The virtual address, with its interface and prefix on this node. */
  readonly address: NicAddress;
  /** The addresses that this node has now. */
  readonly held: readonly NicAddress[];
  /** Set if a feature provides the shared directory, as --drbd does. */
  readonly provided: ProvidedStorage | undefined;
  /** Undefined if a preliminary step must mount the shared directory first. */
  readonly storage: StorageFacts | undefined;
}

/** A host whose shared directory could be examined. */
interface Host extends ExaminedHost {
  readonly storage: StorageFacts;
}

/** The result of the second phase: this node's place in the data set. */
interface Member extends Host {
  /** The id of the data set that this node belongs to. */
  readonly localSet: string | undefined;
  /** The journal of an earlier run, if this node still belongs to a data set. */
  readonly former: Journal | undefined;
  /** The journal of an unfinished run that has done more than mount the storage. */
  readonly interrupted: Journal | undefined;
  /** The records of the cluster nodes that have joined the data set. */
  readonly records: readonly NodeRecord[];
  readonly ownRecord: NodeRecord | undefined;
  /** The records of the other nodes. */
  readonly others: readonly NodeRecord[];
  /** The records as the cluster is now: with its settings, and without the nodes that have left it. */
  readonly living: readonly NodeRecord[];
  /** The nodes that have a record but have left the cluster, if this host is a replacement. */
  readonly departed: readonly string[];
  /** The node that runs the group. */
  readonly activeOn: string | undefined;
  /** This node belongs to no data set, and has not begun to join one. */
  readonly isUnattached: boolean;
  /** This host has yet to join the data set. */
  readonly isNew: boolean;
  /** This node has xCAT's tables, so this run examines the files that they name. */
  readonly takesData: boolean;
}

/**
 * Checks the node, the cluster and the shared directory without changing anything, and builds the context of the set-up. If a preliminary
 * step must first make the shared directory available, returns that step instead.
 * @throws XcatMissing if that is the only problem; otherwise Refusal with every problem found. Checks that depend on a failed one are
 * skipped.
 */
export async function preflight(
  options: SetupOptions,
  earlier: Journal | undefined,
  log: Log,
): Promise<SetupContext | PreparationStep> {
  const relayed = await askForSharedDirectory(options);
  const deadline = Deadline.in(preflightMs);
  const site = setupFactQueries(deadline, options);
  const host = await examineHost({ options, earlier, relayed, site, deadline, problems: new Problems() });
  const { cluster, provided, storage, problems } = host;
  problems.add(...(await softwareProblems(options, valueIfKnown(await site.cfgloc()), deadline)));
  if (storage) return admit({ ...host, storage }, log);
  if (problems.any) throw problems.refusal();
  return provided ? provided.preliminaryStep(log) : preliminaryFencingStep(options, cluster);
}

/** Checks what does not depend on the data set. @throws XcatMissing; Refusal. */
async function examineHost(survey: Survey): Promise<ExaminedHost> {
  const { options, relayed, site, deadline, problems } = survey;
  const examined = await problems.attempt(() => examineCluster(site, options, deadline));
  const placed = await problems.attempt(() => placeVip(site, options, examined?.cluster));
  if (options.database === 'mariadb') await problems.attempt(() => refuseMysql(deadline));
  problems.add(...(await bootMountFindings(site)).filter(isProblem));
  const isProvided = storageFeature.isRequested(options);
  await problems.attempt(() => checkTemplates(options.templates, isProvided ? [storageFeature.sampleResource()] : []));
  const provided = examined && (await problems.attempt(() => storageFeature.examine({ ...survey, ...examined })));
  const needsFencing = examined !== undefined && (await storageAwaitsFencing(site, options, examined.cluster));
  const isUnmounted = needsFencing || (isProvided && !provided?.canBeExamined);
  const storage =
    relayed?.storage ??
    (isUnmounted ? undefined : await problems.attempt(() => usableStorage(site, options.directory, provided)));
  const missing = await site.missingOfXcat();
  const installable = notInstalledReason() !== undefined;
  if (!problems.any && installable) throw new XcatMissing(missing);
  // What this run installs itself is not a problem.
  if (!installable || options.xcatInstall === undefined) problems.add(...missing);
  if (!examined || !placed || problems.any) throw problems.refusal();
  return { ...survey, ...examined, ...placed, provided, storage };
}

/** Checks that this node can create the data set, or join it, and builds the context. @throws Refusal. */
async function admit(host: Host, log: Log): Promise<SetupContext> {
  const { options, site, deadline, problems } = host;
  const { directory, database, restore } = options;
  const { cluster, ofCluster, storage, provided, address } = host;
  const { node, clusterNodes } = cluster;
  const { manifest, origin } = storage;
  refuseProblems(brokenGroupElsewhereProblem(cluster, directory));
  const member = withMembership(host, requiredValue(await site.ownSet()));
  const { records, interrupted } = member;
  const former = options.former ?? member.ownRecord?.former;
  const hosts = await plannedHostsFile(host, former);

  const engines = await examineDatabase(host, hosts);
  const resolved = await problems.attempt(() => resolveOptions(provided?.options ?? options, member.living, hosts));
  // An xcatd that is still starting does not answer; the versions then come from the node's record.
  const versions = problems.any
    ? undefined
    : await problems.attempt(() => localVersions(database, deadline, records[0]?.databaseVersion, member.ownRecord));
  if (!resolved || !versions) throw problems.refusal();

  const outside = member.takesData ? await site.outside() : { known: [] };
  const needed = (valueIfKnown(outside) ?? []).filter(({ found }) => found === 'data').map(({ path }) => path);
  const extras = await resolveSharesAndUnits(
    { options, cluster, manifest, realDirectory: storage.real, records, interrupted, needed },
    deadline,
  );
  await checkAgreement(member, resolved, hosts);
  await checkStorage(member, resolved);
  const further = await examineExtraVips(options, {
    ...cluster,
    main: { ip: options.ip, hostname: resolved.hostname },
    records: member.others,
    isNew: member.isNew,
    held: host.held,
    hosts,
    link: site.link,
  });
  const { extraVips } = further;
  problems.add(...further.problems);
  if (manifest && member.isNew) problems.add(...joinProblems(options, manifest, versions, member.others));
  if (problems.any) throw problems.refusal();
  const ofLocalNodes = await localNodesWarnings(member);

  const journal = journalOfRun(member);
  const accounts = valueOrSkip(await site.accounts());
  const hasExternalDns = await usesExternalDns(host);
  const findings = [
    ...(await hostWarnings(host, further.warnings, hasExternalDns)),
    ...accountWarnings(origin, records, { node, accounts }, directory),
  ];
  const inventory = manifest || restore ? undefined : await site.inventory();
  // Last, because without xcatd each table takes seconds to read.
  if (member.takesData && !manifest) {
    const virtual = [{ ...address, hostname: resolved.hostname }, ...extraVips] as const;
    const unshared = await hostOnlyFacts(member, virtual, resolved);
    findings.push(...unsharedFindings({ outside, ...unshared }, { directory, database, shares: extras.shares }));
  }
  return {
    ...ofCluster,
    ...resolved,
    ...extras,
    ...engines,
    ...provided?.context,
    options,
    address,
    former,
    extraVips,
    newNetmasks: idsWithNewPrefix(cluster, [address, ...extraVips]),
    ownAddresses: ownAddressesOf(host.held, [address, ...extraVips]),
    // Once a data set exists, the step "shares" handles the site's own paths.
    attachments: configuredSharedPaths(directory, standardPaths(database), manifest ? [] : extras.shares),
    node,
    clusterNodes,
    manifest,
    origin,
    owner: storage.owner,
    fileSystem: storage.type,
    ownFileSystem: storage.ownFileSystem,
    relayed: host.relayed,
    records,
    activeOn: member.activeOn,
    isNew: member.isNew,
    departed: member.departed,
    versions,
    accounts,
    inventory,
    hasExternalDns,
    journal,
    mode: journal.mode,
    set: manifest?.set ?? journal.set,
    hold: new OwnerLease(directory, node, log),
    warnings: [
      ...ofLocalNodes,
      ...findings.filter(hasRemedy),
      ...(await firewallWarnings(site, deadline)),
      ...host.fencingWarnings,
      ...extras.warnings,
    ],
  };
}

/** Whether site.externaldns is set in the shared data, or in this node's xCAT until the set-up has saved the site table there. */
export async function usesExternalDns({ options, storage, relayed, deadline }: Host): Promise<boolean> {
  const saved = relayed?.site ?? (storage.manifest && (await readSavedSite(savedStateIn(options.directory, deadline))));
  if (saved?.master) return saved.externalDns === true;
  // A restore does not use this node's tables.
  return !options.restore && (await localSiteTable()).externalDns === true;
}

/** Returns the text of /etc/hosts as the step "hosts-entry" will leave it after a change of the virtual address. */
async function plannedHostsFile({ options, site }: Host, former: NodeRecord['former']): Promise<string> {
  const { hosts } = valueOrSkip(await site.names());
  if (!former) return hosts;
  return renameHost(hosts, former, { ip: options.ip, hostname: options.hostname ?? former.hostname });
}

/** Continues the journal of an interrupted run, or begins a new one. */
function journalOfRun({ options, earlier, former, cluster, storage, provided }: Member): Journal {
  if (earlier?.unfinished) return earlier;
  const { manifest } = storage;
  const set = manifest?.set ?? provided?.set ?? options.restore?.set ?? randomUUID();
  return Journal.begin({ options, mode: manifest ? 'join' : 'create', node: cluster.node, set }, former);
}

/** Finds what xCAT uses on this host alone, and where its data names a single host. */
async function hostOnlyFacts(
  { site, cluster, ofCluster, records }: Member,
  virtual: readonly [VirtualAddress, ...VirtualAddress[]],
  resolved: ResolvedOptions,
) {
  const nodes = managementHosts(cluster.clusterNodes, [cluster.node], resolved.nodes);
  return {
    hostFiles: await site.hostFiles(),
    webFiles: await site.webFiles(),
    mentions: await site.mentions({ virtual, nodes, records, clusterAddresses: ofCluster.clusterAddresses }),
  };
}

function hasRemedy(finding: Finding | undefined): finding is Finding {
  return Boolean(finding?.remedy);
}

/** Determines this node's place in the data set. `localSet` is the set that this node belongs to, if any. */
function withMembership(host: Host, localSet: string | undefined): Member {
  const { options, earlier, cluster, ofCluster, storage } = host;
  const { restore } = options;
  const { node, clusterNodes } = cluster;
  const { manifest } = storage;
  const recorded = manifest ? storage.records.filter(({ set }) => set === manifest.set) : (restore?.records ?? []);
  const records = clusterNodes.flatMap((name) => recorded.filter((record) => record.node === name));
  const ownRecord = records.find((record) => record.node === node);
  // The journal of a removal that was killed at its very end no longer describes this node.
  const former = localSet === undefined ? undefined : earlier;
  const isReplacing = ofCluster.registered && (former === undefined || isNewHost({ journal: former }));
  const departed = isReplacing
    ? storage.records.flatMap(({ node: name }) => (clusterNodes.includes(name) ? [] : name))
    : [];
  // The storage is mounted before a node is admitted to the data set.
  const hasBegun = earlier?.unfinished && earlier.entries.some(({ step }) => step !== storageFeature.stepId);
  const interrupted = hasBegun ? earlier : undefined;
  const isUnattached = localSet === undefined && !interrupted;
  // A restore stops the group first.
  const activeOn = restore ? undefined : nodeRunningGroup(cluster);
  return {
    ...host,
    localSet,
    former,
    interrupted,
    records,
    ownRecord,
    others: records.filter((record) => record.node !== node),
    living: records
      .map((record) => (host.provided ? record : withClusterSettings(record, cluster.cib)))
      .map((record) => withoutRemovedNodes(record, clusterNodes, departed.length > 0 ? node : undefined)),
    departed,
    activeOn,
    isUnattached,
    // The record may belong to replaced hardware with the same name.
    isNew: !ownRecord || isUnattached,
    // Only the first node, and later the active one, has the tables and the data that they name.
    takesData: !restore && (manifest ? activeOn === node : !interrupted?.isDone('data')),
  };
}

/** Checks that the requested database can be used. Returns the present engine, and the password if the tables are to be migrated. */
async function examineDatabase({ options, site, problems, storage, held }: Host, hosts: string) {
  const { database, ip, restore } = options;
  const usesOwnTables = !storage.manifest && !restore?.backup;
  const engine = usesOwnTables ? await site.ownEngine() : database;
  const migrates = engine === 'sqlite' && database !== 'sqlite';
  if (usesOwnTables && !migrates) problems.add(engineProblem(database, ip, await site.ownCfgloc(), { held, hosts }));
  const password = migrates
    ? await problems.attempt(() => databasePassword(database, options.databasePasswordFile))
    : undefined;
  return { engine: engine === 'other' ? database : engine, databasePassword: password };
}

/** Checks that this node and its options fit the other nodes and the registered group. */
async function checkAgreement(member: Member, resolved: ResolvedOptions, hosts: string): Promise<void> {
  const { options, site, problems, cluster, storage, address, localSet, records, living } = member;
  const { directory, ip, restore } = options;
  if (!restore)
    problems.add(dataSetMismatch(directory, storage.manifest, cluster, localSet, valueOrSkip(await site.removing())));
  const prefix = registeredAddresses(cluster.cib).find(({ id }) => id === vip.name)?.prefix ?? records[0]?.prefix;
  const compared = options.former ? living.map((one) => ({ ...one, ip, hostname: resolved.hostname })) : living;
  problems.add(
    hostnameProblem(resolved.hostname, ip, cluster.clusterNodes, hosts),
    ...optionMismatches(resolved, compared),
    netmaskChangeProblem(address, prefix, withoutVirtual(member), member.isNew),
    nodeListProblem(cluster.node, resolved.nodes, living),
  );
}

/** Checks that the shared directory is provided as the options say, and that this node can attach its data. */
async function checkStorage(member: Member, { after, attach, filesystem }: ResolvedOptions): Promise<void> {
  const { options, site, problems, cluster, storage, provided, activeOn } = member;
  const { registeredAttach } = member.ofCluster;
  const { directory } = options;
  const { manifest } = storage;
  if (after && !manifest && storage.ownFileSystem && !activeOn) problems.add(notMountedProblem(directory, after));
  problems.add(
    bindConflictFinding(valueIfKnown(await site.namedVariants()) ?? []),
    symlinkFinding(directory, storage, registeredAttach ?? attach),
  );
  if (provided) problems.add(manifest ? undefined : provided.emptyProblem);
  else if (filesystem) await checkDevice(member, filesystem);
  else if (!after && member.isUnattached) problems.add(unmanagedDiskProblem(directory, storage, cluster.cib));
  if (!manifest) return;
  problems.add(databaseProblem(options, manifest));
  if (member.isUnattached) {
    const attached = valueOrSkip(await site.paths()).flatMap(({ path, state }) => (state === 'attached' ? [path] : []));
    problems.add(notSetUpProblem(attached, directory, cluster));
  }
}

/** Checks that the file system of --device is mounted where the set-up needs it, and nowhere else. */
async function checkDevice(member: Member, filesystem: FileSystemRequest): Promise<void> {
  const { site, problems, cluster, relayed } = member;
  const { registered, banned } = member.ofCluster;
  const { directory } = member.options;
  const mounts = await site.mounts();
  // The site may have deleted fs-xcat for other storage, which the recorded device must not replace.
  const isUnmanagedMount = !findResource(cluster.cib, filesystemId) && !relayed;
  // A removal leaves fs-xcat in the cluster.
  const peerMount = registered || mountAt(mounts, directory) ? undefined : findPeerMount(cluster, directory);
  if (peerMount) problems.add(peerMountProblem(directory, peerMount, cluster.node));
  else if (!registered || isBannedEverywhere(cluster.cib) || isUnmanagedMount)
    problems.add(...mountProblems(filesystem, directory, mounts));
  else if (banned.includes(cluster.node)) problems.add(secondMountProblem(directory, mounts));
  if (relayed) problems.add(...absentDeviceProblems(filesystem));
}

/**
 * Warns if the local xCAT of a node that the pair has been waiting for has more nodes than the shared data began with, or may have.
 * @throws Refusal if it has far more.
 */
export async function localNodesWarnings(member: Member): Promise<string[]> {
  const { options, site, cluster, ofCluster, ownRecord, interrupted } = member;
  const { origin } = member.storage;
  const isAwaited = !ownRecord && (!ofCluster.registered || ofCluster.banned.includes(cluster.node));
  if (origin?.nodes === undefined || !isAwaited || interrupted || options.giveUpOwnData) return [];
  const unused = "the local data stays on this node's disk, unused";
  const count = (await site.inventory())?.nodes;
  if (count === undefined)
    return [
      `the local xCAT does not answer, and may define more nodes than the data on ${options.directory} (${origin.nodes}): ${unused}`,
    ];
  const from = cluster.clusterNodes.includes(origin.node) ? origin.node : undefined;
  refuseProblems(joinDirectionProblem(count, origin.nodes, options.directory, from));
  if (count <= origin.nodes) return [];
  return [`the local xCAT defines ${count} nodes, the data on ${options.directory} only ${origin.nodes}: ${unused}`];
}

/** Returns what may be corrected after the set-up, and so does not stop it. `ofAddresses` is listed after the main address's findings. */
async function hostWarnings(
  host: Host,
  ofAddresses: readonly (Finding | undefined)[],
  hasExternalDns: boolean,
): Promise<(Finding | undefined)[]> {
  const { site, cluster, findings, address, storage } = host;
  const { ip } = address;
  return [
    ...findings,
    netmaskWarning(address, withoutVirtual(host)),
    bootAddressFinding(ip, valueIfKnown(await site.persistent()) ?? []),
    ...ofAddresses,
    ...(await bootMountFindings(site)),
    ...dependentNameFindings(valueIfKnown(await site.dependentNames()) ?? [], cluster, (await site.corosync()) ?? ''),
    hasExternalDns ? undefined : resolverFinding(ip, valueIfKnown(await site.resolverObstacle())),
    toolFinding(valueOrSkip(await site.tools()), optionalTools, false),
    selinuxFinding(valueIfKnown(await site.selinux())),
    storage.manifest ? undefined : keaDdnsFinding(valueIfKnown(await site.missingKeaDdns())),
    quorumDeviceFinding(valueIfKnown(await site.clusterUnits()) ?? []),
    exportsFinding(valueIfKnown(await site.exportsWithoutFsid()) ?? [], storage.type),
  ];
}

async function bootMountFindings(site: Site): Promise<Finding[]> {
  return (valueIfKnown(await site.competingMounts()) ?? []).map(bootMountFinding);
}

/** Determines the interface and prefix of the virtual address on this node. @throws Refusal. */
async function placeVip(site: Site, { ip, nic, netmask }: SetupOptions, cluster: Cluster | undefined) {
  const link = await site.link(nic);
  const held = valueOrSkip(await site.addresses());
  const isManaged = cluster !== undefined && nodeRunningGroup(cluster) === cluster.node;
  refuseProblems(
    interfaceStateProblem(link.nic, link.state) ?? vipPlacementProblem(ip, link.nic, netmask, held, isManaged),
  );
  return { address: resolveInterface(ip, link.text, netmask, held), held };
}

/** This node's addresses, without those that the cluster has started. */
function withoutVirtual({ held, cluster }: Host): NicAddress[] {
  const virtual = registeredAddresses(cluster.cib).map(({ ip }) => ip);
  return held.filter(({ ip }) => !virtual.includes(ip));
}

/** Of the further addresses, the set-up changes only those that it has registered itself, with a prefix. */
function idsWithNewPrefix({ cib }: Cluster, planned: readonly NicAddress[]): string[] {
  return registeredAddresses(cib)
    .filter(({ id, prefix }) => id === vip.name || (isAddressId(id) && prefix !== undefined))
    .filter(({ ip, prefix }) => planned.some((one) => one.ip === ip && one.prefix !== prefix))
    .map(({ id }) => id);
}

/** This node's first address in each network. The kernel's primary one may be a former address of the host that becomes virtual. */
function ownAddressesOf(held: readonly NicAddress[], virtual: readonly { readonly ip: string }[]): NodeAddress[] {
  const own = held.filter(({ ip, nic }) => nic !== 'lo' && isIPv4(ip) && !virtual.some((one) => one.ip === ip));
  const firstBeside = ({ nic, ip, prefix }: NicAddress) =>
    own.find((other) => other.nic === nic && other.prefix === prefix && sameNetwork(other.ip, ip, prefix));
  return own.filter((address) => firstBeside(address) === address).map(({ nic, ip, prefix }) => ({ nic, ip, prefix }));
}

/** @throws Refusal where the shared directory is missing or unusable; Failure `storage-*`. */
async function usableStorage(site: Site, directory: string, provided: ProvidedStorage | undefined) {
  const storage: StorageFacts = { ...requiredValue(await site.storage()), ...provided?.expected };
  refuseProblems(directoryFinding(directory, storage));
  const place = storage.real === directory ? undefined : directoryLocationProblem(storage.real);
  if (place) throw new Refusal([`${directory} leads to ${storage.real}, which ${place}`]);
  refuseProblems(accessFindings(directory, storage).find(isProblem));
  return storage;
}
