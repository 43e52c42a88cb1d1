import { plainWidth } from '../findings/render';
import { writeOut } from '../host/files/output';
import { errnoOf, messageOf } from '../ocf/failure';
import { maskKeys } from '../ocf/secrets';

/** An output stream and its capabilities. */
export interface Terminal {
  readonly write: (text: string) => void;
  /** Whether the stream is a terminal on which lines can be rewritten in place. */
  readonly interactive: boolean;
  readonly colour: boolean;
  readonly columns: number;
}

/** Wraps standard output or standard error. Colours are used on a terminal, unless NO_COLOR is set (no-color.org). */
export function standardTerminal(stream: NodeJS.WriteStream): Terminal {
  const interactive = stream.isTTY === true && process.env.TERM !== 'dumb';
  // The command must continue if the reader goes away (head, a closed connection).
  stream.on('error', () => {});
  return {
    write: (text) => stream.write(text),
    interactive,
    colour: interactive && !process.env.NO_COLOR,
    columns: stream.columns ?? 80,
  };
}

/** The column at which prose is wrapped. A terminal that does not know its size reports 0. */
export function proseWidth({ interactive, columns }: Terminal): number {
  return (interactive && columns) || plainWidth;
}

/** Erases the current line of an interactive terminal. */
export const eraseLine = '\r\x1b[K';

const codes = { red: 31, green: 32, yellow: 33, dim: 2, bold: 1 } as const;

/** Colours a text, if the terminal uses colours. */
export function coloured(terminal: Terminal, colour: keyof typeof codes, text: string): string {
  return terminal.colour ? `\x1b[${codes[colour]}m${text}\x1b[0m` : text;
}

/** Writes a message of xcatha-setup to standard error, in a command that has no Session. */
export function tell(text: string): void {
  process.stderr.write(`xcatha-setup: ${maskKeys(text)}\n`);
}

/**
 * Writes a result to standard output synchronously, so that a redirected file is complete on return. Ignores a closed pipe or terminal.
 * @throws Error for any other write error, so that output truncated by a full disk is not taken for a result.
 */
export function print(text: string): void {
  try {
    writeOut(1, text);
  } catch (error) {
    const hasHungUp = errnoOf(error) === 'EIO' && process.stdout.isTTY;
    if (errnoOf(error) !== 'EPIPE' && !hasHungUp) throw new Error(`cannot write the result: ${messageOf(error)}`);
  }
}
