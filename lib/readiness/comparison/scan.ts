import { uptimeSeconds } from '../../host/clock';
import { exportsDirectory, listExportsFiles, type NfsExport, parseExports } from '../../host/exports';
import { type DigestCache, Fingerprinter, type Fingerprints } from '../../host/files/fingerprint';
import { leadsIntoAny } from '../../host/files/path-lookup';
import { isBelow } from '../../host/files/paths';
import { sortedUnique } from '../../host/lists';
import { staticHostname } from '../../host/names/static-hostname';
import { canonicalIp } from '../../host/network/ip-address';
import { localIps } from '../../host/network/local-ips';
import { addressPart, readRoutes } from '../../host/network/routes';
import { installedPackages, packageDatabases } from '../../host/packages';
import { processStartTime, procText } from '../../host/programs/processes';
import { run } from '../../host/programs/run';
import { unitProcesses } from '../../host/programs/unit-processes';
import { escapeRegExp } from '../../host/regexp';
import { remoteMountPoints } from '../../host/storage/submounts';
import { pathsThatFailOver } from '../../inspection/facts/unshared-paths';
import type { Deadline } from '../../ocf/deadline';
import { errorText, tryCall } from '../../ocf/failure';
import { corosyncNodes } from '../../pacemaker/corosync';
import { release } from '../../release';
import { ntp } from '../../resources/services/ntp/service';
import { isFromMakentp, timeConfigFiles } from '../../resources/services/ntp/time-config';
import { virtualAddressesHere } from '../../resources/vip/state';
import { homeDirectories } from '../../xcat/files/users';
import { parseXcatVersion, versionFile, xcatRoot } from '../../xcat/layout';
import {
  adminFilePatterns,
  databaseConfigPatterns,
  globMatcher,
  ignoredPatterns,
  ignoreFile,
  isHostSpecific,
  rootCrontabs,
  serviceConfigPaths,
  stripCommentsAndSpace,
} from './compared-paths';
import { includedFiles } from './includes';
import { findJobs, type Job } from './jobs';
import { exportPrefix, type Listing, sharedStorageMarker } from './listing';
import { configuredScopePaths, type Scope } from './scope';
import { type CachedResult, cacheResult, TrackedFiles } from './tracked-files';

const fileLimit = 60_000;
export const routeLimit = 5000;
const readingMs = 15_000;
/** The root file system of the discovery image, whose absolute links do not mean the host's files. */
export const genesisRoot = `${xcatRoot}/share/xcat/netboot/genesis`;
/** How long a new chronyd may take to synchronise, in seconds. */
const synchronisingSeconds = 600;

/** What one measurement keeps for the next, so that it reads only the files that have changed. */
export interface ScanCache {
  readonly digests?: DigestCache;
  /** The expression that was searched for when those were made. */
  readonly words?: string;
  readonly settings?: CachedResult<Settings>;
  readonly included?: CachedResult<string[]>;
  readonly jobs?: CachedResult<Job[]>;
  readonly packages?: CachedResult<Packages>;
}

interface Packages extends Fingerprints, Pick<Listing, 'owners'> {}

interface Settings extends Pick<Listing, 'ignored' | 'xcatVersion'> {
  /** The configuration of the time service, if makentp wrote it. */
  readonly fromMakentp: readonly string[];
  readonly exports: readonly NfsExport[];
}

export type ScanRequest = Pick<Listing, 'isActive' | 'scope' | 'ignoredByOthers'>;

/** Lists this host, and changes nothing. The new `memory` is undefined if it is as it was. @throws Failure as runOk; system errors. */
export async function scanHost(given: ScanRequest, key: Buffer, kept: ScanCache, deadline: Deadline) {
  const unsafe = mayHang(given.scope);
  const hosts = hostWords();
  // What an earlier release has kept lacks the words in the files, and more.
  const former = kept.words === hosts.words.source ? kept : {};
  const settings = await cacheResult(former.settings, unsafe, readSettings);
  const { ignored, xcatVersion, fromMakentp } = settings.value;
  const patterns = sortedUnique([...ignored, ...(given.ignoredByOthers ?? [])]);
  // A time configuration follows only if makentp wrote it.
  const carried = pathsThatFailOver().filter((path) => !Object.values(timeConfigFiles).includes(path));
  const own = sortedUnique([...given.scope.shared, ...carried]);
  const ofDatabase = databaseConfigPatterns(given.scope.shared);
  const listIncluded = (inputs: TrackedFiles) => includedFiles(inputs, ofDatabase, unsafe);
  const included = await cacheResult(former.included, unsafe, listIncluded, ofDatabase.join());
  const scope = given.isActive
    ? { ...given.scope, following: [...own, ...fromMakentp], included: included.value }
    : given.scope;
  const skipped = [...new Set([...scope.following, ...(scope.mounted ?? []), ...own, ...unsafe])];
  const compared = [xcatRoot, '/etc', ...(scope.tables?.sources ?? []), ...configuredScopePaths(scope)];
  const listOwners = (inputs: TrackedFiles) => listPackages(inputs, globMatcher(compared), deadline);
  const packages = await cacheResult(former.packages, [], listOwners, compared.join()).catch(errorText);
  const { owners, ...versions }: Packages =
    typeof packages === 'string' ? { files: {}, gap: packages } : packages.value;
  const reading = deadline.reserving(5000).within(readingMs);
  const limits = { files: fileLimit, reading, skipped, words: hosts.words };
  const printer = new Fingerprinter(key, former.digests ?? {}, limits);
  const search = { shared: scope.shared, digestOf: (name: string, text: string) => printer.digestOf(name, text) };
  // Another release may judge the same jobs differently.
  const jobsKey = [release, ...scope.shared].join();
  const jobs = await cacheResult(former.jobs, unsafe, (inputs) => findJobs({ ...search, inputs }), jobsKey);
  const isMatch = globMatcher(patterns);
  const leftOut = new Set<string>();
  const isIgnored = (path: string) => isMatch(path) && Boolean(leftOut.add(path));
  const files = await listFiles(printer, scope, skipped, isIgnored, deadline);
  const exports = ownExports(printer, settings.value.exports, own.concat(scope.following, scope.directory ?? []));
  const routes = await readRoutes(deadline);
  const listing: Listing = {
    ...{ ...given, scope, ignored, xcatVersion, jobs: jobs.value, owners },
    sections: { ...files, services: joined(files.services, exports), packages: versions },
    namingHosts: [...printer.words].filter(([, words]) => words.some(hosts.isOfHost)).map(([name]) => name),
    forwarding: forwarding(),
    routes: routes.length > routeLimit ? undefined : routes,
    servesTime: await servesTime(scope.tables?.networks ?? [], deadline),
  };
  const derived = { settings, included, jobs, ...(typeof packages !== 'string' && { packages }) };
  const isSame =
    !printer.hasRead && Object.entries(derived).every(([name, one]) => one === former[name as keyof ScanCache]);
  return {
    listing: { ...listing, unmatched: printer.exceededAt ? [] : unmatched(patterns, leftOut, listing) },
    memory: isSame ? undefined : { digests: printer.digests, words: hosts.words.source, ...derived },
  };
}

/** The patterns that have left out no file, and match no other name. The shared paths and the accounts are not known here. */
function unmatched(patterns: readonly string[], leftOut: Iterable<string>, listing: Listing): string[] {
  const { scope, sections, jobs, forwarding, routes = [] } = listing;
  const { networks = [], managed = {} } = scope.tables ?? {};
  const addresses = [...networks, ...Object.values(managed).flat(), ...routes.map(({ to }) => to)];
  const lists = [forwarding, ...Object.values(sections).map(({ files }) => files)];
  const others = patterns.length > 0 ? lists.flatMap(Object.keys).filter((name) => !name.startsWith('/')) : [];
  const names = [...leftOut, ...others, ...jobs.map(({ file }) => file), ...addresses];
  const isKnown = (pattern: string) => !isBelow(pattern, scope.shared) && !/^(user|group):/.test(pattern);
  return patterns.filter((pattern) => isKnown(pattern) && !names.some(globMatcher([pattern])));
}

/** The shared storage, and all that is not known to be local. Their files belong to neither host, and reading them may block. */
export function mayHang({ directory, shared }: Pick<Scope, 'directory' | 'shared'>): string[] {
  return [...(directory === undefined ? [] : [directory]), ...shared, ...remoteMountPoints()];
}

/** The jobs of a host that is not compared with another one. Never throws. */
export function localJobs({ directory, shared }: Pick<Scope, 'directory' | 'shared'>): Job[] {
  const inputs = new TrackedFiles(mayHang({ directory, shared }));
  const isIgnored = globMatcher(readSettings(inputs).ignored);
  return findJobs({ inputs, shared, digestOf: () => '' }).filter(({ file }) => !isIgnored(file));
}

function readSettings(inputs: TrackedFiles): Settings {
  const timeFiles = Object.values(timeConfigFiles);
  inputs.watch(exportsDirectory);
  const exportTexts = (tryCall(listExportsFiles) ?? []).map((file) => inputs.text(file));
  return {
    ignored: ignoredPatterns(inputs.text(ignoreFile) ?? ''),
    xcatVersion: parseXcatVersion(inputs.text(versionFile) ?? ''),
    fromMakentp: timeFiles.filter((path) => isFromMakentp(inputs.text(path) ?? '')),
    exports: exportTexts.flatMap((text) => parseExports(text ?? '')),
  };
}

/** The notes come last, and before them what a site can make large, so that a limit leaves the others whole. */
async function listFiles(
  printer: Fingerprinter,
  scope: Scope,
  skipped: readonly string[],
  isIgnored: (path: string) => boolean,
  deadline: Deadline,
) {
  const { tables } = scope;
  const isBelowSkipped = globMatcher(skipped);
  const isLeftOut = (path: string) => isIgnored(path) || isBelowSkipped(path);
  const isOwn = (path: string) => isLeftOut(path) || isHostSpecific(path);
  const isOfService = globMatcher(serviceConfigPaths);
  const homes = await homeDirectories(tables?.users ?? [], deadline);
  // Such a path is not read, but the other host must have the same mount or link.
  const elsewhere = (paths: readonly string[], nameOf = (path: string) => path): Fingerprints => {
    const moving = [...scope.following, ...(scope.mounted ?? [])];
    const found = paths.filter((path) => !isBelow(path, moving) && leadsIntoAny(path, skipped));
    return untimed(found.map((path) => [nameOf(path), sharedStorageMarker]));
  };
  const credentialsOf = ([user, home]: readonly [string, string]) => {
    const name = `~${user}/.xcat`;
    const patterns = ['client-cred.pem', 'ca.pem'].map((file) => `${home}/.xcat/${file}`);
    return [asOneEntry(name, printer.list({ patterns, isLeftOut })), elsewhere([`${home}/.xcat`], () => name)];
  };
  const sources = tables?.sources ?? [];
  const keepsLink = () => true;
  return {
    services: joined(
      printer.list({ patterns: serviceConfigPaths, isLeftOut: isOwn, essence: stripCommentsAndSpace }),
      elsewhere(serviceConfigPaths),
    ),
    credentials: joined({ files: {} }, ...[...homes].flatMap(credentialsOf)),
    xcat: printer.list({ patterns: [xcatRoot], isLeftOut: isOwn, keepsLink: (path) => isBelow(path, [genesisRoot]) }),
    synclists: joined(printer.list({ patterns: sources, isLeftOut }), elsewhere(sources)),
    named: joined(
      printer.list({ patterns: configuredScopePaths({ ...scope, included: [] }), isLeftOut }),
      printer.list({ patterns: scope.included ?? [], isLeftOut: isOwn, essence: stripCommentsAndSpace }),
    ),
    other: joined(
      printer.list({ patterns: ['/etc'], isLeftOut: (path) => isOwn(path) || isOfService(path), keepsLink }),
      // Debian's crontab writes the time of the edit into a comment.
      printer.list({ patterns: rootCrontabs, isLeftOut, essence: stripCommentsAndSpace }),
    ),
    local: joined(
      printer.list({ patterns: adminFilePatterns, isLeftOut: isOwn, keepsLink }),
      furtherRootKeys(printer, skipped),
    ),
  };
}

function joined(first: Fingerprints, ...others: readonly Fingerprints[]): Fingerprints {
  const all = [first, ...others];
  return {
    ...first,
    files: Object.assign({}, ...all.map(({ files }) => files)),
    gap: all.find(({ gap }) => gap)?.gap,
    isBehind: all.find(({ isBehind }) => isBehind)?.isBehind,
  };
}

/** For what has no modification time. */
function untimed(entries: readonly (readonly [name: string, digest: string])[]): Fingerprints {
  return { files: Object.fromEntries(entries.map(([name, digest]) => [name, [digest, 0]])) };
}

/** For a user's files, whose home may be elsewhere on another host. */
function asOneEntry(name: string, { files, gap, isBehind }: Fingerprints): Fingerprints {
  const found = Object.values(files);
  const entry = [found.map(([digest]) => digest).join(), Math.max(...found.map(([, time]) => time))] as const;
  return { files: found.length > 0 && !gap && !isBehind ? { [name]: entry } : {}, gap, isBehind };
}

/** These follow the management node only if compute nodes accept them, so they need other names than the exempt paths. */
function furtherRootKeys(printer: Fingerprinter, skipped: readonly string[]): Fingerprints {
  const inputs = new TrackedFiles(skipped.filter((path) => !path.startsWith('/root/.ssh/')));
  const keys = ['id_ecdsa', 'id_ed25519'].flatMap((name): [string, string][] => {
    const key = inputs.text(`/root/.ssh/${name}`);
    return key === undefined ? [] : [[`~root/.ssh/${name}`, printer.digestOf(name, key)]];
  });
  return untimed(keys);
}

/** The lines of shared paths follow the management node, so the files of exportfs are compared by path. */
function ownExports(printer: Fingerprinter, all: readonly NfsExport[], following: readonly string[]): Fingerprints {
  const own = all.filter(({ path }) => !isBelow(path, following));
  const digestOf = (path: string) => printer.digestOf(path, JSON.stringify(own.filter((one) => one.path === path)));
  return untimed(own.map(({ path }) => [exportPrefix + path, digestOf(path)]));
}

/** A package's version stands for its digest. */
async function listPackages(
  inputs: TrackedFiles,
  isCompared: (path: string) => boolean,
  deadline: Deadline,
): Promise<Packages> {
  for (const path of packageDatabases) inputs.watch(path);
  const { versions, owners } = await installedPackages(isCompared, deadline);
  return { ...untimed([...versions]), owners };
}

/** The kernel's settings for routing packets of other hosts. */
export function forwarding(): Listing['forwarding'] {
  const settings = ['net.ipv4.ip_forward', 'net.ipv6.conf.all.forwarding'];
  return Object.fromEntries(settings.map((name) => [name, procText(`sys/${name.replaceAll('.', '/')}`).trim() || '0']));
}

/** Clients ignore a server that is not synchronised, unless it has `local stratum`, with which chronyd reports that it is. */
async function servesTime(networks: readonly string[], deadline: Deadline): Promise<Listing['servesTime']> {
  const [unit = ''] = ntp.units();
  const [pid] = unit.startsWith('chrony') ? unitProcesses(unit) : [];
  if (pid === undefined) return undefined;
  const questions = ['tracking', ...networks.map((network) => `accheck ${addressPart(network)}`)];
  const { stdout } = await run('chronyc', ['-n', '-m', ...questions], { deadline, timeoutMs: 5000 });
  const leap = /^Leap status\s*: (.*)$/m.exec(stdout)?.[1];
  const answers = stdout.match(/Access (allowed|denied)/g) ?? [];
  if (leap === undefined || answers.length !== networks.length) return undefined;
  const hasTime = leap !== 'Not synchronised' || uptimeSeconds() - (processStartTime(pid) ?? 0) < synchronisingSeconds;
  return Object.fromEntries(networks.map((network, at) => [network, hasTime && answers[at] === 'Access allowed']));
}

/** Finds the hosts' names and addresses in a file. All addresses are searched for, so that a new one makes no file be read again. */
function hostWords(): { readonly words: RegExp; readonly isOfHost: (word: string) => boolean } {
  const nodes = [staticHostname(), ...corosyncNodes().flatMap(({ name, address }) => [name, address])];
  const names = sortedUnique(nodes.flatMap((name) => name?.toLowerCase().replace(/^([a-z][^.]*)\..*/, '$1') ?? []));
  const virtual = virtualAddressesHere().map(({ ip }) => canonicalIp(ip));
  const own = [...names, ...localIps().filter((ip) => !virtual.includes(ip) && !ip.startsWith('127.'))];
  const forms = ['\\d+(?:\\.\\d+){3}', '[\\da-f]{4}:[\\da-f]*:[\\da-f:]*[\\da-f]', ...names.map(escapeRegExp)];
  return {
    words: new RegExp(`(?<![a-z\\d])(?:${forms.join('|')})(?![a-z\\d])`, 'gi'),
    isOfHost: (word) => own.includes(word.includes(':') ? canonicalIp(word) : word.toLowerCase()),
  };
}
