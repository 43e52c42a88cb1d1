import { readLocalFile } from './files/local-file';

/** The UIDs and GIDs of this host's local users and groups, by name. */
export interface Accounts {
  readonly users: Readonly<Record<string, number>>;
  readonly groups: Readonly<Record<string, number>>;
}

/** Reads /etc/passwd and /etc/group only, because accounts from a directory server are the same on all hosts. Throws system errors. */
export function localAccounts(): Accounts {
  return {
    users: parseAccountIds(readLocalFile('/etc/passwd') ?? ''),
    groups: parseAccountIds(readLocalFile('/etc/group') ?? ''),
  };
}

/** The home directories of this host's local users, by name. Throws system errors. */
export function localHomes(): Map<string, string> {
  const lines = (readLocalFile('/etc/passwd') ?? '').matchAll(/^([^:#\s+-][^:\n]*)(?::[^:\n]*){4}:(\/[^:\n]*):/gm);
  return new Map([...lines].map(([, name = '', home = '']) => [name, home]));
}

/** Maps names to UIDs or GIDs, which are the third field in both passwd and group. */
export function parseAccountIds(text: string): Record<string, number> {
  const lines = [...text.matchAll(/^([^:#\s][^:]*):[^:]*:(\d+):/gm)];
  return Object.fromEntries(lines.map(([, name = '', number]) => [name, Number(number)]));
}
