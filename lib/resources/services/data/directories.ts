import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Accounts } from '../../../host/accounts';
import { resolveLinks } from '../../../host/files/atomic-file';
import { isBelow } from '../../../host/files/paths';
import { errorLine } from '../../../host/programs/error-line';
import { addMountDetails, detachPath } from '../../../host/storage/attach-detach';
import { copyToShared } from '../../../host/storage/copy-to-shared';
import { detachedPaths, type SharedPath, sharedPathState } from '../../../host/storage/shared-path';
import { type SharedStorage, sharedStorage } from '../../../host/storage/storage';
import type { Deadline } from '../../../ocf/deadline';
import { errorText, Failure } from '../../../ocf/failure';
import type { Log } from '../../../ocf/log';
import { recordsDirectory, toSharedPaths } from '../../../xcat/layout';
import type { SavedState } from '../../saved-state/saved-state';
import { catalogue } from '../catalogue';
import type { ServiceInstance } from '../selection';
import type { StartedState } from '../started-services';
import { existingPaths, markConfigured, serviceDataPaths } from './record';

// The data of a service (zones, leases, hosts, its configuration) is on the shared directory while it runs, so that the next management
// node answers as this one did, also after a power cut. Bind mounts keep the paths that the service, AppArmor and SELinux expect.

/**
 * Returns an attachment for each service directory that exists on this node. Those in `attached` are skipped without being accessed,
 * because their storage may be dead.
 */
export function serviceSharedPaths(
  services: readonly ServiceInstance[],
  directory: string,
  attached: readonly SharedPath[] = [],
): SharedPath[] {
  return addMountDetails(
    allServiceAttachments(services, directory, attached).filter(({ path }) => existsSync(path)),
    'bind',
  );
}

/**
 * Like serviceSharedPaths, but includes directories that do not exist. For a symbolic link, such as to a larger disk, the target is used.
 */
function allServiceAttachments(
  services: readonly ServiceInstance[],
  directory: string,
  attached: readonly SharedPath[],
): SharedPath[] {
  const paths = services.flatMap(({ name }) => catalogue[name].data?.directories ?? []);
  const others = toSharedPaths(directory, paths).filter(({ source }) => !attached.some((one) => one.source === source));
  const places = others.map((one) =>
    sharedPathState(one) === 'attached' ? one : { ...one, path: resolveLinks(one.path) },
  );
  // A link may also lead into another of them, or to the shared directory itself.
  const covered = [directory, ...attached.map(({ path }) => path)];
  return places.filter(
    ({ path }, at) =>
      !isBelow(path, [...covered, ...places.slice(0, at).map((other) => other.path)]) &&
      !places.some((other) => path.startsWith(`${other.path}/`)),
  );
}

/**
 * Returns the service directories that exist both on the shared directory and on this node. A removal copies them back with the data.
 * @throws Failure `storage-*`.
 */
export async function sharedServiceDirectories(directory: string, deadline: Deadline): Promise<string[]> {
  const paths = Object.values(catalogue).flatMap(({ data }) => existingPaths(data?.directories));
  const places = await filterBySourceType(
    'directory',
    toSharedPaths(directory, paths),
    sharedStorage(directory, deadline),
  );
  return places.map(({ path }) => path);
}

/** Returns the attachments whose source on the shared directory is of the given kind. */
export async function filterBySourceType(
  kind: 'absent' | 'directory',
  places: readonly SharedPath[],
  storage: SharedStorage,
): Promise<SharedPath[]> {
  if (places.length === 0) return [];
  const kinds = await storage.kinds(places.map(({ source }) => source));
  return places.filter((_place, index) => kinds[index] === kind);
}

/**
 * Deals with the directories that stopped services had on this host's disk. They become the shared ones only if the shared data has none
 * of them, or if the service is `unshared`. Otherwise a copy is kept. @throws Failure `storage-*`; system errors.
 */
export async function saveServiceDirectories(
  services: readonly ServiceInstance[],
  state: StartedState,
  savedState: SavedState,
  log: Log,
): Promise<void> {
  const { directory, deadline, storage } = savedState;
  const attached = state.attachedDirectories.filter((place) => sharedPathState(place) === 'attached');
  for (const service of services) {
    const left = detachedPaths(serviceSharedPaths([service], directory, attached));
    if (left.length === 0) continue;
    const absent = await filterBySourceType('absent', left, storage);
    if (absent.length < left.length && !state.unshared.includes(service.name)) {
      await keepHostFiles(service, left, savedState, log);
      continue;
    }
    for (const place of left) await copyToShared(place, directory, deadline);
    if (service.outdated === undefined) await markConfigured(service, savedState);
  }
}

/**
 * Keeps a copy of a service's single files and of the host's own `directories`, whose changes the service is about to lose. Never throws: a
 * full disk must not keep it from starting.
 */
export async function keepHostFiles(
  service: ServiceInstance,
  directories: readonly SharedPath[],
  savedState: SavedState,
  log: Log,
): Promise<void> {
  const text = `any changes to this host's own files of ${service.name} are not in the shared data, and must be made again`;
  try {
    const copy = await backUpConfiguration(service, directories, savedState);
    if (copy !== undefined) log.warning(`${text}; the files are kept in ${copy}`);
  } catch (error) {
    log.warning(`${text}; the files could not be copied: ${errorText(error)}`);
  }
}

/** Returns the attachments that are not directories of these services. */
export function pathsNotUsedBy(services: readonly ServiceInstance[], attached: readonly SharedPath[]): SharedPath[] {
  const paths = services.flatMap(({ name }) => catalogue[name].data?.directories ?? []);
  return attached.filter(({ source }) => !paths.some((path) => source.endsWith(path)));
}

/** Detaches the directories of services from the shared data. @throws Failure `path-busy`. */
export async function detachServiceData(
  services: readonly ServiceInstance[],
  attached: readonly SharedPath[],
  directory: string | undefined,
  deadline: Deadline,
  log: Log,
): Promise<void> {
  const unknown = directory === undefined ? [] : allServiceAttachments(services, directory, attached);
  const bound = [...attached, ...unknown].filter((one) => sharedPathState(one) === 'attached');
  await Promise.all(bound.map((one) => detachPath(one, deadline, log.warning)));
}

/**
 * Backs up a service's configuration, which may have manual edits, before it is replaced. Of the service's directories, those in
 * `attached` are copied. Returns the backup's path on the shared directory, or undefined if there was nothing to back up. @throws Failure
 * `storage-*`.
 */
export async function backUpConfiguration(
  { name }: ServiceInstance,
  attached: readonly SharedPath[],
  savedState: SavedState,
): Promise<string | undefined> {
  const { directory, storage } = savedState;
  const { directories = [], files = [], siteDirectories = [] } = (await serviceDataPaths(name, savedState)) ?? {};
  const isOwn = ({ source }: SharedPath) => directories.some((path) => source === `${directory}${path}`);
  const own = attached.filter(isOwn).map(({ path }) => path);
  const former = [
    ...own,
    ...existingPaths([...files, ...siteDirectories.filter((path) => !isBelow(path, own)).map((path) => `${path}/`)]),
  ];
  if (former.length === 0) return undefined;
  const kept = newArchiveDirectory(directory, name);
  const work = (...words: string[]) => runOnStorage(storage, words, kept);
  await work('/bin/mkdir', '--parents', '--mode=0700', '--', kept);
  // A chroot of dhcpd, as on SUSE, has /proc mounted in it.
  await work('/bin/cp', '--archive', '--one-file-system', '--parents', '--', ...former, kept);
  return kept;
}

/** Returns a new path on the shared directory for files that are kept, such as a service's former configuration. */
export function newArchiveDirectory(directory: string, name: string): string {
  return join(recordsDirectory(directory), 'kept', `${name}-${new Date().toISOString().replace(/[:.]/g, '-')}`);
}

/**
 * Creates an empty file or directory with a service's group, and any missing parents. It gets its name last, so that a killed start leaves
 * none that the service cannot read. @throws Failure `storage-*`.
 */
export async function createWithGroup(
  kind: 'file' | 'directory',
  path: string,
  { groups }: Accounts,
  storage: SharedStorage,
): Promise<void> {
  const next = `${path}.xcatha-next`;
  const [gid = 0] = Object.values(groups);
  const what = kind === 'file' ? ['-D', '--mode=0640', '--', '/dev/null'] : ['--directory', '--mode=0775', '--'];
  await runOnStorage(storage, ['/usr/bin/install', ...what, next]);
  // install would ask the name service about the group, even if it is a number.
  await runOnStorage(storage, ['/bin/chown', `:+${gid}`, '--', next]);
  await runOnStorage(storage, ['/bin/mv', '--no-target-directory', '--', next, path]);
}

export async function runOnStorage(storage: SharedStorage, words: string[], place = storage.directory): Promise<void> {
  const { code, stderr } = await storage.run(words);
  if (code !== 0) throw new Failure('storage-error', `${place}: ${errorLine(stderr)}`);
}
