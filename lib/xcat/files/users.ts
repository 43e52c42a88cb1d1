import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { localAccounts } from '../../host/accounts';
import { leadsIntoAny } from '../../host/files/path-lookup';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import type { Row } from '../client';
import { configurationDirectory } from '../layout';
import { enabledRows, siteValues, type TableRows } from '../references/rows';
import { certifiedNames, groupsIn, lookUp, memberships } from './policy-groups';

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
  const named = await admittedUsers(tables, Deadline.in(lookupMs)).catch((error: unknown) => {
    warn(`the members of the policy table's groups are not known: ${errorText(error)}`);
    return policyUsers(tables);
  });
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
  return allowingRules(tables).flatMap(({ name = '' }) => (name !== 'root' && /^\w[\w.@-]*$/.test(name) ? [name] : []));
}

/** Those, and the members of the groups that it allows. Of a group, which may have thousands, only those with a certificate. @throws Error. */
export async function admittedUsers(tables: TableRows, deadline: Deadline): Promise<string[]> {
  const groups = groupsIn(allowingRules(tables));
  if (groups.length === 0) return policyUsers(tables);
  const certified = await certifiedNames(siteValues(tables).xcatconfdir || configurationDirectory, deadline);
  const members = (await memberships(certified, groups, deadline)).map(({ user }) => user);
  return [...new Set([...policyUsers(tables), ...members])].filter((user) => user !== 'root');
}

function allowingRules(tables: TableRows): Row[] {
  return enabledRows(tables, 'policy').filter(({ rule = '' }) => !/deny/i.test(rule));
}

/** The home directories of the users that exist. @throws Error. */
export async function homeDirectories(users: readonly string[], deadline: Deadline): Promise<Map<string, string>> {
  const accounts = await lookUp('passwd', users, deadline);
  return new Map(
    accounts.flatMap(([name = '', , , , , home]) => (home?.startsWith('/') ? [[name, home] as const] : [])),
  );
}
