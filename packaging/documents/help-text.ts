import type { EventEmitter } from 'node:events';
import type { Command } from 'commander';

// Takes a command's help apart, for the manual pages and the reference.

/** A block of the help after the options. A line indented twice is an example; a line indented once describes what follows. */
export interface HelpBlock {
  readonly title: string | undefined;
  readonly lines: readonly string[];
}

/** Returns a command's examples, notes and exit codes. Empty lines separate blocks, and "Word:" or "Words: text" gives one a title. */
export function helpBlocks(command: Command): HelpBlock[] {
  return textAfterOptions(command)
    .split(/\n\s*\n/)
    .map((block) => {
      const [, title, rest = block] = /^([A-Z][A-Za-z ]*):(?:\s|$)(.*)$/s.exec(block) ?? [];
      return { title, lines: rest.split('\n').filter((line) => line.trim() !== '') };
    })
    .filter(({ lines }) => lines.length > 0);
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

/** Splits a list of exit codes after each semicolon that precedes a code. */
export function splitExitCodes(text: string): string[] {
  return text.split(/(?<=;)\s+(?=\d\d? )/);
}

/** Capitalises a text and ends it with a full stop. A name such as xCAT or xcatd keeps its lower-case initial. */
export function sentence(text: string): string {
  if (/^([a-z][A-Z]|xcat)/.test(text)) return `${text}.`;
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${/\.$/.test(text) ? '' : '.'}`;
}
