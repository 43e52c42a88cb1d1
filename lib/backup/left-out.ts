import { dirname } from 'node:path';
import { bytesText } from '../host/storage/directory';
import { groupedBy } from '../xcat/references/change';
import type { LeftOut } from './format';

/** Returns `PATH: REASON, SIZE` for each item that was left out. The files of an image are grouped under their directory. */
export function leftOutTexts(leftOut: readonly LeftOut[]): string[] {
  const groups = groupedBy(
    leftOut,
    ({ path, reason }) => `${reason.startsWith('image ') ? dirname(path) : path}: ${reason}`,
  );
  return [...groups].map(([text, group]) =>
    group.some(({ bytes }) => bytes === undefined) ? text : `${text}, ${bytesText(totalBytes(group))}`,
  );
}

/** Returns the lines that `backup` prints about what it left out. */
export function leftOutLines(leftOut: readonly LeftOut[]): string[] {
  const lines = leftOutTexts(leftOut).map((text) => `left out: ${text}`);
  return lines.length > 1 ? [...lines, `left out: ${bytesText(totalBytes(leftOut))} in total`] : lines;
}

function totalBytes(leftOut: readonly LeftOut[]): number {
  return leftOut.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
}
