import { type Finding, shortListText, warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { isRowEnabled } from '../../../xcat/client';
import type { RowSource } from '../armed-nodes';

/**
 * The policy table goes back with the others, and xCAT's certificates outlast their users' accounts. The present table may be what is
 * damaged, so nothing tells which rules were deleted on purpose. Throws if the table cannot be read.
 */
export async function admittedUserWarnings(read: RowSource): Promise<Finding[]> {
  const names = new Set<string>();
  for await (const row of await read('policy')) {
    const { name = '', rule = '' } = row;
    // Hosts are trusted, and everybody may run the few commands that booting nodes need.
    if (isRowEnabled(row) && !/deny|trusted/i.test(rule) && !['', '*', 'root'].includes(name)) names.add(name);
  }
  if (names.size === 0) return [];
  return [
    warning(
      `the restored policy table lets these run xCAT's commands, even without an account: ${shortListText([...names], 50)}`,
      remedy`afterwards, delete the rules of any who have lost that right since: ${{ command: 'tabedit policy' }}`,
    ),
  ];
}
