import { errorToRefusal, Refusal } from '../../../changes/runner/refusal';
import { problem } from '../../../findings/finding';
import { reasonsPage, remedy, rollbackCmd } from '../../../findings/remedy';
import { withScratchDirectory } from '../../../host/files/archive';
import { type FactQueries, factQueries } from '../../../inspection/queries';
import { Journal } from '../../../journal/journal';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { databaseFor, serverKinds } from '../../../resources/database/engines';
import { tableStores } from '../../../resources/database/tables/stores';
import type { LiveDatabase, SavedTables } from '../../../resources/database/tables/table-store';
import { dataSetInUse } from '../../../xcat/attached-data';
import { cfglocProblem, parseCfgloc, parseConnection, readCfgloc } from '../../../xcat/cfgloc';
import { isSetUp } from '../../../xcat/records/local-data-set';
import { type UnfinishedRestore, unfinishedRestoreFile } from '../../../xcat/records/unfinished-restore';
import { describePair, heldClaim, otherActiveNode, type PairDescription } from '../running-pair';
import { startAdvice, statusCommand } from './start-advice';

// The pair and the database whose tables `restore --tables` replaces.

const queryMs = 60_000;
const emergenciesPage = '/usr/share/doc/xcatha/docs/guide/emergencies.md';

/** The management node that runs on this node. */
export interface TablesTarget {
  readonly pair: PairDescription;
  readonly database: LiveDatabase;
  /** This node's claim on the shared directory. It ends when the management node stops or moves. */
  readonly claim: string;
  /** The record of an interrupted run. */
  readonly unfinished: UnfinishedRestore | undefined;
}

/** @throws Refusal unless the management node runs on this node. */
export async function findTarget(): Promise<TablesTarget> {
  try {
    if (!isSetUp()) throw new Refusal(['this node is not set up: --tables needs a running pair']);
    const deadline = Deadline.in(queryMs);
    const site = factQueries(deadline);
    const directory = dataSetInUse()?.directory;
    const claim = directory === undefined ? undefined : await heldClaim(directory);
    if (directory === undefined || claim === undefined)
      throw await passiveRefusal(otherActiveNode(await site.cluster()));
    if (Journal.read()?.unfinished) {
      const advice = remedy`run it again to complete it, or undo it with ${rollbackCmd}`;
      throw new Refusal([problem('a run of xcatha-setup on this node was interrupted', advice)]);
    }
    await requireDatabaseServer(site);
    const { pair } = await describePair(directory, site);
    const cfgloc = await readCfgloc(deadline, directory);
    // Missing tables would be created in another database, and xcatd would be restarted on that.
    const fault = cfglocProblem(parseCfgloc(cfgloc), pair.database);
    if (fault) throw new Refusal([problem(fault.message, `repair that first: see ${fault.id} in ${reasonsPage}`)]);
    const connection = parseConnection(cfgloc ?? '');
    const unfinished = await unfinishedRestoreFile(directory).read(deadline);
    return { pair, database: { directory, connection }, claim, unfinished };
  } catch (error) {
    throw errorToRefusal(error);
  }
}

async function passiveRefusal(activeNode: string | undefined): Promise<Refusal> {
  if (activeNode !== undefined) return new Refusal([`the management node runs on ${activeNode}: run this there`]);
  return new Refusal([
    problem('--tables needs the management node, which does not run on this node', await startAdvice()),
  ]);
}

/** @throws Refusal if the tables are in a server that does not run. */
async function requireDatabaseServer(site: FactQueries): Promise<void> {
  const engine = (await site.registered())?.database;
  if (engine === undefined || engine === 'sqlite' || databaseFor(engine).runningUnits().length > 0) return;
  throw new Refusal([problem(`--tables needs ${serverKinds[engine].name}, which does not run`, await startAdvice())]);
}

/** Calls `look` with a dump of the present tables, which is deleted afterwards. */
export function withPresentTables<T>(
  { pair, database }: TablesTarget,
  stop: AbortSignal,
  look: (present: SavedTables) => Promise<T>,
): Promise<T> {
  const store = tableStores[pair.database];
  return withScratchDirectory(async (dump) => {
    await store.save(database, dump, stop).catch((error: unknown) => {
      const advice = remedy`see why with ${statusCommand}; if the database is damaged, see ${emergenciesPage}`;
      throw new Refusal([problem(`the present tables cannot be read: ${errorText(error)}`, advice)]);
    });
    return look(await store.open(dump, database, dump, stop));
  });
}
