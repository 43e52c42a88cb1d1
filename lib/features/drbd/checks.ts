import { storagePrimitives } from '../../cluster/state/dependencies';
import { type DrbdClone, isPromoted } from '../../cluster/state/drbd';
import {
  addHeading,
  type Finding,
  isProblem,
  listText,
  mergeFindings,
  ok,
  problem,
  warning,
} from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import { isEnabledAtBoot } from '../../host/programs/units';
import {
  callsFenceHandler,
  type DrbdConfiguration,
  type DrbdOptions,
  fenceHandlers,
} from '../../host/storage/drbd-configuration';
import { isClusterFileSystem } from '../../host/storage/mounts';
import { type Check, check } from '../../inspection/check';
import { fact, NotApplicable, type Results, valueIfKnown, valueOrSkip } from '../../inspection/fact';
import type { Cluster } from '../../inspection/facts/cluster';
import type { Replication } from '../../inspection/facts/replication';
import { registeredCluster } from '../../inspection/preconditions';
import type { FactQueries, Facts } from '../../inspection/queries';
import { adviceForDrbdVersion, handlerFindings, promotableCloneAdvice } from '../../inspection/rules/fence-peer';
import { enabledOperations } from '../../inspection/rules/registration';
import { replicaFinding, replicaNodes, replicationReport, replicationText } from '../../inspection/rules/replication';
import type { Deadline } from '../../ocf/deadline';
import { durationMs } from '../../ocf/duration';
import { type Cib, constraints, descendants, nvpairValues, type XmlElement } from '../../pacemaker/cib';

/** The facts that these checks need beyond the site's. */
export function drbdFactQueries(site: FactQueries, deadline: Deadline) {
  return {
    drbdStartsAtBoot: fact(async () => {
      const hasDrbd = (valueIfKnown(await site.cluster())?.replications ?? []).length > 0;
      return hasDrbd && isEnabledAtBoot('drbd', deadline);
    }),
  };
}

type Known = Facts & Results<ReturnType<typeof drbdFactQueries>>;

/** Checks of the DRBD resources under the shared directory, whether xcatha or the site configured them. */
export const drbdChecks: readonly Check<Known>[] = [
  check('drbd-replication', 'both DRBD copies are connected and up to date', (facts) => {
    const cluster = replicatedCluster(facts);
    const { activeNode } = cluster.situation;
    const states = cluster.replications.map((one) => ok(replicationText(replicationReport(cluster, one))));
    const finding = mergeFindings(...states, ...replicaNodes(cluster).map((node) => replicaFinding(cluster, node)));
    const isStuck = replicaNodes(cluster).every((node) => node === activeNode || replicaFinding(cluster, node));
    if (finding.severity !== 'problem' || activeNode === undefined || !isStuck) return finding;
    return addHeading('the management node cannot fail over', finding);
  }),
  check('drbd-settings', 'DRBD is configured so that a failover loses no write', (facts) => {
    const cluster = replicatedCluster(facts);
    const findings = cluster.replications.flatMap((replication) => {
      const { resource, clone } = replication;
      const configuration = valueOrSkip(replication.configuration);
      return [
        ...dataFindings(resource, configuration.options, cluster.cib),
        ...fencingFindings(cluster, replication, configuration),
        ...stallFindings(resource, configuration.options, cluster.cib),
        ...(clone ? cloneFindings(valueOrSkip(facts.drbdStartsAtBoot), cluster.cib, clone) : []),
      ];
    });
    return mergeFindings(ok('protocol C, with fencing'), ...findings);
  }),
];

/** The settings with which a failover would lose writes, for the set-up. */
export function lossySettings(cluster: Cluster): Finding[] {
  return cluster.replications.flatMap((replication) => {
    const configuration = valueIfKnown(replication.configuration);
    if (!configuration) return [];
    const findings = [
      ...dataFindings(replication.resource, configuration.options, cluster.cib),
      policyFinding(replication, configuration),
    ];
    return findings.flatMap((finding) => (finding && isProblem(finding) ? finding : []));
  });
}

function replicatedCluster(facts: Known): Cluster {
  const cluster = registeredCluster(facts);
  if (cluster.replications.length > 0) return cluster;
  throw new NotApplicable('the group does not depend on DRBD');
}

function change(resource: string, what: string): Remedy {
  return remedy`${what} on both nodes, then run ${{ command: `drbdadm adjust ${resource}` }}`;
}

/** The policies that never throw changes away. `consensus` follows after-sb-0pri. */
const safePolicies: readonly string[] = ['disconnect', 'discard-zero-changes', 'consensus'];

function dataFindings(resource: string, options: DrbdOptions, cib: Cib): (Finding | false)[] {
  const protocols = (options.protocol ?? []).filter((protocol) => protocol.toUpperCase() !== 'C');
  const policies = ['after-sb-0pri', 'after-sb-1pri', 'after-sb-2pri'].flatMap((name) =>
    (options[name] ?? []).filter((policy) => !safePolicies.includes(policy)).map((policy) => ({ name, policy })),
  );
  const hasClusterFileSystem = storagePrimitives(cib).some((primitive) =>
    isClusterFileSystem(nvpairValues(primitive, 'instance_attributes').fstype ?? ''),
  );
  const isDualPrimary = (options['allow-two-primaries'] ?? []).includes('yes') && !hasClusterFileSystem;
  return [
    ...protocols.map((protocol) =>
      problem(
        `${resource} uses protocol ${protocol}, so a failover loses acknowledged writes`,
        change(resource, 'set protocol C'),
      ),
    ),
    ...policies.map(({ name, policy }) =>
      problem(
        `${resource} has ${name} ${policy}, which discards changes after a split brain`,
        change(resource, `remove ${name}`),
      ),
    ),
    isDualPrimary &&
      problem(
        `${resource} allows two primaries, so both nodes can mount it`,
        change(resource, 'remove allow-two-primaries'),
      ),
  ];
}

/** With a third node, DRBD 9's quorum does the job of a fencing policy. */
function reliesOnQuorum({ state }: Replication, { options }: DrbdConfiguration): boolean {
  const peers = valueIfKnown(state)?.peers.length ?? 0;
  return !callsFenceHandler(options) && peers > 1 && (options.quorum ?? []).some((quorum) => quorum !== 'off');
}

function policyFinding(replication: Replication, configuration: DrbdConfiguration): Finding | false {
  if (reliesOnQuorum(replication, configuration)) return false;
  const { resource, clone } = replication;
  const policies = configuration.options.fencing ?? ['dont-care'];
  const section = adviceForDrbdVersion(configuration.version, (major) => `the ${major >= 9 ? 'net' : 'disk'} section`);
  const policy = change(resource, `set fencing resource-and-stonith in ${section}`);
  if (policies.includes('dont-care')) {
    const evidence = `${resource} has no fencing policy, so a node with old data can take over`;
    return problem(evidence, clone ? policy : promotableCloneAdvice(resource));
  }
  const evidence = `${resource} has fencing resource-only, so it writes before the peer is fenced`;
  return policies.includes('resource-only') && warning(evidence, policy);
}

function fencingFindings(
  cluster: Cluster,
  replication: Replication,
  configuration: DrbdConfiguration,
): (Finding | false)[] {
  if (reliesOnQuorum(replication, configuration)) return [];
  const { resource } = replication;
  const { options, version, crmHandler } = configuration;
  const findings = [...handlerFindings(cluster, replication, configuration), policyFinding(replication, configuration)];
  const unfences =
    options['unfence-peer'] || options['after-resync-target']?.some((handler) => handler.includes('unfence'));
  if (crmHandler && !unfences) {
    const fitting = adviceForDrbdVersion(version, (major) => `"${fenceHandlers(major)[1]}"`);
    const advice = `set the handler unfence-peer ${fitting} on both nodes`;
    findings.push(warning(`${resource} has no unfence handler, so a fenced copy stays banned`, advice));
  }
  return findings;
}

/**
 * When the passive node's disk hangs, writes wait until DRBD drops that node. xcatha's monitors are only degraded meanwhile, but the
 * Filesystem agent's stop, and a monitor that reads or writes, have to outlast it.
 */
function stallFindings(resource: string, options: DrbdOptions, cib: Cib): Finding[] {
  const counts = (options['ko-count'] ?? ['7']).map(Number);
  if (counts.includes(0)) {
    const evidence = `${resource} has ko-count 0, so a hung disk on the passive node stops all writes indefinitely`;
    return [warning(evidence, change(resource, 'remove ko-count'))];
  }
  // The unit of timeout is a tenth of a second.
  const seconds = (Math.max(...counts) * Math.max(...(options.timeout ?? ['60']).map(Number))) / 10;
  const needsDisk = (operation: XmlElement) =>
    operation.attributes.name === 'stop' || Number(nvpairValues(operation, 'instance_attributes').OCF_CHECK_LEVEL) > 0;
  const filesystems = storagePrimitives(cib).filter(({ attributes }) => attributes.type === 'Filesystem');
  return filesystems.flatMap((filesystem) =>
    enabledOperations(filesystem)
      .filter(
        (operation) =>
          needsDisk(operation) && (durationMs(operation.attributes.timeout ?? '') ?? Infinity) <= seconds * 1000,
      )
      .map(({ attributes: { name, timeout } }) =>
        warning(
          `${resource} waits ${seconds} s for a hung disk on the passive node, but the ${name} of ${filesystem.attributes.id} times out after ${timeout}`,
          remedy`lower ko-count or timeout in DRBD's net section, or raise that timeout: ${{ edit: filesystem.attributes.id ?? '' }}`,
        ),
      ),
  );
}

function cloneFindings(startsAtBoot: boolean, cib: Cib, clone: DrbdClone): (Finding | false)[] {
  const unmonitored = unmonitoredRoles(clone);
  const unbound = missingPromotionConstraints(cib, clone);
  return [
    startsAtBoot &&
      warning('drbd.service is enabled, so DRBD starts and stops without Pacemaker', {
        command: 'systemctl disable drbd',
      }),
    unmonitored.length > 0 &&
      warning(
        `${clone.id} has no monitor for the role ${listText(unmonitored)}, so its promotion score gets stale`,
        remedy`add one for each role, with different intervals: ${{ edit: clone.primitive.attributes.id ?? '' }}`,
      ),
    unbound.length > 0 &&
      problem(
        `no ${unbound.join(' and no ')} ties the file system to the promoted ${clone.id}`,
        'order it after the promotion, and colocate it with the Promoted role',
      ),
  ];
}

/** The roles, Promoted and Unpromoted, that have no recurring monitor. */
function unmonitoredRoles({ primitive }: DrbdClone): string[] {
  const monitored = enabledOperations(primitive)
    .filter(({ attributes }) => attributes.name === 'monitor')
    .map(({ attributes }): string => (isPromoted(attributes.role) ? 'Promoted' : 'Unpromoted'));
  return ['Promoted', 'Unpromoted'].filter((role) => !monitored.includes(role));
}

/** Returns which constraints on the promoted instance are missing: `order`, `colocation`, or both. */
function missingPromotionConstraints(cib: Cib, { id }: DrbdClone): string[] {
  const sets = constraints(cib)
    .flatMap((constraint) => descendants(constraint, 'resource_set'))
    .filter((set) => set.children.some(({ attributes }) => attributes.id === id));
  const plain = constraints(cib).map(({ name, attributes }): XmlElement['attributes'] => ({ ...attributes, name }));
  const isOrdered =
    plain.some((one) => one.first === id && one['first-action'] === 'promote') ||
    sets.some(({ attributes }) => attributes.action === 'promote');
  const isColocated =
    plain.some((one) => one['with-rsc'] === id && isPromoted(one['with-rsc-role'])) ||
    plain.some((one) => one.name === 'rsc_colocation' && one.rsc === id && isPromoted(one['rsc-role'])) ||
    sets.some(({ parent, attributes }) => parent?.name === 'rsc_colocation' && isPromoted(attributes.role));
  return [...(isOrdered ? [] : ['order']), ...(isColocated ? [] : ['colocation'])];
}
