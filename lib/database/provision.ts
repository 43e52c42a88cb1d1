import { type CommandResult, failureCause, type RunOptions } from '../host/programs/run';
import type { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import type { TableContent } from './sqlite-migration';

/** A database for xCAT that is still to be made on this node. */
export interface WantedDatabase {
  /** The virtual address, where xCAT is to reach it. */
  readonly address: string;
  /** The addresses of those who work on it too: all nodes that can be management node, and xCAT's service nodes. */
  readonly clients: readonly string[];
  /** The password of its account. */
  readonly password: string;
}

/** What the server was like before anything was done to it; kept for taking it back. */
export interface OriginalServerState {
  readonly unit: string;
  /** The addresses that an administrator has set it to listen on, where we change them. */
  readonly listens?: string;
}

/** A file or directory that a database needs. */
export interface FileLocation {
  /** The setting, tablespace or link that names it. */
  readonly what: string;
  readonly path: string;
}

/**
 * How one database server is made ready for xCAT, once, by the set-up: what pgsqlsetup and mysqlsetup do (docs/xcat.md,
 * section 3), but in steps that can be killed and run again, without a password in any argument, and on the releases of today.
 */
export interface Provision {
  /** The name of xCAT's account, as xCAT's own set-up programs call it. */
  readonly account: string;
  /** The variable that xCAT's own set-up program takes its password from. */
  readonly passwordVariable: string;
  /** What is missing on this node, each with what to do. */
  readonly missing: () => string[];
  /** What will be done, for the plan. */
  readonly plan: (wanted: WantedDatabase) => string[];
  /** cfgloc's line for it. */
  readonly location: (wanted: WantedDatabase) => string;
  /** What the server is like now. @throws Failure `db-no-server`. */
  readonly before: (deadline: Deadline) => Promise<OriginalServerState>;
  /** Whether the server's data directory has been created. @throws Failure `db-no-server`. */
  readonly isInitialized: (deadline: Deadline) => Promise<boolean>;
  /** Why the set-up cannot log in to the running server or lacks privileges there, with what to do. Changes nothing. */
  readonly rightsProblem: (deadline: Deadline) => Promise<string | undefined>;
  /** Where this node's server keeps its files, by its configuration and, if it runs, by its own answer. @throws Failure `db-*`. */
  readonly fileLocations: (deadline: Deadline) => Promise<FileLocation[]>;
  /** Where configuration that stays on this node would put them after a takeover. @throws Failure `db-provision`. */
  readonly locallyConfiguredFiles: (deadline: Deadline) => Promise<FileLocation[]>;
  /**
   * Starts the server. Also called where it runs: a restart that an earlier run has begun may be under way still, and is waited for.
   * @throws Failure `unit-start`, `db-provision`.
   */
  readonly start: (before: OriginalServerState, deadline: Deadline) => Promise<void>;
  /** Lets the server, which runs, listen at the address and gives the clients access. @throws Failure `unit-start`, `db-provision`. */
  readonly open: (wanted: WantedDatabase, before: OriginalServerState, deadline: Deadline) => Promise<void>;
  /** The hosts from which xCAT's account has access, where the server keeps that with the account. @throws Failure `db-provision`. */
  readonly hosts: (deadline: Deadline) => Promise<string[]>;
  /** Gives xCAT's existing account access from the address and the clients too, without a restart. @throws Failure `db-provision`. */
  readonly admit: (wanted: WantedDatabase, deadline: Deadline) => Promise<void>;
  /** Those of these addresses from where xCAT's account cannot use its database. @throws Failure `db-provision`. */
  readonly withoutAccess: (addresses: readonly string[], deadline: Deadline) => Promise<string[]>;
  /** Takes back what `open` and `admit` did; `hosts` are those from before. @throws Failure `unit-start`, `db-provision`. */
  readonly close: (before: OriginalServerState, hosts: readonly string[], deadline: Deadline) => Promise<void>;
  /**
   * xCAT stays on this node alone, without a virtual address: gives its account access at localhost, and undoes what `open` and
   * `admit` did. `hosts` are those from before, where it is known that they did it. @throws Failure `unit-start`, `db-provision`.
   */
  readonly localize: (
    wanted: WantedDatabase,
    before: OriginalServerState,
    hosts: readonly string[] | undefined,
    deadline: Deadline,
  ) => Promise<void>;
  /** Whether xCAT's database or its account is there. @throws Failure `db-provision`. */
  readonly exists: (deadline: Deadline) => Promise<boolean>;
  /** Makes the database, empty, and its account; removes what an earlier try has made. @throws Failure `db-provision`. */
  readonly create: (wanted: WantedDatabase, deadline: Deadline) => Promise<void>;
  /** Puts rows into the tables of xCAT's database, which are empty: all or none, and counts them. @throws Failure `db-provision`, `xcat-dump`. */
  readonly fill: (
    tables: readonly TableContent[],
    wanted: WantedDatabase,
    deadline: Deadline,
    stop: AbortSignal,
  ) => Promise<void>;
  /** Takes database, account and settings away again. @throws Failure `db-provision`. */
  readonly withdraw: (before: OriginalServerState, deadline: Deadline) => Promise<void>;
}

/** The names that xCAT's own set-up programs give the database. */
export const databaseName = 'xcatdb';

/** Runs statements by a client's standard input, since they may hold a password. `stop` ends it early. @throws Failure `db-provision`. */
export async function runStatements(
  server: string,
  client: (options: RunOptions) => Promise<CommandResult>,
  statements: string,
  deadline: Deadline,
  stop: AbortSignal | undefined,
): Promise<string> {
  const result = await client({ deadline, timeoutMs: 60_000, input: `${statements};\n`, stop });
  if (result.code === 0) return result.stdout.trim();
  // Standard output has the results of earlier statements, and no error.
  const cause = failureCause({ ...result, stdout: '' });
  throw new Failure('db-provision', `${server} rejected a set-up statement: ${cause}`);
}
