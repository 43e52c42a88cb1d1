import type { Reporter, StepResult } from '../../changes/runner/reporter';
import { joinContinuedLines } from '../../findings/command-layout';
import { findingText, type Message, summaryOf, toObservation } from '../../findings/finding';
import { coloured, elapsedText, formatMessage, type Terminal, waitingLine } from './terminal';

/** The interval between progress lines when the output is not a terminal. */
const plainEveryMs = 10_000;

const words: Record<Exclude<StepResult, 'unneeded'>, [string, 'green' | 'red']> = {
  passed: ['[Passed]', 'green'],
  already: ['[Passed]', 'green'],
  stopped: ['[Stopped]', 'red'],
  failed: ['[Failed]', 'red'],
};

/** Prints a line with the result of each needed step, also to `log`. The waiting line shows the step that runs. */
export class ProgressReporter implements Reporter {
  private readonly started = performance.now();
  private title = '';
  private stepStarted = 0;
  private lastPlain = 0;
  private readonly warnings = new Map<string, Message>();

  constructor(
    private readonly terminal: Terminal,
    private readonly log: (line: string) => void,
  ) {}

  begin(number: number, total: number, title: string): void {
    // A single step is a preliminary one. It gets no number, because the plan that follows has its own numbering.
    this.title = total === 1 ? title : `${String(number).padStart(2)}/${total} ${title}`;
    this.stepStarted = performance.now();
    this.lastPlain = this.stepStarted;
    this.progress('');
  }

  progress(text: string): void {
    waitingLine.step = { title: this.title, text, at: performance.now(), since: this.started };
    if (this.terminal.interactive || performance.now() - this.lastPlain < plainEveryMs) return;
    this.lastPlain = performance.now();
    this.line(`${this.title}: ${text}`);
  }

  end(result: StepResult, detail: string): void {
    waitingLine.step = undefined;
    if (result === 'unneeded') return;
    const [word, colour] = words[result];
    const seconds = (performance.now() - this.stepStarted) / 1000;
    const took = result === 'passed' && seconds >= 0.1 ? ` ${seconds.toFixed(1)} s` : '';
    this.line(`${this.title} ${coloured(this.terminal, colour, word)}${took}${detail ? ` ${detail}` : ''}`);
  }

  undoing(title: string): void {
    this.begin(1, 1, `rolling back: ${title}`);
    this.line(this.title);
  }

  /** Takes note of the warnings that were shown with the plan, and logs them. */
  expectWarnings(planned: readonly Message[]): void {
    for (const message of planned) this.warn(message, false);
  }

  warn(message: Message, isShown = true): void {
    const text = findingText(message);
    if (this.warnings.has(text)) return;
    this.warnings.set(text, message);
    this.log(`warning: ${text}`);
    if (isShown) this.showWarning(message);
  }

  /** The warnings of the plan and the run have scrolled away by its end. This names each, and shows those `inFull` with their remedies. */
  repeatWarnings(inFull: readonly Message[] = []): void {
    const { size } = this.warnings;
    if (size > 0) this.line(`finished with ${size === 1 ? '1 warning' : `${size} warnings`}:`);
    for (const one of this.warnings.values()) this.showWarning(inFull.includes(one) ? one : summaryOf(one));
  }

  say(text: string): void {
    if (text.startsWith(' ')) this.showCommand(text);
    else this.line(`      ${text}`);
  }

  /** Writes a permanent line. */
  line(text: string): void {
    this.terminal.write(`${elapsedText(this.started)} ${text}\n`);
    this.log(joinContinuedLines(text).replace(/\x1b\[\d+m/g, ''));
  }

  /** Without the elapsed time, so that several commands can be pasted together. */
  private showCommand(command: string): void {
    this.terminal.write(`${command}\n`);
    this.log(joinContinuedLines(command));
  }

  private showWarning(message: Message): void {
    const text = formatMessage(toObservation(message), `${elapsedText(this.started)} warning: `, this.terminal);
    this.terminal.write(text.replace('warning:', coloured(this.terminal, 'yellow', '$&')));
  }
}
