import type { ReasonId } from '../../../ocf/exit-reasons';
import type { DatabaseConnection } from '../../../xcat/cfgloc';
import type { DatabaseContext } from '../database';

/** By SQLSTATE, with the names from PostgreSQL's documentation, "PostgreSQL Error Codes". */
const reasons: Readonly<Record<string, ReasonId>> = {
  '28000': 'db-access', // invalid_authorization_specification
  '28P01': 'db-access', // invalid_password
  '3D000': 'db-access', // invalid_catalog_name
  '42501': 'db-access', // insufficient_privilege
  '42P01': 'db-tables', // undefined_table
  '53300': 'db-connections', // too_many_connections
  '55000': 'db-access', // object_not_in_prerequisite_state: the database allows no connections
  '55P03': 'db-busy', // lock_not_available
  '57014': 'db-busy', // query_canceled
  '57P03': 'db-starting', // cannot_connect_now
};

/** psql prints no SQLSTATE for a failed login. These are its own messages, and the server's usual ones in English. */
const loginErrors: readonly (readonly [RegExp, ReasonId])[] = [
  [/timeout expired|timed out/i, 'db-waits'],
  [/due to (statement|lock) timeout/, 'db-busy'],
  [/too many clients|too many connections|remaining connection slots/, 'db-connections'],
  [/is starting up|shutting down|not yet accepting|in recovery mode/, 'db-starting'],
  [/authentication failed|password retrieved from file|no password supplied/, 'db-access'],
  [/no pg_hba.conf entry|(role|database) "[^"]*" does not exist|permission denied/, 'db-access'],
];

/** psql puts two spaces between the server's severity, which may be translated, and its message. */
const serverMessage = /\S: {2}(?:(?<sqlstate>[0-9A-Z]{5}): )?/g;

/** The parts of psql's errors that only name the server, the password file, or a place in PostgreSQL's source. */
export const errorBoilerplate =
  /psql: (error: )?|connection to server at "[^"]*"( \([^)]*\))?, port \d+ failed: |password retrieved from file "[^"]*"|^LOCATION: .*/gm;

/** What an error of psql means, in whichever language the server speaks. */
export async function classifyError(
  stderr: string,
  connection: DatabaseConnection,
  { deadline, statementTimeoutMs }: DatabaseContext,
): Promise<ReasonId | undefined> {
  const messages = [...stderr.matchAll(serverMessage)];
  // Warnings come before the error.
  const sqlstate = messages.map(({ groups }) => groups?.sqlstate).findLast(Boolean);
  // In class 42, the query does not fit the table.
  if (sqlstate !== undefined) return reasons[sqlstate] ?? (sqlstate.startsWith('42') ? 'db-tables' : undefined);

  const matchedId = loginErrors.find(([pattern]) => pattern.test(stderr))?.[1];
  const wasRefused = messages.length > 0 && !/server closed the connection|connection to server was lost/.test(stderr);
  if (matchedId !== undefined || !wasRefused) return matchedId;

  const { tryLogin } = await import('./login.js');
  const login = await tryLogin(connection, deadline.limit(statementTimeoutMs));
  if (login === 'broken') return undefined;
  if (login === 'late') return 'db-waits';
  // The cause has passed, as when a connection becomes free.
  if (login === 'accepted') return 'db-busy';
  return reasons[login.sqlstate];
}
