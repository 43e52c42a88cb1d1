import { failureCause, run } from '../../host/programs/run';
import { selfCommand } from '../../host/programs/self';
import { dropState, loadState, runFiles, runRecords, storeState } from '../../host/run-state';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { errorText, tryCall } from '../../ocf/failure';
import { dataSetInUse } from '../../xcat/attached-data';
import type { AccountConflict, SavedAccounts } from './accounts/settle';
import type { SavedSummary } from './accounts/summary';
import type { AccountVersions } from './accounts/versions';
import type { Occasion } from './request';
import type { SavedFile } from './rule';
import type { FileUse, UsedPath } from './scan';
import { rememberStuckRun, requireNoStuckRun } from './stuck-run';

// How the rest of xcatha has the files settled, and learns the result. A child process does the work, because the storage may hang.

/** A file or account that is not the management node's. */
export interface Unsettled {
  /** A path, `user:NAME` or `group:NAME`. */
  readonly name: string;
  /** Follows the name in a sentence. */
  readonly reason: string;
  readonly uses: readonly FileUse[];
  /** The copy of the management node's file. */
  readonly savedCopy?: string | undefined;
  /** What the administrator can decide. Empty if an error is in the way. */
  readonly choices: readonly Choice[];
  /** The version that was put back because xcatd did not start. */
  readonly putBack?: string | undefined;
  /** This host has the file, and the management node does not. */
  readonly isSurplus?: boolean;
  /** Only of a conflict between accounts. */
  readonly kind?: AccountConflict['kind'] | undefined;
  /** It is a system account that no synclist distributes, and so belongs to the host. */
  readonly isHostsOwn?: boolean;
}

export type Choice = 'keep' | 'take';

/** `xcatha-setup sync` appends the names of unsettled files to this file. The next run consumes it. */
export function choiceFile(choice: Choice): string {
  return choice === 'keep' ? runFiles.keepOwnFiles() : runFiles.takeSavedFiles();
}

/** What is wrong on the active node. */
export interface Report {
  readonly unsettled: readonly Unsettled[];
  /** The start has not got as far as comparing the files. */
  readonly isUnchecked?: boolean | undefined;
  /** Why the last run has failed. */
  readonly failure?: string | undefined;
}

export function readReport(): Report {
  return (loadState(runRecords.unsettledFiles) as Report | undefined) ?? { unsettled: [] };
}

/** Throws system errors. */
export function writeReport(report: Report): void {
  if (report.unsettled.length > 0 || report.isUnchecked || report.failure)
    storeState(runRecords.unsettledFiles, report);
  else dropState(runRecords.unsettledFiles);
}

/** What the other hosts are told of the management node's files. */
export interface SavedListing {
  readonly origin: string;
  readonly used: readonly UsedPath[];
  readonly files: Readonly<Record<string, ListedFile>>;
  /** The paths at which the active node does not have these. */
  readonly unsettled: readonly string[];
  readonly accounts?: SavedSummary | undefined;
  readonly accountVersions?: AccountVersions | undefined;
  /** Those that the active node itself has in conflict, and that no synclist distributes. */
  readonly accountConflicts?: readonly Pick<Unsettled, 'name' | 'reason' | 'kind'>[];
  /** The account files that a synclist distributes. */
  readonly distributed: readonly string[];
}

export interface ListedFile extends SavedFile {
  readonly uses: readonly FileUse[];
  /** Its user and group, unless both are root. */
  readonly owners?: readonly [user: string, group: string] | undefined;
}

/** What one run leaves for the next, until the reboot. */
export interface LastRun {
  /** That of the index. If it is still the same, no other node has been active since. */
  readonly revision: string;
  /** Also those that do not matter. */
  readonly unsettled: readonly Unsettled[];
  readonly areAccountsSettled: boolean;
  /** The result of a merge that is not in the index yet. */
  readonly unsavedAccounts?: SavedAccounts | undefined;
  readonly hasUntestedCode: boolean;
  /** When this host took over from another, in ms since 1970. Undefined once all its strays are found (strays.ts). */
  readonly takenOverAt?: number | undefined;
  readonly mountPoints: readonly string[];
  /** Something could not be done yet, so the run is to be repeated. */
  readonly isIncomplete: boolean;
  /** These two are from a run that has saved. */
  readonly listing?: SavedListing | undefined;
  readonly watched?: { readonly local: readonly string[]; readonly shared: readonly string[] } | undefined;
}

export function readLastRun(): LastRun | undefined {
  return loadState(runRecords.hostFilesLastRun) as LastRun | undefined;
}

/** Throws system errors. */
export function writeLastRun(lastRun: LastRun): void {
  storeState(runRecords.hostFilesLastRun, lastRun);
}

/** Has the files settled in a child process, unless this node does not own the data. Returns why that has failed. Never throws. */
export async function settleInChild(
  occasion: Occasion,
  deadline: Deadline,
  stop?: AbortSignal,
): Promise<string | undefined> {
  const directory = dataSetInUse()?.directory;
  if (directory === undefined) return undefined;
  try {
    // Start no second child on storage that hangs.
    await sharedStorage(directory, deadline).kinds([directory]);
    requireNoStuckRun();
    const [program = '', ...args] = selfCommand(['host-files', occasion]);
    const result = await run(program, args, { deadline, timeoutMs: deadline.remaining(), stop });
    if (result.survivor !== undefined) {
      rememberStuckRun(directory, result.survivor);
      requireNoStuckRun();
    }
    if (result.code !== 0) throw new Error(result.stdout || failureCause(result));
    return undefined;
  } catch (error) {
    if (!stop?.aborted) tryCall(() => writeReport({ ...readReport(), failure: errorText(error) }));
    return errorText(error);
  }
}
