import { join, resolve } from 'node:path';
import { mustRunXcatHere } from '../../../changes/runner/membership';
import { attachmentPaths, type SetupContext, StepPlan } from '../../../changes/runner/step';
import { runAgent } from '../../../cluster/change/agent-run';
import { shareddata } from '../../../cluster/configuration/resources';
import { type Finding, warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { unpackMatching, withScratchDirectory } from '../../../host/files/archive';
import { readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { shellWord } from '../../../host/programs/shell-word';
import { readLocalTable } from '../../../inspection/facts/local-xcat';
import { databaseContext, stopServices } from '../../../local-services';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { databaseFor } from '../../../resources/database/engines';
import { tableStores } from '../../../resources/database/tables/stores';
import { cfglocFile, parseConnection } from '../../../xcat/cfgloc';
import { isRowEnabled, type Row } from '../../../xcat/client';
import { isKnownBootMethod } from '../../../xcat/loaders';
import { nodeRange, splitNodeRanges } from '../../../xcat/node-range';
import { tftpDirectories } from '../../../xcat/references/boot-files';
import { updateCells } from '../../../xcat/references/change';
import type { AttributeChange } from '../../../xcat/tables';
import { attachStep, trialAgentEnvironment } from '../../setup/steps/activation';
import { type ArmedNode, findArmedNodes, inheritedValue, type RowSource, rearmWarnings } from '../armed-nodes';
import { columnValues, streamRows } from '../tables/rows';
import {
  endedDiscoveryWarning,
  findUndiscoveredNodes,
  harmlessDefinition,
  isRunningDiscovery,
  redefineWarnings,
} from '../undiscovered-nodes';
import { admittedUserWarnings } from './admitted-users';
import { disarmBootFiles, newScriptArchive, setAsideFilesOf } from './disarm-files';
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
    const warnings = await sourceWarnings(context).catch((error: unknown) => [
      `cannot tell yet which nodes are set to install: ${errorText(error)}`,
    ]);
    if (context.journal.isDone('restore-disarm') || !mustRunXcatHere(context))
      return { ...StepPlan.done('done by an earlier run'), warnings };
    return { ...StepPlan.todo('replace such steps with boot in the table chain'), warnings };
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
    // Without xcatd, each table takes seconds.
    const tables = new Map<string, Promise<Row[]>>();
    const read = (table: string): Promise<Row[]> => {
      const rows = tables.get(table) ?? readLocalTable(table, deadline);
      tables.set(table, rows);
      return rows;
    };
    // Without its database, tabdump shows empty tables.
    if ((await read('site')).length === 0) throw new Error('xCAT cannot read the restored tables');
    // The files come first: the run after a killed one finds no armed node in tables that it has changed.
    const data = { directory: context.directory, paths: attachmentPaths(context) };
    for (const one of await disarmFilesOfTables(read, data)) warn(one);
    const { warnings, ...changes } = await planDisarming(read);
    for (const one of warnings) warn(one);
    for (const [table, cells] of Object.entries(changes))
      if (cells.length > 0) await updateCells(table, cells, deadline, stop);
    tables.delete('chain');
    if (changes.chain.length > 0) await verifyChain(read);
  },
};

/** The restored data set. */
interface AttachedData {
  readonly directory: string;
  /** The paths that it provides. */
  readonly paths: readonly string[];
}

/**
 * The extracted files are disarmed already. This verifies what is served now that the data is attached, and adds what only the tables
 * tell: the TFTP directories of single nodes, and the nodes whose loader is unknown. @throws Error.
 */
export async function disarmFilesOfTables(
  read: (table: string) => Promise<Row[]>,
  { directory, paths }: AttachedData,
): Promise<Finding[]> {
  const noderes = await read('noderes');
  // Any other directory has not been restored, and may be another host's.
  const isRestored = (tftp: string): boolean => isBelow(resolve('/', tftp), [directory, ...paths]);
  const unknown = await armedWithUnknownLoader(read);
  const elsewhere = await armedNodesWith('tftpdir', (tftp) => !isRestored(tftp), read);
  const warnings: Finding[] = [];
  for (const tftp of tftpDirectories({ site: await read('site'), noderes }).filter(isRestored)) {
    const archive = newScriptArchive(directory);
    warnings.push(...(await disarmBootFiles(tftp, archive, 'through-links')));
    warnings.push(...(await setAsideFilesOf(unknown, tftp, archive)));
  }
  return [...warnings, ...unverifiedWarnings(elsewhere, 'their noderes.tftpdir is not in the shared data')];
}

function armedWithUnknownLoader(read: RowSource): Promise<string[]> {
  return armedNodesWith('netboot', (method) => !isKnownBootMethod(method), read);
}

/** The armed nodes that have a value in a column of noderes, for which `matches` is true. */
async function armedNodesWith(column: string, matches: (value: string) => boolean, read: RowSource): Promise<string[]> {
  const values = await columnValues(await read('noderes'), column);
  if (![...values.values()].some(matches)) return [];
  const groups = await columnValues(await read('nodelist'), 'groups');
  return (await findArmedNodes(read)).flatMap(({ node }) => {
    const value = inheritedValue(values, node, groups.get(node));
    return groups.has(node) && value !== '' && matches(value) ? node : [];
  });
}

function unverifiedWarnings(nodes: readonly string[], reason: string): Finding[] {
  if (nodes.length === 0) return [];
  const commands = splitNodeRanges(nodes).map((range) => ({ command: `nodeset ${shellWord(range)} boot` }));
  return [
    warning(
      `the boot files of ${nodeRange(nodes)} may still erase them, because ${reason}`,
      remedy`before they boot, correct that attribute if it is wrong, and run on the active node: ${commands}`,
    ),
  ];
}

/** @throws Error if the table chain still arms a node. */
export async function verifyChain(read: RowSource): Promise<void> {
  const armed = (await findArmedNodes(read)).map(({ node }) => node);
  if (armed.length > 0)
    throw new Error(`the table chain still has a step that may erase these nodes: ${nodeRange(armed)}`);
}

/** The changes of two tables, and what the administrator is told of them. */
interface Disarming {
  readonly site: readonly AttributeChange[];
  readonly chain: readonly AttributeChange[];
  readonly warnings: readonly Finding[];
}

/** Throws if a table cannot be read. */
export async function planDisarming(read: RowSource): Promise<Disarming> {
  const site: AttributeChange[] = [];
  for await (const row of await read('site')) {
    const { key: attribute = '', value: found } = row;
    if (found && isRunningDiscovery(row))
      site.push({ table: 'site', object: 'clustersite', attribute, found, wanted: '' });
  }
  const rows = new Map<string | undefined, Row>();
  for await (const row of await read('chain')) rows.set(row.node, row);
  const source: RowSource = (table) => (table === 'chain' ? Promise.resolve([...rows.values()]) : read(table));
  const change = (node: string, attribute: string, wanted: string): AttributeChange => {
    return { table: 'chain', object: node, attribute, found: rows.get(node)?.[attribute] ?? '', wanted };
  };
  const undiscovered = await findUndiscoveredNodes(source);
  const armed = await findArmedNodes(source);
  return {
    site,
    // The definitions come first: to the run after a killed one, a node that has been given a state looks discovered.
    chain: [
      ...undiscovered.map(({ node }) => change(node, 'chain', harmlessDefinition)),
      ...armed.flatMap((one) =>
        Object.entries(disarmingCells(one, rows.get(one.node))).map((cell) => change(one.node, ...cell)),
      ),
    ],
    warnings: [
      ...rearmWarnings(armed, place),
      ...unverifiedWarnings(await armedWithUnknownLoader(source), 'xcatha does not know their noderes.netboot'),
      ...redefineWarnings(undiscovered, place),
      ...(site.length > 0 ? [endedDiscoveryWarning] : []),
    ],
  };
}

/** xCAT ignores a disabled row, and the node would go on inheriting its group's chain. */
function disarmingCells({ state, disarmed }: ArmedNode, row: Row = {}): Row {
  return isRowEnabled(row) ? disarmed : { ...state, ...disarmed, disable: '' };
}

/** Reads the backup or dump itself, for the plan. @throws Error. */
function sourceWarnings(context: SetupContext): Promise<Finding[]> {
  const { path, backup } = restoreDetails(context);
  const warningsOf = async (read: RowSource) => [
    ...(await planDisarming(read)).warnings,
    ...(await admittedUserWarnings(read)),
  ];
  if (!backup) return warningsOf((table) => dumpTableReader(context)(table, Deadline.in(tablesMs)));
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
    return warningsOf((table) => streamRows(saved, table));
  });
}
