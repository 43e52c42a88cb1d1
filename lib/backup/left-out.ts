import { dirname } from 'node:path';
import { bytesText } from '../host/storage/directory';
import type { LeftOut } from './format';

/** One text for each medium, image or other place: `PATH: REASON, SIZE`. The files of an image are named by their directory. */
export function leftOutTexts(leftOut: readonly LeftOut[]): string[] {
  const groups = new Map<string, LeftOut[]>();
  for (const one of leftOut) {
    const key = one.reason.startsWith('image ') ? `${dirname(one.path)}: ${one.reason}` : `${one.path}: ${one.reason}`;
    groups.set(key, [...(groups.get(key) ?? []), one]);
  }
  return [...groups].map(([text, group]) =>
    group.some(({ bytes }) => bytes === undefined) ? text : `${text}, ${bytesText(totalBytes(group))}`,
  );
}

/** What `backup` reports. */
export function leftOutLines(leftOut: readonly LeftOut[]): string[] {
  const lines = leftOutTexts(leftOut).map((text) => `left out: ${text}`);
  return lines.length > 1 ? [...lines, `left out: ${bytesText(totalBytes(leftOut))} in total`] : lines;
}

function totalBytes(leftOut: readonly LeftOut[]): number {
  return leftOut.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
}
