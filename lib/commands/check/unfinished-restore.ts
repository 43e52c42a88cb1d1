import { type Finding, ok, problem, warning } from '../../findings/finding';
import { type Command, remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { type Check, check } from '../../inspection/check';
import { type Fact, fact, NotApplicable, valueIfKnown, valueOrSkip } from '../../inspection/fact';
import { settingsOrSkip } from '../../inspection/preconditions';
import type { FactQueries, Facts } from '../../inspection/queries';
import type { Deadline } from '../../ocf/deadline';
import type { DatabaseEngine } from '../../xcat/layout';
import {
  type RestoreFilters,
  type UnfinishedRestore,
  unfinishedRestoreFile,
} from '../../xcat/records/unfinished-restore';

interface RestoreFacts extends Pick<Facts, 'settings'> {
  readonly unfinishedRestore: Fact<UnfinishedRestore | undefined>;
}

export function restoreFactQueries(site: FactQueries, deadline: Deadline) {
  const unfinishedRestore = fact(async () => {
    const settings = await site.settings();
    if (!settings || !valueIfKnown(await site.storage())?.manifest)
      throw new NotApplicable('this node cannot read the shared data');
    return unfinishedRestoreFile(settings.directory).read(deadline);
  });
  return { unfinishedRestore };
}

export const unfinishedRestoreCheck: Check<RestoreFacts> = check(
  'database-restore',
  "no restore of xCAT's tables is unfinished",
  (facts) => {
    const { database } = settingsOrSkip(facts);
    const restore = valueOrSkip(facts.unfinishedRestore);
    return restore ? unfinishedRestoreFinding(restore, database) : ok('none was interrupted');
  },
);

export function restoreTablesCommand(backup: string, { nodes, tables }: RestoreFilters = {}): Command {
  const onlyNodes = nodes === undefined ? '' : ` --only-nodes ${shellWord(nodes)}`;
  const onlyTables = tables === undefined ? '' : ` --only-tables ${shellWord(tables)}`;
  return { command: `xcatha-setup restore ${shellWord(backup)} --tables${onlyNodes}${onlyTables}` };
}

/** A server replaces all tables in one transaction. SQLite needs one for each table. */
export function unfinishedRestoreFinding(
  { backup, node, copy, only }: UnfinishedRestore,
  database: DatabaseEngine,
): Finding {
  const evidence = `the restore of the tables from ${backup} has not finished`;
  const advice = [
    remedy`unless it is still running, complete it on the active node, which needs the backup that ${node} has used: ${restoreTablesCommand(backup, only)}`,
    copy === undefined ? '' : remedy`or go back to the tables from before it: ${restoreTablesCommand(copy, only)}`,
  ];
  if (database === 'sqlite') return problem(`${evidence}, so only some may have been replaced`, advice);
  return warning(`${evidence}, and has replaced either all or none`, advice);
}
