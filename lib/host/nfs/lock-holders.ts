import { chownSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { endianness, hostname } from 'node:os';
import { join } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { replaceFile } from '../files/atomic-file';
import { listPaths, readLocalFile } from '../files/local-file';
import { ipFamily } from '../network/ip-address';
import { run, runOk } from '../programs/run';
import { nfsSetting } from './settings';

// NFSv3 clients reclaim their locks only when they are told that the server has restarted. statd lists the hosts to tell in its directory
// `sm`, a file for each. A line ends with the peer's address and with this host's name at the time, which sm-notify announces.

const notifyUnit = 'xcatha-nfs-notify';
const lockdGraceFile = '/proc/fs/lockd/nlm_end_grace';

function statdDirectory(): string {
  const usual = existsSync('/var/lib/nfs/statd/sm') ? '/var/lib/nfs/statd' : '/var/lib/nfs';
  return nfsSetting('statd', 'state-directory-path') ?? usual;
}

export function lockHoldersDirectory(): string {
  return join(statdDirectory(), 'sm');
}

/** The directory for the lists of notifyLockHolders. It is below statd's directory to inherit the SELinux label. */
function listsDirectory(): string {
  return join(statdDirectory(), 'xcatha');
}

/** The addresses of the servers from which this host has NFSv3 mounts that can take locks. They keep lockd running. */
export function mountedServers(): string[] {
  const mounts = [...(readLocalFile('/proc/self/mountinfo') ?? '').matchAll(/ - nfs .*,addr=([^,\s]+)/g)];
  return mounts.filter(([options]) => !options.includes(',nolock,')).map(([, address = '']) => address);
}

function peersIn(file: string): string[] {
  return [...(readLocalFile(file) ?? '').matchAll(/ (\S+) \S+$/gm)].map(([, peer = '']) => peer);
}

/** The clients that may hold NFSv3 locks. Throws system errors. */
export function lockHolders(): string[] {
  // statd lists these too. They would drop this host's locks if they were notified.
  const servers = mountedServers();
  return listPaths(lockHoldersDirectory())
    .flatMap(peersIn)
    .filter((peer) => !servers.includes(peer));
}

/** Empties the list after the server and lockd have stopped. Throws system errors. */
export function forgetLockHolders(): void {
  for (const file of listPaths(lockHoldersDirectory())) rmSync(file, { force: true });
}

/**
 * Called at boot before sm-notify runs, so that it announces the restart under this host's own name. Under the management node's name,
 * clients would try to reclaim from a server that has not restarted, be refused, and lose their locks. Throws system errors.
 */
export async function resetNotifyHostname(): Promise<void> {
  for (const file of ['sm', 'sm.bak'].flatMap((name) => listPaths(join(statdDirectory(), name)))) {
    const text = readLocalFile(file) ?? '';
    const renamed = text.replace(/ \S+$/gm, ` ${hostname()}`);
    if (renamed !== text) await replaceFile(file, renamed);
  }
}

/** Whether clients can still reclaim locks. */
export function isInGracePeriod(): boolean {
  return [lockdGraceFile, '/proc/fs/nfsd/v4_end_grace'].some((file) => tryCall(() => readLocalFile(file)) === 'N\n');
}

/** Lets clients take new locks without waiting for NFSv3 clients to reclaim theirs. Never throws. */
export function endLockdGracePeriod(): void {
  tryCall(() => writeFileSync(lockdGraceFile, 'Y', { flag: 'r+' }));
}

/** Ends what notifyLockHolders has started, and removes its lists. Throws system errors. */
export async function cancelNotifications(deadline: Deadline): Promise<void> {
  if (!existsSync(listsDirectory())) return;
  await run('systemctl', ['stop', `${notifyUnit}-*`], { deadline, timeoutMs: 5000 });
  rmSync(listsDirectory(), { recursive: true, force: true });
}

/**
 * Starts telling clients that `server`, an address or a name of this host, has restarted. Clients that do not answer are tried for a
 * minute. Call cancelNotifications first. @throws Failure as runOk; system errors.
 */
export async function notifyLockHolders(holders: readonly string[], server: string, deadline: Deadline): Promise<void> {
  const family = ipFamily(server);
  const reachable = holders.filter((holder) => family === undefined || (ipFamily(holder) ?? family) === family);
  if (reachable.length === 0) return;
  const directory = join(listsDirectory(), server);
  writeList(directory, reachable, server);
  const unit = [`--unit=${notifyUnit}-${server}`, '--collect', '--service-type=forking'];
  const start = (...source: string[]) =>
    runOk('systemd-run', [...unit, 'sm-notify', '-f', '-m', '1', '-P', directory, ...source], {
      deadline,
      timeoutMs: 10_000,
    });
  // sm-notify refuses to send from an address that has no name. Clients then recognize the server by the text in the list.
  await (family === undefined ? start() : start('-v', server).catch(() => start()));
}

/** Writes a state directory in statd's format. sm-notify runs as the owner of `sm`. */
function writeList(directory: string, holders: readonly string[], server: string): void {
  const { uid, gid } = statSync(lockHoldersDirectory());
  const folders = [directory, join(directory, 'sm'), join(directory, 'sm.bak')];
  for (const path of folders) mkdirSync(path, { recursive: true, mode: 0o755 });
  const callback = `0100007f 000186b5 00000003 00000010 ${'0'.repeat(32)}`;
  const files = holders.map((holder) => [join(directory, 'sm', holder), `${callback} ${holder} ${server}\n`] as const);
  for (const [path, text] of files) writeFileSync(path, text);
  // A client ignores a notification with the same number as the last one, whichever node sent that.
  const state = Buffer.alloc(4);
  state[`writeInt32${endianness()}`]((2 * Math.floor(Date.now() / 1000) + 1) % 2 ** 30);
  writeFileSync(join(directory, 'state'), state);
  for (const path of [...folders, ...files.map(([path]) => path)]) chownSync(path, uid, gid);
}
