import { refuseProblems } from '../../changes/runner/refusal';
import type { SetupContext } from '../../changes/runner/step';
import { declinedChanges, declinedChangeWarning, deviceChanges } from '../../cluster/fencing/parameter-changes';
import { requestedDevices } from '../../cluster/fencing/request';
import { reviewFencing } from '../../cluster/fencing/review';
import { bannedNodes, registeredParameters } from '../../cluster/state/group';
import { resolveStorage } from '../../cluster/state/storage';
import { storageFeature } from '../../features/features';
import type { Finding, Message } from '../../findings/finding';
import type { AttachMode } from '../../host/storage/shared-path';
import { valueIfKnown } from '../../inspection/fact';
import { type Cluster, requiredCluster } from '../../inspection/facts/cluster';
import { clusterAddresses } from '../../inspection/facts/host-addresses';
import type { FactQueries } from '../../inspection/queries';
import { cibConflicts, nodeNamesFinding, pacemakerReleaseFinding, unlistedNodes } from '../../inspection/rules/cluster';
import { groupedDiskFinding, unsafeRepairProblem } from '../../inspection/rules/device';
import { quorumFinding } from '../../inspection/rules/node-loss';
import { nodeNamesProblem, nodeRunningGroup } from '../../inspection/rules/prerequisites';
import { startupFencingFinding } from '../../inspection/rules/takeover-obstacles';
import type { Deadline } from '../../ocf/deadline';
import type { SetupOptions } from '../../options';
import type { Cib } from '../../pacemaker/cib';
import { hasWatchdog } from '../../pacemaker/fencing/devices';

/** What the preflight has learnt from the cluster. */
export interface ExaminedCluster {
  readonly cluster: Cluster;
  /** The part of the set-up's context that follows from the cluster alone. */
  readonly ofCluster: Pick<
    SetupContext,
    | 'clusterAddresses'
    | 'unlisted'
    | 'registered'
    | 'banned'
    | 'registeredAttach'
    | 'findsOwnNic'
    | 'hasWatchdog'
    | 'keptDevices'
  >;
  /** Findings that do not stop the set-up. */
  readonly findings: readonly (Finding | undefined)[];
  readonly fencingWarnings: readonly Message[];
}

/** @throws Refusal; Failure where the cluster does not answer, has no fencing or no resource for --after, or --fence cannot be read. */
export async function examineCluster(
  site: FactQueries,
  options: SetupOptions,
  deadline: Deadline,
): Promise<ExaminedCluster> {
  const answer = await site.cluster();
  // Check the release first, since the output of an old crm_mon cannot be parsed.
  const release = pacemakerReleaseFinding(
    valueIfKnown(await site.pacemakerRelease()),
    valueIfKnown(answer)?.situation.release,
  );
  refuseProblems(release);
  const reported = requiredCluster(answer);
  const parameters = registeredParameters(reported.cib);
  // A pair that already runs on an old Pacemaker gets only a warning, so that the set-up can still repair it.
  if (release && !parameters) refuseProblems({ ...release, severity: 'problem' });
  const corosync = (await site.corosync()) ?? '';
  const unlisted = parameters ? unlistedNodes(reported, corosync) : [];
  const cluster = { ...reported, clusterNodes: reported.clusterNodes.filter((name) => !unlisted.includes(name)) };
  const { cib } = cluster;
  const fences = requestedDevices(options, hasWatchdog(cib));
  refuseProblems(nodeNamesFinding(corosync));
  const { handlers, findings: ofHandlers } = await storageFeature.examineHandlers(options, cluster, deadline);
  // On a registered pair these must not block the set-up, which may be repairing something else.
  const safety = [
    quorumFinding(cib, corosync, handlers),
    ...ofHandlers,
    options.fencing ? startupFencingFinding(cib) : undefined,
  ];
  if (!parameters)
    refuseProblems(...safety, ...cibConflicts(cib, options.database, options.nodes ?? cluster.clusterNodes));
  requireUsableStorage(options, cib, parameters !== undefined);
  const fenced = fences.map(({ node }) => node);
  refuseProblems(nodeNamesProblem(options, fenced, cluster), unsafeRepairProblem(cib, nodeRunningGroup(cluster)));
  // Which of more than two members are management hosts is in the shared directory. The registration requires devices for those.
  const nodes = options.nodes ?? (parameters && cluster.clusterNodes.length > 2 ? [cluster.node] : undefined);
  const declined = await declinedChanges(deviceChanges(cib, fences), options);
  return {
    cluster,
    ofCluster: {
      clusterAddresses: clusterAddresses(cib),
      unlisted,
      registered: parameters !== undefined,
      banned: bannedNodes(cib),
      registeredAttach: parameters?.['xcat-shareddata']?.attach as AttachMode | undefined,
      findsOwnNic: parameters !== undefined && parameters['xcat-vip']?.nic === undefined,
      hasWatchdog: hasWatchdog(cib),
      keptDevices: declined.map(({ device }) => device.id),
    },
    findings: [release, ...safety],
    fencingWarnings: [
      ...declined.map(declinedChangeWarning),
      ...(await reviewFencing(cib, fences, { ...options, nodes, unlisted }, deadline)),
    ],
  };
}

/** The resource of --after that a registered pair has was accepted then. @throws Refusal; Failure as resolveStorage. */
function requireUsableStorage({ after, directory, restore }: SetupOptions, cib: Cib, isRegistered: boolean): void {
  if (after === undefined) return;
  resolveStorage(after, cib, isRegistered ? undefined : directory);
  // A restore goes ahead on whatever storage is left, and `check` warns afterwards.
  const unguarded = isRegistered || restore ? undefined : groupedDiskFinding(cib, directory);
  if (unguarded) refuseProblems({ ...unguarded, severity: 'problem' });
}
