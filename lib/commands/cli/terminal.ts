import type { Message } from '../../findings/finding';
import { nonTerminalWidth, render } from '../../findings/render';
import { writeFully } from '../../host/files/output';
import { currentWaitsText } from '../../host/waiting';
import { errnoName, errorText } from '../../ocf/failure';
import { maskKeys, redact } from '../../ocf/secrets';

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
  if (stream.listenerCount('error') === 0) stream.on('error', () => {});
  return {
    write: (text) => stream.write(text),
    interactive,
    colour: interactive && !process.env.NO_COLOR,
    // A terminal that does not know its size reports 0.
    columns: stream.columns || nonTerminalWidth,
  };
}

/** The column at which prose is wrapped. */
export function proseWidth({ interactive, columns }: Terminal): number {
  return interactive ? columns : nonTerminalWidth;
}

/** A message as text for a terminal or file. A plain string, such as an error in an option, stays one line. */
export function formatMessage(message: Message, label: string, terminal: Terminal): string {
  if (typeof message === 'string') return `${label}${message}\n`;
  return `${render(message, { label, width: proseWidth(terminal) }).join('\n')}\n`;
}

const codes = { red: 31, green: 32, yellow: 33, dim: 2, bold: 1 } as const;

/** Colours a text, if the terminal uses colours. */
export function coloured(terminal: Terminal, colour: keyof typeof codes, text: string): string {
  return terminal.colour ? `\x1b[${codes[colour]}m${text}\x1b[0m` : text;
}

/** Writes a message of xcatha-setup to standard error, in a command that has no Session. */
export function printToStderr(message: Message, label = 'xcatha-setup: '): void {
  waitingLine.beforeOutput('\n');
  process.stderr.write(maskKeys(formatMessage(message, label, standardTerminal(process.stderr))));
}

/**
 * Writes a result to standard output synchronously, so that a redirected file is complete on return. Ignores a closed pipe or terminal.
 * @throws Error for any other write error, so that output truncated by a full disk is not taken for a result.
 */
export function print(text: string): void {
  waitingLine.beforeOutput(text);
  try {
    writeFully(1, text);
  } catch (error) {
    const hasHungUp = errnoName(error) === 'EIO' && process.stdout.isTTY;
    if (errnoName(error) !== 'EPIPE' && !hasHungUp) throw new Error(`cannot write the result: ${errorText(error)}`);
  }
}

/** The waiting line appears after this time without output, ms. */
const quietMs = 1000;
/** How long a step's last progress message is shown, before the line says what the step is waiting for. */
const freshMs = 6000;
const tickMs = 200;
const erase = '\r\x1b[K';

/** A line with a clock that says what a silent command is waiting for. Only a terminal gets it. */
class WaitingLine {
  /** The running step. `text` is its last progress message, `at` the time of that message, and `since` the start of the clock. */
  step: { readonly title: string; readonly text: string; readonly at: number; readonly since: number } | undefined;
  private terminal: Terminal | undefined;
  private timer: NodeJS.Timeout | undefined;
  private lastOutput = 0;
  private isShown = false;

  /** Uses this terminal from now on. Without one, the line ends. */
  showOn(terminal: Terminal | undefined): void {
    this.beforeOutput('');
    clearInterval(this.timer);
    this.terminal = terminal?.interactive ? terminal : undefined;
    if (this.terminal) this.timer = setInterval(() => this.draw(), tickMs).unref();
  }

  /** Erases the line. After an unfinished line, such as a question, it stays away until that is finished. */
  beforeOutput(text: string): void {
    const wasShown = this.isShown;
    this.isShown = false;
    if (wasShown) this.terminal?.write(erase);
    if (text !== '') this.lastOutput = text.endsWith('\n') ? performance.now() : Number.POSITIVE_INFINITY;
  }

  private draw(): void {
    if (!this.terminal || performance.now() - this.lastOutput < quietMs) return;
    const { title = '', text = '', at = 0, since = 0 } = this.step ?? {};
    // A line that wraps could not be erased. The title is cut first, but keeps its beginning.
    const width = this.terminal.columns - 1;
    const detail = `${maskKeys((performance.now() - at < freshMs && text) || redact(currentWaitsText()) || text || 'working')} ...`;
    const head = `${elapsedText(since)} ${title}`.slice(0, Math.max(30, width - detail.length - 2));
    this.terminal.write(erase + `${head}${title && ': '}${detail}`.replace(/[^ -~]/g, ' ').slice(0, width));
    this.isShown = true;
  }
}

/** The line on standard error. Whatever writes to either standard stream tells it first. */
export const waitingLine = new WaitingLine();

export function elapsedText(started: number): string {
  return `${((performance.now() - started) / 1000).toFixed(1).padStart(6)} s`;
}
