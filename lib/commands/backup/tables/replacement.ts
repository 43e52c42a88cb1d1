import { chmodSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ensureDirSync, removeSync } from 'fs-extra';
import { flushStorage } from '../../../changes/transfer/file-operations';
import { type Finding, problem, shortListText, toError } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { withScratchDirectory } from '../../../host/files/archive';
import { syncDirectory } from '../../../host/files/atomic-file';
import { listPaths } from '../../../host/files/local-file';
import { runOk } from '../../../host/programs/run';
import { sharedStorage } from '../../../host/storage/storage';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import type { ClientSession } from '../../../resources/database/tables/client-session';
import { tableStores } from '../../../resources/database/tables/stores';
import type { SavedTables, TableStore } from '../../../resources/database/tables/table-store';
import { newArchiveDirectory } from '../../../resources/services/data/directories';
import { readCfgloc } from '../../../xcat/cfgloc';
import { configurationDirectory } from '../../../xcat/layout';
import { type UnfinishedRestore, unfinishedRestoreFile } from '../../../xcat/records/unfinished-restore';
import { createTables } from '../../../xcat/tables';
import { restoreTablesCommand } from '../../check/unfinished-restore';
import { writeIndexAndChecksums } from '../format';
import { heldClaim } from '../running-pair';
import { compareTables, type Difference } from './difference';
import { disarmChain } from './disarm';
import { changedSettings } from './generated-files';
import { lockTables } from './locks';
import type { TablesPlan } from './plan';
import { restoredTable } from './rows';
import { contentProblem } from './rules';
import { rowFilters, selectedPart } from './selection';

const recordMs = 60_000;
const flushMs = 600_000;
const creationMs = 600_000;

/**
 * Carries out a plan. The differing tables are locked before they are saved, and stay locked until they are replaced. So whatever xCAT
 * writes meanwhile is either in the copy, or written afterwards. Its methods throw Error.
 */
export class TableReplacement {
  /** The copy that undoes this run. There is none if the tables were not saved, or if xCAT would not work with them. */
  undoCopy: string | undefined;
  /** The interrupted run that this one completes. */
  readonly resumed: UnfinishedRestore | undefined;
  /** For how long writers had to wait, once the tables are replaced. */
  lockedMs = 0;
  /** The nodes whose entries in /etc/hosts, DNS and DHCP have to be updated afterwards. */
  readonly outdatedNodes: Set<string>;
  /** What the run changes: as planned, and once the tables are locked, as it is then. */
  difference: Difference;
  /** About the nodes that were disarmed only when the tables were locked. */
  lateWarnings: readonly Finding[] = [];
  /** Whether the run is complete, so that there is nothing to repeat. */
  isFinished = false;
  private readonly store: TableStore;
  private readonly transactions: { readonly tables: readonly string[]; readonly session: ClientSession }[] = [];
  private lockedAt = 0;
  private present: SavedTables = { byName: new Map() };

  constructor(readonly plan: TablesPlan) {
    this.store = tableStores[plan.pair.database];
    this.resumed = plan.unfinished?.created === plan.backup.created ? plan.unfinished : undefined;
    this.outdatedNodes = new Set(this.resumed?.outdatedNodes);
    this.difference = plan.difference;
  }

  /** The settings that this run changes, and that the interrupted one may have changed. */
  get settings(): string[] {
    return [...new Set([...(this.resumed?.settings ?? []), ...changedSettings(this.difference)])];
  }

  async lock(stop: AbortSignal): Promise<void> {
    const { database, difference, restored } = this.plan;
    await this.requireActive('no table was changed');
    await this.createMissingTables(stop);
    const differing = difference.tables.map(({ name }) => name);
    this.lockedAt = performance.now();
    for (const transaction of this.store.transactions(differing, database, restored.encoding))
      this.transactions.push({ tables: transaction.tables, session: await lockTables(transaction, stop) });
  }

  /** Saves the tables as a backup that has nothing else, and returns its path. It is on the shared directory, so both nodes have it. */
  async save(stop: AbortSignal): Promise<string> {
    const { pair, database, schemas, selection, restored } = this.plan;
    await this.requireActive('no table was changed');
    const path = newArchiveDirectory(database.directory, 'tables');
    const partial = join(dirname(path), '.partial-tables');
    removeSync(partial);
    ensureDirSync(partial, 0o700);
    try {
      await this.store.save(database, partial, stop);
      const index = { created: new Date().toISOString(), ...pair, trees: {}, ...(selection.nodes && { selection }) };
      await writeIndexAndChecksums(partial, index, stop);
      for (const file of listPaths(partial)) chmodSync(file, 0o600);
      const isUsable = await withScratchDirectory(async (scratch) => {
        this.present = await this.store.open(partial, database, scratch, stop);
        // A node may have finished its installation since the plan.
        this.lateWarnings = await disarmChain(selection, schemas, this.present, restored);
        this.acceptDifference(await compareTables(selection, schemas, this.present, restored, stop));
        return (await contentProblem(selection.tables, this.present, pair, pair)) === undefined;
      });
      // Flushing the whole file system could keep the tables locked for minutes.
      await runOk('sync', [...listPaths(partial), partial], { timeoutMs: flushMs });
      renameSync(partial, path);
      syncDirectory(dirname(path));
      if (isUsable) this.undoCopy = path;
    } finally {
      removeSync(partial);
    }
    return path;
  }

  /** Nothing is committed until all rows have been accepted. */
  async replace(): Promise<void> {
    const { schemas, selection, database } = this.plan;
    const restored = selectedPart(selection, schemas, this.plan.restored);
    const filterOf = rowFilters(selection, schemas);
    for (const { tables, session } of this.transactions) {
      for (const name of tables) {
        const content = restoredTable(name, this.present, restored);
        const statements = this.store.replace(name, content, filterOf(name));
        await session.execute(statements).catch((error: unknown) => {
          throw new Error(`cannot load ${name}, so no table was changed: ${errorText(error)}`);
        });
      }
    }
    await this.requireActive('no table was changed');
    await this.recordAsUnfinished();
    await this.commit();
    await this.close();
    this.lockedMs = performance.now() - this.lockedAt;
    // SQLite commits by deleting its journal, and does not flush the deletion.
    await flushStorage(database.directory);
  }

  /** Removes the record of the unfinished run. */
  async finish(): Promise<void> {
    const { directory } = this.plan.database;
    await this.requireActive('the tables are restored');
    await sharedStorage(directory, Deadline.in(recordMs)).remove(unfinishedRestoreFile(directory).path);
    this.isFinished = true;
  }

  /** Fails if the management node has left this node. `progress` tells the administrator how far the run has come. */
  async requireActive(progress: 'no table was changed' | 'the tables are restored'): Promise<void> {
    const { database, claim, path, selection } = this.plan;
    if ((await heldClaim(database.directory)) === claim) return;
    const again = restoreTablesCommand(path, selection.only);
    const advice = remedy`complete the restore on the active node, which needs this backup: ${again}`;
    throw toError(problem(`the management node was stopped or moved meanwhile; ${progress}`, advice));
  }

  /** Releases the locks, and rolls back what has not been committed. Never throws. */
  async close(): Promise<void> {
    await Promise.all(this.transactions.splice(0).map(({ session }) => session.close()));
  }

  /** A commit that gives no answer may have succeeded all the same. */
  private async commit(): Promise<void> {
    const results = await Promise.allSettled(this.transactions.map(({ session }) => session.execute(['COMMIT;\n'])));
    const failure = results.find((result) => result.status === 'rejected');
    if (!failure) return;
    const failed = this.transactions.flatMap(({ tables }, at) => (results[at]?.status === 'rejected' ? tables : []));
    const outcome =
      results.length > 1
        ? 'some tables may have been replaced, and others not'
        : 'either all tables were replaced or none';
    const evidence = `cannot commit ${shortListText(failed)}, so ${outcome}: ${errorText(failure.reason)}`;
    const copy = this.resumed ? this.resumed.copy : this.undoCopy;
    if (copy === undefined) throw new Error(evidence);
    const back = restoreTablesCommand(copy, this.plan.selection.only);
    throw toError(problem(evidence, remedy`only to go back to the tables from before the restore, run ${back}`));
  }

  private async createMissingTables(stop: AbortSignal): Promise<void> {
    const { missing, database } = this.plan;
    if (missing.length === 0) return;
    const deadline = Deadline.in(creationMs);
    const cfgloc = (await readCfgloc(deadline, database.directory))?.trim();
    await createTables(missing, cfgloc || `SQLite:${database.directory}${configurationDirectory}`, deadline, stop);
  }

  /** Fails unless the plan has shown the difference: the question before the run may have been open for a long time. */
  private acceptDifference(difference: Difference): void {
    const { tables, disappearingNodes, outdatedNodes } = difference;
    const planned = this.plan.difference;
    const plannedNodes = new Set(planned.disappearingNodes);
    const unplanned = [
      ...tables
        .filter(({ name }) => !planned.tables.some((one) => one.name === name))
        .map(({ name }) => `table ${name}`),
      ...disappearingNodes.filter((node) => !plannedNodes.has(node)).map((node) => `node ${node}`),
    ];
    if (unplanned.length > 0)
      throw new Error(`no table was changed, because the plan did not include ${shortListText(unplanned)}`);
    for (const node of outdatedNodes) this.outdatedNodes.add(node);
    this.difference = difference;
  }

  private recordAsUnfinished(): Promise<void> {
    const { path, backup, pair, database, selection } = this.plan;
    const record = {
      backup: path,
      node: pair.node,
      created: backup.created,
      copy: this.resumed ? this.resumed.copy : this.undoCopy,
      outdatedNodes: [...this.outdatedNodes],
      settings: this.settings,
      only: selection.only,
    };
    return unfinishedRestoreFile(database.directory).write(record, Deadline.in(recordMs));
  }
}
