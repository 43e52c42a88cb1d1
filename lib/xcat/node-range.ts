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

/** Splits a list at its commas and line ends, except within brackets. Blanks stay, because the name of a group may have one. */
export function rangeItems(list: string): string[] {
  const items = list.match(/(\[[^[\]]*\]|[^,\r\n])+/g) ?? [];
  return items.flatMap((item) => item.trim() || []);
}

/**
 * The names in an item that has xCAT's plain forms: cn01-cn10, r[1-2]n[01,03-05] or a name, or several of them with blanks between.
 * A name that `isDefined` is taken as it is. Undefined for any other form, and for a range that counts down or is too long.
 */
export function expandRange(item: string, isDefined: (name: string) => boolean): string[] | undefined {
  if (isDefined(item)) return [item];
  const words = item.match(/(\[[^[\]]*\]|\S)+/g) ?? [];
  if (words.length > 1) return expandEach(words, (word) => expandRange(word, isDefined));
  const names = item.includes('[') ? expandBrackets(item) : expandEnds(item);
  return names?.every((name) => isDefined(name) || isPlainName(name)) ? names : undefined;
}

/** Not an operator or a pattern, nor a bare number, to which xCAT would add a prefix. */
function isPlainName(name: string): boolean {
  return /^[\p{L}\p{N}_.-]+$/u.test(name) && !/^-|-$|^\d+$/.test(name);
}

/** As in xCAT, a range in the last brackets runs between whole names: cn[1-2]0 is cn10-cn20. */
function expandBrackets(item: string): string[] | undefined {
  const [, before, list, after = ''] = /^([^[]*)\[([^[\]]+)\](.*)$/.exec(item) ?? [];
  if (list === undefined) return undefined;
  const hasMore = after.includes('[');
  const names = expandEach(list.split(','), (element) => {
    const [, first, last = first] = /^\s*(\d+)(?:[-:](\d+))?\s*$/.exec(element) ?? [];
    const nameOf = (digits: string | undefined): string => `${before}${digits}${hasMore ? '' : after}`;
    return first === undefined ? undefined : namesBetween(nameOf(first), nameOf(last));
  });
  return names && hasMore ? expandEach(names, (name) => expandBrackets(name + after)) : names;
}

/** Names may have hyphens, so the one in the middle separates the ends. If those differ in more than numbers, the item is one name. */
function expandEnds(item: string): string[] | undefined {
  const parts = item.split(item.includes(':') ? ':' : '-');
  const first = parts.slice(0, parts.length / 2).join('-');
  const last = parts.slice(parts.length / 2).join('-');
  const shapeOf = (name: string): string => name.replace(/\d+/g, '0');
  return /\d/.test(first) && shapeOf(first) === shapeOf(last) ? namesBetween(first, last) : [item];
}

/** The ends must differ in one number only. The first one gives it its width. */
function namesBetween(first: string, last: string): string[] | undefined {
  if (first === last) return [first];
  const firstParts = first.split(/(\d+)/);
  const lastParts = last.split(/(\d+)/);
  const position = firstParts.findIndex((part, at) => part !== lastParts[at]);
  const start = firstParts[position] ?? '';
  const end = lastParts[position] ?? '';
  if (firstParts.with(position, end).join('') !== last || !Number.isSafeInteger(Number(end))) return undefined;
  const length = Number(end) - Number(start) + 1;
  if (length < 1 || length > mostNamesInRange) return undefined;
  const nameOf = (number: number): string =>
    firstParts.with(position, String(number).padStart(start.length, '0')).join('');
  return Array.from({ length }, (_, at) => nameOf(Number(start) + at));
}

/** Undefined if one of the texts cannot be expanded, or if they have too many names together. */
function expandEach(texts: readonly string[], expand: (text: string) => string[] | undefined): string[] | undefined {
  const all: string[] = [];
  for (const text of texts) {
    const names = expand(text);
    if (!names || all.length + names.length > mostNamesInRange) return undefined;
    for (const name of names) all.push(name);
  }
  return all;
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
