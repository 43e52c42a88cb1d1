import type { Fingerprint, Fingerprints } from '../../host/files/fingerprint';
import { parentDirs } from '../../host/files/paths';
import { isAccountFile } from '../../resources/host-files/own-files';
import { globMatcher, ignoreFile, isOnHostOnlyList } from './compared-paths';
import { Forecast, type Outlook } from './forecast';
import { type HostListing, type Sections, sharedStorageMarker } from './listing';
import type { Scope } from './scope';

/** Two hosts that are compared. */
export interface Pair {
  readonly own: HostListing;
  readonly other: HostListing;
  readonly activeNode: string | undefined;
  /** That of the active node. */
  readonly scope: Scope;
  /** Whether a name follows the management node, or one of the hosts lists it as intended. */
  readonly isExempt: (name: string) => boolean;
  /** The readiness test leaves out what only the active node lacks, because a takeover cures that. */
  readonly isForTakeover: boolean;
  /** What the next start would settle is no difference. */
  readonly forecast: Forecast | undefined;
}

export const ignoreAdvice = `if the difference is intended, list it in ${ignoreFile}`;

export function makePair(
  own: HostListing,
  other: HostListing,
  activeNode: string | undefined,
  isForTakeover = false,
): Pair {
  const { scope } = [own, other].find(({ isActive }) => isActive) ?? own;
  const ignored = [own, other].flatMap((host) => [...host.ignored, ...(host.ignoredByOthers ?? [])]);
  const isExempt = globMatcher([...scope.following, ...ignored]);
  return { own, other, activeNode, scope, isExempt, isForTakeover, forecast: Forecast.of([own, other], isExempt) };
}

/** A name that one host lacks, or that differs. `T` is what a host has of it: a file's fingerprint, or a directory's mode. */
export interface Difference<T = Fingerprint> {
  readonly name: string;
  readonly here: T | undefined;
  readonly there: T | undefined;
}

export interface SectionDiff {
  readonly count: number;
  /** How many of these count only by their size. */
  readonly bySize: number;
  /** Those that are on other storage on this host, and so were not read. */
  readonly elsewhere: readonly string[];
  readonly differences: readonly Difference[];
  readonly directories: readonly Difference<number>[];
  /** Why some files were not compared. */
  readonly gaps: readonly string[];
  /** The same, where the next measurement will compare them. */
  readonly pending: readonly string[];
}

/** Compares the names of a section that pass `isMeant`. A name that an incomplete section lacks is no difference. */
export function compareSection(
  pair: Pair,
  section: keyof Sections,
  isMeant: (name: string) => boolean = () => true,
): SectionDiff {
  const { own, other, isExempt, forecast } = pair;
  const [mine, theirs] = [own.sections[section], other.sections[section]];
  const onlyThere = Object.keys(theirs.files).filter((name) => !entryOf(mine, name));
  const names = [...Object.keys(mine.files), ...onlyThere];
  const isCompared = (name: string) => isMeant(name) && !isExempt(name);
  const found = names
    .filter((name) => entryOf(mine, name)?.[0] !== entryOf(theirs, name)?.[0] && isCompared(name))
    .sort()
    .map((name) => ({ name, here: entryOf(mine, name), there: entryOf(theirs, name) }))
    .filter(
      ({ here, there }) => (here || isComplete(mine)) && (there || isComplete(theirs)) && !isLinkToOwnFile(here, there),
    );
  const differences = found.filter((one) => outlookOf(pair, one) === 'stays');
  const [ownModes = {}, otherModes = {}] = [mine.directories, theirs.directories];
  const withDifferences = new Set(found.flatMap(({ name }) => [name, ...parentDirs(name)]));
  // Only a synclist distributes an empty directory.
  const isLackReported = (name: string) =>
    section === 'synclists' && isComplete(mine) && isComplete(theirs) && !withDifferences.has(name);
  const directories = Object.keys({ ...ownModes, ...otherModes })
    .map((name) => ({ name, here: ownModes[name], there: otherModes[name] }))
    .filter(({ name, here, there }) => here !== there && isCompared(name))
    .filter(({ name, here, there }) => (here !== undefined && there !== undefined) || isLackReported(name))
    .filter(
      ({ name, here, there }) => outlookOf(pair, { name, here: asEntry(here), there: asEntry(there) }) === 'stays',
    );
  const lists = [
    { node: own.node, ...mine },
    { node: other.node, ...theirs },
  ];
  const gaps = lists.flatMap(({ node, gap }) => (gap ? `on ${node}, ${gap}` : []));
  const pending = lists.flatMap(({ node, isBehind }) => (isBehind ? `${node} is still reading its files` : []));
  if (forecast && found.some((one) => outlookOf(pair, one) === 'unlisted')) pending.push(unlistedText(forecast));
  // The readiness test runs all the time, and reports only differences.
  const count = pair.isForTakeover ? names.length : names.filter(isCompared).length;
  const elsewhere = names.filter((name) => entryOf(mine, name)?.[0] === sharedStorageMarker && isCompared(name));
  return { count, bySize: mine.bySize ?? 0, elsewhere, differences, directories, gaps, pending };
}

function outlookOf({ own, forecast }: Pair, { name, here, there }: Difference): Outlook {
  if (!forecast) return 'stays';
  return forecast.active === own ? forecast.outlook(name, here, there) : forecast.outlook(name, there, here);
}

function asEntry(mode: number | undefined): Fingerprint | undefined {
  return mode === undefined ? undefined : [String(mode), 0];
}

export function unlistedText({ passive }: Forecast): string {
  return `${passive.node} has not yet listed the management node's latest files`;
}

/** Whether both hosts have the same link, to a file such as /etc/machine-id that is meant to differ. */
function isLinkToOwnFile(here: Fingerprint | undefined, there: Fingerprint | undefined): boolean {
  const target = here?.[2];
  return target !== undefined && target === there?.[2] && isOnHostOnlyList(target) && !isAccountFile(target);
}

function entryOf({ files }: Fingerprints, name: string): Fingerprint | undefined {
  return Object.hasOwn(files, name) ? files[name] : undefined;
}

export function isComplete({ gap, isBehind }: Fingerprints): boolean {
  return gap === undefined && !isBehind;
}
