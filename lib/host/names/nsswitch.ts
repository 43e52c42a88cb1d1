import { lineWords } from '../files/text-file';

/** The line of nsswitch.conf for host names, as glibc finds it: in lower case, indented or not, with or without the colon. */
export const hostsLine = /^[ \t]*hosts(?=[\s:]|$)/;

/**
 * Whether host names are looked up in files before DNS, or DNS is not asked at all. If there are several lines, all must say so: which
 * one counts depends on the version of glibc.
 */
export function filesComeFirst(text: string): boolean {
  const lines = text.split('\n').filter((line) => hostsLine.test(line));
  return lines.length > 0 && lines.every((line) => firstSource(line) === 'files');
}

function firstSource(line: string): string | undefined {
  return lineWords(line.replace(/:|\[.*?\]/g, ' ')).find((word) => ['files', 'dns', 'resolve'].includes(word));
}
