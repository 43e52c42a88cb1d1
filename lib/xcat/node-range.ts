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

/** No site has that many nodes, so a longer list is a typing error. */
export const mostNamesInList = 1_000_000;

/** Names that can be counted before they are made. */
interface Names {
  readonly count: number;
  list(): string[];
}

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
  const range = parseRange(item, isDefined);
  const names = range && range.count <= mostNamesInList ? range.list() : undefined;
  return names?.every((name) => isDefined(name) || isPlainName(name)) ? names : undefined;
}

/** The number of names in the items, which takes neither time nor memory. An item in another form counts as none. */
export function countNames(items: readonly string[], isDefined: (name: string) => boolean): number {
  return items.reduce((sum, item) => sum + (parseRange(item, isDefined)?.count ?? 0), 0);
}

function parseRange(item: string, isDefined: (name: string) => boolean): Names | undefined {
  if (isDefined(item)) return oneName(item);
  const words = item.match(/(\[[^[\]]*\]|\S)+/g) ?? [];
  if (words.length > 1) return joined(words.map((word) => parseRange(word, isDefined)));
  return item.includes('[') ? parseBrackets(item) : parseEnds(item);
}

/** Not an operator or a pattern, nor a bare number, to which xCAT would add a prefix. */
function isPlainName(name: string): boolean {
  return /^[\p{L}\p{N}_.-]+$/u.test(name) && !/^-|-$|^\d+$/.test(name);
}

/** As in xCAT, a range in the last brackets runs between whole names: cn[1-2]0 is cn10-cn20. */
function parseBrackets(item: string): Names | undefined {
  const [, before, list, after = ''] = /^([^[]*)\[([^[\]]+)\](.*)$/.exec(item) ?? [];
  if (list === undefined) return undefined;
  const hasMore = after.includes('[');
  const elements = list.split(',').map((element) => {
    const [, first, last = first] = /^\s*(\d+)(?:[-:](\d+))?\s*$/.exec(element) ?? [];
    const nameOf = (digits: string | undefined): string => `${before}${digits}${hasMore ? '' : after}`;
    return first === undefined ? undefined : namesBetween(nameOf(first), nameOf(last));
  });
  const names = joined(elements);
  if (!names || !hasMore) return names;
  // The later brackets give as many names for each of these.
  const rest = parseBrackets(`${before}1${after}`);
  const expand = (name: string): string[] => parseBrackets(name + after)?.list() ?? [name + after];
  return rest && { count: names.count * rest.count, list: () => names.list().flatMap(expand) };
}

/** Names may have hyphens, so the one in the middle separates the ends. If those differ in more than numbers, the item is one name. */
function parseEnds(item: string): Names | undefined {
  const parts = item.split(item.includes(':') ? ':' : '-');
  const first = parts.slice(0, parts.length / 2).join('-');
  const last = parts.slice(parts.length / 2).join('-');
  const shapeOf = (name: string): string => name.replace(/\d+/g, '0');
  return /\d/.test(first) && shapeOf(first) === shapeOf(last) ? namesBetween(first, last) : oneName(item);
}

/** The ends must differ in one number only. The first one gives it its width. */
function namesBetween(first: string, last: string): Names | undefined {
  if (first === last) return oneName(first);
  const firstParts = first.split(/(\d+)/);
  const lastParts = last.split(/(\d+)/);
  const position = firstParts.findIndex((part, at) => part !== lastParts[at]);
  const start = firstParts[position] ?? '';
  const end = lastParts[position] ?? '';
  if (firstParts.with(position, end).join('') !== last || !Number.isSafeInteger(Number(end))) return undefined;
  const length = Number(end) - Number(start) + 1;
  if (length < 1) return undefined;
  const nameOf = (number: number): string =>
    firstParts.with(position, String(number).padStart(start.length, '0')).join('');
  return { count: length, list: () => Array.from({ length }, (_, at) => nameOf(Number(start) + at)) };
}

function oneName(name: string): Names {
  return { count: 1, list: () => [name] };
}

function joined(parts: readonly (Names | undefined)[]): Names | undefined {
  if (!parts.every((part) => part !== undefined)) return undefined;
  return { count: parts.reduce((sum, { count }) => sum + count, 0), list: () => parts.flatMap((part) => part.list()) };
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
