import type { Deadline } from '../../ocf/deadline';
import type { Log } from '../../ocf/log';
import { dataSetInUse } from '../../xcat/attached-data';
import { type FollowRequest, prepareToFollow } from './accounts/follow';
import { type HostSummary, summarizeHost } from './accounts/summary';
import { LocalFiles } from './file-state';
import { accountMemoryOf, ReplacedFiles, readHostRecord, rememberAccounts, writeHostRecord } from './host-record';
import { isInXcat, movesAccounts, ownFileReader, withHostFilesLock } from './own-files';
import type { SavedListing } from './report';
import type { OwnFile } from './rule';
import { type Exclusions, surveyPaths } from './scan';

/** What a passive host has of the files that move. The active node can tell from it what a takeover would do. */
export interface OwnListing {
  readonly files: Readonly<Record<string, OwnFile>>;
  /** The management node's paths that are on other storage here, lead through a link, or cannot be read. */
  readonly unreachable: readonly string[];
  readonly accounts?: HostSummary | undefined;
  /** Why the accounts cannot be merged. */
  readonly accountsError?: string | undefined;
}

/** Lists this host's versions of what xCAT reads. Changes nothing but a cache. @throws Failure as runOk; system errors. */
export async function listOwnFiles(
  saved: SavedListing,
  exclusions: Exclusions,
  deadline: Deadline,
): Promise<OwnListing> {
  const record = readHostRecord(saved.origin);
  const { paths } = await surveyPaths(Object.keys(saved.files), saved.used, exclusions, deadline);
  const local = new LocalFiles(exclusions.skipped);
  await local.read(paths, deadline);
  const ownFile = await ownFileReader(paths, local, saved.files, record, exclusions, deadline);
  const files = paths
    .map((path) => [path, ownFile(path)] as const)
    .filter(([path, { isUnedited }]) => path in saved.files || !(isUnedited && isInXcat(path)));
  local.remember();
  const isUnreachable = (path: string) => path in saved.files && (!local.isDirect(path) || local.errors.has(path));
  const listing = { files: Object.fromEntries(files), unreachable: paths.filter(isUnreachable) };
  if (!saved.accounts || !movesAccounts(exclusions.isIgnored)) return listing;
  return summarizeHost(accountMemoryOf(record)).then(
    (accounts) => ({ ...listing, accounts }),
    (error: Error) => ({ ...listing, accountsError: error.message }),
  );
}

/** Notes the files that this host has in common with the management node, so that a later edit here can move. Returns whether any of it is new. */
export function noteAgreement(saved: SavedListing, own: OwnListing, deadline: Deadline): Promise<boolean> {
  return withHostFilesLock(deadline, async () => {
    const record = readHostRecord(saved.origin);
    const agreed = Object.entries(own.files).filter(
      ([path, { version }]) => version === saved.files[path]?.version && version !== record.agreed[path],
    );
    for (const [path, { version }] of agreed) record.agreed[path] = version;
    if (agreed.length === 0) return false;
    await writeHostRecord(record);
    return true;
  });
}

/** A start may be waiting for the lock. */
const writeMs = 5000;

interface PassiveMerge extends Omit<FollowRequest, 'memory' | 'root'> {
  /** That of the index. */
  readonly origin: string;
  /** Storage that is not this host's own. */
  readonly skipped: readonly string[];
  readonly log: Log;
}

/** Merges the management node's accounts into this host's. Returns those that are revoked only here. @throws as prepareToFollow. */
export async function followAccounts(request: PassiveMerge): Promise<readonly string[]> {
  const { origin, skipped, log, deadline } = request;
  const former = accountMemoryOf(readHostRecord(origin));
  const apply = await prepareToFollow({ ...request, memory: former, deadline: deadline.within(writeMs) });
  return withHostFilesLock(deadline, async () => {
    if (dataSetInUse()) throw new Error('this node has become active');
    const replaced = new ReplacedFiles();
    const keep = (path: string) => replaced.keepAccountFile(path, log.info);
    const { memory, revoked } = await apply({ keep, log: log.info, skipped, deadline: deadline.within(writeMs) });
    replaced.deleteOldest();
    if (memory !== former) {
      const record = readHostRecord(origin);
      rememberAccounts(record, memory);
      await writeHostRecord(record);
    }
    return revoked;
  });
}
