import { randomUUID } from 'node:crypto';
import { waitsForFencing } from '../cluster/change/early-fencing';
import { fencesOf } from '../cluster/configuration/fencing';
import { checkTemplates } from '../cluster/configuration/render';
import { network } from '../cluster/configuration/resources';
import { registeredParameters } from '../cluster/state/group';
import { resolveStorage } from '../cluster/state/storage';
import { provisionFor } from '../database/provisions';
import { sqliteReaderProblem } from '../database/sqlite-migration';
import type { HeldAddress } from '../host/network/addresses';
import { addressPlacement } from '../host/network/claim';
import { isIPv4, sameNetwork } from '../host/network/ip-address';
import type { AttachMode } from '../host/storage/attachment';
import { Deadline } from '../ocf/deadline';
import { messageOf } from '../ocf/failure';
import type { Log } from '../ocf/log';
import { findResource } from '../pacemaker/cib';
import { arbiterId, hasWatchdog } from '../pacemaker/fencing/devices';
import { requiredValue, valueIfKnown, valueOrSkip } from '../site/fact';
import { type Cluster, requiredCluster } from '../site/facts/cluster';
import { filesWithAddress } from '../site/facts/host';
import { clusterAddresses } from '../site/facts/host-addresses';
import { versionsHere } from '../site/facts/versions';
import { type Finding, findingText, isProblem } from '../site/finding';
import { Journal } from '../site/journal';
import type { SetupOptions } from '../site/options';
import { directoryLocationProblem } from '../site/options';
import { Refusal, XcatMissing } from '../site/refusal';
import {
  crashProblem,
  dataSetProblem,
  groupNode,
  linkProblem,
  maskWarning,
  nicProblem,
  nodeNamesProblem,
  notMountedProblem,
  vipPlacementProblem,
} from '../site/rules/admission';
import {
  accountWarnings,
  databaseProblem,
  disagreements,
  hostnameProblem,
  inheritOptions,
  joinProblems,
  nodesProblem,
  withoutRemovedNodes,
} from '../site/rules/agreement';
import { conflicts, nodeNamesFinding, quorumDeviceFinding, releaseFinding, unlistedNodes } from '../site/rules/cluster';
import { unsharedFindings } from '../site/rules/data';
import { unsafeRepairProblem } from '../site/rules/device';
import { keaDdnsFinding } from '../site/rules/dhcp';
import { selinuxFinding } from '../site/rules/host';
import { absentDeviceProblems, mountProblems } from '../site/rules/mounts';
import { resolverFinding } from '../site/rules/network-managers';
import { engineProblem, leftBehindProblem } from '../site/rules/own-xcat';
import { exportsFinding, namedVariantFinding } from '../site/rules/services';
import { accessFindings, directoryFinding, symlinkFinding } from '../site/rules/storage';
import { quorumFinding, startupFinding } from '../site/rules/takeover-obstacles';
import { bootAddressFinding } from '../site/rules/vip';
import { setupQuestions } from '../site/site';
import { OwnerLease } from '../steps/owner-lease';
import { isNewHost, type SetupContext } from '../steps/step';
import { virtualAddressesHere } from '../vip/state';
import { notInstalledReason } from '../xcat/installation';
import { configuredAttachments, standardPaths } from '../xcat/layout';
import type { OwnAddress } from '../xcat/manifest';
import { databasePassword } from './database-preflight';
import { type DrbdSetup, isMounted, nodesOf, resolveDrbd, storageAfterFormat } from './drbd';
import { placeExtraVips } from './extra-vips';
import { reviewFencing } from './fencing';
import { drbdFirst, fencingFirst, type Preliminary } from './preliminary';
import { relayedView } from './relay/active-node';
import { resolveExtras } from './shares-and-units';

const lookMs = 60_000;

type Site = ReturnType<typeof setupQuestions>;

/** Returns the findings that are only warnings. @throws Refusal with those that are problems. */
function refuseProblems(...findings: readonly (Finding | undefined)[]): Finding[] {
  const problems = findings.filter(isProblem);
  if (problems.length > 0) throw new Refusal(problems);
  return findings.filter((one) => one?.remedy !== undefined) as Finding[];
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
): Promise<SetupContext | Preliminary> {
  const { directory, database, ip, restore } = options;
  const relayed = await relayedView(options);
  const deadline = Deadline.in(lookMs);
  const site = setupQuestions(deadline, options);
  const problems: (Finding | string)[] = [];
  const add = (...found: readonly (Finding | string | undefined)[]) =>
    problems.push(...found.filter((one) => one !== undefined));
  const tried = async <T>(look: () => T | Promise<T>): Promise<T | undefined> => {
    try {
      return await look();
    } catch (error) {
      add(...(error instanceof Refusal ? error.problems : [messageOf(error)]));
      return undefined;
    }
  };
  const examined = await tried(() => examineCluster(site, options, deadline));
  const placed = await tried(() => placeVip(site, options));
  await tried(() => checkTemplates(options.templates, options.drbd !== undefined));
  const unfinished = earlier?.unfinished ? earlier : undefined;
  const drbd =
    examined && (await tried(() => resolveDrbd(options, examined.cluster, unfinished, deadline, relayed?.drbdFile)));
  const needsFencing = examined !== undefined && (await isStorageHeldBack(site, options, examined.cluster));
  const needsDrbd =
    options.drbd !== undefined && !(drbd && (drbd.needsFormat || isMounted(drbd.filesystem, directory)));
  const storage =
    relayed?.storage ??
    (needsFencing || needsDrbd ? undefined : await tried(() => usableStorage(site, directory, drbd)));
  const missing = await site.missingOfXcat();
  const installable = notInstalledReason() !== undefined;
  if (problems.length === 0 && installable) throw new XcatMissing(missing);
  // What this run installs itself is not a problem.
  if (!installable || options.xcatInstall === undefined) add(...missing);
  if (!examined || !placed || problems.length > 0) throw new Refusal(problems);
  if (!storage)
    return drbd ? drbdFirst(options, examined.cluster, drbd, earlier, log) : fencingFirst(options, examined.cluster);

  const { cluster, parameters } = examined;
  const { node, clusterNodes } = cluster;
  const { manifest, origin } = storage;
  const registered = parameters !== undefined;
  // A restore stops the group first.
  const activeOn = restore ? undefined : groupNode(cluster);
  const recorded = manifest ? storage.records.filter(({ set }) => set === manifest.set) : (restore?.records ?? []);
  const records = clusterNodes.flatMap((name) => recorded.filter((one) => one.node === name));
  const { hosts } = valueOrSkip(await site.names());
  const usesOwnTables = !manifest && !restore?.backup;
  const engine = usesOwnTables ? await site.ownEngine() : database;
  const moves = !manifest && engine === 'sqlite' && database !== 'sqlite';
  if (usesOwnTables && !moves) add(engineProblem(database, ip, await site.ownCfgloc(), { held: placed.held, hosts }));
  add(...(provisionFor(database)?.missing() ?? []), moves ? sqliteReaderProblem() : undefined);
  const password = moves
    ? await tried(() => databasePassword(database, options.databasePasswordFile, process.env))
    : undefined;
  const localSet = requiredValue(await site.ownSet());
  // The journal of a removal that was killed at its very end no longer describes this node.
  const former = localSet === undefined ? undefined : earlier;
  const isReplacing = registered && (former === undefined || isNewHost({ journal: former }));
  const departed = isReplacing
    ? storage.records.flatMap(({ node: name }) => (clusterNodes.includes(name) ? [] : name))
    : [];
  const living = records.map((record) =>
    withoutRemovedNodes(record, clusterNodes, departed.length > 0 ? node : undefined),
  );
  const settled = await tried(() =>
    inheritOptions(drbd ? withDrbd(options, drbd, clusterNodes) : options, living, hosts),
  );
  // An xcatd that is still starting does not answer; the versions then come from the node's record.
  const ownRecord = records.find((record) => record.node === node);
  const versions =
    problems.length > 0 ? undefined : await tried(() => versionsHere(database, deadline, ownRecord, records));
  if (!settled || !versions) throw new Refusal(problems);

  // The step "drbd" comes before a node is admitted to the data set.
  const isBegun = unfinished?.entries.some(({ step }) => step !== 'drbd') ?? false;
  const interrupted = isBegun ? earlier : undefined;
  // Only the first node, and later the active one, has the tables and the data that they name.
  const takesData = manifest ? activeOn === node : !interrupted?.isDone('data');
  const outside = takesData && !restore ? await site.outside() : { known: [] };
  const needed = (valueIfKnown(outside) ?? []).flatMap(({ path, found }) => (found === 'data' ? [path] : []));
  const extras = await resolveExtras(
    { options, cluster, manifest, realDirectory: storage.real, records, interrupted, needed },
    deadline,
  );
  // Once a data set exists, the step "shares" handles the site's own paths.
  const attachments = configuredAttachments(directory, standardPaths(database), manifest ? [] : extras.shares);
  const registeredNic = parameters?.['xcat-vip']?.nic;
  const registeredAttach = parameters?.['xcat-shareddata']?.attach as AttachMode | undefined;
  add(
    restore ? undefined : dataSetProblem(directory, manifest, cluster, localSet, valueOrSkip(await site.removing())),
    hostnameProblem(settled.hostname, ip, clusterNodes, hosts),
    ...disagreements(options, settled, placed.address.prefix, records),
    nodesProblem(node, settled.nodes, living),
  );
  if (registeredNic && (await site.link(registeredNic)).state === 'absent')
    add(nicProblem(registeredNic, placed.address.nic));
  if (settled.after && !manifest && storage.ownFileSystem && !activeOn)
    add(notMountedProblem(directory, settled.after));
  add(namedVariantFinding(valueIfKnown(await site.namedVariants()) ?? []));
  add(symlinkFinding(directory, storage, registeredAttach ?? settled.attach));
  if (drbd?.part === 'second' && !manifest)
    add(`${directory} holds no data set: run xcatha-setup remove on ${drbd.record.first}, then begin again`);
  if (settled.filesystem && !registered && !drbd)
    add(...mountProblems(settled.filesystem, directory, await site.mounts()));
  if (settled.filesystem && relayed && !drbd) add(...absentDeviceProblems(settled.filesystem));
  if (manifest) add(databaseProblem(options, manifest));
  if (manifest && localSet === undefined && !isBegun) {
    const attached = valueOrSkip(await site.paths()).flatMap(({ path, state }) => (state === 'attached' ? [path] : []));
    add(crashProblem(attached, directory, cluster));
  }
  const others = records.filter((record) => record.node !== node);
  const started = virtualAddressesHere().map((one) => one.ip);
  const { extraVips, findings: ofExtraVips } = await placeExtraVips(options.extraVips ?? [], {
    ...cluster,
    main: { ip, hostname: settled.hostname },
    records: others,
    own: placed.held.filter((one) => !started.includes(one.ip)),
    hosts,
    link: site.link,
  });
  add(...ofExtraVips.filter(isProblem));
  const hasRecord = others.length < records.length;
  // The record may belong to replaced hardware with the same name.
  const isNew = !hasRecord || (localSet === undefined && !isBegun);
  if (manifest && isNew) add(...joinProblems(options, manifest, versions, others));
  if (problems.length > 0) throw new Refusal(problems);
  // Until a management node has run on the shared data, it defines only the nodes that it had when it was copied.
  let unusedNodes: number | undefined;
  if (origin?.nodes !== undefined && !hasRecord && !isBegun && !registered && !options.giveUpOwnData) {
    unusedNodes = (await site.inventory())?.nodes ?? 0;
    const from = clusterNodes.includes(origin.node) ? origin.node : undefined;
    refuseProblems(leftBehindProblem(unusedNodes, origin.nodes, directory, from));
  }

  const mode = manifest ? 'join' : 'create';
  const set = manifest?.set ?? drbd?.record.set ?? restore?.set ?? randomUUID();
  const journal = unfinished ?? Journal.begin({ options, mode, node, set }, former);
  const { address } = placed;
  const ownAddresses = ownAddressesOf(placed.held, [address, ...extraVips]);
  const compared = {
    node,
    directory,
    origin,
    records,
    ownAddresses,
    accounts: valueOrSkip(await site.accounts()),
    ...settled,
  };
  const findings = [
    ...examined.findings,
    maskWarning(address, placed.held),
    // These may be corrected after the set-up, so they do not stop it.
    bootAddressFinding(ip, valueIfKnown(await site.persistent()) ?? []),
    ...ofExtraVips,
    ...extraVips.map((one) => bootAddressFinding(one.ip, filesWithAddress(one.ip))),
    resolverFinding(ip, valueIfKnown(await site.resolverObstacle())),
    selinuxFinding(valueIfKnown(await site.selinux())),
    manifest ? undefined : keaDdnsFinding(valueIfKnown(await site.missingKeaDdns())),
    quorumDeviceFinding(valueIfKnown(await site.clusterUnits()) ?? []),
    exportsFinding(valueIfKnown(await site.exportsWithoutFsid()) ?? [], storage.type),
    ...accountWarnings(compared),
  ];
  const inventory = manifest || restore ? undefined : await site.inventory();
  // Last, because without xcatd each table takes seconds to read.
  if (takesData && !restore && !manifest) {
    const unshared = { outside, hostFiles: await site.hostFiles(), hostCredentials: await site.hostCredentials() };
    findings.push(...unsharedFindings(unshared, { directory, database, shares: extras.shares }));
  }
  return {
    ...compared,
    ...extras,
    options,
    drbd,
    database,
    clusterNodes,
    clusterAddresses: clusterAddresses(cluster.cib),
    registered,
    registeredAttach,
    findsOwnNic: registered && registeredNic === undefined,
    activeOn,
    hasWatchdog: hasWatchdog(cluster.cib),
    addsLaterResources: examined.addsLaterResources || extraVips.some((one) => one.registeredAs === undefined),
    warnings: [
      ...findings.flatMap((one) => (one?.remedy ? [findingText(one)] : [])),
      ...examined.fencingWarnings,
      ...extras.warnings,
    ],
    address,
    extraVips,
    manifest,
    owner: storage.owner,
    fileSystem: storage.type,
    ownFileSystem: storage.ownFileSystem,
    attachments,
    versions,
    journal,
    mode: journal.mode,
    isNew,
    departed,
    unlisted: examined.unlisted,
    relayed,
    set: manifest?.set ?? journal.set,
    engine: engine === 'other' ? database : engine,
    databasePassword: password,
    unusedNodes,
    inventory,
    hold: new OwnerLease(directory, node, log),
  };
}

/** @throws Refusal; Failure where the cluster does not answer, has no fencing or no resource for --after, or --fence cannot be read. */
async function examineCluster(site: Site, options: SetupOptions, deadline: Deadline) {
  const answer = await site.cluster();
  // Check the release first, since the output of an old crm_mon cannot be parsed.
  const findings = refuseProblems(
    releaseFinding(valueIfKnown(await site.pacemakerRelease()), valueIfKnown(answer)?.situation.release),
  );
  const found = requiredCluster(answer);
  const corosync = (await site.corosync()) ?? '';
  const unlisted = registeredParameters(found.cib) ? unlistedNodes(found, corosync) : [];
  const cluster = { ...found, clusterNodes: found.clusterNodes.filter((name) => !unlisted.includes(name)) };
  const { cib } = cluster;
  const fences = fencesOf(options, hasWatchdog(cib));
  const parameters = registeredParameters(cib);
  refuseProblems(nodeNamesFinding(corosync));
  // On a registered pair these must not block the set-up, which may be repairing something else.
  const safety = [quorumFinding(cib, corosync), options.fencing ? startupFinding(cib) : undefined];
  if (!parameters)
    refuseProblems(...safety, ...conflicts(cib, options.database, options.nodes ?? cluster.clusterNodes));
  if (options.after !== undefined) resolveStorage(options.after, cib, parameters ? undefined : options.directory);
  refuseProblems(
    nodeNamesProblem(
      options,
      fences.map(({ node }) => node),
      cluster,
    ),
    unsafeRepairProblem(cib, groupNode(cluster)),
  );
  return {
    cluster,
    unlisted,
    parameters,
    findings: [...findings, ...safety],
    addsLaterResources: [network.name, ...(fences.length > 0 ? [arbiterId] : [])].some((id) => !findResource(cib, id)),
    fencingWarnings: await reviewFencing(cib, fences, { ...options, unlisted }, deadline),
  };
}

/** Determines the interface and prefix of the virtual address on this node. @throws Refusal. */
async function placeVip(site: Site, { ip, nic, netmask }: SetupOptions) {
  const link = await site.link(nic);
  const held = valueOrSkip(await site.addresses());
  refuseProblems(linkProblem(link.nic, link.state) ?? vipPlacementProblem(ip, link.nic, netmask, held));
  return { address: addressPlacement(ip, link.text, netmask, held), held };
}

/** This node's first address in each network. The kernel's primary one may be a former address of the host that becomes virtual. */
function ownAddressesOf(held: readonly HeldAddress[], virtual: readonly { readonly ip: string }[]): OwnAddress[] {
  const own = held.filter(({ ip, nic }) => nic !== 'lo' && isIPv4(ip) && !virtual.some((one) => one.ip === ip));
  const firstBeside = ({ nic, ip, prefix }: HeldAddress) =>
    own.find((other) => other.nic === nic && other.prefix === prefix && sameNetwork(other.ip, ip, prefix));
  return own.filter((address) => firstBeside(address) === address).map(({ nic, ip, prefix }) => ({ nic, ip, prefix }));
}

/** Adds the options that --drbd implies: its file system and its two nodes. */
function withDrbd(
  options: SetupOptions,
  { filesystem, record }: DrbdSetup,
  clusterNodes: readonly string[],
): SetupOptions {
  const { device, type: fstype, options: mountOptions } = filesystem;
  const nodes = clusterNodes.length > 2 && { nodes: nodesOf(record) };
  return { ...options, ...nodes, device, fstype, ...(mountOptions && { mountOptions }) };
}

/** Whether the resource of --after cannot mount the directory, because the cluster has no fencing yet. */
async function isStorageHeldBack(site: Site, { after }: SetupOptions, { cib }: Cluster): Promise<boolean> {
  if (after === undefined || !waitsForFencing(cib)) return false;
  return (
    valueIfKnown(await site.storage())?.ownFileSystem !== undefined ||
    valueIfKnown(await site.storage())?.kind === 'absent'
  );
}

/** @throws Refusal where the shared directory is missing or unusable; Failure `storage-*`. */
async function usableStorage(site: Site, directory: string, drbd: DrbdSetup | undefined) {
  const found = requiredValue(await site.storage());
  const storage = drbd?.needsFormat ? storageAfterFormat(drbd, found) : found;
  refuseProblems(directoryFinding(directory, storage));
  const place = storage.real === directory ? undefined : directoryLocationProblem(storage.real);
  if (place) throw new Refusal([`${directory} leads to ${storage.real}, which ${place}`]);
  refuseProblems(accessFindings(directory, storage).find(isProblem));
  return storage;
}
