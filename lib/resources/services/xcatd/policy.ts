import { localAccounts } from '../../../host/accounts';
import { shellWord } from '../../../host/programs/shell-word';
import type { Deadline } from '../../../ocf/deadline';
import { repairCommandPrefix, tryCall } from '../../../ocf/failure';
import { isPerlTrue, isRowEnabled, type Row } from '../../../xcat/client';

/** The commands with which starts and monitors query xcatd, and their arguments. */
const queries = { lsxcatd: '-d', tabdump: 'site' };

/**
 * Returns what in the policy table explains that xcatd denies root's queries from `host`, and how to repair it. Undefined if the table
 * allows them. xcatd applies the first rule that matches (docs/xcat.md, section 2). `ofRoot` is the result of `namesOfRoot`.
 */
export function policyDenialCause(rows: readonly Row[], host = 'localhost', ofRoot = ['root']): string | undefined {
  const rules = rows
    .filter((row) => isRowEnabled(row) && isAny(row.noderange))
    .filter((row) => (isAny(row.name) || ofRoot.includes(row.name ?? '')) && (isAny(row.host) || row.host === host))
    .sort((one, other) => Number(one.priority) - Number(other.priority));
  // A rule that also denies others must stay, so root gets a new one before all the rest.
  const first = Math.min(2, ...rows.map(({ priority }) => Number(priority) || 0));
  const repair = (priority = String(first > 0 ? first / 2 : first - 1)) =>
    `${repairCommandPrefix}XCATBYPASS=1 chtab priority=${shellWord(priority)} policy.name=root policy.rule=allow`;
  for (const [command, args] of Object.entries(queries)) {
    const rule = rules
      .filter(({ commands = '' }) => isAny(commands) || commands.split(',').includes(command))
      .find(({ parameters = '' }) => isAny(parameters) || tryCall(() => new RegExp(parameters).test(args)));
    if (!rule) return `no policy rule lets root run ${command}${repair()}`;
    if (!/allow|accept|trusted/i.test(rule.rule ?? ''))
      return `rule ${rule.priority} of the policy table denies root${repair(rule.name === 'root' ? rule.priority : undefined)}`;
  }
  return undefined;
}

/**
 * The names in these rules that mean root: its own, and `%GROUP` for its groups. If LDAP does not answer, only the local ones count.
 * @throws Error.
 */
export async function namesOfRoot(rows: readonly Row[], deadline: Deadline): Promise<string[]> {
  const { groupsIn, memberships } = await import('../../../xcat/files/policy-groups.js');
  const groups = groupsIn(rows);
  const isLocal = (group: string) => Object.hasOwn(localAccounts().groups, group);
  const found = await memberships(['root'], groups, deadline).catch(() =>
    memberships(['root'], groups.filter(isLocal), deadline),
  );
  return ['root', ...found.map(({ group }) => `%${group}`)];
}

function isAny(value = ''): boolean {
  return !isPerlTrue(value) || value === '*';
}
