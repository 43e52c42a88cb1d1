import { isDeepStrictEqual } from 'node:util';
import { countedList, type Finding, mergeFindings, ok, shortListText, unknown, warning } from '../../findings/finding';
import { type Remedy, remedy, syncCommand } from '../../findings/remedy';
import { hashLimitMiB } from '../../host/files/fingerprint';
import { isBelow } from '../../host/files/paths';
import { shellWord } from '../../host/programs/shell-word';
import { NotApplicable } from '../../inspection/fact';
import { packaged } from '../../inspection/facts/unshared-paths';
import { isAccountFile } from '../../resources/host-files/own-files';
import type { FileUse } from '../../resources/host-files/scan';
import { rootAccount } from '../../resources/host-files/unsettled';
import { versionFile, xcatRoot } from '../../xcat/layout';
import { groupBy } from '../../xcat/references/change';
import { accountAdvice } from './account-advice';
import { globMatcher, ignoreFile, isCopiedOnlyByName, isLoadedByService } from './compared-paths';
import { nonCopyRemedy } from './file-remedies';
import type { Conflict } from './forecast';
import { type SectionName, sharedStorageMarker } from './listing';
import {
  compareSection,
  type Difference,
  ignoreAdvice,
  isComplete,
  type Pair,
  type SectionDiff,
  unlistedText,
} from './pair';
import { configuredScopePaths, type Scope, type TableScope } from './scope';

/** A finding that names only some of the differences has a line for each in `details`. */
export interface DetailedFinding extends Finding {
  readonly details?: readonly string[];
  /** Why some files will be compared only with the next report. */
  readonly pending?: readonly string[];
  /** The files and accounts that differ. */
  readonly names?: readonly string[];
}

/** How many differences each part of the note names. */
const namedLimit = 5;

/** Where xcatd loads plugins, table definitions and monitoring plugins from. */
const isPlugin = globMatcher(
  ['plugin', 'schema', 'monitoring'].map((kind) => `${xcatRoot}/lib/perl/xCAT_${kind}/*.pm`),
);

/**
 * Whether a difference below /opt/xcat or beside a service's configuration is more than a note: a package owns the file, a table or an
 * include names it, or xcatd or a service loads it. Where no package owns xCAT, what both hosts have below /opt/xcat is taken to be part of it.
 */
function matters(pair: Pair, name: string): boolean {
  const hosts = [pair.own, pair.other];
  const isOwned = (path: string) => hosts.some(({ owners }) => owners?.[path] !== undefined);
  const isLoaded = isLoadedByService(name) || (name.startsWith(`${xcatRoot}/lib/perl/`) && name.endsWith('.pm'));
  if (!name.startsWith('/') || isOwned(name) || isLoaded || isListedIn(pair, 'named', name)) return true;
  if (hosts.some(({ sections }) => sections.services.files[name]?.[0] === sharedStorageMarker)) return true;
  return !isOwned(versionFile) && hosts.every(({ sections: { xcat } }) => xcat.files[name] ?? xcat.directories?.[name]);
}

function isListedIn({ own, other }: Pair, section: SectionName, name: string): boolean {
  return name in own.sections[section].files || name in other.sections[section].files;
}

/** Whether the comparison has a file, so that a difference in it would be found. */
function isListed(pair: Pair, name: string): boolean {
  return isListedIn(pair, 'synclists', name) || isListedIn(pair, 'named', name);
}

interface Effects {
  readonly afterFailover: string;
  /** The effect of a file that the active node lacks, if a takeover would cure it. */
  readonly now?: string;
  readonly advice?: string;
  /** The conflicts of the forecast that belong to the finding. */
  readonly uses?: readonly FileUse[];
}

const inputUses: readonly FileUse[] = ['template', 'list', 'plain'];

export function synclistFinding(pair: Pair): DetailedFinding {
  return filesFinding(pair, [fromTables(pair, 'synclists', ({ tables }) => tables?.sources ?? [])], {
    afterFailover: "updatenode -F and packimage would distribute the other node's files",
    uses: ['source', 'synclist'],
  });
}

/** The site's own templates, package lists and scripts among the files that tables name. An upgrade changes none of them. */
function siteTemplates(tables: TableScope | undefined): string[] {
  return tables?.named.filter((name) => !isBelow(name, packaged)) ?? [];
}

/**
 * The part of `takeoverFileFinding` that xCAT would use without an error: the active node's templates, where the other has another version
 * or none. xCAT takes a missing exclude list or partition file for an empty one.
 */
export function templateFinding(pair: Pair): DetailedFinding {
  const templates = siteTemplates(pair.scope.tables);
  const active = pair.activeNode === pair.own.node ? pair.own : pair.other;
  const isMeant = (name: string) => templates.includes(name) && name in active.sections.named.files;
  return filesFinding(pair, [fromTables(pair, 'named', configuredScopePaths, isMeant)], {
    afterFailover: "nodeset and genimage would use the other node's files",
    uses: inputUses,
  });
}

export function pluginFinding(pair: Pair): DetailedFinding {
  if (hasOtherXcat(pair)) throw new NotApplicable("xCAT's versions differ, see nodes-files");
  return filesFinding(pair, [{ ...compareSection(pair, 'xcat', isPlugin), bySize: 0 }], {
    afterFailover: 'commands would be missing or behave differently',
    now: 'the commands of the plugins that it lacks are missing',
  });
}

export function credentialFinding(pair: Pair): DetailedFinding {
  return filesFinding(pair, [fromTables(pair, 'credentials', ({ tables }) => tables?.users ?? [])], {
    afterFailover: 'xcatd may refuse that user',
    now: "a user without credentials there cannot run xCAT's commands",
    advice: 'give the user an account on all nodes',
    uses: ['credentials'],
  });
}

/** The rest of what a takeover depends on. */
export function takeoverFileFinding(pair: Pair): DetailedFinding {
  const { own, other, scope, isForTakeover } = pair;
  const isOnlyNamed = (name: string) => !isListedIn(pair, 'services', name) && !isListedIn(pair, 'xcat', name);
  const named = scope.tables ? [fromTables(pair, 'named', configuredScopePaths, isOnlyNamed)] : [];
  const ofServices = compareSection(pair, 'services', (name) => matters(pair, name));
  const ofXcat = hasOtherXcat(pair)
    ? []
    : [compareSection(pair, 'xcat', (name) => !isPlugin(name) && matters(pair, name))];
  const ofFiles = filesFinding(pair, [ofServices, ...named, ...ofXcat], {
    afterFailover: 'xCAT or a service at the virtual address would behave differently',
    uses: inputUses,
  });
  const found = withSudoRules(pair, ofFiles);
  const areVersionsDifferent = own.xcatVersion && other.xcatVersion && own.xcatVersion !== other.xcatVersion;
  // The readiness test has its own rule for the version.
  if (!hasOtherXcat(pair) || (isForTakeover && areVersionsDifferent)) return found;
  const [mine = 'none', theirs = 'none'] = [own.xcatVersion, other.xcatVersion];
  const versions = warning(
    `xCAT is ${mine} on ${own.node} and ${theirs === mine ? 'another build' : theirs} on ${other.node}, so ${xcatRoot} is not compared`,
    'install the same version on all nodes',
  );
  return { ...found, ...mergeFindings(versions, found) };
}

/** sudo skips a name with a dot. */
const sudoRules = /^\/etc\/sudoers\.d\/[^./]+$/;

/** Adds the files with rules of sudo that only the passive node has, and that no synclist names. They may have been revoked. */
function withSudoRules(pair: Pair, found: DetailedFinding): DetailedFinding {
  const active = [pair.own, pair.other].find(({ node }) => node === pair.activeNode);
  const isSurplus = (name: string) =>
    sudoRules.test(name) && !isListed(pair, name) && !active?.sections.other.files[name];
  const { differences } = compareSection(pair, 'other', isSurplus);
  if (!active || differences.length === 0) return found;
  const texts = differences.map((one) => differenceText(pair, one));
  const names = differences.map(({ name }) => name);
  const evidence = {
    ...countedList('files of sudo are only on the passive node', texts),
    effect: 'those rules still apply on the passive node',
  };
  const surplus = warning(evidence, [namedSyncAdvice(names), ignoreAdvice]);
  return { ...found, ...mergeFindings(found, surplus), names: [...(found.names ?? []), ...names] };
}

function hasOtherXcat({ own, other, isExempt }: Pair): boolean {
  const sections = [own.sections.xcat, other.sections.xcat];
  const [here, there] = sections.map(({ files }) => files[versionFile]?.[0]);
  const isKnown = sections.every((section) => versionFile in section.files || isComplete(section));
  return isKnown && here !== there && !isExempt(versionFile);
}

/** Compares a section if both hosts have listed the same part of the scope for it. */
function fromTables(
  pair: Pair,
  section: SectionName,
  partOf: (scope: Scope) => readonly string[],
  isMeant?: (name: string) => boolean,
): SectionDiff {
  const { own, other, scope } = pair;
  const nothing = { count: 0, bySize: 0, elsewhere: [], differences: [], directories: [], gaps: [], pending: [] };
  if (!scope.tables) {
    const active = [own, other].find(({ isActive }) => isActive);
    if (!active) throw new NotApplicable("no active node has read xCAT's tables yet");
    return { ...nothing, gaps: [`${active.node} could not read xCAT's tables`] };
  }
  const wanted = partOf(scope);
  const late = [own, other].find((host) => !isDeepStrictEqual(partOf(host.scope), wanted));
  return late
    ? { ...nothing, pending: [`${late.node} has not yet listed the files that the tables now name`] }
    : compareSection(pair, section, isMeant);
}

/** A digest and a time do not tell which host is right. */
export const syncAdvice = remedy`on the host whose files are right, run ${syncCommand}`;
/** For files that `sync` copies or deletes only if they are named. */
function namedSyncAdvice(names: readonly string[]): Remedy {
  const words = names.filter((name) => !/[\p{Cc}\p{Cs}]/u.test(name)).slice(0, namedLimit);
  if (words.length === 0) return [];
  const command = `xcatha-setup sync ${words.map(shellWord).join(' ')}`;
  return remedy`sync changes the files of logins, storage and the cluster only if you name them, on the host whose files are right: ${{ command }}`;
}

const passwordAdvice = remedy`on the host where root has the right password, run ${{ command: 'xcatha-setup sync user:root' }}`;

const notAll = 'not all files were compared';
const gapAdvice = remedy`if this lasts, see ${{ command: 'journalctl -u xcatha-compare' }}; share a large tree with --share, or list it in ${ignoreFile}`;

function filesFinding(
  pair: Pair,
  parts: readonly SectionDiff[],
  { afterFailover, now, advice, uses = [] }: Effects,
): DetailedFinding {
  const { own, other, activeNode, isForTakeover, forecast } = pair;
  const isCured = ({ here, there }: Difference) =>
    now !== undefined && ((activeNode === own.node && !here) || (activeNode === other.node && !there));
  const differences = parts.flatMap((part) => part.differences).filter((one) => !(isForTakeover && isCured(one)));
  const gaps = parts.flatMap((part) => part.gaps);
  const isMeant = (one: Conflict) => one.uses.some((use) => uses.includes(use));
  // The comparison knows nothing of owners and accounts, and its copy of the tables may be older.
  const compared = new Set(differences.flatMap(({ name, here, there }) => [name, here?.[2], there?.[2]]));
  const conflicts = forecast?.conflicts.filter((one) => isMeant(one) && !compared.has(one.name)) ?? [];
  const unlisted = forecast?.unlisted.some((one) => isMeant(one) && !isListed(pair, one.name))
    ? [unlistedText(forecast)]
    : [];
  const pending = [...new Set([...parts.flatMap((part) => part.pending), ...unlisted])];
  const uncompared = [
    ...gaps.map((gap) => unknown(`${notAll}: ${gap}`, gapAdvice)),
    ...pending.map((why): Finding => ({ severity: 'skipped', evidence: `${notAll}: ${why}` })),
  ];
  const directories = parts.flatMap((part) => part.directories);
  if (differences.length + directories.length + conflicts.length === 0) {
    const total = (name: 'count' | 'bySize') => parts.reduce((sum, part) => sum + part[name], 0);
    const large = total('bySize') > 0 ? `, ${total('bySize')} above ${hashLimitMiB} MiB only by size` : '';
    const elsewhere = parts.flatMap((part) => part.elsewhere).map(nameText);
    const unread =
      elsewhere.length > 0 ? `; not read, because it is not on a local disk: ${shortListText(elsewhere)}` : '';
    const compared = ok(`${total('count')} compared with ${other.node}${large}${unread}`);
    return { ...mergeFindings(compared, ...uncompared), pending };
  }
  const texts = [
    ...differences.map((one) => differenceText(pair, one)),
    ...directories.map((one) => modeText(pair, one)),
    ...conflicts.map(conflictText),
  ];
  const effects = [
    ...(differences.some(isCured) ? [`while ${activeNode} is active, ${now}`] : []),
    ...(differences.every(isCured) && directories.length + conflicts.length === 0
      ? []
      : [`after a failover, ${afterFailover}`]),
  ];
  const isCopyable = (one: Difference) => nonCopyRemedy(pair, one) === undefined;
  const forSync = [
    ...differences.filter(isCopyable),
    ...directories,
    ...conflicts.filter(({ name }) => name === rootAccount || (name.startsWith('/') && !isAccountFile(name))),
  ].map(({ name }) => name);
  const steps = [
    ...(advice ? [advice] : []),
    ...new Set(differences.flatMap((one) => nonCopyRemedy(pair, one) ?? [])),
    accountAdvice(conflicts),
    forSync.every(isCopiedOnlyByName) ? [] : syncAdvice,
    namedSyncAdvice(forSync.filter(isCopiedOnlyByName)),
    ignoreAdvice,
  ];
  const found = warning(
    { ...countedList(`files differ from ${other.node}`, texts), effect: effects.join('; ') },
    steps,
  );
  const names = [...differences, ...directories, ...conflicts].map(({ name }) => name);
  return { ...mergeFindings(found, ...uncompared), pending, names };
}

function conflictText({ name, reason }: Conflict): string {
  return `${nameText(name)} ${reason}`;
}

function modeText({ own, other }: Pair, { name, here, there }: Difference<number>): string {
  if (here === undefined || there === undefined)
    return `the directory ${nameText(name)} is missing on ${here === undefined ? own.node : other.node}`;
  return `${nameText(name)} has mode ${here.toString(8)} on ${own.node} and ${there.toString(8)} on ${other.node}`;
}

/** A name with a line end or an escape sequence must not disturb the output. */
export function nameText(name: string): string {
  return /\p{Cc}/u.test(name) ? JSON.stringify(name) : name;
}

function differenceText(pair: Pair, difference: Difference): string {
  const { here, there } = difference;
  const name = nameText(difference.name);
  if ([here?.[0], there?.[0]].includes(sharedStorageMarker))
    return `${name} leads to shared or network storage only on ${here?.[0] === sharedStorageMarker ? pair.own.node : pair.other.node}`;
  if (!here || !there) return `${name} is missing on ${here ? pair.other.node : pair.own.node}`;
  const last = here[1] > there[1] ? pair.own.node : pair.other.node;
  return `${name} differs on ${pair.other.node}${here[1] === there[1] ? '' : ` (changed last on ${last})`}`;
}

/** A note on the other files, the packages, and useless lines of the ignore file. It is never a warning. */
export function minorFileFinding(pair: Pair): DetailedFinding {
  const { own, other } = pair;
  const rest = compareSection(pair, 'other');
  const local = compareSection(pair, 'local');
  const packages = compareSection(pair, 'packages');
  const beside = (hasOtherXcat(pair) ? (['services'] as const) : (['services', 'xcat'] as const)).map((section) =>
    compareSection(pair, section, (name) => !matters(pair, name)),
  );
  const all = [...beside, rest, local];
  const differences = all.flatMap((one) => one.differences);
  const unmatched = own.unmatched?.filter((pattern) => other.unmatched?.includes(pattern)).map(nameText) ?? [];
  const modes = all.flatMap((one) => one.directories).map((one) => modeText(pair, one));
  const ofRoot = pair.forecast?.conflicts.filter(({ name, uses }) => name === rootAccount && uses.length === 0) ?? [];
  const clashes = ofRoot.map(conflictText);
  const gaps = new Set([rest, local, packages].flatMap((one) => [...one.gaps, ...one.pending]));
  const parts = [
    ...(clashes.length > 0 ? [shortListText(clashes, namedLimit)] : []),
    ...differenceNotes(pair, differences, 'files'),
    ...(modes.length > 0 ? [shortListText(modes, namedLimit)] : []),
    ...differenceNotes(pair, packages.differences, 'packages'),
    ...(unmatched.length > 0 ? [`lines of ${ignoreFile} that match nothing: ${shortListText(unmatched)}`] : []),
    ...[...gaps].map((gap) => `not all were compared: ${gap}`),
  ];
  if (parts.length === 0)
    return ok(`${rest.count + local.count} files and ${packages.count} packages compared with ${other.node}`);
  const packageText = ({ name, here, there }: Difference) =>
    `package ${name}: ${here?.[0] ?? 'none'} on ${own.node}, ${there?.[0] ?? 'none'} on ${other.node}`;
  return {
    ...ok(parts.join('; ')),
    remedy: [
      ofRoot.length > 0 ? passwordAdvice : [],
      remedy`copy what the management node needs with xcatha-setup sync PATH, and list the rest in ${ignoreFile}; to see each: ${{ command: 'xcatha-setup check --all' }}`,
    ],
    details: [
      ...clashes,
      ...differences.map((one) => differenceText(pair, one)),
      ...modes,
      ...packages.differences.map(packageText),
    ],
  };
}

/** Names a few of those that only this host has, that only the other has, and that differ. */
function differenceNotes({ own, other }: Pair, all: readonly Difference[], what: 'files' | 'packages'): string[] {
  const byHeading = {
    [`only on ${own.node}`]: all.filter(({ there }) => !there),
    [`only on ${other.node}`]: all.filter(({ here }) => !here),
    [what === 'files' ? 'that differ' : 'in other versions']: all.filter(({ here, there }) => here && there),
  };
  return Object.entries(byHeading).flatMap(([heading, some]) => {
    const names = byDirectory(some.map(({ name }) => nameText(name)));
    return names.length > 0 ? `${what} ${heading}: ${shortListText(names, namedLimit)}` : [];
  });
}

/** Several files below one directory, such as /etc/slurm, become that directory, with their number. */
function byDirectory(names: readonly string[]): string[] {
  const groups = groupBy(names, (name) => /^(\/usr\/local|\/opt\/xcat|\/\w+)\/[^/]+\//.exec(name)?.[0] ?? name);
  return [...groups].flatMap(([top, some]) => (some.length > 2 ? `${top} (${some.length} files)` : some));
}
