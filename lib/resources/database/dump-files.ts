import { createReadStream, type ReadStream } from 'node:fs';
import { readAtMost } from '../../host/files/text-file';

// The files in which a backup has a database server. Loading any of them by hand changes at most the database that the client was given:
// a database's dump names none, and a script that does name them begins with the command that ends the client.

export interface Dump {
  readonly file: string;
  /** The database into which it is loaded. Undefined for a script that selects its databases itself. */
  readonly database?: string;
}

/** The dump of xCAT's database. */
export const dumpName = 'database.sql';
export const definitionsName = 'definitions.sql';
export const accountsName = 'accounts.sql';
export const dumpMs = 24 * 3600_000;

/** Both psql and MariaDB's client quit at this. */
const quit = '\\q';
export const scriptHeading = `${quit}\n-- Only xcatha-setup restore goes past the line above, since this file changes the whole server.\n`;

/** Gives each database its file. */
export function dumpsOf(databases: readonly string[], ofXcat: string): Required<Dump>[] {
  const escaped = (name: string) => name.replace(/[^\w\p{Letter}]/gu, encodeURIComponent);
  return databases.map((database) => ({
    file: database === ofXcat ? dumpName : `database-${escaped(database)}.sql`,
    database,
  }));
}

/** Opens a file for loading, with its line numbers unchanged. Throws system errors. */
export function openDump(file: string): ReadStream {
  return createReadStream(file, { start: readAtMost(file, quit.length).toString() === quit ? quit.length : 0 });
}
