import { run } from '../../host/programs/run';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { isReleaseBefore } from '../../pacemaker/release';
import { dataSetInUse } from '../attached-data';
import { isRowEnabled, type Row } from '../client';
import { configurationDirectory, installedVersion } from '../layout';

// A policy rule with the name `%GROUP` applies to the members of that group (docs/xcat.md, section 2).

const groupRulesSince = '2.19.0';

/** Looks up accounts or groups with getent, since they may be in LDAP. Returns the fields of those that exist. @throws Error. */
export async function lookUp(
  database: 'passwd' | 'group',
  names: readonly string[],
  deadline: Deadline,
): Promise<string[][]> {
  if (names.length === 0) return [];
  const { stdout, timedOut } = await run('getent', [database, ...names], { deadline, timeoutMs: 10_000 });
  if (timedOut) throw new Error(`getent ${database} does not answer`);
  return stdout.split('\n').flatMap((line) => (line ? [line.split(':')] : []));
}

/** The groups that the enabled rules name. To an earlier xCAT, such a name is that of a user. */
export function groupsIn(rules: readonly Row[]): string[] {
  const groups = rules.filter(isRowEnabled).flatMap(({ name = '' }) => /^%([^-].*)$/.exec(name)?.[1] ?? []);
  return groups.length === 0 || isReleaseBefore(installedVersion(), groupRulesSince) ? [] : [...new Set(groups)];
}

/** Each of the `users` that is in one of the `groups`, with that group. A primary group does not list its members. @throws Error. */
export async function memberships(
  users: readonly string[],
  groups: readonly string[],
  deadline: Deadline,
): Promise<{ readonly user: string; readonly group: string }[]> {
  const found = await lookUp('group', groups, deadline);
  const accounts = found.length > 0 ? await lookUp('passwd', users, deadline) : [];
  return found.flatMap(([group = '', , gid, listed = '']) => {
    const members = new Set(listed.split(','));
    return accounts.flatMap(([user = '', , , primary]) =>
      primary === gid || members.has(user) ? { user, group } : [],
    );
  });
}

/** The names for which xCAT's certificate authority has issued a certificate that is not revoked. @throws Failure `storage-*`. */
export async function certifiedNames(configDirectory: string, deadline: Deadline): Promise<string[]> {
  const storage = sharedStorage(dataSetInUse()?.directory ?? configurationDirectory, deadline);
  const { stdout } = await storage.run(['/bin/cat', '--', `${configDirectory}/ca/index`]);
  return [...new Set(stdout.matchAll(/^V\t.*\/CN=(\w[\w.@-]*)(?:\/.*)?$/gm).map(([, name = '']) => name))];
}
