import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { errorLine } from '../../../host/programs/error-line';
import { hostLoadText } from '../../../host/stall';
import { sharedStorage } from '../../../host/storage/storage';
import { pollUntil } from '../../../ocf/deadline';
import { Failure, type Problem } from '../../../ocf/failure';
import { configurationDirectory } from '../../../xcat/layout';
import type { Database, DatabaseContext } from '../database';

/** The tables that xcatd cannot start without, one file each. */
const tableFiles = ['site.sqlite', 'policy.sqlite', 'nodelist.sqlite'].map((file) =>
  join(configurationDirectory, file),
);

const program = '/usr/bin/sqlite3';

/** xCAT's default: no server, one file for each table in /etc/xcat. */
export const sqlite: Database = {
  async start(context) {
    const { recallDatabaseDelegations } = await import('../../../host/storage/delegations.js');
    await recallDatabaseDelegations(configurationDirectory, context.deadline);
    await requireTables(context);
    const patience = context.deadline.reserving(3 * context.statementTimeoutMs);
    const check = () => checkIntegrity(context, 'mayRecover');
    const lock = await pollUntil(check, (problem) => problem === undefined, patience);
    if (lock) throw new Failure(lock.id, lock.message);
  },

  /** There is no server to stop; xcatd, the only user of the files, is a later resource of the group and stopped by now. */
  async stop() {},

  check: requireTables,

  whyWaiting: async () => (await import('./locks.js')).lockHolder(),

  async checkDeeply(context) {
    await requireTables(context);
    return checkIntegrity(context, 'readOnly');
  },

  version: async () => undefined,
  bootUnits: () => [],
  runningUnits: () => [],
};

async function requireTables({ deadline }: DatabaseContext): Promise<undefined> {
  const kinds = await sharedStorage(configurationDirectory, deadline).kinds(tableFiles);
  const missing = tableFiles.filter((_file, index) => kinds[index] !== 'file');
  if (missing.length === 0) return;
  throw new Failure('sqlite-tables', `is the right data attached? These tables are missing: ${missing.join(', ')}`);
}

/**
 * Checks the tables for damage. After a power cut a journal may need to be rolled back, which is a write: a start may do that, a monitor
 * must not. Returns a problem if a table is locked, or its check has not finished. @throws Failure `sqlite-damaged`, `command-failed`.
 */
async function checkIntegrity(
  { deadline, log, statementTimeoutMs }: DatabaseContext,
  access: 'readOnly' | 'mayRecover',
): Promise<Problem | undefined> {
  if (!existsSync(program)) {
    log.debug('sqlite3 is not installed: the tables are not checked for damage');
    return undefined;
  }
  // Without -init, root's .sqliterc could change the form of the answer.
  const flags = ['-batch', '-init', '/dev/null', ...(access === 'readOnly' ? ['-readonly'] : [])];
  const check = async (file: string): Promise<Problem | undefined> => {
    const words = [program, ...flags, '-cmd', `.timeout ${Math.floor(statementTimeoutMs * 0.8)}`, file];
    const query = [...words, 'PRAGMA quick_check(1)'];
    // sqlite3 may wait for the lock twice, for the schema and for the check.
    const limitMs = access === 'readOnly' ? 2 * statementTimeoutMs + 2000 : deadline.remaining();
    // A large table on a slow disk takes long too. Whether the storage hangs is for xcat-shareddata to say.
    const result = await sharedStorage(configurationDirectory, deadline, limitMs)
      .run(query)
      .catch((error: unknown) => {
        const isLate = error instanceof Failure && ['storage-waits', 'storage-hung', 'timeout'].includes(error.id);
        if (!isLate || access !== 'readOnly') throw error;
      });
    if (!result || (result.code === null && access === 'readOnly'))
      return { id: 'db-waits', message: `the check of ${file} has not finished; ${hostLoadText()}` };
    if (result.code === 0 && result.stdout.trim() === 'ok') return undefined;
    const said = errorLine(result.stderr, result.stdout);
    if (/database is locked|database is busy/i.test(said)) {
      const holder = (await import('./locks.js')).lockHolder();
      return {
        id: 'sqlite-locked',
        message: holder?.message ?? `${file} is locked for longer than ${statementTimeoutMs} ms`,
      };
    }
    // The table is not damaged: it has a hot journal, which the next writer rolls back.
    if (access === 'readOnly' && /readonly database/i.test(said)) return undefined;
    // The check prints what it finds. Worse damage keeps it from running.
    if (/^(ok)?$/.test(result.stdout.trim()) && !/malformed|not a database|unsupported file format/.test(said))
      throw new Failure('command-failed', `cannot check ${file}: ${said || 'sqlite3 gave no answer'}`);
    const advice = 'restore it from a dump (XCATBYPASS=1 restorexCATdb)';
    throw new Failure('sqlite-damaged', `${file} is damaged: ${said}; ${advice}`);
  };
  return (await Promise.all(tableFiles.map(check))).find((problem) => problem !== undefined);
}
