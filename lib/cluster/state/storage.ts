import { trimSlash } from '../../host/files/paths';
import { withTagForOption } from '../../host/storage/boot-mounts';
import { Failure } from '../../ocf/failure';
import {
  type Cib,
  filesystemResources,
  findResource,
  isTrue,
  metaOf,
  nvpairValues,
  type XmlElement,
} from '../../pacemaker/cib';
import { devicePathOfTag } from '../configuration/device-tag';
import { isOnDisk, parseStorage, type Storage } from '../configuration/storage';
import { memberPrimitives, parentResources, storagePrimitives } from './dependencies';
import type { ClusterStatus } from './status';

/**
 * Parses `--after` and resolves it in the CIB. A promotable clone means its promoted instance, with or without `:promoted`. A primitive
 * inside a clone means the clone, because constraints must name that.
 * @throws Failure `bad-option` (2), `after-unknown` when there is no such resource, `after-fencing`, `after-not-promotable`, `after-below`
 * when another resource mounts `directory`.
 */
export function resolveStorage(text: string, cib: Cib, directory?: string): Storage {
  const wanted = parseStorage(text);
  const named = findResource(cib, wanted.id);
  if (!named || !['primitive', 'group', 'clone', 'master', 'bundle'].includes(named.name)) {
    throw new Failure('after-unknown', `--after ${wanted.id}: the cluster has no resource of that name`);
  }
  if (isFencing(named)) {
    throw new Failure(
      'after-fencing',
      `--after ${wanted.id}: ${wanted.id} is a fencing device, not storage; name the resource that provides the shared directory`,
    );
  }
  const resource = cloneAround(named) ?? named;
  const promotable = isPromotable(resource);
  if (wanted.promoted && !promotable) {
    throw new Failure(
      'after-not-promotable',
      `--after ${text}: ${wanted.id} is no promotable clone; write --after ${wanted.id}`,
    );
  }
  const mounts = directory === undefined ? [] : filesystemIdChains(cib, directory);
  if (mounts.length > 0 && !mounts.some((ids) => ids.includes(resource.attributes.id ?? ''))) {
    throw new Failure(
      'after-below',
      `--after ${text}: ${directory} is mounted by ${mounts[0]?.[0]}, which need not be ready when ${wanted.id} is: write --after ${mounts[0]?.[0]}`,
    );
  }
  const lastMember = resource.name === 'group' ? memberPrimitives(resource).at(-1)?.attributes.id : undefined;
  return {
    id: resource.attributes.id ?? wanted.id,
    promoted: promotable,
    oldRoles: usesMasterRole(cib),
    ...(lastMember && { lastMember }),
  };
}

/** Whether the element is a fencing device, or a group or clone of fencing devices. */
function isFencing(element: XmlElement): boolean {
  const primitives = memberPrimitives(element);
  return primitives.length > 0 && primitives.every((primitive) => primitive.attributes.class === 'stonith');
}

function cloneAround(element: XmlElement): XmlElement | undefined {
  return parentResources(element).find(({ name }) => name === 'clone' || name === 'master');
}

/** `master` is how Pacemaker 1.1 wrote a promotable clone; 2.x still reads it. */
export function isPromotable(element: XmlElement): boolean {
  return element.name === 'master' || (element.name === 'clone' && isTrue(metaOf(element).promotable));
}

/** Before pacemaker-3.7 the schema knows the role Promoted by its old name, Master, only. */
export function usesMasterRole({ schema }: Cib): boolean {
  const [, major, minor] = /^pacemaker-(\d+)\.(\d+)$/.exec(schema) ?? [];
  return major !== undefined && (Number(major) < 3 || (Number(major) === 3 && Number(minor) < 7));
}

/**
 * For each Filesystem resource that mounts the directory or a parent of it, returns its id and those of its enclosing groups and clones.
 */
export function filesystemIdChains(cib: Cib, directory: string): string[][] {
  return filesystemResources(cib, directory).map((primitive) =>
    [primitive, ...parentResources(primitive)].map(({ attributes: { id = '' } }) => id),
  );
}

/** A file system that the cluster mounts on one node at a time. */
export interface ExclusiveMount {
  /** The id of its Filesystem resource. */
  readonly id: string;
  readonly device: string;
  readonly directory: string;
  /** False for an export of a server, or a directory that is bound. */
  readonly isDisk: boolean;
}

/** The file systems that the group needs, or another resource, without those that a clone mounts on all nodes. */
export function exclusiveMounts(cib: Cib, id?: string): ExclusiveMount[] {
  return storagePrimitives(cib, id)
    .filter((primitive) => primitive.attributes.type === 'Filesystem' && !cloneAround(primitive))
    .map((primitive) => {
      const { device = '', directory = '', options } = nvpairValues(primitive, 'instance_attributes');
      // The agent takes the options -U and -L of mount(8) for a device too.
      const path = devicePathOfTag(withTagForOption(device)) ?? device;
      return {
        id: primitive.attributes.id ?? '',
        device: path,
        directory: trimSlash(directory),
        isDisk: isOnDisk({ device: path, options }),
      };
    });
}

/** The nodes on which any part of a resource is active or, for a promotable clone, promoted. */
export function nodesRunning(resource: XmlElement, { allResources }: ClusterStatus): string[] {
  const ids = memberPrimitives(resource).map(({ attributes }) => attributes.id);
  const counts = (role: string) => !isPromotable(resource) || role === 'Promoted' || role === 'Master';
  const instances = allResources.filter(({ id, role }) => ids.includes(id) && counts(role));
  return [...new Set(instances.flatMap(({ nodes }) => nodes))];
}

/** Storage that the cluster has mounted on another node. `resource` is the one to move: the file system, or its group. */
export interface PeerMount {
  readonly resource: string;
  readonly node: string;
}

/** Finds the other node that has the directory, if the cluster mounts it on one node at a time. */
export function findPeerMount(
  { cib, situation, node: self }: { readonly cib: Cib; readonly situation: ClusterStatus; readonly node: string },
  directory: string,
): PeerMount | undefined {
  for (const filesystem of filesystemResources(cib, directory).filter((one) => !cloneAround(one))) {
    const node = nodesRunning(filesystem, situation).find((name) => name !== self);
    const { attributes } = filesystem.parent?.name === 'group' ? filesystem.parent : filesystem;
    if (node !== undefined) return { resource: attributes.id ?? '', node };
  }
  return undefined;
}
