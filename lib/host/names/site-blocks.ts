import { isMarker } from './text-block';

// Configuration management keeps its lines between two comments, and replaces all of them when one changes. Ansible writes
// "# BEGIN ANSIBLE MANAGED BLOCK" and "# END ...", Salt "#-- start managed zone --" and "#-- end ...". A site may choose other texts.

const opening = /(?<![a-z])(begin|start)(?![a-z])/i;
const closing = /(?<![a-z])(end|stop)(?![a-z])/i;

/** Returns the lines that stand in the complete marked blocks of other tools. */
export function linesInSiteBlocks(lines: readonly string[]): string[] {
  const blocks: (readonly string[])[] = [];
  let first: number | undefined;
  for (const [at, line] of lines.entries()) {
    if (!line.trimStart().startsWith('#') || isMarker(line)) continue;
    if (first !== undefined && closing.test(line)) {
      blocks.push(lines.slice(first, at));
      first = undefined;
    } else if (opening.test(line)) {
      first = at + 1;
    }
  }
  return blocks.flat();
}
