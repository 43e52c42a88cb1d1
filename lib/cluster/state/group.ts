import { type Finding, problem } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import {
  type Cib,
  clusterNodes,
  clusterProperty,
  constraints,
  descendants,
  findConstraint,
  findResource,
  isFalse,
  isStoppedByRole,
  isTrue,
  metaOf,
  nvpairValues,
  type XmlElement,
} from '../../pacemaker/cib';
import { localTimeText, parseCrmTime } from '../../pacemaker/time';
import { isUngroupedCoreId } from '../configuration/colocated';
import { diskId, filesystemId, groupId, locationPrefix, retryAttribute } from '../configuration/model';
import { resourceDefinitions, services, shareddata } from '../configuration/resources';
import { addressResourceIds } from './colocated';

/** The parameters of the registered resources, by resource and name; undefined when the group is not registered. */
export function registeredParameters(cib: Cib): Record<string, Record<string, string>> | undefined {
  if (findResource(cib, groupId)?.name !== 'group') return undefined;
  return Object.fromEntries(
    resourceDefinitions.flatMap(({ name }) => {
      const resource = findResource(cib, name);
      return resource ? [[name, nvpairValues(resource, 'instance_attributes')]] : [];
    }),
  );
}

/** The id of the group's last member: xcat-services, unless the site has appended a resource of its own. */
export function lastMemberId(cib: Cib): string {
  const group = findResource(cib, groupId);
  return (group && descendants(group, 'primitive').at(-1)?.attributes.id) ?? services.name;
}

/** The cluster nodes that the set-up has banned the group from. */
export function bannedNodes(cib: Cib): string[] {
  return clusterNodes(cib).filter((node) => findConstraint(cib, `${locationPrefix}${node}`));
}

/** Whether the group is registered stopped: it is banned from all nodes until the last one is set up. */
export function isBannedEverywhere(cib: Cib): boolean {
  const banned = bannedNodes(cib);
  return banned.length > 0 && banned.length === clusterNodes(cib).length;
}

/** The ids of the group and its resources. */
const ownIds: readonly string[] = [groupId, ...resourceDefinitions.map(({ name }) => name)];

/** Which of xcat-disk, the group and its resources are stopped by target-role. */
export function disabledResourceIds(cib: Cib): string[] {
  return [diskId, ...ownIds, ...addressResourceIds(cib)].filter((id) => isStoppedByRole(findResource(cib, id)));
}

/** The resources whose fail counts xcatha-retry.timer may clear, in start order. None where it is turned off. */
export function retryableIds(cib: Cib): string[] {
  const setting = (id: string) => metaOf(findResource(cib, id))[retryAttribute];
  if (isFalse(setting(groupId))) return [];
  return [
    ...(hasDiskResource(cib) ? [diskId] : []),
    ...(isTrue(setting(filesystemId)) ? [filesystemId] : []),
    ...resourceDefinitions.map(({ name }) => name),
    ...addressResourceIds(cib),
  ];
}

/** A constraint that a move of the group or of one of its resources has set (cli-prefer, cli-ban), whichever tool made it. */
export interface MoveConstraint {
  readonly id: string;
  /** The resource to move. */
  readonly resource: string;
  readonly way: 'to' | 'from';
  readonly node: string;
  /** Unix time at which it expires. Undefined if it is permanent. */
  readonly ends: number | undefined;
}

function isMove({ attributes: { id = '', rsc = '' } }: XmlElement): boolean {
  return /^cli-(ban|prefer)-/.test(id) && (ownIds.includes(rsc) || isUngroupedCoreId(rsc));
}

/** All move constraints on the group and its resources. */
export function moveConstraints(cib: Cib): MoveConstraint[] {
  return constraints(cib).filter(isMove).map(readConstraint);
}

/** Those whose lifetime has not passed. The others stay in the CIB, without effect. */
export function movesInEffect(cib: Cib): MoveConstraint[] {
  return moveConstraints(cib).filter(({ ends }) => ends === undefined || ends >= Date.now() / 1000);
}

/** Parses a move constraint. One with a lifetime names its node in a rule, next to the expiry date. */
function readConstraint(constraint: XmlElement): MoveConstraint {
  const { id = '', rsc: resource = '', node } = constraint.attributes;
  const expression = descendants(constraint, 'expression').find(({ attributes }) => attributes.attribute === '#uname');
  const end = descendants(constraint, 'date_expression').find(({ attributes }) => attributes.operation === 'lt');
  const ends = parseCrmTime(end?.attributes.end ?? '');
  return {
    id,
    resource,
    way: id.startsWith('cli-prefer-') ? 'to' : 'from',
    node: node ?? expression?.attributes.value ?? '',
    ends: Number.isNaN(ends) ? undefined : ends,
  };
}

/** Returns all constraints that permanently ban the group from a node. Move constraints do not count. */
export function groupBans(cib: Cib): { readonly id: string; readonly node: string }[] {
  return constraints(cib)
    .filter((constraint) => !isMove(constraint))
    .filter(({ attributes: { rsc, score = '' } }) => rsc === groupId && /^-inf(inity)?$/i.test(score))
    .flatMap(({ attributes: { id = '', node } }) => (node === undefined ? [] : [{ id, node }]));
}

/** Whether two constraints are those of the same move. */
export function isSameMove(one: Pick<MoveConstraint, 'resource' | 'way' | 'node'>, other: typeof one): boolean {
  return one.resource === other.resource && one.way === other.way && one.node === other.node;
}

/** Describes another move that is in the way, and what to do about it. */
export function moveConflictProblem({ id, resource, way, node, ends }: MoveConstraint): Finding {
  const move = way === 'to' ? `another move of ${resource} to` : `a ban or another move of ${resource} away from`;
  const [end, wait] =
    ends === undefined ? ['does not expire', ''] : [`expires at ${localTimeText(ends)}`, 'wait for the move, or, '];
  const advice = remedy`${wait}if it is no longer wanted, clear it with ${{ clear: resource }}`;
  return problem(`${move} ${node} has set the constraint ${id}, which ${end}`, advice);
}

/** In an opt-in cluster a newly registered resource would start nowhere. */
export function optInProblem(cib: Cib): { readonly evidence: string; readonly remedy: Remedy } | undefined {
  if (!isFalse(clusterProperty(cib, 'symmetric-cluster')) || registeredParameters(cib)) return undefined;
  return {
    evidence: 'xcatha does not support an opt-in cluster (symmetric-cluster=false)',
    remedy: remedy`place your other resources with -INFINITY constraints, then ${{ setProperty: { name: 'symmetric-cluster', value: 'true' } }}`,
  };
}

export function hasDiskResource(cib: Cib): boolean {
  return findResource(cib, diskId)?.attributes.type === shareddata.type;
}
