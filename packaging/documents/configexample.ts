import type { Command, Option } from 'commander';
import { configFile, settableOptions } from '../../lib/cli/configfile';
import { sizeLimit } from '../../lib/host/files/text-file';
import { bold, entry, italic, type Page, plain } from './roff';

/** What the options of the command line do not say of the file. */
const introduction = [
  `Options of xcatha-setup that are the same at every run may stand in ${configFile}, or in a file that --config names.`,
  'Each line is "key = value"; keys are the long options without their hyphens, and options without a value take yes or no.',
  'A # begins a comment; single or double quotes hold a value with a # in it. Letter case does not count in keys, yes and no.',
  'The command line wins. check and status read the file only when --config names it.',
  `It is UTF-8, or UTF-16 with a byte order mark, has any kind of line end, and is at most ${sizeLimit.text} in size.`,
  'The file has to belong to root and must not be writable by others; with a password in it, it should not be readable either.',
];

/** An example of the file: every key, commented out, with what the help says of it. */
export function configExample(command: Command): string {
  const about = introduction.map((line) => `# ${line}`);
  const keys = settableOptions(command).flatMap((option) => [
    '',
    `# ${aboutOf(option, command)}`,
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
    ...introduction.map(plain),
    '.SH KEYS',
    ...settableOptions(command).flatMap((option) =>
      entry(`${bold(option.name())} = ${italic(keyValue(option))}`, plain(aboutOf(option, command))),
    ),
  ];
  return { name: 'xcatha.conf', section: 5, lines };
}

function keyValue(option: Option): string {
  return /<([^>]*)>/.exec(option.flags)?.[1] ?? 'yes';
}

/** What it says, and of which command where the program itself does not have it. */
function aboutOf(option: Option, program: Command): string {
  if (program.options.includes(option)) return option.description;
  const owner = program.commands.find(({ options }) => options.includes(option));
  return `(${owner?.name()}) ${option.description}`;
}
