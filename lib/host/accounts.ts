import { readLocalFile } from './files/local-file';

/** Accounts that this host keeps itself, by name, with their numbers. */
export interface Accounts {
  readonly users: Readonly<Record<string, number>>;
  readonly groups: Readonly<Record<string, number>>;
}

/** Those of /etc/passwd and /etc/group: what a directory server gives is the same on all hosts. Throws system errors. */
export function localAccounts(): Accounts {
  return {
    users: parseAccountIds(readLocalFile('/etc/passwd') ?? ''),
    groups: parseAccountIds(readLocalFile('/etc/group') ?? ''),
  };
}

/** The third field of each line is the number, in both files. */
export function parseAccountIds(text: string): Record<string, number> {
  const lines = [...text.matchAll(/^([^:#\s][^:]*):[^:]*:(\d+):/gm)];
  return Object.fromEntries(lines.map(([, name = '', number]) => [name, Number(number)]));
}
