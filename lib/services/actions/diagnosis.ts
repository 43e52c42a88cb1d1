import { uptimeSeconds } from '../../host/clock';
import { unitError, wasStoppedOnRequest } from '../../host/programs/unit-log';
import { unitProcesses } from '../../host/programs/unit-processes';
import { endRestartLoop, unitActivity } from '../../host/programs/units';
import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { openRoleState } from '../../role-state/role-state';
import { xcatdUnit } from '../../xcat/layout';
import { catalogue, unitsOf } from '../catalogue';
import { isTolerable, note, notesOf } from '../faults/notes';
import { sharedFault } from '../faults/shared-fault';
import type { Running } from '../running';
import type { ServiceInstance } from '../selection';
import { xcatdProcesses } from '../xcatd/service';
import { awaitRestart } from './restarts';
import { followSite } from './site-changes';

/** A restart that takes longer than this has failed, in seconds. */
const longestRestart = 300;
/** Older log entries do not explain why a service has just ended, ms. */
const recentLogMs = 120_000;

/** A problem that a monitor has found. */
export interface Symptom {
  readonly service: ServiceInstance;
  readonly problem: Failure;
  /** When the monitor began to look, in seconds after boot. */
  readonly since: number;
  /** /proc shows it, so every monitor will find it again. */
  readonly isDown: boolean;
  readonly isCritical: boolean;
}

/** Returns a problem with its cause, or undefined if the service must be checked again, after a restart or by new settings. */
export async function diagnose(
  { service, problem, since, isDown, isCritical }: Symptom,
  known: Running,
  context: ActionContext,
): Promise<Failure | undefined> {
  const { name, units } = service;
  const { instance, node, depth, deadline } = context;
  const hasSiteChanged = () => followSite(known, context).catch(() => false);
  if (isTolerable(problem)) return problem.id === 'site-changed' && (await hasSiteChanged()) ? undefined : problem;
  let fault: Failure | undefined;
  const isShared = async () => {
    // A service that is not critical may stay down for days, and its cause changes no return code.
    if (fault || (!isCritical && depth < 10)) return fault !== undefined;
    // Only a start can generate its configuration.
    if (known.pendingConfig?.includes(name)) return false;
    const roleState = await openRoleState(node, deadline).catch(() => undefined);
    fault = await sharedFault(service, problem, known.site, roleState);
    return fault !== undefined;
  };
  const restart = await awaitRestart(service, problem, since, isShared, context);
  if (restart === 'over') return undefined;
  if (restart === 'looping') await endRestartLoop(units, deadline);
  if (restart === 'unfinished') {
    const { restartingSince = since } = notesOf(instance)[name] ?? {};
    note(instance, name, { restartingSince });
    if (uptimeSeconds() - restartingSince < longestRestart)
      return new Failure('service-restarting', `${name} is being restarted`);
  }
  if (!(await isShared()) && isCritical && catalogue[name].externalReason && (await hasSiteChanged())) return undefined;
  if (isCritical && restart === 'none' && problem.id === 'service-down')
    fault ??= await deliberateStop(service, known, context);
  if (!fault) return isCritical ? withLoggedError(service, problem, deadline) : problem;
  const reported = fault.id === 'fails-everywhere' ? await withLoggedError(service, fault, deadline) : fault;
  if (isDown) {
    note(instance, name, { down: { id: reported.id, message: reported.message } });
    await endRestartLoop(units, deadline);
  }
  return reported;
}

/**
 * Recognises a stop by an administrator, or by an xCAT command that then failed. Pacemaker's recovery would interrupt the other services
 * and count towards a move, so the deep monitor first gets one try to start it (repairs.ts).
 */
async function deliberateStop(
  { name, units }: ServiceInstance,
  { pendingConfig = [] }: Running,
  { instance, isProbe, deadline }: ActionContext,
): Promise<Failure | undefined> {
  const wasTried = notesOf(instance)[name]?.down?.id === 'service-stopped';
  const canStart = !pendingConfig.includes(name) && units.every((unit) => unitsOf(name).includes(unit));
  if (isProbe || wasTried || !canStart || !(await wasStopped({ name, units }, deadline))) return undefined;
  return new Failure(
    'service-stopped',
    `${name} was stopped outside the cluster, which starts it again within a minute`,
  );
}

async function wasStopped({ name, units }: ServiceInstance, deadline: Deadline): Promise<boolean> {
  // xcatd's unit is also inactive after a SIGTERM, and after the crash of an xcatd that restartxcatd has started outside it.
  if (name === 'xcatd')
    return xcatdProcesses().length === 0 && wasStoppedOnRequest(xcatdUnit, Date.now() - recentLogMs, deadline);
  if (catalogue[name].supervisor !== 'systemd') return false;
  // systemd would have restarted the unit after anything else.
  const { isStopped, hasCrashed } = await unitActivity(units, Number.POSITIVE_INFINITY, deadline);
  return isStopped && !hasCrashed;
}

/** Adds the error from the journal of a unit that has ended. */
async function withLoggedError(
  { name, units }: ServiceInstance,
  problem: Failure,
  deadline: Deadline,
): Promise<Failure> {
  const unit = catalogue[name].inKernel ? undefined : units.find((one) => unitProcesses(one).length === 0);
  const isLoss = ['service-down', 'fails-everywhere'].includes(problem.id);
  const cause = unit && isLoss && (await unitError(unit, Date.now() - recentLogMs, deadline));
  if (cause) problem.message = `${problem.message}: ${cause}`;
  return problem;
}
