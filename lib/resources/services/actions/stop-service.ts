import { isSuspended } from '../../../host/programs/processes';
import { signalProcesses } from '../../../host/programs/signals';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { killUnit, notStoppedUnits, stopUnit } from '../../../host/programs/units';
import { clearStall, hasStalled } from '../../../host/stall';
import type { ActionContext } from '../../../ocf/agent';
import { type Deadline, waitUntil } from '../../../ocf/deadline';
import { Failure, tryCall } from '../../../ocf/failure';
import { asWarning, type Log } from '../../../ocf/log';
import { dataSetInUse } from '../../../xcat/attached-data';
import { xcatdUnit } from '../../../xcat/layout';
import { localSetId } from '../../../xcat/records/local-data-set';
import { catalogue } from '../catalogue';
import type { ServiceInstance } from '../selection';
import { lingeringXcatdPids, xcatdConsoleRequests, xcatdProcesses } from '../xcatd/service';
import { type RetryContext, runWithRetries } from './with-retries';

/** How long a unit may take to stop before it is killed, unless the disk or the processor holds it up, ms. */
const defaultPoliteMs = 20_000;
const hurriedMs = 5000;
/** The stop timeout for an already killed service, ms. systemd only has to be told not to restart it. */
const killedMs = 1000;

/** Stops a service and checks that no process of it is left. @throws Failure `unit-stop` or `xcatd-stays`. */
export function stopService({ name, units }: ServiceInstance, context: RetryContext): Promise<void> {
  const { data, politeMs = defaultPoliteMs } = catalogue[name];
  const worksOnSharedData = name === 'xcatd' || (data !== undefined && data.directories.length > 0);
  // A service that the monitor has found hung would not react to a signal either.
  const isHurried = context.hurried || hasStalled(name);
  const killReason = hasStalled(name)
    ? 'it has stood still for stall_timeout'
    : 'the shared storage or the database is not available to it';
  // A clean stop writes to the shared data. On dead storage it would hang, and even SIGKILL would not end it.
  const mustKill = isHurried && worksOnSharedData;

  const stopTimeoutMs = (reactsToSignals: boolean) => {
    if (mustKill) return killedMs;
    if (isHurried || !reactsToSignals) return hurriedMs;
    return politeMs;
  };

  const stopUnits = async (deadline: Deadline) => {
    // The other units depend on the first one.
    for (const unit of units.toReversed()) {
      if (mustKill) await killUnit(unit, killReason, deadline);
      const reactsToSignals = resumeProcesses(unit);
      const isStopped = stopUnit(unit, deadline, stopTimeoutMs(reactsToSignals));
      await (name === 'xcatd' ? speedUpXcatd(isStopped) : isStopped);
    }
    if (name === 'xcatd') await endStrayXcatd(deadline);
    clearStall(name);
  };
  return runWithRetries('stop', name, stopUnits, context);
}

/**
 * Continues a unit's stopped processes (SIGSTOP), so that they react to SIGTERM or finish starting. Returns whether all are running again;
 * a debugger may hold some.
 */
export function resumeProcesses(unit: string): boolean {
  const suspended = unitProcesses(unit).filter(isSuspended);
  signalProcesses(suspended, 'SIGCONT', `unit ${unit} cannot start or stop while a process is suspended`);
  return !suspended.some(isSuspended);
}

/**
 * Speeds up the stop of xcatd: another SIGTERM ends its last, pointless waits, and requests of console servers, which are stopped too,
 * are killed: xcatd may wait many seconds for a BMC. Throws what `isStopped` throws.
 */
async function speedUpXcatd(isStopped: Promise<void>): Promise<void> {
  const help = () => {
    signalProcesses(xcatdConsoleRequests(), 'SIGKILL', 'a request of a console server would delay the stop of xcatd');
    signalProcesses(lingeringXcatdPids(), 'SIGTERM', 'xcatd is stopping, and has answered all requests');
  };
  // Errors are ignored: the stop itself and the check after it deal with what is left.
  tryCall(help);
  const again = setInterval(() => tryCall(help), 50);
  await isStopped.finally(() => clearInterval(again));
}

/**
 * Returns the services that are running again. An xCAT command from a killed start or an administrator continues inside xcatd until xcatd
 * exits, and ends by restarting its service.
 */
export async function restartedServices(
  services: readonly ServiceInstance[],
  deadline: Deadline,
): Promise<ServiceInstance[]> {
  const own = services.filter(({ name }) => !catalogue[name].mayServeHost);
  const restless = await notStoppedUnits([...new Set(own.flatMap(({ units }) => units))], deadline);
  return own.filter(({ units }) => units.some((unit) => restless.includes(unit)));
}

/**
 * Stops an xcatd that an xCAT upgrade or an administrator has started on a passive node. It keeps the tables that it started with
 * (docs/xcat.md, section 4) and would serve them at the virtual address, so it is stopped before the address and data arrive. Running
 * requests are not waited for. @throws Failure as stopService.
 */
export async function stopXcatdOnLocalData(deadline: Deadline, log: Log): Promise<void> {
  // An xcatd that is waiting for a database server has not set its process title yet.
  if (xcatdProcesses().length === 0 && unitProcesses(xcatdUnit).length === 0) return;
  log.warning("xcatd is running on this node's local data (started by an upgrade or manually): stopping it");
  const hurry = { deadline, log, retries: 1, retryDelayMs: 0, hurried: true };
  await stopService({ name: 'xcatd', units: [xcatdUnit] }, hurry);
}

/**
 * Kills any xcatd outside its unit: one started by hand, or by the init script of xCAT up to 2.17, whose stop returns 0 even on failure.
 */
async function endStrayXcatd(deadline: Deadline): Promise<void> {
  signalProcesses(xcatdProcesses(), 'SIGKILL', 'xcatd still runs after its unit has stopped');
  if (await waitUntil(() => xcatdProcesses().length === 0, deadline.within(10_000))) return;
  throw new Failure('xcatd-stays', `processes of xcatd are left after SIGKILL: ${xcatdProcesses().join(', ')}`);
}

/** Before the shared data is attached, a running xcatd works on this node's own data and must not answer at the address. */
export async function stopStrayXcatd({ deadline, log }: ActionContext): Promise<void> {
  if (localSetId() === undefined || dataSetInUse() !== undefined) return;
  // A warning is enough here: if xcatd still runs, the start of xcat-shareddata fails.
  await stopXcatdOnLocalData(deadline.reserving(10_000), log).catch(asWarning(log));
}
