import { withoutComments } from './config-files';

const token = /"(?:[^"\\\n]|\\.)*"|[^\s;{}[\]",]+|\S/g;

/** The statements of a configuration in which an edit has replaced values, for a plan: "next-server (2), routers". */
export function changedStatements(before: string, after: string): string {
  const tokensOf = (text: string): string[] => withoutComments(text).match(token) ?? [];
  const [tokens, edited] = [tokensOf(before), tokensOf(after)];
  const starts = new Set(tokens.flatMap((one, at) => (one === edited[at] ? [] : startOf(tokens, at))));
  const counts = new Map<string, number>();
  for (const name of [...starts].map((start) => nameAt(tokens, start))) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts].map(([name, count]) => (count > 1 ? `${name} (${count})` : name)).join(', ');
}

/** Where the statement of a value begins: at its key in JSON and YAML, and otherwise after the previous statement. */
function startOf(tokens: readonly string[], value: number): number {
  const end = nearest(tokens, value, -1, /^[;{}]$|:$/);
  if (tokens[end]?.endsWith(':')) return tokens[end] === ':' ? end - 1 : end;
  // A value without a keyword is in a list, such as that of listen-on.
  const isListed = /^[!\d]/.test(tokens[end + 1] ?? '');
  return (isListed ? nearest(tokens, nearest(tokens, value, -1, /^\{$/), -1, /^[;{}]$/) : end) + 1;
}

function nameAt(tokens: readonly string[], start: number): string {
  const [first = '', second = ''] = tokens.slice(start, start + 2);
  if (first === 'option' || first === 'supersede') return second.replace(/^server\./, '');
  return (first === '"data"' ? keaOptionAt(tokens, start) : first).replace(/[":]/g, '');
}

function keaOptionAt(tokens: readonly string[], data: number): string {
  const object = tokens.slice(nearest(tokens, data, -1, /^[{}]$/) + 1, nearest(tokens, data, 1, /^[{}]$/));
  const valueFor = (key: string) => (object.includes(key) ? object[object.indexOf(key) + 2] : undefined);
  return valueFor('"name"') ?? `option ${valueFor('"code"') ?? 'data'}`;
}

/** The position of the next token of a form in one direction; just outside the list if there is none. */
function nearest(tokens: readonly string[], from: number, step: 1 | -1, form: RegExp): number {
  let at = from + step;
  while (at >= 0 && at < tokens.length && !form.test(tokens[at] ?? '')) at += step;
  return at;
}
