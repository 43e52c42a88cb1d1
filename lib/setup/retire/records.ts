import { isDeepStrictEqual } from 'node:util';
import type { Retirement } from '../../features/feature';
import { retirables } from '../../features/features';
import { setAsideCopies, setAsidePlan } from '../../features/shares/retire';
import { pastWithoutUnits } from '../../features/units/retire';
import { storageFacts } from '../../inspection/facts/shared-directory';
import { Deadline } from '../../ocf/deadline';
import { type Step, StepPlan } from '../../runner/step';
import { lastBackupFile } from '../../xcat/records/last-backup';
import { type NodeRecord, nodeRecordFile } from '../../xcat/records/node-record';
import { putNodeRecord } from '../node-records';

const limitMs = 30_000;

/** Takes what is retired out of every record from which a set-up, a backup or a removal would take it. */
export const records: Step<never, Retirement> = {
  id: 'retire-records',
  name: 'the records',
  title: () => "xcatha's records do not list what is retired",

  async check(context) {
    const { directory, journal, storage, isActive } = context;
    const { options, past } = journalAfter(context);
    const plan = [
      ...setAsidePlan(context),
      ...changedRecords(context).map(({ node }) => `write ${nodeRecordFile(directory, node).path}`),
    ];
    const isListedHere = !isDeepStrictEqual([options, past], [context.options, journal.past]);
    if (plan.length === 0 && !isListedHere) return StepPlan.done('none does');
    const backup = storage && isActive ? await lastBackupFile(directory).read(Deadline.in(limitMs)) : undefined;
    const warnings = backup ? [`a restore of ${backup.path} would bring back what is retired: make a new backup`] : [];
    return { ...StepPlan.todo(...plan, "write this node's journal"), warnings };
  },

  async run({ context: planned, say }) {
    const { directory } = planned;
    // The copy may have taken hours.
    const storage = planned.storage && (await storageFacts(directory, Deadline.in(limitMs)));
    const context = { ...planned, storage };
    await setAsideCopies(context, say);
    for (const record of changedRecords(context)) await putNodeRecord(directory, record.node, record);
  },
};

function changedRecords({ request, storage }: Retirement): NodeRecord[] {
  return (storage?.records ?? []).flatMap((record) => {
    const units = record.units?.filter(({ name }) => !request.units.includes(name));
    const extraVips = record.extraVips?.filter(({ ip }) => !request.extraVips.includes(ip));
    if (units?.length === record.units?.length && extraVips?.length === record.extraVips?.length) return [];
    return { ...record, ...(units && { units }), extraVips: extraVips?.length ? extraVips : undefined };
  });
}

/** The options and the history in this node's journal, without what is retired. */
export function journalAfter(context: Retirement) {
  const { request } = context;
  const options = { ...context.options };
  for (const { option, nameOf } of retirables) {
    const texts = options[option];
    if (texts) options[option] = texts.filter((text) => !request[option].includes(nameOf(text)));
  }
  return { options, past: pastWithoutUnits(context) };
}
