import { attachmentPaths, type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { bytesText } from '../../../host/storage/directory';
import { errorText } from '../../../ocf/failure';
import { dataSetInUse } from '../../../xcat/attached-data';
import { copyIso, isosOnHost, type LinkedIso } from '../../../xcat/files/linked-isos';

/** The first node's own paths become the shared data. Those of any other passive node are not used. */
function isosToCopy(context: SetupContext): LinkedIso[] {
  const hasData = context.mode === 'create' || dataSetInUse() !== undefined;
  return hasData && !context.options.restore ? isosOnHost(context.directory, attachmentPaths(context)) : [];
}

/** It runs while the management node does, so it prolongs no outage. The node is set up by then, so a failure is only a warning. */
export const linkedIsosStep: Step = {
  id: 'linked-isos',
  name: 'the ISOs that copycds has linked',
  title: () => 'the ISOs that copycds has linked are in the shared data',
  applies: (context) => isosToCopy(context).length > 0,

  check: async (context) =>
    StepPlan.todo(
      ...isosToCopy(context).map(
        ({ link, target, bytes }) => `replace the link ${link} with a copy of ${target} (${bytesText(bytes)})`,
      ),
    ),

  async run({ context, warn, stop }) {
    for (const iso of isosToCopy(context)) {
      try {
        if (!dataSetInUse()) throw new Error(`${context.node} is not active`);
        await copyIso(iso, stop);
      } catch (error) {
        stop.throwIfAborted();
        warn(`only ${context.node} can serve ${iso.link}, because ${iso.target} was not copied: ${errorText(error)}`);
      }
    }
  },
};
