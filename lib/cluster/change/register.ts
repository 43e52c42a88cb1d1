import { readLocalFile } from '../../host/files/local-file';
import { Failure } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import { type ClusterAccess, queryCib, runTool, runToolOk } from '../../pacemaker/access';
import { allNodes, type Cib, findResource, parseCib } from '../../pacemaker/cib';
import { corosyncConf, requireNodeNames } from '../../pacemaker/corosync';
import { arbiterId, fenceId } from '../../pacemaker/fencing/devices';
import { drbdId } from '../configuration/drbd';
import { buildModel, type ClusterOptions, filesystemId, pingId } from '../configuration/model';
import { render, valueProblem } from '../configuration/render';
import { type GroupOptions, optionProblems } from '../configuration/resources';
import { remedyText } from '../remedy';
import { optInCluster, registeredParameters } from '../state/group';
import { hasOldRoles, resolveStorage } from '../state/storage';
import { applyPatch, backUpCib, backupDirectory, type Draft, draftPatch, merge, verifyDraft } from './draft';
import { examineFencing } from './fencing-requirements';
import { requireValues } from './read-back';
import { type Reconciled, reconcile } from './reconcile';

/** What is to be registered. */
export interface RegistrationRequest extends Omit<ClusterOptions, 'storage' | 'drbd' | 'notOn' | 'existing'> {
  readonly options: GroupOptions;
  /** `filesystem` is on DRBD, which is registered too. */
  readonly withDrbd?: boolean | undefined;
  /** The resource that provides the shared directory: RESOURCE or RESOURCE:promoted. */
  readonly after?: string | undefined;
  /** The nodes that are set up for the group: it never runs on any other node, remote ones included. Unset: nothing is said of nodes. */
  readonly nodes?: readonly string[] | undefined;
  /** Nodes that are about to be removed from the cluster, and need no ban. */
  readonly unlisted?: readonly string[] | undefined;
  /** A site's own templates. */
  readonly templates?: string | undefined;
  /** What a new group is made with, instead of the shell that is installed (crm before pcs, else cibadmin). */
  readonly shell?: Shell;
}

export type Shell = 'crm' | 'pcs' | 'cibadmin';

/** What registering would do now. */
export interface RegistrationPlan {
  /** What is added or changed, one line each; none: everything is there, and registering does nothing. */
  readonly changes: readonly string[];
  /** What the administrator has set otherwise, and keeps. */
  readonly kept: readonly string[];
  /** What the change is made with; undefined when there is none. */
  readonly shell: Shell | undefined;
  /** The configuration before, for the backup. */
  readonly before: string;
  /** The difference, as cibadmin --patch takes it; empty when there is none. */
  readonly patch: string;
}

export interface RegistrationResult {
  readonly changed: boolean;
  readonly plan: RegistrationPlan;
  /** The file that has the configuration as it was. */
  readonly backup?: string;
}

/**
 * Finds out what registering would change, without changing anything: a copy of the configuration is worked on.
 * @throws Failure `bad-option` (2), `cluster-down`, `missing-program` (5), `nodes-unnamed`, `no-fencing`, `id-taken`,
 * `partly-registered`, `after-unknown`, `after-fencing`, `after-not-promotable`, `fence-unknown`, `value-altered`, `cluster-refused`, `cib-invalid`, `bad-template` (2).
 */
export async function planRegistration(
  request: RegistrationRequest,
  access: ClusterAccess = {},
): Promise<RegistrationPlan> {
  const problem = optionProblems(request.options)[0];
  if (problem) throw new Failure('bad-option', `${problem.option}: ${problem.problem}`, ReturnCode.arguments);
  const cib = await queryCib(access);
  if (access.cibFile === undefined) requireNodeNames(readLocalFile(corosyncConf) ?? '');
  requireSymmetry(cib);
  const { existing, fences } = await examineFencing(cib, request);
  // What a group that is there follows was accepted once.
  const directory = registeredParameters(cib) ? undefined : request.options.directory;
  const storage = request.after === undefined ? undefined : resolveStorage(request.after, cib, directory);
  const notOn =
    request.nodes &&
    allNodes(cib).filter((node) => !request.nodes?.includes(node) && !request.unlisted?.includes(node));
  const drbd = request.withDrbd ? { oldRoles: hasOldRoles(cib) } : undefined;
  const carried = reconcile(buildModel(request.options, { ...request, storage, drbd, notOn, existing, fences }), cib);
  const { changes, kept } = carried;
  if (changes.length === 0) return { changes, kept, shell: undefined, before: cib.text, patch: '' };
  let shell: Shell = 'cibadmin';
  const patch = await draftPatch(cib.text, access, async (draft) => {
    // Pacemaker 3 warns of the old names of roles, which an old schema asks for, and crmsh 5 refuses what is warned of.
    const trouble = (storage?.promoted && storage.oldRoles) || drbd?.oldRoles;
    const added = fences.filter(({ node }) => !findResource(cib, fenceId(node)));
    // What is there beside the group may have an administrator's settings, and pcs does not make it twice.
    const isAllNew = carried.isNew && ![arbiterId, drbdId, filesystemId, pingId].some((id) => findResource(cib, id));
    if (isAllNew) shell = request.shell ?? (trouble ? 'cibadmin' : await installedShell(draft.access));
    // pcs takes everything as arguments, which every user can see.
    if (shell === 'pcs' && added.length > 0) shell = 'cibadmin';
    if (shell === 'crm' && valueProblem(carried.model, 'crm')) shell = 'cibadmin';
    await load(carried, shell, draft, request.templates);
    await verifyDraft(draft);
    requireValues(added, await queryCib(draft.access));
  });
  return { changes, kept, shell, before: cib.text, patch };
}

/**
 * Registers the group, in one atomic step; does nothing when it is registered like this already. The configuration as it
 * was is kept in `backups` first. @throws Failure as planRegistration, and `not-registered` when the cluster does not show it afterwards.
 */
export async function register(
  request: RegistrationRequest,
  access: ClusterAccess = {},
  backups: string = backupDirectory,
): Promise<RegistrationResult> {
  const plan = await planRegistration(request, access);
  if (plan.patch === '') return { changed: false, plan };
  const backup = backUpCib(plan.before, backups);
  const refusal = await applyPatch(plan.patch, access).then(
    () => undefined,
    (error: unknown) => error,
  );
  const left = (await planRegistration(request, access)).changes;
  if (refusal !== undefined) {
    // The other node may have registered the group in the same moment: then all is well.
    if (left.length > 0) throw refusal;
    return { changed: false, plan, backup };
  }
  if (left.length > 0) {
    throw new Failure(
      'not-registered',
      `the cluster accepted the configuration but does not show it (${left.join('; ')}); as it was: ${backup}`,
    );
  }
  const before = await parseCib(plan.before);
  const added = request.fences?.filter(({ node }) => !findResource(before, fenceId(node))) ?? [];
  requireValues(added, await queryCib(access));
  return { changed: true, plan, backup };
}

/** What is registered anew would start nowhere, fencing devices included. @throws Failure `opt-in`. */
export function requireSymmetry(cib: Cib): void {
  const found = optInCluster(cib);
  if (found) throw new Failure('opt-in', `${found.evidence}: ${remedyText(found.remedy)}`);
}

/**
 * A new group is made by the shell that the site uses, which checks it in its own way. An existing one is always changed by
 * cibadmin, which merges: the shells' own update replaces objects whole, and with them what an administrator has added.
 */
async function load(carried: Reconciled, shell: Shell, draft: Draft, templates: string | undefined): Promise<void> {
  // A merge would leave attributes of the old constraint on the new one, such as its role.
  for (const { name, attributes } of carried.outdated) {
    await runToolOk('cibadmin', ['--delete', '--xml-text', `<${name} id="${attributes.id}"/>`], draft.access);
  }
  for (const xml of carried.merges) await merge(draft, xml);
  const format = shell === 'cibadmin' ? 'cib' : shell;
  const file = draft.writeFile(`group.${format}`, render(carried.model, format, templates));
  const [program, ...args] = {
    // What crmsh warns of anywhere in the configuration would be asked about; the draft is judged afterwards.
    crm: ['crm', '--force', 'configure', 'load', 'update', file] as const,
    pcs: ['sh', file, draft.access.cibFile] as const,
    cib: ['cibadmin', '--modify', '--allow-create', '--xml-file', file] as const,
  }[format];
  await runToolOk(program, args, draft.access, { timeoutMs: 120_000 });
}

async function installedShell(access: ClusterAccess): Promise<Shell> {
  for (const shell of ['crm', 'pcs'] as const) {
    if ((await runTool(shell, ['--version'], access)).code === 0) return shell;
  }
  return 'cibadmin';
}
