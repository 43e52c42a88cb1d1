import { groupId } from '../cluster/configuration/model';
import type { ClusterStatus } from '../cluster/state/status';
import { type Finding, mergeFindings, ok, problem } from '../findings/finding';
import { addressesOfName } from '../host/names/name-service';
import { sameIp } from '../host/network/ip-address';
import { NotApplicable, valueOrSkip } from '../inspection/fact';
import {
  type Check,
  clusterOrSkip,
  isNodeActive,
  registeredCluster,
  settingsOrSkip,
  storageOrSkip,
} from '../inspection/queries';
import { groupObstacles, nodeFinding } from '../inspection/rules/takeover-obstacles';
import { fencingState, findResource, isFalse, isTrue, metaOf } from '../pacemaker/cib';
import { readFencing } from '../pacemaker/fencing/topology';
import type { CheckFacts } from './inspect';

/**
 * Checks of earlier releases that have been merged into wider ones. Each applies the current rules to its original subject, usually by
 * passing its successor only the facts about that subject. lib/cli/compat.ts maps the old ids to them.
 */

export type LegacyCheck = (facts: CheckFacts, successor: Check<CheckFacts>['judge']) => Finding;

/** The half of a check that applies to the passive node. */
export const passiveNodeCheck: LegacyCheck = (facts, successor) => {
  if (isNodeActive(facts)) throw new NotApplicable('this node is the management node');
  return successor(facts);
};

export const quorumCheck: LegacyCheck = (facts) => {
  const cluster = clusterOrSkip(facts);
  const obstacle = groupObstacles(cluster).find(({ id }) => id === 'no-quorum');
  if (obstacle) return obstacle;
  if (cluster.cib.configuration.parent?.attributes['have-quorum'] !== '0') return ok('quorate');
  return problem('no quorum, which no-quorum-policy ignores', 'bring the other nodes back: corosync-quorumtool');
};

export const standbyCheck: LegacyCheck = (facts) =>
  mergeFindings(ok('no node is in standby'), ...nodesIn('standby', facts));

export const maintenanceCheck: LegacyCheck = (facts) => {
  const cluster = clusterOrSkip(facts);
  const mode = cluster.situation.maintenanceMode && groupObstacles(cluster).find(({ id }) => id === 'group-unmanaged');
  return mergeFindings(ok('neither the cluster nor a node is in maintenance'), mode, ...nodesIn('maintenance', facts));
};

function nodesIn(mode: 'standby' | 'maintenance', facts: CheckFacts): Finding[] {
  const inModeOnly = { online: true, unclean: false, isUnseen: false, standby: mode === 'standby' };
  const nodes = clusterOrSkip(facts).situation.nodes.filter((node) => node[mode]);
  return nodes.flatMap((node) => nodeFinding(node.name, { ...node, ...inModeOnly }) ?? []);
}

export const groupManagedCheck: LegacyCheck = (facts) => {
  const { cib, situation } = registeredCluster(facts);
  const isSetUnmanaged = (id: string) => {
    const meta = metaOf(findResource(cib, id));
    return isFalse(meta['is-managed']) || isTrue(meta.maintenance);
  };
  // In maintenance mode every resource is unmanaged: only its own meta attributes tell whether it will stay so.
  const resources = situation.resources.map((one) => ({
    ...one,
    managed: (one.managed || situation.maintenanceMode) && ![groupId, one.id].some(isSetUnmanaged),
  }));
  const findings = groupObstacles({ cib, situation: { ...situation, maintenanceMode: false, resources } }).filter(
    ({ id }) => id !== 'no-quorum',
  );
  return mergeFindings(ok('nothing is stopped or unmanaged'), ...findings);
};

export const fencingDevicesCheck: LegacyCheck = (facts, successor) => {
  const { cib } = clusterOrSkip(facts);
  const hasDevice = readFencing(cib).devices.some(({ kind }) => kind !== 'arbiter');
  if (!fencingState(cib).enabled || !hasDevice) throw new NotApplicable('there is no fencing device');
  return successor(withSituation(facts, { fencing: [] }));
};

export const fencingHistoryCheck: LegacyCheck = (facts, successor) => successor(withSituation(facts, { failures: [] }));

function withSituation(facts: CheckFacts, changes: Partial<ClusterStatus>): CheckFacts {
  const cluster = clusterOrSkip(facts);
  return { ...facts, cluster: { known: { ...cluster, situation: { ...cluster.situation, ...changes } } } };
}

export const storageWritableCheck: LegacyCheck = (facts, successor) => {
  const storage = storageOrSkip(facts);
  const finding = successor({ ...facts, storage: { known: { ...storage, mode: 0o755 } } });
  return storage.writable ? ok('writable for root') : finding;
};

export const dataPathsCheck: LegacyCheck = (facts, successor) => {
  const { manifest } = storageOrSkip(facts);
  if (!manifest) throw new NotApplicable('there is no data set');
  return successor({ ...facts, localSet: manifest.set });
};

export const hostsEntryCheck: LegacyCheck = (facts, successor) => {
  const { ip, hostname } = settingsOrSkip(facts);
  const names = valueOrSkip(facts.names);
  const finding = successor({ ...facts, names: { known: { ...names, lost: [] } } });
  const isMissing = hostname !== undefined && !addressesOfName(names.hosts, hostname).some((one) => sameIp(one, ip));
  if (finding.severity === 'ok' && isMissing) throw new NotApplicable('on the management node, see names-resolution');
  return finding;
};

export const cfglocEngineCheck: LegacyCheck = (facts, successor) => {
  settingsOrSkip(facts);
  return successor({ ...facts, cfgloc: { known: { ...valueOrSkip(facts.cfgloc), host: undefined } } });
};

export const cfglocHostCheck: LegacyCheck = (facts, successor) => {
  const { database } = settingsOrSkip(facts);
  const { host } = valueOrSkip(facts.cfgloc);
  if (host === undefined) throw new NotApplicable('cfgloc names no server');
  return successor({ ...facts, cfgloc: { known: { engine: database, word: '', host } } });
};
