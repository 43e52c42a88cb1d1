import { existsSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { archiveMs, unpack } from '../../host/files/archive';
import { isBelow } from '../../host/files/paths';
import { readSmallFile } from '../../host/files/text-file';
import { type CommandResult, failureText, run } from '../../host/programs/run';
import { Deadline } from '../../ocf/deadline';
import { roleStateIn } from '../../role-state/role-state';
import { readSavedSite } from '../../role-state/saved-site';
import type { StepIo } from '../../steps/step';
import { parseTable, siteOf } from '../../xcat/client';
import { bootFilePaths } from '../../xcat/references/boot-files';
import type { Restore } from './source';

/** nodeset writes the node's state as a comment. */
const installState = '^#install ';

/** The restored data set. */
interface Target {
  readonly directory: string;
  /** The paths that come from this node's own disk, and may be years old. */
  readonly copied: readonly string[];
  /** The xCAT version on this node. */
  readonly xcatVersion: string;
}

/**
 * Extracts the backup's files into the copied paths. Old boot files that tell a node to install are removed first, because they would erase
 * it at its next boot. So is everything that the site had deleted by the time of the backup. @throws Error.
 */
export async function renewBootFiles(
  { path, backup, kept }: Restore,
  { directory, copied, xcatVersion }: Target,
  { stop, warn }: Pick<StepIo, 'stop' | 'warn'>,
): Promise<void> {
  const { tftpDirectory = '/tftpboot', installDirectory = '/install' } = backup
    ? await readSavedSite(roleStateIn(directory, Deadline.in(60_000)))
    : siteOf(parseTable(readSmallFile(join(path, 'site.csv')).bytes.toString()));
  const { trees = [], leftOut = [] } = backup?.siteFiles ?? {};
  const spared = [
    ...leftOut.filter(({ isReproducible }) => isReproducible).map((one) => one.path),
    // Another release of xCAT has files there that the backup lacks.
    ...(backup?.versions.xcatVersion === xcatVersion ? [] : [tftpDirectory, `${installDirectory}/postscripts`]),
  ].map((one) => directory + one);
  await remove(
    trees.filter((tree) => copied.includes(tree)).flatMap((tree) => entriesExcept(directory + tree, spared)),
  );
  if (isBelow(tftpDirectory, copied) && existsSync(directory + tftpDirectory)) {
    const places = bootFilePaths({ site: [{ key: 'tftpdir', value: directory + tftpDirectory }] }, [
      directory + tftpDirectory,
    ]);
    // nodeset's scripts for UEFI lack the state, but name the installer's file in /install/autoinst.
    await remove(await filesMatching([installState, '/autoinst/'], places));
  }
  if (backup?.files.includes('boot.tar')) await unpack(join(path, 'boot.tar'), directory, 'numbers', stop, kept);
  const warning = await reinstallWarning(directory + tftpDirectory);
  if (warning) warn(warning);
}

/** Lists the entries in a directory, except the `spared` paths and their parents. */
function entriesExcept(directory: string, spared: readonly string[]): string[] {
  if (spared.includes(directory)) return [];
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory() && spared.some((one) => isBelow(one, [path]))) return entriesExcept(path, spared);
    return spared.includes(path) ? [] : [path];
  });
}

/** Returns a warning if boot files tell nodes to install: those nodes have probably been installed since the backup. @throws Error. */
export async function reinstallWarning(tftpDirectory: string): Promise<string | undefined> {
  if (!existsSync(tftpDirectory)) return undefined;
  const files = (await filesMatching([installState], [tftpDirectory])).sort();
  if (files.length === 0) return undefined;
  const names = files.slice(0, 3).map((file) => relative(tftpDirectory, file));
  const more = files.length > names.length ? ` and ${files.length - names.length} more` : '';
  return `nodes are set to install, which erases them at their next network boot (${names.join(', ')}${more}): see nodels all chain.currstate, and run nodeset NODES boot for those that are installed by now`;
}

/** Runs a command on `paths` through xargs, because a site with petitboot has too many for one command line. */
function runWithXargs(words: readonly string[], paths: readonly string[]): Promise<CommandResult> {
  const input = paths.map((path) => `${path}\0`).join('');
  return run('xargs', ['--null', '--no-run-if-empty', ...words, '--'], { input, timeoutMs: archiveMs });
}

async function remove(paths: readonly string[]): Promise<void> {
  const result = await runWithXargs(['rm', '-rf', '--one-file-system'], paths);
  if (result.code !== 0) throw new Error(failureText(result));
}

/** xargs's exit code when a grep has found nothing, or has failed. */
const someFailed = 123;

/** The text files that match a pattern. */
async function filesMatching(patterns: readonly string[], places: readonly string[]): Promise<string[]> {
  const search = ['--recursive', '--files-with-matches', '--null', '-I', ...patterns.flatMap((one) => ['-e', one])];
  const found = await runWithXargs(['grep', ...search], places);
  if (found.code !== 0 && (found.code !== someFailed || found.stderr !== ''))
    throw new Error(failureText({ ...found, command: 'grep', stdout: '' }));
  return found.stdout.split('\0').filter(Boolean);
}
