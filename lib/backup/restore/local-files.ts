import { rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ensureDirSync, removeSync } from 'fs-extra';
import { killExtraction, unpack } from '../../host/files/archive';
import { namesIn } from '../../host/files/local-file';
import { freeName, isThere } from '../../host/files/paths';
import { runOk } from '../../host/programs/run';
import { bytesText, freeSpace } from '../../host/storage/directory';
import { Deadline } from '../../ocf/deadline';
import { webDirectories } from '../../services/web-configuration';
import { type SetupContext, type Step, StepPlan, type StepRun } from '../../steps/step';
import { foreignMounts } from '../../xcat/files/table-files';
import { homesOf } from '../../xcat/files/users';
import { systemPaths } from '../selection';
import { restoreOf } from './files';
import { changesFor, type FileChanges, installFiles, type ProtectedPaths, rollBackFiles } from './install-files';

const stateDirectory = '/var/lib/xcatha';
const staging = join(stateDirectory, 'restoring');
const lookMs = 60_000;

interface LocalMemo {
  /** Where the files that were replaced are kept. */
  readonly copies: string;
  /** When the first file was written, in ISO 8601. */
  readonly since: string;
  readonly changes: FileChanges;
}

/** The files that xCAT uses outside the shared data. They go onto this node's own disk. */
export const localFiles: Step<LocalMemo> = {
  id: 'restore-local',
  name: 'the files outside the shared directory',
  title: ({ node }) => `${node} has the files that xCAT uses outside the shared directory`,
  applies: (context) => restoreOf(context).backup?.files.includes('local.tar') ?? false,

  async check(context) {
    if (context.journal.isDone('restore-local')) return StepPlan.done('done by an earlier run');
    const { path, backup } = restoreOf(context);
    const { size } = statSync(join(path, 'local.tar'));
    const free = await freeSpace(dirname(stateDirectory), Deadline.in(lookMs));
    if (free.bytes < size && !isThere(staging))
      return StepPlan.impossible(
        `${stateDirectory} has ${bytesText(free.bytes)} free, local.tar needs ${bytesText(size)}: free some space`,
      );
    return StepPlan.todo(
      `extract local.tar: ${shortList(backup?.siteFiles?.local ?? [])}`,
      `keep each file that it replaces in ${copiesPlace(context)}`,
    );
  },

  async run(work) {
    const { context, memo, note, progress, say, warn, stop } = work;
    const archive = join(restoreOf(context).path, 'local.tar');
    if (memo) await localFiles.undo?.({ memo, progress, warn });
    const begun = { copies: copiesPlace(context), since: new Date().toISOString() };
    await note({ ...begun, changes: { created: [], replaced: [], refused: [] } });
    progress('extracting local.tar');
    ensureDirSync(staging, 0o700);
    await unpack(archive, staging, 'names', stop);
    dropRootKeys();
    await disownUnknownUsers(work);
    const changes = await changesFor(staging, limitsOf(context));
    await note({ ...begun, changes });
    await installFiles(changes, staging, begun.copies, stop);
    removeStaging();
    const { created, replaced, refused } = changes;
    if (replaced.length > 0)
      warn(`replaced on ${context.node}, with copies in ${begun.copies}: ${shortList(replaced)}`);
    if (refused.length > 0)
      warn(`not replaced on ${context.node}, although ${archive} has another version: ${shortList(refused)}`);
    if (created.length + replaced.length > 0)
      say(`restored on ${context.node} only; copy them to the other node: ${shortList([...created, ...replaced])}`);
  },

  async undo({ memo: { changes, copies, since }, warn }) {
    removeStaging();
    const modified = await rollBackFiles(changes, copies, since);
    if (modified.length === 0) return;
    const former = isThere(copies) ? `; the former files are in ${copies}` : '';
    warn(`modified since they were restored, and left as they are: ${shortList(modified)}${former}`);
  },
};

function copiesPlace(context: SetupContext): string {
  return freeName(join(stateDirectory, `replaced-by-${basename(restoreOf(context).path)}`));
}

/**
 * Returns the paths that a restore must not change. /opt/xcat is restored only onto the same xCAT release: a site may have edited its
 * templates, but those of another release would not work. Another host's version of a web server file may not work here either.
 */
function limitsOf(context: SetupContext): ProtectedPaths {
  const { directory, attachments, versions } = context;
  const isSameXcat = restoreOf(context).backup?.versions.xcatVersion === versions.xcatVersion;
  return {
    fixed: [...systemPaths.filter((path) => path !== '/opt/xcat' || !isSameXcat), '/usr/share', ...webDirectories],
    skipped: [...foreignMounts(directory), ...attachments.map(({ path }) => path)],
  };
}

/** Drops root's ssh keys, which a synclist or zone may name. They move with the management node and are restored from its records. */
function dropRootKeys(): void {
  const directory = join(staging, 'root/.ssh');
  for (const name of namesIn(directory)) if (/^\.?id_(rsa|ecdsa|ed25519)\b/.test(name)) rmSync(join(directory, name));
}

/** Gives root the files of users who have no account on this host, where their saved UID may belong to someone else. */
async function disownUnknownUsers({ context, warn }: StepRun<LocalMemo>): Promise<void> {
  const homes = Object.entries(restoreOf(context).backup?.siteFiles?.homes ?? {});
  const known = await homesOf(
    homes.map(([user]) => user),
    warn,
  );
  for (const [user, home] of homes.filter(([name, place]) => !known.has(name) && isThere(staging + place))) {
    await runOk('chown', ['--recursive', '--no-dereference', 'root:root', staging + home]);
    warn(
      `${context.node} has no account ${user}, so root owns ${home}/.xcat: create the account, then run chown -R ${user}: ${home}`,
    );
  }
}

function removeStaging(): void {
  killExtraction(staging);
  removeSync(staging);
}

function shortList(paths: readonly string[]): string {
  const most = 50;
  return paths.slice(0, most).join(', ') + (paths.length > most ? ` and ${paths.length - most} more` : '');
}
