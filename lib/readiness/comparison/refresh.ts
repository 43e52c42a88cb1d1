import { mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { uptimeSeconds } from '../../host/clock';
import { isBelow } from '../../host/files/paths';
import { withLockOrTimeout } from '../../host/lock';
import { unitProcesses } from '../../host/programs/unit-processes';
import { stopTrigger } from '../../host/programs/units';
import { bootId } from '../../host/run-state';
import { detachedPaths } from '../../host/storage/shared-path';
import { Journal, journalFile } from '../../journal/journal';
import { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { queryCib } from '../../pacemaker/access';
import { nodeAttributes, readAttribute } from '../../pacemaker/node-attributes';
import { hostRecordFile } from '../../resources/host-files/host-record';
import { startedState } from '../../resources/services/started-services';
import { noteNodeNetworks } from '../../resources/vip/ssh-source';
import { virtualAddressesHere } from '../../resources/vip/state';
import { attachedPaths, dataSetInUse, isStorageResponsive } from '../../xcat/attached-data';
import { readTable } from '../../xcat/client';
import { readFileTables } from '../../xcat/files/table-files';
import { bootFileDirs, databaseEngines, standardPaths, toSharedPaths, xcatdUnit } from '../../xcat/layout';
import { hasBaseline } from '../../xcat/records/baselines';
import { isSetUp } from '../../xcat/records/local-data-set';
import { loadCached, saveCached, stateDirectory } from '../cache';
import { withdrawReadiness } from '../messages';
import { globMatcher } from './compared-paths';
import { keyFromCorosync, keyFromXcatCa } from './key';
import { hasUnreadFiles, type Listing, type PassiveWrites } from './listing';
import { listPassiveFiles, listSavedFiles, rememberSavedFiles } from './moving-listing';
import { findPassiveWrites, resetPassiveWrites } from './passive-writes';
import {
  deleteReportPages,
  type Header,
  keyedDigest,
  publishHeader,
  publishListing,
  publishNoKeyHeader,
  readHeaders,
  readListing,
  withdrawReport,
} from './report';
import { type ScanCache, type ScanRequest, scanHost } from './scan';
import { clusterMountPoints, configuredLocalPaths, readScope, type Scope, type TableScope } from './scope';

/** Runs `refreshReport` and the readiness test on every node that is set up, so that no monitor has to. */
export const compareTimer = 'xcatha-compare.timer';

const limitMs = 50_000;
/** How often the timer reads `scopeTables` and all tables, and confirms a listing that has not changed, in seconds. */
const periodSeconds = { scope: 600, allTables: 3600, confirm: 300 };
/** The timer pauses for this many times the processor time of its last measurement, which so costs 0.5% of a core. */
const pauseFactor = 200;
/** How many lines of the ignore file a head has room for. */
const headPatterns = 1000;
/** How long one run searches the node's own copy of the shared paths. */
const sliceMs = { timer: 75, check: 3000 };

/** What a node keeps between runs. Times are in seconds after boot. */
interface State {
  readonly scope: Scope;
  readonly scopeDue: number;
  readonly allTablesDue: number;
  readonly measurementDue: number;
  /** These three are those of the last listing. */
  readonly ignored: readonly string[];
  readonly ignoredByOthers?: readonly string[];
  readonly ownCopy?: PassiveWrites | undefined;
}

/** A request to measure now. On the active node, `check` has read the tables itself. */
export interface RefreshRequest {
  readonly isFromCheck?: boolean;
  readonly tables?: TableScope | undefined;
  /** The files that move have just been saved. */
  readonly isSaved?: boolean;
}

/**
 * Measures this host if that is due or demanded, publishes what has changed, and returns the listing. Undefined if nothing was measured, as
 * without a key. @throws Failure as runOk; system errors.
 */
export async function refreshReport(
  demand?: RefreshRequest,
  latest = Deadline.in(limitMs),
): Promise<Listing | undefined> {
  if (!isSetUp()) return undefined;
  mkdirSync(stateDirectory, { recursive: true, mode: 0o700 });
  const deadline = latest.within(limitMs);
  return withLockOrTimeout(join(stateDirectory, 'lock'), deadline.within(limitMs / 2), () => refresh(demand, deadline));
}

/** The key of this node's report, once `refreshReport` has run. */
export function reportKey(): Buffer | undefined {
  const saved = loadCached<string>('key');
  return keyFromCorosync() ?? (saved ? Buffer.from(saved, 'base64') : undefined);
}

async function refresh(demand: RefreshRequest | undefined, deadline: Deadline): Promise<Listing | undefined> {
  const { key, heads } = await keyAndHeads(deadline);
  const [node = '', published] = [...heads].find(([, { boot }]) => boot === bootId()) ?? [];
  if (!key) return publishNoKeyHeader(deadline).then(() => undefined);
  const demands = [...(await readAttribute(nodeAttributes.listingDemand, deadline)).values()].sort();
  const former = loadCached<State>('comparison') ?? firstState();
  const isActive = isServing();
  const others = new Map([...heads].filter(([, head]) => head !== published));
  const { savedFiles, hasUnsettledSources } = isActive
    ? await listSavedFiles(demand, others, key, deadline.within(limitMs / 2))
    : { savedFiles: undefined, hasUnsettledSources: false };
  const state = isActive
    ? await withOwnScope(former, demand, savedFiles && keyedDigest(savedFiles, key), deadline)
    : { ...former, scope: (await adoptedScope(former.scope, others, key, deadline)) ?? former.scope };
  if (state.scope.tables) noteNodeNetworks(state.scope.tables.networks);
  const ignoredByOthers = [...others.values()].flatMap(({ ignored = [] }) => ignored);
  const slice = deadline.within(sliceMs[demand?.isFromCheck ? 'check' : 'timer']);
  const search = (ignored: readonly string[]) =>
    findPassiveWrites(
      {
        since: watchedPaths(state.scope),
        isIgnored: globMatcher([...ignored, ...ignoredByOthers]),
        slice,
        shared: { key, directory: state.scope.directory },
      },
      deadline,
    );
  const searched = await search(former.ignored);
  const isCurrent =
    published?.isActive === isActive &&
    published.scopeId === keyedDigest(state.scope, key) &&
    published.hasUnsettledSources === hasUnsettledSources &&
    demands.every((one) => published.demands.includes(one)) &&
    JSON.stringify([state.scopeDue, state.allTablesDue, searched, ignoredByOthers]) ===
      JSON.stringify([former.scopeDue, former.allTablesDue, former.ownCopy, former.ignoredByOthers]);
  if (isCurrent && !demand && uptimeSeconds() < state.measurementDue) return undefined;

  const began = process.cpuUsage();
  const measured = await listHost({ isActive, scope: state.scope, ignoredByOthers }, key, deadline);
  const { ignored, scope } = measured;
  const ownCopy = ignored.join() === former.ignored.join() ? searched : await search(ignored);
  const listing: Listing = { ...measured, ownCopy, savedFiles, ...(await listPassiveFiles(measured, deadline)) };
  const head = {
    id: keyedDigest(listing, key),
    scopeId: keyedDigest(listing.scope, key),
    isActive,
    hasOwnWrites: ownCopy?.hasBootFiles,
    hasUnsettledSources,
    demands,
    ignored: ignored.slice(0, headPatterns),
  };
  await publish(listing, head, published && { ...published, node }, key, deadline);
  const { user, system } = process.cpuUsage(began);
  const pause = hasUnreadFiles(listing) ? 0 : Math.min(((user + system) / 1e6) * pauseFactor, periodSeconds.confirm);
  await saveCached('comparison', {
    ...state,
    ...{ scope, ignored, ignoredByOthers, ownCopy },
    measurementDue: uptimeSeconds() + pause,
  } satisfies State);
  return listing;
}

/** A key from the shared data is kept, and read again only if it does not fit a head. */
async function keyAndHeads(deadline: Deadline): Promise<{ key: Buffer | undefined; heads: Map<string, Header> }> {
  let key = reportKey();
  let heads = await readHeaders(key, deadline);
  if (!keyFromCorosync() && (!key || [...heads.values()].includes('other-key'))) {
    const directory = dataSetInUse()?.directory ?? Journal.read()?.options.directory;
    key = (directory === undefined ? undefined : await keyFromXcatCa(directory, deadline)) ?? key;
    if (key) await saveCached('key', key.toString('base64'));
    heads = await readHeaders(key, deadline);
  }
  return {
    key,
    heads: new Map([...heads].flatMap(([node, head]) => (typeof head === 'string' ? [] : [[node, head]]))),
  };
}

function firstState(): State {
  const { database = 'sqlite', directory } = tryCall(() => Journal.read())?.options ?? {};
  const shared = standardPaths(database);
  const scope = { directory, shared, following: shared, setUpAt: 0 };
  return { scope, scopeDue: 0, allTablesDue: 0, measurementDue: 0, ignored: [] };
}

/** What the tables name, as of the last listing. */
export function knownScope(): TableScope | undefined {
  return loadCached<State>('comparison')?.scope.tables;
}

export function isServing(): boolean {
  const hasStarted =
    startedState.all().some(({ hostsRestored }) => hostsRestored) && unitProcesses(xcatdUnit).length > 0;
  return hasStarted && dataSetInUse() !== undefined;
}

function lastSetUp(): number {
  return statSync(journalFile, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
}

/** While xcatd or the storage does not answer, the last results from the tables stay in force. */
async function withOwnScope(
  state: State,
  demand: RefreshRequest | undefined,
  filesId: string | undefined,
  deadline: Deadline,
): Promise<State> {
  const given = demand?.tables;
  const now = uptimeSeconds();
  const { scope } = state;
  const limit = deadline.within(limitMs / 2);
  const isDue = given !== undefined || !scope.tables || now >= state.scopeDue;
  const virtual = virtualAddressesHere().map(({ ip }) => ip);
  const readTables = (directory: string) => readScope({}, { directory, virtual }, limit);
  const tables = given ?? (isDue ? await ifReadable(readTables) : undefined);
  // A node that has just become active has the former one's result. Nobody is to wait for these tables.
  const allTablesDue = state.allTablesDue || (scope.namedElsewhere ? now + periodSeconds.allTables : 0);
  const areAllDue = !isDue && !demand && now >= allTablesDue;
  const readAll = async (directory: string) => {
    const all = await readFileTables(async (table) => (/^(os|linux)image$/.test(table) ? [] : readTable(table, limit)));
    return configuredLocalPaths(all, directory).filter((path) => !scope.tables?.named.includes(path));
  };
  return {
    ...state,
    scope: {
      directory: dataSetInUse()?.directory,
      shared: attachedPaths().map(({ path }) => path),
      following: scope.following,
      setUpAt: Math.max(scope.setUpAt, lastSetUp()),
      tables: tables ?? scope.tables,
      namedElsewhere: (areAllDue ? await ifReadable(readAll) : undefined) ?? scope.namedElsewhere,
      mounted: isDue ? await queryCib({ deadline }).then(clusterMountPoints, () => scope.mounted) : scope.mounted,
      included: scope.included,
      filesId,
    },
    scopeDue: isDue ? now + periodSeconds.scope : state.scopeDue,
    allTablesDue: areAllDue ? now + periodSeconds.allTables : allTablesDue,
  };
}

async function ifReadable<T>(read: (directory: string) => Promise<T>): Promise<T | undefined> {
  const directory = dataSetInUse()?.directory;
  return directory !== undefined && (await isStorageResponsive()) ? read(directory).catch(() => undefined) : undefined;
}

/** The active node's scope, if it is new. A node that has just booted takes any node's. */
async function adoptedScope(
  own: Scope,
  others: ReadonlyMap<string, Header>,
  key: Buffer,
  deadline: Deadline,
): Promise<Scope | undefined> {
  const [node, head] = [...others].find(([, { isActive }]) => isActive) ?? (own.tables ? [] : ([...others][0] ?? []));
  if (node === undefined || !head || head.scopeId === keyedDigest(own, key)) return undefined;
  const listing = await readListing(node, head, key, deadline);
  if (listing) await rememberSavedFiles(listing.savedFiles);
  return listing?.scope;
}

async function listHost(given: ScanRequest, key: Buffer, deadline: Deadline): Promise<Listing> {
  // Digests are worthless under another key.
  const keyId = keyedDigest({}, key);
  const saved = loadCached<ScanCache & { readonly keyId: string }>('digests');
  const { listing, memory } = await scanHost(given, key, saved?.keyId === keyId ? saved : {}, deadline);
  if (memory) await saveCached('digests', { ...memory, keyId });
  return listing;
}

/** The shared paths whose files could be brought over: not xCAT's tables and keys, nor logs, which a passive node has of its own. */
function watchedPaths({ shared, setUpAt }: Scope): Record<string, number> {
  const journal = tryCall(() => Journal.read());
  if (!journal || journal.unfinished) return {};
  const standard = databaseEngines.flatMap((engine) => standardPaths(engine));
  const shares = shared.filter((path) => !standard.includes(path) && !isBelow(path, ['/var/log']));
  const here = lastSetUp();
  // The set-up collects what is written to a path that it still has a baseline of. A crash leaves links to the shared data.
  const paths = [...bootFileDirs, ...shares].filter((path) => !hasBaseline(path));
  const detached = detachedPaths(toSharedPaths(journal.options.directory, paths)).map(({ path }) => path);
  const covered = attachedPaths().map(({ path }) => path);
  const own = paths.filter((path) =>
    dataSetInUse() ? bootFileDirs.includes(path) && covered.includes(path) : detached.includes(path),
  );
  return Object.fromEntries(own.map((path) => [path, shares.includes(path) ? Math.max(here, setUpAt) : here]));
}

async function publish(
  listing: Listing,
  head: Omit<Header, 'format' | 'boot' | 'at' | 'pages'>,
  published: (Header & { readonly node: string }) | undefined,
  key: Buffer,
  deadline: Deadline,
): Promise<void> {
  const at = Math.floor(Date.now() / 1000);
  const isSame = published?.id === head.id;
  if (isSame && published.demands.join() === head.demands.join() && Math.abs(at - published.at) < periodSeconds.confirm)
    return;
  // A run that was killed may have replaced some of the pages.
  const isWhole = isSame && (await readListing(published.node, published, key, deadline)) !== undefined;
  const pages = isWhole ? published.pages : await publishListing(listing, head.id, key, deadline);
  await publishHeader({ ...head, boot: bootId(), at, pages }, key, deadline);
  await deleteReportPages(pages, published?.pages ?? 0, deadline);
}

/** Ends the comparison on a node that leaves the pair. Throws system errors. */
export async function stopComparing(deadline: Deadline): Promise<void> {
  await stopTrigger(compareTimer, deadline);
  await withdrawReport(reportKey(), deadline);
  resetPassiveWrites();
  rmSync(hostRecordFile, { force: true });
  await withdrawReadiness(deadline);
  rmSync(stateDirectory, { recursive: true, force: true });
}
