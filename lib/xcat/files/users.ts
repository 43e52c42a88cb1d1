import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { localAccounts } from '../../host/accounts';
import { leadsIntoAny } from '../../host/files/path-lookup';
import { run } from '../../host/programs/run';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { enabledRows, type TableRows } from '../references/rows';

const lookupMs = 60_000;

/**
 * Returns the home directories of the users that exist. Falls back to /etc/passwd, so that an LDAP outage stops neither a backup nor a
 * restore. @throws Error.
 */
export async function homesOf(users: readonly string[], warn: (text: string) => void): Promise<Map<string, string>> {
  try {
    return await homeDirectories(users, Deadline.in(lookupMs));
  } catch (error) {
    warn(`only the users in /etc/passwd are known: ${errorText(error)}`);
    const local = localAccounts().users;
    return homeDirectories(
      users.filter((user) => Object.hasOwn(local, user)),
      Deadline.in(lookupMs),
    );
  }
}

/**
 * Returns the home directories, other than root's, that hold xCAT credentials. All local accounts are tried, because a policy rule may
 * admit everybody. A home on `foreign` storage is not accessed; it is included if the policy table names its user. @throws Error.
 */
export async function credentialHomes(
  tables: TableRows,
  foreign: readonly string[],
  warn: (text: string) => void,
): Promise<Record<string, string>> {
  const named = policyUsers(tables);
  const users = new Set([...named, ...Object.keys(localAccounts().users)]);
  const homes = [...(await homesOf([...users], warn))].filter(([user, home]) => {
    if (hasHostCredentials(user, named)) return false;
    const credentials = join(home, '.xcat');
    return home !== '/root' && (leadsIntoAny(credentials, foreign) ? named.includes(user) : existsSync(credentials));
  });
  return Object.fromEntries(homes);
}

/** xcatconfig makes the account conserver and its credentials on each host. No console server uses them, unless a rule has `named` it. */
export function hasHostCredentials(user: string, named: readonly string[]): boolean {
  return user === 'conserver' && !named.includes(user);
}

/** The non-root names that the policy table allows. They include host names, which have no account and so no credentials. */
export function policyUsers(tables: TableRows): string[] {
  return enabledRows(tables, 'policy')
    .filter(({ rule = '' }) => !/deny/i.test(rule))
    .flatMap(({ name = '' }) => (name !== 'root' && /^\w[\w.@-]*$/.test(name) ? [name] : []));
}

/** Looks up home directories with getent, since the accounts may be in LDAP. */
export async function homeDirectories(users: readonly string[], deadline: Deadline): Promise<Map<string, string>> {
  if (users.length === 0) return new Map();
  const { stdout, timedOut } = await run('getent', ['passwd', ...users], { deadline, timeoutMs: 10_000 });
  if (timedOut) throw new Error('getent passwd does not answer');
  const accounts = stdout.split('\n').map((line) => line.split(':'));
  return new Map(
    accounts.flatMap(([name = '', , , , , home]) => (home?.startsWith('/') ? [[name, home] as const] : [])),
  );
}
