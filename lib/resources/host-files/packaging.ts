import { statSync } from 'node:fs';
import { changeStamp } from '../../host/files/fingerprint';
import { readLocalBytes } from '../../host/files/local-file';
import { isBelow, linkTarget } from '../../host/files/paths';
import { holdsPackageLock, packageDatabases, packagedDigests } from '../../host/packages';
import { allProcesses } from '../../host/programs/processes';
import { loadState, runRecords, storeState } from '../../host/run-state';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { versionFile, xcatRoot } from '../../xcat/layout';
import { digestOf, type LocalFiles } from './file-state';
import type { Packaging } from './rule';

/** The package manager's answer, which takes seconds. */
interface Answer {
  readonly stamps: string;
  /** The paths outside `alwaysAsked` that it covers. */
  readonly asked: readonly string[];
  readonly digests: Readonly<Record<string, string>>;
}

const alwaysAsked = [xcatRoot, '/etc'];

/** Returns a function that tells what the package manager says of one of these paths. @throws Failure as runOk. */
export async function packagingOf(
  paths: readonly string[],
  files: LocalFiles,
  deadline: Deadline,
): Promise<(path: string) => Packaging> {
  if (paths.length === 0) return () => ({});
  const { digests } = await askPackageManager(paths, deadline);
  const xcatRelease = digestOf(readLocalBytes(versionFile) ?? '').slice(0, 8);
  // Without packages, nothing tells xCAT's files from the site's.
  const isXcatPackaged = versionFile in digests;
  return (path) => {
    const [digest] = packagedNames(path).flatMap((name) => digests[name] ?? []);
    const packaged = digest?.slice(0, 8);
    const isOfXcat = isBelow(path, [xcatRoot]) && (digest !== undefined || !isXcatPackaged);
    // A file without a digest is one that the site makes, such as rpm's %ghost munge.key. A link may have been changed.
    const kind = files.state(path)?.kind;
    const isUnedited = digest
      ? files.hasDigest(path, digest)
      : digest === '' && (kind === 'directory' || (kind === 'link' && isOfXcat));
    return {
      packaged,
      isUnedited: isUnedited || undefined,
      release: isOfXcat ? `${xcatRelease}${packaged ?? ''}` : undefined,
    };
  };
}

/** A package may list /usr/bin/ls as /bin/ls, where /bin is a link. */
function packagedNames(path: string): string[] {
  const top = /^\/usr(\/(?:s?bin|lib\w*))\//.exec(path)?.[1];
  return top !== undefined && linkTarget(top) !== undefined ? [path, path.slice('/usr'.length)] : [path];
}

/** The paths that packages have in /opt/xcat. @throws Failure as runOk. */
export async function packagedInXcat(deadline: Deadline): Promise<Set<string>> {
  const { digests } = await askPackageManager([], deadline);
  return new Set(Object.keys(digests).filter((path) => isBelow(path, [xcatRoot])));
}

async function askPackageManager(paths: readonly string[], deadline: Deadline): Promise<Answer> {
  const stamps = packageDatabases.map((path) => tryCall(() => changeStamp(statSync(path)))).join();
  const asked = paths.filter((path) => !isBelow(path, alwaysAsked));
  const cached = loadState(runRecords.hostFilePackages) as Answer | undefined;
  const covered = new Set(cached?.asked);
  if (cached?.stamps === stamps && asked.every((path) => covered.has(path))) return cached;
  const wanted = new Set(asked.flatMap(packagedNames));
  const digests = await packagedDigests((path) => wanted.has(path) || isBelow(path, alwaysAsked), deadline);
  const answer = { stamps, asked, digests };
  tryCall(() => storeState(runRecords.hostFilePackages, answer));
  return answer;
}

/** During an upgrade of xCAT, its new files look like edits of the former ones. */
export function isInstallingPackages(): boolean {
  return allProcesses().some(holdsPackageLock);
}
