import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { archiveMs, unpack } from '../../host/files/archive';
import { isBelow } from '../../host/files/paths';
import { failureText, run, runOk } from '../../host/programs/run';
import { Deadline } from '../../ocf/deadline';
import { parseTable, siteOf } from '../../xcat/client';
import { roleStateIn } from '../../xcat/rolestate/rolestate';
import { readSavedSite } from '../../xcat/rolestate/saved-site';
import { bootPlacesOf } from '../backup/contents';
import type { Restore } from './source';

/**
 * Updates the boot files in `copied` paths, which come from this node's own disk and may be years old. One that tells a node to install
 * itself would erase that node at its next boot, so those are removed. Then the backup's are put over the rest. @throws Error.
 */
export async function renewBootFiles(
  { path, backup, kept }: Restore,
  directory: string,
  copied: readonly string[],
  stop: AbortSignal,
): Promise<void> {
  const site = backup
    ? await readSavedSite(roleStateIn(directory, Deadline.in(60_000)))
    : siteOf(parseTable(readFileSync(join(path, 'site.csv'), 'utf8')));
  const served = bootPlacesOf(site, copied).filter((place) => isBelow(place, [site.tftpDirectory ?? '/tftpboot']));
  await removeInstallFiles(served.map((place) => directory + place));
  if (backup?.files.includes('boot.tar')) await unpack(join(path, 'boot.tar'), directory, 'numbers', stop, kept);
}

/** nodeset writes the node's state as a comment. Its scripts for UEFI lack that, but name the installer's file in /install/autoinst. */
async function removeInstallFiles(places: readonly string[]): Promise<void> {
  if (places.length === 0) return;
  const search = ['--recursive', '--files-with-matches', '--null', '-I', '-e', '^#install ', '-e', '/autoinst/'];
  const found = await run('grep', [...search, '--', ...places], { timeoutMs: archiveMs });
  if (found.code !== 0 && found.code !== 1) throw new Error(failureText({ ...found, command: 'grep', stdout: '' }));
  await runOk('xargs', ['--null', 'rm', '-f', '--'], { input: found.stdout, timeoutMs: archiveMs });
}
