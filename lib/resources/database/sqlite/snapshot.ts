import { join } from 'node:path';
import { failureCause, run, runOk } from '../../../host/programs/run';

// xCAT keeps each table in a file of its own, and no transaction of SQLite can span them all.

const snapshotLimitMs = 3600_000;
const lockMs = 60_000;
const passes = 20;
/** Every command writes to these, and no other table depends on them. */
const logs = ['auditlog.sqlite', 'eventlog.sqlite'];

/**
 * Copies the tables in a directory while xCAT uses them. Tables that change meanwhile are copied again until a pass finds no change, so
 * that all copies show the same moment. `restless` lists the files that kept changing; each is still consistent in itself.
 * @throws Error, also for a damaged table.
 */
export async function snapshotTables(
  from: string,
  to: string,
  stop: AbortSignal,
): Promise<{ readonly copied: string[]; readonly restless: string[] }> {
  const listing = await runOk('ls', ['-1', '--', from], { stop });
  const files = listing.stdout.split('\n').filter((name) => /^\w+\.sqlite$/.test(name));
  if (!files.includes('site.sqlite')) throw new Error(`${from} has no site.sqlite`);
  const watched = files.filter((name) => !logs.includes(name));
  // Bytes 24 to 27 count the transactions (SQLite's "Database File Format").
  const counters = watched.map((name) => `SELECT 'counter', hex(substr(readfile(${text(join(from, name))}), 25, 4));`);
  const copy = (name: string) => [
    `.open ${quoted(join(from, name))}`,
    `.timeout ${lockMs}`,
    // Without a read lock, each write would restart the copy.
    'BEGIN; SELECT count(*) FROM sqlite_master;',
    `.backup ${quoted(join(to, name))}`,
    'COMMIT;',
  ];
  const pass = async (names: readonly string[]) => {
    const found = (await sqlite([...counters, ...names.flatMap(copy), ...counters], from, stop)).match(/^counter.*/gm);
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
  const checks = files.flatMap((name) => [`.open ${quoted(join(to, name))}`, 'PRAGMA quick_check(1);']);
  const answers = (await sqlite(checks, from, stop)).split('\n');
  const damaged = files.find((_name, at) => answers[at] !== 'ok');
  if (damaged !== undefined) throw new Error(`${join(from, damaged)} is damaged: restore it from an earlier backup`);
}

/** Runs a script in sqlite3. Its errors give only a line number, so this looks up which file was open at that line. */
async function sqlite(lines: readonly string[], directory: string, stop: AbortSignal): Promise<string> {
  const input = `${lines.join('\n')}\n`;
  const result = await run('sqlite3', ['-batch', '-bail', '-init', '/dev/null'], {
    input,
    timeoutMs: snapshotLimitMs,
    stop,
  });
  if (result.code === 0) return result.stdout;
  const opened = lines
    .slice(0, Number(/line (\d+)/.exec(result.stderr)?.[1]))
    .findLast((one) => one.startsWith('.open'));
  const file = join(directory, /\w+\.sqlite(?="$)/.exec(opened ?? '')?.[0] ?? '');
  throw new Error(`cannot copy the tables in ${file}: ${failureCause({ ...result, stdout: '' })}`);
}

/** Quotes an argument of a dot command. */
function quoted(path: string): string {
  return `"${path.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"`;
}

function text(value: string): string {
  return `'${value.replaceAll("'", "''")}'`;
}
