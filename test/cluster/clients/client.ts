import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import type { Lab } from '../../lab';
import { confined } from '../../lab/capabilities';

/** A query that the client process (client-main.ts) sends to the server. */
export type Question =
  | { readonly kind: 'resolve'; readonly name: string }
  | { readonly kind: 'request'; readonly xml: string; readonly credential?: string };

/** A message to the client process. The reply has the same number. */
export interface Message {
  readonly number: number;
  readonly server: string;
  readonly question: Question;
  /** The connection timeout (ms). */
  readonly patienceMs: number;
}

/** The reply to a message. `answer` is empty if the server did not respond. */
export interface Reply {
  readonly number: number;
  readonly answer: string;
}

/** The timeout for xcatd's response after connecting (ms). */
export const answerMs = 5000;

/** The timeout for a query whose result a test asserts (ms). The default of one second is for polling. */
export const generousMs = 60_000;

/** A request that xCAT's policy allows without a certificate; the answer names the database engine (`dbengine=`). */
const openRequest = '<xcatrequest><command>lsxcatd</command><arg>-d</arg></xcatrequest>\n';

/** A client of the management node, outside the cluster. One process sends all queries, to leave CPU time for the nodes. */
export class Client {
  #process: ChildProcess | undefined;
  #asked = 0;
  readonly #open = new Map<number, (answer: string) => void>();

  constructor(private readonly lab: Pick<Lab, 'outside' | 'vip'>) {}

  /** The addresses that the name server at the virtual address knows for a name, a line each. */
  resolve(name: string, patienceMs = 1000): Promise<string> {
    return this.#ask({ kind: 'resolve', name }, patienceMs);
  }

  /** Whether xcatd at the virtual address answers a request. */
  async xcatAnswers(patienceMs = 1000): Promise<boolean> {
    return (await this.#ask({ kind: 'request', xml: openRequest }, patienceMs)).includes('dbengine=');
  }

  /** Runs an xCAT command with a credential (certificate and key in one PEM text). Returns whether it succeeded. */
  async command(words: readonly string[], credential: string): Promise<boolean> {
    const [command, ...args] = words;
    const xml = `<xcatrequest><command>${command}</command>${args.map((arg) => `<arg>${arg}</arg>`).join('')}</xcatrequest>\n`;
    const answer = await this.#ask({ kind: 'request', xml, credential }, 1000);
    return answer.includes('<serverdone') && !answer.includes('<error');
  }

  #ask(question: Question, patienceMs: number): Promise<string> {
    const number = ++this.#asked;
    const client = this.#running();
    return new Promise((resolve) => {
      const settle = (answer: string) => {
        clearTimeout(limit);
        this.#open.delete(number);
        resolve(answer);
      };
      // The process reports timeouts itself, unless it has exited with its lab.
      const limit = setTimeout(settle, patienceMs + answerMs + 1000, '');
      this.#open.set(number, settle);
      client.send({ number, server: this.lab.vip, question, patienceMs } satisfies Message, () => undefined);
    });
  }

  /** Starts the process if needed. It runs in the outside machine's PID namespace, so it exits with the lab or with this process. */
  #running(): ChildProcess {
    if (this.#process?.connected) return this.#process;
    const program = [process.execPath, join(__dirname, 'client-main.js')];
    const words = [`--target=${this.lab.outside.initPid()}`, '--net', '--pid', ...program];
    const started = spawn(...confined(['nsenter', ...words]), { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
    started.on('message', ({ number, answer }: Reply) => this.#open.get(number)?.(answer));
    started.on('error', () => undefined);
    started.unref();
    started.channel?.unref();
    this.#process = started;
    return started;
  }
}
