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

/** The home directories of those users who have an account. An outage of LDAP must stop neither a backup nor a restore. @throws Error. */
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
 * The home directories of xCAT's users other than root. A rule of the policy table may admit everybody, so all local accounts are
 * tried. A home on `foreign` storage is not looked at, and counts if the table names its user. @throws Error.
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
