import { isNewHost } from '../../changes/runner/membership';
import { refuseProblems } from '../../changes/runner/refusal';
import { filesystemId } from '../../cluster/configuration/model';
import { vip } from '../../cluster/configuration/resources';
import type { FileSystemRequest } from '../../cluster/configuration/storage';
import { registeredAddresses } from '../../cluster/state/colocated';
import { withClusterSettings } from '../../cluster/state/current-record';
import { isBannedEverywhere } from '../../cluster/state/group';
import { findPeerMount } from '../../cluster/state/storage';
import { examineExtraVips } from '../../features/extra-vips/preflight';
import { storageFeature } from '../../features/features';
import { resolveSharesAndUnits } from '../../features/shares/preflight';
import { renameHost } from '../../host/names/hosts-file';
import { mountAt } from '../../host/storage/mounts';
import { requiredValue, valueIfKnown, valueOrSkip } from '../../inspection/fact';
import { localVersions } from '../../inspection/facts/versions';
import { engineProblem, joinDirectionProblem } from '../../inspection/rules/local-xcat';
import {
  absentDeviceProblems,
  mountProblems,
  peerMountProblem,
  secondMountProblem,
  unmanagedDiskProblem,
} from '../../inspection/rules/mounts';
import { netmaskChangeProblem } from '../../inspection/rules/netmask';
import {
  databaseProblem,
  hostnameProblem,
  joinProblems,
  nodeListProblem,
  withoutRemovedNodes,
} from '../../inspection/rules/node-mismatches';
import {
  dataSetMismatch,
  nodeRunningGroup,
  notMountedProblem,
  notSetUpProblem,
} from '../../inspection/rules/prerequisites';
import { bindConflictFinding } from '../../inspection/rules/services';
import { symlinkFinding } from '../../inspection/rules/storage';
import type { Journal } from '../../journal/journal';
import type { ResolvedOptions } from '../../options';
import { findResource } from '../../pacemaker/cib';
import { knownHosts, readDescriptions } from '../../readiness/description';
import type { NodeRecord } from '../../xcat/records/node-record';
import { databasePassword } from './database-preflight';
import { type Host, withoutVirtual } from './host-preflight';
import { brokenGroupElsewhereProblem } from './regroup';
import { optionMismatches, resolveOptions } from './resolve-options';

/** The result of the second phase: this node's place in the data set. */
export interface Member extends Host {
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

/** What the checks have determined about a node that may be set up. */
export type Admission = Awaited<ReturnType<typeof admit>>;

/** Checks that this node can create the data set, or join it. @throws Refusal. */
export async function admit(host: Host) {
  const { options, site, deadline, problems } = host;
  const { directory, database } = options;
  const { cluster, storage, provided } = host;
  const { manifest } = storage;
  refuseProblems(brokenGroupElsewhereProblem(cluster, directory));
  const member = withMembership(host, requiredValue(await site.ownSet()));
  const { records, interrupted } = member;
  const former = options.former ?? member.ownRecord?.former;
  const hosts = await plannedHostsFile(host, former);

  const engines = await examineDatabase(host, hosts);
  const resolved = await problems.attempt(() => resolveOptions(provided?.options ?? options, member.living, hosts));
  const otherNodes = member.others.map((record) => record.node);
  const otherHosts = knownHosts(otherNodes, await readDescriptions(deadline), records);
  const expected = (otherHosts.find((other) => other.databaseVersion) ?? member.ownRecord)?.databaseVersion;
  // An xcatd that is still starting does not answer; the versions then come from the node's record.
  const versions = problems.any
    ? undefined
    : await problems.attempt(() => localVersions(database, deadline, expected, member.ownRecord));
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
  problems.add(...further.problems);
  if (manifest && member.isNew) problems.add(...joinProblems(options, manifest, versions, otherHosts));
  if (problems.any) throw problems.refusal();
  const ofLocalNodes = await localNodesWarnings(member);
  return { member, otherHosts, former, engines, resolved, versions, outside, extras, further, ofLocalNodes };
}

/** Returns the text of /etc/hosts as the step "hosts-entry" will leave it after a change of the virtual address. */
async function plannedHostsFile({ options, site }: Host, former: NodeRecord['former']): Promise<string> {
  const { hosts } = valueOrSkip(await site.names());
  if (!former) return hosts;
  return renameHost(hosts, former, { ip: options.ip, hostname: options.hostname ?? former.hostname });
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
  else if (banned.includes(cluster.node)) problems.add(secondMountProblem(directory, mounts, filesystem.device));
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
