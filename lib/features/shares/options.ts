import { trimSlash } from '../../host/files/paths';
import type { LocalPath } from '../../inspection/facts/local-path';
import { sharePathProblem } from '../../inspection/rules/shareable-paths';
import { toEngine } from '../../xcat/layout';
import { type Feature, valueProblems } from '../feature';

/** The site's own paths on the shared directory (--share). They are a parameter of xcat-shareddata, and have no resources. */
export const sharesFeature: Feature = {
  optionProblems({ directory = '', shares = [], database }) {
    // Without the shared directory, which is required, overlaps cannot be judged.
    const paths = directory === '' ? [] : [...new Set(shares.map(trimSlash))];
    return paths.flatMap((path, at) => {
      const places = { directory, database: toEngine(database), shares: paths.slice(0, at) };
      return valueProblems('share', path, sharePathProblem(path, places));
    });
  },
  notRestored: ({ shares }, { attachments, directory }) =>
    shares
      .filter((path) => !attachments.some((one) => one.path === path))
      .map((path) => `the pair no longer shares ${path}: its saved data goes to ${directory}${path}, unused`),
};

/** Why a path cannot be copied from this node and then covered by the copy. The text follows the path in a message. */
export function localPathProblem({ path, kind, real, remoteType }: LocalPath): string | undefined {
  if (remoteType) return `is on network storage (${remoteType}): mount that on both nodes instead`;
  if (kind === 'absent') return 'does not exist on this node: create it first, with the right owner';
  if (real !== path) return `leads to ${real} through a symbolic link: give that path`;
  return kind === 'other' ? 'is neither a directory nor a regular file' : undefined;
}

/** A file system that the site has mounted may be shared storage of its own, or too large to copy. */
export function mountPointProblem({ path, mounts: [mount] }: LocalPath): string | undefined {
  if (mount === undefined) return undefined;
  const what = mount === path ? 'is a mount point' : `contains the mount point ${mount}`;
  return `${what}: unmount it, or share a directory inside it`;
}
