/** What the package installs: paths below /usr. npm packs no symbolic links, so they are listed with their targets. */
export interface Contents {
  readonly files: readonly string[];
  readonly links: Readonly<Record<string, string>>;
}

/** The executable that all agents and commands link to. */
export const programPath = 'lib/xcatha/xcatha';

/** The list of contents: in the package, and on a node where `xcatha-install` has put them in place. */
export const contentsPath = 'lib/xcatha/contents.json';

export function pathsOf({ files, links }: Contents): string[] {
  return [...files, ...Object.keys(links)];
}
