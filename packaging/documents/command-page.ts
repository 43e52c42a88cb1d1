import type { EventEmitter } from 'node:events';
import type { Command, Option } from 'commander';
import { bold, entry, example, italic, type Page, plain } from './roff';

/** The manual page of a program, from the very object that reads its command line. */
export function commandPage(command: Command): Page {
  const name = command.name();
  const lines = [
    '.SH NAME',
    `${plain(name).replace(/-/g, '\\-')} \\- ${withoutStop(lowerFirst(command.description()))}`,
    '.SH SYNOPSIS',
    `${bold(name)} ${italic(command.usage())}`,
    ...command.commands.flatMap((one) => ['.br', `${bold(name)} ${bold(one.name())} ${italic(one.usage())}`]),
    '.SH DESCRIPTION',
    plain(command.description()),
    '.SH OPTIONS',
    ...command.options.flatMap(optionEntry),
    ...(command.commands.length > 0 ? ['.SH COMMANDS', ...command.commands.flatMap(subcommand)] : []),
    ...sectionsOf(textAfterOptions(command)),
  ];
  return { name, section: 8, lines };
}

function optionEntry(option: Option): string[] {
  const value = /<[^>]*>|\[[^\]]*\]/.exec(option.flags)?.[0].replace(/[<>[\]]/g, '');
  const names = [option.short, option.long].flatMap((name) => (name ? [bold(name)] : []));
  const title = `${names.join(', ')}${value ? ` ${italic(value)}` : ''}`;
  return entry(title, plain(`${sentence(option.description)}${choices(option)}`));
}

function choices({ argChoices, defaultValue, negate }: Option): string {
  const some = argChoices ? ` One of ${argChoices.join(', ')}.` : '';
  return defaultValue === undefined || negate ? some : `${some} Default: ${String(defaultValue)}.`;
}

function subcommand(command: Command): string[] {
  return [
    `.SS ${command.name()}`,
    plain(sentence(command.description())),
    ...command.options.flatMap(optionEntry),
    ...sectionsOf(textAfterOptions(command)).flatMap((line) => {
      const title = /^\.SH (.*)$/.exec(line)?.[1];
      return title === undefined ? [line] : ['.PP', bold(title)];
    }),
  ];
}

/** As a sentence; a name such as xCAT keeps its small letter. */
function sentence(text: string): string {
  if (/^[a-z][A-Z]/.test(text)) return `${text}.`;
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${/\.$/.test(text) ? '' : '.'}`;
}

function lowerFirst(text: string): string {
  return `${text.charAt(0).toLowerCase()}${text.slice(1)}`;
}

function withoutStop(text: string): string {
  return plain(text.replace(/\.$/, ''));
}

/** What a program's help says behind its options: examples, notes, exit codes. */
function textAfterOptions(command: Command): string {
  let text = '';
  // A Command is one, as its documentation says, but its types do not.
  const emitter = command as unknown as EventEmitter;
  const write = (piece: string) => {
    text += piece;
  };
  emitter.emit('afterHelp', { error: false, command, write });
  return text.trim();
}

/**
 * The same as sections of a manual page. Blocks are parted by empty lines; a line "Word:" alone, or "Words: text", opens a
 * section; lines that are indented twice are typed, once are said about what follows.
 */
function sectionsOf(text: string): string[] {
  return text.split(/\n\s*\n/).flatMap((block) => {
    const [, title, rest = ''] = /^([A-Z][A-Za-z ]*):(?:\s|$)(.*)$/s.exec(block) ?? [];
    if (title === undefined) return ['.PP', ...paragraph(block.split('\n'))];
    return [`.SH ${heading(title)}`, ...paragraph(rest.split('\n'))];
  });
}

function heading(title: string): string {
  return title === 'Exit codes' ? 'EXIT STATUS' : title.toUpperCase();
}

function paragraph(lines: readonly string[]): string[] {
  const page: string[] = [];
  for (const line of lines.filter((one) => one.trim() !== '')) {
    if (/^ {4}/.test(line)) page.push(...example([line.trim()]));
    else if (line.startsWith('  ')) page.push('.PP', plain(line.trim()));
    else page.push(...codes(line.trim()));
  }
  return page;
}

/** "Exit codes" are parted by semicolons: each gets a line of its own. */
function codes(line: string): string[] {
  return line.split(/(?<=;)\s+(?=\d\d? )/).flatMap((part, at) => {
    const [, code, text] = /^(\d\d?) (.*)$/.exec(part) ?? [];
    if (code === undefined || text === undefined) return [...(at > 0 ? ['.PP'] : []), plain(part)];
    return ['.TP', bold(code), plain(text)];
  });
}
