import { type CommandResult, failureCause, notInstalledFailure } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import type { ReasonId } from '../../ocf/exit-reasons';
import type { Problem } from '../../ocf/failure';
import type { DatabaseConnection } from '../../xcat/cfgloc';
import type { ServerEngine } from '../../xcat/database-servers';
import type { PackageNames } from '../../xcat/distribution';
import type { Database, DatabaseContext } from './database';

/** A database server of this node. */
export interface Server {
  /** The unit that runs it, without `.service`. */
  readonly unit: string;
  /** The data directory, as configured for the server. */
  readonly data: string;
}

/** What xcat-db remembers of its server. */
export interface StartedServer extends Server {
  /** The mistake in its configuration that has kept it down so far. */
  readonly mistake?: string | undefined;
  /** The port on which it has answered xCAT's query at its start. */
  readonly port?: number;
}

/** Runs a read-only query with a timeout. */
type Query = (question: string, connection: DatabaseConnection, context: DatabaseContext) => Promise<CommandResult>;

/** Sends a query to a server that is running. */
export type AskServer = (question: string) => Promise<CommandResult>;

/** The behaviour that differs between database servers. */
export interface ServerKind extends Pick<Database, 'version' | 'runningUnits'> {
  readonly engine: ServerEngine;
  /** For messages. */
  readonly name: string;
  /** The account that it runs as, and its group. */
  readonly account: string;
  /** The possible names of the client program, and the package that usually provides it. */
  readonly client: { readonly names: readonly string[]; readonly from: PackageNames };
  /** Whether a command line is that of the server's program. */
  readonly isServer: (commandLine: string) => boolean;
  /** The signal for an immediate shutdown, with recovery at the next start. Undefined if only SIGKILL does that. */
  readonly immediateStopSignal?: string;
  /** Lines for the [Service] section of its unit while the cluster owns it. */
  readonly unitSettings: readonly string[];
  /** The setting for the server's listen addresses, named in advice. */
  readonly listenSetting: string;
  /** Units that start it at boot where they are enabled; `unit` is the one that the administrator named. */
  readonly bootUnits: (unit?: string) => readonly string[];
  /** The server of the `unit` that the administrator named, at this port, or else the one that ran last. @throws Failure `db-no-server`. */
  readonly find: (port: number | undefined, deadline: Deadline, unit?: string) => Promise<Server>;
  /** The servers that this node would run on the data below a shared directory, attached or not. @throws Failure `storage-*`. */
  readonly dataBelow: (directory: string, deadline: Deadline) => Promise<Server[]>;
  /** Checks that the installed server version can use the data. @throws Failure `db-version`, `db-no-data`. */
  readonly requireFittingVersion: (server: Server, context: DatabaseContext) => Promise<void>;
  /** Returns the last lines of the server's log file, which Red Hat uses instead of the journal. Never throws. */
  readonly ownLog: (server: Server, deadline: Deadline) => Promise<string>;
  /** Removes files left by a crash that would keep the server from starting. Called when no process uses the data. */
  readonly removeStaleFiles?: (server: Server, context: DatabaseContext) => Promise<void>;
  /** Has the server's program read its configuration without starting, and returns its complaints. Never throws. */
  readonly checkConfig: (server: Server, deadline: Deadline, ask?: AskServer) => Promise<string>;
  /** Asks a running server for the mistakes that `checkConfig` misses, as "FILE:LINE: error". */
  readonly mistakesQuery?: string;
  /** Over xCAT's connection. */
  readonly query: Query;
  /** As the server's superuser, through its socket. */
  readonly adminQuery: Query;
  /**
   * Follows the waiting sessions of xCAT's account to the head of their chain of locks. Each row is "ID idle session of USER". If the
   * server cannot tell which session holds the lock, there is a row for each one that may.
   */
  readonly lockQuery: (connection: DatabaseConnection) => string;
  /** The command line with which root lists all sessions. Only a server that cannot always tell the holder of a lock has one. */
  readonly listSessionsCommand?: () => string;
  /** The command line with which root ends a session. */
  readonly endSessionCommand: (id: string, connection: DatabaseConnection) => string;
  /** The column name `key`, quoted as this server requires. */
  readonly keyColumn: string;
  /** The query that lists settings under which a power cut or a kill loses committed transactions. */
  readonly riskySettingsQuery: string;
  /** Text that the client adds to its error messages and that explains nothing. */
  readonly errorBoilerplate: RegExp;
  /** What the error of a failed `query` means. Undefined counts as `db-silent`. Never throws. */
  readonly classifyError: (
    stderr: string,
    connection: DatabaseConnection,
    context: DatabaseContext,
  ) => Promise<ReasonId | undefined>;
}

/**
 * Looks up a row of xCAT's site table over the connection, and returns why that failed. Whether the row exists says nothing about the
 * server; xcat-services judges the contents. @throws Failure `missing-program` (5).
 */
export async function querySiteTable(
  kind: ServerKind,
  connection: DatabaseConnection,
  context: DatabaseContext,
): Promise<Problem | undefined> {
  const { host, user } = connection;
  const question = `SELECT COUNT(*) FROM site WHERE ${kind.keyColumn} = 'xcatdport'`;
  const result = await kind.query(question, connection, context);
  if (result.missing) throw notInstalledFailure(kind.client.names[0] ?? '');
  if (result.code === 0) return undefined;
  const classifiedId =
    result.code === undefined ? 'db-waits' : await kind.classifyError(result.stderr, connection, context);
  const id = classifiedId ?? 'db-silent';
  // Drop the client's boilerplate, because Pacemaker truncates exit reasons.
  const stderr = result.stderr.replace(kind.errorBoilerplate, '');
  const words = failureCause({ ...result, stderr: withoutUnusualUser(stderr, user) });
  const cause = id === 'db-waits' ? `no answer within ${context.statementTimeoutMs} ms` : words;
  return { id, message: `${kind.name} at ${host}: ${cause}` };
}

/** If two fields of cfgloc are swapped, the name that the server rejects is the password. */
function withoutUnusualUser(text: string, user: string): string {
  return ['', 'xcatadm', 'xcatadmin'].includes(user) ? text : text.replaceAll(user, '***');
}

/** Describes the settings under which a power cut or a kill loses committed transactions. @throws Error if the query fails. */
export async function riskySettings(
  kind: ServerKind,
  connection: DatabaseConnection,
  context: DatabaseContext,
): Promise<string[]> {
  const result = await kind.query(kind.riskySettingsQuery, connection, context);
  if (result.code !== 0) throw new Error(`cannot read the settings of ${kind.name}: ${failureCause(result)}`);
  return result.stdout.split('\n').filter(Boolean);
}

export function isOlderVersion(version: string, other: string): boolean {
  return /^\d/.test(version) && version.localeCompare(other, 'en', { numeric: true }) < 0;
}
