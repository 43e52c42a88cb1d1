import { digest, type Entry, rootPassword } from './entries';

// The ways in which an entry keeps its user out. Each lock is a word:
//
//   locked        a `!` before the hash, as from `usermod -L`
//   nopass        no hash at all, as in a new account
//   expires=DAY   an expiry date
//   shell=PATH    a shell that refuses

/** Where the content of an entry has these fields. */
function positionsIn(entry: Entry, fields: readonly string[]): { hash: number; expiry?: number; shell?: number } {
  if (entry.name === rootPassword) return { hash: 0 };
  return entry.isPartial ? { hash: 0, shell: 3 } : { hash: fields[0] === 'x' ? 4 : 0, expiry: 10, shell: 3 };
}

export function locksOf(entry: Entry | undefined): string[] {
  if (entry?.locks !== undefined) return entry.locks.split(' ');
  if (!entry?.content?.includes(':') || entry.name.startsWith('group:')) return [];
  const fields = entry.content.split(':');
  const { hash, expiry = -1, shell = -1 } = positionsIn(entry, fields);
  const locks: string[] = [];
  if (/^[!*]/.test(fields[hash] ?? '')) locks.push(/^!+[^!*]/.test(fields[hash] ?? '') ? 'locked' : 'nopass');
  if (/^\d+$/.test(fields[expiry] ?? '')) locks.push(`expires=${fields[expiry]}`);
  if (/^\S*\/(nologin|false)$/.test(fields[shell] ?? '')) locks.push(`shell=${fields[shell]}`);
  return locks;
}

/** The locks that an account does not have just because it is new. */
export function deliberateLocks(entry: Entry | undefined): string[] {
  return locksOf(entry).filter((lock) => lock !== 'nopass');
}

/** Whether root can log in with this version of its password, and nobody else can. No other moves. */
export function isUsableRootPassword(entry: Entry): boolean {
  return entry.id !== digest('') && locksOf(entry).length === 0;
}

function isPasswordLock(lock: string): boolean {
  return lock === 'locked' || lock === 'nopass';
}

function covers(present: string, lock: string): boolean {
  if (isPasswordLock(lock)) return isPasswordLock(present);
  const [kind, value] = lock.split('=');
  const [presentKind, presentValue] = present.split('=');
  return kind === presentKind && (kind === 'shell' || Number(presentValue) <= Number(value));
}

/** Those of the locks that keep the user out where the `present` ones do not. */
export function locksBeyond(locks: readonly string[], present: readonly string[]): string[] {
  return locks.filter((lock) => !present.some((one) => covers(one, lock)));
}

export function withLocks<T extends Entry>(entry: T, locks: readonly string[]): T {
  const present = locksOf(entry);
  const added = locksBeyond(locks, present);
  if (added.length === 0) return entry;
  const fields = entry.content?.split(':') ?? [];
  const isSummary = fields.length < 2;
  if (isSummary) return { ...entry, content: `${entry.content}!`, locks: [...present, ...added].join(' ') };
  const { hash, expiry, shell } = positionsIn(entry, fields);
  for (const lock of added) {
    const value = lock.slice(lock.indexOf('=') + 1);
    if (isPasswordLock(lock)) fields[hash] = `!${fields[hash]}`;
    else if (lock.startsWith('expires=') && expiry !== undefined) fields[expiry] = value;
    else if (lock.startsWith('shell=') && shell !== undefined) fields[shell] = value;
  }
  return { ...entry, content: fields.join(':') };
}
