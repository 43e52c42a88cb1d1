import { lstatSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { refuse } from '../../changes/runner/refusal';
import { type Message, warning } from '../../findings/finding';
import { realPath } from '../../host/files/path-lookup';
import { isBelow } from '../../host/files/paths';
import { sortedUnique } from '../../host/lists';
import { tryCall } from '../../ocf/failure';
import { ignoreFile, isCopiedOnlyByName, isOnHostOnlyList } from '../../readiness/comparison/compared-paths';
import { comparisons, runComparisons } from '../../readiness/comparison/comparisons';
import { nameText } from '../../readiness/comparison/file-findings';
import { nonCopyRemedy } from '../../readiness/comparison/file-remedies';
import type { HostListing, SectionName } from '../../readiness/comparison/listing';
import { compareSection, type Pair } from '../../readiness/comparison/pair';
import { passiveWrites } from '../../readiness/comparison/passive-writes';
import { lostAccounts } from '../../resources/host-files/accounts/decide';
import { isAccountFile } from '../../resources/host-files/own-files';
import { readReport } from '../../resources/host-files/report';
import { rootAccount } from '../../resources/host-files/unsettled';
import { bootFileDirs, databaseEngines, standardPaths } from '../../xcat/layout';
import { otherStorage } from './host';

// Finds the files and accounts that the arguments of `xcatha-setup sync` stand for.

export interface Selection {
  /** Paths, `user:NAME` and `group:NAME`. */
  readonly names: readonly string[];
  /** Those that were not named one by one. */
  readonly implied: ReadonlySet<string>;
  readonly warnings: readonly Message[];
}

const fileSections: readonly SectionName[] = ['synclists', 'named', 'xcat', 'services', 'other', 'local'];

export function isAccount(name: string): boolean {
  return /^(user|group):/.test(name);
}

/** For an active node that does not involve the other host: the conflicts that it has with the saved files. */
export function selectConflicts(given: readonly string[]): string[] {
  const files = readReport().unsettled.flatMap(({ name }) => (isAccount(name) ? [] : name));
  const expand = (path: string) => files.filter((name) => isBelow(name, [path]));
  const names = given.length === 0 ? files : given.flatMap((one) => (expand(one).length > 0 ? expand(one) : one));
  return sortedUnique(names);
}

/** The named files that are in conflict on this active node, and that the other host must not get, such as a keytab. */
export function conflictsNotToCopy(given: readonly string[], pair: Pair): string[] {
  const conflicts = pair.own.isActive ? selectConflicts([]) : [];
  return given.filter((name) => conflicts.includes(name) && pathProblem(name, pair));
}

/** A directory stands for the differences that the comparison has found in it. @throws Refusal. */
export function select(words: readonly string[], pair: Pair): Selection {
  const lost = pair.forecast?.accounts?.conflicts.filter(({ kind }) => kind === 'lost').map(({ name }) => name) ?? [];
  const given = words.flatMap((name) => (name === lostAccounts && lost.length > 0 ? lost : name));
  refuse(...given.map((name) => pathProblem(name, pair)));
  const written = pair.own.isActive ? [] : passiveWrites();
  const known = given.length === 0 ? obstaclesToReadiness(pair) : [...allDifferences(pair), ...written];
  const isDirectory = (path: string) =>
    known.some((name) => name.startsWith(`${path}/`)) ||
    bootFileDirs.includes(path) ||
    (realPath(path, '/', otherStorage()) !== undefined && tryCall(() => lstatSync(path).isDirectory()));
  const directories = given.filter((name) => !isAccount(name) && isDirectory(name));
  refuse(...directories.map((path) => directoryProblem(path, known, pair)));
  const named = given.filter((name) => !directories.includes(name));
  const found = known.filter((name) => !named.includes(name) && (given.length === 0 || isBelow(name, directories)));

  const warnings: Message[] = [];
  const isTaken = (name: string): boolean => {
    if (isBelow(name, pair.scope.shared)) {
      const isStale = !pair.own.isActive && !written.includes(name);
      if (isStale) warnings.push(`${nameText(name)} is left out: check does not list it as written on this host`);
      return !isStale;
    }
    const advice = isAccount(name) ? undefined : adviceAgainst(name, pair);
    const what = named.includes(name) ? 'is copied only because it was named' : 'is left out';
    if (advice) warnings.push(warning(`${nameText(name)} ${what}`, advice));
    return named.includes(name) || !advice;
  };
  const pathsOf = (name: string) => (isAccount(name) ? [name] : realPaths(name, pair));
  const [explicit = [], implied = []] = [named, sortedUnique(found)].map((all) => all.filter(isTaken).flatMap(pathsOf));
  // A link may lead to a file that must not be copied.
  refuse(...explicit.map((name) => pathProblem(name, pair)));
  const allowed = implied.filter((name) => {
    const problem = pathProblem(name, pair);
    if (problem) warnings.push(problem);
    return !problem && !explicit.includes(name);
  });
  return { names: sortedUnique([...explicit, ...allowed]), implied: new Set(allowed), warnings };
}

function obstaclesToReadiness(pair: Pair): string[] {
  const forTakeover = comparisons.filter(({ weight }) => weight === 'takeover');
  const compared = runComparisons(forTakeover, pair).flatMap(({ names = [] }) => names);
  const conflicts = pair.own.isActive ? selectConflicts([]) : [];
  return [...compared, ...conflicts].filter((name) => !isAccount(name) || name === rootAccount);
}

function allDifferences(pair: Pair): string[] {
  const compared = fileSections.flatMap((section) => {
    const { differences, directories } = compareSection(pair, section);
    return [...differences, ...directories].map(({ name }) => name);
  });
  return [...compared, ...obstaclesToReadiness(pair)];
}

/** Why a path is not copied. */
function pathProblem(path: string, { scope, isExempt, activeNode }: Pair): string | undefined {
  if (isAccount(path)) return undefined;
  const name = nameText(path);
  if (isAccountFile(path))
    return `${name} is never copied whole: ordinary accounts move by themselves, and sync ${rootAccount} copies root's password`;
  const xcatData = databaseEngines.flatMap((engine) => standardPaths(engine));
  if (isBelow(path, scope.shared) && (isBelow(path, bootFileDirs) || !isBelow(path, xcatData))) {
    // Without an active node, the copy would reach only the other host's own directory.
    return activeNode ? undefined : `${name} is shared: start the management node on the other host first`;
  }
  if (isBelow(path, [...scope.shared, ...scope.following, ...(scope.mounted ?? [])]))
    return `${name} moves with the management node: edit it on the active node`;
  if (isExempt(path)) return `${name} is listed in ${ignoreFile} as an intended difference`;
  const isOwn = path !== ignoreFile && (isOnHostOnlyList(path) || isBelow(path, ofThisHost));
  return isOwn ? `${name} belongs to one host: edit it on each` : undefined;
}

const ofThisHost = ['/boot', '/dev', '/proc', '/run', '/sys', '/var/lib/xcatha', '/var/lib/pacemaker'];

function directoryProblem(path: string, known: readonly string[], { own, other, scope }: Pair): string | undefined {
  if (isBelow(path, scope.shared)) {
    if (!own.isActive) return undefined;
    return `${nameText(path)} is shared: to copy what was written there on ${other.node}, run this command on ${other.node}`;
  }
  const isCompared = fileSections.some((section) => own.sections[section].directories?.[path] !== undefined);
  if (isCompared || known.some((name) => isBelow(name, [path]))) return undefined;
  return `${nameText(path)} is a directory that is not compared between the hosts: name its files`;
}

function entryOf({ sections }: HostListing, name: string) {
  return fileSections.map((section) => sections[section].files[name]).find(Boolean);
}

function adviceAgainst(name: string, pair: Pair): string | undefined {
  if (isCopiedOnlyByName(name))
    return 'a mistake in it could cost both hosts their logins, storage or cluster: name it only if it is meant to be the same';
  return nonCopyRemedy(pair, { name, here: entryOf(pair.own, name), there: entryOf(pair.other, name) });
}

/** Where the name leads on this host. If it is a link that the comparison follows, its target is meant too. */
function realPaths(name: string, { own, scope }: Pair): string[] {
  if (isBelow(name, scope.shared)) return [name];
  const directory = tryCall(() => realPath(dirname(name), '/', otherStorage())) ?? dirname(name);
  return [join(directory, basename(name)), entryOf(own, name)?.[2] ?? []].flat();
}
