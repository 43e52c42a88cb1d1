import { parentResources } from '../../cluster/state/dependencies';
import type { Remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { xmlAttributes } from '../../ocf/xml';
import { type Cib, childrenOf, elementById, findResource, isFalse, isTrue, type XmlElement } from '../../pacemaker/cib';

// The meta attributes by which an administrator stops a resource or takes it from the cluster: where they are set, and how to undo them.

const defaultValues: Readonly<Record<string, string>> = {
  'is-managed': 'true',
  maintenance: 'false',
  'target-role': 'Started',
};

/**
 * The nvpairs that make a resource unmanaged: its own, and those that it inherits. Only Pacemaker evaluates rules, so a set that has one
 * should be blamed only if nothing else explains the state.
 */
export function unmanagingSettings(cib: Cib, id: string, { withRules = false } = {}): XmlElement[] {
  const sets = metaSetsOf(cib, id).filter((set) => withRules || childrenOf(set, 'rule').length === 0);
  const pairs = sets.flatMap((set) => resolvedChildren(cib, set, 'nvpair'));
  return [...leadingPairs(pairs, 'is-managed', isFalse), ...leadingPairs(pairs, 'maintenance', isTrue)];
}

/** The pairs of one name that have the value, up to the first that has another one and so overrides the rest. */
function leadingPairs(pairs: readonly XmlElement[], name: string, hasValue: (value?: string) => boolean): XmlElement[] {
  const named = pairs.filter(({ attributes }) => attributes.name === name);
  const overriding = named.findIndex(({ attributes }) => !hasValue(attributes.value));
  return overriding === -1 ? named : named.slice(0, overriding);
}

/** The sets from which a resource takes its meta attributes, nearest first. */
function metaSetsOf(cib: Cib, id: string): XmlElement[] {
  const resource = findResource(cib, id);
  if (!resource) return [];
  const template = findResource(cib, resource.attributes.template ?? '');
  const holders = [resource, template, ...parentResources(resource), ...childrenOf(cib.configuration, 'rsc_defaults')];
  return holders.flatMap((holder) => (holder ? resolvedChildren(cib, holder, 'meta_attributes') : []));
}

/** The children of one name, with each id-ref replaced by the element that it refers to. */
function resolvedChildren(cib: Cib, parent: XmlElement, name: string): XmlElement[] {
  return childrenOf(parent, name).map((child) => {
    const reference = child.attributes['id-ref'];
    return (reference && elementById(cib.configuration, reference)) || child;
  });
}

/**
 * Undoes one nvpair of is-managed, maintenance or target-role, on the resource that has it. A command for the group would not do: crm
 * changes the members' own settings only after a question on a terminal.
 */
export function undoSetting(pair: XmlElement): Remedy {
  const { name = '' } = pair.attributes;
  const resource = resourceForShells(pair);
  if (resource === undefined) return modifyCommand(pair, { value: defaultValues[name] ?? '' });
  if (name === 'is-managed') return { manage: resource };
  return name === 'maintenance' ? { endMaintenance: resource } : { start: resource };
}

/** The command that sets attributes of one element of the CIB, wherever that is. */
export function modifyCommand({ name, attributes: { id = '' } }: XmlElement, changes: Record<string, string>): Remedy {
  const xml = `<${name}${xmlAttributes({ id, ...changes })}/>`;
  return { command: `cibadmin --modify -X ${shellWord(xml)}` };
}

/** The id of the resource that has this nvpair, if both shells would change it. pcs edits only the first set of a resource. */
function resourceForShells({ parent: set }: XmlElement): string | undefined {
  const holder = set?.parent;
  if (!holder || holder.name === 'rsc_defaults' || holder.name === 'template') return undefined;
  return childrenOf(holder, 'meta_attributes')[0] === set ? holder.attributes.id : undefined;
}
