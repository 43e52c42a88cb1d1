import { basename } from 'node:path';
import { trimSlash } from '../../host/files/paths';
import { textLines } from '../../host/files/text-file';
import { shellWord } from '../../host/programs/shell-word';
import { unitDirectories } from '../../host/programs/unit-files';
import type { TrackedFiles } from './tracked-files';

// Reads what cron, anacron and systemd's timers run.

export const isActiveFlag = '--is-active';
const guard = `/usr/sbin/xcatha-failover ${isActiveFlag}`;
const siteUnits = '/etc/systemd/system';

/** A line or the beginning of a command to write, and where. */
export interface ScheduleEdit {
  readonly where: string;
  readonly line: string;
}

/** For a job that also runs xcatha-setup. The test must not precede that, or a backup would no longer fail when no node is active. */
export const guardingBesideSetup: ScheduleEdit = {
  where: 'leave xcatha-setup in that job, and move the other commands to a script that begins with',
  line: `${guard} || exit 0`,
};

/** A line of a crontab, a script that cron runs, or an enabled timer. */
export interface ScheduleEntry {
  readonly file: string;
  /** For messages: the file, and in a crontab the line. */
  readonly place: string;
  readonly name: string;
  readonly user: string;
  /** Each runs whatever the result of the one before. */
  readonly commands: readonly string[];
  /** The directories that the crontab sets as PATH. */
  readonly searchPath?: readonly string[] | undefined;
  /** A crontab's line, unless it may hold a password. */
  readonly line?: string | undefined;
  /** What makes it run on the active node only. */
  readonly guarding: ScheduleEdit;
}

/** Never throws. */
export function readSchedules(inputs: TrackedFiles): ScheduleEntry[] {
  const lines = crontabs(inputs).flatMap((table) => linesOf(table, inputs.text(table.file) ?? ''));
  return [...lines, ...periodicScripts(lines, inputs), ...timers(inputs)];
}

export function stripComments(text: string): string {
  return textLines(text)
    .map((line) => line.replace(/(^|\s)#.*/, '').trim())
    .filter(Boolean)
    .join('\n');
}

/** The files of a directory, without the copies that cron passes over. */
function cronFiles(inputs: TrackedFiles, directory: string): string[] {
  return inputs
    .names(directory)
    .filter((name) => !/^[.#]|(~|,v?|\.(rpm\w+|dpkg-\w+|ucf-\w+|swp))$/.test(name))
    .map((name) => `${directory}/${name}`);
}

interface Crontab {
  readonly file: string;
  /** Undefined if each line names a user. */
  readonly owner?: string;
  /** Matches a job: when it runs, and the rest. */
  readonly syntax: RegExp;
}

function crontabs(inputs: TrackedFiles): Crontab[] {
  const syntax = /^\s*(@\w+|-?[\d*~]\S*(?:\s+\S+){4})\s+(\S.*)$/;
  const ofUsers = ['', '/crontabs', '/tabs'].flatMap((name) => cronFiles(inputs, `/var/spool/cron${name}`));
  return [
    ...['/etc/crontab', ...cronFiles(inputs, '/etc/cron.d')].map((file) => ({ file, syntax })),
    ...ofUsers.map((file) => ({ file, owner: basename(file), syntax })),
    { file: '/etc/anacrontab', owner: 'root', syntax: /^\s*([@\d]\w*\s+\d+\s+\S+)\s+(\S.*)$/ },
  ];
}

/** One command of a list that is separated by semicolons. */
const listItem = /(?:\\.|"[^"]*"|'[^']*'|\([^)]*\)|\{[^}]*\}|[^;])+/g;

function linesOf({ file, owner, syntax }: Crontab, text: string): ScheduleEntry[] {
  const lines = textLines(text);
  const variables = new Map(lines.flatMap(assignmentIn));
  const searchPath = variables.get('PATH')?.match(/[^:"'\s]+/g) ?? undefined;
  return lines.flatMap((line, at): ScheduleEntry[] => {
    const [, times, rest = ''] = syntax.exec(line) ?? [];
    if (times === undefined) return [];
    const user = owner ?? rest.replace(/\s.*/, '');
    const command = (owner ? rest : rest.slice(user.length)).trim();
    const code = stripComments(command.replace(/\$\{?(\w+)\}?/g, (word, name) => variables.get(name) ?? word));
    const place = `${file} line ${at + 1}`;
    return [
      {
        file,
        place,
        name: `${user} ${command.replace(/\s+/g, ' ')}`,
        user,
        searchPath,
        guarding: mayBeShown(command) ? guardedLine(place, owner, times, user, command) : guardedStart(place, user),
        commands: code.includes('$?') ? [code] : (code.match(listItem) ?? []),
        line: mayBeShown(command) ? `${times} ${owner ? '' : `${user} `}${command}` : undefined,
      },
    ];
  });
}

function guardedLine(
  place: string,
  owner: string | undefined,
  times: string,
  user: string,
  command: string,
): ScheduleEdit {
  return {
    where: owner === undefined || owner === 'root' ? `replace ${place} with` : `move ${place} to /etc/cron.d as`,
    line: `${times} ${owner === 'root' ? '' : 'root '}${guardedCommand(command, user)}`,
  };
}

/** For a command that is not shown. A line with a part left out would be pasted as it is. */
function guardedStart(place: string, user: string): ScheduleEdit {
  if (user === 'root') return { where: `in ${place}, insert before the command`, line: `${guard} || exit 0;` };
  return {
    where: `make ${place} a job of root in /etc/cron.d, with its command in quotes after`,
    line: `${guard} && runuser -l ${shellWord(user)} -c`,
  };
}

/** A user's command in the form that runs on the active node only. It is for root, because nobody else can ask whether the node is active. */
function guardedCommand(command: string, user: string): string {
  if (user !== 'root') return `${guard} && runuser -l ${shellWord(user)} -c ${shellWord(command)}`;
  const isList = /;|\|\||&\s/.test(command.replaceAll('&&', ''));
  return isList ? `${guard} || exit 0; ${command}` : `${guard} && ${command}`;
}

/** None of their options takes a password as a `plainWord`. */
const harmlessProgram = /(^|\/)(tabprune|tabdump|dumpxCATdb|updatenode|xdcp|xcatha-failover|xcatha-setup|exit)$/;
const plainWord = /^[\w./~,+-]+$/;
const pathOrRedirection = /^(\d?>>?|\d>&\d|(\d?>>?)?\/[\w./*+-]*)$/;

/** Any argument may be a password, so a command is shown only if all are known to be harmless. */
function mayBeShown(command: string): boolean {
  const calls = command.split(/&&|\|\|?|;/).map((call) => call.trim().split(/\s+/));
  const isHarmless = ([program = '', ...words]: readonly string[]) =>
    plainWord.test(program) &&
    words.every((word) => pathOrRedirection.test(word) || (harmlessProgram.test(program) && plainWord.test(word)));
  return calls.every(isHarmless);
}

function assignmentIn(line: string): [name: string, value: string][] {
  const [, name, value = ''] = /^\s*(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
  return name === undefined ? [] : [[name, value]];
}

/** The scripts in cron's usual directories, and in those that a line without the test gives to run-parts. */
function periodicScripts(lines: readonly ScheduleEntry[], inputs: TrackedFiles): ScheduleEntry[] {
  const named = lines
    .map(({ commands }) => commands.join(';'))
    .filter((code) => !code.includes(isActiveFlag))
    .flatMap((code) => [...code.matchAll(/\brun-parts(?:\s+-\S+)*\s+(\/[^\s;&|)]+)/g)])
    .map(([, directory = '']) => trimSlash(directory));
  const usual = ['hourly', 'daily', 'weekly', 'monthly'].map((period) => `/etc/cron.${period}`);
  const files = [...new Set([...usual, ...named])].flatMap((directory) => cronFiles(inputs, directory));
  return files.flatMap((file) => {
    const text = inputs.text(file);
    if (text === undefined || ((inputs.stats(file)?.mode ?? 0) & 0o111) === 0) return [];
    const guarding = { where: `begin ${file} with`, line: `${guard} || exit 0` };
    return [{ file, place: file, name: basename(file), user: 'root', commands: [stripComments(text)], guarding }];
  });
}

function timers(inputs: TrackedFiles): ScheduleEntry[] {
  const links = [
    ...inputs.names(siteUnits).flatMap((name) => (/\.(wants|requires)$/.test(name) ? `${siteUnits}/${name}` : [])),
    // A package may enable its own timer.
    ...unitDirectories.map((directory) => `${directory}/timers.target.wants`),
  ];
  const enabled = links.flatMap((directory) => inputs.names(directory)).filter((name) => name.endsWith('.timer'));
  return [...new Set(enabled)].map((timer) => {
    const service = unitValues(inputs, timer, /^Unit$/).at(-1) ?? timer.replace(/timer$/, 'service');
    const values = unitValues(inputs, service, /^(Exec(Condition|Start\w*)|WorkingDirectory|Environment)$/);
    return {
      ...{ file: timer, place: timer, name: timer, user: 'root' },
      commands: [values.map((value) => value.replace(/^[-@+!:]+/, '')).join('\n')],
      // The plus runs it as root, whatever the unit's user.
      guarding: { where: `add to [Service] of ${service}`, line: `ExecCondition=+${guard}` },
    };
  });
}

/** The values of some settings in a unit's file and in the site's drop-ins. */
function unitValues(inputs: TrackedFiles, unit: string, keys: RegExp): string[] {
  const names = [...new Set([unit, unit.replace(/@.*\./, '@.')])];
  const files = names.flatMap((name) => unitDirectories.map((directory) => `${directory}/${name}`));
  const main = files.map((file) => inputs.text(file)).find((text) => text !== undefined);
  const dropIns = names.flatMap((name) =>
    inputs
      .names(`${siteUnits}/${name}.d`)
      .filter((file) => file.endsWith('.conf'))
      .map((file) => inputs.text(`${siteUnits}/${name}.d/${file}`)),
  );
  return textLines([main, ...dropIns].join('\n').replaceAll('\\\n', ' '))
    .flatMap(assignmentIn)
    .flatMap(([key, value]) => (keys.test(key) ? value.trim() : []));
}
