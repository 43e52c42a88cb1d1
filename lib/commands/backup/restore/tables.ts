import { appendFileSync, closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { plannedAddresses, type SetupContext, type Step, StepPlan } from '../../../changes/runner/step';
import { runAgent } from '../../../cluster/change/agent-run';
import { shareddata } from '../../../cluster/configuration/resources';
import { unpack, withScratchDirectory } from '../../../host/files/archive';
import { failureCause } from '../../../host/programs/run';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { readLocalTable } from '../../../inspection/facts/local-xcat';
import type { Versions } from '../../../inspection/facts/versions';
import { databaseContext, stopServices } from '../../../local-services';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { runSql, xcatConnection } from '../../../resources/database/postgresql/provision';
import { allowCreatingTables } from '../../../resources/database/postgresql/schema-privilege';
import { provisionerFor } from '../../../resources/database/provisioners';
import { dumpTools } from '../../../resources/database/server-dumps';
import { databaseInUse, runXcat } from '../../../xcat/client';
import { xcatdUnit } from '../../../xcat/layout';
import type { TableReader } from '../../../xcat/references/corrections';
import { logTables, tableNames, tableSchemas } from '../../../xcat/tables';
import { attachStep, trialAgentEnvironment } from '../../setup/steps/activation';
import { clientAddresses, xcatAccountAccess } from '../../setup/steps/database';
import { readable } from '../tables/rows';
import { dumpedTables, examineTables, readDumpedTable, requiredTables } from './csv-dump';
import { CsvSplitter, restorableLines } from './csv-file';
import { restoreDetails } from './files';
import type { RestoreSource } from './source';

const serverRequestMs = 60_000;
const serverMs = 1_800_000;
const tableMs = 3600_000;

/** Whether this node has the same distribution and database version as the backup, so that the saved server configuration applies. */
export function matchesBackupVersions(context: SetupContext): boolean {
  const here = context.versions;
  // Earlier releases recorded no version of MariaDB on Enterprise Linux 8.
  const { distribution, databaseVersion = here.databaseVersion } = restoreDetails(context).backup?.versions ?? {};
  return distribution === here.distribution && databaseVersion === here.databaseVersion;
}

/** Checks that the installed server can load the dump. @throws Error. */
export async function dumpVersionProblems(
  { path, backup }: RestoreSource,
  versions: () => Promise<Versions>,
): Promise<string[]> {
  const saved = backup?.versions.databaseVersion;
  if (!backup || backup.database === 'sqlite' || saved === undefined) return [];
  const { databaseVersion: installed } = await versions();
  const files = (backup.dumps ?? []).map(({ file }) => join(path, file));
  const problem = installed && (await dumpTools[backup.database].problem(files, saved, installed));
  return problem ? [`the database dump in ${path} cannot be loaded: ${problem}`] : [];
}

/** Loads a backup's dump into a server that runs on the copy of this node's data directory. xcatd does not start without it. */
export const loadDumpStep: typeof attachStep = {
  ...attachStep,
  id: 'restore-database',
  name: 'the database of the backup',
  title: ({ database }) => `the dump is loaded into ${database}`,
  applies: (context) => context.database !== 'sqlite' && restoreDetails(context).backup !== undefined,

  async check(context) {
    if (context.journal.isDone('restore-database')) return StepPlan.done('loaded by an earlier run');
    // While the old disk was attached, the server could not be asked.
    const restore = restoreDetails(context);
    const problems = restore.disk ? await dumpVersionProblems(restore, async () => context.versions) : [];
    if (problems.length > 0) return StepPlan.impossible(...problems);
    const load = `start ${context.database} on ${context.directory}, and load its databases`;
    const open = `make ${context.database} listen on ${context.address.ip}, and let xCAT's account use and create its tables`;
    if (!matchesBackupVersions(context)) return StepPlan.todo(load, open);
    const { serverUnit, files } = restoreDetails(context).backup ?? {};
    const here = await provisionerFor(context.database)
      ?.before(Deadline.in(serverRequestMs))
      .catch(() => undefined);
    if (files?.includes('server.tar') && here && here.unit !== serverUnit)
      return { ...StepPlan.todo(load, open), warnings: [otherUnitWarning(serverUnit)] };
    return StepPlan.todo(load, 'extract server.tar: its configuration', open);
  },

  async run({ context, note, stop, warn }) {
    const { database, directory, address } = context;
    const { path, backup } = restoreDetails(context);
    if (database === 'sqlite') return;
    const provision = provisionerFor(database);
    const setting = trialAgentEnvironment(context);
    await note({ database, setting });
    // This also ends a load left running by a killed run.
    await stopServices(database);
    await runAgent(shareddata, 'start', setting);
    const server = await provision.before(Deadline.in(serverMs));
    await provision.start(server, Deadline.in(serverMs));
    for (const omission of await dumpTools[database].load(path, backup?.dumps ?? [], stop)) warn(omission);

    const deadline = Deadline.in(serverMs);
    if (backup?.files.includes('server.tar') && matchesBackupVersions(context)) {
      if (backup.serverUnit !== server.unit) warn(otherUnitWarning(backup.serverUnit));
      else {
        await stopServices(database);
        await unpack(join(path, 'server.tar'), directory, 'names', stop);
        await provision.start(server, deadline);
      }
    }
    const wanted = xcatAccountAccess(address.ip, await clientAddresses(context, deadline));
    // Without server.tar, the server has the configuration of a new installation, which may listen on localhost only.
    await provision.listen(plannedAddresses(context), deadline);
    await provision.open(wanted, server, deadline);
    await provision.admit(wanted, deadline);
    if (database === 'postgresql') {
      // xCAT runs without this privilege, so a failure does not undo the restore.
      await allowCreatingTables({ ...databaseContext(deadline), statementTimeoutMs: serverRequestMs }).catch(
        (error: unknown) =>
          warn(`xCAT may be unable to create tables (${errorText(error)}); see the check database-schema`),
      );
    }
  },
};

function otherUnitWarning(saved: string | undefined): string {
  return `not restored: the configuration of ${saved}`;
}

/** Loads the files of dumpxCATdb into the xCAT that runs on the copy. restorexCATdb would exit with 0 however many of them fail. */
export const loadCsvStep: Step = {
  id: 'restore-tables',
  name: 'the tables of the dump',
  title: (context) => `xCAT has the tables of ${restoreDetails(context).path}`,
  applies: (context) => restoreDetails(context).backup === undefined,

  async check(context) {
    if (context.journal.isDone('restore-tables')) return StepPlan.done('loaded by an earlier run');
    const { path } = restoreDetails(context);
    const warnings = await tableDifferences(context).catch((error: unknown) => [
      `cannot tell yet which tables the dump lacks: ${errorText(error)}`,
    ]);
    const schemas = await tableSchemas(Deadline.in(serverRequestMs)).catch((error: unknown) => {
      warnings.push(`cannot tell yet whether xCAT accepts the dump's columns and keys: ${errorText(error)}`);
    });
    const { problems, warnings: ofValues } = await examineTables(path, schemas ?? new Map(), context, context.stop);
    warnings.push(...ofValues);
    if (problems.length > 0)
      return StepPlan.impossible(...problems.map((problem) => `the dump ${path} cannot be used: ${problem}`));
    return { ...StepPlan.todo(`tabrestore ${dumpedTables(path).size} tables, and count their rows`), warnings };
  },

  async run({ context, stop, warn }) {
    for (const difference of await tableDifferences(context)) warn(difference);
    const decode = await fieldDecoder();
    // chain comes last, since xcatd serves it until the next step has disarmed it.
    const tables = [...dumpedTables(restoreDetails(context).path)];
    tables.sort(([one], [other]) => Number(one === 'chain') - Number(other === 'chain'));
    for (const [table, file] of tables) {
      await restoreTable(table, restorableLines(file, decode, stop), stop).catch((error: unknown) => {
        const text = `table ${table} was not restored: ${errorText(error)}`;
        if (stop.aborted || requiredTables.includes(table)) throw new Error(text);
        warn(text);
      });
    }
  },
};

/** Describes the tables that only the dump has, or only this node's xCAT. @throws as tableNames. */
async function tableDifferences(context: SetupContext): Promise<string[]> {
  const dumped = dumpedTables(restoreDetails(context).path);
  const known = await tableNames(Deadline.in(tableMs), unitProcesses(xcatdUnit).length === 0);
  const absent = known.filter((table) => !dumped.has(table));
  const unknown = [...dumped.keys()].filter((table) => ![...known, ...logTables].includes(table));
  return [
    absent.length > 0 && `not in the dump, and taken from the xCAT of ${context.node}: ${absent.join(', ')}`,
    unknown.length > 0 && `the xCAT of ${context.node} has no table for these files: ${unknown.join('.csv, ')}.csv`,
  ].flatMap((text) => text || []);
}

/** Returns a reader of the tables as they will be: from the dump, or else from this node's xCAT. */
export function dumpTableReader(context: SetupContext): TableReader {
  const dumped = dumpedTables(restoreDetails(context).path);
  return async (table, deadline) => {
    const file = dumped.get(table);
    return file === undefined ? readLocalTable(table, deadline) : readDumpedTable(file, context.stop);
  };
}

/**
 * Returns how a field of the dump becomes the text for tabrestore. Perl's driver gives a PostgreSQL database that is not in UTF-8 one byte
 * for each character, and fails on characters beyond Latin-1. So the bytes of the dump are not decoded for it, and arrive unchanged.
 */
async function fieldDecoder(): Promise<(field: string) => string> {
  const deadline = Deadline.in(serverMs);
  // The pair's database does not tell: xCAT may still be on this node's SQLite, from which a later step migrates the tables.
  if ((await databaseInUse(deadline)).engine !== 'Pg') return readable;
  const encoding = await runSql('SHOW server_encoding', deadline, (await xcatConnection(deadline)).database);
  return encoding === 'UTF8' ? readable : (field) => field;
}

/** Restores a table and verifies its row count, because tabrestore does not check its COMMIT (docs/xcat.md, section 2). */
async function restoreTable(table: string, lines: AsyncIterable<string>, stop: AbortSignal): Promise<void> {
  const limits = { deadline: Deadline.in(tableMs), timeoutMs: tableMs, stop };
  const rows = await withScratchDirectory(async (scratch) => {
    // tabrestore takes the table's name from that of the file.
    const copy = join(scratch, `${table}.csv`);
    const count = await writeLines(copy, lines);
    const result = await runXcat('tabrestore', [copy], limits);
    if (result.code !== 0) throw new Error(failureCause(result));
    return count - 1;
  });
  if (rows === 0) return;
  const splitter = new CsvSplitter();
  let arrived = 0;
  const onOutput = (piece: string) => {
    arrived += splitter.add(piece).filter(({ line, text }) => line > 1 && text !== '').length;
  };
  const dump = await runXcat('tabdump', [table], { ...limits, onOutput });
  if (dump.code !== 0) throw new Error(`its rows cannot be counted: ${failureCause(dump)}`);
  if (arrived < rows) throw new Error(`it has ${arrived} of ${rows} rows`);
}

/** Writes a new file in UTF-8. Returns the number of lines. */
async function writeLines(file: string, lines: AsyncIterable<string>): Promise<number> {
  const descriptor = openSync(file, 'wx', 0o600);
  try {
    let count = 0;
    for await (const line of lines) {
      appendFileSync(descriptor, line);
      count++;
    }
    return count;
  } finally {
    closeSync(descriptor);
  }
}
