import { run } from '../../../host/programs/run';
import { selfCommand } from '../../../host/programs/self';
import type { DatabaseConnection } from '../../../xcat/cfgloc';

// Finds the SQLSTATE of a refused login. psql prints only the server's message, in the language of lc_messages, which no client can change
// before it has logged in. A child process logs in, because the package pg throws an uncaught error if the server asks for GSSAPI.

/** How a login ended. It is `broken` if the connection failed, or if the server wants something other than a password. */
export type LoginResult = { readonly sqlstate: string } | 'accepted' | 'late' | 'broken';

/** The SQLSTATE when no rule of pg_hba.conf admits the connection. */
const notAuthorized = '28000';

export async function tryLogin(connection: DatabaseConnection, timeoutMs: number): Promise<LoginResult> {
  const [program = '', ...args] = selfCommand(['pg-login']);
  const { code, stdout } = await run(program, args, { input: JSON.stringify(connection), timeoutMs });
  // A child that was killed or could not be started has learnt as little about the server as one that timed out.
  if (code === undefined) return 'late';
  return code === 0 ? JSON.parse(stdout) : 'broken';
}

/** The child's work: it logs in and out. Like psql and xCAT's driver, it prefers TLS and verifies no certificate. */
export async function loginMain(connection: DatabaseConnection): Promise<LoginResult> {
  const result = await logIn(connection, true);
  // The server may have no TLS, or a hostnossl rule may admit the login.
  const isUnauthorized = typeof result === 'object' && result.sqlstate === notAuthorized;
  return isUnauthorized || result === 'broken' ? logIn(connection, false) : result;
}

async function logIn(connection: DatabaseConnection, usesTls: boolean): Promise<LoginResult> {
  const { Client, DatabaseError } = await import('pg');
  const client = new Client({ ...connection, ssl: usesTls && { rejectUnauthorized: false } });
  try {
    await client.connect();
    await client.end();
    return 'accepted';
  } catch (error) {
    return error instanceof DatabaseError && error.code ? { sqlstate: error.code } : 'broken';
  }
}
