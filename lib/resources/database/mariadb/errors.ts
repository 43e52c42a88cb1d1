import type { ReasonId } from '../../../ocf/exit-reasons';

/** By the server's error number, because its messages may be translated. */
const reasons: Readonly<Record<string, ReasonId>> = {
  1040: 'db-connections', // max_connections
  1044: 'db-access', // no privilege on the database
  1045: 'db-access', // a wrong account or password
  1049: 'db-access', // no such database
  1102: 'db-access', // an invalid name of a database
  1130: 'db-access', // no account for this host
  1142: 'db-access', // no privilege on the table
  1143: 'db-access', // no privilege on the column
  1146: 'db-tables', // no such table
  1203: 'db-connections', // max_user_connections
  1205: 'db-busy', // lock_wait_timeout
  1226: 'db-connections', // a limit of the account
  1698: 'db-access', // the account logs in without a password
  1820: 'db-access', // an expired password
  1862: 'db-access', // the same, with disconnect_on_expired_password
  1969: 'db-busy', // max_statement_time
  3159: 'db-access', // require_secure_transport
  4151: 'db-access', // a locked account
};

/**
 * A client that would have used TLS wraps an error that arrives before the handshake in one of its own:
 * "ERROR 2002 (HY000): Received error packet before ...: 1040 - Too many connections". Without this part, the server's number follows ERROR.
 */
export const errorBoilerplate = /(?<=ERROR )2\d{3} \(\w+\): .*?:\s+(?=\d{4} - )/;

/** The numbers from 2000 on are the client's own, and 110 is ETIMEDOUT. */
const timedOut = /ERROR 20\d\d .*\b110\b\)?$/m;

/** What root has to do if the server has a password for it. */
export const rootPasswordAdvice = 'write its password into /root/.my.cnf, as password=… below [client], on both nodes';

/** Adds that advice to the error of a program that root has run, if the server has refused the login. */
export function withRootLoginAdvice(error: string): string {
  return /\berror:? (1045|1698)\b/i.test(error) ? `${error}; root cannot log in: ${rootPasswordAdvice}` : error;
}

/** What an error of MariaDB's client means. */
export async function classifyError(stderr: string): Promise<ReasonId | undefined> {
  const error = stderr.replace(errorBoilerplate, '');
  if (timedOut.test(error)) return 'db-waits';
  const [, number = '', sqlstate] = /ERROR (\d+)(?: \((\w{5})\))?/.exec(error) ?? [];
  // The class 42S is about tables and their columns.
  return reasons[number] ?? (sqlstate?.startsWith('42S') ? 'db-tables' : undefined);
}
