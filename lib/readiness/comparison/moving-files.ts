import { readTextFile } from '../../host/files/text-file';
import { pathsThatFailOver } from '../../inspection/facts/unshared-paths';
import { Deadline } from '../../ocf/deadline';
import { errorText, succeeds } from '../../ocf/failure';
import { openLog } from '../../ocf/log';
import { copyFileTables, fileTableSignals, markedTables } from '../../resources/host-files/file-tables';
import { isInXcat } from '../../resources/host-files/own-files';
import { occasions } from '../../resources/host-files/request';
import type { Exclusions } from '../../resources/host-files/scan';
import { settleHostFiles } from '../../resources/host-files/settle';
import { findUsedPaths } from '../../resources/host-files/used-paths';
import { openSavedState } from '../../resources/saved-state/saved-state';
import { sharedPlaces } from '../../resources/services/data/watched-files';
import { timeConfigFiles } from '../../resources/services/ntp/time-config';
import { attachedPaths } from '../../xcat/attached-data';
import { loadCached } from '../cache';
import {
  databaseConfigPatterns,
  globMatcher,
  ignoredPatterns,
  ignoreFile,
  isHostSpecific,
  isOnHostOnlyList,
  ownConfigPaths,
} from './compared-paths';
import { includedFiles } from './includes';
import { loginFileMatcher } from './login-files';
import { genesisRoot, mayHang } from './scan';
import type { Scope } from './scope';
import { TrackedFiles } from './tracked-files';

// Tells resources/host-files which of this host's files may move.

const runMs = 120_000;
/** An xcatd that hangs must not keep edits from being saved. */
const tablesMs = 5000;

/** `ignoredByOthers` are the other hosts' patterns. Throws system errors. */
export function exclusionsOf(scope: Partial<Scope>, ignoredByOthers: readonly string[] = []): Exclusions {
  const { directory, shared = [], mounted = [] } = scope;
  const storage = [...mayHang({ directory, shared }), ...sharedPlaces()];
  const ofDatabase = databaseConfigPatterns(shared);
  const isOwnConfig = globMatcher([
    ...ownConfigPaths,
    ...includedFiles(new TrackedFiles(storage), ofDatabase, storage),
  ]);
  const isLoginFile = loginFileMatcher(storage);
  // A time configuration follows only if makentp wrote it. Otherwise it is the host's own.
  const isTimeConfig = (path: string) => Object.values(timeConfigFiles).includes(path);
  const following = pathsThatFailOver().filter((path) => !isTimeConfig(path) || scope.following?.includes(path));
  return {
    skipped: [...new Set([...storage, ...mounted, ...following, '/var/lib/xcatha'])],
    isIgnored: globMatcher([...ignoredPatterns(readTextFile(ignoreFile) ?? ''), ...ignoredByOthers]),
    isLeftOut: (path) =>
      /\.xcatha-[\w-]+$/.test(path) || (isInXcat(path) && isHostSpecific(path)) || path === genesisRoot,
    stays: (path) => isOwnConfig(path) || isLoginFile(path) || isOnHostOnlyList(path),
  };
}

/** The child process that settles the files. It says why it has failed, and returns the exit code. */
export async function settleMain(word: string | undefined, say: (line: string) => void): Promise<number> {
  const occasion = occasions.find((one) => one === word);
  if (!occasion) return 2;
  const deadline = Deadline.in(runMs);
  const log = openLog(`xcatha-files[${process.pid}]`, { HA_LOGFACILITY: 'daemon' });
  try {
    const directory = (await openSavedState(undefined, deadline))?.directory;
    if (directory === undefined) throw new Error('this node does not own the shared data');
    const { scope, ignoredByOthers } = loadCached<{ scope: Scope; ignoredByOthers?: string[] }>('comparison') ?? {};
    const shared = attachedPaths().map(({ path }) => path);
    const exclusions = exclusionsOf({ ...scope, directory, shared }, ignoredByOthers);
    if (occasion === 'save') await succeeds(copyFileTables(markedTables(), deadline.within(tablesMs)));
    const found = occasion === 'save' ? await findUsedPaths(directory, exclusions.skipped, deadline) : undefined;
    const used = found && { ...found, localLists: [...found.localLists, ...fileTableSignals(), ignoreFile] };
    await settleHostFiles({ occasion, directory, exclusions, used, log, deadline });
    return 0;
  } catch (error) {
    say(errorText(error));
    return 1;
  } finally {
    await log.flush();
  }
}
