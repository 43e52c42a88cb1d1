import type { Message } from '../../findings/finding';
import { type CommandResult, failureCause, type RunOptions } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import type { VirtualAddresses } from './listeners';
import type { TableContent } from './sqlite-migration';

/** The database to create for xCAT on this node. */
export interface DatabaseSpec {
  /** The virtual address, where xCAT is to reach it. */
  readonly address: string;
  /** The addresses that also need access: all nodes that can become active, and xCAT's service nodes. */
  readonly clients: readonly string[];
  /** The password of its account. */
  readonly password: string;
}

/** The server's state before the set-up, kept for a rollback. */
export interface OriginalServerState {
  readonly unit: string;
  /** The listen addresses that an administrator had set, for an engine where the set-up changes them. */
  readonly listens?: string;
  /** The set-up leaves PostgreSQL's lc_messages unchanged. That of releases up to 0.7.0 did not. */
  readonly keepsLanguage?: boolean;
}

/** A file or directory that a database needs. */
export interface FileLocation {
  /** The setting, tablespace or link that names it. */
  readonly what: string;
  readonly path: string;
}

/**
 * Prepares a database server for xCAT during the set-up. It does the work of pgsqlsetup and mysqlsetup (docs/xcat.md, section 3), but in
 * steps that can be killed and repeated, without passwords in arguments, and on current releases.
 */
export interface ServerProvisioner {
  /** The name of xCAT's account, as in xCAT's own set-up programs. */
  readonly account: string;
  /** The variable that xCAT's own set-up program takes its password from. */
  readonly passwordVariable: string;
  /** Lists the prerequisites that this node lacks, each with advice. `address` is the main virtual one. */
  readonly missing: (address: string) => Message[];
  /** What will be done, for the plan. */
  readonly plan: (wanted: DatabaseSpec) => string[];
  /** What else `open` and `admit` would change, for the plan. @throws Failure `db-*`. */
  readonly editWarnings?: (deadline: Deadline) => Promise<string[]>;
  /** Returns the line for cfgloc. */
  readonly location: (wanted: DatabaseSpec) => string;
  /** Reads the server's current state. @throws Failure `db-no-server`. */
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
   * Starts the server. Also called when it is running, to wait for a restart that an earlier run may have begun.
   * @throws Failure `unit-start`, `db-provision`.
   */
  readonly start: (before: OriginalServerState, deadline: Deadline) => Promise<void>;
  /**
   * The virtual addresses that the running server's configuration lacks: the main one, and those of the other networks in which it
   * listens. @throws Failure `db-provision`.
   */
  readonly missingListeners: (virtual: VirtualAddresses, deadline: Deadline) => Promise<string[]>;
  /** Makes the server listen on those from its next start, unless it has a `manualListenSetting`. @throws Failure `db-provision`. */
  readonly listen: (virtual: VirtualAddresses, deadline: Deadline) => Promise<void>;
  /** What the administrator must do instead, where that setting is not in the shared data. */
  readonly manualListenSetting?: () => string | undefined;
  /** Gives the clients access, and restarts the server so that `listen` takes effect. @throws Failure `unit-start`, `db-provision`. */
  readonly open: (wanted: DatabaseSpec, before: OriginalServerState, deadline: Deadline) => Promise<void>;
  /** The hosts from which xCAT's account has access, where the server keeps that with the account. @throws Failure `db-provision`. */
  readonly hosts: (deadline: Deadline) => Promise<string[]>;
  /** Gives xCAT's existing account access from the address and the clients too, without a restart. @throws Failure `db-provision`. */
  readonly admit: (wanted: DatabaseSpec, deadline: Deadline) => Promise<void>;
  /** Like `admit`, and makes the server listen on the address too from its next start. @throws Failure `db-provision`. */
  readonly addAddress: (wanted: DatabaseSpec, deadline: Deadline) => Promise<void>;
  /** Reverts `addAddress`, for an address that the management node no longer has. @throws Failure `db-provision`. */
  readonly dropAddress: (address: string, deadline: Deadline) => Promise<void>;
  /** Returns the addresses from which xCAT's account cannot use its database. @throws Failure `db-provision`. */
  readonly withoutAccess: (addresses: readonly string[], deadline: Deadline) => Promise<string[]>;
  /** Reverts `listen`, `open` and `admit`. `hosts` are those that had access before. @throws Failure `unit-start`, `db-provision`. */
  readonly close: (before: OriginalServerState, hosts: readonly string[], deadline: Deadline) => Promise<void>;
  /**
   * Prepares for xCAT to run on this node alone, without a virtual address: gives its account access from localhost, and reverts `open` and
   * `admit`. `hosts` are those that had access before the set-up, if known. @throws Failure `unit-start`, `db-provision`.
   */
  readonly localize: (
    wanted: DatabaseSpec & { readonly virtual: readonly string[] },
    before: OriginalServerState,
    hosts: readonly string[] | undefined,
    deadline: Deadline,
  ) => Promise<void>;
  /** Whether xCAT's database or its account is there. @throws Failure `db-provision`. */
  readonly exists: (deadline: Deadline) => Promise<boolean>;
  /** Creates the empty database and its account, after removing any left by an earlier attempt. @throws Failure `db-provision`. */
  readonly create: (wanted: DatabaseSpec, deadline: Deadline) => Promise<void>;
  /**
   * Inserts the rows into xCAT's empty tables in one transaction, and verifies the row counts. @throws Failure `db-provision`, `xcat-dump`.
   */
  readonly fill: (
    tables: readonly TableContent[],
    wanted: DatabaseSpec,
    deadline: Deadline,
    stop: AbortSignal,
  ) => Promise<void>;
  /** Removes the database and the account from the running server. @throws Failure `db-provision`. */
  readonly drop: (deadline: Deadline) => Promise<void>;
}

/** The name that xCAT's own set-up programs give the database. */
export const databaseName = 'xcatdb';

/** The lines of a list of a server's databases, which always has the server's own. @throws Failure `db-provision` if it is empty. */
export function listedDatabases(server: string, answer: string): string[] {
  if (answer === '') throw new Failure('db-provision', `the client of ${server} printed no list of databases`);
  return answer.split('\n');
}

/**
 * Runs statements through a client's standard input, since they may contain a password. `stop` aborts the client. @throws Failure
 * `db-provision`.
 */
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
  throw new Failure('db-provision', `an SQL statement for ${server} failed: ${cause}`);
}
