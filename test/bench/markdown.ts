/** A Markdown table. `alignment` has a letter for each column: l for left, r for right. */
export function markdownTable(
  alignment: string,
  head: readonly string[],
  rows: readonly (readonly unknown[])[],
): string {
  const rule = [...alignment].map((side) => (side === 'r' ? '---:' : '---'));
  return [head, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
