import { listPaths } from '../files/local-file';
import { readTextFile, textLines } from '../files/text-file';

/** A value of nfs.conf(5); undefined where it is not set. Throws system errors. */
export function nfsSetting(section: string, key: string): string | undefined {
  const files = ['/etc/nfs.conf', ...listPaths('/etc/nfs.conf.d', /\.conf$/)];
  let current: string | undefined;
  let found: string | undefined;
  for (const line of files.flatMap((file) => textLines(readTextFile(file) ?? ''))) {
    current = /^\s*\[\s*([\w-]+)\s*\]/.exec(line)?.[1]?.toLowerCase() ?? current;
    const [, name, value] = /^\s*([\w-]+)\s*=\s*["']?([^\s"'#;]+)/.exec(line) ?? [];
    if (current === section && name?.toLowerCase() === key) found = value;
  }
  return found;
}
