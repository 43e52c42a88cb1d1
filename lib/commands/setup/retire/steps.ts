import { isDeepStrictEqual } from 'node:util';
import { type Step, StepPlan } from '../../../changes/runner/step';
import {
  applyPatch,
  backUpCib,
  type Draft,
  deleteElements,
  draftPatch,
  mergeXml,
  verifyDraft,
} from '../../../cluster/change/draft';
import { enableResources } from '../../../cluster/change/resource-settings';
import { refersTo } from '../../../cluster/change/unregister';
import { shareddata } from '../../../cluster/configuration/resources';
import { registeredUnits } from '../../../cluster/state/colocated';
import { isAnyItemRegistered } from '../../../cluster/state/retired';
import { readClusterStatus } from '../../../cluster/state/status';
import { extraVipResources } from '../../../features/extra-vips/resources';
import type { RetireFacts } from '../../../features/feature';
import { retirableOptions } from '../../../features/features';
import { restartWarnings } from '../../../features/shares/restart';
import { archiveCopiesPlan, archiveSharedCopies, deleteShares, remainingShares } from '../../../features/shares/retire';
import { servicesToPause, stopServicesForCopy } from '../../../features/shares/steps';
import { writingResources } from '../../../features/shares/writers';
import { unitResources } from '../../../features/units/resources';
import { historyWithoutUnits, remainingOrderConstraints, runningUnits } from '../../../features/units/retire';
import { problem, toError } from '../../../findings/finding';
import { crmMonCommand } from '../../../findings/remedy';
import { resumeLoggers } from '../../../host/programs/loggers';
import { storageFacts } from '../../../inspection/facts/shared-directory';
import { Deadline } from '../../../ocf/deadline';
import { queryCib, waitForIdleCluster } from '../../../pacemaker/access';
import { type Cib, constraints, findResource, type XmlElement } from '../../../pacemaker/cib';
import { dataSetOfResource } from '../../../xcat/attached-data';
import { lastBackupFile } from '../../../xcat/records/last-backup';
import { type NodeRecord, nodeRecordFile } from '../../../xcat/records/node-record';
import { putNodeRecord } from '../node-records';

// The steps of a retirement that all features have in common.

const recordMs = 30_000;
const resumeLoggersMs = 60_000;
const settleMs = 900_000;

interface StopMemo {
  /** The resources that this step has stopped. */
  readonly resources: readonly string[];
  /** The retired units that ran on this node. */
  readonly running: readonly string[];
}

/** Stops the retired units, and what may write to the retired paths. */
export const stopStep: Step<StopMemo, RetireFacts> = {
  id: 'retire-stop',
  name: 'the stop of resources',
  title: () => 'the items to retire are not in use',
  applies: ({ registered, paths }) => registered.units.length + paths.length > 0,

  async check(context) {
    const resources = await toStop(context);
    const plan = StepPlan.todo(
      resources.length > 0 ? `stop ${resources.join(', ')}` : 'check that no program writes there',
    );
    return { ...plan, stopsXcatd: writingResources(context.paths, context.settings.database).length > 0 };
  },

  async run({ context, memo, note, progress }) {
    const resources = await toStop(context);
    await note({ resources: [...new Set([...(memo?.resources ?? []), ...resources])], running: runningUnits(context) });
    await stopServicesForCopy({ units: [], resources }, context.paths, progress);
  },

  undo: ({ memo }) => resume(memo.resources),
};

async function toStop({ paths, registered, cluster, settings }: RetireFacts): Promise<string[]> {
  const writing = await servicesToPause({ units: [], database: settings.database }, paths);
  const enabled = registered.units.filter(
    ({ id }) => !cluster.situation.units.some((one) => one.id === id && one.disabled),
  );
  return [...new Set([...enabled.map(({ id }) => id), ...writing.resources])];
}

async function resume(resources: readonly string[]): Promise<void> {
  await resumeLoggers(Deadline.in(resumeLoggersMs));
  await enableResources(resources);
}

export const startStep: Step<never, RetireFacts> = {
  id: 'retire-start',
  name: 'the start of resources',
  title: () => 'the resources stopped for the copy run again',
  applies: ({ paths, request, journal }) =>
    paths.length > 0 || (request.shares.length > 0 && journal.memo(stopStep.id) !== undefined),
  check: async () => StepPlan.todo('start the remaining resources'),
  run: ({ context }) => resume(context.journal.memo<StopMemo>(stopStep.id)?.resources ?? []),
};

/** One patch takes everything out of the cluster. From then on the run can only be finished (see rollbackProblem). */
export const unregisterStep: Step<never, RetireFacts> = {
  id: 'retire-cluster',
  name: 'the cluster configuration',
  title: () => 'the retired items are removed from the cluster',
  applies: ({ request, cluster }) => isAnyItemRegistered(request, cluster.cib),

  async check(context) {
    const { registered, cluster } = context;
    const { foreign } = constraintsOn(context, cluster.cib);
    if (foreign.length > 0) {
      const ids = foreign.map(({ attributes }) => attributes.id).join(', ');
      return StepPlan.impossible(
        `these constraints of your own refer to the items to retire: ${ids}; delete or change them first`,
      );
    }
    const deletions = resourceIds(context).map((id) => `delete the resource ${id} and its constraints`);
    if (registered.shares.length === 0) return StepPlan.todo(...deletions);
    const staying = remainingShares(context, cluster.cib);
    const plan = StepPlan.todo(...deletions, `set ${shareddata.name} shares=${staying.join(',')}`);
    const warnings = await restartWarnings(cluster.cib, staying, context.node);
    return { ...plan, warnings, stopsXcatd: warnings.length > 0 };
  },

  async run({ context, say }) {
    const cib = await queryCib();
    const patch = await draftPatch(cib.text, {}, async (draft) => {
      await deleteResources(context, cib, draft);
      if (context.registered.shares.length > 0) await deleteShares(context, cib, draft);
      await verifyDraft(draft);
    });
    const { allResources } = await readClusterStatus();
    const left = allResources.find(({ id, nodes }) => nodes.length > 0 && resourceIds(context).includes(id));
    if (left) throw toError(problem(`${left.id} has not stopped`, crmMonCommand));
    if (!dataSetOfResource(shareddata.name)) throw new Error(`the management node has left ${context.node}`);
    say(`the former cluster configuration is in ${backUpCib(cib.text)}`);
    await applyPatch(patch, {});
    await waitForIdleCluster(settleMs);
  },
};

function resourceIds({ registered }: RetireFacts): string[] {
  return [...registered.units, ...registered.extraVips].map(({ id }) => id);
}

/** The constraints that name the retired resources. `own` are the set-up's, and the locations of a single resource, such as bans. */
function constraintsOn(context: RetireFacts, cib: Cib): Record<'own' | 'foreign', XmlElement[]> {
  const generated = [
    ...unitResources(registeredUnits(cib)),
    ...extraVipResources(context.registered.extraVips, context.settings.database),
  ];
  const ids = generated.flatMap((one) => one.constraints.map(({ id }) => id));
  const isOwn = ({ name, attributes: { id = '', rsc } }: XmlElement) =>
    ids.includes(id) || (name === 'rsc_location' && rsc !== undefined);
  const all = constraints(cib).filter((one) => refersTo(one, new Set(resourceIds(context))));
  return { own: all.filter(isOwn), foreign: all.filter((one) => !isOwn(one)) };
}

async function deleteResources(context: RetireFacts, cib: Cib, draft: Draft): Promise<void> {
  const orders = remainingOrderConstraints(context, cib);
  for (const constraint of constraintsOn(context, cib).own) {
    const order = orders.find(({ id }) => id === constraint.attributes.id);
    if (order) await mergeXml(draft, `<${constraint.name} id="${order.id}" first="${order.first}"/>`);
    else await deleteElements([constraint], draft.access);
  }
  const resources = resourceIds(context).flatMap((id) => findResource(cib, id) ?? []);
  await deleteElements(resources, draft.access);
}

/** Takes what is retired out of every record from which a set-up, a backup or a removal would take it. */
export const updateRecordsStep: Step<never, RetireFacts> = {
  id: 'retire-records',
  name: 'the records',
  title: () => "xcatha's records do not list the retired items",

  async check(context) {
    const { directory, journal, storage, isActive } = context;
    const { options, past } = journalWithoutRetired(context);
    const plan = [
      ...archiveCopiesPlan(context),
      ...changedRecords(context).map(({ node }) => `write ${nodeRecordFile(directory, node).path}`),
    ];
    const isListedHere = !isDeepStrictEqual([options, past], [context.options, journal.past]);
    if (plan.length === 0 && !isListedHere) return StepPlan.done('none does');
    const backup = storage && isActive ? await lastBackupFile(directory).read(Deadline.in(recordMs)) : undefined;
    const warnings = backup ? [`a restore of ${backup.path} would undo the retirement: make a new backup`] : [];
    return { ...StepPlan.todo(...plan, "write this node's journal"), warnings };
  },

  async run({ context: planned, say }) {
    const { directory } = planned;
    // The copy may have taken hours.
    const storage = planned.storage && (await storageFacts(directory, Deadline.in(recordMs)));
    const context = { ...planned, storage };
    await archiveSharedCopies(context, say);
    for (const record of changedRecords(context)) await putNodeRecord(directory, record.node, record);
  },
};

function changedRecords({ request, storage }: RetireFacts): NodeRecord[] {
  return (storage?.records ?? []).flatMap((record) => {
    const units = record.units?.filter(({ name }) => !request.units.includes(name));
    const extraVips = record.extraVips?.filter(({ ip }) => !request.extraVips.includes(ip));
    if (units?.length === record.units?.length && extraVips?.length === record.extraVips?.length) return [];
    return { ...record, ...(units && { units }), extraVips: extraVips?.length ? extraVips : undefined };
  });
}

/** The options and the history in this node's journal, without what is retired. */
export function journalWithoutRetired(context: RetireFacts) {
  const { request } = context;
  const options = { ...context.options };
  for (const { option, nameOf } of retirableOptions) {
    const texts = options[option];
    if (texts) options[option] = texts.filter((text) => !request[option].includes(nameOf(text)));
  }
  return { options, past: historyWithoutUnits(context) };
}
