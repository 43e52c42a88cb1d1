import { type Deadline, pollUntil, waitUntil } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { uptimeSeconds } from '../clock';
import { listDir, listPaths } from '../files/local-file';
import { clearStall, runningStartOrStop, stallTimeoutMs } from '../stall';
import { areWaitingForIoOrCpu, hasStorageStalled } from '../storage/stuck-child';
import { hasEnded, topLevelPids } from './processes';
import { type CommandResult, failureCause, requireOutput, run, runOk, runToEnd } from './run';
import { logSignal } from './signals';
import { installedUnit, type Trigger, unitName } from './unit-files';
import { unitError } from './unit-log';
import { hasUnitEnded, unitProcesses } from './unit-processes';

/** A start or a stop waits for a slow systemd, unless dead storage may be blocking it. */
function systemctl(words: readonly string[], deadline: Deadline, limitMs?: number): Promise<CommandResult> {
  const timeoutMs = limitMs ?? (runningStartOrStop() && !hasStorageStalled() ? stallTimeoutMs() : 5000);
  return run('systemctl', words, { deadline, timeoutMs });
}

/** Starts a unit and waits until systemd reports it started. @throws Failure `unit-start`, with the error in its log. */
export async function startUnit(unit: string, deadline: Deadline, verb: 'start' | 'restart' = 'start'): Promise<void> {
  const began = Date.now();
  const result = await systemctl([verb, unitName(unit)], deadline, deadline.remaining());
  if (result.code === 0) return;
  const words = result.timedOut ? 'it did not start in time' : await unitError(unit, began, deadline);
  throw new Failure('unit-start', `unit ${unit} does not start: ${words || failureCause(result)}`);
}

/** Like startUnit, but restarts a unit that is already running. */
export function restartUnit(unit: string, deadline: Deadline): Promise<void> {
  return startUnit(unit, deadline, 'restart');
}

/** Starts path or timer units, which start their services when files change or on a schedule. Skips a unit that is missing. */
export async function startTriggers(units: readonly Trigger[], deadline: Deadline): Promise<void> {
  await systemctl(['start', ...units], deadline);
}

/**
 * Stops a path or timer unit and its service. `parts` are the units that are PartOf it, which the job mode of a shutdown would leave
 * running. Tries twice, because no caller can do anything about a failure.
 */
export async function stopTrigger(unit: Trigger, deadline: Deadline, parts: readonly Trigger[] = []): Promise<void> {
  const words = ['stop', ...(await jobMode(deadline)), unit, ...parts, unit.replace(/\w+$/, 'service')];
  const { code, timedOut } = await systemctl(words, deadline);
  if (code !== 0 && !timedOut) await systemctl(words, deadline);
}

/** Whether a unit is active, or undefined if systemd does not answer. For triggers, and other units without a process of their own. */
export async function isActive(unit: string, deadline: Deadline): Promise<boolean | undefined> {
  const state = (await systemctl(['is-active', unitName(unit)], deadline)).stdout.trim();
  return state === '' ? undefined : state === 'active';
}

/** Returns the units that are active, starting, stopping or waiting for an automatic restart. */
export async function notStoppedUnits(units: readonly string[], deadline: Deadline): Promise<string[]> {
  if (units.length === 0) return [];
  const { stdout } = await systemctl(['is-active', ...units.map((unit) => `${unit}.service`)], deadline);
  const states = stdout.split('\n');
  return units.filter((_unit, index) => !/^(inactive|failed|unknown)$/.test(states[index] ?? ''));
}

/** A cleanly stopped unit may still come back within this time: makedns stops named and starts it again. */
const pauseSeconds = 3;

/**
 * Returns the units that may be running again in a moment: systemd is stopping, starting or restarting them, they were just stopped
 * cleanly, or their state has changed after `since` (in seconds after boot).
 */
export async function unitsWithJobs(units: readonly string[], since: number, deadline: Deadline): Promise<string[]> {
  if (units.length === 0) return [];
  const states = (await unitStates(units, deadline)) ?? [];
  return units.filter((_unit, index) => isUnitInTransition(states[index] ?? '', since, uptimeSeconds()));
}

/** Returns the `systemctl show` output of each unit, or undefined if systemd does not answer in time. */
async function unitStates(units: readonly string[], deadline: Deadline): Promise<string[] | undefined> {
  const properties = '--property=ActiveState,SubState,Job,StateChangeTimestampMonotonic,NRestarts';
  const { stdout, timedOut } = await systemctl(['show', properties, ...units.map(unitName)], deadline);
  return timedOut ? undefined : stdout.split('\n\n');
}

const crashed = /^SubState=(auto-restart|failed)/m;

/** What holds for at least one unit of a service. */
export async function unitStateSummary(units: readonly string[], since: number, deadline: Deadline) {
  const states = await unitStates(units, deadline);
  if (!states) return { isChanging: !deadline.passed(), isStopped: false, hasCrashed: false, restarts: 0 };
  const isRetry = (state: string) => /^ActiveState=activating$/m.test(state) && /^NRestarts=[1-9]/m.test(state);
  return {
    /** As for unitsWithJobs. Also true if systemd is too busy to say. */
    isChanging: states.some((state) => isUnitInTransition(state, since, uptimeSeconds())),
    /** It was stopped cleanly. */
    isStopped: states.some((state) => /^ActiveState=inactive$/m.test(state)),
    /** It has failed, or it is systemd that restarts it. */
    hasCrashed: states.some((state) => crashed.test(state) || isRetry(state)),
    /** How often systemd has restarted the units by itself. */
    restarts: states.reduce((sum, state) => sum + Number(/^NRestarts=(\d+)/m.exec(state)?.[1] ?? 0), 0),
  };
}

/** Ends systemd's attempts to restart units that cannot start. An attempt that is under way may finish: it may be an administrator's. */
export async function endRestartLoop(units: readonly string[], deadline: Deadline): Promise<void> {
  const look = async () => (await unitStates(units, deadline)) ?? [];
  const isBetweenAttempts = (state: string) => crashed.test(state) || !/^ActiveState=(de)?activating$/m.test(state);
  const states = await pollUntil(look, (all) => all.every(isBetweenAttempts), deadline.within(5000), 200);
  await stopAndResetUnits(
    units.filter((_unit, index) => crashed.test(states[index] ?? '')),
    deadline,
  );
}

/** Stops units and resets their start rate limit, which would refuse the next start. */
export async function stopAndResetUnits(units: readonly string[], deadline: Deadline): Promise<void> {
  if (units.length === 0) return;
  for (const verb of ['stop', 'reset-failed']) await systemctl([verb, ...units.map(unitName)], deadline);
}

/** The test of unitsWithJobs for one unit, from its `systemctl show` output. `since` and `now` are in seconds after boot. */
export function isUnitInTransition(state: string, since: number, now: number): boolean {
  if (/^Job=[1-9]/m.test(state) || /^ActiveState=(activating|deactivating|reloading)$/m.test(state)) return true;
  const changed = Number(/^StateChangeTimestampMonotonic=(\d+)$/m.exec(state)?.[1] ?? 0) / 1e6;
  return changed > since || (/^ActiveState=inactive$/m.test(state) && now - changed < pauseSeconds);
}

/**
 * Gives a unit more time to meet a condition, as long as it is held up by the disk or the processor: `ms` again after each time that it is.
 * Gives up when the unit or the storage has stood still for `stall_timeout`. Returns whether the condition holds.
 */
export async function waitWhileUnitIsBusy(
  unit: string,
  condition: () => boolean,
  ms: number,
  deadline: Deadline,
): Promise<boolean> {
  const subject = `unit+${unit}`;
  while (!condition() && !deadline.passed() && areWaitingForIoOrCpu(subject, unitProcesses(unit)))
    await waitUntil(condition, deadline.within(ms));
  if (condition()) clearStall(subject);
  return condition();
}

/** Reserved for killing a unit that has not stopped, ms. */
const killingMs = 30_000;

/**
 * Stops a unit and its sockets: first gracefully, then with SIGKILL, and verifies that no process is left. In between, the main process is
 * sent `hurry`, the daemon's signal for an immediate shutdown, if it has one. The unit is not left failed.
 * @throws Failure `unit-stop` if processes remain.
 */
export async function stopUnit(unit: string, deadline: Deadline, politeMs: number, hurry?: string): Promise<void> {
  const [{ sockets, isIdle }] = await Promise.all([stateBeforeStop(unit, deadline), jobMode(deadline)]);
  if (isIdle && hasUnitEnded(unit)) return;
  // The sockets first: a client's connection would cancel the stop, or start the service again.
  const ask = () => askToStop([...sockets, unitName(unit)], deadline, politeMs);
  // A unit in auto-restart has no process but would be started again: so systemd is told to stop it even when nothing runs.
  const { code, timedOut } = await ask();
  await waitWhileUnitIsBusy(unit, () => hasUnitEnded(unit), politeMs, deadline.reserving(killingMs));
  if (hurry && !hasUnitEnded(unit)) {
    const waitMs = Math.min(15_000, deadline.remaining() / 2);
    logSignal(topLevelPids(unitProcesses(unit)), `SIG${hurry}`, `unit ${unit} has not stopped when asked to`);
    await systemctl(['kill', '-s', hurry, '--kill-who=main', `${unit}.service`], deadline);
    await waitUntil(() => hasUnitEnded(unit), deadline.within(waitMs));
  }
  if (!hasUnitEnded(unit)) await killUnit(unit, 'it has not stopped when asked to', deadline);
  // systemd considers a unit that we killed as failed, and may restart it.
  if (code !== 0 && code !== notLoaded && !timedOut) await ask();
  await clearFailure(unit, deadline.within(2000));
}

/**
 * A daemon that had to be killed, or that ends with an error code, would leave its host "degraded"; its journal keeps the record. If a busy
 * systemd never got the request to stop it, a restart is pending too.
 */
async function clearFailure(unit: string, deadline: Deadline): Promise<void> {
  const look = async () => (await unitStates([unit], deadline))?.[0] ?? '';
  const hasSettled = (state: string) => !/^ActiveState=(active|deactivating)$/m.test(state);
  const state = await pollUntil(look, hasSettled, deadline, 20);
  if (/^SubState=auto-restart/m.test(state)) await askToStop([unitName(unit)], deadline, deadline.remaining());
  if (crashed.test(state)) await systemctl(['reset-failed', unitName(unit)], deadline);
}

/** The units that may start a unit, and those to which systemd passes its stop on, even if it is inactive. */
const relations = ['TriggeredBy', 'ConsistsOf', 'RequiredBy', 'BoundBy'];

/** A unit is idle if a stop would do nothing: it is inactive, no job waits to start it, and it has none of the `relations`. */
async function stateBeforeStop(unit: string, deadline: Deadline): Promise<{ sockets: string[]; isIdle: boolean }> {
  const properties = ['ActiveState', 'Job', ...relations].join();
  const { stdout } = await systemctl(['show', `--property=${properties}`, unitName(unit)], deadline);
  const values = (name: string): string[] => new RegExp(`^${name}=(.+)`, 'm').exec(stdout)?.[1]?.split(' ') ?? [];
  const isAlone = relations.every((name) => values(name).length === 0);
  return {
    sockets: values('TriggeredBy').filter((name) => name.endsWith('.socket')),
    isIdle: isAlone && /^ActiveState=inactive$/m.test(stdout) && !/^Job=[1-9]/m.test(stdout),
  };
}

/** Asks systemd to stop units. If a shutdown begins meanwhile and blocks the job, a second request releases it. */
async function askToStop(names: readonly string[], deadline: Deadline, timeoutMs: number): Promise<CommandResult> {
  const stop = (mode: readonly string[]) => systemctl(['stop', ...mode, ...names], deadline, timeoutMs);
  const first = await jobMode(deadline);
  if (first.length > 0) return stop(first);
  const timer = setInterval(async () => {
    const mode = await jobMode(deadline);
    if (mode.length === 0) return;
    clearInterval(timer);
    await stop(mode);
  }, 2 * jobModeCacheMs);
  return stop(first).finally(() => clearInterval(timer));
}

/** systemctl's exit code for a unit that systemd does not know. */
const notLoaded = 5;

/** How long a killed process may take to end, unless it is held up, ms. */
const lastWaitMs = 5000;

/** Kills all processes of a unit, for when a graceful stop might hang on dead storage. @throws Failure `unit-stop` if some remain. */
export async function killUnit(unit: string, reason: string, deadline: Deadline): Promise<void> {
  logSignal(unitProcesses(unit), 'SIGKILL', `unit ${unit} is killed because ${reason}`);
  // Send SIGSTOP first, so that no process reacts to the death of another by accessing its data.
  for (const signal of ['STOP', 'KILL']) await systemctl(['kill', '-s', signal, `${unit}.service`], deadline);
  const hasGone = () => hasUnitEnded(unit);
  // Reserve some time for reporting the remaining processes.
  const patience = deadline.reserving(500);
  await waitUntil(hasGone, patience.within(lastWaitMs));
  if (await waitWhileUnitIsBusy(unit, hasGone, lastWaitMs, patience)) return;
  const pids = unitProcesses(unit)
    .filter((pid) => !hasEnded(pid))
    .join(', ');
  throw new Failure('unit-stop', `unit ${unit} still has processes after SIGKILL: ${pids}`);
}

/**
 * A unit that the cluster owns is ordered to stop after Pacemaker (owned-units.ts). At shutdown an ordinary stop would wait for Pacemaker,
 * which waits for it; with the drop-in of an earlier release also when only Pacemaker is being stopped.
 */
function jobMode(deadline: Deadline): Promise<string[]> {
  // Cache the answer, because an action stops many units at once.
  if (knownJobMode === undefined || performance.now() - knownJobMode.at > jobModeCacheMs) {
    knownJobMode = { at: performance.now(), mode: findJobMode(deadline) };
  }
  return knownJobMode.mode;
}

/** How long the result of findJobMode is reused, ms. */
const jobModeCacheMs = 1000;
let knownJobMode: { readonly at: number; readonly mode: Promise<string[]> } | undefined;

async function findJobMode(deadline: Deadline): Promise<string[]> {
  const answers = await Promise.all([
    systemctl(['is-system-running'], deadline),
    systemctl(['is-active', 'pacemaker.service'], deadline),
  ]);
  const isStopping = answers.some(({ stdout }) => ['stopping', 'deactivating'].includes(stdout.trim()));
  return isStopping ? ['--job-mode=ignore-dependencies'] : [];
}

/** Disables those of the units that are enabled at boot, and returns them. */
export async function disableIfEnabled(units: readonly string[], deadline: Deadline): Promise<string[]> {
  const links = bootLinks();
  const wanted = units.filter((unit) => links.has(`${unit}.service`));
  // A busy systemd must not fail a start. The deep monitor and the set-up both ask again.
  const areEnabled = await Promise.all(wanted.map((unit) => isEnabledAtBoot(unit, deadline).catch(() => false)));
  const enabled = wanted.filter((_unit, index) => areEnabled[index]);
  await disableUnits(enabled, deadline);
  return enabled;
}

/** Disables all units in one call, because systemd reloads after each call. @throws Failure as runOk. */
export async function disableUnits(units: readonly string[], deadline: Deadline): Promise<void> {
  if (units.length > 0) await runOk('systemctl', ['disable', ...units.map(unitName)], { deadline, timeoutMs: 60_000 });
}

/**
 * Returns the units that have a boot link. It reads the directories, because asking systemd about all units would cost a takeover 0.2 s.
 */
function bootLinks(): ReadonlySet<string> {
  const directories = ['/etc/systemd/system', '/run/systemd/system'];
  const targets = directories.flatMap((directory) => listPaths(directory, /\.(wants|requires)$/));
  // SUSE keeps its runlevel directories below /etc/init.d.
  const runlevels = ['/etc/rcS.d', '/etc/rc3.d', '/etc/rc5.d', '/etc/init.d/rc3.d', '/etc/init.d/rc5.d'];
  const scripts = runlevels.flatMap(listDir).filter((name) => /^S\d\d/.test(name));
  return new Set([...targets.flatMap(listDir), ...scripts.map((name) => `${name.slice(3)}.service`)]);
}

/** Lets units start at boot again, where they are still installed. @throws Failure as runOk. */
export async function enableAtBoot(units: readonly string[], deadline: Deadline): Promise<void> {
  for (const unit of units.filter((each) => installedUnit([each, each.replace(/@.*/, '@')]) !== undefined)) {
    // Enabling it once more could add links that it did not have, and enable the units of its Also=.
    if (await isEnabledAtBoot(unit, deadline)) continue;
    await runOk('systemctl', ['enable', `${unit}.service`], { deadline, timeoutMs: 30_000 });
  }
}

/** Whether a unit (or the System V script behind it) starts at boot. @throws Failure as runToEnd, also if systemctl succeeds and prints nothing. */
export async function isEnabledAtBoot(unit: string, deadline: Deadline): Promise<boolean> {
  const answer = await runToEnd('systemctl', ['is-enabled', unitName(unit)], { deadline, timeoutMs: 10_000 });
  requireOutput(answer);
  return answer.code === 0 && /^(enabled|enabled-runtime)/m.test(answer.stdout);
}
