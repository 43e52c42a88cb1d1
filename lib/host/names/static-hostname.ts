import { lineWords, readTextFile, textLines } from '../files/text-file';

export const hostnameFile = '/etc/hostname';

/** This node's own name by /etc/hostname, which may have comments (hostname(5)). Throws system errors other than a missing file. */
export function staticHostname(): string | undefined {
  return textLines(readTextFile(hostnameFile) ?? '').flatMap(lineWords)[0];
}
