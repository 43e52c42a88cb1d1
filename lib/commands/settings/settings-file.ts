import { type Stats, statSync } from 'node:fs';
import { Refusal } from '../../changes/runner/refusal';
import { type SemicolonRole, semicolonRole } from '../../cluster/fencing/separators';
import { decodeText, hasInvalidBytes, readSmallFile, textLines } from '../../host/files/text-file';

/** The default configuration file, for options that are the same at every run. */
export const configFile = '/etc/xcatha.conf';

/** One `key = value` line of the file. */
interface ConfigEntry {
  readonly key: string;
  readonly value: string;
  readonly line: number;
}

/** An entry with its file and line, as a message names them. */
export type Setting = ConfigEntry & { readonly place: string };

/** Reads the file. Root acts on its content, so it must not be writable by anyone else. @throws Refusal. */
export function readSettings(file = configFile, isNeeded = false): Setting[] {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (!stats && !isNeeded) return [];
  if (!stats) throw new Refusal([`there is no file ${file}: correct --config`]);
  if (!stats.isFile()) throw new Refusal([`${file} is not a regular file`]);
  const problem = permissionProblem(stats, process.getuid?.() ?? 0);
  if (problem) throw new Refusal([`${file} ${problem}`]);
  const entries = parseSettings(decodeText(readSmallFile(file).bytes), file);
  return entries.map((entry) => ({ ...entry, place: `${file} line ${entry.line}` }));
}

/** Returns why `user` must not trust a file with this owner and mode, or undefined if it is safe. */
export function permissionProblem({ uid, mode }: Pick<Stats, 'uid' | 'mode'>, user: number): string | undefined {
  if (uid !== 0 && uid !== user)
    return `belongs to user ${uid}, not to root: review its content, then run chown root on it`;
  if ((mode & 0o022) !== 0) return 'is writable by group or others: review its content, then run chmod go-w on it';
  return undefined;
}

/**
 * Parses the file. Keys are case-insensitive. `#` or `;` begins a comment at the start of a line or after a blank. A value that has
 * them can be quoted. @throws Refusal naming every bad line.
 */
export function parseSettings(text: string, file: string): ConfigEntry[] {
  if (text.includes('\0'))
    throw new Refusal([`${file} is not a text file, or is UTF-16 without a BOM: save it as UTF-8`]);
  const problems: string[] = [];
  const settings = textLines(text).flatMap((raw, index): ConfigEntry[] => {
    const line = raw.trim();
    if (line === '' || /^[#;]/.test(line)) return [];
    const [, name, rest = ''] = /^([\w-]+)\s*=\s*(.*)$/.exec(line) ?? [];
    const key = name?.toLowerCase().replaceAll('_', '-');
    const value = valueIn(rest, key);
    if (value === unclearSemicolon) {
      problems.push(`${file} line ${index + 1}: ${semicolonProblem}`);
      return [];
    }
    if (key !== undefined && value && !hasInvalidBytes(value)) return [{ key, value, line: index + 1 }];
    problems.push(`${file} line ${index + 1}: ${lineProblem(key, value)}`);
    return [];
  });
  if (problems.length > 0) throw new Refusal(problems);
  return settings;
}

const unclearSemicolon = Symbol('unclear semicolon');
const semicolonProblem =
  'a ; may belong to the value of fence, or begin a comment: quote the value that has it, or begin the comment with #';

/** What follows `key =`, without its comment and enclosing quotes. Inner quotes stay, as in `fence = mn1=agent:username="a #b"`. */
function valueIn(text: string, key: string | undefined): string | typeof unclearSemicolon | undefined {
  if (text.startsWith('"')) return /^"((?:[^"]|="[^"]*")*?)"\s*(?:[#;].*)?$/.exec(text)?.[1];
  if (text.startsWith("'")) return /^'((?:[^']|='[^']*')*?)'\s*(?:[#;].*)?$/.exec(text)?.[1];
  const marks = (within: string) => [...within.matchAll(/=\s*"[^"]*"|=\s*'[^']*'|(?<!\S)[#;]|;(?!\S)/g)];
  const value = text.slice(0, marks(text).find(([found]) => found === '#')?.index);
  for (const { 0: found, index } of marks(value)) {
    const role = found === ';' ? roleOf(value.slice(0, index), value.slice(index + 1), key) : 'value';
    if (role !== 'value') return role === 'comment' ? value.slice(0, index).trimEnd() : unclearSemicolon;
  }
  return value.trimEnd();
}

/** What a semicolon with a blank beside it means. Without a blank before it, it may be meant to separate a list's items. */
function roleOf(before: string, after: string, key: string | undefined): SemicolonRole {
  if (key === 'fence') return semicolonRole(before, after);
  return /\S$/.test(before) ? 'value' : 'comment';
}

function lineProblem(key: string | undefined, value: string | undefined): string {
  if (key === undefined) return 'must be "key = value", or a comment that begins with #';
  if (value === undefined) return `the value of ${key} has an unclosed quote, or text after the closing quote`;
  if (value !== '') return `the value of ${key} is not UTF-8: save the file as UTF-8`;
  return `${key} has no value: set one, or remove the line`;
}

/** @throws Error for any other text. */
export function parseYesOrNo(text: string): boolean {
  if (!/^(yes|no|true|false|on|off|1|0)$/i.test(text)) throw new Error('must be yes or no');
  return /^(yes|true|on|1)$/i.test(text);
}
