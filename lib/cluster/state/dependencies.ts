import { type Cib, constraints, descendants, findResource, type XmlElement } from '../../pacemaker/cib';
import { diskId, groupId } from '../configuration/model';

/** A resource, and every top-level resource that it needs, directly or through others, by a mandatory order or colocation. */
export function neededResources(cib: Cib, id: string): XmlElement[] {
  const edges = constraints(cib)
    .flatMap(edgesOf)
    .map((edge) => edge.map((end) => topLevel(findResource(cib, end ?? ''))));
  const needed = new Set([topLevel(findResource(cib, id))]);
  // Iterating over a Set also visits the elements added during the loop.
  for (const resource of needed) {
    for (const [dependent, other] of edges) if (resource && dependent === resource) needed.add(other);
  }
  return [...needed].filter((resource) => resource !== undefined);
}

/** The pairs of a dependent resource and the one that it needs. */
function edgesOf(constraint: XmlElement): (string | undefined)[][] {
  const { rsc, first, then, kind = 'Mandatory', score } = constraint.attributes;
  if (constraint.name === 'rsc_colocation') {
    return /^\+?INFINITY$/.test(score ?? '') ? [[rsc, constraint.attributes['with-rsc']]] : [];
  }
  if (constraint.name !== 'rsc_order' || kind !== 'Mandatory' || score === '0') return [];
  const listed = descendants(constraint, 'resource_ref').map(({ attributes }) => attributes.id);
  return [[then, first], ...listed.slice(1).map((id, at) => [id, listed[at]])];
}

/** The groups and clones around a resource, from the inside out. */
export function parentResources({ parent }: XmlElement): XmlElement[] {
  return parent && parent.name !== 'resources' ? [parent, ...parentResources(parent)] : [];
}

const topLevel = (resource: XmlElement | undefined) => resource && (parentResources(resource).at(-1) ?? resource);

export const memberPrimitives = (resource: XmlElement) =>
  resource.name === 'primitive' ? [resource] : descendants(resource, 'primitive');

/** The primitives without which the group, or another resource, does not start, its own included. */
export function neededPrimitives(cib: Cib, id = groupId): XmlElement[] {
  return neededResources(cib, id).flatMap(memberPrimitives);
}

/** The Filesystem and DRBD primitives that the group, or another resource, needs, and xcat-disk below them. */
export function storagePrimitives(cib: Cib, id = groupId): XmlElement[] {
  return neededPrimitives(cib, id).filter(
    ({ attributes }) => attributes.type === 'Filesystem' || attributes.type === 'drbd' || attributes.id === diskId,
  );
}

export function storageIds(cib: Cib): string[] {
  return storagePrimitives(cib).map(({ attributes: { id = '' } }) => id);
}

/** The ids of the storage primitives and of their enclosing groups and clones, which a constraint may also name. */
export function storageAndParentIds(cib: Cib): string[] {
  return storagePrimitives(cib).flatMap((one) => [one, topLevel(one)].flatMap((each) => each?.attributes.id ?? []));
}
