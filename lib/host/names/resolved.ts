import { existsSync } from 'node:fs';
import type { Deadline } from '../../ocf/deadline';
import { installFile, removeDropIn } from '../files/atomic-file';
import { dropInFiles, iniSetting } from '../files/ini-file';
import { sameIp } from '../network/ip-address';
import { runOk } from '../programs/run';
import { unitProcesses } from '../programs/unit-processes';
import { isManagedByResolved, parseNameservers, resolvedUnit, resolvFile } from './resolver';
import { readLatin1 } from './text-block';

// systemd-resolved must not learn the virtual address. xcatconfig makes its stub the forwarder of named, so every query would circle between
// the two. The host asks named directly instead, through /etc/resolv.conf. resolved takes the servers of that file for its own, unless its
// configuration sets DNS or Domains, so a drop-in sets DNS to what resolved had before.

const dropIn = '/run/systemd/resolved.conf.d/zz-xcatha.conf';
const directories = ['/etc/systemd', '/run/systemd', '/usr/local/lib/systemd', '/usr/lib/systemd'];

/** Call it before these addresses are added to /etc/resolv.conf. @throws Failure as runOk; system errors. */
export async function addResolvedDropIn(virtual: readonly string[], deadline: Deadline): Promise<void> {
  const isRunning = unitProcesses(resolvedUnit).length > 0;
  if (!(isRunning || isManagedByResolved()) || hasOwnServers()) return;
  const listed = isManagedByResolved() ? [] : parseNameservers(readLatin1(resolvFile) ?? '');
  const servers = listed.filter((server) => !virtual.some((ip) => sameIp(ip, server)));
  await installFile(dropIn, `[Resolve]\nDNS=${servers.join(' ')}\n`);
  if (isRunning) await restartResolved([], deadline);
}

/** Undoes addResolvedDropIn. @throws Failure as runOk; system errors. */
export async function removeResolvedDropIn(deadline: Deadline): Promise<void> {
  const wasHidden = existsSync(dropIn);
  removeDropIn(dropIn);
  // resolved never reads its own file, so then a restart would change nothing. A stop must not wait for it: the host may be shutting down.
  if (wasHidden && !isManagedByResolved()) await restartResolved(['--no-block'], deadline);
}

/** Whether the site's configuration keeps resolved from reading /etc/resolv.conf anyway. */
function hasOwnServers(): boolean {
  const main = directories.map((directory) => `${directory}/resolved.conf`);
  const dropIns = dropInFiles(main.map((file) => `${file}.d`)).filter((file) => file !== dropIn);
  const files = [...main.filter(existsSync).slice(0, 1), ...dropIns];
  return ['DNS', 'Domains'].some((key) => iniSetting(files, 'Resolve', key));
}

async function restartResolved(options: readonly string[], deadline: Deadline): Promise<void> {
  const limit = { deadline, timeoutMs: 5000 };
  // Resets the count of starts. After five in quick succession, systemd would leave the unit stopped.
  await runOk('systemctl', ['reset-failed', resolvedUnit], limit);
  await runOk('systemctl', ['try-restart', ...options, resolvedUnit], limit);
}
