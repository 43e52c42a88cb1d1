import type { Database } from '../database/database';
import type { Output } from '../protocol/output';

/** The context in which xcatd, or a client with XCATBYPASS, runs a command. */
export interface Context {
  readonly args: readonly string[];
  readonly input: string | undefined;
  readonly database: Database;
  readonly output: Output;
  /** Whether the client runs the command itself, without xcatd. */
  readonly bypass: boolean;
}

/** One xCAT command. What it throws reaches the user as an error. */
export type Command = (context: Context) => Promise<void>;
