import { escapeRegExp } from '../../../host/regexp';
import { databaseName } from '../provision';

/** What `GRANT ALL` gives on a database in every supported release. An account can only grant what it has. */
const databasePrivileges = [
  ...[
    'SELECT',
    'INSERT',
    'UPDATE',
    'DELETE',
    'CREATE',
    'DROP',
    'REFERENCES',
    'INDEX',
    'ALTER',
    'CREATE TEMPORARY TABLES',
  ],
  ...['LOCK TABLES', 'EXECUTE', 'CREATE VIEW', 'SHOW VIEW', 'CREATE ROUTINE', 'ALTER ROUTINE', 'EVENT', 'TRIGGER'],
];

/** The privileges that the set-up needs and that an account lacks, from its `SHOW GRANTS`. */
export function missingPrivileges(showGrants: string): string[] {
  const grants = [...showGrants.matchAll(/^GRANT (.+?) ON (?:\*|`(.+?)`)\.\* TO (.*)$/gm)].map(
    ([, list = '', pattern, rest = '']) => ({
      privileges: list.split(', '),
      pattern,
      mayGrant: /\bGRANT OPTION\b/.test(rest),
    }),
  );
  const on = (database?: string) =>
    grants.filter(({ pattern }) => pattern === undefined || database?.match(likePattern(pattern)));
  const has = (privilege: string, database?: string) =>
    on(database).some(({ privileges }) => privileges.includes(privilege) || privileges.includes('ALL PRIVILEGES'));
  const needs: readonly (readonly [text: string, isMet: boolean])[] = [
    ['CREATE USER', has('CREATE USER')],
    ['SELECT on mysql.*', has('SELECT', 'mysql')],
    [`ALL on ${databaseName}.*`, databasePrivileges.every((privilege) => has(privilege, databaseName))],
    [`GRANT OPTION on ${databaseName}.*`, on(databaseName).some(({ mayGrant }) => mayGrant)],
  ];
  return needs.filter(([, isMet]) => !isMet).map(([text]) => text);
}

/**
 * The SQL condition that a Y/N column of the account tables is set. mysql.user is a view whose letters have the collation of the session
 * that created it, and the server refuses to compare them with a literal of another collation.
 */
export function isYes(column: string): string {
  return `CONVERT(${column} USING ascii) = 'Y'`;
}

/** Converts a pattern of SQL's LIKE, as accounts and grants have them, to a regular expression. */
export function likePattern(pattern: string): string {
  return `^${escapeRegExp(pattern).replaceAll('%', '.*').replaceAll('_', '.')}$`;
}
