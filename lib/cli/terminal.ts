import { writeOut } from '../host/files/output';
import { errnoOf, messageOf } from '../ocf/failure';

/** What is written to, and what is known of it. */
export interface Terminal {
  readonly write: (text: string) => void;
  /** A person watches: lines may be rewritten in place. */
  readonly interactive: boolean;
  readonly colour: boolean;
  readonly columns: number;
}

/** Standard output as a terminal, or not. Colours go unless NO_COLOR is set (no-color.org). */
export function standardTerminal(stream: NodeJS.WriteStream, env: NodeJS.ProcessEnv): Terminal {
  const interactive = stream.isTTY === true && env.TERM !== 'dumb';
  // The reader may go away (head, a closed connection); what is being done must not end for that.
  stream.on('error', () => {});
  return {
    write: (text) => stream.write(text),
    interactive,
    colour: interactive && !env.NO_COLOR,
    columns: stream.columns ?? 80,
  };
}

const codes = { red: 31, green: 32, yellow: 33, dim: 2, bold: 1 } as const;

/** A text in a colour, where there are colours. */
export function coloured(terminal: Terminal, colour: keyof typeof codes, text: string): string {
  return terminal.colour ? `\x1b[${codes[colour]}m${text}\x1b[0m` : text;
}

/**
 * Writes a result to standard output: a file that it was led to is whole when this returns. A reader that has gone away has read
 * what it wanted. @throws Error where it cannot be written: a full disk must not look like an answer.
 */
export function print(text: string): void {
  try {
    writeOut(1, text);
  } catch (error) {
    if (errnoOf(error) !== 'EPIPE') throw new Error(`cannot write the result: ${messageOf(error)}`);
  }
}
