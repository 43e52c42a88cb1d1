import { openSync, write } from 'node:fs';
import { ReadStream } from 'node:tty';
import { promisify } from 'node:util';
import type { Message } from '../../findings/finding';
import { hasEnded, isInBackground } from '../../host/programs/processes';
import { useSeparateProcessGroups } from '../../host/programs/run';
import { openSyslog } from '../../host/syslog';
import { raceTimeout, sleep } from '../../ocf/deadline';
import { errnoName, tryCall } from '../../ocf/failure';
import { type Log, noLog } from '../../ocf/log';
import { maskKeys } from '../../ocf/secrets';
import { formatMessage, standardTerminal, type Terminal, waitingLine } from './terminal';

const interruptions = ['SIGINT', 'SIGTERM'] as const;
/** The delay before retrying a write to a full pipe. */
const pauseMs = 50;
/** Ansible and `ssh -t` give a command a terminal on which nobody may ever answer. */
export const answerMinutes = 5;

/**
 * The administrator's session, for a command that has to outlive it. Stopping the management node cuts off ssh sessions to the virtual
 * address, and may end the processes that work in the shared data. So the command and its children ignore a hangup, leave the working
 * directory, and never wait for their output.
 */
export class Session {
  readonly stdout: Terminal;
  readonly stderr: Terminal;
  readonly syslog: (line: string) => void;
  /** Opened at the start: a terminal that has hung up looks like none, and a first set-up would then run unconfirmed. */
  private readonly terminal = openControllingTerminal();
  /** Whether there is a controlling terminal, wherever the standard streams lead. */
  readonly hasTerminal = this.terminal !== undefined;
  /** Resolves once all output so far has been written, or its reader has gone. */
  private written = Promise.resolve();
  private readonly hangup = new AbortController();
  private interruption: AbortController | undefined;
  private endangeredCallers: readonly number[] = [];

  /** Relative paths must have been resolved before. */
  constructor(readonly program: string) {
    process.on('SIGHUP', () => this.hangup.abort());
    process.chdir('/');
    useSeparateProcessGroups();
    const queued = (stream: NodeJS.WriteStream, descriptor: number): Terminal => ({
      ...standardTerminal(stream),
      write: (text) => {
        waitingLine.beforeOutput(text);
        this.enqueue(descriptor, maskKeys(text));
      },
    });
    this.stdout = queued(process.stdout, 1);
    this.stderr = queued(process.stderr, 2);
    waitingLine.showOn({ ...this.stderr, write: (text) => this.enqueue(2, text) });
    this.syslog = openSyslog(program);
  }

  /** Writes a message to standard error. */
  readonly say = (message: Message, kind = ''): void => {
    this.stderr.write(formatMessage(message, `${this.program}: ${kind}`, this.stderr));
  };

  /** Shows only warnings and errors, such as the rare but important ones about the owner record. */
  readonly log: Log = { ...noLog, warning: (text) => this.say(text, 'warning: '), error: this.say };

  /** From the first call on, Ctrl-C and kill abort the returned signal instead of ending the program. */
  catchInterruptions(): AbortSignal {
    if (!this.interruption) for (const signal of interruptions) process.on(signal, this.interrupt);
    this.interruption ??= new AbortController();
    return this.interruption.signal;
  }

  /**
   * Names the callers that the change may end. The rest of their session may then get SIGTERM, as with logind's KillUserProcesses, so the
   * first one after their end does not interrupt the change.
   */
  outlive(callers: readonly number[]): void {
    this.endangeredCallers = callers;
  }

  /** Asks a question on the controlling terminal. A hangup or an interruption, even an earlier one, counts as no. */
  async confirm(question: string): Promise<'yes' | 'no' | 'unanswered'> {
    const { createInterface } = await import('node:readline');
    const signal = AbortSignal.any([this.hangup.signal, this.catchInterruptions()]);
    const keyboard = signal.aborted ? undefined : openControllingTerminal();
    if (this.terminal === undefined || keyboard === undefined) return 'no';
    const prompt = `${question} [y/N] `;
    waitingLine.beforeOutput(prompt);
    this.enqueue(this.terminal, maskKeys(prompt));
    const input = new ReadStream(keyboard);
    // sudo passes no input to a pipeline's command until that sets a mode of the terminal.
    if (isInBackground(process.pid)) input.setRawMode(true).setRawMode(false);
    // Terminal mode is off, so that Ctrl-C still raises SIGINT.
    const lines = createInterface({ input, terminal: false });
    const typed = new Promise<string>((resolve) => {
      const unanswered = () => resolve('');
      lines.once('line', resolve).once('close', unanswered).on('error', unanswered);
      input.on('error', unanswered);
      signal.addEventListener('abort', unanswered);
    });
    const answer = await raceTimeout(typed, answerMinutes * 60_000, undefined);
    lines.close();
    input.destroy();
    waitingLine.beforeOutput('\n');
    if (answer === undefined) {
      this.enqueue(this.terminal, '\n');
      return 'unanswered';
    }
    return !signal.aborted && /^y(es)?$/i.test(answer.trim()) ? 'yes' : 'no';
  }

  /** Waits for a slow reader to take the rest of the output. The work is over, so Ctrl-C and kill end the program again. */
  close(): Promise<void> {
    for (const signal of interruptions) process.off(signal, this.interrupt);
    waitingLine.showOn(undefined);
    return this.written;
  }

  /**
   * Writes in order and in the background. process.stdout would block the whole program on a terminal or pipe that nobody reads, such as an
   * ssh session to an address that has gone.
   */
  private enqueue(descriptor: number, text: string): void {
    this.written = this.written.then(() => writeOrDrop(descriptor, text));
  }

  private readonly interrupt = (signal: NodeJS.Signals): void => {
    if (this.interruption?.signal.aborted) return;
    if (signal === 'SIGTERM' && this.endangeredCallers.some(hasEnded)) {
      this.endangeredCallers = [];
      this.announce('SIGTERM: ignored, because the end of the session may have sent it; send it again to interrupt');
      return;
    }
    this.announce(`${signal}: stopping after the current step has finished or been undone`);
    this.interruption?.abort();
  };

  private announce(text: string): void {
    this.say(text);
    this.syslog(text);
  }
}

function openControllingTerminal(): number | undefined {
  return tryCall(() => openSync('/dev/tty', 'r+'));
}

async function writeOrDrop(descriptor: number, text: string): Promise<void> {
  for (let rest = Buffer.from(text); rest.length > 0;) {
    try {
      rest = rest.subarray((await promisify(write)(descriptor, rest)).bytesWritten);
    } catch (error) {
      if (errnoName(error) !== 'EAGAIN') return;
      await sleep(pauseMs);
    }
  }
}
