import type { Deadline } from '../../ocf/deadline';
import type { Problem } from '../../ocf/failure';
import type { Log } from '../../ocf/log';

/** What an engine needs to know about the current action. */
export interface DatabaseContext {
  /** The resource's id. Default: the one that xcatha-setup registers. */
  readonly resource?: string;
  readonly deadline: Deadline;
  readonly log: Log;
  /** The timeout of one health query. */
  readonly statementTimeoutMs: number;
  /** Do not change whether the server starts at boot. The set-up does that in a separate step, which it can roll back. */
  readonly keepsBoot?: boolean;
  /** The unit that runs the server, if the administrator has named one. */
  readonly unit?: string | undefined;
}

/** A database engine that xCAT can use. Failures are thrown as Failure, and a check returns what only degrades it. */
export interface Database {
  /** Starts the database, and returns once xCAT's tables can be used. */
  start(context: DatabaseContext): Promise<void>;
  /**
   * Stops the database, and returns once no process on this node uses the data. Works with unresponsive storage, and without the start's
   * parameters.
   */
  stop(context: DatabaseContext): Promise<void>;
  /** A cheap check that the database is up, for the regular monitor. */
  check(context: DatabaseContext): Promise<Problem | undefined>;
  /**
   * Why xCAT would wait for the database: `xcatd-waits` if it does not answer at xCAT's address, or `db-locked` with the session that
   * others wait for. The message is a whole exit reason. Takes up to twice `statementTimeoutMs`. Never throws.
   */
  whyWaiting(context: DatabaseContext): Promise<Problem | undefined>;
  /**
   * Why xcatd must not be started: cfgloc does not lead to the server that xcat-db runs, or that rejects xCAT or lacks its tables. The
   * message is a whole exit reason. Never throws.
   */
  whyUnusable(context: DatabaseContext): Promise<Problem | undefined>;
  /** Checks the data itself, for the monitor at depth 10. */
  checkDeeply(context: DatabaseContext): Promise<Problem | undefined>;
  /**
   * Returns the part of the installed server's version that determines its data format, or undefined if there is no server or it reports
   * none. If several are installed, `expected` is preferred.
   */
  version(context: DatabaseContext, expected?: string): Promise<string | undefined>;
  /** The units that would start the server at boot. */
  bootUnits(): readonly string[];
  /** The units of this engine that run on this node now. */
  runningUnits(): readonly string[];
}
