import { wordsOf } from '../../ocf/parameters';
import { type Cib, findResource, type XmlElement } from '../../pacemaker/cib';
import { groupId, ocfProvider } from '../configuration/model';
import {
  groupResources,
  network,
  type ResourceDefinition,
  resourceDefinitions,
  services,
} from '../configuration/resources';
import { registeredParameters } from './group';

// What an administrator has deleted from the management node's configuration.

/** The resource of this definition, in the group or not. Undefined if there is none, or its id belongs to another agent's. */
export function ownPrimitive(cib: Cib, { name, type }: ResourceDefinition): XmlElement | undefined {
  const found = findResource(cib, name);
  return found?.attributes.provider === ocfProvider && found.attributes.type === type ? found : undefined;
}

/** The ids of the resources that the registered group lacks, and without which some of xCAT's services do not run. */
export function missingResourceIds(cib: Cib): string[] {
  const parameters = registeredParameters(cib);
  if (!parameters) return [];
  // In a pair of the first release, xcat-services runs DNS and DHCP itself.
  const needsNetwork = wordsOf(parameters[services.name]?.except).includes('network');
  return [...missingMemberIds(cib), ...(needsNetwork && !findResource(cib, network.name) ? [network.name] : [])];
}

export function missingMemberIds(cib: Cib): string[] {
  return groupResources
    .map(({ name }) => name)
    .filter((id) => findResource(cib, id)?.parent?.attributes.id !== groupId);
}

/** The resources that a deletion of the group has left in the cluster: crm leaves all of them, and pcs leaves xcat-network. */
export function ungroupedResourceIds(cib: Cib): string[] {
  if (findResource(cib, groupId)) return [];
  return resourceDefinitions
    .filter((one) => ownPrimitive(cib, one)?.parent?.name === 'resources')
    .map(({ name }) => name);
}

/** Whether the group lacks a member, or has been deleted without all of its resources. */
export function isGroupBroken(cib: Cib): boolean {
  return (registeredParameters(cib) ? missingMemberIds(cib) : ungroupedResourceIds(cib)).length > 0;
}
