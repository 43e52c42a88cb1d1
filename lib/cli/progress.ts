import type { Reporter, StepResult, Waiting } from '../runner/reporter';
import { coloured, eraseLine, type Terminal } from './terminal';

/** The interval between progress lines when the output is not a terminal. */
const plainEveryMs = 10_000;
const tickMs = 200;

const words: Record<Exclude<StepResult, 'unneeded'>, [string, 'green' | 'red']> = {
  passed: ['[Passed]', 'green'],
  already: ['[Passed]', 'green'],
  stopped: ['[Stopped]', 'red'],
  failed: ['[Failed]', 'red'],
};

/**
 * Shows a run's progress: one line for each needed step, with a running clock and finally the result. Prints plain lines if the output is not a
 * terminal. Every permanent line also goes to `log`.
 */
export class ProgressReporter implements Reporter {
  private readonly started = performance.now();
  private number = 0;
  private title = '';
  private text = '';
  private stepStarted = 0;
  private lastPlain = 0;
  private timer: NodeJS.Timeout | undefined;
  private readonly warnings = new Set<string>();

  constructor(
    private readonly terminal: Terminal,
    private readonly log: (line: string) => void,
  ) {}

  begin(number: number, total: number, title: string): void {
    this.number = number;
    // A single step is a preliminary one. It gets no number, because the plan that follows has its own numbering.
    this.title = total === 1 ? title : `${String(number).padStart(2)}/${total} ${title}`;
    this.text = '';
    this.stepStarted = performance.now();
    this.lastPlain = this.stepStarted;
    if (this.terminal.interactive) this.timer = setInterval(() => this.redraw(), tickMs);
    this.redraw();
  }

  progress(text: string): void {
    this.text = text;
    if (this.terminal.interactive) {
      this.redraw();
    } else if (performance.now() - this.lastPlain >= plainEveryMs) {
      this.lastPlain = performance.now();
      this.line(`${this.title}: ${text}`);
    }
  }

  end(result: StepResult, detail: string): void {
    this.stopClock();
    if (result === 'unneeded') {
      if (this.terminal.interactive) this.terminal.write(eraseLine);
      return;
    }
    const [word, colour] = words[result];
    const seconds = (performance.now() - this.stepStarted) / 1000;
    const took = result === 'passed' && seconds >= 0.1 ? ` ${seconds.toFixed(1)} s` : '';
    this.line(`${this.title} ${coloured(this.terminal, colour, word)}${took}${detail ? ` ${detail}` : ''}`);
  }

  undoing(title: string): void {
    this.stopClock();
    this.line(`rolling back: ${title}`);
  }

  /** Takes note of the warnings that were shown with the plan. They appear again only at the end. */
  expectWarnings(planned: readonly string[]): void {
    for (const text of planned) this.warnings.add(text);
  }

  warn(text: string): void {
    if (!this.warnings.has(text)) this.warningLine(text);
    this.warnings.add(text);
  }

  /** Lists all warnings of the plan and the run, which have scrolled away by its end. */
  repeatWarnings(): void {
    const { size } = this.warnings;
    if (size > 0) this.line(`finished with ${size === 1 ? '1 warning' : `${size} warnings`}:`);
    for (const text of this.warnings) this.warningLine(text);
  }

  say(text: string): void {
    this.line(`      ${text}`);
  }

  /** Writes a permanent line. */
  line(text: string): void {
    if (this.terminal.interactive) this.terminal.write(eraseLine);
    this.terminal.write(`${clockSince(this.started)} ${text}\n`);
    this.log(text.replace(/\x1b\[\d+m/g, ''));
    if (this.timer) this.redraw();
  }

  private warningLine(text: string): void {
    this.line(coloured(this.terminal, 'yellow', `warning: ${text}`));
  }

  private stopClock(): void {
    clearInterval(this.timer);
    this.timer = undefined;
  }

  /** Redraws the progress line. If the terminal is too narrow for both, it drops the title and keeps the progress text. */
  private redraw(): void {
    if (!this.terminal.interactive) return;
    const width = this.terminal.columns - 1;
    const whole = `${clockSince(this.started)} ${this.title}${this.text ? `: ${this.text}` : ''} ...`;
    const short = `${clockSince(this.started)} ${String(this.number).padStart(2)}: ${this.text} ...`;
    this.terminal.write(`${eraseLine}${(whole.length <= width || this.text === '' ? whole : short).slice(0, width)}`);
  }
}

/**
 * Runs `work`, which has no steps to show yet. On a terminal, a line with a running clock says what it is waiting for, and is erased at the
 * end. Elsewhere nothing is printed.
 */
export async function withWaitingLine<T>(terminal: Terminal, work: (waiting: Waiting) => Promise<T>): Promise<T> {
  if (!terminal.interactive) return work(() => {});
  const started = performance.now();
  let text = '';
  const redraw = () => {
    if (text) terminal.write(`${eraseLine}${`${clockSince(started)} ${text} ...`.slice(0, terminal.columns - 1)}`);
  };
  const timer = setInterval(redraw, tickMs);
  try {
    return await work((next) => {
      text = next;
      redraw();
    });
  } finally {
    clearInterval(timer);
    terminal.write(eraseLine);
  }
}

function clockSince(started: number): string {
  return `${((performance.now() - started) / 1000).toFixed(1).padStart(6)} s`;
}
