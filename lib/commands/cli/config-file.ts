import { type Command, Option } from 'commander';
import { Refusal } from '../../changes/runner/refusal';
import { findingText } from '../../findings/finding';
import { errorText } from '../../ocf/failure';
import { maskKeys } from '../../ocf/secrets';
import { nightlyKeys } from '../settings/nightly-backup';
import { configFile, parseYesOrNo, readSettings, type Setting } from '../settings/settings-file';
import { allOptions, isRepeatable } from './arguments';
import { printToStderr } from './terminal';

/**
 * These commands read a file only if --config names it. Monitoring runs them even when the default file is invalid, or as a user who cannot
 * read it.
 */
const monitoringCommands = ['status', 'check'];

/** The values of these keys are added to those of the command line: a unit must not lose its directory to a further --share. */
const cumulativeKeys = ['extra-vip', 'share', 'unit', 'exclude'];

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
      requireKnownKeys(settings, program);
      for (const setting of settings) if (apply(setting, action)) places.set(setting.key, setting.place);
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

/** Prints why the file cannot be used, and ends the command. */
function refuseFile(error: unknown, action: Command, program: Command, file: string): never {
  const problems = error instanceof Refusal ? error.problems.map(findingText) : [errorText(error)];
  const more = problems.length > shownProblems ? [`${file}: ${problems.length - shownProblems} more problems`] : [];
  const lines = [...problems.slice(0, shownProblems), ...more].map((line) => `${program.name()}: ${line}\n`);
  // Each command has its own exit code for wrong options.
  action.configureOutput({ outputError: (_text, write) => write(maskKeys(lines.join(''))) });
  action.error('the configuration file cannot be used');
}

function warnOfUnused(settings: readonly Setting[], action: Command, program: Command, file: string): void {
  const isForTimer = (key: string) => file === configFile && (Object.hasOwn(nightlyKeys, key) || key === 'exclude');
  const keys = new Set(settings.map(({ key }) => key).filter((key) => !isForTimer(key)));
  const unused = [...keys].filter((key) => !action.options.some((option) => option.name() === key));
  const user = action === program ? 'the set-up' : action.name();
  if (unused.length > 0)
    printToStderr(`${file}: ${user} does not use ${unused.join(', ')}`, `${program.name()}: warning: `);
}

/** Returns the options of the program and its subcommands that the file may set, and the keys that only the file has. */
export function settableOptions(program: Command): Option[] {
  return [
    ...allOptions(program).filter((option) => !option.hidden && !['version', 'config'].includes(option.name())),
    ...Object.entries(nightlyKeys).map(([key, { value, help }]) => new Option(`--${key} <${value}>`, help)),
  ];
}

function requireKnownKeys(settings: readonly Setting[], program: Command): void {
  const options = settableOptions(program);
  const firstLines = new Map(settings.toReversed().map(({ key, line }) => [key, line]));
  const problems = settings.flatMap(({ key, line, place }) => {
    const option = options.find((candidate) => candidate.name() === key);
    if (!option && key.startsWith('-')) return [`${place}: write the key ${key} without its leading hyphens`];
    if (!option) return [`${place}: unknown key ${key}: keys are the long options of ${program.name()} --help`];
    const first = firstLines.get(key);
    if (first === line || isRepeatable(option)) return [];
    return [`${place}: ${key} is already set in line ${first}`];
  });
  if (problems.length > 0) throw new Refusal(problems);
}

/** Applies a setting to a command that has this option, unless the command line sets it. Returns whether it did. @throws Refusal. */
function apply({ key, value, place }: Setting, command: Command): boolean {
  // The file says what the pair has, not what is to be retired.
  if (command.name() === 'retire' && cumulativeKeys.includes(key)) return false;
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
    throw new Refusal([`${place}: ${key} "${value}": ${errorText(error)}`]);
  }
}

function optionValue(option: Option, text: string, earlier: unknown): unknown {
  if (option.isBoolean() || option.negate) return parseYesOrNo(text) !== option.negate;
  return option.parseArg ? option.parseArg(text, earlier) : text;
}
