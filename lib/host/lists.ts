/** Each item once, in an order that lets two lists be compared. */
export function sortedUnique<T extends string | number>(items: Iterable<T>): T[] {
  return [...new Set(items)].sort();
}

/** The first items of a list that may be long, separated by commas, and the number of the others. */
export function firstFew(items: readonly string[], most: number): string {
  const more = items.length > most ? ` and ${items.length - most} more` : '';
  return `${items.slice(0, most).join(', ')}${more}`;
}
