import { isBelow } from '../../host/files/paths';
import { errorLine } from '../../host/programs/error-line';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { dbConfigDirectories, dbServerPaths, type ServerEngine } from '../../xcat/database-servers';
import { translatedHbaComplaint } from './postgresql/translated-log';

// Recognises a mistake in a server's shared configuration, from what the server's own programs say about it.

/** What a server objects to. It gives the `line`, or else a `word` that is on that line. */
type Complaint = Readonly<Partial<Record<'what' | 'file' | 'line' | 'word', string>>>;

/** The complaints that keep a server from starting. The groups are the fields of Complaint. */
const complaints: Readonly<Record<ServerEngine, readonly RegExp[]>> = {
  postgresql: [
    /LOG: +(?<what>.*) in file "(?<file>.+?)" line (?<line>\d+)(?=[\s\S]*FATAL: .* contains errors)/,
    /LOG: +(?<what>.*(?:parameter|file|directory) "(?:.*\/)?(?<word>[^"]+)".*)[\s\S]*?FATAL: +configuration file "(?<file>.+)" contains/,
    /LOG: +(?<what>.*)\n(?:.*(?:HINT|DETAIL): .*\n)*.*CONTEXT: +line (?<line>\d+) of configuration file "(?<file>.+)"[\s\S]*FATAL: +could not load/,
    // Debian's programs, and the query of pg_hba_file_rules.
    /^Error: (?<what>invalid line) (?<line>\d+) in (?<file>\S+):/m,
    /^(?<file>\/.+):(?<line>\d+): (?<what>.*)/m,
  ],
  mariadb: [
    /\[ERROR\] .*(?<what>(?:unknown variable|unknown option|Error while setting value '.*' to|option(?=.* requires an)) '-*(?<word>[\w-]+).*)/,
    /(?<what>Character set '(?<word>[\w-]+)' is not a compiled character set)/,
    /error: (?<what>.*) in config file: (?<file>\S+) at line:? (?<line>\d+)[\s\S]*Fatal error in defaults/,
  ],
};

/** A plugin, locale, time zone or limit, which the other host may have. */
const dependsOnHost = /open shared library|parameter "(lc_\w+|\w*timezone|max_stack_depth)"/i;

/**
 * A file or directory that a complaint names, between the quotation marks of any language. Rejected values are quoted too, but they stand
 * after a colon or, like the netmask "/24", have no letter.
 */
const quotedPath = /(?<=(?<!: )["«»] ?)\/[^"«»]*\p{L}[^"«»]*/gu;

/**
 * Returns "FILE:LINE: error" if `serverOutput` blames a file that both nodes share, and nothing in it depends on this host.
 * @throws Failure `storage-*`.
 */
export async function sharedConfigError(
  engine: ServerEngine,
  serverOutput: string,
  deadline: Deadline,
): Promise<string | undefined> {
  const { shared } = dbServerPaths(engine);
  const complaint = findComplaint(engine, serverOutput);
  if (!complaint || dependsOnHost.test(serverOutput)) return undefined;
  const { what = '', word = '', file, line } = complaint;
  // A mistake in an included file outside the shared data affects only this host.
  const paths = [file ?? [], what.match(quotedPath) ?? []].flat();
  if (!paths.every((path) => isBelow(path, shared))) return undefined;
  const files = file ? [file] : dbConfigDirectories(engine);
  const place = line ? `${file}:${line}` : ((await lastLineWith(word, files, deadline)) ?? file);
  return place && `${place}: ${errorLine(what)}`;
}

function findComplaint(engine: ServerEngine, said: string): Complaint | undefined {
  const inEnglish = complaints[engine].map((complaint) => complaint.exec(said)?.groups).find(Boolean);
  return inEnglish ?? (engine === 'postgresql' ? translatedHbaComplaint(said) : undefined);
}

/** The last line outside comments that has this word. In the name of an option, - and _ are the same. */
async function lastLineWith(word: string, paths: readonly string[], deadline: Deadline): Promise<string | undefined> {
  if (paths[0] === undefined) return undefined;
  const pattern = `^[^#;]*(?<![\\w-])(loose[-_])?${word.replace(/[\W_]/g, '.')}(?![\\w-])`;
  const options = ['--recursive', '--with-filename', '--line-number', '--ignore-case', '--perl-regexp'];
  const { stdout } = await sharedStorage(paths[0], deadline).run(['grep', ...options, '-e', pattern, '--', ...paths]);
  return stdout.match(/^.+?\.(conf|cnf):\d+(?=:)/gm)?.at(-1);
}
