import { errorLine } from '../programs/error-line';
import { failureCause, run } from '../programs/run';
import { lacksAttributes, mountOf, readMounts } from '../storage/mounts';
import { literalPattern, pseudoPathsIn } from '../storage/submounts';

// Archives of GNU tar, and their checksums.

/** A large archive takes the time it takes; the administrator can stop it. */
export const archiveMs = 7 * 24 * 3600_000;

/** Trees to put into an archive. Its members are named by their paths below `top`. */
export interface Trees {
  readonly top: string;
  /** Each with a leading slash, as are the patterns. */
  readonly paths: readonly string[];
  /** Wildcard patterns of what is left out. */
  readonly excluded?: readonly string[];
}

/** As for a copy: ACLs and extended attributes where the file system has them, but no SELinux labels. */
function attributeFlags(place: string): string[] {
  if (lacksAttributes(mountOf(readMounts(), place)?.type)) return [];
  return ['--acls', '--xattrs', '--xattrs-include=*', '--xattrs-exclude=security.selinux'];
}

function excluding(patterns: readonly string[]): string[] {
  return ['--anchored', '--no-wildcards-match-slash', ...patterns.map((pattern) => `--exclude=.${pattern}`)];
}

/** tar's exit code when files have changed or vanished while it read them. */
const filesChanged = 1;

/** Writes an archive, without the content of pseudo file systems. Returns tar's message if files changed meanwhile. @throws Error. */
export async function pack(file: string, trees: Trees, stop: AbortSignal): Promise<string | undefined> {
  const { top, paths, excluded = [] } = trees;
  const mounts = readMounts();
  const pseudo = paths.flatMap((path) =>
    pseudoPathsIn(top + path, mounts).map((below) => `${literalPattern(path + below)}/*`),
  );
  const args = [
    ...[
      '--create',
      `--file=${file}`,
      '--format=posix',
      '--sparse',
      '--warning=no-file-ignored',
      ...attributeFlags(top),
    ],
    ...excluding([...excluded, ...pseudo]),
    ...[`--directory=${top}`, ...paths.map((path) => `.${path}`)],
  ];
  const result = await run('tar', args, { timeoutMs: archiveMs, stop });
  if (result.code === 0) return undefined;
  if (result.code === filesChanged) return errorLine(result.stderr);
  throw new Error(`cannot write ${file}: ${failureCause(result)}`);
}

/** Extracts an archive. The files of node images keep their numeric `owners`; a daemon's go to its account on this host. @throws Error. */
export async function unpack(
  file: string,
  top: string,
  owners: 'numbers' | 'names',
  stop: AbortSignal,
  excluded: readonly string[] = [],
): Promise<void> {
  const flags = [...attributeFlags(top), ...(owners === 'numbers' ? ['--numeric-owner'] : [])];
  const args = [
    '--extract',
    `--file=${file}`,
    '--same-permissions',
    ...flags,
    ...excluding(excluded),
    `--directory=${top}`,
  ];
  const result = await run('tar', args, { timeoutMs: archiveMs, stop });
  if (result.code !== 0) throw new Error(`cannot extract ${file}: ${failureCause(result)}`);
}

/** The SHA-256 of a file, in hexadecimal. @throws Error. */
export async function sha256(file: string, stop: AbortSignal): Promise<string> {
  const result = await run('sha256sum', [], { inputFile: file, timeoutMs: archiveMs, stop });
  if (result.code !== 0) throw new Error(`cannot read ${file}: ${failureCause(result)}`);
  return result.stdout.slice(0, 64);
}
