import { existsSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { errorToRefusal, Refusal } from '../../../changes/runner/refusal';
import { shareddata } from '../../../cluster/configuration/resources';
import { readLastBackup } from '../../../cluster/last-backup';
import { registeredParameters } from '../../../cluster/state/group';
import { awaitJoin } from '../../../cluster/state/joining';
import { type Finding, problem } from '../../../findings/finding';
import { type Remedy, remedy } from '../../../findings/remedy';
import { shellWord } from '../../../host/programs/shell-word';
import { trackWait } from '../../../host/waiting';
import { Deadline } from '../../../ocf/deadline';
import { errorText, tryCall } from '../../../ocf/failure';
import { queryCib, thisNode } from '../../../pacemaker/access';
import { type Cib, clusterNodes } from '../../../pacemaker/cib';
import type { LastBackup } from '../../../xcat/records/last-backup';
import { backupNamePattern, isBackup, listBackups, listUnusableBackups, missingPieces } from '../format';
import { dumpedTables } from './csv-dump';
import { fetchBackup } from './fetch';
import { openSource, type RestoreSource } from './source';

// Which backup is restored. With a local destination, each host has only the backups that it made while it was active.

const recordMs = 15_000;

/** Copies a backup from its host into a directory. Returns why that has failed, if it has. */
type Fetch = (backup: Pick<LastBackup, 'node' | 'path'>, directory: string) => Promise<string | undefined>;

/**
 * Opens and verifies the backup or dump that `given` names, or the newest backup in that directory. A directory is refused unless it has
 * the pair's last backup, or that can be fetched. An older backup that is named only gets a warning, since the other host may be gone.
 * @throws Refusal, also if the cluster does not answer.
 */
export async function chooseSource(
  given: string,
  stop: AbortSignal,
  say: (text: string) => void,
  { withPieces = true, withStorage = true, isDryRun = false } = {},
): Promise<RestoreSource> {
  await awaitJoin(say);
  try {
    refuseMissingUndoCopy(given);
    const cib = await queryCib();
    const { last, warnings } = await lastBackupOfPair(cib, withStorage);
    const fetch: Fetch = async (backup, directory) => {
      if (isDryRun) return 'without --dry-run, the restore tries to fetch it before it shows its plan and asks';
      return fetchBackup(backup, directory, stop).then(
        () => void say(`fetched ${backup.path} from ${backup.node}`),
        (error: unknown) => `it cannot be fetched from ${backup.node}: ${errorText(error)}`,
      );
    };
    if (basename(given) !== basename(last?.path ?? '')) await requireNamedBackup(given, cib, fetch);
    if (last && !isBackup(given)) await requireLastBackup(given, last, fetch);
    warnings.push(...skippedBackupWarnings(given));
    const source = await trackWait(`the verification of ${given}`, () => openSource(given, stop, withPieces));
    const { path, backup } = source;
    const state = missingPieces(path, backup?.files ?? []).length > 0 ? 'incomplete' : 'intact';
    if (backup) say(`the backup ${path} is ${state}; it was made on ${backup.node} at ${backup.created}`);
    if (backup?.flaw) warnings.push(`this backup is marked as unusable: ${backup.flaw}`);
    if (last && backup && backup.created < last.created)
      warnings.push(`this is not the newest backup: ${lastBackupText(last)}`);
    return { ...source, warnings };
  } catch (error) {
    throw errorToRefusal(error);
  }
}

/** Names an unusable backup that is newer than all good ones in a directory. @throws Refusal if there is no good one. */
function skippedBackupWarnings(given: string): string[] {
  const [unusable] = tryCall(() => listUnusableBackups(given)) ?? [];
  if (unusable === undefined) return [];
  const [newest] = listBackups(given);
  if (newest === undefined)
    throw new Refusal([
      problem(`${given} has only unusable backups`, `to restore one anyway, give its path: ${unusable}`),
    ]);
  return unusable > newest
    ? [`the newer backup ${unusable} is passed over, because its tables could not be restored`]
    : [];
}

/** The command that undoes `--tables` may be run after a full restore. No other backup can take the place of its copy. @throws Refusal. */
function refuseMissingUndoCopy(given: string): void {
  const [, directory] = /^(.*)\/\.xcatha\/kept\/tables-[^/]+$/.exec(given) ?? [];
  if (directory === undefined || existsSync(given)) return;
  const advice = `if a full restore has run since, give this copy's new path, in ${directory}/before-restore.TIME/.xcatha/kept`;
  throw new Refusal([problem(`${given} does not exist`, advice)]);
}

/** Damaged storage may be the reason for the restore, so a record that cannot be read is only a warning. */
async function lastBackupOfPair(
  cib: Cib,
  withStorage: boolean,
): Promise<{ last: LastBackup | undefined; warnings: string[] }> {
  const directory = withStorage ? registeredParameters(cib)?.[shareddata.name]?.directory : undefined;
  const warnings: string[] = [];
  const last = await readLastBackup(cib, directory, Deadline.in(recordMs), undefined, (error) => {
    const cause = `the record on the storage cannot be read: ${errorText(error)}`;
    warnings.push(`it is not known whether this is the newest backup, because ${cause}`);
  });
  return { last, warnings };
}

/** No other backup can stand in for one that was named. Only the last one's host is recorded. @throws Refusal. */
async function requireNamedBackup(path: string, cib: Cib, fetch: Fetch): Promise<void> {
  if (existsSync(path) || !backupNamePattern.test(basename(path))) return;
  const self = await thisNode();
  const others = clusterNodes(cib).filter((node) => node !== self);
  for (const node of others) if ((await fetch({ node, path }, dirname(path))) === undefined) return;
  const advice = others.map((node) => remedy`if ${node} has it, ${fetchAdvice(undefined, { node, path })}`);
  throw new Refusal([problem(`there is no backup at ${path} on ${self}`, advice)]);
}

function lastBackupText({ node, path, created }: LastBackup): string {
  return `${node} wrote ${path} at ${created}`;
}

/** Compares only names, which sort by time, so that nobody waits for the verification of a backup that is then refused. @throws Refusal. */
async function requireLastBackup(given: string, last: LastBackup, fetch: Fetch): Promise<void> {
  const isDirectory = tryCall(() => statSync(given).isDirectory());
  const [newest] = isDirectory ? listBackups(given) : [];
  if (newest !== undefined && basename(newest) >= basename(last.path)) return;
  if (newest === undefined && isDirectory && dumpedTables(given).size > 0) return;

  const isWrittenHere = last.node === (await thisNode());
  const place = given === last.path ? dirname(given) : given;
  const mayFetch = !isWrittenHere && (place === dirname(last.path) || newest !== undefined);
  const failure = mayFetch ? await fetch(last, place) : undefined;
  if (mayFetch && failure === undefined) return;
  const about = [lastBackupText(last), failure].filter(Boolean).join('; ');
  const toLast = isWrittenHere ? ownBackupAdvice(given, last) : fetchAdvice(isDirectory ? given : undefined, last);
  throw new Refusal([lackProblem(given, newest, about, toLast)]);
}

function lackProblem(given: string, newest: string | undefined, about: string, toLast: Remedy): Finding {
  if (newest === undefined) return problem(`there is no backup at ${given}; the last one is known: ${about}`, toLast);
  const toOlder = `if it is lost, or you want the older one, give ${newest} in place of the directory`;
  return problem(`${given} lacks the newest backup: ${about}`, [toLast, toOlder]);
}

function ownBackupAdvice(given: string, { path }: LastBackup): Remedy {
  if (given === dirname(path) || given === path) return 'put it back there, or mount the storage that has it';
  return `give ${path} instead`;
}

/** Without a `directory` to fetch it into, the backup gets the path that it has on the other node. */
function fetchAdvice(directory: string | undefined, { node, path }: Pick<LastBackup, 'node' | 'path'>): Remedy {
  const target = shellWord(`${directory ?? dirname(path)}/`);
  const command = `rsync -as --ignore-existing ${shellWord(`${node}:${path}`)} ${target}`;
  if (directory !== undefined) return remedy`fetch it, then repeat this command: ${{ command }}`;
  return remedy`fetch it, then give that path: ${{ command: `mkdir -p ${target} && ${command}` }}`;
}
