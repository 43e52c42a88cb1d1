import { join } from 'node:path';
import { mustRunXcatHere } from '../../../changes/runner/membership';
import { type SetupContext, StepPlan } from '../../../changes/runner/step';
import { runAgent } from '../../../cluster/change/agent-run';
import { shareddata } from '../../../cluster/configuration/resources';
import { unpackMatching, withScratchDirectory } from '../../../host/files/archive';
import { readLocalFile } from '../../../host/files/local-file';
import { readLocalTable } from '../../../inspection/facts/local-xcat';
import { databaseContext, stopServices } from '../../../local-services';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { databaseFor } from '../../../resources/database/engines';
import { tableStores } from '../../../resources/database/tables/stores';
import { cfglocFile, parseConnection } from '../../../xcat/cfgloc';
import type { Row } from '../../../xcat/client';
import { updateCells } from '../../../xcat/references/change';
import { attachStep, trialAgentEnvironment } from '../../setup/steps/activation';
import { type ArmedNode, findArmedNodes, rearmWarnings } from '../armed-nodes';
import { streamRows } from '../tables/rows';
import { restoreDetails } from './files';
import { dumpTableReader } from './tables';

const tablesMs = 1_800_000;
const place = 'the restored tables';

/** Disarms all nodes in the table chain. A full restore has no live tables that could tell which of them are still to be installed. */
export const disarmTablesStep: typeof attachStep = {
  ...attachStep,
  id: 'restore-disarm',
  name: 'the states of the nodes',
  title: () => 'no node is set to a step that may erase it',

  async check(context) {
    const warnings = await armedInSource(context).then(
      (armed) => rearmWarnings(armed, place),
      (error: unknown) => [`cannot tell yet which nodes are set to install: ${errorText(error)}`],
    );
    if (context.journal.isDone('restore-disarm') || !mustRunXcatHere(context))
      return { ...StepPlan.done('done by an earlier run'), warnings };
    return { ...StepPlan.todo('replace such steps with boot in chain.currstate and chain.currchain'), warnings };
  },

  async run({ context, note, stop, warn }) {
    // xCAT already runs on the tables of a dump.
    if (restoreDetails(context).backup) {
      const { database } = context;
      const setting = trialAgentEnvironment(context);
      await note({ database, setting });
      await stopServices(database);
      await runAgent(shareddata, 'start', setting);
      await databaseFor(database).start(databaseContext());
    }
    const deadline = Deadline.in(tablesMs);
    const read = (table: string): Promise<Row[]> => readLocalTable(table, deadline);
    // Without its database, tabdump shows empty tables.
    if ((await read('site')).length === 0) throw new Error('xCAT cannot read the restored tables');
    const chain = await read('chain');
    const armed = await findArmedNodes(async (table) => (table === 'chain' ? chain : read(table)));
    for (const one of rearmWarnings(armed, place)) warn(one);
    const rows = new Map(chain.map((row) => [row.node, row]));
    const changes = armed.flatMap(({ node, disarmed }) =>
      Object.entries(disarmed).map(([attribute, wanted]) => {
        return { table: 'chain', object: node, attribute, found: rows.get(node)?.[attribute] ?? '', wanted };
      }),
    );
    if (changes.length > 0) await updateCells('chain', changes, deadline, stop);
  },
};

/** Reads the backup or dump itself, for the plan. @throws Error. */
function armedInSource(context: SetupContext): Promise<ArmedNode[]> {
  const { path, backup } = restoreDetails(context);
  if (!backup) return findArmedNodes((table) => dumpTableReader(context)(table, Deadline.in(tablesMs)));
  return withScratchDirectory(async (top) => {
    await unpackMatching(join(path, 'xcat.tar'), top, [cfglocFile]);
    const database = {
      directory: context.directory,
      connection: parseConnection(readLocalFile(top + cfglocFile) ?? ''),
    };
    const saved = await tableStores[backup.database].open(
      path,
      database,
      top,
      context.stop ?? new AbortController().signal,
    );
    return findArmedNodes((table) => streamRows(saved, table));
  });
}
