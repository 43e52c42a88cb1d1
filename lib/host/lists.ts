/** Each item once, in an order that lets two lists be compared. */
export function sortedUnique<T extends string | number>(items: Iterable<T>): T[] {
  return [...new Set(items)].sort();
}
