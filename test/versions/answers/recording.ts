import { basename } from 'node:path';
import type { LoginResult } from '../../../lib/resources/database/postgresql/login';
import { defaultServers, type ServerVersion, servers } from '../table';

// What the recorder writes, and test/unit/resources/database/recorded-answers.test.ts replays.

export const recordingsDirectory = 'test/unit/resources/database/recorded';

/** A server whose answers are recorded. */
export interface Subject extends ServerVersion {
  /** Its lc_messages, without the encoding. Unset for English. */
  readonly locale?: string;
}

/** conda-forge's builds have no translations, so Debian 13's PostgreSQL stands for the newer versions. Russian also translates FATAL. */
export const subjects: readonly Subject[] = [
  ...Object.values(defaultServers),
  ...Object.values(servers),
  { ...servers['postgresql-13'], locale: 'de_DE' },
  { ...defaultServers.postgresql, locale: 'de_DE' },
  { ...defaultServers.postgresql, locale: 'ru_RU' },
  { engine: 'postgresql', version: '17', profile: 'debian13', locale: 'de_DE' },
  { ...servers['mariadb-11.8'], locale: 'de_DE' },
];

export function nameOf({ engine, version, locale }: Subject): string {
  return [engine, version, locale].filter(Boolean).join('-');
}

/** What a server has answered in one situation. */
export interface Situation {
  /** By question. An empty output is left out, and so is the code 0. */
  readonly answers: Record<string, { code?: number; stdout?: string; stderr?: string }>;
  /** How a login without psql has ended. */
  login?: LoginResult;
  /** The log of a start that has failed. */
  log?: string;
}

export interface Recording {
  /** The server's own words for its version. */
  readonly version: string;
  /** By question. The answers are valid only as long as xcatha asks in the same way. */
  readonly commands: Record<string, string>;
  readonly situations: Record<string, Situation>;
}

/** What xcatha asks a server, and how the command is recognised. */
const questions = {
  site: /FROM site/,
  locks: /WITH RECURSIVE/,
  rules: /pg_hba_file_rules/,
  plugins: /information_schema.plugins/,
  configuration: /^(postgres -C|mariadbd --help)/,
};

/** Names the question that a command asks, if any, and returns the command without what differs between runs. */
export function identify(program: string, args: readonly string[]): { question?: string; command: string } {
  const command = [basename(program), ...args]
    .join(' ')
    .replace(/\s+/g, ' ')
    .replace(/(?<=--defaults-file=)\S+/, 'FILE')
    .replace(/(?<= -p )\d+/i, 'PORT');
  const topic = Object.keys(questions).find((name) => questions[name].test(command));
  const asSuperuser = /^setpriv|--protocol=socket/.test(command);
  return { question: topic && asSuperuser ? `${topic}, as superuser` : topic, command };
}
