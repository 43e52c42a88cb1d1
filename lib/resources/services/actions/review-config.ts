import { basename } from 'node:path';
import { uptimeSeconds } from '../../../host/clock';
import { selectConfigFiles } from '../../../host/files/config-files';
import { lockHolder } from '../../../host/lock';
import { errorLine } from '../../../host/programs/error-line';
import { isAlive, openFiles, processStartTime } from '../../../host/programs/processes';
import { type RunOptions, run } from '../../../host/programs/run';
import { unitName } from '../../../host/programs/unit-files';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { locks } from '../../../host/run-state';
import type { ActionContext } from '../../../ocf/agent';
import { Deadline, waitUntil } from '../../../ocf/deadline';
import { errorText, type Problem } from '../../../ocf/failure';
import type { SiteTable } from '../../../xcat/client';
import { clearFailedStarts } from '../../saved-state/failed-starts';
import { openSavedState, type SavedState } from '../../saved-state/saved-state';
import { catalogue, sendHealthRequest } from '../catalogue';
import { makednsMark } from '../dns/main-files';
import { readAcceptedConfig, saveAcceptedConfig } from '../faults/accepted-config';
import {
  type ConfigReview,
  type Configuration,
  checkFiles,
  isGeneratorRunning,
  readConfiguration,
  zoneError,
} from '../faults/configuration';
import { type CachedDiagnosis, diagnosesOf } from '../faults/diagnosis-cache';
import { rejectedZone } from '../faults/shared-fault';
import { portProblem } from '../monitor/processes';
import type { ServiceInstance } from '../selection';
import { latestSite, readStartedState, startedState } from '../started-services';

// Looks at the configuration of a service that works: a good one is saved for a takeover, and a bad edit is reported before a start
// meets it.

/** How long a unit's hook waits for its server to listen, and then to answer, ms. */
const servingMs = 2000;
const hookLimitMs = 30_000;
const partialZones: Problem = {
  id: 'zone-rejected',
  message: `makedns -n did not finish; run it again, or restore named's zones and delete ${makednsMark}`,
};

/** Records that a service has started, and on which configuration. @throws Failure `storage-*`. */
export async function saveSuccessfulStart(
  service: ServiceInstance,
  site: SiteTable,
  savedState: SavedState,
): Promise<void> {
  await clearFailedStarts(service.name, savedState);
  const current = await readConfiguration(service, site, savedState.deadline);
  if (!current) return;
  const former = await readAcceptedConfig(service, savedState);
  // The server may have been running before the last edit. One that cannot be checked is left to the deep monitor.
  const checked = former?.digest === current.digest ? 'accepted' : await checkFiles(current, savedState.deadline);
  if (checked === 'accepted' || (checked === 'unknown' && !former))
    await saveAcceptedConfig(service, current, savedState);
}

/** The ExecStartPost of a service's unit, for a start by an administrator or by xCAT. @throws Failure `storage-*`. */
export async function execStartPostHook(unit: string): Promise<void> {
  const deadline = Deadline.in(hookLimitMs);
  for (const state of startedState.resources().flatMap((resource) => readStartedState(resource) ?? [])) {
    const service = state.services.find(({ units }) => units[0] === unit);
    // The resource's start does this last, when no client is waiting.
    if (!service || (state.starter && isAlive(state.starter))) continue;
    const site = latestSite(state);
    if (!(await waitUntil(() => !portProblem(service, site), deadline.within(servingMs)))) return;
    const problem = await sendHealthRequest(service.name, site, deadline, servingMs);
    const savedState = await openSavedState(state.node, deadline);
    if (savedState && (!problem || problem.id === 'site-changed')) await saveSuccessfulStart(service, site, savedState);
  }
}

/** For the deep monitor. The checkers run only after a change, and until it is accepted. Changes nothing, and never throws. */
export async function reviewConfiguration(
  service: ServiceInstance,
  site: SiteTable,
  context: ActionContext,
): Promise<ConfigReview | undefined> {
  const { deadline, log } = context;
  const { name } = service;
  try {
    const current = await readConfiguration(service, site, deadline);
    if (!current || isGeneratorRunning(name)) return {};
    const review = await reviewChange(service, current, context);
    const objection = review.objection ?? (await addressProblem(service, current, deadline));
    return objection ? { ...review, objection } : review;
  } catch (error) {
    log.warning(`the configuration of ${name} was not checked: ${errorText(error)}`);
    return undefined;
  }
}

/** @throws Failure `storage-*`. */
async function reviewChange(
  service: ServiceInstance,
  current: Configuration,
  { instance, node, deadline }: ActionContext,
): Promise<ConfigReview> {
  const { reviewed, refusal } = diagnosesOf(instance)[service.name] ?? {};
  if (reviewed === current.digest + current.zoneDigest) return {};
  const { isSound, isLoaded, ...review } = await examine(service, current, deadline, refusal);
  // A checker that ran out of time has not accepted anything.
  if (review.objection?.id === 'config-invalid' || deadline.passed()) return review;
  const savedState = await openSavedState(node, deadline);
  const former = savedState && (await readAcceptedConfig(service, savedState));
  // No hook notices a reload. named reloads without a zone that it cannot read, but may not start without it.
  const isAccepted = former ? former.digest === current.digest || (isLoaded && !review.objection) : isSound || isLoaded;
  return { ...review, accepted: isAccepted ? current : undefined };
}

/**
 * Only Kea can read its configuration past its unit's hooks. A running xcatha-setup is left to finish: it changes the addresses before the
 * configuration. @throws Failure as runOk.
 */
async function addressProblem(
  { units: [unit = ''] }: ServiceInstance,
  { mainFiles: [main], files }: Configuration,
  deadline: Deadline,
): Promise<Problem | undefined> {
  if (main?.server !== 'kea-dhcp4' || unitProcesses(unit).length === 0) return undefined;
  if (deadline.passed() || lockHolder(locks.setup) !== undefined) return undefined;
  const { keaAddressProblem } = await import('../dhcp/configuration.js');
  return keaAddressProblem(unit, selectConfigFiles(main.path, files), deadline);
}

/** For `status` and `check`: what the service would reject or have corrected at its next start. Changes nothing, and never throws. */
export async function nextStartProblem(
  service: ServiceInstance,
  site: SiteTable,
  deadline: Deadline,
  refusal?: CachedDiagnosis['refusal'],
): Promise<Problem | undefined> {
  const current = await readConfiguration(service, site, deadline).catch(() => undefined);
  if (!current) return undefined;
  const { objection } = await examine(service, current, deadline, refusal);
  return objection ?? (await addressProblem(service, current, deadline).catch(() => undefined));
}

/** Asks the checkers and the journal. `earlier` is a refusal that may have left the part of the journal that is searched. */
async function examine(
  service: ServiceInstance,
  current: Configuration,
  deadline: Deadline,
  earlier: CachedDiagnosis['refusal'],
): Promise<ConfigReview & { readonly isSound: boolean; readonly isLoaded: boolean }> {
  const { name } = service;
  const { changedAt } = current;
  if (catalogue[name].idleReason?.()) return { isSound: true, isLoaded: true };
  const [checked, load] = await Promise.all([checkFiles(current, deadline), lastLoad(service, current, deadline)]);
  const isSound = checked === 'accepted';
  // The checker runs as root, so only the server finds out that it may not read a file. A server that is down has refused no reload.
  const stillRefused = load !== 'loaded' && earlier?.changedAt === changedAt ? earlier : undefined;
  const refused = typeof load === 'object' ? { cause: load.refusal, changedAt } : stillRefused;
  const refusal = unitProcesses(service.units[0] ?? '').length > 0 ? refused : undefined;
  const error = typeof checked === 'object' ? checked.text : refusal?.cause;
  const zone = error === undefined ? await zoneError(current, deadline) : undefined;
  const verdict = { isSound, isLoaded: load === 'loaded', refusal };
  if ((error ?? zone) === undefined && !current.isUnfinished) return verdict;
  // xCAT's commands leave the files incomplete while they run.
  if (isGeneratorRunning(name)) return { isSound: false, isLoaded: false };
  if (error !== undefined)
    return { ...verdict, objection: { id: 'config-invalid', message: `${name} would not start: ${error}` } };
  return { ...verdict, objection: zone === undefined || current.isUnfinished ? partialZones : rejectedZone(zone) };
}

/** What systemd, named and Kea log when the server has read its files. */
const loadedLine = /^Started |reloading configuration succeeded|DHCP4_CONFIG_COMPLETE/;
const refusedLine = /reloading configuration failed|DHCP4_CONFIG_LOAD_FAIL/;
/** makedhcp has sent its change to Kea's control agent, so the file follows the server. */
const liveChange = /Received command 'reservation-(add|del)'/;
const pattern = [loadedLine, refusedLine, liveChange].map(({ source }) => source).join('|');
/** Earlier monitors have searched the journal before this, ms. */
const searchedMs = 600_000;

/**
 * Returns whether a running server has read its files since they last changed. Only its own word counts: systemd says "Reloaded" as soon as
 * it has sent the signal, and a checker runs as root and opens no database. Never throws.
 */
async function lastLoad(
  { name, units: [unit = ''] }: ServiceInstance,
  current: Configuration,
  deadline: Deadline,
): Promise<'loaded' | 'unknown' | { readonly refusal: string }> {
  // xcatha itself reloads conserver after a change, and xCAT restarts goconserver.
  if (catalogue[name].family === 'consoles') return 'loaded';
  const limits = { deadline, timeoutMs: 3000 };
  const loadedAt = await catalogue[name].loadedAt?.(deadline);
  if (loadedAt !== undefined && loadedAt > current.changedAt) return 'loaded';
  const since = (Math.max(current.changedAt, Date.now() - searchedMs) / 1000).toFixed(3);
  const search = [`--unit=${unitName(unit)}`, `--since=@${since}`, `--grep=${pattern}`, '--output=cat', '--no-pager'];
  const journal = (await run('journalctl', search, limits)).stdout.split('\n');
  const lines = [...journal, ...(await keaLogLines(unit, current, limits))];
  const last = lines.findLast((line) => loadedLine.test(line) || refusedLine.test(line));
  if (last !== undefined && refusedLine.test(last)) return { refusal: errorLine(last.slice(last.search(refusedLine))) };
  return last !== undefined || lines.some((line) => liveChange.test(line)) ? 'loaded' : 'unknown';
}

/** The lines of `pattern` that the running Kea has written to log files since its configuration changed. They begin with the local time. */
async function keaLogLines(unit: string, { files, changedAt }: Configuration, limits: RunOptions): Promise<string[]> {
  const [pid = 0] = unitProcesses(unit);
  const outputs = Object.values(files).flatMap((text) =>
    Array.from(text.matchAll(/"output"\s*:\s*"([^"]+)/g), ([, path = '']) => path),
  );
  const logs = openFiles(pid).filter(({ target }) => outputs.some((output) => basename(output) === basename(target)));
  if (logs.length === 0) return [];
  const since = Math.max(changedAt, Date.now() - 1000 * (uptimeSeconds() - (processStartTime(pid) ?? 0)));
  const search = ['--perl-regexp', '--text', '--no-filename', '-e', pattern, ...logs.map(({ target }) => target)];
  return (await run('grep', search, limits)).stdout
    .split('\n')
    .filter((line) => Date.parse(line.slice(0, 23)) + 1 > since);
}
