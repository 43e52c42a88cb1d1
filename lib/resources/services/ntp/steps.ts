import type { ActionContext } from '../../../ocf/agent';
import { errorText } from '../../../ocf/failure';
import type { SavedState } from '../../saved-state/saved-state';
import type { ServiceSteps } from '../actions/service-steps';
import { leaveToMonitor, unfinishedStartProblem } from '../actions/unfinished-start';
import { hasUnfinishedStart } from '../faults/diagnosis-cache';
import type { ServiceInstance } from '../selection';
import { updateStartedState } from '../started-services';
import { restoreTimeConfig, skipTimeConfig } from './time-config';

export const ntpSteps: ServiceSteps = { afterStarts: followTimeConfig };

/** Last, because DNS and DHCP must not wait for a restart of the time service. The node keeps the time without it. */
async function followTimeConfig(ntp: ServiceInstance, savedState: SavedState, context: ActionContext): Promise<void> {
  const { instance, deadline, log } = context;
  try {
    if (!hasUnfinishedStart(instance, 'ntp')) await restoreTimeConfig(savedState, log);
    else if (await skipTimeConfig(savedState)) reportMissingTimeConfig(context);
  } catch (error) {
    log.warning(`the configuration of makentp was not installed: ${errorText(error)}`);
    const problem = await unfinishedStartProblem(ntp, deadline);
    if (problem) leaveToMonitor(ntp, problem, context);
  }
}

/** Compute nodes get no time without that configuration, so the resource stays degraded after the service has come up. */
function reportMissingTimeConfig({ instance }: ActionContext): void {
  const warning = `the configuration of makentp, because ntp started late; restart ${instance}`;
  updateStartedState(instance, ({ restoreWarnings = [] }) => ({ restoreWarnings: [...restoreWarnings, warning] }));
}
