import { existsSync } from 'node:fs';
import { join, normalize } from 'node:path';
import { isBelow } from '../../host/files/paths';
import { failureCause, run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { matchReader, scriptPlaces } from '../references/boot-files';
import type { SiteDirectories } from './table-files';

/** Each match ends with the name of a kernel, an initrd or a root image. */
const loading = String.raw`^\s*(kernel|linux(efi|16)?|initrd(efi|16)?|imgfetch(\s+-n\s+\S+)?)\s+\K\S+|\b(initrd|imgurl|image)=\K[^\s"]*/[^\s"]+`;

/** A file that boot files load, with the alphabetically first boot file that names it and the number of references. */
export interface BootTarget {
  readonly path: string;
  readonly namedBy: string;
  readonly count: number;
}

/** Returns the files that the boot files load from the management node. @throws Error. */
export async function bootTargets(directories: SiteDirectories, deadline: Deadline): Promise<BootTarget[]> {
  const places = scriptPlaces.map((place) => join(directories.tftp, place)).filter((place) => existsSync(place));
  if (places.length === 0) return [];
  const targets = new Map<string, BootTarget>();
  const onOutput = matchReader((file, name) => {
    const path = servedPath(name, directories);
    if (path === undefined) return;
    const { namedBy = file, count = 0 } = targets.get(path) ?? {};
    targets.set(path, { path, namedBy: file < namedBy ? file : namedBy, count: count + 1 });
  });
  const flags = ['--recursive', '--with-filename', '--null', '-I', '--only-matching', '--ignore-case', '--perl-regexp'];
  // nodeset removes and recreates files at any time.
  const args = [...flags, '--no-messages', '-e', loading, '--', ...places];
  const result = await run('grep', args, { deadline, timeoutMs: deadline.remaining(), onOutput });
  if (result.code === undefined || result.stderr !== '')
    throw new Error(`cannot search the boot files: ${failureCause({ ...result, stdout: '' })}`);
  return [...targets.values()];
}

/**
 * Maps a name in a boot file to a local path. Returns undefined for a file that xCAT does not serve, a boot loader module, or a name with a
 * variable.
 */
function servedPath(name: string, { install, tftp }: SiteDirectories): string | undefined {
  const [, server, rest = ''] = /^(\w+:\/\/[^/]*)?(.*)$/s.exec(name) ?? [];
  if (/^-|[$(,?]|\.c32$/.test(rest)) return undefined;
  const path = normalize(`/${rest}`);
  if (isBelow(path, [install, tftp])) return path;
  if (isBelow(path, ['/tftpboot'])) return join(tftp, path.slice('/tftpboot'.length));
  if (isBelow(path, ['/install'])) return join(install, path.slice('/install'.length));
  return server === undefined ? join(tftp, path) : undefined;
}
