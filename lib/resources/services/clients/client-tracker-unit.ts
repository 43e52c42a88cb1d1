import { procLink } from '../../../host/programs/processes';
import { hasUnitFile } from '../../../host/programs/unit-files';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { startUnit, stopUnit } from '../../../host/programs/units';
import type { ActionContext } from '../../../ocf/agent';
import { asWarning } from '../../../ocf/log';
import { isNetworkService, type RequestedServices } from '../selection';
import { startedState } from '../started-services';

// xcatha-clients.service (client-tracker.ts) runs with the network services. The management node works without it, so its failure never
// fails an action.

const unit = 'xcatha-clients';
const stopLimitMs = 3000;

function runsWith({ names }: RequestedServices): boolean {
  return names.some((name) => isNetworkService({ name })) && hasUnitFile(`${unit}.service`);
}

export async function startClientTracking(asked: RequestedServices, { deadline, log }: ActionContext): Promise<void> {
  if (!runsWith(asked)) return;
  await startUnit(unit, deadline.within(10_000)).catch(
    asWarning(log, 'connections will not be reset after a failover'),
  );
}

/** The unit, if it still runs an executable that an upgrade has replaced. Restarting it interrupts no client. */
export function outdatedClientTracker(): string | undefined {
  return unitProcesses(unit).some((pid) => procLink(`${pid}/exe`)?.endsWith(' (deleted)')) ? unit : undefined;
}

/** Call it after the resource has left `startedState`: the unit stays while another resource needs it. */
export async function stopClientTracking(asked: RequestedServices, { deadline, log }: ActionContext): Promise<void> {
  if (!runsWith(asked) || startedState.all().some((other) => other.asked && runsWith(other.asked))) return;
  await stopUnit(unit, deadline, stopLimitMs).catch(asWarning(log));
}
