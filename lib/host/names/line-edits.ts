// Takes lines out of a user's file and puts them back, in time that is linear in their number.

/** Strips a trailing CR, so that lines compare equal after an editor has changed the line ends. */
export function withoutCr(line: string): string {
  return line.endsWith('\r') ? line.slice(0, -1) : line;
}

/** Tells whether a line is among these, whatever its line end. */
export function lineMatcher(lines: readonly string[]): (line: string) => boolean {
  const set = new Set(lines.map(withoutCr));
  return (line) => set.has(withoutCr(line));
}

export function removeLines(text: string, lines: readonly string[]): string {
  if (lines.length === 0) return text;
  const goes = lineMatcher(lines);
  return text
    .split('\n')
    .filter((line) => !goes(line))
    .join('\n');
}

export function appendLines(text: string, lines: readonly string[]): string {
  if (lines.length === 0) return text;
  return `${text}${text === '' || text.endsWith('\n') ? '' : '\n'}${lines.join('\n')}\n`;
}

/** Reinserts each line of `before` that is missing from the text and passes `comesBack`, after the line that used to precede it. */
export function reinsertLines(text: string, before: readonly string[], comesBack: (line: string) => boolean): string {
  const withoutEnd = (all: readonly string[]) => (all.at(-1) === '' ? all.slice(0, -1) : all);
  const lines = withoutEnd(text.split('\n'));
  /** The positions of each line, in descending order. */
  const places = new Map<string, number[]>();
  for (let at = lines.length - 1; at >= 0; at--) {
    const line = withoutCr(lines[at] ?? '');
    if (!places.get(line)?.push(at)) places.set(line, [at]);
  }
  const pieces: (readonly string[])[] = [];
  let next = 0;
  for (const line of withoutEnd(before)) {
    const at = places.get(withoutCr(line))?.pop();
    if (at === undefined && comesBack(line)) pieces.push([line]);
    if (at === undefined || at < next) continue;
    pieces.push(lines.slice(next, at + 1));
    next = at + 1;
  }
  const result = pieces.flat().concat(lines.slice(next));
  // makehosts ends the file with a newline, whether it had one or not.
  const hasEnd = (text === '' || text.endsWith('\n')) && (before.at(-1) === '' || next < lines.length);
  return result.length > 0 && hasEnd ? `${result.join('\n')}\n` : result.join('\n');
}
