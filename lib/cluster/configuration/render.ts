import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { decodeText, readSmallFile, textLines } from '../../host/files/text-file';
import { selfPath } from '../../host/programs/self';
import { errorText, Failure } from '../../ocf/failure';
import { escapeXmlAttr } from '../../ocf/xml';
import { powerOnAttribute } from '../../pacemaker/fencing/devices';
import {
  buildModel,
  type ClusterModel,
  type Constraint,
  type FenceDevice,
  ocfProvider,
  type Resource,
  type UngroupedResource,
  ungroupedResources,
} from './model';
import { quoteByFormat, whyCibCannotStore, whyCrmshChangesValue } from './quoting';
import { db } from './resources';
import { fillTemplate, type Scope } from './template';

/** The template file of each format. */
const templateFiles = { crm: 'group.crm', pcs: 'group.pcs', cib: 'group.xml' } as const;

export type Format = keyof typeof templateFiles;

/** The lists of the templates that only some sites need. */
const furtherLists = ['addresses', 'units', 'drbds', 'disks'] as const;

/** The formats, in the order in which messages list them. */
export const formats = Object.keys(templateFiles) as readonly Format[];

/**
 * Renders the model with the format's template from the directory `templates`, by default xcatha's own.
 * @throws Failure `bad-option` (2) for a value that would not reach the CIB unchanged, `bad-template` (2), `no-templates` (5).
 */
export function render(model: ClusterModel, format: Format, templates?: string): string {
  const { text, file, inserted } = fillFile(model, format, templates);
  const ids = [model.id, ...allResources(model).map(({ id }) => id)];
  const code = withoutComments(text);
  const isUsed = (id: string) => inserted.has(id) && code.includes(id);
  if (ids.some(isUsed) || definedIds(code).some((id) => ids.includes(id))) return text;
  const advice = `check that it is the right file, or begin with a copy of the ${templateFiles[format]} shipped with xcatha`;
  throw new Failure('bad-template', `${file} yields none of xcatha's resources: ${advice}`);
}

/** Removes the comments of XML, crm and the shell. */
function withoutComments(text: string): string {
  return text.replace(/<!--[\s\S]*?(?:-->|$)|(?<!\S)#.*/g, '');
}

/** The ids of the resources that XML or statements for crm or pcs define. The lines of a log, which have a time, do not count. */
function definedIds(text: string): string[] {
  const lines = text.replaceAll('\\\n', ' ').split('\n');
  const statements = lines.filter((line) => !/^[^<]{0,40}\d\d:\d\d:\d\d/.test(line)).join('\n');
  const definition =
    /(?:<primitive\s(?:[^<>]*\s)?id=|\b(?:primitive|create|group add)\s+(?:--[\w-]+\s+)*)["']?([\w.-]+)/g;
  return [...statements.matchAll(definition)].map(([, id = '']) => id);
}

/** A filled template. */
interface FilledFile {
  readonly text: string;
  readonly file: string;
  /** The values that its tags have inserted. */
  readonly inserted: ReadonlySet<string>;
}

function fillFile(model: ClusterModel, format: Format, templates: string | undefined): FilledFile {
  const problem = valueProblem(model, format);
  if (problem) throw new Failure('bad-option', problem);
  const file = join(templates || templateDirectory(), templateFiles[format]);
  const inserted = new Set<string>();
  const quote = (value: string): string => {
    inserted.add(value);
    return quoteByFormat[format](value);
  };
  const template = readTemplate(file);
  const scope = templateScope(model, format);
  const filled = fillTemplate(template, scope, quote, file);
  const missing = missingBlock(template, scope, format);
  if (missing)
    throw new Failure(
      'bad-template',
      `${file} lacks {{#each ${missing}}}: copy it from the template shipped with xcatha`,
    );
  const lacks = (meta: string) => !filled.includes(meta) && model.fences.some((fence) => hasMeta(fence, meta));
  if (lacks(powerOnAttribute))
    return fillFile({ ...model, fences: model.fences.map(withOwnPowerOn) }, format, templates);
  // pcs adds provides=unfencing itself.
  if (format !== 'pcs' && lacks('provides')) {
    const advice = 'copy the fences block from the template shipped with xcatha';
    throw new Failure('bad-template', `${file} does not write meta provides=unfencing: ${advice}`);
  }
  return { text: format === 'crm' ? endContinuations(filled) : filled, file, inserted };
}

/** A list that the configuration needs, and that the template leaves out. One that does not list the members spells everything out. */
function missingBlock(template: string, scope: Scope, format: Format): string | undefined {
  const used = Array.from(template.matchAll(/\{\{#(?:each|if)\s+(\w+)\s*\}\}/g), ([, name]) => name);
  if (!used.includes('members')) return undefined;
  const lists = ['network', ...furtherLists, 'databaseOrders', 'levels', ...(format === 'pcs' ? ['secrets'] : [])];
  return lists.find((name) => !used.includes(name) && Array.isArray(scope[name]) && scope[name].length > 0);
}

function hasMeta({ meta }: FenceDevice, name: string): boolean {
  return meta.settings.some((one) => one.name === name);
}

/** Leaves the "on" to Pacemaker, for a template with its own meta attributes. The parameter alone would leave a fenced node off. */
function withOwnPowerOn(fence: FenceDevice): FenceDevice {
  const without = (set: FenceDevice['meta'], name: string) => ({
    ...set,
    settings: set.settings.filter((one) => one.name !== name),
  });
  const device = { ...fence.device, params: without(fence.device.params, 'pcmk_on_action') };
  return hasMeta(fence, powerOnAttribute) ? { ...fence, device, meta: without(fence.meta, powerOnAttribute) } : fence;
}

function allResources(model: ClusterModel): Resource[] {
  const { resources, fences, arbiter, connectivity } = model;
  const all = [
    ...resources,
    ...ungroupedResources(model).map(({ resource }) => resource),
    ...(arbiter?.devices ?? []),
    connectivity?.resource,
    ...fences.map(({ device }) => device),
  ];
  return all.filter((resource) => resource !== undefined);
}

/** The first parameter that would not arrive in the CIB unchanged by way of a format, and why. */
export function valueProblem(model: ClusterModel, format: Format): string | undefined {
  for (const { id, params } of allResources(model)) {
    for (const { name, value } of params.settings) {
      const unstorable = whyCibCannotStore(value);
      if (unstorable) return `${name} of ${id} ${unstorable}: choose another value`;
      const altered = format === 'crm' ? whyCrmshChangesValue(value) : undefined;
      if (altered) return `${name} of ${id} ${altered}, which crm would alter: use --format cib`;
    }
  }
  return undefined;
}

/**
 * Checks all templates in advance by filling each one. Which is needed later depends on the cluster shell, and on whether the group exists.
 * One that is never needed may be empty.
 * @throws Failure `bad-template`, `no-templates`.
 */
export function checkTemplates(templates?: string, further: readonly UngroupedResource[] = []): void {
  const everything = {
    storage: { id: 'storage', promoted: true },
    noFencing: true,
    notOn: ['node'],
    prefer: 'node',
    fences: [{ node: 'node', agent: 'agent', params: {} }],
    ping: ['10.0.0.1'],
  };
  const mounting = { ...everything, filesystem: { device: '/dev/device', type: 'type', options: 'options' } };
  for (const surroundings of [everything, { ...mounting, further, withoutDisk: true }]) {
    const model = buildModel({ ip: '10.0.0.100', directory: '/directory' }, surroundings);
    for (const format of formats) fillFile(model, format, templates);
  }
}

/**
 * Returns the running program's template directory: PREFIX/share/xcatha/crm-templates for PREFIX/lib/xcatha/xcatha, or the source tree's
 * crm-templates/ for build/js/xcatha.js. It never depends on the current directory.
 * @throws Failure `no-templates` (5).
 */
export function templateDirectory(): string {
  const top = join(dirname(selfPath()), '..', '..');
  const places = [join(top, 'share', 'xcatha', 'crm-templates'), join(top, 'crm-templates')];
  const found = places.find((place) => existsSync(place));
  if (found) return found;
  throw new Failure(
    'no-templates',
    `no templates in ${places[0]}: reinstall xcatha, or give their directory with --templates`,
  );
}

function readTemplate(file: string): string {
  try {
    if (!existsSync(file)) throw new Error('there is no such file');
    return textLines(decodeText(readSmallFile(file).bytes)).join('\n');
  } catch (error) {
    throw new Failure('bad-template', `cannot read the template ${file}: ${errorText(error)}`);
  }
}

/** Removes the line continuation from the last line of each crm object. In the template, every line of an object has one. */
function endContinuations(text: string): string {
  return text.replace(/ \\\n(?=\n|$)/g, '\n');
}

/** The constraints that start further addresses before the database. */
function databaseOrders({ further }: ClusterModel): Scope[] {
  const all = further.flatMap(({ list, constraints }) => (list === 'addresses' ? constraints : []));
  return all.flatMap(({ id, first, next }) => (next === db.name ? [{ id, first, next }] : []));
}

/** Returns the template variables. Sites' own templates depend on these names. */
export function templateScope(model: ClusterModel, format: Format): Scope {
  const { preference, arbiter, connectivity } = model;
  const listed = (name: UngroupedResource['list']): Scope[] =>
    ungroupedResources(model)
      .filter(({ list }) => list === name)
      .map(({ resource, meta, variables }) => ({
        ...resourceScope(resource, format),
        metaSet: meta.id,
        meta: meta.settings,
        ...variables,
      }));
  const ofDevice = model.further.flatMap(({ providesDevice, constraints }) => (providesDevice ? constraints : []));
  const ofStorage = [...ofDevice, model.order, model.startOrder, model.colocation].filter((one) => one !== undefined);
  return {
    group: model.id,
    members: model.resources.map((resource, index) => ({ ...resourceScope(resource), first: index === 0 })),
    firstMember: model.resources[0]?.id,
    secondMember: model.resources[1]?.id,
    metaSet: model.meta.id,
    meta: model.meta.settings,
    network: listed('network'),
    ...Object.fromEntries(furtherLists.map((name) => [name, listed(name)])),
    databaseOrders: databaseOrders(model),
    filesystems: listed('filesystems'),
    orders: ofStorage.flatMap(({ id, first, 'first-action': firstAction, next }) =>
      first ? [{ id, first, firstAction, next }] : [],
    ),
    colocations: ofStorage.filter((one) => 'with-rsc' in one).map(colocationScope),
    locations: (model.locations ?? []).map(({ id, rsc, node }) => ({ id, resource: rsc, node })),
    preferences: preference ? [{ ...preference, resource: preference.rsc }] : [],
    fences: [
      ...(arbiter?.devices ?? []).map((device) => ({
        ...resourceScope(device),
        metaSet: device.meta.id,
        meta: device.meta.settings,
        keptOff: '',
      })),
      ...model.fences.map(({ device, meta, keptOff, node, secrets }) => ({
        ...resourceScope(device),
        // pcs takes values as arguments, which every user can see. It gets a placeholder, which `secrets` replaces.
        params: device.params.settings.map((one) =>
          format === 'pcs' && secrets.includes(one) ? { ...one, value: 'hidden' } : one,
        ),
        metaSet: meta.id,
        meta: meta.settings,
        keptOff,
        node,
      })),
    ],
    secrets: model.fences
      .flatMap(({ secrets }) => secrets)
      .map(({ id, name, value }) => ({ xml: `<nvpair id="${id}" name="${name}" value="${escapeXmlAttr(value)}"/>` })),
    levels: (arbiter?.levels ?? []).map((level) => ({
      ...level,
      index: String(level.index),
      devices: level.devices.join(','),
    })),
    pings: connectivity ? [{ ...resourceScope(connectivity.resource), clone: connectivity.clone }] : [],
    connectivities: (connectivity?.constraints ?? []).map(({ id, rsc, 'score-attribute': attribute }) => ({
      id,
      resource: rsc,
      attribute,
    })),
    // Always true, because xcat-network always has constraints.
    constraints: true,
    propertySet: model.properties.id,
    properties: model.properties.settings,
  };
}

function colocationScope({ id, rsc, 'with-rsc': other, 'with-rsc-role': role }: Constraint): Scope {
  const plain = role === 'Started';
  return { id, resource: rsc, with: other, plain, promoted: !plain, promotedRole: role };
}

/** pcs translates the names of the roles for an old schema by itself, and from 0.12 on refuses the old ones. */
const pcsRoles: Readonly<Record<string, string>> = { Master: 'Promoted', Slave: 'Unpromoted' };

function resourceScope({ id, type, params, operations }: Resource, format?: Format): Scope {
  return {
    id,
    class: 'ocf',
    provider: ocfProvider,
    type,
    paramSet: params.id,
    params: params.settings,
    operations: operations.map(({ attributes, role = '', ...operation }) => ({
      ...operation,
      role: format === 'pcs' ? (pcsRoles[role] ?? role) : role,
      attributeSet: attributes.id,
      attributes: attributes.settings,
    })),
  };
}
