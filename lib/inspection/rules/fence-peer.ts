import { type Finding, isProblem, problem, unknown, warning } from '../../findings/finding';
import {
  type CrmHandler,
  callsFenceHandler,
  type DrbdConfiguration,
  fenceHandlers,
} from '../../host/storage/drbd-configuration';
import { type Cib, fencingSetting, findResource, nodeStates } from '../../pacemaker/cib';
import { isReleaseBefore } from '../../pacemaker/release';
import { type Cluster, ignoresQuorum } from '../facts/cluster';
import type { Replication } from '../facts/replication';
import { drbdPackages } from './drbd-packages';
import { operationTimeoutMs } from './registration';
import { drbdGuide } from './replication';

// DRBD's fence-peer handler. When a node is lost, DRBD promotes the other copy only if the handler succeeds there. The scheduler knows
// nothing of that, and a planned move does not call the handler.

type Site = Pick<Cluster, 'cib' | 'situation' | 'node' | 'replications'>;

/** Why DRBD would not be promoted on `node` after the loss of its peer. The resource and the packages are taken to be the same there. */
export function promotionObstacles(site: Site, node: string): Finding[] {
  return site.replications.flatMap((replication): Finding[] => {
    const { resource, configuration } = replication;
    if (!('known' in configuration)) {
      const evidence = `the configuration of DRBD ${resource} cannot be read: ${configuration.why}`;
      return [unknown(evidence, { command: `drbdadm dump ${resource}` })];
    }
    if (!callsFenceHandler(configuration.known.options)) return [];
    return handlerFindings(site, replication, configuration.known, node).filter(isProblem);
  });
}

/** What makes the handler fail or wait on `node`. */
export function handlerFindings(
  site: Site,
  replication: Replication,
  configuration: DrbdConfiguration,
  node = site.node,
): Finding[] {
  const { cib } = site;
  const { resource, clone } = replication;
  const { options, crmHandler: handler, version } = configuration;
  const [command] = options['fence-peer'] ?? [];
  const setHandler = setHandlerAdvice(cib, version);
  if (command === undefined)
    return [problem(`${resource} has no fence-peer handler`, clone ? setHandler : promotableCloneAdvice(resource))];
  const findings = node === site.node ? hostFindings(node, command, configuration) : [];
  if (!handler) return findings;

  if (!fitsVersion(handler, version))
    findings.push(problem(`the fence-peer handler of ${resource} is not for DRBD ${version}`, setHandler));
  const withoutTarget = missingTargetFinding(cib, replication, handler);
  const waiting = peerTimeoutFinding(site, handler, clone && operationTimeoutMs(cib, clone.primitive, 'promote'));
  return [...findings, withoutTarget, waiting].filter((finding) => finding !== undefined);
}

function setHandlerAdvice(cib: Cib, version: string | undefined): string {
  const quorum = version?.startsWith('9') && ignoresQuorum(cib) ? ', which needs two_node or a quorum device' : '';
  const fitting = adviceForDrbdVersion(version, (major) => `"${fenceHandlers(major)[0]}"`);
  return `set the handler fence-peer ${fitting} on both nodes${quorum}`;
}

/** DRBD 8.4 and 9 each have their own handler. Either may be right while the version is unknown. */
function fitsVersion({ program }: CrmHandler, version: string | undefined): boolean {
  return version === undefined || program.includes('crm-fence-peer.9') === version.startsWith('9');
}

/** The handler needs a clone to constrain: the one that its option names, or else the one that manages the resource. */
function missingTargetFinding(cib: Cib, { resource, clone }: Replication, { target }: CrmHandler): Finding | undefined {
  const found = target === undefined ? clone : findResource(cib, target);
  if (found) return undefined;
  const lack = target === undefined ? `no clone manages ${resource}` : `there is no ${target}`;
  const advice = clone ? `give it --master-id ${clone.id}` : promotableCloneAdvice(resource);
  return problem(`DRBD's fence-peer handler fails, because ${lack}, so DRBD would not be promoted`, advice);
}

/** Words an advice for the module's major version, or for both where the kernel has no module. */
export function adviceForDrbdVersion(version: string | undefined, words: (major: number) => string): string {
  return version === undefined ? `${words(9)} (for DRBD 8.4, ${words(8)})` : words(Number.parseInt(version, 10));
}

/** The advice for a resource that relies on auto-promote. LINBIT's handler alone would stop its failover. */
export function promotableCloneAdvice(resource: string): string {
  return `first put ${resource} under a promotable clone of ocf:linbit:drbd, which the handler needs: see "A DRBD of your own" in ${drbdGuide}`;
}

function hostFindings(node: string, command: string, configuration: DrbdConfiguration): Finding[] {
  const { missingHandlers, crmHandler: handler, hostname } = configuration;
  // Without the unfence handler, a takeover still works.
  const findings = missingHandlers.map((program) =>
    (command.startsWith(program) ? problem : warning)(
      `the handler ${program} is not on ${node}`,
      'install it, or correct its path',
    ),
  );
  if (handler && !handler.usesAttribute && hostname.toLowerCase() !== node.toLowerCase()) {
    findings.push(
      problem(
        `the host name is ${hostname} and the node name ${node}, so DRBD's fencing would ban this node too`,
        'give the node the same name in corosync.conf as uname -n prints',
      ),
    );
  }
  return findings;
}

/** Why the handler would wait needlessly with this cluster's Pacemaker. */
export function peerTimeoutFinding(site: Site, handler: CrmHandler, promoteTimeoutMs?: number): Finding | undefined {
  const hasTimeStamps = nodeStates(site.cib).some(({ attributes }) => /^\d+$/.test(attributes.crmd ?? ''));
  // A handler that cannot read the node states does not get as far as asking crmadmin.
  if (hasTimeStamps && !handler.readsTimeStamps) return nodeStatesFinding(site.cib, handler, promoteTimeoutMs);
  if (handler.knowsNewCrmadmin || isReleaseBefore(site.situation.release, '2.1.0')) return undefined;
  return crmadminFinding(handler);
}

/** Only a warning: before a promotion the other node has been fenced, and then the handler does not ask crmadmin. */
function crmadminFinding({ program, waitSeconds }: CrmHandler): Finding {
  return warning(
    `${program} is too old for the crmadmin of Pacemaker 2.1 and later, so writes stop for ${waitSeconds} s when replication breaks, and may stop for an hour when the passive node dies`,
    `${upgradeAdvice()}, or replace only the handler: see "The fence-peer handler" in ${drbdGuide}`,
  );
}

/** 9.28 has all corrections of the handler, but until 9.30 a shutdown can take DRBD down before Pacemaker has stopped. */
function upgradeAdvice(): string {
  return `install ${drbdPackages().utilities} 9.31 or later on both nodes`;
}

/** The time that a promotion needs besides the handler's wait. */
const promotionMs = 10_000;

/** A handler that cannot read the node states never sees the other node fenced, and waits for its whole timeout. */
function nodeStatesFinding(cib: Cib, handler: CrmHandler, promoteTimeoutMs?: number): Finding | undefined {
  const { program, waitSeconds } = handler;
  if (!fencingSetting(cib).enabled) return undefined;
  const evidence = `${program} cannot read this Pacemaker's node states, and waits ${waitSeconds} s whenever a node is lost`;
  const upgrade = upgradeAdvice();
  if (promoteTimeoutMs === undefined || promoteTimeoutMs >= waitSeconds * 1000 + promotionMs)
    return warning(`${evidence}, which delays a takeover or suspends writes`, upgrade);
  return problem(
    `${evidence}, but the promotion times out after ${promoteTimeoutMs / 1000} s`,
    `${upgrade}, or raise the timeout of promote to ${2 * waitSeconds}s`,
  );
}
