import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ChildResult } from '../../../host/programs/child';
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

  whyUnusable: async () => undefined,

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

/** After a power cut a journal may need to be rolled back, which is a write: a start may do that, a monitor must not. */
type Access = 'readOnly' | 'mayRecover';

/**
 * Checks the tables for damage. Returns a problem if a table is locked, or its check has not finished.
 * @throws Failure `sqlite-damaged`, `command-failed`.
 */
async function checkIntegrity(context: DatabaseContext, access: Access): Promise<Problem | undefined> {
  if (!existsSync(program)) {
    context.log.debug('sqlite3 is not installed: the tables are not checked for damage');
    return undefined;
  }
  const problems = await Promise.all(tableFiles.map((file) => checkTable(file, access, context)));
  return problems.find((problem) => problem !== undefined);
}

async function checkTable(file: string, access: Access, context: DatabaseContext): Promise<Problem | undefined> {
  const result = await runQuickCheck(file, access, context);
  if (!result) return { id: 'db-waits', message: `the check of ${file} has not finished; ${hostLoadText()}` };
  const output = result.stdout.trim();
  if (result.code === 0 && output === 'ok') return undefined;

  const error = errorLine(result.stderr, result.stdout);
  if (/database is locked|database is busy/i.test(error)) {
    const { lockHolder } = await import('./locks.js');
    const message = lockHolder()?.message ?? `${file} is locked for longer than ${context.statementTimeoutMs} ms`;
    return { id: 'sqlite-locked', message };
  }
  // The table is not damaged: it has a hot journal, which the next writer rolls back.
  if (access === 'readOnly' && /readonly database/i.test(error)) return undefined;

  const hasFoundDamage = output !== '' && output !== 'ok';
  const isTooDamagedToCheck = /malformed|not a database|unsupported file format/.test(error);
  if (hasFoundDamage || isTooDamagedToCheck) {
    const advice = 'restore it from a backup';
    throw new Failure('sqlite-damaged', `${file} is damaged: ${error}; ${advice}`);
  }
  throw new Failure('command-failed', `cannot check ${file}: ${error || 'sqlite3 gave no answer'}`);
}

/** Returns undefined if a monitor's check has not finished. A start waits for the check until its deadline. */
async function runQuickCheck(
  file: string,
  access: Access,
  { deadline, statementTimeoutMs }: DatabaseContext,
): Promise<ChildResult | undefined> {
  // Without -init, root's .sqliterc could change the form of the answer.
  const flags = ['-batch', '-init', '/dev/null', ...(access === 'readOnly' ? ['-readonly'] : [])];
  const words = [program, ...flags, '-cmd', `.timeout ${Math.floor(statementTimeoutMs * 0.8)}`, file];
  const query = [...words, 'PRAGMA quick_check(1)'];
  if (access === 'mayRecover') return sharedStorage(configurationDirectory, deadline, deadline.remaining()).run(query);

  // sqlite3 may wait for the lock twice, for the schema and for the check.
  const checkLimitMs = 2 * statementTimeoutMs + 2000;
  try {
    const result = await sharedStorage(configurationDirectory, deadline, checkLimitMs).run(query);
    return result.code === null ? undefined : result;
  } catch (error) {
    // A large table on a slow disk takes long too. Whether the storage hangs is for xcat-shareddata to say.
    const isLate = error instanceof Failure && ['storage-waits', 'storage-hung', 'timeout'].includes(error.id);
    if (isLate) return undefined;
    throw error;
  }
}
