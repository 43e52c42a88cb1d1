import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { installFile, removeDropIn, removeFile, replaceFile } from '../files/atomic-file';
import { ifValid, tryParseJson } from '../files/json';
import { listDir, readLocalFile } from '../files/local-file';
import { runFiles } from '../run-state';
import { stallTimeoutMs } from '../stall';
import { isSilent, run, runOk } from './run';
import { dropInNames } from './unit-definition';
import { hasUnitFile, unitName } from './unit-files';

const runtimeDirectory = '/run/systemd/system';

/** pacemaker.service is ordered after this target of the resource-agents package, which systemd stops only at shutdown. */
export const agentDepsTarget = 'resource-agents-deps.target';

/** While the cluster owns a unit, systemd restarts it only if its settings say so (xcatd's own unit has Restart=on-failure). */
const noRestart = 'Restart=no';

/** `systemctl isolate`, as `init 3` runs it, stops what is not enabled at boot, and the cluster's units are not. */
const ignoreOnIsolate = 'IgnoreOnIsolate=yes';
const isolateDropIn = '50-xcatha-isolate.conf';

/** The services whose stop would stop or break an owned unit, by the name of that unit or its template. */
const neededUnits: Readonly<Record<string, readonly string[]>> = {
  'nfs-server': ['nfs-mountd', 'nfs-idmapd', 'nfsdcld', 'fsidd', 'rpc-statd'],
  'postgresql@': ['postgresql'],
};

/**
 * At shutdown an owned unit outlives Pacemaker, which stops it in order. With Before=pacemaker.service every job of the unit would also wait
 * during a plain `systemctl stop pacemaker`, while Pacemaker waits for the agent that asked for the job. Ordered through the target, jobs
 * wait only at shutdown (shutdown.ts).
 */
function dropInText(settings: readonly string[]): string {
  const order = hasUnitFile(agentDepsTarget)
    ? [`Wants=${agentDepsTarget}`, `Before=${agentDepsTarget}`]
    : ['Before=pacemaker.service'];
  return `${['[Unit]', ...order, ignoreOnIsolate, '[Service]', noRestart, ...settings].join('\n')}\n`;
}

/** A unit that the cluster controls, with lines for its [Service] section while it does. */
export interface OwnedUnit {
  readonly unit: string;
  readonly settings?: readonly string[];
  /** A permanent drop-in with exactly these settings does not fit the unit, and is deleted. */
  readonly obsolete?: readonly string[];
}

/** Puts units under the cluster's control, until releaseUnits or the next boot. @throws Failure as runOk; system errors. */
export async function takeOverUnits(units: readonly OwnedUnit[], deadline: Deadline): Promise<void> {
  const wanted = units.map((one) => ({ ...one, text: dropInText(one.settings ?? []) }));
  const toWrite = wanted.filter((one) => !isUpToDate(one));
  for (const { unit, text, obsolete } of toWrite) {
    if (hasPermanent(unit, obsolete)) removeFile(permanentFile(unit));
    for (const needed of neededUnits[unit.replace(/@.*/, '@')] ?? []) await writeIsolateDropIn(needed);
    await installFile(dropInFile(unit), text);
  }
  const loadedTexts =
    ifValid<Readonly<Record<string, string>>>(tryParseJson(readLocalFile(runFiles.loadedUnits)), {}) ?? {};
  const unread = wanted.filter(({ unit, text }) => loadedTexts[unit] !== text);
  if (toWrite.length === 0 && unread.length === 0) return;
  const names = unread.map(({ unit }) => unit);
  if (toWrite.length > 0 || (await needReload(names, deadline))) await reloadUnits(deadline);
  const read = { ...loadedTexts, ...Object.fromEntries(unread.map(({ unit, text }) => [unit, text])) };
  await replaceFile(runFiles.loadedUnits, JSON.stringify(read));
}

/** Has `systemctl isolate` spare services that are not owned, until the last owned unit is released. @throws as takeOverUnits. */
export async function keepOnIsolate(units: readonly string[], deadline: Deadline): Promise<void> {
  const missing = units.filter((unit) => !isKeptOnIsolate(unit));
  for (const unit of missing) await writeIsolateDropIn(unit);
  if (missing.length > 0) await reloadUnits(deadline);
}

export function isKeptOnIsolate(unit: string): boolean {
  return existsSync(join(dropInDirectory(unit), isolateDropIn));
}

async function writeIsolateDropIn(unit: string): Promise<void> {
  await installFile(join(dropInDirectory(unit), isolateDropIn), `[Unit]\n${ignoreOnIsolate}\n`);
}

function isUpToDate({ unit, settings = [], obsolete }: OwnedUnit): boolean {
  return readLocalFile(dropInFile(unit)) === dropInText(settings) && !hasPermanent(unit, obsolete);
}

/**
 * Updates the drop-ins that an earlier release has written. Units that are not in `known` keep their settings. @throws as takeOverUnits.
 */
export function updateDropIns(deadline: Deadline, known: readonly OwnedUnit[] = []): Promise<void> {
  return takeOverUnits(currentUnits(known), deadline);
}

/** Whether `updateDropIns` would change a drop-in. */
export function hasOutdatedDropIns(known: readonly OwnedUnit[]): boolean {
  return !currentUnits(known).every(isUpToDate);
}

function currentUnits(known: readonly OwnedUnit[]): OwnedUnit[] {
  return clusterManagedUnits().map((unit) => {
    const lines = (readLocalFile(dropInFile(unit)) ?? '').trimEnd().split('\n');
    return known.find((one) => one.unit === unit) ?? { unit, settings: lines.slice(lines.indexOf(noRestart) + 1) };
  });
}

/**
 * Returns units to systemd's control, and removes what a killed action has left. Pass `reload` false if the storage may hang: a reload runs
 * systemd's generators, and Debian's PostgreSQL generator reads /etc/postgresql, which would hang systemd itself. @throws Failure as runOk;
 * system errors.
 */
export async function releaseUnits(units: readonly string[], deadline: Deadline, reload = true): Promise<void> {
  const owned = units.filter((unit) => existsSync(dropInFile(unit)));
  for (const unit of units.filter((each) => existsSync(dropInDirectory(each)))) removeDropIn(dropInFile(unit));
  for (const unit of owned) removeFile(runFiles.unitEnvironment(unit));
  if (clusterManagedUnits().length === 0) {
    const files = listDir(runtimeDirectory).map((name) => join(runtimeDirectory, name, isolateDropIn));
    for (const file of files.filter(existsSync)) removeDropIn(file);
  }
  if (reload && (owned.length > 0 || (await needReload(units, deadline)))) await reloadUnits(deadline);
}

/** The units that the cluster controls now. */
export function clusterManagedUnits(): string[] {
  const names = listDir(runtimeDirectory);
  const units = names.flatMap((name) => /^(.+)\.service\.d$/.exec(name)?.[1] ?? []);
  return units.filter((unit) => existsSync(dropInFile(unit)));
}

/** Adds permanent [Service] settings to a unit. Returns the path of the drop-in. @throws Failure as runOk; system errors. */
export async function installDropIn(unit: string, settings: readonly string[], deadline: Deadline): Promise<string> {
  const file = permanentFile(unit);
  await installFile(file, permanentText(settings));
  await reloadUnits(deadline);
  return file;
}

function hasPermanent(unit: string, settings: readonly string[] | undefined): boolean {
  return settings !== undefined && readLocalFile(permanentFile(unit)) === permanentText(settings);
}

function permanentFile(unit: string): string {
  return `/etc/systemd/system/${unit}.service.d/${dropInNames.permanent}`;
}

function permanentText(settings: readonly string[]): string {
  return `${['[Service]', ...settings].join('\n')}\n`;
}

/** Reloads systemd if the file of one of these units has changed since it was loaded. @throws Failure as runOk. */
export async function reloadUnitsIfChanged(units: readonly string[], deadline: Deadline): Promise<void> {
  if (await needReload(units, deadline)) await reloadUnits(deadline);
}

/** Whether systemd needs a daemon-reload for these units, as after an action that was killed before its reload. */
async function needReload(units: readonly string[], deadline: Deadline): Promise<boolean> {
  if (units.length === 0) return false;
  const args = ['show', '--property=NeedDaemonReload', ...units.map(unitName)];
  const answer = await run('systemctl', args, { deadline, timeoutMs: 10_000 });
  return answer.code !== 0 || isSilent(answer) || answer.stdout.includes('=yes');
}

function dropInDirectory(unit: string): string {
  return join(runtimeDirectory, `${unit}.service.d`);
}

function dropInFile(unit: string): string {
  return join(dropInDirectory(unit), dropInNames.runtime);
}

/** @throws Failure as runOk. */
export async function reloadUnits(deadline: Deadline): Promise<void> {
  await runOk('systemctl', ['daemon-reload'], { deadline, timeoutMs: stallTimeoutMs() });
}
