import { join } from 'node:path';
import { localHomes } from '../../host/accounts';
import { expandGlob, realPath } from '../../host/files/path-lookup';
import { textLines } from '../../host/files/text-file';
import { tryCall } from '../../ocf/failure';
import { globMatcher, loginNamesInHome, loginPaths } from './compared-paths';
import { TrackedFiles } from './tracked-files';

// Finds the files that decide who can log in to this host or become root.

/** How a program is told to read or run another file. */
interface Syntax {
  /** The files that have it. */
  readonly paths: RegExp;
  /** Its group is the other file's path. */
  readonly reference: RegExp;
  readonly includesDirectories?: true;
}

const syntaxes: readonly Syntax[] = [
  { paths: /\/sudoers/, reference: /^\s*[@#]include(?:dir)?\s+"?(\/[^\s"]+)/g, includesDirectories: true },
  { paths: /\/pam\.(d\/|conf)|\/ld\.so\.preload/, reference: /(?<=^[^#]*[\s=:]|^)(\/[^\s:#]+)/g },
  {
    paths: /\/sshd_config/,
    reference: /(?<=^\s*(?:authorized\w+|revokedkeys|forcecommand|include)\b[^#]*[\s="])(\/[^\s"]+)/gi,
  },
  {
    paths: /profile|(ba|[ckz])sh|[.z]log(in|out)|\/sshrc/,
    reference: /(?<=^[^#]*[\s;&|({]|^)(?:\.|source)\s+["']?(\/[^\s"';&|)$]+)(?![^\s"';&|)])/g,
  },
];

const inHome = new RegExp(`^(.+?)/\\.(?:${loginNamesInHome.join('|')})(?:/|$)`);

/** Returns a test for the real paths of those files. Nothing below `skipped` is accessed. Throws system errors. */
export function loginFileMatcher(skipped: readonly string[]): (path: string) => boolean {
  const search = new LoginFileSearch(skipped);
  for (const path of loginPaths.flatMap((pattern) => expandGlob(pattern, skipped))) search.read(path, path);
  const isFound = globMatcher([...search.patterns]);
  let homes: Set<string> | undefined;
  return (path) => {
    const home = inHome.exec(path)?.[1];
    if (home === undefined) return isFound(path);
    homes ??= new Set([...localHomes().values()].flatMap((one) => tryCall(() => realPath(one, '/', skipped)) ?? []));
    return homes.has(home) || isFound(path);
  };
}

/** Adds to `loginPaths` what their links lead to, and what they include. */
class LoginFileSearch {
  readonly patterns = new Set(loginPaths);
  private readonly seen = new Set<string>();
  private readonly files: TrackedFiles;

  constructor(private readonly skipped: readonly string[]) {
    this.files = new TrackedFiles(skipped);
  }

  /** `name` tells the syntax. For an included file, it is the path of the outermost one. */
  read(path: string, name: string): void {
    const links: string[] = [];
    const real = tryCall(() => realPath(path, '/', [...this.skipped, '/dev', '/proc', '/sys'], links));
    if (real === undefined || real === '/') return;
    if (links.length > 0) this.patterns.add(real);
    const syntax = syntaxes.find(({ paths }) => paths.test(name));
    const key = `${syntax?.paths} ${real}`;
    if (this.seen.has(key)) return;
    this.seen.add(key);
    if (this.isDirectory(real))
      for (const child of this.files.names(real)) this.read(join(real, child), join(name, child));
    else if (syntax) this.readReferences(real, name, syntax);
  }

  private readReferences(path: string, name: string, { reference, includesDirectories }: Syntax): void {
    const text = this.files.text(path) ?? '';
    // The paths in a program mean nothing here.
    if (text.includes('\0') || (text.startsWith('#!') && !name.endsWith('sh'))) return;
    for (const [, target = ''] of textLines(text).flatMap((line) => [...line.matchAll(reference)])) {
      // sshd and sudo replace %u or %h with the name of a user or host.
      const pattern = target.replace(/%\w/g, '*').replace(/(?<=.)\/+$/, '');
      const matches = expandGlob(pattern, this.skipped);
      // The argument of a PAM module or a command may be any directory, such as /home.
      if (!includesDirectories && matches.some((match) => this.isDirectory(match))) continue;
      this.patterns.add(pattern);
      for (const match of matches) this.read(match, name);
    }
  }

  private isDirectory(path: string): boolean {
    return this.files.stats(path)?.isDirectory() === true;
  }
}
