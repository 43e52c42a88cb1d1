import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { hasSelinux } from '../../../host/files/atomic-file';
import { changeStamp } from '../../../host/files/fingerprint';
import { leadsIntoAny } from '../../../host/files/path-lookup';
import { hostsFile } from '../../../host/names/hosts-file';
import { reloadUnitsIfChanged } from '../../../host/programs/owned-units';
import { escapeUnitPath, type Trigger } from '../../../host/programs/unit-files';
import { startTriggers, stopTrigger } from '../../../host/programs/units';
import { dropState, loadState, runRecords, storeState } from '../../../host/run-state';
import { readMounts, resolveMount } from '../../../host/storage/mounts';
import type { Deadline } from '../../../ocf/deadline';
import { tryCall } from '../../../ocf/failure';
import { attachedDataSets, attachedPaths, dataSetInUse } from '../../../xcat/attached-data';
import { rootPublicKeyPaths } from '../../saved-state/root-keys';
import { lastSavedSite } from '../../saved-state/saved-site';
import { catalogue, serviceNames } from '../catalogue';
import { unsharedBindConfig } from '../dns/named';
import { timeConfigFiles } from '../ntp/time-config';
import { startedState } from '../started-services';

/*
 * Notices changes of the local files that belong to the saved state, so that xcatha-carry.service saves them.
 *
 * Each file has its own path unit. For a missing file systemd watches the directory, and at each event there it renews all watches of the
 * unit. That discards the pending event of any other file, such as that of an editor which has renamed its copy over /etc/hosts.
 *
 * systemd also ignores events while the service runs, and during a reload. So the service and the deep monitor compare the files' stamps.
 */

/** Watches /etc/hosts. */
const mainUnit = 'xcatha-carry.path';
/** The units of the other files, as a pattern for systemctl. */
const otherUnits = 'xcatha-carry@*.path';

/** A file on the shared storage needs no saving, and neither an agent nor systemd must access it, even through a link. */
export function watchedFiles(): string[] {
  const site = lastSavedSite();
  const shared = sharedPlaces();
  return [
    hostsFile,
    ...serviceNames.flatMap((name) => catalogue[name].data?.files ?? []),
    ...(site ? unsharedBindConfig(site) : []),
    ...Object.values(timeConfigFiles),
    ...rootPublicKeyPaths,
  ].filter((path) => !leadsIntoAny(path, shared));
}

/** SELinux would let systemd watch root's public keys only if it could read the private ones too. So it watches their directory. */
function watchedPlaces(): string[] {
  const placeOf = (path: string) => (rootPublicKeyPaths.includes(path) && hasSelinux() ? dirname(path) : path);
  return [...new Set(watchedFiles().map(placeOf))];
}

/** The attached paths, the shared directories, and the file systems that hold those. */
export function sharedPlaces(): string[] {
  const directories = attachedDataSets().map(({ directory }) => directory);
  const mountPoints = directories.flatMap((directory) => resolveMount(readMounts(), directory)?.mountPoint ?? []);
  return [...attachedPaths().map(({ path }) => path), ...directories, ...mountPoints.filter((path) => path !== '/')];
}

/** Records no stamps: a file may have changed since the start saved it, so the first deep monitor requests a save. Throws system errors. */
export async function startWatching(deadline: Deadline): Promise<void> {
  const files = watchedPlaces();
  const instances = files
    .filter((path) => path !== hostsFile)
    .map((path): Trigger => `xcatha-carry@${escapeUnitPath(path)}.path`);
  await startTriggers([mainUnit, ...instances], deadline);
  storeState(runRecords.watchedFiles, files);
}

/** Throws system errors. */
export async function stopWatching(deadline: Deadline): Promise<void> {
  await stopTrigger(mainUnit, deadline, [otherUnits]);
  dropState(runRecords.watchedFiles);
  dropState(runRecords.savedStamps);
}

/** Whether this node has restored the saved state, and so has to keep it current. */
function isSavingHere(): boolean {
  return dataSetInUse() !== undefined && startedState.all().some(({ hostsRestored }) => hostsRestored);
}

/** Whether the active node lacks a file's unit: an earlier release has started the resource, or site.bindconf has changed. */
export function hasOutdatedWatches(): boolean {
  return isSavingHere() && JSON.stringify(loadState(runRecords.watchedFiles)) !== JSON.stringify(watchedPlaces());
}

/** Replaces the files' units. A running path unit takes its new definition from the reload. @throws Failure as runOk; system errors. */
export async function updateWatches(deadline: Deadline): Promise<void> {
  if (!hasOutdatedWatches()) return;
  await reloadUnitsIfChanged([mainUnit], deadline);
  await stopTrigger(otherUnits, deadline);
  await startWatching(deadline);
}

/** Returns a text that changes whenever a watched file is written, replaced, created or deleted. */
export function fileStamps(): string {
  const stampOf = (path: string) => tryCall(() => changeStamp(statSync(path))) ?? 'missing';
  return watchedFiles().map(stampOf).join('\n');
}

/** `stamps` must have been taken before the files were read. Throws system errors. */
export function recordAsSaved(stamps: string): void {
  storeState(runRecords.savedStamps, stamps);
}

export function hasUnsavedFiles(): boolean {
  return isSavingHere() && loadState(runRecords.savedStamps) !== fileStamps();
}
