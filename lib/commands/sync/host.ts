import { appendFileSync, existsSync, futimesSync, lstatSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Accounts, localAccounts } from '../../host/accounts';
import { changeStamp } from '../../host/files/fingerprint';
import { keepCopy } from '../../host/files/kept-copy';
import { readLocalFile } from '../../host/files/local-file';
import { onDisk } from '../../host/files/lossless-text';
import { isBelow, parentDirs } from '../../host/files/paths';
import { runOk } from '../../host/programs/run';
import { Deadline } from '../../ocf/deadline';
import { errorText, tryCall } from '../../ocf/failure';
import { openLog } from '../../ocf/log';
import { mayHang } from '../../readiness/comparison/scan';
import { takeEntries } from '../../resources/host-files/accounts/copy';
import type { Entry as AccountEntry } from '../../resources/host-files/accounts/entries';
import { digestOf, type FileState, LocalFiles, limitBytes, versionOf } from '../../resources/host-files/file-state';
import { Installer } from '../../resources/host-files/install';
import { withHostFilesLock } from '../../resources/host-files/own-files';
import { type Choice, choiceFile, readLastRun, settleInChild, type Unsettled } from '../../resources/host-files/report';
import { Store } from '../../resources/host-files/store';
import { attachedPaths, dataSetInUse } from '../../xcat/attached-data';
import type { Input } from './input';

// What `xcatha-setup sync` reads and changes on one host. The other host runs this through remote.ts.

const stepMs = 120_000;
/** For a copy, which may be of an image. */
export const copyMs = 24 * 3600_000;
/** Of the files whose difference a plan shows. */
const textLimit = { files: 20, bytes: 256 * 1024 };

/** What a host has at a path. */
export interface Entry {
  /** Undefined if it has nothing. */
  readonly state?: FileState | undefined;
  readonly size: number;
  readonly modified: number;
  readonly stamp: string;
  /** Only of a text that every user may read. Any other file may be a secret. */
  readonly text?: string | undefined;
  /** Why the path cannot be used. It follows the path in a sentence. */
  readonly obstacle?: string | undefined;
}

export interface HostView {
  readonly entries: Readonly<Record<string, Entry>>;
  readonly accounts: Accounts;
  /** A digest of the hash of root's password. */
  readonly password: string;
  /** The conflicts of the active node, each with the management node's version. */
  readonly unsettled: readonly (Unsettled & { readonly saved: Entry })[];
}

/** A path that gets a new state, or is deleted. */
export interface Change {
  readonly path: string;
  readonly state?: FileState | undefined;
  readonly size: number;
  readonly modified: number;
  /** The version that the plan has shown. No other is replaced. */
  readonly replaces: string;
}

/** Where this host has a path. The active node may have a shared one behind a link. */
export function placeOf(path: string): string {
  const top = attachedPaths().find((one) => isBelow(path, [one.path]))?.path;
  return top === undefined ? path : realpathSync(top) + path.slice(top.length);
}

/** The network storage that is not xCAT's shared data. */
export function otherStorage(): string[] {
  const shared = attachedPaths().map(({ path }) => placeOf(path));
  const mounts = mayHang({ directory: undefined, shared: [] });
  return mounts.filter((mount) => !shared.some((place) => isBelow(place, [mount])));
}

/** Changes nothing. @throws Failure as runOk; system errors. */
export async function viewHost(paths: readonly string[]): Promise<HostView> {
  const files = new LocalFiles(otherStorage());
  await files.read(paths.map(placeOf), Deadline.in(copyMs));
  let texts = 0;
  const entryOf = (place: string): Entry => {
    const [state, obstacle] = [files.state(place), obstacleAt(place, files)];
    if (!state || obstacle) return { ...nothing, obstacle };
    return readEntry(place, state, state.kind === 'file' && isOpenToAll(place) && texts++ < textLimit.files);
  };
  return {
    entries: Object.fromEntries(paths.map((path) => [path, entryOf(placeOf(path))])),
    accounts: localAccounts(),
    password: digestOf(rootPassword()),
    unsettled: unsettledHere(),
  };
}

const nothing: Entry = { size: 0, modified: 0, stamp: '' };

function isOpenToAll(path: string): boolean {
  return parentDirs(path).every((one) => (tryCall(() => statSync(onDisk(one)).mode) ?? 0) & 0o001);
}

function obstacleAt(place: string, files: LocalFiles): string | undefined {
  if (files.isElsewhere(place)) return 'is on network storage';
  if (!files.isDirect(place)) return 'leads through a link';
  if (files.state(place)?.kind === 'file' && attachedPaths().some(({ path }) => path === place))
    return 'is mounted from the shared data, so it can only be edited in place';
  return files.errors.has(place) ? `cannot be read (${errorText(files.errors.get(place))})` : undefined;
}

function readEntry(place: string, state: FileState, mayBeShown: boolean): Entry {
  const stats = lstatSync(onDisk(place));
  const isPublic = mayBeShown && (state.mode & 0o004) !== 0 && stats.size <= textLimit.bytes;
  const bytes = isPublic ? readFileSync(onDisk(place)) : undefined;
  const text = bytes && !bytes.includes(0) && digestOf(bytes) === state.content ? bytes.toString() : undefined;
  return { state, size: stats.size, modified: stats.mtimeMs, stamp: changeStamp(stats), text };
}

function unsettledHere(): HostView['unsettled'] {
  const directory = dataSetInUse()?.directory;
  const all = readLastRun()?.unsettled ?? [];
  if (directory === undefined || all.length === 0) return [];
  const store = new Store(directory);
  return all.map((one) => {
    const { state } = store.index.files[one.name] ?? {};
    if (state?.kind !== 'file') return { ...one, saved: { ...nothing, state } };
    return { ...one, saved: readEntry(store.contentFile(state), state, isOpenToAll(one.name)) };
  });
}

/** Makes the changes in order, each in one step. `input` has the contents of the files. @throws Error that names the path. */
export async function changeFiles(changes: readonly Change[], backups: string, input: Input): Promise<void> {
  const places = changes.map(({ path }) => placeOf(path));
  const installer = new Installer(Deadline.in(copyMs), places);
  const storage = otherStorage();
  for (const { path, state, size, modified, replaces } of changes) {
    const place = placeOf(path);
    const requireUnchanged = async () => {
      const files = new LocalFiles(storage);
      await files.read([place], Deadline.in(stepMs));
      const present = files.state(place);
      if (versionOf(present) !== replaces) throw new Error('it has changed since the plan was made');
      return present;
    };
    try {
      const isLarge = state?.kind === 'file' && size > limitBytes;
      const bytes = state?.kind === 'file' && !isLarge ? input.read(size) : undefined;
      if (bytes && digestOf(bytes) !== state?.content) throw new Error('its source has changed meanwhile');
      const present = await requireUnchanged();
      if (present && present.kind !== 'directory') await keepCopy(place, join(backups, path), { timeoutMs: copyMs });
      // A file of this size never moves, and a start must not wait for the lock while it arrives.
      if (isLarge) await installer.install(place, state, (file) => receive(input, file, size, modified));
      else
        await withHostFilesLock(Deadline.in(stepMs), async () => {
          await requireUnchanged();
          await (state ? installer.install(place, state, bytes) : installer.remove(place));
        });
    } catch (error) {
      throw new Error(`${path}: ${errorText(error)}`);
    }
  }
}

/** A large file is not read for a comparison, so a later run recognises it by its size and time. Throws system errors. */
function receive(input: Input, file: number, size: number, modified: number): void {
  input.copyTo(file, size);
  futimesSync(file, modified / 1000, modified / 1000);
}

/** The hash in /etc/shadow. */
export function rootPassword(): string {
  return /^root:([^:\n]*)/m.exec(readLocalFile('/etc/shadow') ?? '')?.[1] ?? '';
}

/** The same password would get another salt on each host, so the hash is copied. @throws Failure as runOk. */
export async function setRootPassword(hash: string, backups: string): Promise<void> {
  if (hash === '') throw new Error('root has no password in /etc/shadow on the host that runs sync');
  await keepCopy('/etc/shadow', join(backups, '/etc/shadow'));
  await runOk('chpasswd', ['-e'], { input: `root:${hash}\n` });
}

/** Gives this host the other's `entries` of these accounts. @throws as takeEntries. */
export async function changeAccounts(
  names: readonly string[],
  entries: readonly AccountEntry[],
  backups: string,
): Promise<void> {
  const deadline = Deadline.in(stepMs);
  const log = openLog(`xcatha-files[${process.pid}]`, { HA_LOGFACILITY: 'daemon' });
  const access = {
    async keep(path: string) {
      // The step for root's password may have kept an earlier state.
      if (!existsSync(join(backups, path))) await keepCopy(path, join(backups, path));
    },
    log: log.info,
    skipped: mayHang({ directory: dataSetInUse()?.directory, shared: attachedPaths().map(({ path }) => path) }),
    deadline,
  };
  await withHostFilesLock(deadline, () => takeEntries(names, entries, access)).finally(() => log.flush());
}

/** Decides conflicts of the active node, and waits for the result. A saved version that loses is kept. @throws Error. */
export async function decideConflicts(choice: Choice, names: readonly string[], backups: string): Promise<void> {
  const open = () => readLastRun()?.unsettled.filter(({ name }) => names.includes(name)) ?? [];
  for (const { name, savedCopy } of open())
    if (choice === 'keep' && savedCopy) await keepCopy(savedCopy, join(backups, `${name}.saved`));
  appendFileSync(choiceFile(choice), names.map((name) => `${name}\n`).join(''));
  const failure = await settleInChild('save', Deadline.in(stepMs));
  const [left] = open();
  if (failure || left) throw new Error(failure ?? `${left?.name} ${left?.reason}`);
}
