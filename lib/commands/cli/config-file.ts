import { type Stats, statSync } from 'node:fs';
import type { Command, Option } from 'commander';
import { Refusal } from '../../changes/runner/refusal';
import { type SemicolonRole, semicolonRole } from '../../cluster/fencing/separators';
import { findingText } from '../../findings/finding';
import { decodeText, hasInvalidBytes, readSmallFile, textLines } from '../../host/files/text-file';
import { errorText } from '../../ocf/failure';
import { maskKeys } from '../../ocf/secrets';
import { allOptions, isRepeatable } from './arguments';
import { printToStderr } from './terminal';

/** The default configuration file, for options that are the same at every run. */
export const configFile = '/etc/xcatha.conf';

/** One `key = value` line of the file. */
export interface ConfigEntry {
  readonly key: string;
  readonly value: string;
  readonly line: number;
}

/**
 * These commands read a file only if --config names it. Monitoring runs them even when the default file is invalid, or as a user who cannot
 * read it.
 */
const monitoringCommands = ['status', 'check'];

/** The values of these keys are added to those of the command line: a unit must not lose its directory to a further --share. */
const cumulativeKeys = ['extra-vip', 'share', 'unit'];

/** Limits the errors shown, because a file of the wrong kind has one in every line. */
const shownProblems = 20;

/**
 * Lets a program and the subcommands added so far read options from a file of `key = value` lines, where a key is a long option without its
 * leading hyphens. The command line takes precedence, except for `cumulativeKeys`. Returns a function that prefixes an error about an
 * option with the file and line that set it.
 */
export function addConfigFile(program: Command): (problem: string) => string {
  const places = new Map<string, string>();
  for (const command of [program, ...program.commands]) {
    const usual = monitoringCommands.includes(command.name()) ? '' : ` (default: ${configFile}, if it exists)`;
    command.option('--config <file>', `read options from a file with one "key = value" per line${usual}`);
  }
  program.hook('preAction', (_program, action) => {
    const given: string | undefined = action.opts().config;
    if (given === undefined && monitoringCommands.includes(action.name())) return;
    const file = given ?? configFile;
    try {
      const settings = readSettings(file, given !== undefined);
      requireKnownKeys(settings, program, file);
      for (const { key, line } of applySettings(settings, action, file)) places.set(key, `${file} line ${line}`);
      // The file describes a set-up, so the other subcommands are expected to use little of it.
      if (action === program || action.name() === 'generate') warnOfUnused(settings, action, program, file);
    } catch (error) {
      refuseFile(error, action, program, file);
    }
  });
  return (problem) => {
    const [, key = ''] = /^--([a-z-]+) /.exec(problem) ?? [];
    const place = places.get(key);
    return place ? `${place}: ${problem.slice(2)}` : problem;
  };
}

/** Sets the options of the command that is about to run. Returns the settings that took effect. */
function applySettings(settings: readonly ConfigEntry[], action: Command, file: string): ConfigEntry[] {
  const applied: ConfigEntry[] = [];
  for (const setting of settings) {
    // The file says what the pair has, not what is to be retired.
    if (action.name() === 'retire' && cumulativeKeys.includes(setting.key)) continue;
    if (apply(setting, action, file)) applied.push(setting);
  }
  return applied;
}

/** Prints why the file cannot be used, and ends the command. */
function refuseFile(error: unknown, action: Command, program: Command, file: string): never {
  const problems = error instanceof Refusal ? error.problems.map(findingText) : [errorText(error)];
  const more = problems.length > shownProblems ? [`${file}: ${problems.length - shownProblems} more problems`] : [];
  const lines = [...problems.slice(0, shownProblems), ...more].map((line) => `${program.name()}: ${line}\n`);
  // Each command has its own exit code for wrong options.
  action.configureOutput({ outputError: (_text, write) => write(maskKeys(lines.join(''))) });
  action.error('the configuration file cannot be used');
}

/** The settings that a set-up would read from the default file, or from the given one. @throws Refusal. */
export function configuredValues(file = configFile): (ConfigEntry & { readonly place: string })[] {
  return readSettings(file, false).map((entry) => ({ ...entry, place: `${file} line ${entry.line}` }));
}

function warnOfUnused(settings: readonly ConfigEntry[], action: Command, program: Command, file: string): void {
  const keys = new Set(settings.map(({ key }) => key));
  const unused = [...keys].filter((key) => !action.options.some((option) => option.name() === key));
  const user = action === program ? 'the set-up' : action.name();
  if (unused.length > 0)
    printToStderr(`${file}: ${user} does not use ${unused.join(', ')}`, `${program.name()}: warning: `);
}

/** Returns the options of the program and its subcommands that the file may set. */
export function settableOptions(program: Command): Option[] {
  return allOptions(program).filter((option) => !option.hidden && !['version', 'config'].includes(option.name()));
}

/** Reads the file. Root acts on its content, so it must not be writable by anyone else. @throws Refusal. */
function readSettings(file: string, isNeeded: boolean): ConfigEntry[] {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (!stats && !isNeeded) return [];
  if (!stats) throw new Refusal([`there is no file ${file}: correct --config`]);
  if (!stats.isFile()) throw new Refusal([`${file} is not a regular file`]);
  const problem = permissionProblem(stats, process.getuid?.() ?? 0);
  if (problem) throw new Refusal([`${file} ${problem}`]);
  return parseSettings(decodeText(readSmallFile(file).bytes), file);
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

function requireKnownKeys(settings: readonly ConfigEntry[], program: Command, file: string): void {
  const options = settableOptions(program);
  const firstLines = new Map(settings.toReversed().map(({ key, line }) => [key, line]));
  const problems = settings.flatMap(({ key, line }) => {
    const option = options.find((candidate) => candidate.name() === key);
    if (!option && key.startsWith('-'))
      return [`${file} line ${line}: write the key ${key} without its leading hyphens`];
    if (!option)
      return [`${file} line ${line}: unknown key ${key}: keys are the long options of ${program.name()} --help`];
    const first = firstLines.get(key);
    if (first === line || isRepeatable(option)) return [];
    return [`${file} line ${line}: ${key} is already set in line ${first}`];
  });
  if (problems.length > 0) throw new Refusal(problems);
}

/** Applies a setting to a command that has this option, unless the command line sets it. Returns whether it did. @throws Refusal. */
function apply({ key, value, line }: ConfigEntry, command: Command, file: string): boolean {
  const option = command.options.find((candidate) => candidate.name() === key);
  if (!option) return false;
  const name = option.attributeName();
  const source = command.getOptionValueSource(name);
  if (source === 'cli' && cumulativeKeys.includes(key)) {
    command.setOptionValueWithSource(name, [...new Set([...command.getOptionValue(name), value])], source);
  }
  if (source !== undefined && source !== 'default' && source !== 'config') return false;
  const earlier = source === 'config' ? command.getOptionValue(name) : undefined;
  try {
    command.setOptionValueWithSource(name, optionValue(option, value, earlier), 'config');
    return true;
  } catch (error) {
    throw new Refusal([`${file} line ${line}: ${key} "${value}": ${errorText(error)}`]);
  }
}

function optionValue(option: Option, text: string, earlier: unknown): unknown {
  if (option.isBoolean() || option.negate) {
    if (!/^(yes|no|true|false|on|off|1|0)$/i.test(text)) throw new Error('must be yes or no');
    return /^(yes|true|on|1)$/i.test(text) !== option.negate;
  }
  return option.parseArg ? option.parseArg(text, earlier) : text;
}
