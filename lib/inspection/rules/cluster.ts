import { tuningProperties } from '../../cluster/configuration/model';
import { optInProblem, registeredParameters } from '../../cluster/state/group';
import {
  type Finding,
  listText,
  mergeFindings,
  ok,
  problem,
  summaryOf,
  toMessage,
  warning,
} from '../../findings/finding';
import { onlyIfNodeGone, remedy } from '../../findings/remedy';
import { addressesOfName } from '../../host/names/name-service';
import { findVipInNetwork } from '../../host/network/virtual-address';
import { startClusterAdvice } from '../../pacemaker/access';
import { type Cib, clusterProperty, isBannedFrom, primitives } from '../../pacemaker/cib';
import { corosyncNodes, missingNodeNames, ringAddresses } from '../../pacemaker/corosync';
import type { DeadLink } from '../../pacemaker/corosync-links';
import { isSameNode } from '../../pacemaker/fencing/devices';
import { isReleaseBefore, releaseNumber } from '../../pacemaker/release';
import { type Check, check } from '../check';
import { NotApplicable, valueIfKnown, valueOrSkip } from '../fact';
import type { Cluster } from '../facts/cluster';
import { crmHandlers } from '../facts/replication';
import { allVirtualAddresses } from '../facts/settings';
import { probeFinding } from '../placement/placement-causes';
import { managedStorageFinding } from '../placement/unmanaged';
import { clusterOrSkip, settingsOrSkip } from '../preconditions';
import { quorumFinding } from './node-loss';
import { nodeFinding, obstaclesForCheck, shutdownLockFinding } from './takeover-obstacles';
import { groupStartObstacles } from './unfinished-setup';

/** Corosync and Pacemaker. */
export const clusterChecks: readonly Check[] = [
  check('cluster-running', 'the cluster answers on this node', ({ cluster, localSet }) => {
    const judged = localSet === undefined ? warning : problem;
    if (!('known' in cluster)) return judged(summaryOf(toMessage(cluster.failure ?? cluster.why)), startClusterAdvice);
    if (!cluster.known) return judged('no cluster software here', 'install corosync, pacemaker and crmsh or pcs');
    const { node, situation } = cluster.known;
    return ok(`Pacemaker ${situation.release ?? ''}, this node is ${node}`);
  }),
  // This runs even without an answer from the cluster: before Pacemaker 2.0.3, crm_mon has no output that xcatha can read.
  check('cluster-release', 'Pacemaker is 2.1.0 or later', (facts) => {
    const here = valueOrSkip(facts.pacemakerRelease);
    const cluster = valueIfKnown(facts.cluster);
    const ofDc = cluster?.situation.release;
    const found = pacemakerReleaseFinding(here, ofDc);
    // A first set-up refuses even a release of which a running pair is only warned.
    const isSetUp = cluster ? registeredParameters(cluster.cib) !== undefined : facts.localSet !== undefined;
    if (found) return isSetUp ? found : { ...found, severity: 'problem' };
    if (here === undefined && ofDc === undefined) throw new NotApplicable('this node has no Pacemaker');
    return ok(`Pacemaker ${here ?? ofDc}`);
  }),
  check('cluster-at-boot', 'the cluster starts at boot', (facts) => {
    clusterOrSkip(facts);
    const units = valueOrSkip(facts.clusterUnits);
    const missing = units.flatMap(({ unit, enabled }) => (enabled ? [] : [unit]));
    if (missing.length === 0) return ok(`enabled: ${units.map(({ unit }) => unit).join(', ')}`);
    return warning(
      { evidence: `not enabled: ${listText(missing)}`, effect: 'a fenced node would not rejoin the cluster' },
      remedy`unless that is intended, run ${{ command: `systemctl enable ${missing.join(' ')}` }}`,
    );
  }),
  check('cluster-addresses', "this host's own addresses in the cluster are static", (facts) => {
    clusterOrSkip(facts);
    const { hosts } = valueOrSkip(facts.names);
    const rings = ringAddresses(facts.corosync ?? '').flatMap((ring) => [ring, ...addressesOfName(hosts, ring)]);
    const virtual = facts.settings ? allVirtualAddresses(facts.settings) : [];
    const leased = valueOrSkip(facts.addresses).filter(
      (own) => own.isLeased && (rings.includes(own.ip) || findVipInNetwork(own, virtual)),
    );
    if (leased.length === 0) return ok('none is a DHCP lease');
    return warning(
      {
        evidence: `leased by DHCP: ${listText(leased.map(({ ip, nic }) => `${ip} on ${nic}`))}`,
        effect: "after a power outage the cluster would wait for the address, and xCAT's DHCP server for the cluster",
      },
      'make it a static address in the network configuration of this host',
    );
  }),
  check('cluster-node-names', 'each node has a name in corosync.conf', (facts) => {
    const { clusterNodes } = clusterOrSkip(facts);
    if (facts.corosync === undefined) throw new NotApplicable('there is no corosync.conf on this node');
    return nodeNamesFinding(facts.corosync) ?? ok(`nodelist: ${clusterNodes.join(', ')}`);
  }),
  check('cluster-links', 'corosync reaches the online nodes on all of its links', (facts) =>
    mergeFindings(ok('no link is down'), ...valueOrSkip(facts.deadLinks).map(deadLinkFinding)),
  ),
  check('cluster-nodes', 'all nodes are online, and may run resources', (facts) => {
    const { cib, situation, clusterNodes } = clusterOrSkip(facts);
    const unlisted = unlistedNodes({ situation }, facts.corosync ?? '');
    const statusOf = (name: string) => situation.nodes.find((one) => one.name === name);
    const stateOf = (name: string) =>
      unlisted.includes(name) ? notInCorosyncFinding(name) : nodeFinding(name, statusOf(name));
    return mergeFindings(
      ...clusterNodes.map((name) => stateOf(name) ?? probeFinding(cib, name) ?? ok(name)),
      ...(unlisted.length > 0 ? [] : obstaclesForCheck('cluster-nodes', facts)),
    );
  }),
  check(
    'cluster-survivor',
    'one node keeps quorum when the other is lost',
    (facts) =>
      obstaclesForCheck('cluster-survivor', facts)[0] ??
      quorumFinding(clusterOrSkip(facts).cib, facts.corosync ?? '', crmHandlers(clusterOrSkip(facts).replications)) ??
      quorumDeviceFinding(valueOrSkip(facts.clusterUnits)) ??
      ok(facts.forecast?.loss?.votes ? 'by votequorum and corosync.conf' : 'by corosync.conf'),
  ),
  check('cluster-in-charge', 'the cluster has quorum, and may start and move the group', (facts) => {
    const cluster = clusterOrSkip(facts);
    const well = ok('quorate, and nothing is stopped or unmanaged');
    const obstacles = groupStartObstacles(cluster, facts);
    return mergeFindings(well, ...obstacles, managedStorageFinding(cluster), shutdownLockFinding(cluster.cib));
  }),
  check('cluster-conflicts', 'no cluster property or resource keeps the group from being registered', (facts) => {
    const { cib, clusterNodes } = clusterOrSkip(facts);
    if (registeredParameters(cib)) return ok('it is registered');
    return mergeFindings(
      ok('none'),
      ...cibConflicts(cib, facts.settings?.database ?? valueIfKnown(facts.cfgloc)?.engine ?? 'other', clusterNodes),
    );
  }),
  check('cluster-tuning', 'optional cluster properties for a fast takeover', (facts) => {
    const { cib } = clusterOrSkip(facts);
    settingsOrSkip(facts);
    const names = Object.keys(tuningProperties);
    // Pacemaker 3.0.2 has renamed stonith-max-attempts.
    const isSet = (name: string) =>
      clusterProperty(cib, name) ?? clusterProperty(cib, name.replace('stonith-', 'fencing-'));
    const unset = names.filter((name) => !isSet(name));
    if (unset.length === 0) return ok(names.join(', '));
    return ok(
      `not set: ${listText(unset)}`,
      'recommended: run xcatha-setup again with --tune-cluster; by default Pacemaker pauses fencing after 10 failed attempts, and a takeover is slower on a busy node',
    );
  }),
];

export function nodeNamesFinding(corosync: string): Finding | undefined {
  const missing = missingNodeNames(corosync);
  return missing && { severity: 'problem', ...missing };
}

export function quorumDeviceFinding(units: readonly { unit: string; running: boolean }[]): Finding | undefined {
  const dead = units.find(({ unit, running }) => unit !== 'pacemaker' && !running)?.unit;
  if (dead === undefined) return undefined;
  const evidence = `${dead} does not run, so the quorum device has no vote`;
  const effect = 'without it, losing a node may lose quorum';
  return problem({ evidence, effect }, { command: `systemctl start ${dead}` });
}

/** The resource types that run each database: systemd unit names and standard resource agents. */
const databaseTypes = {
  sqlite: [],
  other: [],
  mariadb: ['mariadb', 'mysql', 'mysqld', 'galera'],
  postgresql: ['postgresql', 'pgsql', 'pgsqlms'],
} as const;

/**
 * What keeps the group from being registered: an opt-in cluster, or a resource that runs xCAT or its database, as in xCAT's own recipes
 * for Pacemaker. The cluster would restart that service while its data is copied, and later beside the management node.
 */
export function cibConflicts(cib: Cib, database: keyof typeof databaseTypes, nodes: readonly string[]): Finding[] {
  const optIn = optInProblem(cib);
  if (optIn) return [{ severity: 'problem', ...optIn }];
  const types: readonly string[] = ['xcatd', ...databaseTypes[database]];
  return primitives(cib)
    .filter((resource) => nodes.some((node) => !isBannedFrom(cib, resource, node)))
    .filter(({ attributes: { type = '' } }) => types.includes(type.replace(/(@.*|-\d[\d.]*)?(\.service)?$/, '')))
    .map(({ attributes: { id = '', type } }) =>
      problem(
        `the cluster runs ${type} already, as its resource ${id}, and would start it again while its data is copied`,
        remedy`stop it: ${{ stop: id }}; then delete it, and start the service with systemctl`,
      ),
    );
}

/** The first release with each feature that the agents rely on, oldest first. */
const features = [
  {
    since: '2.0.5',
    severity: 'problem',
    effect: 'it treats a "degraded" result (190) as a failure, and would restart or move a working management node',
  },
  {
    since: '2.1.0',
    severity: 'warning',
    effect:
      'it has no reload-agent action, so changing a reloadable parameter restarts the resource and all after it, and its crm_simulate cannot tell whether a node would take over',
  },
] as const;

/**
 * Judges the release on this node and that of the Designated Controller, which differ while a cluster is upgraded: the oldest node is
 * elected DC. Either may be unknown, and may have a build suffix, as in 2.0.4-6.el8. Undefined where both are recent enough.
 */
export function pacemakerReleaseFinding(here: string | undefined, ofDc: string | undefined): Finding | undefined {
  const places = [
    ['this node', here],
    ["the cluster's DC", ofDc],
  ] as const;
  for (const { since, severity, effect } of features) {
    for (const [place, version] of places) {
      if (!isReleaseBefore(version, since)) continue;
      const evidence = `${place} has Pacemaker ${releaseNumber(version)}, which is older than ${since}; ${effect}`;
      return { severity, evidence, remedy: 'upgrade Pacemaker to 2.1.0 or later on all nodes' };
    }
  }
  return undefined;
}

/**
 * Nodes that have been taken out of corosync.conf, and that Pacemaker still has. In some releases, such as 2.1.5, crm_node --remove does
 * not reach the controller, which enters the node again whenever another one joins. A node that awaits fencing does not count: it may
 * still be running.
 */
export function unlistedNodes({ situation }: Pick<Cluster, 'situation'>, corosync: string): string[] {
  const listed = corosyncNodes(corosync).map(({ name }) => name);
  if (listed.length === 0 || listed.includes(undefined)) return [];
  return situation.nodes
    .filter(({ name, isMember, unclean }) => !isMember && !unclean && !listed.some((one = '') => isSameNode(one, name)))
    .map(({ name }) => name);
}

export function notInCorosyncFinding(node: string): Finding {
  return problem(
    `${node} is no longer in corosync.conf, but Pacemaker would wait to fence it after a restart of the cluster`,
    remedy`run ${onlyIfNodeGone(node, `crm_node --force --remove ${node}`)}; if it comes back, restart Pacemaker on each node while that is passive, and repeat it`,
  );
}

export function deadLinkFinding({ node, link, address }: DeadLink): Finding {
  return warning(
    {
      evidence: `corosync's link ${link} to ${node} (${address}) is down`,
      effect: 'if the remaining links fail too, a host is fenced',
    },
    remedy`repair that network or its firewall, until this shows the link as connected: ${{ command: 'corosync-cfgtool -s' }}`,
  );
}
