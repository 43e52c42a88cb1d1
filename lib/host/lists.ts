/** Each word once, in an order that lets two lists be compared. */
export function sortedUnique(words: Iterable<string>): string[] {
  return [...new Set(words)].sort();
}
