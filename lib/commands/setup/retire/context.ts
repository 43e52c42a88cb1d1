import { OwnerLease } from '../../../changes/runner/owner-lease';
import { Refusal, refuseProblems } from '../../../changes/runner/refusal';
import { shareddata } from '../../../cluster/configuration/resources';
import { registeredParameters } from '../../../cluster/state/group';
import {
  isAnyItemRegistered,
  type RetiredItems,
  retireCommand,
  retiredButRegistered,
  staleSharesByNode,
} from '../../../cluster/state/retired';
import type { RetireFacts } from '../../../features/feature';
import { retirableOptions } from '../../../features/features';
import { problem } from '../../../findings/finding';
import { remedy, rollbackCmd } from '../../../findings/remedy';
import { sortedUnique } from '../../../host/lists';
import { type Cluster, queryCluster } from '../../../inspection/facts/cluster';
import { configuredSettings } from '../../../inspection/facts/settings';
import { storageFacts } from '../../../inspection/facts/shared-directory';
import { nodeRunningGroup } from '../../../inspection/rules/prerequisites';
import { awaitingFencing } from '../../../inspection/rules/takeover-obstacles';
import { Journal } from '../../../journal/journal';
import { Deadline } from '../../../ocf/deadline';
import type { Log } from '../../../ocf/log';
import type { Options } from '../../../options';
import { dataSetOfResource } from '../../../xcat/attached-data';
import { localSetId } from '../../../xcat/records/local-data-set';
import { pendingFencingProblem } from '../pending-fencing';

const preflightMs = 60_000;

/** Checks that this node can take part in a retirement, without changing anything. @throws Refusal; Failure `cluster-*`, `storage-*`. */
export async function retirementPreflight(given: Options, log: Log): Promise<RetireFacts> {
  const deadline = Deadline.in(preflightMs);
  const earlier = Journal.read();
  if (!earlier || localSetId() === undefined) throw new Refusal(['this node is not set up']);
  const request = await requestOf(given, earlier, deadline);
  const cluster = await queryCluster({ deadline });
  const { cib, node } = cluster;
  const settings = registeredParameters(cib) && configuredSettings(cib);
  if (!settings) throw new Refusal(['the management node is not registered: finish its set-up or its removal first']);
  const isActive = nodeRunningGroup(cluster) === node && dataSetOfResource(shareddata.name) !== undefined;
  if (isAnyItemRegistered(request, cib)) requireInControl(cluster, isActive, earlier);

  const { directory } = settings;
  const mounted = await storageFacts(directory, deadline).catch((error: unknown) => {
    // An interrupted run has its own copy, and may end without the storage.
    if (!earlier.unfinished || isAnyItemRegistered(request, cib)) throw error;
  });
  const storage = mounted?.manifest?.set === localSetId() ? (mounted ?? undefined) : undefined;
  const registered = retiredButRegistered(request, cib);
  const recorded = isActive ? (storage?.records ?? []).flatMap(({ extraVips = [] }) => extraVips) : [];
  const knownAddresses = [...registered.extraVips, ...recorded];
  const outdated = staleSharesByNode(cib)[node] ?? [];
  const options = { ...earlier.options, retire: request };
  const { mode, set } = earlier;
  return {
    options,
    node,
    directory,
    journal: earlier.unfinished ? earlier : Journal.begin({ options, mode, node, set }, earlier),
    hold: new OwnerLease(directory, node, log),
    request,
    cluster,
    settings,
    registered,
    addresses: request.extraVips.flatMap((ip) => knownAddresses.find((address) => address.ip === ip) ?? []),
    paths: request.shares.filter((path) => [...registered.shares, ...outdated].includes(path)),
    storage,
    others: cluster.clusterNodes.filter(
      (name) => name !== node && storage?.records.some((record) => record.node === name),
    ),
    isActive,
  };
}

/** Reads the values as the set-up does, so that its options can be repeated. Without any, an interrupted run continues. @throws Refusal. */
async function requestOf(given: Options, journal: Journal, deadline: Deadline): Promise<RetiredItems> {
  const request = {} as Record<keyof RetiredItems, string[]>;
  for (const { option, nameOf, resolve } of retirableOptions) {
    const names = (given[option] ?? []).map(nameOf);
    request[option] = sortedUnique(resolve ? await resolve(names, deadline) : names);
  }
  const isEmpty = Object.values(request).flat().length === 0;
  if (!journal.unfinished) {
    if (isEmpty) throw new Refusal(['specify what to retire: --share PATH, --unit NAME or --extra-vip ADDRESS']);
    return request;
  }
  const { retire: interrupted } = journal.options;
  if (interrupted && (isEmpty || retireCommand(interrupted) === retireCommand(request))) return interrupted;
  const command = interrupted ? { command: retireCommand(interrupted) } : 'that command again';
  const advice = remedy`to continue it, run ${command}; or undo it with ${rollbackCmd}`;
  throw new Refusal([problem('another run was interrupted', advice)]);
}

/** The current data is on the active node, and the cluster must stop and start resources there. @throws Refusal. */
function requireInControl(cluster: Cluster, isActive: boolean, { unfinished }: Journal): void {
  const { node, situation } = cluster;
  const active = nodeRunningGroup(cluster);
  if (!isActive && unfinished) {
    const advice = remedy`undo the interrupted run with ${rollbackCmd}, or continue it when this node is active again`;
    throw new Refusal([problem(`the management node no longer runs on ${node}`, advice)]);
  }
  if (active !== undefined && active !== node)
    throw new Refusal([`run the same command on the active node, ${active}, and then here again`]);
  if (!isActive) {
    throw new Refusal(['when the management node runs, run the same command on the active node']);
  }
  const unmanaged = [...situation.resources, ...situation.units].filter(({ managed }) => !managed).map(({ id }) => id);
  if (unmanaged.length > 0)
    throw new Refusal([`the cluster does not manage ${unmanaged.join(', ')} now: end the maintenance first`]);
  if (!unfinished) refuseProblems(pendingFencingProblem(awaitingFencing(cluster)));
}
