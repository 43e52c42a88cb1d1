import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { archiveMs, unpack } from '../../host/files/archive';
import { isBelow } from '../../host/files/paths';
import { failureText, run, runOk } from '../../host/programs/run';
import { Deadline } from '../../ocf/deadline';
import { parseTable, siteOf } from '../../xcat/client';
import { roleStateIn } from '../../xcat/rolestate/rolestate';
import { readSavedSite } from '../../xcat/rolestate/saved-site';
import { bootPlacesOf } from '../backup/contents';
import type { Running } from '../step';
import type { Restore } from './source';

/** nodeset writes the node's state as a comment. */
const installState = '^#install ';

/**
 * Updates the boot files in `copied` paths, which come from this node's own disk and may be years old. One that tells a node to install
 * itself would erase that node at its next boot, so those are removed. Then the backup's are put over the rest. @throws Error.
 */
export async function renewBootFiles(
  { path, backup, kept }: Restore,
  directory: string,
  copied: readonly string[],
  { stop, warn }: Pick<Running, 'stop' | 'warn'>,
): Promise<void> {
  const site = backup
    ? await readSavedSite(roleStateIn(directory, Deadline.in(60_000)))
    : siteOf(parseTable(readFileSync(join(path, 'site.csv'), 'utf8')));
  const { tftpDirectory = '/tftpboot' } = site;
  const served = bootPlacesOf(site, copied).filter((place) => isBelow(place, [tftpDirectory]));
  await removeInstallFiles(served.map((place) => directory + place));
  if (backup?.files.includes('boot.tar')) await unpack(join(path, 'boot.tar'), directory, 'numbers', stop, kept);
  const warning = await reinstallWarning(directory + tftpDirectory);
  if (warning) warn(warning);
}

/** A node that was set to install when the backup was made has probably been installed since. @throws Error. */
export async function reinstallWarning(tftpDirectory: string): Promise<string | undefined> {
  if (!existsSync(tftpDirectory)) return undefined;
  const files = (await filesMatching([installState], [tftpDirectory])).split('\0').filter(Boolean).sort();
  if (files.length === 0) return undefined;
  const names = files.slice(0, 3).map((file) => relative(tftpDirectory, file));
  const more = files.length > names.length ? ` and ${files.length - names.length} more` : '';
  return `nodes are set to install, which erases them at their next network boot (${names.join(', ')}${more}): see nodels all chain.currstate, and run nodeset NODES boot for those that are installed by now`;
}

/** nodeset's scripts for UEFI lack the state, but name the installer's file in /install/autoinst. */
async function removeInstallFiles(places: readonly string[]): Promise<void> {
  if (places.length === 0) return;
  const input = await filesMatching([installState, '/autoinst/'], places);
  await runOk('xargs', ['--null', 'rm', '-f', '--'], { input, timeoutMs: archiveMs });
}

/** The names of the text files that match a pattern, each followed by a NUL. */
async function filesMatching(patterns: readonly string[], places: readonly string[]): Promise<string> {
  const search = ['--recursive', '--files-with-matches', '--null', '-I', ...patterns.flatMap((one) => ['-e', one])];
  const found = await run('grep', [...search, '--', ...places], { timeoutMs: archiveMs });
  if (found.code !== 0 && found.code !== 1) throw new Error(failureText({ ...found, command: 'grep', stdout: '' }));
  return found.stdout;
}
