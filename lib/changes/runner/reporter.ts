import type { Message } from '../../findings/finding';

/** The result of a step, as shown to the user. */
export type StepResult = 'passed' | 'already' | 'unneeded' | 'stopped' | 'failed';

/** Receives the progress of a command that changes the site in steps: a set-up, a removal or a failover. */
export interface Reporter {
  begin(number: number, total: number, title: string): void;
  end(result: StepResult, detail: string): void;
  undoing(title: string): void;
  progress(text: string): void;
  /** Prints a line that stays on the screen. An indented text is a command, and may be continued with backslashes. */
  say(text: string): void;
  warn(message: Message): void;
}
