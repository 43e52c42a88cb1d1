import { isDeepStrictEqual } from 'node:util';
import { createPropertySet, deletePropertySet, pendingSetupId, readPropertySet } from '../../cluster/property-set';
import { messageOf } from '../../ocf/failure';
import { queryCib } from '../../pacemaker/access';
import { notJoined } from '../../steps/membership';
import { type SetupContext, type Step, StepPlan } from '../../steps/step';
import { pendingValues } from '../pending-options';

type Values = Record<string, string>;

/** Leaves the options in the cluster for the nodes that are still to be set up. The registration deletes them. */
export const pendingOptions: Step<{ readonly before: Values | undefined }> = {
  id: 'options',
  name: 'the options for the other nodes',
  title: (context) => `the cluster has the options for ${notJoined(context).join(', ')}`,
  applies: (context) => !context.registered && notJoined(context).length > 0,

  async check(context) {
    const where = `the property set ${pendingSetupId}`;
    const isStored = isDeepStrictEqual(await storedValues(), valuesOf(context));
    return isStored ? StepPlan.done(where) : StepPlan.todo(`write ${where}, without secrets`);
  },

  async run({ context, memo, note }) {
    await note(memo ?? { before: await storedValues() });
    await store(valuesOf(context));
  },

  async undo({ memo: { before }, warn }) {
    await store(before).catch((error: unknown) =>
      warn(`the property set ${pendingSetupId} stays: ${messageOf(error)}`),
    );
  },
};

function valuesOf({ set, options, hostname }: SetupContext): Values {
  return { set, ...pendingValues({ ...options, hostname }) };
}

async function storedValues(): Promise<Values | undefined> {
  return readPropertySet(await queryCib(), pendingSetupId);
}

async function store(values: Values | undefined): Promise<void> {
  await deletePropertySet(pendingSetupId);
  if (values) await createPropertySet(pendingSetupId, values);
}
