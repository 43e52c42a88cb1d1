import { hostname } from 'node:os';
import { remedy } from '../../cluster/remedy';
import { storagePrimitives } from '../../cluster/state/dependencies';
import { type DrbdClone, missingPromotionConstraints, unmonitoredRoles } from '../../cluster/state/drbd';
import { isInstalled } from '../../host/programs/run';
import { isEnabledAtBoot } from '../../host/programs/units';
import { drbdVersion } from '../../host/storage/drbd';
import { isClusterFileSystem } from '../../host/storage/mounts';
import type { Deadline } from '../../ocf/deadline';
import { valuesOf } from '../../pacemaker/cib';
import { type Answers, fact, NotApplicable, valueIfKnown, valueOrSkip } from '../../site/fact';
import type { Cluster } from '../../site/facts/cluster';
import type { Replication } from '../../site/facts/replication';
import { type Finding, listText, mergeFindings, ok, problem, warning } from '../../site/finding';
import { copyFinding, replicaNodes, replicationReport, replicationText } from '../../site/rules/replication';
import { type Check, check, type Facts, registeredCluster, type SiteQuestions } from '../../site/site';
import { drbdOptions } from './settings';

/** The facts that these checks need beyond the site's. */
export function drbdQuestions(site: SiteQuestions, deadline: Deadline) {
  return {
    drbdSettings: fact(async () =>
      Promise.all((valueIfKnown(await site.cluster())?.replications ?? []).map((one) => drbdSettings(one, deadline))),
    ),
  };
}

type Known = Facts & Answers<ReturnType<typeof drbdQuestions>>;

/** Checks of the DRBD resources under the shared directory, whether xcatha or the site configured them. */
export const drbdChecks: readonly Check<Known>[] = [
  check('drbd-replication', 'both DRBD copies are connected and up to date', (look) => {
    const cluster = replicatedCluster(look);
    const { activeNode } = cluster.situation;
    const states = cluster.replications.map((one) => ok(replicationText(replicationReport(cluster, one))));
    const finding = mergeFindings(...states, ...replicaNodes(cluster).map((node) => copyFinding(cluster, node)));
    const isStuck = replicaNodes(cluster).every((node) => node === activeNode || copyFinding(cluster, node));
    if (finding.severity !== 'problem' || activeNode === undefined || !isStuck) return finding;
    return { ...finding, evidence: `the management node cannot fail over: ${finding.evidence}` };
  }),
  check('drbd-settings', 'DRBD is configured so that a failover loses no write', (look) => {
    const cluster = replicatedCluster(look);
    const findings = valueOrSkip(look.drbdSettings).flatMap((settings) => {
      const replication = cluster.replications.find(({ resource }) => resource === settings.resource);
      return [
        ...dataFindings(settings, cluster),
        ...fencingFindings(settings, cluster, replication),
        ...(replication?.clone ? cloneFindings(settings, cluster, replication.clone) : []),
      ];
    });
    return mergeFindings(ok('protocol C, with fencing'), ...findings);
  }),
];

function replicatedCluster(look: Known): Cluster {
  const cluster = registeredCluster(look);
  if (cluster.replications.length > 0) return cluster;
  throw new NotApplicable('the group does not depend on DRBD');
}

function change({ resource }: DrbdSettings, what: string): string {
  return `${what} on both nodes, then run drbdadm adjust ${resource}`;
}

/** The policies that never throw changes away. `consensus` follows after-sb-0pri. */
const safePolicies: readonly string[] = ['disconnect', 'discard-zero-changes', 'consensus'];

function dataFindings(settings: DrbdSettings, { cib }: Cluster): Finding[] {
  const { resource, options } = settings;
  const protocols = (options.protocol ?? []).filter((protocol) => protocol.toUpperCase() !== 'C');
  const policies = ['after-sb-0pri', 'after-sb-1pri', 'after-sb-2pri'].flatMap((name) =>
    (options[name] ?? []).filter((policy) => !safePolicies.includes(policy)).map((policy) => ({ name, policy })),
  );
  const hasClusterFileSystem = storagePrimitives(cib).some((primitive) =>
    isClusterFileSystem(valuesOf(primitive, 'instance_attributes').fstype ?? ''),
  );
  const isDualPrimary = options['allow-two-primaries']?.includes('yes') && !hasClusterFileSystem;
  return [
    ...protocols.map((protocol) =>
      problem(
        `${resource} uses protocol ${protocol}, so a failover loses acknowledged writes`,
        change(settings, 'set protocol C'),
      ),
    ),
    ...policies.map(({ name, policy }) =>
      problem(
        `${resource} has ${name} ${policy}, which discards changes after a split brain`,
        change(settings, `remove ${name}`),
      ),
    ),
    ...(isDualPrimary
      ? [
          problem(
            `${resource} allows two primaries, so both nodes can mount it`,
            change(settings, 'remove allow-two-primaries'),
          ),
        ]
      : []),
  ];
}

function fencingFindings(settings: DrbdSettings, cluster: Cluster, replication: Replication | undefined): Finding[] {
  const { resource, options, version } = settings;
  const policies = options.fencing ?? ['dont-care'];
  const peers = (replication && valueIfKnown(replication.state)?.peers.length) ?? 0;
  // With a third node, DRBD 9's quorum does the same job.
  if (policies.includes('dont-care') && peers > 1 && options.quorum?.some((quorum) => quorum !== 'off')) return [];
  const isNine = version?.startsWith('9');
  const policy = change(settings, `set fencing resource-and-stonith in the ${isNine ? 'net' : 'disk'} section`);
  const script = (name: string): string => `/usr/lib/drbd/crm-${name}-peer${isNine ? '.9' : ''}.sh`;
  const setHandler = (name: string): string => `set the handler ${name}-peer "${script(name)}" on both nodes`;
  const [handler] = options['fence-peer'] ?? [];
  const findings: Finding[] = [];
  if (policies.includes('dont-care')) {
    findings.push(problem(`${resource} has no fencing policy, so a node with old data can take over`, policy));
  } else if (policies.includes('resource-only')) {
    findings.push(warning(`${resource} has fencing resource-only, so it writes on before the peer is fenced`, policy));
  }
  if (handler === undefined) findings.push(problem(`${resource} has no fence-peer handler`, setHandler('fence')));
  for (const program of settings.missingHandlers) {
    findings.push(problem(`the handler ${program} is not on this node`, 'install it, or correct its path'));
  }
  if (!handler?.includes('crm-fence-peer')) return findings;
  if (version !== undefined && handler.includes('crm-fence-peer.9') !== isNine) {
    findings.push(problem(`the fence-peer handler of ${resource} is not for DRBD ${version}`, setHandler('fence')));
  }
  if (!options['unfence-peer'] && !options['after-resync-target']?.some((command) => command.includes('unfence'))) {
    findings.push(warning(`${resource} has no unfence handler, so a fenced copy stays banned`, setHandler('unfence')));
  }
  if (settings.hostname.toLowerCase() !== cluster.node.toLowerCase() && !/--fencing-attribute|\s-a\s/.test(handler)) {
    findings.push(
      problem(
        `the host name is ${settings.hostname} and the node name ${cluster.node}, so DRBD's fencing would ban this node too`,
        'give the node the same name in corosync.conf as uname -n prints',
      ),
    );
  }
  return findings;
}

function cloneFindings({ startsAtBoot }: DrbdSettings, { cib }: Cluster, clone: DrbdClone): Finding[] {
  const unmonitored = unmonitoredRoles(clone);
  const unbound = missingPromotionConstraints(cib, clone);
  const findings: Finding[] = [];
  if (startsAtBoot) {
    findings.push(
      warning('drbd.service is enabled, so DRBD starts and stops without Pacemaker', 'systemctl disable drbd'),
    );
  }
  if (unmonitored.length > 0) {
    findings.push(
      warning(
        `${clone.id} has no monitor for the role ${listText(unmonitored)}, so its promotion score gets stale`,
        remedy`add one for each role, with different intervals: ${{ edit: clone.primitive.attributes.id ?? '' }}`,
      ),
    );
  }
  if (unbound.length > 0) {
    findings.push(
      problem(
        `no ${unbound.join(' and no ')} ties the file system to the promoted ${clone.id}`,
        'order it after the promotion, and colocate it with the Promoted role',
      ),
    );
  }
  return findings;
}

type DrbdSettings = Awaited<ReturnType<typeof drbdSettings>>;

/** How a resource is configured on this node. @throws Failure as drbdOptions. */
async function drbdSettings({ resource, clone }: Replication, deadline: Deadline) {
  const options = await drbdOptions(resource, clone?.configFile, deadline);
  const programs = ['fence-peer', 'unfence-peer', 'after-resync-target']
    .flatMap((handler) => options[handler] ?? [])
    .flatMap((command) => /^\/[^\s;]+/.exec(command) ?? []);
  return {
    resource,
    options,
    missingHandlers: programs.filter((program) => !isInstalled(program)),
    version: drbdVersion(),
    hostname: hostname(),
    startsAtBoot: await isEnabledAtBoot('drbd', deadline),
  };
}
