import { rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ensureDirSync, removeSync } from 'fs-extra';
import { type SetupContext, type Step, type StepIo, StepPlan } from '../../../changes/runner/step';
import { type Message, shortListText, warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { killExtraction, withScratchDirectory } from '../../../host/files/archive';
import { findPaths } from '../../../host/files/find';
import { listDir } from '../../../host/files/local-file';
import { entryExists, isBelow, unusedPath } from '../../../host/files/paths';
import { runOk } from '../../../host/programs/run';
import { shellWord } from '../../../host/programs/shell-word';
import { bytesText, freeSpace } from '../../../host/storage/directory';
import { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { setSavingTimes } from '../../../resources/host-files/continuation';
import { accountFiles, isAccountFile } from '../../../resources/host-files/own-files';
import { webDirectories } from '../../../resources/services/web-configuration';
import { xcatDirectories } from '../../../xcat/directories';
import { foreignMounts } from '../../../xcat/files/table-files';
import { homesOf } from '../../../xcat/files/users';
import { systemPaths } from '../selection';
import { restoreDetails } from './files';
import { diffExtracted, type FileChanges, installFiles, type ProtectedPaths, rollBackFiles } from './install-files';
import { archiveSize, unpackArchive } from './source';
import { suppliedChanges } from './supplied-files';
import { localTakenBack } from './take-back';

const stateDirectory = '/var/lib/xcatha';
const staging = join(stateDirectory, 'restoring');
const freeSpaceMs = 60_000;
const recordMs = 60_000;

const shortList = (paths: readonly string[]) => shortListText(paths, 50);

interface LocalMemo {
  /** Where the files that were replaced are kept. */
  readonly copies: string;
  /** When the first file was written, in ISO 8601. */
  readonly since: string;
  readonly changes: FileChanges;
  /** The files of --take-back. */
  readonly takenBack?: readonly string[];
}

/** The files that xCAT uses outside the shared data. They go onto this node's own disk. */
export const restoreLocalFilesStep: Step<LocalMemo> = {
  id: 'restore-local',
  name: 'the files outside the shared directory',
  title: ({ node }) => `${node} has the files that xCAT uses outside the shared directory`,
  applies: (context) => restoreDetails(context).backup?.files.includes('local.tar') ?? false,

  async check(context) {
    if (context.journal.isDone('restore-local')) return StepPlan.done('done by an earlier run');
    const { backup, hasSameHosts } = restoreDetails(context);
    const extracted = hasSameHosts ? namedPaths(context) : (backup?.siteFiles?.local ?? []);
    const size = archiveSize(restoreDetails(context), 'local.tar');
    const free = await freeSpace(dirname(stateDirectory), Deadline.in(freeSpaceMs));
    if (free.bytes < size && !entryExists(staging))
      return StepPlan.impossible(
        `${stateDirectory} has ${bytesText(free.bytes)} free, local.tar needs ${bytesText(size)}: free some space`,
      );
    const plan = StepPlan.todo(
      ...(hasSameHosts ? [`take from local.tar what ${context.node} lacks, unless it may have been deleted`] : []),
      ...(extracted.length > 0
        ? [`extract local.tar: ${shortList(extracted)}`, `keep each file that it replaces in ${copiesPlace(context)}`]
        : []),
    );
    const warnings: Message[] = [];
    const io = { stop: new AbortController().signal, warn: (text: Message) => void warnings.push(text) };
    await withScratchDirectory((top) => extractAndCompare(top, context, io)).catch((error: unknown) =>
      io.warn(`cannot tell yet which files local.tar replaces: ${errorText(error)}`),
    );
    return { ...plan, warnings };
  },

  async run(work) {
    const { context, memo, note, progress, warn, stop } = work;
    if (memo) await restoreLocalFilesStep.undo?.({ memo, progress, warn });
    const begun = { copies: copiesPlace(context), since: new Date().toISOString() };
    await note({ ...begun, changes: { created: [], replaced: [], refused: [] } });
    ensureDirSync(staging, 0o700);
    const changes = await extractAndCompare(staging, context, work);
    const named = namedPaths(context).map((path) => staging + path);
    const found = await findPaths(named.filter(entryExists), {}, stop);
    const takenBack = found.map((path) => path.slice(staging.length)).filter((path) => !isBelow(path, changes.refused));
    await note({ ...begun, changes, takenBack });
    await installFiles(changes, staging, begun.copies, stop);
    await setSavingTimes(takenBack, Date.now(), Deadline.in(recordMs));
    removeStaging();
  },

  async undo({ memo: { changes, copies, since, takenBack = [] }, warn }) {
    removeStaging();
    await setSavingTimes(takenBack, 0, Deadline.in(recordMs));
    const modified = await rollBackFiles(changes, copies, since);
    if (modified.length === 0) return;
    const former = entryExists(copies) ? `; the former files are in ${copies}` : '';
    warn(`modified since they were restored, and left as they are: ${shortList(modified)}${former}`);
  },
};

/** Extracts local.tar into `top`, and returns and reports how it differs from this node's files. @throws Error. */
async function extractAndCompare(
  top: string,
  context: SetupContext,
  { stop, warn }: Pick<StepIo, 'stop' | 'warn'>,
): Promise<FileChanges> {
  const { node } = context;
  const archive = join(restoreDetails(context).path, 'local.tar');
  await unpackArchive(restoreDetails(context), 'local.tar', top, 'names', stop);
  dropRootKeys(top);
  await disownUnknownUsers(top, context, warn);
  const { hasSameHosts } = restoreDetails(context);
  const differences = await diffExtracted(top, limitsOf(context));
  const changes = hasSameHosts ? suppliedChanges(differences, top, context) : differences;
  const { moving = [], hasAccounts } = restoreDetails(context).backup?.siteFiles ?? {};
  const { created, replaced } = changes;
  const written = [...created, ...replaced].filter((path) => !isBelow(path, moving));
  const arrivesAtStart = (path: string) =>
    !hasSameHosts && (isBelow(path, moving) || (isAccountFile(path) && hasAccounts));
  const refused = changes.refused.filter((path) => !arrivesAtStart(path) && (!hasSameHosts || !isAccountFile(path)));
  // A dry run prints the same warnings, so they must not say that anything has happened.
  if (replaced.length > 0)
    warn(`the restore replaces these on ${node}, and keeps copies in ${copiesPlace(context)}: ${shortList(replaced)}`);
  if (refused.length > 0)
    warn(
      warning(
        `these are not restored on ${node}, although ${archive} has another version: ${shortList(refused)}`,
        'to restore one of them, add --take-back with its path',
      ),
    );
  if (written.length > 0)
    warn(`the restore writes these only on ${node}; afterwards, copy them to the other node: ${shortList(written)}`);
  return changes;
}

function namedPaths(context: SetupContext): string[] {
  return localTakenBack(restoreDetails(context), context.options);
}

function copiesPlace(context: SetupContext): string {
  return unusedPath(join(stateDirectory, `replaced-by-${basename(restoreDetails(context).path)}`));
}

/**
 * Returns the paths that a restore must not change. /opt/xcat is restored only onto the same xCAT release: a site may have edited its
 * templates, but those of another release would not work. Another host's version of a web server file may not work here either.
 */
function limitsOf(context: SetupContext): ProtectedPaths {
  const { directory, attachments, versions } = context;
  const isSameXcat = restoreDetails(context).backup?.versions.xcatVersion === versions.xcatVersion;
  return {
    fixed: [
      ...systemPaths.filter((path) => path !== xcatDirectories.programs.path || !isSameXcat),
      '/usr/share',
      ...webDirectories,
    ],
    named: namedPaths(context),
    skipped: [...foreignMounts(directory), ...attachments.map(({ path }) => path), ...accountFiles],
  };
}

/** Drops root's ssh keys, which a synclist or zone may name. They move with the management node and are restored from its records. */
function dropRootKeys(top: string): void {
  const directory = join(top, 'root/.ssh');
  for (const name of listDir(directory)) if (/^\.?id_(rsa|ecdsa|ed25519)\b/.test(name)) rmSync(join(directory, name));
}

/**
 * Gives root the files of users who have no account on this host, where their saved UID may belong to someone else. If they
 * move, they are left to the start, which adds the account first. On the pair's own hosts, the user has been deleted.
 */
async function disownUnknownUsers(top: string, context: SetupContext, warn: StepIo['warn']): Promise<void> {
  const { backup, hasSameHosts } = restoreDetails(context);
  const siteFiles = backup?.siteFiles;
  const homes = Object.entries(siteFiles?.homes ?? {});
  const known = await homesOf(
    homes.map(([user]) => user),
    warn,
  );
  for (const [user, home] of homes.filter(([name, place]) => !known.has(name) && entryExists(top + place))) {
    if (hasSameHosts || siteFiles?.moving?.includes(join(home, '.xcat'))) {
      removeSync(top + home);
      continue;
    }
    await runOk('chown', ['--recursive', '--no-dereference', 'root:root', top + home]);
    const advice = remedy`create the account, then run ${{ command: `chown -R ${shellWord(`${user}:`)} ${shellWord(home)}` }}`;
    warn(warning(`${context.node} has no account ${user}, so root owns ${home}/.xcat`, advice));
  }
}

function removeStaging(): void {
  killExtraction(staging);
  removeSync(staging);
}
