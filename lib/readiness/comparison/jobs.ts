import { basename, join, resolve } from 'node:path';
import { isBelow } from '../../host/files/paths';
import { textLines } from '../../host/files/text-file';
import { xcatRoot } from '../../xcat/layout';
import { findPull } from './pulls';
import {
  guardingBesideSetup,
  isActiveFlag,
  readSchedules,
  type ScheduleEdit,
  type ScheduleEntry,
  stripComments,
} from './schedules';
import type { TrackedFiles } from './tracked-files';

/** What a scheduled job does, as a host reports it. */
export interface Job extends Pick<ScheduleEntry, 'file' | 'place' | 'line'> {
  /** The same for the same job on another host, wherever and whenever it runs there. */
  readonly id: string;
  /** A digest of its commands, with those of the site's scripts that it calls. */
  readonly digest: string;
  /** Whether it works for the management node. */
  readonly isForXcat: boolean;
  /** What it would also do on a passive node, and should not. */
  readonly does?: string | undefined;
  /** The shared path that it would also copy on a passive node, to or from anywhere. */
  readonly copies?: string | undefined;
  /** The host of the pair from which it copies into that path. The test does not make such a job safe. */
  readonly pullsFrom?: string | undefined;
  /** Undefined if it runs on the active node only, or is meant to run on every node. */
  readonly guarding?: ScheduleEdit | undefined;
}

export interface JobSearch {
  readonly inputs: TrackedFiles;
  readonly shared: readonly string[];
  readonly digestOf: (name: string, content: string) => string;
}

/** The programs there come with packages, and are not searched. */
const packaged = ['/bin', '/sbin', '/lib', '/usr/bin', '/usr/sbin', '/usr/lib', '/usr/libexec', '/usr/share', xcatRoot];
const notFiles = ['/dev', '/proc', '/sys', '/run', '/var/log'];
/** How many scripts of one command are read. */
const scriptLimit = 20;
const xcatDirectory = /^(\/opt\/xcat|\$\{?XCATROOT\}?)\/(s?bin|share\/xcat\/tools)\/+(?=\w)/;
const interpreter = /(^|\/)(\.|source|(ba|da|k|z)?sh|perl|python[\d.]*)$/;
const copyPrograms = ['rsync', 'scp', 'unison'];
const homePrefix = /^(~|\$HOME|\$\{HOME\})(?=\/|$)/;
/** A command with the test, after which the rest of its list does not run on a passive node. */
const endsList = /\b(if|for|while|until|case|exit|source)\b|^\s*\.\s/;

/** Options may precede the subcommand. */
const backupCall = /\bxcatha-setup["']?(\s+-\S+(\s+[^\s;&|]+)?)*\s+backup\s/;

/** The scheduled jobs of this host. Never throws. */
export function findJobs({ inputs, shared, digestOf }: JobSearch): Job[] {
  const xcatCommands = new Set(['bin', 'sbin'].flatMap((name) => inputs.names(`${xcatRoot}/${name}`)));
  const effectOf = (code: string): string | undefined => {
    // xcatha-setup knows by itself what to do on a passive node.
    const words = wordsOf(code.replace(/\bxcatha-setup\b[^;&|\n]*/g, ''));
    const command = words.find((word) => xcatDirectory.test(word) || xcatCommands.has(word.replace(/^\.\//, '')));
    const path = shared.find((one) => words.some((word) => isBelow(word, [one])));
    return command ? `runs ${basename(command)}` : path && `uses ${path}`;
  };
  return readSchedules(inputs).map((job): Job => {
    const { file, place, name, line, commands } = job;
    const codes = commands.map((command) => withScripts(command, job, inputs));
    const tests = codes.map((code) => wordsOf(code).includes(isActiveFlag));
    const end = commands.findIndex((command, at) => tests[at] && endsList.test(command));
    const unguarded = codes.filter((_, at) => !tests[at] && (end < 0 || at < end)).join('\n');
    const pull = findPull(codes.join('\n'), shared, inputs);
    const copies = pull?.path ?? copiedPath(unguarded, shared);
    const does = copies ? `copies ${copies}` : effectOf(unguarded);
    const hasTest = tests.includes(true);
    const runsSetup = codes.some((code) => wordsOf(code).some((word) => basename(word) === 'xcatha-setup'));
    const isFine = does === undefined && (hasTest || runsSetup);
    const guarding = runsSetup ? guardingBesideSetup : job.guarding;
    return {
      ...{ file, place, line, does, copies, id: digestOf('job', name), digest: digestOf(name, codes.join('\n')) },
      isForXcat: hasTest || does !== undefined,
      pullsFrom: pull?.host,
      guarding: isFine || pull ? undefined : guarding,
    };
  });
}

/** The places of the jobs that run `xcatha-setup backup`, directly or in one of the site's scripts. Never throws. */
export function findBackupJobs(inputs: TrackedFiles): string[] {
  const backsUp = (job: ScheduleEntry) =>
    job.commands.some((command) => backupCall.test(withScripts(command, job, inputs).replaceAll('\\\n', ' ')));
  return readSchedules(inputs)
    .filter(backsUp)
    .map(({ place }) => place);
}

/** A script may have the path in a variable, so it counts anywhere in the code. */
function copiedPath(code: string, shared: readonly string[]): string | undefined {
  const words = wordsOf(code.replace(/\bxcatha-setup\b[^;&|\n]*|--exclude[= ]\S+/g, ''));
  if (!words.some((word) => copyPrograms.includes(basename(word)))) return undefined;
  // "mn1:/install /" writes to /install.
  const localPath = (word: string, at: number) =>
    word.includes(':') ? join(words[at + 1] ?? '', basename(word)) : word;
  const paths = words.map((word, at) => localPath(word, at).replace(homePrefix, '/root'));
  return shared.find((one) => paths.some((path) => isBelow(path, [one])));
}

function wordsOf(text: string): string[] {
  return text.split(/[\s;&|<>()`'"=,]+/);
}

/** Adds the code of the site's scripts that a command calls. */
function withScripts(command: string, job: ScheduleEntry, inputs: TrackedFiles): string {
  const pathOf = pathFinder(job, inputs);
  const texts = [command];
  const seen = new Set<string>();
  // The iteration includes the texts that it adds.
  for (const text of texts) {
    const words = wordsOf(text).filter((word) => !word.startsWith('-'));
    for (const [at, path] of words.map(pathOf).entries()) {
      if (path === undefined || seen.has(path) || texts.length > scriptLimit) continue;
      seen.add(path);
      const code = scriptCode(path, words[at - 1] ?? '', inputs);
      if (code !== undefined) texts.push(code);
    }
  }
  return texts.join('\n');
}

/** The code of a file without its comments, if it is one of the site's scripts. `wordBefore` precedes its name in the command. */
function scriptCode(path: string, wordBefore: string, inputs: TrackedFiles): string | undefined {
  if (isBelow(path, [...packaged, ...notFiles])) return undefined;
  const stats = inputs.stats(path);
  if (!stats) inputs.watch(path);
  if (!stats?.isFile()) return undefined;
  const isScript = (stats.mode & 0o111) !== 0 || /\.(sh|pl|py)$/.test(path) || interpreter.test(wordBefore);
  const text = isScript ? inputs.text(path) : undefined;
  return text === undefined || text.includes('\0') ? undefined : stripComments(text);
}

/** Returns a function that gives the file which a word of the job may name. */
function pathFinder(
  { user, commands, searchPath = [] }: ScheduleEntry,
  inputs: TrackedFiles,
): (word: string) => string | undefined {
  const account = textLines(inputs.text('/etc/passwd') ?? '').find((line) => line.startsWith(`${user}:`));
  const home = account?.split(':')[5] ?? (user === 'root' ? '/root' : `/home/${user}`);
  const expand = (word: string) => word.replace(homePrefix, () => home);
  const current = resolve(home, expand(/\bcd\s+([^\s;&|]+)/.exec(commands.join(';'))?.[1] ?? '.'));
  const searched = [current, '/usr/local/sbin', '/usr/local/bin', ...searchPath.map(expand)];
  const directories = searched.filter((path) => path.startsWith('/') && path !== home && !isBelow(path, packaged));
  const programs = new Map(directories.flatMap((path) => inputs.names(path).map((name) => [name, join(path, name)])));
  return (word) => {
    const path = expand(word);
    if (path.startsWith('/')) return path;
    return programs.get(path) ?? (/^[\w.-]+(\/|\.(sh|pl|py)$)/.test(path) ? join(current, path) : undefined);
  };
}
