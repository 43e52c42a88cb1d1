import { errorToRefusal, Refusal, refuse } from '../../../changes/runner/refusal';
import { type Message, problem } from '../../../findings/finding';
import { Deadline } from '../../../ocf/deadline';
import { tableStores } from '../../../resources/database/tables/stores';
import type { SavedTables } from '../../../resources/database/tables/table-store';
import type { RestoreFilters } from '../../../xcat/records/unfinished-restore';
import { logTables, tableSchemas } from '../../../xcat/tables';
import { unfinishedRestoreFinding } from '../../check/unfinished-restore';
import { isBackup } from '../format';
import type { RestoreSource } from '../restore/source';
import { conflictWarnings } from './conflicts';
import { correctTables } from './corrections';
import { compareTables } from './difference';
import { disarmChain } from './disarm';
import { type FileContext, readFileSettings } from './generated-files';
import { requireNoOpenChange } from './locks';
import { findOwnNodes } from './node-addresses';
import type { CorrectedTables } from './rows';
import { backupProblem, contentProblem, laterChangeWarnings, transactionProblem } from './rules';
import {
  isPartial,
  isSameFilter,
  type Schemas,
  type Selection,
  selectedPart,
  selectRows,
  withSelectedRows,
} from './selection';
import { type TablesTarget, withPresentTables } from './target';

// `restore --tables` compares a backup with a dump of the present tables, and replaces the rows of those that differ. It stops no
// resource: xcatd only waits for the database's locks (steps.ts).

const queryMs = 60_000;

export interface TablesPlan extends TablesTarget, FileContext {
  /** All of xCAT's tables except the logs. */
  readonly schemas: Schemas;
  readonly selection: Selection;
  /** The backup's tables, with their corrections. Only their selected rows count. */
  readonly restored: CorrectedTables;
  /** The present nodes whose entries in /etc/hosts and DNS are those of the pair. */
  readonly ownNodes: readonly string[];
  /** The differing tables that do not exist now. */
  readonly missing: readonly string[];
  readonly warnings: readonly Message[];
}

/**
 * Plans the restore of a backup, and changes nothing. `given` is the directory that the administrator has named. `scratch` is an empty
 * one, which must exist until the plan has been carried out. A dry run takes no lock against writers. @throws Refusal.
 */
export async function planTables(
  target: TablesTarget,
  given: string,
  { path, backup, warnings: ofChoice = [] }: RestoreSource,
  scratch: string,
  stop: AbortSignal,
  isDryRun: boolean,
  only: RestoreFilters = {},
): Promise<TablesPlan> {
  const { pair, database, unfinished } = target;
  if (!backup) {
    const advice = 'load it with restorexCATdb, as "Replacing tables by hand" in docs/guide/restoring.md describes';
    throw new Refusal([problem(`${path} is from dumpxCATdb, and --tables needs a backup of xcatha-setup`, advice)]);
  }
  const store = tableStores[pair.database];
  try {
    // The newest backup may have been made since, of tables that were half replaced.
    if (unfinished && !isBackup(given) && backup.created !== unfinished.created)
      refuse(unfinishedRestoreFinding(unfinished, pair.database));
    // Only some rows complete or undo an interrupted run if they are that run's own.
    const isOwn = backup.created === unfinished?.created || path === unfinished?.copy;
    if (unfinished && isPartial(only) && !(isOwn && isSameFilter(only, unfinished.only)))
      refuse(unfinishedRestoreFinding(unfinished, pair.database));
    refuse(await backupProblem(path, backup, pair, database.directory, Deadline.in(queryMs)));
    // The mistake that is being undone may keep xcatd from answering, so the names come from xCAT's schema.
    const schemas = await tableSchemas(Deadline.in(queryMs));
    for (const name of logTables) schemas.delete(name);
    const saved = await store.open(path, database, scratch, stop);
    return await withPresentTables(target, stop, async (present) => {
      const { selection, warnings: ofSelection } = await selectRows(only, schemas, backup, saved, present);
      const names = selection.tables;
      const existing = [...schemas.keys()].sort().filter((name) => present.byName.has(name));
      if (existing.length > 0 && !isDryRun)
        await requireNoOpenChange(store.transactions(existing, database, present.encoding), stop);
      const restored = await correctTables(names, selectedPart(selection, schemas, saved), present, backup, pair);
      refuse(await contentProblem(names, restored, backup, pair));
      const disarmed = await disarmChain(selection, schemas, present, restored);
      const result = withSelectedRows(selection, schemas, present, restored);
      const difference = await compareTables(selection, schemas, present, restored, stop);
      const differing = difference.tables.map(({ name }) => name);
      refuse(transactionProblem(differing, present));
      return {
        ...target,
        path,
        backup,
        schemas,
        selection,
        restored,
        ownNodes: await findOwnNodes(present, pair),
        difference,
        fileSettings: await readFileSettings(result),
        missing: differing.filter((name) => !present.byName.has(name)),
        warnings: [
          ...ofChoice,
          ...laterChangeWarnings(backup, pair),
          ...restored.warnings,
          ...ofSelection,
          ...disarmed,
          ...(isPartial(only) ? await conflictWarnings(difference, present, saved, result) : []),
          ...lostColumnWarnings(names, present, saved),
        ],
      };
    });
  } catch (error) {
    throw stop.aborted ? new Refusal(['interrupted: nothing was changed']) : errorToRefusal(error);
  }
}

function lostColumnWarnings(names: readonly string[], present: SavedTables, saved: SavedTables): string[] {
  const lost = names.flatMap((name) => {
    const now = present.byName.get(name)?.columns;
    const then = saved.byName.get(name)?.columns ?? [];
    return then.filter((column) => now && !now.includes(column)).map((column) => `${name}.${column}`);
  });
  return lost.length === 0 ? [] : [`not restored, because xCAT no longer has these columns: ${lost.join(', ')}`];
}
