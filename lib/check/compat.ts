import { groupId } from '../cluster/configuration/model';
import type { NodeStatus, Situation } from '../cluster/state/situation';
import { addressesOfName } from '../host/names/name-service';
import { sameIp } from '../host/network/ip-address';
import { fencingState, findResource, isFalse, isTrue, valuesOf } from '../pacemaker/cib';
import { readFencing } from '../pacemaker/fencing/topology';
import { NotApplicable, valueOrSkip } from '../site/fact';
import { type Finding, mergeFindings, ok, problem } from '../site/finding';
import { groupObstacles, nodeFinding } from '../site/rules/takeover-obstacles';
import { type Check, clusterOrSkip, isActive, registeredCluster, settingsOrSkip, storageOrSkip } from '../site/site';
import type { CheckFacts } from './inspect';

/**
 * Checks of earlier releases that have been merged into wider ones. Each applies the current rules to its original subject, usually by
 * passing its successor only the facts about that subject. lib/cli/compat.ts maps the old ids to them.
 */

export type FormerCheck = (look: CheckFacts, successor: Check<CheckFacts>['judge']) => Finding;

/** The half of a check that applies to the passive node. */
export const onPassiveNode: FormerCheck = (look, successor) => {
  if (isActive(look)) throw new NotApplicable('this node is the management node');
  return successor(look);
};

export const quorum: FormerCheck = (look) => {
  const cluster = clusterOrSkip(look);
  const obstacle = groupObstacles(cluster).find(({ id }) => id === 'no-quorum');
  if (obstacle) return obstacle;
  if (cluster.cib.configuration.parent?.attributes['have-quorum'] !== '0') return ok('quorate');
  return problem('no quorum, which no-quorum-policy ignores', 'bring the other nodes back: corosync-quorumtool');
};

export const standby: FormerCheck = (look) => mergeFindings(ok('no node is in standby'), ...nodesIn('standby', look));

export const maintenance: FormerCheck = (look) => {
  const mode = clusterOrSkip(look).situation.maintenanceMode
    ? groupObstacles(clusterOrSkip(look)).filter(({ id }) => id === 'group-unmanaged')
    : [];
  return mergeFindings(
    ok('neither the cluster nor a node is in maintenance'),
    ...mode,
    ...nodesIn('maintenance', look),
  );
};

function nodesIn(mode: 'standby' | 'maintenance', look: CheckFacts): Finding[] {
  return clusterOrSkip(look).situation.nodes.flatMap((node) => {
    const inModeOnly: NodeStatus = {
      ...node,
      online: true,
      unclean: false,
      isUnseen: false,
      standby: mode === 'standby',
    };
    const obstacle = node[mode] && nodeFinding(node.name, inModeOnly);
    return obstacle ? [obstacle] : [];
  });
}

export const groupManaged: FormerCheck = (look) => {
  const { cib, situation } = registeredCluster(look);
  const isSetUnmanaged = (id: string) => {
    const resource = findResource(cib, id);
    const meta = resource ? valuesOf(resource, 'meta_attributes') : {};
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

export const fencingDevices: FormerCheck = (look, successor) => {
  const { cib } = clusterOrSkip(look);
  const hasDevice = readFencing(cib).devices.some(({ kind }) => kind !== 'arbiter');
  if (!fencingState(cib).enabled || !hasDevice) throw new NotApplicable('there is no fencing device');
  return successor(withSituation(look, { fencing: [] }));
};

export const fencingHistory: FormerCheck = (look, successor) => successor(withSituation(look, { failures: [] }));

function withSituation(look: CheckFacts, changes: Partial<Situation>): CheckFacts {
  const cluster = clusterOrSkip(look);
  return { ...look, cluster: { known: { ...cluster, situation: { ...cluster.situation, ...changes } } } };
}

export const storageWritable: FormerCheck = (look, successor) => {
  const storage = storageOrSkip(look);
  const finding = successor({ ...look, storage: { known: { ...storage, mode: 0o755 } } });
  return storage.writable ? ok('writable for root') : finding;
};

export const dataPaths: FormerCheck = (look, successor) => {
  const { manifest } = storageOrSkip(look);
  if (!manifest) throw new NotApplicable('there is no data set');
  return successor({ ...look, localSet: manifest.set });
};

export const hostsEntry: FormerCheck = (look, successor) => {
  const { ip, hostname } = settingsOrSkip(look);
  const names = valueOrSkip(look.names);
  const finding = successor({ ...look, names: { known: { ...names, lost: [] } } });
  const isMissing = hostname !== undefined && !addressesOfName(names.hosts, hostname).some((one) => sameIp(one, ip));
  if (finding.severity === 'ok' && isMissing) throw new NotApplicable('on the management node, see names-resolution');
  return finding;
};

export const cfglocEngine: FormerCheck = (look, successor) => {
  settingsOrSkip(look);
  return successor({ ...look, cfgloc: { known: { ...valueOrSkip(look.cfgloc), host: undefined } } });
};

export const cfglocHost: FormerCheck = (look, successor) => {
  const { database } = settingsOrSkip(look);
  const { host } = valueOrSkip(look.cfgloc);
  if (host === undefined) throw new NotApplicable('cfgloc names no server');
  return successor({ ...look, cfgloc: { known: { engine: database, word: '', host } } });
};
