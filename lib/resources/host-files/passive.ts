import type { Deadline } from '../../ocf/deadline';
import { type HostSummary, learnAgreement, summarizeHost } from './accounts/settle';
import { LocalFiles } from './file-state';
import { readHostRecord, writeHostRecord } from './host-record';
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
  return summarizeHost(record.accounts).then(
    (accounts) => ({ ...listing, accounts }),
    (error: Error) => ({ ...listing, accountsError: error.message }),
  );
}

/** Notes what this host has in common with the management node, so that a later edit here can move. Returns whether any of it is new. */
export function noteAgreement(saved: SavedListing, own: OwnListing, deadline: Deadline): Promise<boolean> {
  return withHostFilesLock(deadline, async () => {
    const record = readHostRecord(saved.origin);
    const agreed = Object.entries(own.files).filter(
      ([path, { version }]) => version === saved.files[path]?.version && version !== record.agreed[path],
    );
    for (const [path, { version }] of agreed) record.agreed[path] = version;
    const accounts =
      saved.accounts && own.accounts ? await learnAgreement(saved.accounts, record.accounts) : record.accounts;
    if (agreed.length === 0 && accounts === record.accounts) return false;
    await writeHostRecord({ ...record, accounts });
    return true;
  });
}
