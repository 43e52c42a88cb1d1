import { stillRuns } from '../../host/programs/processes';
import { sharedStorage } from '../../host/storage/storage';
import type { ActionContext } from '../../ocf/agent';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { Failure, messageOf } from '../../ocf/failure';
import { openRoleState, type RoleState } from '../../role-state/role-state';
import type { SiteTable } from '../../xcat/client';
import { catalogue } from '../catalogue';
import { readAccepted, saveAccepted } from '../faults/accepted-config';
import { type Configuration, configurationError, readConfiguration, zoneError } from '../faults/configuration';
import { clearFailedStarts } from '../faults/failed-starts';
import { isLoaded } from '../faults/loaded-config';
import { isTolerable, note, notesOf } from '../faults/notes';
import { rejectedZone } from '../faults/shared-fault';
import { latestSite, recallRunning, running } from '../running';
import type { ServiceInstance } from '../selection';
import { askService } from './deep-health';
import { portProblem } from './health';
import { isBeingConfigured } from './restarts';

// Looks at the configuration of a service that works: a good one is saved for a takeover, and a bad edit is reported before a start
// meets it.

/** How long a unit's hook waits for its server to listen, and then to answer, ms. */
const servingMs = 2000;
const hookLimitMs = 30_000;

/** Records that a service has started, and on which configuration. @throws Failure `storage-*`. */
export async function recordWorking(service: ServiceInstance, site: SiteTable, roleState: RoleState): Promise<void> {
  await clearFailedStarts(service.name, roleState);
  const current = await readConfiguration(service, site, roleState.deadline);
  if (!current) return;
  const isKnown = (await readAccepted(service, roleState))?.digest === current.digest;
  // The server may have been running before the last edit.
  if (isKnown || !(await configurationError(service, current, roleState.deadline)))
    await saveAccepted(service, current, roleState);
}

/** The ExecStartPost of a service's unit, for a start by an administrator or by xCAT. @throws Failure `storage-*`. */
export async function afterUnitStart(unit: string): Promise<void> {
  const deadline = Deadline.in(hookLimitMs);
  for (const state of running.resources().flatMap((resource) => recallRunning(resource) ?? [])) {
    const service = state.services.find(({ units }) => units[0] === unit);
    // The resource's start does this last, when no client is waiting.
    if (!service || (state.starter && stillRuns(state.starter))) continue;
    const site = latestSite(state);
    if (!(await waitUntil(() => !portProblem(service, site), deadline.within(servingMs)))) return;
    const problem = await askService(service.name, site, deadline, servingMs);
    const roleState = await openRoleState(state.node, deadline);
    if (roleState && (!problem || isTolerable(problem))) await recordWorking(service, site, roleState);
  }
}

/** For the deep monitor. The checkers run only after a change, and until it is accepted. Never throws. */
export async function reviewConfiguration(
  service: ServiceInstance,
  site: SiteTable,
  { instance, node, deadline, log }: ActionContext,
): Promise<Failure | undefined> {
  const { name } = service;
  try {
    const current = await readConfiguration(service, site, deadline);
    const { reviewed, replaced } = notesOf(instance)[name] ?? {};
    if (replaced && !(await isStillKept(replaced.kept, deadline))) note(instance, name, { replaced: undefined });
    if (!current || reviewed === current.digest + current.zoneDigest || isBeingConfigured(name)) return undefined;
    const problem = await objection(service, current, deadline);
    // A checker that ran out of time has not accepted anything.
    if (problem?.id === 'config-invalid' || deadline.passed()) return problem;
    const roleState = await openRoleState(node, deadline);
    const accepted = roleState && (await readAccepted(service, roleState));
    const isEdited = accepted !== undefined && accepted.digest !== current.digest;
    // No hook notices a reload. named reloads without a zone that it cannot read, but may not start without it.
    const isAccepted = !isEdited || (!problem && (await isLoaded(service, current, deadline)));
    if (roleState && isAccepted) await saveAccepted(service, current, roleState);
    if (replaced && replaced.digest !== current.digest) note(instance, name, { replaced: undefined });
    if (isAccepted && !problem) note(instance, name, { reviewed: current.digest + current.zoneDigest });
    return problem;
  } catch (error) {
    log.warning(`the configuration of ${name} was not checked and saved: ${messageOf(error)}`);
    return undefined;
  }
}

async function isStillKept(kept: string, deadline: Deadline): Promise<boolean> {
  const [kind] = await sharedStorage(kept, deadline).kinds([kept]);
  return kind !== 'absent';
}

/** For `status` and `check`: what the service would reject at its next start. Changes nothing, and never throws. */
export async function pendingRejection(
  service: ServiceInstance,
  site: SiteTable,
  deadline: Deadline,
): Promise<Failure | undefined> {
  const current = await readConfiguration(service, site, deadline).catch(() => undefined);
  return current && objection(service, current, deadline);
}

async function objection(
  service: ServiceInstance,
  current: Configuration,
  deadline: Deadline,
): Promise<Failure | undefined> {
  if (catalogue[service.name].idleReason?.()) return undefined;
  const error = await configurationError(service, current, deadline);
  const zone = error === undefined ? await zoneError(current, deadline) : undefined;
  // xCAT's commands leave the files incomplete while they run.
  if ((error ?? zone) === undefined || isBeingConfigured(service.name)) return undefined;
  return zone === undefined
    ? new Failure('config-invalid', `${service.name} would not start: ${error}`)
    : rejectedZone(zone);
}
