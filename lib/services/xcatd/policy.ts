import { wordsOf } from '../../ocf/parameters';
import { isEnabled, type Row } from '../../xcat/client';

/** The commands with which starts and monitors query xcatd. */
const queries = ['lsxcatd', 'tabdump'];

/**
 * Returns what in the policy table explains that xcatd denies root's queries, and how to repair it. Undefined if the table allows them
 * without any condition. xcatd applies the first rule that matches.
 */
export function policyObstacle(rows: readonly Row[]): string | undefined {
  const covers = (list: string | undefined, word: string) => isAny(list) || wordsOf(list ?? '').includes(word);
  const rules = rows
    .filter((row) => isEnabled(row) && covers(row.name, 'root'))
    .sort((one, other) => Number(one.priority) - Number(other.priority))
    .filter((row) => !allows(row) || [row.host, row.noderange, row.parameters].every(isAny));
  const repair = 'XCATBYPASS=1 chtab';
  for (const command of queries) {
    const rule = rules.find(({ commands }) => covers(commands, command));
    if (!rule) return `no rule of xCAT's policy table lets root run ${command}; add one with ${repair}`;
    if (!allows(rule))
      return `rule ${rule.priority} of xCAT's policy table denies root's requests; correct it with ${repair}`;
  }
  return undefined;
}

function allows({ rule = '' }: Row): boolean {
  return /allow|accept|trusted/i.test(rule);
}

function isAny(value = ''): boolean {
  return value === '' || value === '*';
}
