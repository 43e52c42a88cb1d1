import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { localAccounts } from '../../host/accounts';
import { isSkipped } from '../../host/files/path-lookup';
import { Deadline } from '../../ocf/deadline';
import { messageOf } from '../../ocf/failure';
import { homeDirectories } from '../../readiness/comparison/measure';
import { policyUsers } from '../../readiness/comparison/scope';
import type { TableRows } from '../references/rows';

const lookupMs = 60_000;

/**
 * Returns the home directories of the users that exist. Falls back to /etc/passwd, so that an LDAP outage stops neither a backup nor a
 * restore. @throws Error.
 */
export async function homesOf(users: readonly string[], warn: (text: string) => void): Promise<Map<string, string>> {
  try {
    return await homeDirectories(users, Deadline.in(lookupMs));
  } catch (error) {
    warn(`only the users in /etc/passwd are known: ${messageOf(error)}`);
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
    const credentials = join(home, '.xcat');
    return home !== '/root' && (isSkipped(credentials, foreign) ? named.includes(user) : existsSync(credentials));
  });
  return Object.fromEntries(homes);
}
