import { randomUUID } from 'node:crypto';
import { requireSymmetry } from '../cluster/change/register';
import { type FenceRequest, fencesOf } from '../cluster/configuration/fencing';
import { groupId } from '../cluster/configuration/model';
import { checkTemplates } from '../cluster/configuration/render';
import { network } from '../cluster/configuration/resources';
import { inShell } from '../cluster/configuration/shell';
import { registeredParameters } from '../cluster/state/group';
import { clusterSituation } from '../cluster/state/situation';
import { resolveStorage } from '../cluster/state/storage';
import { missingReader } from '../database/moving';
import { provisionFor } from '../database/provisions';
import { localAccounts } from '../host/accounts';
import { queryCib, thisNode } from '../host/cluster/access';
import { type Cib, clusterNodes, clusterProperty, findResource, isBarred, primitives } from '../host/cluster/cib';
import { corosyncConf, requireNodeNames } from '../host/corosync';
import { arbiterId, everyNode } from '../host/fencing/devices';
import { readLocalFile } from '../host/files/localfile';
import { readHosts } from '../host/names/hosts-file';
import { type HeldAddress, heldAddresses } from '../host/network/addresses';
import { placeFor } from '../host/network/claim';
import { kernelNic, linkState, splitAlias } from '../host/network/interfaces';
import { hostPartProblem, isIPv4, prefixLength, sameNetwork } from '../host/network/ipaddress';
import { type AttachMode, type Attachment, attachmentState } from '../host/storage/attachment';
import { readMounts } from '../host/storage/mounts';
import { Deadline } from '../ocf/deadline';
import { messageOf } from '../ocf/failure';
import type { Log } from '../ocf/log';
import { installedRelease } from '../site/facts/cluster';
import { versionsHere } from '../site/facts/versions';
import { Journal } from '../site/journal';
import { knownProgress } from '../site/removal-progress';
import {
  databaseProblem,
  disagreements,
  hostnameProblem,
  joinProblems,
  nodesProblem,
  settle,
  withoutLost,
} from '../site/rules/agreement';
import { quorumObstacle, startupObstacle } from '../site/rules/readiness';
import { releaseFinding } from '../site/rules/release';
import { unsafeRepairProblem } from '../site/rules/tagged-device';
import { attachmentsOf, standardPaths } from '../xcat/data/layout';
import { localSet, type Manifest } from '../xcat/data/manifest';
import { missingOfXcat, notInstalled } from '../xcat/installation';
import { reviewFencing } from './fencing';
import { Hold } from './hold';
import type { SetupOptions } from './options';
import { databasePassword, engineHere, engineProblem, inventoryHere, leftBehindProblem } from './ownxcat';
import { Refusal, XcatMissing } from './refusal';
import { mountProblems, sharedFacts } from './shareddirectory';
import type { SetupContext } from './step';

const lookMs = 60_000;

/**
 * Looks at the node, the cluster and the shared directory, changing nothing, and completes the options.
 * @throws XcatMissing where that is the only problem; Refusal with every problem found. What depends on a refused part is not looked at.
 */
export async function lookAround(options: SetupOptions, earlier: Journal | undefined, log: Log): Promise<SetupContext> {
  const { directory, database, ip } = options;
  const deadline = Deadline.in(lookMs);
  const problems: string[] = [];
  const tried = async <T>(look: () => T | Promise<T>): Promise<T | undefined> => {
    try {
      return await look();
    } catch (error) {
      problems.push(...(error instanceof Refusal ? error.problems : [messageOf(error)]));
      return undefined;
    }
  };
  const cluster = await tried(() => lookAtCluster(options, deadline));
  const placed = await tried(() => placeVip(options, deadline));
  await tried(() => checkTemplates(options.templates));
  const shared = await tried(() => sharedFacts(directory, cluster?.clusterNodes ?? [], deadline));
  const missing = missingOfXcat(directory);
  const installable = notInstalled() !== undefined;
  if (problems.length === 0 && installable) throw new XcatMissing(missing);
  // What this run installs itself is not a problem.
  if (!installable || options.xcatInstall === undefined) problems.push(...missing);
  if (!cluster || !placed || !shared || problems.length > 0) throw new Refusal(problems);

  const { node, clusterNodes, registered } = cluster;
  const { manifest, records } = shared;
  const engine = manifest ? database : engineHere();
  const moves = !manifest && engine === 'sqlite' && database !== 'sqlite';
  const add = (...found: readonly (string | undefined)[]) => problems.push(...found.filter((one) => one !== undefined));
  if (!manifest && !moves) add(engineProblem(database, ip, await heldAddresses(deadline)));
  add(...(provisionFor(database)?.missing() ?? []), moves ? missingReader() : undefined);
  const password = moves
    ? await tried(() => databasePassword(database, options.databasePasswordFile, process.env))
    : undefined;
  const living = records.map((record) => withoutLost(record, clusterNodes));
  const own = records.find((record) => record.node === node);
  const settled = await tried(() => settle(options, living));
  const versions = problems.length > 0 ? undefined : await tried(() => versionsHere(database, deadline, own));
  if (!settled || !versions) throw new Refusal(problems);
  const attachments = attachmentsOf(directory, standardPaths(database));
  const isBegun = earlier?.unfinished ?? false;
  add(
    setProblem(directory, manifest, cluster),
    hostnameProblem(settled.hostname, ip, clusterNodes, readHosts()),
    ...disagreements(options, settled, placed.address.prefix, records),
    nodesProblem(node, settled.nodes, living),
    await nicProblem(cluster.registeredNic, placed.address.nic, deadline),
    settled.after && !manifest && shared.ownFileSystem && cluster.activeOn === undefined
      ? `${directory} is not mounted here, and ${settled.after} is to mount it: move that resource to this node first (${inShell(`crm resource move ${settled.after} force`)}, and when it has arrived ${inShell(`crm resource clear ${settled.after}`)})`
      : undefined,
    shared.realDirectory !== directory && (cluster.registeredAttach ?? settled.attach) === 'bind'
      ? `${directory} is a symbolic link to ${shared.realDirectory}, and the kernel does not know a mount by it: give -p ${shared.realDirectory}, on all nodes`
      : undefined,
    ...(settled.filesystem && !registered ? mountProblems(settled.filesystem, directory, readMounts()) : []),
  );
  if (manifest) add(databaseProblem(options, manifest));
  if (manifest && localSet() === undefined && !isBegun) add(crashProblem(attachments, directory, cluster));
  // A record may be that of former hardware of the same name.
  const isNew = !own || (localSet() === undefined && !isBegun);
  const others = records.filter((record) => record.node !== node);
  if (manifest && isNew) add(...joinProblems(options, manifest, versions, others));
  if (problems.length > 0) throw new Refusal(problems);
  const { origin } = shared;
  // What there was when the data was taken is all that there is, until a management node has worked on it.
  let unusedNodes: number | undefined;
  if (origin?.nodes !== undefined && !own && !isBegun && !registered && !options.giveUpOwnData) {
    unusedNodes = (await inventoryHere(engineHere(), deadline))?.nodes ?? 0;
    const from = clusterNodes.includes(origin.node) ? origin.node : undefined;
    const problem = leftBehindProblem(unusedNodes, origin.nodes, directory, from);
    if (problem) throw new Refusal([problem]);
  }

  const mode = manifest ? 'join' : 'create';
  // That of a removal that was killed in its last moment says nothing of this node any more.
  const former = localSet() === undefined ? undefined : earlier;
  const journal =
    earlier && isBegun ? earlier : Journal.begin({ options, mode, node, set: manifest?.set ?? randomUUID() }, former);
  return {
    ...cluster,
    ...placed,
    ...shared,
    ...settled,
    options,
    directory,
    database,
    attachments,
    versions,
    journal,
    mode: journal.mode,
    isNew,
    set: manifest?.set ?? journal.set,
    engine: engine === 'other' ? database : engine,
    databasePassword: password,
    unusedNodes,
    inventory: manifest ? undefined : await inventoryHere(engine, deadline),
    accounts: localAccounts(),
    hold: new Hold(directory, node, log),
  };
}

/**
 * Why a node cannot join that was the management node without having been set up, such as one with a new disk under an old name:
 * its present state would be recorded as its state before the set-up.
 */
function crashProblem(
  attachments: readonly Attachment[],
  directory: string,
  { node, activeOn }: Pick<SetupContext, 'node' | 'activeOn'>,
): string | undefined {
  const attached = attachments.filter((attachment) => attachmentState(attachment) === 'attached');
  if (attached.length === 0) return undefined;
  if (activeOn === node) {
    return 'the management node runs on this very node, which is not set up: move it to another one first, then set this one up';
  }
  const paths = attached.map(({ path }) => path).join(', ');
  return `${paths} still lead to ${directory}, left by a crash: clean that first: systemctl restart xcatha-tidy`;
}

/** Why this node and the shared directory do not belong together. A node that belongs to another set does not make a new one. */
function setProblem(
  directory: string,
  manifest: Manifest | undefined,
  { node, activeOn, registered }: Pick<SetupContext, 'node' | 'activeOn' | 'registered'>,
): string | undefined {
  const own = localSet();
  if (!manifest && activeOn !== undefined && activeOn !== node) {
    // A disk that two nodes have mounted is destroyed.
    const move = inShell(`crm resource move ${groupId} force`);
    return `${directory} holds no data set here, and the management node runs on ${activeOn}: where the cluster mounts it, run this there, or move the management node here first (${move}), and never mount it by hand; else mount it`;
  }
  if (own !== undefined && knownProgress(own)) {
    return 'a removal on this node was interrupted: run xcatha-setup remove again first (if the management node runs elsewhere now, move it here before)';
  }
  const advice = `check that ${directory} is the right directory, and mounted`;
  if (own !== undefined && own !== manifest?.set) {
    const there = manifest ? `holds data set ${manifest.set}` : 'holds none';
    const replaced = manifest
      ? '; if that one has replaced it, xcatha-setup remove first'
      : `; if the data was moved or restored here, .xcatha belongs to it (cp -a OLD/. ${directory}/); to take it elsewhere, take the set-up back first: xcatha-setup remove`;
    return `this node was set up for data set ${own}, ${directory} ${there}: ${advice}${replaced}`;
  }
  if (manifest || !registered) return undefined;
  return `the cluster has the group g-xcat already, but ${directory} holds no data set: ${advice}`;
}

/** The resource that starts first: where it is, the management node runs or is being started. */
const firstResource = 'xcat-vip';

/** Why the address cannot come up here: the group names an interface, and the same one for all nodes. */
async function nicProblem(
  registered: string | undefined,
  own: string,
  deadline: Deadline,
): Promise<string | undefined> {
  if (registered === undefined || linkState(splitAlias(await kernelNic(registered, deadline)).nic) !== 'absent') {
    return undefined;
  }
  const name = splitAlias(registered).nic;
  const remove = inShell('crm resource param xcat-vip delete nic');
  return `the group has nic=${registered}, and this node has no such interface: call ${own} that too (ip link property add dev ${own} altname ${name}, for good with AlternativeName=${name} in its .link file), or have each node find its own (${remove}, which restarts the management node)`;
}

/**
 * Looks at the cluster. @throws Failure when this node is in none, its nodes have no names, it has no fencing, or has not
 * the resource to follow, or a device of --fence cannot be read; Refusal when the options name other nodes than it has.
 */
async function lookAtCluster(options: SetupOptions, deadline: Deadline) {
  const access = { deadline };
  const fences = fencesOf(options);
  const cib = await queryCib(access);
  const release = releaseFinding(await installedRelease(deadline), clusterProperty(cib, 'dc-version'));
  if (release?.isRefused) throw new Refusal([`${release.text}: ${release.advice}`]);
  requireNodeNames(readLocalFile(corosyncConf) ?? '');
  requireSymmetry(cib);
  const registered = registeredParameters(cib);
  if (!registered) {
    const corosync = readLocalFile(corosyncConf) ?? '';
    const obstacle = quorumObstacle(cib, corosync) ?? (options.fencing ? startupObstacle(cib) : undefined);
    if (obstacle) throw new Refusal([`${obstacle.text}: ${inShell(obstacle.advice)}`]);
    const rival = rivalProblem(cib, options.database ?? engineHere(), options.nodes ?? clusterNodes(cib));
    if (rival) throw new Refusal([rival]);
  }
  if (options.after !== undefined) resolveStorage(options.after, cib, registered ? undefined : options.directory);
  const node = await thisNode(access);
  const problem = nodeNamesProblem(options, fences, cib, node);
  if (problem !== undefined) throw new Refusal([problem]);
  const { resources } = await clusterSituation(access);
  const activeOn = resources.find(({ id }) => id === firstResource)?.nodes[0];
  const unsafe = unsafeRepairProblem(cib, activeOn);
  if (unsafe) throw new Refusal([unsafe]);
  return {
    node,
    clusterNodes: clusterNodes(cib),
    releaseWarning: release && `${release.text}: ${release.advice}`,
    addsLaterResources: [network.name, ...(fences.length > 0 ? [arbiterId] : [])].some((id) => !findResource(cib, id)),
    fencingWarnings: await reviewFencing(cib, fences, options, deadline),
    registered: registered !== undefined,
    registeredNic: registered?.[firstResource]?.nic,
    registeredAttach: registered?.['xcat-shareddata']?.attach as AttachMode | undefined,
    activeOn,
  };
}

/** What resources that run the database are called, by systemd's units or by the agents that come with the cluster. */
const databaseTypes = {
  sqlite: [],
  other: [],
  mariadb: ['mariadb', 'mysql', 'mysqld', 'galera'],
  postgresql: ['postgresql', 'pgsql', 'pgsqlms'],
} as const;

/**
 * Other resources that run xCAT or its database, as xCAT's own recipes for Pacemaker have them: the cluster would start these services again
 * while their data is copied, and later beside the management node.
 */
function rivalProblem(cib: Cib, database: keyof typeof databaseTypes, nodes: readonly string[]): string | undefined {
  const types: readonly string[] = ['xcatd', ...databaseTypes[database]];
  const rival = primitives(cib).find(
    (resource) =>
      types.includes((resource.attributes.type ?? '').replace(/@.*/, '')) &&
      nodes.some((node) => !isBarred(cib, resource, node)),
  );
  if (rival === undefined) return undefined;
  const { id, type } = rival.attributes;
  const advice = `stop it (${inShell(`crm resource stop ${id}`)}), delete it, and start the service by systemctl`;
  return `the cluster runs ${type} already, as its resource ${id}, and would start it again while its data is copied: ${advice}`;
}

/** Why --nodes, --prefer and --fence do not fit the nodes of the cluster. */
function nodeNamesProblem(
  { nodes, prefer }: SetupOptions,
  fences: readonly FenceRequest[],
  cib: Cib,
  node: string,
): string | undefined {
  const all = clusterNodes(cib);
  const given = `--nodes ${nodes?.join(',')}`;
  const unknown = nodes?.filter((name) => !all.includes(name)) ?? [];
  if (unknown.length > 0) return `${given}: the cluster has no node ${unknown.join(', ')}, it has ${all.join(', ')}`;
  if (nodes && !nodes.includes(node)) {
    return `${given} leaves out this very node, ${node}: add it, or run this on the others only`;
  }
  const able = nodes ?? all;
  if (prefer !== undefined && !able.includes(prefer)) {
    return `--prefer ${prefer}: no node of that name can become the management node, it has ${able.join(', ')}`;
  }
  const fenced = fences.map((fence) => fence.node);
  const stranger = fenced.find((name) => name !== everyNode && !all.includes(name));
  return stranger && `--fence ${stranger}: the cluster has no node ${stranger}, it has ${all.join(', ')}`;
}

/** Finds the virtual address its place on this node, beside the addresses that stay with it. @throws Refusal when there is none. */
async function placeVip({ ip, nic: wanted, netmask }: SetupOptions, deadline: Deadline) {
  const nicText = await kernelNic(wanted, deadline);
  const { nic } = splitAlias(nicText);
  const link = linkState(nic);
  if (link === 'absent') throw new Refusal([`there is no interface ${nic} on this node: give another --nic`]);
  if (link === 'down') throw new Refusal([`interface ${nic} has no link: bring it up, or give another --nic`]);
  const held = await heldAddresses(deadline);
  const problem = placeProblem(ip, nic, netmask, held);
  if (problem) throw new Refusal([problem]);
  const address = placeFor(ip, nicText, netmask, held);
  const ownAddresses = held
    .filter((other) => other.ip !== ip && other.nic !== 'lo' && !other.secondary && isIPv4(other.ip))
    .map((other) => ({ nic: other.nic, ip: other.ip, prefix: other.prefix }));
  return { address, maskDoubt: maskDoubt(address, held), ownAddresses };
}

/** The prefix of an address that makes no route: a usual thing for one that moves. */
const hostPrefix = 32;

/** Any mask other than the network's adds an unwanted route. */
export function maskDoubt({ ip, nic, prefix }: HeldAddress, held: readonly HeldAddress[]): string | undefined {
  const network = held.find((other) => other.nic === nic && other.ip !== ip && sameNetwork(other.ip, ip, other.prefix));
  if (network === undefined || prefix === hostPrefix || prefix === network.prefix) return undefined;
  return `--netmask /${prefix}: ${nic} has ${network.ip}/${network.prefix}, so the kernel gets a second route to a part of the same hosts; leave --netmask out unless that is meant`;
}

/** Why the virtual address cannot be put on an interface, given the addresses that this node holds. */
export function placeProblem(
  ip: string,
  nic: string,
  netmask: string | undefined,
  held: readonly HeldAddress[],
): string | undefined {
  const asked = netmask === undefined ? undefined : prefixLength(netmask);
  const reach = asked === undefined || asked === hostPrefix ? 0 : asked;
  const others = held.filter((other) => other.nic === nic && other.ip !== ip);
  const network = others.find((other) => sameNetwork(other.ip, ip, Math.max(other.prefix, reach)));
  const there = held.find((other) => other.ip === ip);
  if (there && !network && there.nic === nic) {
    return `${ip} is this node's only address in its network: the node needs an address of its own, and --vip another one`;
  }
  if (!network) {
    const has = others.map((other) => `${other.ip}/${other.prefix}`).join(', ') || 'no other address';
    const wanted = asked === undefined ? ip : `${ip}/${asked}`;
    return `${wanted} is outside every network of ${nic} (it has ${has}): check --vip, --nic and --netmask`;
  }
  const prefix = asked ?? network.prefix;
  const unusable = hostPartProblem(ip, prefix);
  if (unusable) return `${unusable}: give another --vip`;
  if (!there || (there.nic === nic && there.prefix === prefix)) return undefined;
  return `this node has ${ip}/${there.prefix} on ${there.nic} already, not /${prefix} on ${nic}: give what it has; to change it, take the set-up back first (xcatha-setup remove), or, where there is none, take it away there`;
}
