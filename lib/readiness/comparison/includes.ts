import { dirname, join } from 'node:path';
import { expandGlob } from '../../host/files/path-lookup';
import { isBelow } from '../../host/files/paths';
import { textLines } from '../../host/files/text-file';
import { isHostSpecific, isLoadedByService, loadedConfigPatterns } from './compared-paths';
import type { TrackedFiles } from './tracked-files';

/** The directives with which Apache, chronyd, rsyslog, sshd and MariaDB read further configuration, certificates and accounts. */
const directive =
  /^\s*(?:!?include(?:optional|dir)?\s+|\$includeconfig\s+|include\s*\(\s*file\s*=\s*|(?:(?:conf|source)dir|ssl(?:ca)?certificate\w*file|auth(?:user|group)file|trustedusercakeys)\s+)(?:"([^"$]+)"|([^\s"$]+)(?!\S))/i;

/** What chronyd and MariaDB read of a directory. */
const filesOfDirectory: Readonly<Record<string, string>> = {
  confdir: '*.conf',
  sourcedir: '*.sources',
  includedir: '*.cnf',
};

/**
 * The database's configuration, and the further files that it and the services' configuration read, with wildcards. Nothing below `skipped`
 * is accessed. Never throws.
 */
export function includedFiles(
  inputs: TrackedFiles,
  ofDatabase: readonly string[],
  skipped: readonly string[],
): string[] {
  const found = new Set(ofDatabase);
  const seen = new Set<string>();
  /** `root` is where relative names begin, such as /etc/httpd. */
  const read = (path: string, root: string): void => {
    const stats = isHostSpecific(path) || !inputs.watch(path) ? undefined : inputs.stats(path);
    if (!stats || seen.has(`${stats.dev} ${stats.ino}`)) return;
    seen.add(`${stats.dev} ${stats.ino}`);
    if (stats.isDirectory()) for (const name of inputs.names(path)) read(join(path, name), root);
    for (const pattern of includedPatterns(inputs.text(path) ?? '', root).filter(needsComparing)) {
      found.add(pattern);
      readAll(pattern, root);
    }
  };
  const readAll = (pattern: string, root: string): void => {
    if (/[*?[]/.test(pattern)) inputs.watch(dirname(pattern.replace(/[*?[].*/, 'x')));
    for (const path of expandGlob(pattern, skipped)) read(path, root);
  };
  for (const pattern of [...loadedConfigPatterns, ...ofDatabase])
    readAll(pattern, /^\/etc(\/[^/]+(?=\/))?/.exec(pattern)?.[0] ?? '/');
  return [...found].sort();
}

/** What the directives of one file name, as absolute paths with wildcards. */
function includedPatterns(text: string, root: string): string[] {
  return textLines(text).flatMap((line) => {
    const [, quoted, name = quoted] = directive.exec(line) ?? [];
    if (!name) return [];
    const keyword = /\w+/.exec(line)?.[0] ?? '';
    return join(name.startsWith('/') ? '/' : root, name, filesOfDirectory[keyword] ?? '');
  });
}

/** False for what is compared anyway, belongs to one host, or is generated at each boot. */
function needsComparing(pattern: string): boolean {
  return !isLoadedByService(pattern) && !isHostSpecific(pattern) && !isBelow(pattern, ['/run', '/var/run']);
}
