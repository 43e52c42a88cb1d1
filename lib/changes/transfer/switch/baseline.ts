import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { shortListText } from '../../../findings/finding';
import { sha256 } from '../../../host/files/archive';
import { pruneArguments } from '../../../host/files/find';
import { readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { failureText, runOk, silenceFailure } from '../../../host/programs/run';
import { type FileTree, runInTree } from '../../../host/storage/local-tree';
import type { SharedPath } from '../../../host/storage/shared-path';
import { Failure } from '../../../ocf/failure';
import { baselineFiles, hasBaseline } from '../../../xcat/records/baselines';
import { walkTimeoutMs } from '../changed-files';

// A baseline lists the files of a tree. Comparing it with a new one shows what has changed. Times alone do not: a file keeps them when a
// directory above it is renamed.

/** A file or directory in a baseline. */
export interface BaselineEntry {
  /** Relative to the tree, with a leading slash. Decoded as latin1, which preserves every byte. */
  readonly name: string;
  readonly isDirectory: boolean;
  readonly inode: string;
  readonly size: number;
  readonly mtimeMs: number;
  readonly ctimeMs: number;
}

/** The entries that only the earlier baseline has, and those that only the later one has. A changed file is in both. */
export type BaselineDiff = Readonly<Record<'before' | 'now', readonly BaselineEntry[]>>;

/** Records the present state of a side, replacing any earlier baseline. @throws Failure as runOk; system errors. */
export function recordBaseline(side: string, tree: FileTree): Promise<void> {
  return withNewBaseline(side, tree, (baseline) => keep(baseline, side));
}

/**
 * Passes the changes since a side was listed to `work`. Once it calls `accept`, they are not reported again.
 * @throws Failure as runOk; system errors.
 */
export function withBaselineDiff<T>(
  side: string,
  tree: FileTree,
  work: (changes: BaselineDiff, accept: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const files = baselineFiles(side);
  const ignored = new Set(readLocalFile(files.ignored, 'latin1')?.split('\0'));
  const counts = ({ name, isDirectory }: BaselineEntry) =>
    isDirectory ? name !== '/' : !ignored.has(name) && !name.endsWith('.xcatha-new');
  return withNewBaseline(side, tree, async (baseline) => {
    const only = async (columns: string) => {
      const outputFile = baseline + columns;
      await runOk('comm', ['-z', columns, files.entries, baseline], { outputFile, timeoutMs: walkTimeoutMs });
      return readFileSync(outputFile, 'latin1').split('\0').slice(0, -1).map(parseEntry);
    };
    const [before, now] = [await only('-23'), await only('-13')];
    if (before.length + now.length === 0 && (await sha256(files.entries)) !== (await sha256(baseline)))
      throw new Failure('command-failed', `comm printed nothing, although ${tree.path} has changed`);
    return work({ before: before.filter(counts), now: now.filter(counts) }, () => keep(baseline, side));
  });
}

/** Marks files that the set-up itself rewrites in the shared copy, so that a rollback does not copy them back. Throws system errors. */
export function excludeFromRollback(attachments: readonly SharedPath[], files: readonly string[]): void {
  for (const { path, source } of attachments.filter((one) => hasBaseline(one.source))) {
    const names = [path, source].flatMap((top) =>
      files.flatMap((file) => (isBelow(file, [top]) ? `${file.slice(top.length) || '/'}\0` : [])),
    );
    appendFileSync(baselineFiles(source).ignored, names.join(''));
  }
}

/** Names some of the entries of the tree at `path`, for a message. */
export function entriesText(path: string, entries: readonly BaselineEntry[]): string {
  return shortListText(entries.map(({ name }) => entryPath(path, name).toString()).sort());
}

export function entryPath(top: string, name: string): Buffer {
  return Buffer.concat([Buffer.from(top), Buffer.from(name === '/' ? '' : name, 'latin1')]);
}

async function withNewBaseline<T>(side: string, tree: FileTree, work: (baseline: string) => Promise<T>): Promise<T> {
  const { directory } = baselineFiles(side);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const scratch = mkdtempSync(join(directory, 'new-'));
  const baseline = join(scratch, 'entries');
  try {
    const found = await runInTree(tree, 'find', findArguments(tree), {
      outputFile: baseline,
      timeoutMs: walkTimeoutMs,
    });
    const haveVanished = found.stderr.split('\n').every((line) => line.endsWith('No such file or directory'));
    if (found.code !== 0 && !haveVanished) throw new Failure('command-failed', failureText(found));
    if (found.code === 0 && statSync(baseline).size === 0) throw silenceFailure(found);
    const words = ['-z', '--buffer-size=16M', `--temporary-directory=${scratch}`, `--output=${baseline}`, baseline];
    await runOk('sort', words, { timeoutMs: walkTimeoutMs });
    return await work(baseline);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** A baseline that a power cut has truncated would show old files as new. */
async function keep(baseline: string, side: string): Promise<void> {
  const { entries, report } = baselineFiles(side);
  await runOk('sync', [baseline], { timeoutMs: walkTimeoutMs });
  renameSync(baseline, entries);
  rmSync(report, { force: true });
}

function findArguments({ path, mounts }: FileTree): string[] {
  const pruned = pruneArguments(mounts.filter(({ isOwnDisk }) => !isOwnDisk).map(({ name }) => path + name));
  // A directory's size and times only reflect its entries.
  const directory = ['-type', 'd', '-printf', 'd:%m:%U:%G %i 0 0 0 /%P\\0'];
  return ['-H', path, ...pruned, ...directory, '-o', '-printf', '%y %i %s %T@ %C@ /%P\\0'];
}

function parseEntry(line: string): BaselineEntry {
  const [type = '', inode = '', size, mtime, ctime] = line.split(' ', 5);
  return {
    name: line.slice(line.indexOf('/')),
    isDirectory: type.startsWith('d'),
    inode,
    size: Number(size),
    mtimeMs: Number(mtime) * 1000,
    ctimeMs: Number(ctime) * 1000,
  };
}
