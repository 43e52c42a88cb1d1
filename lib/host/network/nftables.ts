import type { Deadline } from '../../ocf/deadline';
import { isInstalled, runOk } from '../programs/run';

// `table` is a family and a name, such as `inet filter`. Without nft, nothing is done.

/** Creates a table, or replaces it in one step. @throws Failure as runOk. */
export function replaceTable(table: string, body: string, deadline: Deadline): Promise<void> {
  return nft([...removal(table), `table ${table} {${body}}`], deadline);
}

/** Removes a table, if it exists. @throws Failure as runOk. */
export function removeTable(table: string, deadline: Deadline): Promise<void> {
  return nft(removal(table), deadline);
}

/** Only an existing table can be deleted. */
function removal(table: string): string[] {
  return [`add table ${table}`, `delete table ${table}`];
}

/** The commands take effect together or not at all. */
async function nft(commands: readonly string[], deadline: Deadline): Promise<void> {
  if (isInstalled('nft')) await runOk('nft', [commands.join('\n')], { deadline, timeoutMs: 10_000 });
}
