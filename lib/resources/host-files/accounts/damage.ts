import { accountsOfMembership, type HostAccounts, isMembership, type SavedEntry } from './entries';

/** So many users, or so many groups, are not deleted between two saves unless something has gone wrong. */
const manyAccounts = 10;

/** Whether the accounts that are `gone` from the active node since its last save look like damage, rather than like the work of userdel. */
export function isDamage(gone: readonly SavedEntry[], host: HostAccounts): boolean {
  if (gone.length === 0) return false;
  const users = gone.filter(({ name }) => name.startsWith('user:'));
  const groups = gone.filter(({ name }) => name.startsWith('group:'));
  if (Math.max(users.length, groups.length) >= manyAccounts) return true;
  if (gone.some(({ name }) => host.remnants?.has(name))) return true;
  // A user whose primary group is missing has its GID instead of its name.
  const primaryGroups = new Set(host.entries.map(({ group }) => group));
  if (groups.some(({ id, isSystem }) => !isSystem && primaryGroups.has(id))) return true;

  // userdel also removes the memberships, and a group that was only the user's. For one user, an editor may have left them.
  const names = new Set(host.entries.map(({ name }) => name));
  const memberships = new Set([...names].filter(isMembership).flatMap(accountsOfMembership));
  const hasLeftItsGroup = ({ name, group }: SavedEntry) =>
    name === `user:${group}` &&
    names.has(`group:${group}`) &&
    !primaryGroups.has(group) &&
    !memberships.has(`group:${group}`);
  return users.filter((user) => memberships.has(user.name) || hasLeftItsGroup(user)).length > 1;
}
