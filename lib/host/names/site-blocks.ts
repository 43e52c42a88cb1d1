import { isMarker } from './text-block';

// Configuration management keeps its lines between two comments, and replaces all of them when one changes. Ansible writes
// "# BEGIN ANSIBLE MANAGED BLOCK" and "# END ...", Salt "#-- start managed zone --" and "#-- end ...". A site may choose other texts, such
// as "# gpu nodes BEGIN". An ordinary comment can have these keywords too, so two comments are a pair only if their labels agree.

const opening = ['begin', 'start'];
const closing = ['end', 'stop'];

interface Comment {
  readonly at: number;
  /** Its first word that is no keyword. */
  readonly label: string | undefined;
}

/** Returns the lines that stand in the complete marked blocks of other tools. Blocks may be nested. */
export function linesInSiteBlocks(lines: readonly string[]): string[] {
  const isInside = lines.map(() => false);
  const open: Comment[] = [];
  for (const [at, line] of lines.entries()) {
    if (!line.trimStart().startsWith('#') || isMarker(line)) continue;
    const words: readonly string[] = line.toLowerCase().match(/[a-z\d]+/g) ?? [];
    const has = (keywords: readonly string[]) => words.some((word) => keywords.includes(word));
    const label = words.find((word) => !opening.includes(word) && !closing.includes(word));
    const first = has(closing) ? open.findLast((one) => label === undefined || one.label === label) : undefined;
    if (first) {
      isInside.fill(true, first.at + 1, at);
      open.splice(open.lastIndexOf(first));
    } else if (has(opening)) {
      open.push({ at, label });
    }
  }
  return lines.filter((_line, at) => isInside[at]);
}
