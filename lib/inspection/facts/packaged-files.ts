import { isBelow } from '../../host/files/paths';
import { debFiles, type PackagedFile, rpmFiles } from '../../host/packages';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { thisDistribution } from '../../xcat/distribution';
import { bootFileDirs } from '../../xcat/layout';
import { NotApplicable } from '../fact';

/** xCAT's own packages, and those of its boot loaders, such as grub2-xcat and xnba-undi. */
const xcatPackages = /xcat|^xnba/i;
const limitMs = 20_000;

/**
 * How the shared files compare with the xCAT packages of this node. An upgrade on the passive node writes to its local directories, so the
 * shared files stay as they were. A file that was edited after its package was built is the site's own. For the active node.
 * @throws Failure `storage-*`, or as runOk.
 */
export async function packagedFileFacts(directory: string, deadline: Deadline, family = thisDistribution().family) {
  const files = await xcatPackageFiles(deadline, family);
  if (files.length === 0) throw new NotApplicable(`no xCAT package has files in ${bootFileDirs.join(' or ')}`);

  /** The first word of the line that a program prints for each file, by path. It prints none for a missing file. */
  const ask = async (command: readonly string[], about: readonly PackagedFile[]): Promise<[string, string][]> => {
    if (about.length === 0) return [];
    const words = [...command, '--', ...about.map(({ path }) => path)];
    const { stdout } = await sharedStorage(directory, deadline, limitMs).run(words);
    return [...stdout.matchAll(/^(\w+) +(\/.*)$/gm)].map(([, word = '', path = '']) => [path, word]);
  };
  const modified = new Map(await ask(['/usr/bin/stat', '--dereference', '--format=%Y %n'], files));
  const older = files.filter(({ path, built }) => Number(modified.get(path)) < built);
  const withDigest = (length: number) => older.filter(({ digest }) => digest.length === length);
  const digests = new Map([
    ...(await ask(['/usr/bin/md5sum'], withDigest(32))),
    ...(await ask(['/usr/bin/sha256sum'], withDigest(64))),
  ]);
  const stale = older.filter(({ path, digest }) => digests.get(path) !== digest);
  const added = files.filter((file) => !modified.has(file.path) && stale.some((one) => one.package === file.package));
  // Outdated: files that differ from their package and are older than it, and files that such a package has added.
  return { family, total: files.length, outdated: [...stale, ...added] };
}

/** The files that this node's xCAT packages have in /install and /tftpboot. @throws Failure as runOk; system errors. */
export async function xcatPackageFiles(
  deadline: Deadline,
  family = thisDistribution().family,
): Promise<PackagedFile[]> {
  const all = [...debFiles(xcatPackages), ...(family === 'debian' ? [] : await rpmFiles(xcatPackages, deadline))];
  return all.filter(({ path }) => isBelow(path, bootFileDirs));
}
