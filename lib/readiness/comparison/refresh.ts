import { mkdirSync, rmSync, statSync } from 'node:fs';
import { uptimeSeconds } from '../../host/clock';
import { isBelow } from '../../host/files/paths';
import { withLockOrTimeout } from '../../host/lock';
import { unitProcesses } from '../../host/programs/unit-processes';
import { stopTrigger } from '../../host/programs/units';
import { bootId, locks } from '../../host/run-state';
import { detachedPaths } from '../../host/storage/shared-path';
import { type Fact, fact, valueIfKnown } from '../../inspection/fact';
import { Journal, journalFile } from '../../journal/journal';
import { Deadline } from '../../ocf/deadline';
import { succeeds, tryCall } from '../../ocf/failure';
import { queryCib } from '../../pacemaker/access';
import { keyFromCorosync, onlyReadable } from '../../pacemaker/attribute-records';
import { startedState } from '../../resources/services/started-services';
import { noteNodeNetworks } from '../../resources/vip/ssh-source';
import { virtualAddressesHere } from '../../resources/vip/state';
import { attachedPaths, dataSetInUse, isStorageResponsive } from '../../xcat/attached-data';
import { fileTableNames } from '../../xcat/files/table-files';
import { bootFileDirs, databaseEngines, standardPaths, toSharedPaths, xcatdUnit } from '../../xcat/layout';
import { hasBaseline } from '../../xcat/records/baselines';
import { isSetUp } from '../../xcat/records/local-data-set';
import { type TableCache, tableCache } from '../../xcat/table-cache';
import { loadCached, saveCached, stateDirectory } from '../cache';
import { withdrawReadiness } from '../messages';
import type { Occasion } from '../questions';
import { noticeChanges } from './changes';
import { globMatcher } from './compared-paths';
import { hasUnreadFiles, type Listing, type PassiveWrites } from './listing';
import { listPassiveFiles, listSavedFiles, rememberSavedFiles, tablesMs } from './moving-listing';
import { accountsAfterMerge, isMergeDue } from './passive-accounts';
import { findPassiveWrites, resetPassiveWrites } from './passive-writes';
import {
  type Header,
  keyedDigest,
  keyFromXcatCa,
  publishHeader,
  publishListing,
  publishNoKeyHeader,
  readHeaders,
  readListing,
  readPublishedListing,
  reportKey,
  withdrawReport,
} from './report';
import { type ScanCache, type ScanRequest, scanHost } from './scan';
import { clusterMountPoints, configuredLocalPaths, readScope, type Scope } from './scope';

/** Runs `refreshReport` and the readiness test on every node that is set up, so that no monitor has to. */
export const compareTimer = 'xcatha-compare.timer';

const limitMs = 50_000;
/** `check` also waits for a busy xcatd. */
const checkLimitMs = 80_000;
/** Even an active node whose responder only its timer starts answers in this time. */
const accountsMs = 40_000;
/** How often the timer reads `scopeTables` and all tables, and confirms a listing that has not changed, in seconds. */
const periodSeconds = { scope: 600, allTables: 3600, confirm: 300 };
/** A listing that takes long is confirmed less often: after this many times its duration, but well before it is stale. */
const largeListing = { pauseFactor: 600, longestSeconds: 780 };
/** How many lines of the ignore file a head has room for. */
const headPatterns = 1000;
/** How long one run searches the node's own copy of the shared paths. */
const sliceMs = { timer: 50, saved: 50, move: 50, check: 2000 };

/** What a node keeps between runs. Times are in seconds after boot. */
interface State {
  readonly scope: Scope;
  readonly scopeDue: number;
  readonly allTablesDue: number;
  readonly measurementDue: number;
  readonly tablesError?: string | undefined;
  /** A digest of the changes that the host had noticed before its last listing. */
  readonly noticed?: string;
  /** These three are those of the last listing. */
  readonly ignored: readonly string[];
  readonly ignoredByOthers?: readonly string[];
  readonly ownCopy?: PassiveWrites | undefined;
}

/** Who wants the report. `saved`: the files that move have just been saved. */
type Cause = Occasion | 'saved';

function isCommand(cause: Cause): boolean {
  return cause === 'move' || cause === 'check';
}

/**
 * Measures this host, publishes what has changed, and returns the listing. For the timer it measures only after a change, or when the
 * listing is old. Undefined if nothing was measured, as without a key. @throws Failure as runOk; system errors.
 */
export async function refreshReport(
  cause: Cause,
  latest = Deadline.in(limitMs),
  readTables = tableCache(),
): Promise<Listing | undefined> {
  if (!isSetUp()) return undefined;
  mkdirSync(stateDirectory, { recursive: true, mode: 0o700 });
  const deadline = latest.within(cause === 'check' ? checkLimitMs : limitMs);
  return withLockOrTimeout(locks.listing, deadline.within(limitMs / 2), () => refresh(cause, readTables, deadline));
}

async function refresh(cause: Cause, readTables: TableCache, deadline: Deadline): Promise<Listing | undefined> {
  const { key, heads } = await keyAndHeads(deadline);
  const [node = '', published] = [...heads].find(([, { boot }]) => boot === bootId()) ?? [];
  if (!key) return Promise.all([publishNoKeyHeader(deadline), describe(deadline)]).then(() => undefined);
  const former = loadCached<State>('comparison') ?? firstState();
  const isActive = isServing();
  const noticed = keyedDigest(await noticeChanges(former.scope, isActive, cause !== 'timer', deadline), key);
  const others = new Map([...heads].filter(([, head]) => head !== published));
  const { savedFiles, hasUnsettledSources } = isActive
    ? await listSavedFiles(isCommand(cause), others, key, readTables, deadline.within(limitMs / 2))
    : { savedFiles: undefined, hasUnsettledSources: false };
  const state = isActive
    ? await withOwnScope(former, cause, savedFiles && keyedDigest(savedFiles, key), readTables, deadline)
    : { ...former, tablesError: undefined, scope: await adoptedScope(former.scope, others, key, deadline) };
  if (state.scope.tables) noteNodeNetworks(state.scope.tables.networks);
  const ignoredByOthers = [...others.values()].flatMap(({ ignored = [] }) => ignored);
  const [activeNode, activeHead] = [...others].find(([, head]) => head.isActive && !isActive) ?? [];
  const savedAccounts = savedFiles?.accountVersions;
  const slice = deadline.within(sliceMs[cause]);
  const search = (ignored: readonly string[]) =>
    findPassiveWrites(
      {
        since: watchedPaths(state.scope),
        isIgnored: globMatcher([...ignored, ...ignoredByOthers]),
        slice,
        shared: { key, directory: state.scope.directory, activeNode },
      },
      deadline,
    );
  const searched = await search(former.ignored);
  const isCurrent =
    published?.isActive === isActive &&
    published.scopeId === keyedDigest(state.scope, key) &&
    published.hasUnsettledSources === hasUnsettledSources &&
    !isMergeDue(activeHead, published) &&
    JSON.stringify([noticed, state.scopeDue, state.allTablesDue, searched, ignoredByOthers]) ===
      JSON.stringify([former.noticed, former.scopeDue, former.allTablesDue, former.ownCopy, former.ignoredByOthers]);
  if (isCurrent && cause === 'timer' && uptimeSeconds() < state.measurementDue) return undefined;

  const source = { activeNode, activeHead, key, scope: state.scope, ignoredByOthers };
  const mergedAccounts = await accountsAfterMerge(savedAccounts, source, published, deadline.within(accountsMs));
  const began = uptimeSeconds();
  const [measured] = await Promise.all([
    listHost({ isActive, scope: state.scope, ignoredByOthers }, key, deadline),
    describe(deadline),
  ]);
  const { ignored, scope } = measured;
  const ownCopy = ignored.join() === former.ignored.join() ? searched : await search(ignored);
  const listing: Listing = {
    ...measured,
    ownCopy,
    savedFiles,
    tablesError: state.tablesError,
    ...(await listPassiveFiles(measured, deadline)),
  };
  const id = keyedDigest(listing, key);
  const head = {
    id,
    scopeId: keyedDigest(listing.scope, key),
    stateId: keyedDigest([id, noticed, mergedAccounts], key),
    isActive,
    hasOwnWrites: ownCopy?.hasBootFiles,
    hasUnsettledSources,
    ignored: ignored.slice(0, headPatterns),
    savedAccounts,
    mergedAccounts,
  };
  await publish(listing, head, published && { ...published, node }, key, deadline);
  await saveCached('comparison', {
    ...state,
    ...{ scope, noticed, ignored, ignoredByOthers, ownCopy },
    measurementDue: hasUnreadFiles(listing) ? 0 : nextMeasurement(began),
  } satisfies State);
  return listing;
}

/** When to confirm a listing that has just ended, in seconds after boot. */
function nextMeasurement(began: number): number {
  const now = uptimeSeconds();
  const { pauseFactor, longestSeconds } = largeListing;
  return now + Math.max(periodSeconds.confirm, Math.min((now - began) * pauseFactor, longestSeconds));
}

/** Never throws: without a description, the other hosts use this one's record. */
async function describe(deadline: Deadline): Promise<void> {
  await succeeds((await import('../description.js')).publishDescription(deadline));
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
  return { key, heads: onlyReadable(heads) };
}

function firstState(): State {
  const { database = 'sqlite', directory } = tryCall(() => Journal.read())?.options ?? {};
  const shared = standardPaths(database);
  const scope = { directory, shared, following: shared, setUpAt: 0 };
  return { scope, scopeDue: 0, allTablesDue: 0, measurementDue: 0, ignored: [] };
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
  cause: Cause,
  filesId: string | undefined,
  readTables: TableCache,
  deadline: Deadline,
): Promise<State> {
  const now = uptimeSeconds();
  const { scope } = state;
  const limit = deadline.within(cause === 'move' ? tablesMs : deadline.remaining() / 2);
  // The saved files change with the tables that name files.
  const isDue = isCommand(cause) || !scope.tables || now >= state.scopeDue || filesId !== scope.filesId;
  const virtual = virtualAddressesHere().map(({ ip }) => ip);
  const findScope = (directory: string) =>
    readScope({ directory, virtual, isFromCheck: cause === 'check' }, readTables, limit);
  const read = isDue ? await ifReadable(findScope) : undefined;
  const tables = read && valueIfKnown(read);
  // A node that has just become active has the former one's result. Nobody is to wait for these tables.
  const allTablesDue = state.allTablesDue || (scope.namedElsewhere ? now + periodSeconds.allTables : 0);
  const areAllDue = !isDue && cause === 'timer' && now >= allTablesDue;
  const readAll = async (directory: string) => {
    const names = fileTableNames.filter((table) => !/^(os|linux)image$/.test(table));
    const all = await readTables(names, () => limit);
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
      namedElsewhere: (areAllDue ? valueIfKnown(await ifReadable(readAll)) : undefined) ?? scope.namedElsewhere,
      mounted: isDue ? await queryCib({ deadline }).then(clusterMountPoints, () => scope.mounted) : scope.mounted,
      included: scope.included,
      filesId,
    },
    ...(read && { tablesError: 'why' in read ? read.why : undefined }),
    scopeDue: isDue ? now + periodSeconds.scope : state.scopeDue,
    allTablesDue: areAllDue ? now + periodSeconds.allTables : allTablesDue,
  };
}

function ifReadable<T>(read: (directory: string) => Promise<T>): Promise<Fact<T>> {
  return fact(async () => {
    const directory = dataSetInUse()?.directory;
    if (directory === undefined || !(await isStorageResponsive()))
      throw new Error('the shared storage does not answer');
    return read(directory);
  })();
}

/** The active node's scope, or else this one's. A node that has just booted takes any node's. */
async function adoptedScope(
  own: Scope,
  others: ReadonlyMap<string, Header>,
  key: Buffer,
  deadline: Deadline,
): Promise<Scope> {
  const [node, head] = [...others].find(([, { isActive }]) => isActive) ?? (own.tables ? [] : ([...others][0] ?? []));
  if (node === undefined || !head || head.scopeId === keyedDigest(own, key)) return own;
  const listing = await readListing(node, head, key, deadline);
  if (!listing) return own;
  await rememberSavedFiles(listing.savedFiles);
  // A passive node's listing lacks the saved files. With their id, this node would never fetch them.
  return listing.savedFiles ? listing.scope : { ...listing.scope, filesId: undefined };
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
  head: Omit<Header, 'boot' | 'at'>,
  published: (Header & { readonly node: string }) | undefined,
  key: Buffer,
  deadline: Deadline,
): Promise<void> {
  const at = Math.floor(Date.now() / 1000);
  const isSame = published?.id === head.id;
  if (published?.stateId === head.stateId && Math.abs(at - published.at) < periodSeconds.confirm) return;
  // A run that was killed may have replaced some of the pages.
  const isWhole = isSame && (await readPublishedListing(published.node, published, key, deadline)) !== undefined;
  if (!isWhole) await publishListing(listing, head.id, key, deadline);
  await publishHeader({ ...head, boot: bootId(), at }, key, deadline);
}

/** Ends the comparison on a node that leaves the pair. Throws system errors. */
export async function stopComparing(deadline: Deadline): Promise<void> {
  await stopTrigger(compareTimer, deadline);
  await stopTrigger('xcatha-answer.path', deadline);
  await withdrawReport(deadline);
  resetPassiveWrites();
  await withdrawReadiness(deadline);
  rmSync(stateDirectory, { recursive: true, force: true });
}
