import { Refusal } from '../../changes/runner/refusal';
import { fileSystemProblems } from '../../cluster/configuration/storage';
import { fenceProblems } from '../../cluster/fencing/request';
import { features } from '../../features/features';
import type { Message } from '../../findings/finding';
import { shellWord } from '../../host/programs/shell-word';
import { printable } from '../../ocf/parameters';
import {
  type OptionName,
  type OptionRow,
  type Options,
  type OptionTexts,
  optionTable,
  type SetupOptions,
} from '../../options';

// Converts between the options' texts and their values, by the rows of the option table.

const rows = Object.entries(optionTable) as [OptionName, OptionRow][];

/** Returns the rows of the option table that have a value in this column. */
export function optionRowsHaving(column: keyof OptionRow): [OptionName, OptionRow][] {
  return rows.filter(([, row]) => row[column] !== undefined);
}

/** Returns an option's flags as the help shows them, such as "-v, --vip". */
export function flagsOf(option: string): string {
  return rows.find(([name]) => name === option)?.[1].flags.replace(/ <.*/, '') ?? option;
}

/** Returns an option's key in /etc/xcatha.conf, such as "vip". */
export function optionKey(option: string): string {
  return flagsOf(option).replace(/^(-\w, )?--/, '');
}

/** Parses the given options without validating them. */
export function optionValues(texts: OptionTexts): Options {
  return Object.fromEntries(
    rows.flatMap(([name, { read }]) => {
      const text = texts[name];
      if (text === undefined) return [];
      return [[name, read && typeof text === 'string' ? read(text) : text]];
    }),
  );
}

/** Converts parsed options, such as those in a journal, back to their command-line form. */
export function toOptionTexts(values: { readonly [Name in OptionName]?: unknown }): OptionTexts {
  return Object.fromEntries(
    rows.flatMap(([name, { repeats }]) => {
      const value = values[name];
      if (value === undefined) return [];
      return [[name, Array.isArray(value) && !repeats ? value.join(',') : value]];
    }),
  );
}

/** Whether an option that the set-up requires is missing. */
export function lacksRequiredOption(texts: OptionTexts): boolean {
  return rows.some(([name, { required }]) => required !== undefined && texts[name] === undefined);
}

/** The defaults, except those that apply only once the records in the shared directory have been read. */
export const optionDefaults: OptionTexts = Object.fromEntries(
  optionRowsHaving('default').flatMap(([name, row]) => (row.recorded && !row.remembered ? [] : [[name, row.default]])),
);

/**
 * Parses and validates the set-up's options without examining the system. `given` are those that no earlier run has supplied.
 * @throws Refusal naming every invalid one.
 */
export function readOptions(texts: OptionTexts, given = texts): SetupOptions {
  const problems: Message[] = rows.flatMap(([name, { required, problem }]) => {
    const flag = `--${optionKey(name)}`;
    const text = texts[name];
    if (text === undefined) return required ? [`${flag} is required: ${required}`] : [];
    if (!problem || typeof text !== 'string') return [];
    const complaint = text === '' ? 'must not be empty' : problem(text);
    return complaint ? [`${flag} "${printable(text)}" ${complaint}`] : [];
  });
  const values = optionValues({ ...optionDefaults, ...texts });
  problems.push(
    ...features.flatMap((feature) => feature.optionProblems(values)),
    ...fileSystemProblems(values),
    ...fenceProblems(values, given.fences === undefined),
  );
  if (values.ip !== undefined && values.ping?.includes(values.ip)) {
    problems.push(`--ping "${texts.ping}" must not name the virtual address: the active node always reaches it`);
  }
  if (problems.length > 0) throw new Refusal(problems);
  return values as SetupOptions;
}

/** Returns the options that determine what is done to a node, as a command line. Two runs with the same key are the same request. */
export function canonicalCommandLine(options: SetupOptions): string {
  const wordsOf = ([name, { resumesWith }]: [OptionName, OptionRow]) => {
    const words = [options[name] ?? []]
      .flat()
      .map((value) => `${flagsOf(name).split(',')[0]} ${shellWord(String(value))}`);
    return resumesWith === 'same in any order' ? words.sort() : words;
  };
  const compared = optionRowsHaving('resumesWith');
  return [
    ...(options.restore ? [`restore ${shellWord(options.restore.path)}`] : []),
    ...compared.filter(([, row]) => !row.repeats).flatMap(wordsOf),
    ...compared.filter(([, row]) => row.repeats).flatMap(wordsOf),
  ].join(' ');
}
