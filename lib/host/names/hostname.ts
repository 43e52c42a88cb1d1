import { existsSync } from 'node:fs';
import { hostname as kernelHostname } from 'node:os';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { anyText, ifValid } from '../files/json';
import { readLocalFile } from '../files/local-file';
import { withLockOrTimeout } from '../lock';
import { isIPv4 } from '../network/ip-address';
import { failureText, run } from '../programs/run';
import { dropState, loadState, locks, runRecords, storeState } from '../run-state';
import { staticHostname } from './static-hostname';

const turnLimitMs = 5000;

/** Runs `work` under the lock for the name files and the host name, which all virtual addresses of a node change. */
export function withNamesLock<T>(deadline: Deadline, work: () => Promise<T>): Promise<T> {
  return withLockOrTimeout(locks.names, deadline.within(turnLimitMs), work);
}

/**
 * Returns the software that needs the host name to stay unchanged. DRBD looks up its configuration by it. LVM may use it as the system ID,
 * and then refuses volume groups that have another one (lvmsystemid(7)).
 */
export function whatPinsHostname(): 'DRBD' | 'LVM' | undefined {
  if (existsSync('/proc/drbd')) return 'DRBD';
  return /^\s*system_id_source\s*=\s*"uname"/m.test(readLocalFile('/etc/lvm/lvm.conf') ?? '') ? 'LVM' : undefined;
}

/** Whether the host name must not change. */
export function isHostnamePinned(): boolean {
  return whatPinsHostname() !== undefined;
}

interface SavedHostname {
  readonly own: string;
  readonly given: string;
}

function savedHostname(): SavedHostname | undefined {
  return ifValid(loadState(runRecords.hostname), { own: anyText, given: anyText });
}

/** The name that `setTemporaryHostname` has given this node, until `restoreHostname`. */
export function temporaryHostname(): string | undefined {
  return savedHostname()?.given;
}

/** What is wrong with a text as a host name (RFC 1123). */
export function hostNameProblem(text: string): string | undefined {
  const parts = text.split('.');
  const good = text.length <= 64 && parts.every((part) => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i.test(part));
  return good && !isIPv4(text) && !/^\d+$/.test(text)
    ? undefined
    : 'must be a host name of letters, digits, hyphens and dots, not only digits, at most 64 characters';
}

/** The host name that the kernel has now. */
export function currentHostname(): string {
  return kernelHostname();
}

/** Sets the kernel's host name only, so that a reboot restores the node's own. @throws Failure `hostname`. */
export async function setTemporaryHostname(name: string, deadline: Deadline): Promise<void> {
  const saved = savedHostname();
  const current = currentHostname();
  if (current === name) return;
  storeState(runRecords.hostname, {
    own: saved?.given === current ? saved.own : current,
    given: name,
  } satisfies SavedHostname);
  await setHostname(name, deadline);
}

/**
 * Restores the saved host name, or else that of /etc/hostname. A name that somebody else has set meanwhile is kept. If this node still has
 * other virtual addresses, it takes one of their names (`others`) instead.
 * @throws Failure `hostname`.
 */
export async function restoreHostname(
  virtualName: string | undefined,
  deadline: Deadline,
  others: readonly string[] = [],
): Promise<void> {
  const saved = savedHostname();
  const current = currentHostname();
  const borrowed = current === saved?.given || current === virtualName;
  const [other] = others;
  if (other !== undefined) {
    if (borrowed && !others.includes(current)) await setTemporaryHostname(other, deadline);
    return;
  }
  const own = saved?.own ?? staticHostname();
  try {
    if (borrowed && own && own !== current) await setHostname(own, deadline);
  } finally {
    dropState(runRecords.hostname);
  }
}

async function setHostname(name: string, deadline: Deadline): Promise<void> {
  let result = await run('hostname', [name], { deadline, timeoutMs: 5000 });
  if (result.missing)
    result = await run('hostnamectl', ['--transient', 'set-hostname', name], { deadline, timeoutMs: 10_000 });
  if (result.code !== 0) throw new Failure('hostname', `cannot set the host name to ${name}: ${failureText(result)}`);
}
