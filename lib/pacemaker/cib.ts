import { Failure, truncateText } from '../ocf/failure';
import { exemptFromMasking } from '../ocf/secrets';

/** An XML element without text content: the CIB and the output of Pacemaker's tools use only attributes. */
export interface XmlElement {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly XmlElement[];
  readonly parent: XmlElement | undefined;
}

interface RawElement {
  '#name': string;
  $?: Record<string, string>;
  $$?: RawElement[];
}

/** Parses a document, keeping the order of elements. @throws Failure `unreadable-xml`, which names `source`. */
export async function parseXml(text: string, source: string): Promise<XmlElement> {
  const { parseStringPromise } = await import('xml2js');
  try {
    const options = { explicitChildren: true, preserveChildrenOrder: true, explicitRoot: false };
    return toElement(await parseStringPromise(text, options), undefined);
  } catch {
    throw new Failure('unreadable-xml', `${source} did not answer in XML: ${truncateText(text, 80) || 'no output'}`);
  }
}

function toElement(raw: RawElement, parent: XmlElement | undefined): XmlElement {
  const children: XmlElement[] = [];
  const element = { name: raw['#name'], attributes: raw.$ ?? {}, children, parent };
  for (const child of raw.$$ ?? []) children.push(toElement(child, element));
  return element;
}

/** All elements of one name at any depth, in document order. */
export function descendants(element: XmlElement, name: string): XmlElement[] {
  const found: XmlElement[] = [];
  const search = (parent: XmlElement): void => {
    for (const child of parent.children) {
      if (child.name === name) found.push(child);
      search(child);
    }
  };
  search(element);
  return found;
}

/** The direct children of one name. */
export function childrenOf(element: XmlElement, name: string): XmlElement[] {
  return element.children.filter((child) => child.name === name);
}

/** The only child of that name; an empty one where there is none. */
function childOf(parent: XmlElement, name: string): XmlElement {
  return childrenOf(parent, name)[0] ?? { name, attributes: {}, children: [], parent };
}

/** The element with this id at any depth, or undefined. */
export function elementById(element: XmlElement, id: string): XmlElement | undefined {
  for (const child of element.children) {
    const found = child.attributes.id === id ? child : elementById(child, id);
    if (found) return found;
  }
  return undefined;
}

/** The cluster's configuration, as read at one moment. */
export interface Cib {
  /** The original XML, for backups and comparisons. */
  readonly text: string;
  readonly configuration: XmlElement;
  /** The schema version, such as pacemaker-3.0. A cluster keeps its first schema until it is upgraded. */
  readonly schema: string;
}

/** Reads a CIB document. @throws Failure `unreadable-xml`. */
export async function parseCib(text: string): Promise<Cib> {
  const root = await parseXml(text, 'cibadmin --query');
  return { text, configuration: childOf(root, 'configuration'), schema: root.attributes['validate-with'] ?? '' };
}

/** The resource (primitive, group, clone, bundle, ...) with this id, or undefined. */
export function findResource(cib: Cib, id: string): XmlElement | undefined {
  return elementById(childOf(cib.configuration, 'resources'), id);
}

/** The constraint with this id, or undefined. */
export function findConstraint(cib: Cib, id: string): XmlElement | undefined {
  return constraints(cib).find((constraint) => constraint.attributes.id === id);
}

export function constraints(cib: Cib): readonly XmlElement[] {
  return childOf(cib.configuration, 'constraints').children;
}

/** The nodes that have an entry of their own: cluster nodes, and others that have been given attributes. */
export function nodeElements(cib: Cib): XmlElement[] {
  return childrenOf(childOf(cib.configuration, 'nodes'), 'node');
}

/** A node's permanent attributes, by name. */
export function permanentAttributes(cib: Cib, node: string): Record<string, string> {
  const entry = nodeElements(cib).find(({ attributes }) => attributes.uname === node);
  return entry ? nvpairValues(entry, 'instance_attributes') : {};
}

/** The node_state elements of one node, or of all. They are in the status section, which is a sibling of the configuration. */
export function nodeStates({ configuration }: Cib, node?: string): XmlElement[] {
  const states = descendants(configuration.parent ?? configuration, 'node_state');
  return states.filter(({ attributes }) => node === undefined || attributes.uname === node);
}

/** The nvpairs of a node's transient and permanent attributes. */
export function attributesOfNode(cib: Cib, node: string): XmlElement[] {
  return [...nodeStates(cib), ...nodeElements(cib)]
    .filter(({ attributes }) => attributes.uname === node)
    .flatMap((entry) => descendants(entry, 'instance_attributes'))
    .flatMap((set) => childrenOf(set, 'nvpair'));
}

/** The names of all nodes that resources could run on. Remote and guest nodes are resources, and seldom listed as nodes. */
export function allNodes(cib: Cib): string[] {
  const listed = nodeElements(cib).map(({ attributes: { uname = '' } }) => uname);
  const remote = primitives(cib).flatMap((primitive) => {
    const { id = '', provider, type } = primitive.attributes;
    const guest = metaOf(primitive)['remote-node'];
    return [...(provider === 'pacemaker' && type === 'remote' ? [id] : []), ...(guest ? [guest] : [])];
  });
  return [...new Set([...listed, ...remote])];
}

/** The names of the cluster nodes, also of those that are down; without remote and guest nodes. */
export function clusterNodes(cib: Cib): string[] {
  return nodeElements(cib).flatMap(({ attributes: { type = 'member', uname = '' } }) =>
    type === 'member' ? [exemptFromMasking(uname)] : [],
  );
}

/** A cluster property such as stonith-enabled, or undefined where it is not set. */
export function clusterProperty(cib: Cib, name: string): string | undefined {
  return propertyNvpair(cib, name)?.attributes.value;
}

/** The nvpair that sets a cluster property, or undefined. */
export function propertyNvpair(cib: Cib, name: string): XmlElement | undefined {
  const pairs = nvpairsOf(childOf(cib.configuration, 'crm_config'), 'cluster_property_set');
  return pairs.find((pair) => pair.attributes.name === name);
}

/** Whether failed nodes are fenced, as configured; and the property that turns it off, if so. */
export function fencingSetting(cib: Cib): { readonly enabled: boolean; readonly offBy: string } {
  // Pacemaker 3.0.2 prefers the new name, and earlier releases ignore it. Either name counts, since the next DC may run either release.
  const off = ['fencing-enabled', 'stonith-enabled'].find((name) => isFalse(clusterProperty(cib, name)));
  return { enabled: off === undefined, offBy: off ?? 'stonith-enabled' };
}

/** Returns all primitives, including those in groups and clones. */
export function primitives(cib: Cib): XmlElement[] {
  return descendants(childOf(cib.configuration, 'resources'), 'primitive');
}

/** The Filesystem primitives that mount the directory or a parent of it. */
export function filesystemResources(cib: Cib, directory: string): XmlElement[] {
  return descendants(cib.configuration, 'primitive').filter((primitive) => {
    if (primitive.attributes.type !== 'Filesystem') return false;
    const point = nvpairsOf(primitive, 'instance_attributes').find((pair) => pair.attributes.name === 'directory');
    const path = point?.attributes.value?.replace(/\/+$/, '');
    return path !== undefined && `${directory}/`.startsWith(`${path}/`);
  });
}

/** Whether a constraint that names a resource, or the group or clone that it is in, keeps it off a node. */
export function isBannedFrom(cib: Cib, { attributes: { id }, parent }: XmlElement, node: string): boolean {
  if (id === undefined) return false;
  const isBan = ({ name, attributes: { rsc, node: where, score } }: XmlElement) =>
    name === 'rsc_location' && rsc === id && where === node && score === '-INFINITY';
  return constraints(cib).some(isBan) || (parent !== undefined && isBannedFrom(cib, parent, node));
}

/** Whether a resource, or the group or clone that it is in, is stopped on purpose. */
export function isDisabled(resource: XmlElement): boolean {
  return isStoppedByRole(resource) || (resource.parent !== undefined && isDisabled(resource.parent));
}

/** Whether the resource's own target-role is Stopped. */
export function isStoppedByRole(resource: XmlElement | undefined): boolean {
  return /^stopped$/i.test(metaOf(resource)['target-role'] ?? '');
}

/** The parameters of the resource with this id; undefined if there is no such resource. */
export function resourceParameters(cib: Cib, id: string): Record<string, string> | undefined {
  const resource = findResource(cib, id);
  return resource && nvpairValues(resource, 'instance_attributes');
}

export const metaOf = (resource: XmlElement | undefined) => (resource ? nvpairValues(resource, 'meta_attributes') : {});

/** The nvpairs in an element's own sets of one kind (`instance_attributes`, `meta_attributes`, ...), those under a rule left out. */
export function nvpairsOf(element: XmlElement, setName: string): XmlElement[] {
  return nvsetsWithoutRules(element, setName).flatMap((set) => childrenOf(set, 'nvpair'));
}

/** Like nvpairsOf, but returns names and values. If a name is repeated, the first value wins, as in Pacemaker. */
export function nvpairValues(element: XmlElement, setName: string): Record<string, string> {
  const pairs = nvpairsOf(element, setName).map(({ attributes: { name = '', value = '' } }) => [name, value]);
  return Object.fromEntries(pairs.reverse());
}

/** Returns an element's own sets of one kind, except those that have a rule or are an id-ref. */
export function nvsetsWithoutRules(element: XmlElement, setName: string): XmlElement[] {
  return childrenOf(element, setName).filter(
    (set) => set.attributes.id !== undefined && childrenOf(set, 'rule').length === 0,
  );
}

/** Whether Pacemaker reads the value as true. */
export function isTrue(text: string | undefined): boolean {
  return /^(true|on|yes|y|1)$/i.test(text ?? '');
}

/** Whether Pacemaker reads the value as false. This differs from "not true", because an unset property has its own default. */
export function isFalse(text: string | undefined): boolean {
  return /^(false|off|no|n|0)$/i.test(text ?? '');
}
