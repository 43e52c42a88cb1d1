import { cleanupRemedy, groupId, locationPrefix, pingId } from '../../cluster/configuration/model';
import { storageAndParentIds, storageIds } from '../../cluster/state/dependencies';
import { drbdClones, promotionScore } from '../../cluster/state/drbd';
import { moveConstraints } from '../../cluster/state/group';
import { failCounts } from '../../cluster/state/history';
import { idsBannedByProbe, requiredPrimitiveIds } from '../../cluster/state/probes';
import { type Finding, identity, listText, problem, warning } from '../../findings/finding';
import { crmMonCommand, type Remedy, remedy } from '../../findings/remedy';
import { ReturnCode } from '../../ocf/return-codes';
import {
  attributesOfNode,
  type Cib,
  clusterNodes,
  constraints,
  descendants,
  findConstraint,
  isFalse,
  isTrue,
  nodeStates,
  primitives,
  propertyNvpair,
  type XmlElement,
} from '../../pacemaker/cib';
import { withoutCloneSuffix } from '../../pacemaker/crm-mon';
import { type Cluster, hostsInCib } from '../facts/cluster';
import { undoSetting } from './meta-settings';

// What in a CIB can keep the management node off a node, and how to describe it. Nothing here decides: a suspect is reported only if the
// scheduler's answer changes without it.

export interface PossibleCause {
  /** Deleting these from the CIB repairs it. */
  readonly elements: readonly XmlElement[];
  /** Its id is that of the check that reports it, if that is not group-nodes. */
  readonly finding: Finding;
  /** The resource that has failed, if the suspect is a failure. */
  readonly failedResource?: string;
}

/** All suspects. If removing either of two would do, the earlier one is reported. */
export function possibleCauses(cluster: Cluster, node: string): PossibleCause[] {
  const { cib } = cluster;
  return [
    ...failureCauses(cluster, node),
    ...metaAttributes(cib),
    ...properties(cib, node),
    ...locations(cib, node),
    ...ties(cib, node),
    ...promotionScores(cluster, node),
  ];
}

/** The failures and probe results on one node. */
export function failureCauses({ cib, situation }: Cluster, node: string): PossibleCause[] {
  const failed = [...failCounts(cib), ...situation.failures.filter(({ code }) => code !== ReturnCode.degraded)].flatMap(
    (one) => (one.node === node ? [withoutCloneSuffix(one.resource)] : []),
  );
  const history = nodeStates(cib, node).flatMap((state) => descendants(state, 'lrm_resource'));
  const recordsOf = (id: string) => [
    ...history.filter(({ attributes }) => withoutCloneSuffix(attributes.id ?? '') === id),
    ...attributesOfNode(cib, node).filter(({ attributes }) => attributes.name?.split(/[#:]/)[0] === `fail-count-${id}`),
  ];
  const essentialFirst = new Set([
    ...requiredPrimitiveIds(cib),
    ...primitives(cib).map(({ attributes: { id = '' } }) => id),
  ]);
  const probed = idsBannedByProbe(cib, node, [...essentialFirst]);
  const suspect = (ids: readonly string[], finding: Finding | undefined): PossibleCause[] =>
    finding ? [{ elements: ids.flatMap(recordsOf), finding: { ...finding, id: 'cluster-nodes' } }] : [];
  return [
    ...suspect(probed, probeFinding(cib, node, probed)),
    ...[...new Set(failed)].flatMap((id) => {
      const cleanup = isOwn(cib, id) ? cleanupCommands(cib, [id]) : { cleanup: id };
      const advice = remedy`fix the cause, then ${cleanup}; without a cleanup, the fail count lasts until failure-timeout`;
      const finding = warning(`${node} cannot take over because of the fail count of ${id}`, advice);
      return suspect([id], finding).map((cause) => ({ ...cause, failedResource: id }));
    }),
  ];
}

/** Whether a management host is still banned by a probe that returned "not installed". */
export function probeFinding(cib: Cib, name: string, resources = requiredPrimitiveIds(cib)): Finding | undefined {
  const ids = idsBannedByProbe(cib, name, resources);
  if (ids.length === 0 || !hostsInCib({ cib, clusterNodes: clusterNodes(cib) }).includes(name)) return undefined;
  const foreign = ids
    .filter((id) => !isOwn(cib, id))
    .map((id) => ({ command: `crm_resource --refresh --resource ${id}` }));
  return problem(
    `${name} cannot take over, because the last probe there found ${listText(ids)} "not installed"`,
    remedy`install what is missing, then run xcatha-setup on ${name}, which has the cluster probe again${foreign.length > 0 ? ', and run' : ''} ${foreign}`,
  );
}

/** The cleanup commands for these resources. Storage resources get their own, because a cleanup of the group does not reach them. */
export function cleanupCommands(cib: Cib, ids: readonly string[]): Remedy {
  const storage = storageIds(cib).filter((id) => ids.includes(id));
  const own = ids.filter((id) => !storage.includes(id));
  return [...storage.map((cleanup) => ({ cleanup })), ...(own.length > 0 ? [cleanupRemedy(own)] : [])];
}

function isOwn(cib: Cib, id: string): boolean {
  return [groupId, ...requiredPrimitiveIds(cib), ...storageAndParentIds(cib)].includes(id);
}

function metaAttributes(cib: Cib): PossibleCause[] {
  return descendants(cib.configuration, 'meta_attributes').flatMap((set) => {
    const id = set.parent?.attributes.id;
    return set.children.flatMap((pair) => {
      const { name, value = '' } = pair.attributes;
      const state = stateSetBy(name, value);
      if (state === undefined) return [];
      const evidence = id === undefined ? `rsc_defaults has ${name}=${value}` : `${id} ${state} (${name}=${value})`;
      return [{ elements: [pair], finding: problem(evidence, remedy`when the work is done, ${undoSetting(pair)}`) }];
    });
  });
}

/** What a meta attribute does to its resource, if it can keep that from starting or moving. */
function stateSetBy(name: string | undefined, value: string): string | undefined {
  if (name === 'is-managed' && isFalse(value)) return 'is unmanaged';
  if (name === 'maintenance' && isTrue(value)) return 'is in maintenance';
  if (name === 'target-role' && /^(stopped|unpromoted|slave)$/i.test(value))
    return 'has been stopped by an administrator';
  return undefined;
}

function properties(cib: Cib, node: string): PossibleCause[] {
  const health = attributesOfNode(cib, node)
    .map(({ attributes: { name = '', value } }) => `${name}=${value}`)
    .filter((pair) => pair.startsWith('#health') && !pair.endsWith('=green'));
  const effects: Record<string, readonly [effect: string, advice: Remedy]> = {
    'node-health-strategy': [
      `${node} counts as unhealthy (${health.join(', ')})`,
      'repair what these node attributes report',
    ],
    'placement-strategy': [
      `${node} lacks the capacity for the management node`,
      remedy`see what is needed: ${{ command: 'crm_simulate --live-check --show-utilization' }}`,
    ],
    'symmetric-cluster': [
      `no location constraint allows all resources of the management node on ${node}`,
      'add one for each of them, and for its storage',
    ],
    'shutdown-lock': [
      'resources stay stopped until the node that was shut down with them is back',
      remedy`start that node, or ${{ setProperty: { name: 'shutdown-lock', value: 'false' } }}`,
    ],
    'stop-all-resources': ['nothing starts', { setProperty: { name: 'stop-all-resources', value: 'false' } }],
  };
  return Object.entries(effects).flatMap(([name, [effect, advice]]) => {
    const pair = propertyNvpair(cib, name);
    const finding = problem(`with ${name}=${pair?.attributes.value}, ${effect}`, advice);
    return pair ? [{ elements: [pair], finding }] : [];
  });
}

/** The set-up bans the group from each node where it has not run. */
export function notSetUpFinding(cib: Cib, node: string): Finding | undefined {
  const id = `${locationPrefix}${node}`;
  return (
    findConstraint(cib, id) &&
    problem(`${node} is banned by the constraint ${id} until it is set up`, `run xcatha-setup on ${node}`)
  );
}

function locations(cib: Cib, node: string): PossibleCause[] {
  const moves = moveConstraints(cib);
  return constraints(cib)
    .filter(({ name }) => name === 'rsc_location')
    .map((constraint) => {
      const move = moves.find(({ id }) => id === constraint.attributes.id);
      const evidence = locationText(cib, constraint, node);
      const finding = move
        ? {
            ...warning(evidence, { clear: move.resource }),
            id: 'group-constraints',
            identity: identity('group-constraints', move.id),
          }
        : (missingPing(cib, constraint, node) ?? problem(evidence, locationAdvice(constraint, node)));
      return { elements: [constraint], finding };
    });
}

/** Pacemaker delays the attribute of --ping, so a node that has just joined or left standby does not have it. */
function missingPing(cib: Cib, constraint: XmlElement, node: string): Finding | undefined {
  const isSet = attributesOfNode(cib, node).some(({ attributes }) => attributes.name === pingId);
  if (isSet || !testedAttributes(constraint).includes(pingId)) return undefined;
  return problem(
    `${node} has not yet reported which --ping addresses it reaches (node attribute ${pingId})`,
    `wait until a minute after it has joined or left standby; if that does not help, check that ${pingId} runs there, and run attrd_updater --refresh`,
  );
}

function locationText(cib: Cib, constraint: XmlElement, node: string): string {
  const { id, score = '', node: named = node, 'resource-discovery': discovery } = constraint.attributes;
  const others = namedResources(constraint).filter((resource) => resource !== groupId);
  const links = foreignTies(cib)
    .filter((tie) => namedResources(tie).some((resource) => others.includes(resource) && !isOwn(cib, resource)))
    .map(({ attributes }) => attributes.id ?? '');
  const tested = testedAttributes(constraint);
  const details = [
    ...(others.length > 0 ? [`for ${listText(others)}`] : []),
    ...(links.length > 0 ? [`see also ${listText(links)}`] : []),
    ...(tested.length > 0 ? [`by the node attribute ${listText(tested)}`] : []),
    ...(discovery === 'exclusive' ? ['resource-discovery=exclusive'] : []),
  ];
  const effect = named === node || score.startsWith('-') ? `${named} is banned` : `${named} is preferred to ${node}`;
  return `${effect} by the constraint ${id}${details.length > 0 ? ` (${details.join('; ')})` : ''}`;
}

function locationAdvice(constraint: XmlElement, node: string): Remedy {
  const { id = '' } = constraint.attributes;
  if (testedAttributes(constraint).length > 0)
    return remedy`if the attributes are wrong or missing, repair what sets them on ${node}, and otherwise correct the constraint ${id}; to see the attributes: ${{ command: 'crm_mon -1A' }}`;
  return remedy`unless that is intended, ${{ deleteConstraint: id }}`;
}

/** The node attributes that a constraint's rules depend on, other than the built-in ones. */
function testedAttributes(constraint: XmlElement): string[] {
  const names = [
    ...descendants(constraint, 'expression').map(({ attributes }) => attributes.attribute),
    ...descendants(constraint, 'rule').map(({ attributes }) => attributes['score-attribute']),
  ];
  return [...new Set(names.flatMap((name) => (name && !/^#(uname|id|kind)$/.test(name) ? [name] : [])))];
}

function ties(cib: Cib, node: string): PossibleCause[] {
  return foreignTies(cib).map((constraint) => {
    const { id = '', ticket } = constraint.attributes;
    const named = [...namedResources(constraint), ...(ticket ? [`the ticket ${ticket}`] : [])];
    const finding = problem(
      `the constraint ${id} between ${listText(named)} cannot be met on ${node}`,
      remedy`see their state: ${crmMonCommand}; unless that is intended, ${{ deleteConstraint: id }}`,
    );
    return { elements: [constraint], finding };
  });
}

/** DRBD's agent raises a node's score only at its first monitor after a synchronisation. */
function promotionScores({ cib, clusterNodes }: Cluster, node: string): PossibleCause[] {
  return drbdClones(cib).flatMap((clone) => {
    const own = promotionScore(cib, clone, node)?.attributes.value;
    const higher = clusterNodes
      .flatMap((other) => promotionScore(cib, clone, other) ?? [])
      .filter(({ attributes }) => Number(attributes.value) > Number(own));
    const finding = problem(
      `${clone.id} has a lower promotion score on ${node} (${own}) than on another node`,
      'once the copy is up to date, its next monitor there raises the score',
    );
    return higher.length > 0 ? [{ elements: higher, finding }] : [];
  });
}

/** The colocations, orders and tickets, except those that hold the management node together. */
function foreignTies(cib: Cib): XmlElement[] {
  return constraints(cib).filter((constraint) => {
    const { name, attributes } = constraint;
    if (name === 'rsc_location') return false;
    const isInternal = namedResources(constraint).every((id) => isOwn(cib, id));
    return !isInternal || name === 'rsc_ticket' || attributes.score?.startsWith('-');
  });
}

function namedResources(constraint: XmlElement): string[] {
  const direct = ['rsc', 'rsc-pattern', 'with-rsc', 'first', 'then'].map((name) => constraint.attributes[name]);
  const inSets = descendants(constraint, 'resource_ref').map(({ attributes }) => attributes.id);
  return [...direct, ...inSets].filter((id) => id !== undefined);
}
