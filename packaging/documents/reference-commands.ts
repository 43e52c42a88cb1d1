import type { Command, Option } from 'commander';
import { documentedOptions } from '../../lib/commands/cli/arguments';
import { settableOptions } from '../../lib/commands/cli/config-file';
import { nightlyKeys } from '../../lib/commands/settings/nightly-backup';
import { configRules } from './config-example';
import { type HelpBlock, helpBlocks, sentence, splitExitCodes } from './help-text';
import { code, inline, linkTo, list, paragraph, table } from './markdown';

// The commands and the configuration file in docs/reference.md. Each function returns blocks of Markdown.

/** For a subcommand whose help lists no exit codes. */
const usualExitCodes: HelpBlock = {
  title: 'Exit codes',
  lines: ['0 done, or nothing to do; 1 it failed, or was interrupted; 2 refused, nothing was changed.'],
};

export function fullName(command: Command): string {
  return command.parent ? `${command.parent.name()} ${command.name()}` : command.name();
}

export function commandSection(command: Command): string[] {
  const help = command.createHelp();
  const usage = command.usage().replace(/<(\w+)>/g, (_argument, name: string) => name.toUpperCase());
  const operands = command.registeredArguments.map(
    (argument) => `${code(argument.name().toUpperCase())} is ${inline(argument.description)}.`,
  );
  const blocks = helpBlocks(command);
  const titled = (title: string | undefined) => blocks.filter((block) => block.title === title);
  const [exitCodes = usualExitCodes] = titled(usualExitCodes.title);
  const ownOptions = documentedOptions(command).filter((option) => !isInherited(option, command));
  const groups = help.groupItems(
    documentedOptions(command),
    ownOptions,
    (option) => option.helpGroupHeading ?? 'Options:',
  );
  const filled = [...groups].filter(([, options]) => options.length > 0);
  return [
    `### ${fullName(command)}`,
    paragraph(inline(sentence(command.description()))),
    `    ${fullName(command)} ${usage}`,
    ...operands.map(paragraph),
    ...titled(undefined).map(({ lines }) => paragraph(inline(lines.join(' ')))),
    ...filled.flatMap(([heading, options]) => [
      ...(filled.length > 1 ? [`**${heading.replace(/^Options:/, 'General:')}**`] : []),
      table(['Option', 'Meaning'], options.map(optionRow)),
    ]),
    ...inheritedOptions(command),
    ...titled('Examples').flatMap(examples),
    ...exitCodeTable(exitCodes),
  ];
}

/** Whether a subcommand's option means the same as that of its program. */
function isInherited({ flags, description }: Option, { parent }: Command): boolean {
  return parent?.options.some((option) => option.flags === flags && option.description === description) ?? false;
}

function inheritedOptions(command: Command): string[] {
  const names = (options: readonly Option[]) => options.map(({ long }) => code(long ?? '')).join(', ');
  const inherited = documentedOptions(command).filter((option) => isInherited(option, command));
  if (!command.parent || inherited.length === 0) return [];
  const program = linkTo(command.parent.name());
  const others = documentedOptions(command.parent).filter(
    ({ flags }) => !inherited.some((option) => option.flags === flags),
  );
  if (others.length < inherited.length) return [paragraph(`Options: all of ${program}, except ${names(others)}.`)];
  return [paragraph(`Also, as described under ${program}: ${names(inherited)}.`)];
}

function optionRow({ flags, description, argChoices, defaultValue }: Option): string[] {
  const choices = argChoices?.map((choice) => `${code(choice)}${choice === defaultValue ? ' (default)' : ''}`);
  const typed = flags.replace(/<(.*)>/, (_value, name: string) => name.toUpperCase());
  return [code(typed), `${inline(sentence(description))}${choices ? ` One of ${choices.join(', ')}.` : ''}`];
}

/** One block of shell commands, with their descriptions as comments. */
function examples({ lines }: HelpBlock): string[] {
  const script = lines.map((line) => (line.startsWith('    ') ? line : `\n    # ${line.trim().replace(/:$/, '')}`));
  return ['Examples:', script.join('\n').replace(/^\n/, '')];
}

/** A sentence after the last code becomes a paragraph. */
function exitCodeTable({ lines }: HelpBlock): string[] {
  const [codes = '', ...notes] = lines.join(' ').split(/(?<=\.) /);
  const rows = splitExitCodes(codes).map((part) => {
    const [number = '', ...words] = part.replace(/[;.]$/, '').split(' ');
    return [number, inline(sentence(words.join(' ')))];
  });
  return [table(['Exit code', 'Meaning'], rows), ...notes.map((note) => paragraph(inline(note)))];
}

export function configSection(program: Command): string[] {
  const [purpose = '', ...rules] = configRules.map(inline);
  const ownerOf = (option: Option) => [program, ...program.commands].find(({ options }) => options.includes(option));
  const rows = [program, ...program.commands].flatMap((command) => {
    const keys = settableOptions(program).filter((option) => ownerOf(option) === command);
    return keys.length > 0 ? [[linkTo(fullName(command)), keys.map((key) => code(key.name())).join(', ')]] : [];
  });
  const ofTimer = Object.keys(nightlyKeys).map(code).join(', ');
  return [
    '## xcatha.conf',
    paragraph(`${purpose} For example:`),
    ['shared-directory = /shared/xcat', 'nic = eth0', 'vip = 10.0.0.100', 'tune-cluster = yes']
      .map((line) => `    ${line}`)
      .join('\n'),
    list(rules),
    table(['Described under', 'Keys'], [...rows, ['[The nightly backup](guide/backup.md#settings)', ofTimer]]),
  ];
}
