import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pack } from '../../../host/files/archive';
import { failureCause, run, runOk } from '../../../host/programs/run';
import { configurationDirectory } from '../../../xcat/layout';
import { sqlString } from '../sql-quoting';

// xCAT keeps each table in a file of its own, and no transaction of SQLite can span them all.

const snapshotLimitMs = 3600_000;
const lockMs = 60_000;
const passes = 20;
/** Every command writes to these, and no other table depends on them. */
export const logFiles = ['auditlog.sqlite', 'eventlog.sqlite'];
export const archiveName = 'sqlite.tar';
/** Without -init, root's .sqliterc could change the form of the output. */
export const scriptFlags = ['-batch', '-bail', '-init', '/dev/null'];

/**
 * Writes sqlite.tar into `target`, with a snapshot of the tables in the shared `directory`. Returns the files that kept changing.
 * @throws as snapshotTables.
 */
export async function archiveTables(
  directory: string,
  target: string,
  stop: AbortSignal,
  leftOut: readonly string[] = [],
): Promise<string[]> {
  const top = join(target, 'tables');
  const snapshot = top + configurationDirectory;
  mkdirSync(snapshot, { recursive: true });
  const { copied, restless } = await snapshotTables(directory + configurationDirectory, snapshot, stop, leftOut);
  const paths = copied.map((name) => join(configurationDirectory, name));
  await pack(join(target, archiveName), { top, paths }, stop);
  rmSync(top, { recursive: true });
  return restless;
}

/**
 * Copies the tables in a directory while xCAT uses them. Tables that change meanwhile are copied again until a pass finds no change, so
 * that all copies show the same moment. `restless` lists the files that kept changing; each is still consistent in itself.
 * @throws Error, also for a damaged table.
 */
export async function snapshotTables(
  from: string,
  to: string,
  stop: AbortSignal,
  leftOut: readonly string[] = [],
): Promise<{ readonly copied: string[]; readonly restless: string[] }> {
  const listing = await runOk('ls', ['-1', '--', from], { stop });
  const files = listing.stdout.split('\n').filter((name) => /^\w+\.sqlite$/.test(name) && !leftOut.includes(name));
  if (!files.includes('site.sqlite')) throw new Error(`${from} has no site.sqlite`);
  const watched = files.filter((name) => !logFiles.includes(name));
  // Bytes 24 to 27 count the transactions (SQLite's "Database File Format").
  const counters = watched.map(
    (name) => `SELECT 'counter', hex(substr(readfile(${sqlString(join(from, name))}), 25, 4));`,
  );
  const copy = (name: string) => [
    `.open ${quotePath(join(from, name))}`,
    `.timeout ${lockMs}`,
    // Without a read lock, each write would restart the copy.
    'BEGIN; SELECT count(*) FROM sqlite_master;',
    `.backup ${quotePath(join(to, name))}`,
    'COMMIT;',
  ];
  const pass = async (names: readonly string[]) => {
    const found = (await runScript([...counters, ...names.flatMap(copy), ...counters], from, stop)).match(
      /^counter.*/gm,
    );
    return { before: found?.slice(0, watched.length) ?? [], after: found?.slice(watched.length) ?? [] };
  };

  const copiedAt = new Map<string, string | undefined>();
  let changed = files;
  for (let count = 0; count < passes && changed.length > 0; count++) {
    const { before, after } = await pass(changed);
    for (const name of changed) copiedAt.set(name, before[watched.indexOf(name)]);
    changed = watched.filter((name, at) => after[at] !== copiedAt.get(name));
  }
  await requireIntact(files, from, to, stop);
  return { copied: files, restless: changed };
}

async function requireIntact(files: readonly string[], from: string, to: string, stop: AbortSignal): Promise<void> {
  const checks = files.flatMap((name) => [`.open ${quotePath(join(to, name))}`, 'PRAGMA quick_check(1);']);
  const answers = (await runScript(checks, from, stop)).split('\n');
  const damaged = files.find((_name, at) => answers[at] !== 'ok');
  if (damaged !== undefined) throw new Error(`${join(from, damaged)} is damaged: restore it from an earlier backup`);
}

/** Runs a script in sqlite3. Its errors give only a line number, so this looks up which file was open at that line. */
export async function runScript(lines: readonly string[], directory: string, stop: AbortSignal): Promise<string> {
  const input = `${lines.join('\n')}\n`;
  const result = await run('sqlite3', scriptFlags, { input, timeoutMs: snapshotLimitMs, stop });
  if (result.code === 0) return result.stdout;
  const opened = lines
    .slice(0, Number(/line (\d+)/.exec(result.stderr)?.[1]))
    .findLast((one) => one.startsWith('.open'));
  const file = join(directory, /\w+\.sqlite(?="$)/.exec(opened ?? '')?.[0] ?? '');
  throw new Error(`cannot copy the tables in ${file}: ${failureCause({ ...result, stdout: '' })}`);
}

/** Quotes an argument of a dot command. */
export function quotePath(path: string): string {
  return `"${path.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"`;
}
