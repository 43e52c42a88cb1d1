import { exemptFromMasking } from '../ocf/secrets';

/** Formats node names as a range that xCAT's commands accept, such as cn[001-130],login1. */
export function nodeRange(names: readonly string[]): string {
  const left = new Set(sortedByNumber(names).map(exemptFromMasking));
  const ranges: string[] = [];
  for (const name of left) {
    const [, prefix, first = '', suffix] = /^(.*\D)(\d{1,9})(\D*)$/.exec(name) ?? [];
    const after = (digits: string) => String(Number(digits) + 1).padStart(first.length, '0');
    let last = first;
    while (prefix !== undefined && left.delete(`${prefix}${after(last)}${suffix}`)) last = after(last);
    ranges.push(last === first ? name : `${prefix}[${first}-${last}]${suffix}`);
  }
  return exemptFromMasking(ranges.join(','));
}

/** No site has that many nodes, so a longer range is a typing error. */
const mostNamesInRange = 1_000_000;

/** The names in one item of what nodeRange returns, such as cn[001-130]. Any other text is one name. */
export function expandRange(item: string): string[] {
  const [, prefix, first = '', last, suffix] = /^(.*)\[(\d{1,9})-(\d{1,9})\](\D*)$/.exec(item) ?? [];
  const length = Number(last) - Number(first) + 1;
  if (!(length > 0 && length <= mostNamesInRange)) return [item];
  return Array.from(
    { length },
    (_, at) => `${prefix}${String(Number(first) + at).padStart(first.length, '0')}${suffix}`,
  );
}

/** A terminal may cut a pasted line at 4,095 characters, and a guarded command has its range three times. */
const longestRange = 1250;

/** Like nodeRange, but returns several ranges if one would be too long to paste into a command. */
export function splitNodeRanges(names: readonly string[]): string[] {
  const range = nodeRange(names);
  if (range.length <= longestRange || names.length === 1) return [range];
  const sorted = sortedByNumber(names);
  const half = Math.ceil(names.length / 2);
  return [sorted.slice(0, half), sorted.slice(half)].flatMap(splitNodeRanges);
}

function sortedByNumber(names: readonly string[]): string[] {
  return names.toSorted(new Intl.Collator('en', { numeric: true }).compare);
}
