import { join } from 'node:path';
import { encodingProblem, textLines } from '../host/files/text-file';
import { sharedStorage } from '../host/storage/storage';
import type { Deadline } from '../ocf/deadline';
import type { Problem } from '../ocf/failure';
import { databaseServers, type ServerEngine, serverEngines } from './database-servers';
import { configurationDirectory, type DatabaseEngine } from './layout';

/** The file that tells xCAT how to connect to its database. */
export const cfglocFile = `${configurationDirectory}/cfgloc`;

export interface DatabaseLocation {
  readonly engine: DatabaseEngine | 'other';
  /** Host of the database server; undefined with SQLite, and if the fields of the line cannot be told apart. */
  readonly host: string | undefined;
  /** The file's own word for the engine: the name of Perl's driver. Empty if that is not a known one. */
  readonly word: string;
  /** Why xCAT cannot use the file as it is saved, and what to do. The other fields say what was meant. */
  readonly flaw?: string;
  /** Why the file names no database at all, which for xCAT means SQLite. */
  readonly absence?: 'missing' | 'empty';
}

/** The connection parameters of a database server. Pass the password only to the client program, never into a message. */
export interface DatabaseConnection {
  readonly host: string;
  readonly port: number;
  readonly database: string;
  readonly user: string;
  readonly password: string;
}

/** Parses the text of cfgloc, without the password. A missing file (null) means SQLite. */
export function parseCfgloc(text: string | null): DatabaseLocation {
  const source = sourceOf(text);
  const flaw = flawOf(text ?? '');
  const absence = text === null ? 'missing' : 'empty';
  if (source === '') return { engine: 'sqlite', host: undefined, word: 'SQLite', absence, ...(flaw && { flaw }) };
  const word = source.split(':')[0] ?? '';
  const engine = parseEngine(word);
  const host = hostOf(fieldsOf(text ?? '')?.source ?? '');
  return { engine, host, word: engine === 'other' ? '' : word, ...(flaw && { flaw }) };
}

/** Why xCAT would not work on `database` with this cfgloc. Only a known driver's name is quoted: other text may be the password. */
export function cfglocProblem(
  { engine, word, flaw, absence }: DatabaseLocation,
  database: DatabaseEngine,
): Problem | undefined {
  if (absence !== undefined && database !== 'sqlite')
    return { id: 'bad-cfgloc', message: `${cfglocFile} is ${absence}; ${copyInBackup}` };
  if (flaw !== undefined) return { id: 'bad-cfgloc', message: flaw };
  if (engine === database) return undefined;
  if (engine === 'other') {
    const message = `${cfglocFile} does not begin with ${usualDrivers[database]} and a colon`;
    return { id: 'bad-cfgloc', message };
  }
  const message = `${cfglocFile} says ${word}, the parameter database says ${database}; correct one of them`;
  return { id: 'database-mismatch', message };
}

const copyInBackup = 'a backup has it in xcat.tar';
const usualDrivers: Readonly<Record<DatabaseEngine, string>> = { sqlite: 'SQLite', postgresql: 'Pg', mariadb: 'mysql' };

/** The drivers of Perl's DBI, whose names are case-sensitive. */
const drivers = ['SQLite', 'Pg', 'mysql', 'MariaDB'];

/**
 * Why xCAT cannot use the file: it passes the first line to DBI unchanged, except for the LF. Messages never quote the line, which has a
 * password.
 */
function flawOf(text: string): string | undefined {
  const [first = ''] = /^[^\n]*\n?/.exec(text) ?? [];
  const form = encodingProblem(first);
  if (form) return `${cfglocFile} ${form}, which xCAT cannot read: save it as plain text with LF`;
  const line = lineOf(text);
  if (first.trim() !== line)
    return `${cfglocFile} begins with an empty line or a comment: remove it, xCAT reads one line only`;
  if (first.replace(/\n$/, '') !== line)
    return `${cfglocFile} has blanks around its line, which xCAT takes literally: remove them`;
  if (Number.isNaN(Number(settingOf(sourceOf(text), 'port') ?? 0))) return `${cfglocFile} has a port that is no number`;
  const [word = ''] = line.split(':');
  const driver = drivers.includes(word) ? undefined : drivers.find((name) => parseEngine(name) === parseEngine(word));
  if (driver) return `${cfglocFile} begins with ${word}, a driver that xCAT does not know: write ${driver}`;
  if (!isServer(word) || fieldsOf(text)) return undefined;
  return `${cfglocFile} has a wrong separator or lacks a field: write ${word}:dbname=NAME;host=ADDRESS|USER|PASSWORD`;
}

function isServer(word: string): boolean {
  return serverEngines.some((engine) => engine === parseEngine(word));
}

/**
 * The three fields of a server's line; like xCAT, it ignores any further ones. Undefined if they cannot be told apart, because any part of
 * the line may then be the password.
 */
function fieldsOf(text: string): Record<'source' | 'user' | 'password', string> | undefined {
  const [source = '', user, password] = lineOf(text).split('|');
  const runsOn = [hostOf(source), databaseOf(source), user].some((value) => /[\s,;=]/.test(value ?? ''));
  if (!isServer(source.split(':')[0] ?? '') || !user || password === undefined || runsOn) return undefined;
  return { source, user, password };
}

function hostOf(source: string): string | undefined {
  return settingOf(source, 'host') ?? settingOf(source, 'hostname');
}

function databaseOf(source: string): string | undefined {
  return settingOf(source, 'dbname') ?? settingOf(source, 'database');
}

/** The connection that the text of a cfgloc describes: `Pg:dbname=xcatdb;host=10.0.0.100|xcatadm|password`. A malformed one has no user. */
export function parseConnection(text: string): DatabaseConnection {
  const { source = '', user = '', password = '' } = fieldsOf(text) ?? {};
  const { engine, host } = parseCfgloc(text);
  const usualPort = engine === 'sqlite' || engine === 'other' ? undefined : databaseServers[engine].port;
  return {
    host: host ?? 'localhost',
    port: Number(settingOf(sourceOf(text), 'port') ?? usualPort),
    database: databaseOf(source) ?? 'xcatdb',
    user,
    password,
  };
}

/** The text of a cfgloc that reaches the same database at another host. */
export function replaceCfglocHost(text: string, host: string): string {
  const [source = '', ...secrets] = text.split('|');
  const there = /([:;])(host|hostname)=[^;]+/i;
  const moved = there.test(source) ? source.replace(there, `$1$2=${host}`) : `${source};host=${host}`;
  return [moved, ...secrets].join('|');
}

function sourceOf(text: string | null): string {
  return lineOf(text ?? '').split('|')[0] ?? '';
}

/** The intended line, whatever the file's encoding and line endings. UTF-16 that was read as UTF-8 is reduced to its ASCII characters. */
function lineOf(text: string): string {
  const lines = textLines(text.includes('\0') ? text.replace(/[\0\uFFFD\uDCFE\uDCFF]/g, '') : text).map((line) =>
    line.trim(),
  );
  return lines.find((line) => line !== '' && !line.startsWith('#')) ?? '';
}

function settingOf(source: string, name: string): string | undefined {
  return new RegExp(`[:;]${name}=([^;]+)`, 'i').exec(source)?.[1];
}

/** The engine for a name used in cfgloc, in the output of `lsxcatd -d` or by users. Case is ignored. */
export function parseEngine(word: string): DatabaseLocation['engine'] {
  const name = word.toLowerCase();
  const isMeant = (engine: ServerEngine) => [engine, ...databaseServers[engine].aliases].some((one) => one === name);
  return name === 'sqlite' ? name : (serverEngines.find(isMeant) ?? 'other');
}

/**
 * The text of cfgloc on the shared `directory`, or else at its usual path; null when there is none, which means SQLite. A child process reads
 * it in both cases, because a link left by a crash may lead to hung storage. It contains the password, so never store it in a fact.
 * @throws Failure `storage-*`.
 */
export function readCfgloc(deadline: Deadline, directory?: string): Promise<string | null> {
  return sharedStorage(directory ?? configurationDirectory, deadline).read(join(directory ?? '/', cfglocFile));
}

/** Returns xCAT's connection settings from cfgloc. @throws Failure `storage-*`. */
export async function readConnection(deadline: Deadline, directory?: string): Promise<DatabaseConnection> {
  return parseConnection((await readCfgloc(deadline, directory)) ?? '');
}
