import { namesInLine } from '../../host/names/hosts-file';
import { withoutCr } from '../../host/names/line-edits';

// makehosts does not mark its lines. It writes the address, the short name, the long name and the aliases with one blank between them,
// also where a field is empty. With -l the long name comes first; with -o the aliases, then the long name.

const short = String.raw`[^\s.#]+`;
const long = String.raw`(?:[^\s.#]+\.[^\s#]+)?`;
const aliases = String.raw`[^\t#]*`;
const anyForm = new RegExp(
  String.raw`^[^\s#]+ (?:${short} ${long} ${aliases}|${long} ${short} ${aliases}|${aliases} ${long} ${short})$`,
);

/** Whether makehosts can have written a line, with any option. A person may write such a line too. */
export function mayBeGenerated(line: string): boolean {
  return !line.includes('   ') && anyForm.test(withoutCr(line));
}

/** Whether a line has the form that people rarely write by hand: a name with and without its domain, and a trailing space. */
export function looksGenerated(line: string): boolean {
  return /^[^\s#]+ (?:(\S+) \1\.\S+|([^\s.]+)\.\S+ \2) \r?$/.test(line);
}

/** Returns a test for whether a line names one of these nodes, ignoring case. */
export function nodeLineMatcher(nodes: readonly string[]): (line: string) => boolean {
  const names = new Set(nodes.map((node) => node.toLowerCase()));
  return (line) => names.size > 0 && namesInLine(line).some((name) => names.has(name));
}
