import { toFailure } from '../../findings/finding';
import { readLocalFile } from '../../host/files/local-file';
import { Failure } from '../../ocf/failure';
import { type ClusterAccess, queryCib, runTool, runToolOk } from '../../pacemaker/access';
import { allNodes, type Cib, findResource, parseCib } from '../../pacemaker/cib';
import { corosyncConf, requireNodeNames } from '../../pacemaker/corosync';
import { arbiterId, fenceId } from '../../pacemaker/fencing/devices';
import {
  buildModel,
  type ClusterOptions,
  filesystemId,
  groupId,
  ocfProvider,
  pingId,
  type UngroupedResource,
  ungroupedResources,
} from '../configuration/model';
import { render, valueProblem } from '../configuration/render';
import { agentDefinitions, type GroupOptions, groupResources, optionProblems } from '../configuration/resources';
import { type CibEdits, editFailureTimeouts } from '../fencing/edits';
import { deviceChanges, withDeviceChanges } from '../fencing/parameter-changes';
import { examineFencing, type FencingRequest, verifyStoredDevices } from '../fencing/review';
import { othersBelowFilesystem, plainDiskMount } from '../state/disk';
import { hasDiskResource, optInProblem, registeredParameters } from '../state/group';
import { isGroupBroken, missingMemberIds, missingResourceIds, ownPrimitive } from '../state/missing';
import { resolveStorage, usesMasterRole } from '../state/storage';
import { applyPatch, backUpCib, type Draft, deleteElements, draftPatch, mergeXml, verifyDraft } from './draft';
import { reconfiguredIds, repeatLostProbes } from './lost-probes';
import { keptDeviceText, type MergedModel, mergeModel } from './reconcile';

/** What is to be registered. */
export interface RegistrationRequest
  extends FencingRequest,
    Omit<ClusterOptions, 'storage' | 'further' | 'notOn' | 'existing' | 'siteMount'> {
  readonly options: GroupOptions;
  /** Builds the resources that the features add to this cluster. */
  readonly further?: ((cib: Cib) => readonly UngroupedResource[]) | undefined;
  /** The resource that provides the shared directory: RESOURCE or RESOURCE:promoted. */
  readonly after?: string | undefined;
  /**
   * Those of `nodes` that are set up; default: all. The group is banned from all other nodes, including remote nodes, but not from
   * `unlisted` ones. If both are unset, the bans are left unchanged.
   */
  readonly allowed?: readonly string[] | undefined;
  /** The parameters that stay as they are on a registered resource, set or not, because no option has asked for them. */
  readonly unasked?: readonly string[] | undefined;
  /** The registered fencing devices that stay as they are, whatever `fences` says. */
  readonly keptDevices?: readonly string[] | undefined;
  /** A site's own templates. */
  readonly templates?: string | undefined;
  /** The tool that creates a new group. Default: crm if installed, else pcs, else cibadmin. */
  readonly shell?: CibTool;
  /** Completes a group that lacks a member, or whose resources are outside it. That is refused otherwise. */
  readonly regroups?: boolean | undefined;
  /** An earlier plan for this request. It is applied if the cluster's configuration has not changed since. */
  readonly drafted?: RegistrationPlan | undefined;
}

export type CibTool = 'crm' | 'pcs' | 'cibadmin';

/** What registering would do now. */
export interface RegistrationPlan {
  /** One line for each addition or change. Empty if the cluster is up to date. */
  readonly changes: readonly string[];
  /** The administrator's settings that differ from ours, and are kept. */
  readonly kept: readonly string[];
  /** The resources of xcatha's own agents that it adds. None if it puts a deleted member or xcat-network back. */
  readonly addedAgents: readonly string[];
  /** The resources that must restart for their new parameters. */
  readonly reconfigured: readonly string[];
  /** The tool that makes the change. Undefined if nothing changes. */
  readonly shell: CibTool | undefined;
  /** The current CIB, for the backup. */
  readonly before: string;
  /** The patch for cibadmin --patch. Empty if nothing changes. */
  readonly patch: string;
}

/**
 * Determines what registering would change, by working on a copy of the CIB.
 * @throws Failure `bad-option` (2), `cluster-down`, `missing-program` (5), `nodes-unnamed`, `no-fencing`, `id-taken`, `partly-registered`,
 * `after-unknown`, `after-fencing`, `after-not-promotable`, `fence-unknown`, `value-altered`, `cluster-refused`, `cib-invalid`,
 * `bad-template` (2).
 */
export async function planRegistration(
  request: RegistrationRequest,
  access: ClusterAccess = {},
): Promise<RegistrationPlan> {
  const problem = optionProblems(request.options)[0];
  if (problem) throw new Failure('bad-option', `${problem.option}: ${problem.problem}`);
  const live = await queryCib(access);
  const isRegrouping = request.regroups && isGroupBroken(live);
  const edited = deviceChanges(live, request.fences ?? [])
    .filter(({ device }) => !request.keptDevices?.includes(device.id))
    .filter(({ names }) => names.length > 0);
  const cib = await withDeviceChanges(isRegrouping ? await withWholeGroup(live) : live, edited, access);
  if (access.cibFile === undefined) requireNodeNames(readLocalFile(corosyncConf) ?? '');
  requireSymmetricCluster(cib);
  const { existing, fences } = await examineFencing(cib, request);
  // The storage resource of a registered group was accepted then, so it is not checked against the directory again.
  const directory = registeredParameters(cib) ? undefined : request.options.directory;
  const storage = request.after === undefined ? undefined : resolveStorage(request.after, cib, directory);
  const { allowed = request.nodes, unlisted = [] } = request;
  const notOn = allowed && allNodes(cib).filter((node) => ![...allowed, ...unlisted].includes(node));
  const further = request.further?.(cib) ?? [];
  const ofDisk = diskOptions(cib, request, storage?.id);
  const model = buildModel(request.options, { ...request, ...ofDisk, storage, further, notOn, existing, fences });
  const carried = mergeModel(model, cib, request.unasked);
  const regrouping = isRegrouping ? [`put ${missingMemberIds(live).join(', ')} into the group ${groupId}`] : [];
  const ofDevices = edited.map(({ device, names }) => `change ${names.join(', ')} of fencing device ${device.id}`);
  const changes = [...regrouping, ...ofDevices, ...carried.changes];
  const kept = carried.kept.filter((text) => !edited.some(({ device }) => text === keptDeviceText(device.id)));
  const isNewAgent = ({ resource: { id, type } }: UngroupedResource) =>
    agentDefinitions.some(({ name }) => name === type) && !findResource(cib, id);
  const isRepair = isRegrouping || missingResourceIds(live).length > 0;
  const addedAgents = isRepair ? [] : ungroupedResources(model).filter(isNewAgent);
  const plan = { changes, kept, addedAgents: addedAgents.map(({ resource }) => resource.id), before: live.text };
  if (changes.length === 0) return { ...plan, reconfigured: [], shell: undefined, patch: '' };
  let shell: CibTool = 'cibadmin';
  let reconfigured: string[] = [];
  const loadModel = async (draft: Draft): Promise<void> => {
    // An old schema requires the old role names. Pacemaker 3 warns about them, and crmsh 5 refuses a configuration with such warnings.
    const trouble =
      (storage?.promoted && storage.oldRoles) || (further.some(({ promotable }) => promotable) && usesMasterRole(cib));
    const added = fences.filter(({ node }) => !findResource(cib, fenceId(node)));
    // Existing resources outside the group may have an administrator's settings, and pcs refuses to create them again.
    const outside = [arbiterId, filesystemId, pingId, ...model.further.map(({ resource }) => resource.id)];
    const isAllNew = carried.isNew && !outside.some((id) => findResource(cib, id));
    if (isAllNew) shell = request.shell ?? (trouble ? 'cibadmin' : await installedShell(draft.access));
    // pcs takes everything as arguments, which every user can see.
    if (shell === 'pcs' && added.length > 0) shell = 'cibadmin';
    if (shell === 'crm' && valueProblem(carried.model, 'crm')) shell = 'cibadmin';
    await load(carried, shell, draft, request.templates);
    await verifyDraft(draft);
    const drafted = await queryCib(draft.access);
    verifyStoredDevices([...added, ...edited.map(({ fence }) => fence)], drafted);
    reconfigured = reconfiguredIds(live, drafted);
  };
  const patch = await draftPatch(live.text, access, loadModel, cib.text);
  return { ...plan, reconfigured, shell, patch };
}

/** Whether the cluster gets xcat-disk. One that it has stays. `storage` is the id of the resource of --after. */
function diskOptions(cib: Cib, { withoutDisk }: RegistrationRequest, storage: string | undefined): ClusterOptions {
  const hasOthersBelow = othersBelowFilesystem(cib, storage ?? filesystemId).length > 0;
  return {
    siteMount: storage === undefined ? undefined : plainDiskMount(cib, storage),
    withoutDisk: !hasDiskResource(cib) && (withoutDisk || hasOthersBelow),
  };
}

/**
 * Registers the group in one atomic step, after saving the CIB in `backups`. Does nothing if the cluster is up to date. @throws Failure as
 * planRegistration, and `not-registered` if the cluster does not show the change afterwards.
 */
export async function register(request: RegistrationRequest, access: ClusterAccess = {}, backups?: string) {
  const { drafted } = request;
  const isCurrent = drafted && configurationIn(drafted.before) === configurationIn((await queryCib(access)).text);
  const plan = isCurrent ? drafted : await planRegistration(request, access);
  if (plan.patch === '') return { changed: false, plan };
  const backup = backUpCib(plan.before, backups);
  await repeatLostProbes(plan.reconfigured, access);
  const remaining = async () => (await planRegistration(request, access)).changes;
  try {
    await applyPatch(plan.patch, access);
  } catch (refusal) {
    // The refusal is harmless if the other node has registered the group at the same moment.
    if ((await remaining()).length > 0) throw refusal;
    return { changed: false, plan, backup };
  }
  const unapplied = await remaining();
  if (unapplied.length > 0) {
    throw new Failure(
      'not-registered',
      `the cluster accepted the configuration but does not show it (${unapplied.join('; ')}); backup of the previous CIB: ${backup}`,
    );
  }
  const before = await parseCib(plan.before);
  const added = request.fences?.filter(({ node }) => !findResource(before, fenceId(node))) ?? [];
  verifyStoredDevices(added, await queryCib(access));
  return { changed: true, plan, backup };
}

function configurationIn(cib: string): string {
  return cib.slice(cib.indexOf('<configuration'), cib.indexOf('</configuration>'));
}

/** Refuses an opt-in cluster, in which new resources, including fencing devices, would start nowhere. @throws Failure `opt-in`. */
export function requireSymmetricCluster(cib: Cib): void {
  const found = optInProblem(cib);
  if (found) throw toFailure('opt-in', found);
}

/**
 * Loads the model into the draft. A new group is created with the site's cluster shell, which applies its own checks. An existing one is
 * always changed with cibadmin, which merges: the shells replace whole objects, and would drop what an administrator has added.
 */
async function load(carried: MergedModel, shell: CibTool, draft: Draft, templates: string | undefined): Promise<void> {
  // A merge would leave attributes of the old constraint on the new one, such as its role.
  await deleteElements(carried.outdated, draft.access);
  for (const xml of carried.merges) await mergeXml(draft, xml);
  const format = shell === 'cibadmin' ? 'cib' : shell;
  const file = draft.writeFile(`group.${format}`, render(carried.model, format, templates));
  const [program, ...args] = {
    // Without --force, crmsh prompts about warnings anywhere in the configuration. The draft is verified afterwards.
    crm: ['crm', '--force', 'configure', 'load', 'update', file] as const,
    pcs: ['sh', file, draft.access.cibFile] as const,
    cib: ['cibadmin', '--modify', '--allow-create', '--xml-file', file] as const,
  }[format];
  await runToolOk(program, args, draft.access, { timeoutMs: 120_000 });
  if (templates === undefined) return;
  // A site's template may write its own meta attributes for fencing devices, or none.
  const missing: CibEdits = { changes: [], outdated: [], merges: [] };
  editFailureTimeouts(await queryCib(draft.access), missing);
  for (const xml of missing.merges) await mergeXml(draft, xml);
}

async function installedShell(access: ClusterAccess): Promise<CibTool> {
  for (const shell of ['crm', 'pcs'] as const) {
    if ((await runTool(shell, ['--version'], access)).code === 0) return shell;
  }
  return 'cibadmin';
}

/**
 * Returns a copy of the CIB in which the group has all of its members, in start order. One that is outside the group is moved into it
 * with its settings, and a deleted one is added without any. An id that belongs to something else is left alone.
 *
 * This edits the text, because cibadmin cannot move a resource, nor delete one that a constraint names.
 */
export function withWholeGroup(cib: Cib): Promise<Cib> {
  let text = findResource(cib, groupId)
    ? cib.text
    : cib.text.replace('</resources>', `<group id="${groupId}"></group>$&`);
  // From the last to the first, so that each is put before its successor, and after any resource that the site has put between them.
  let successor: string | undefined;
  for (const definition of groupResources.toReversed()) {
    const { name: id, type } = definition;
    const found = findResource(cib, id);
    if (!found || ownPrimitive(cib, definition)?.parent?.name === 'resources') {
      const [xml] = elementPattern('primitive', id).exec(text) ?? [];
      const member = xml ?? `<primitive id="${id}" class="ocf" provider="${ocfProvider}" type="${type}"/>`;
      text = insertMember(text.replace(member, ''), member, successor);
    } else if (found.parent?.attributes.id !== groupId) continue;
    successor = id;
  }
  return parseCib(text);
}

function insertMember(text: string, member: string, successor: string | undefined): string {
  if (successor !== undefined) return text.replace(elementPattern('primitive', successor), (next) => member + next);
  return text.replace(elementPattern('group', groupId), (group) => group.replace('</group>', (end) => member + end));
}

/** Neither primitives nor groups nest, and Pacemaker escapes `>` in a value. */
function elementPattern(name: 'primitive' | 'group', id: string): RegExp {
  return new RegExp(`<${name}(?=[^>]* id="${id}")[^>]*?(/>|>.*?</${name}>)`, 's');
}
