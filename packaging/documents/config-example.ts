import type { Command, Option } from 'commander';
import { settableOptions } from '../../lib/commands/cli/config-file';
import { configFile } from '../../lib/commands/settings/settings-file';
import { sizeLimit } from '../../lib/host/files/text-file';
import { bold, entry, italic, type Page, plain } from './roff';

/** The rules of the file's format. */
export const configRules = [
  `Options of xcatha-setup can be set in ${configFile}, or in the file given with --config.`,
  'Each line is "key = value"; keys are the long options without their hyphens, and options without a value take yes or no.',
  'A # or ; after a blank starts a comment; quote a value that contains one. Keys and the values yes and no are case-insensitive.',
  'In a fence line, begin a comment with #: a ; stays in the value where a list of nodes or a command may continue after it.',
  'The command line takes precedence, but adds to the keys extra-vip, share, unit and exclude.',
  'check and status take options from a file only if it is given with --config.',
  `The keys that begin with nightly- are no options. The timer reads them and exclude from ${configFile} on the active node, before each run.`,
  `The file must be UTF-8, or UTF-16 with a byte order mark, and at most ${sizeLimit.text}. Any line endings are accepted.`,
  'It must be owned by root and not be writable by group or others.',
];

/** Returns an example file with every key commented out, each with its help text. */
export function configExample(command: Command): string {
  const about = configRules.map((line) => `# ${line}`);
  const keys = settableOptions(command).flatMap((option) => [
    '',
    `# ${optionDescription(option, command)}`,
    `#${option.name()} = ${keyValue(option)}`,
  ]);
  return `${[...about, ...keys].join('\n')}\n`;
}

/** The manual page of the file. */
export function configPage(command: Command): Page {
  const lines = [
    '.SH NAME',
    'xcatha.conf \\- options of xcatha\\-setup',
    '.SH SYNOPSIS',
    bold(configFile),
    '.SH DESCRIPTION',
    ...configRules.map(plain),
    '.SH KEYS',
    ...settableOptions(command).flatMap((option) =>
      entry(`${bold(option.name())} = ${italic(keyValue(option))}`, plain(optionDescription(option, command))),
    ),
  ];
  return { name: 'xcatha.conf', section: 5, lines };
}

function keyValue(option: Option): string {
  return /<([^>]*)>/.exec(option.flags)?.[1] ?? 'yes';
}

/** Returns an option's description, prefixed by its subcommand if it is not an option of the program itself. */
function optionDescription(option: Option, program: Command): string {
  const owner = program.commands.find(({ options }) => options.includes(option));
  return owner ? `(${owner.name()}) ${option.description}` : option.description;
}
