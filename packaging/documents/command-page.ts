import type { EventEmitter } from 'node:events';
import type { Command, Option } from 'commander';
import { bold, entry, example, italic, type Page, plain } from './roff';

/** Builds a program's manual page from the Command that parses its command line. */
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

/** Capitalises a text and ends it with a full stop. A name such as xCAT keeps its lower-case initial. */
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

/** Returns the help text that follows the options: examples, notes and exit codes. */
function textAfterOptions(command: Command): string {
  let text = '';
  // Command is documented to be an EventEmitter, but its types do not say so.
  const emitter = command as unknown as EventEmitter;
  const write = (piece: string) => {
    text += piece;
  };
  emitter.emit('afterHelp', { error: false, command, write });
  return text.trim();
}

/**
 * Converts help text to manual page sections. Empty lines separate blocks, and "Word:" or "Words: text" opens a section. A line indented
 * twice is an example; a line indented once describes what follows.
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

/** Splits a list of exit codes at its semicolons, into one entry for each code. */
function codes(line: string): string[] {
  return line.split(/(?<=;)\s+(?=\d\d? )/).flatMap((part, at) => {
    const [, code, text] = /^(\d\d?) (.*)$/.exec(part) ?? [];
    if (code === undefined || text === undefined) return [...(at > 0 ? ['.PP'] : []), plain(part)];
    return ['.TP', bold(code), plain(text)];
  });
}
