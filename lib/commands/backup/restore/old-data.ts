import { dirname, join } from 'node:path';
import { groupId } from '../../../cluster/configuration/model';
import { type Command, refusalCommand } from '../../../findings/remedy';
import { isBelow, outermostPaths, parentDirs } from '../../../host/files/paths';
import { textLines } from '../../../host/files/text-file';
import { shellWord } from '../../../host/programs/shell-word';
import { type SharedStorage, sharedStorage } from '../../../host/storage/storage';
import type { Deadline } from '../../../ocf/deadline';
import { sharedServiceDirectories } from '../../../resources/services/data/directories';
import { recordsDirectory } from '../../../xcat/layout';
import { manifestFile } from '../../../xcat/records/manifest';
import { groupBy } from '../../../xcat/references/change';
import { doubtfulCopies, type RestoreSource, restoredPaths } from './source';

// A restore overwrites nothing. What it would replace is first renamed into a new directory on the same storage, which takes no time and
// no space. Everything else stays in place.

const records = recordsDirectory('/');
const manifest = manifestFile('/').path;

/** What the shared directory holds before a restore. The paths are relative to it, and begin with a slash. */
export interface OldData {
  /** What has to be moved aside. */
  readonly inTheWay: readonly string[];
  /** The paths that the source does not restore, and that the pair goes on using as they are. */
  readonly kept: readonly string[];
  /** Tells what is in the way from any later data. Absent if nothing is in the way. */
  readonly identity?: Identity;
}

/** What `stat` prints for one path of the data. */
interface Identity {
  readonly path: string;
  readonly value: string;
}

/** The inode and the time of modification, which are the same on both hosts. The inode alone may be used again, as after mkfs. */
const identityFormat = '%i:%Y';

interface DataSetPaths {
  readonly directory: string;
  /** xCAT's standard paths. */
  readonly standard: readonly string[];
  readonly shares: readonly string[];
}

/** Looks only at what exists, since the records may be damaged too. @throws Failure `storage-*`; Error. */
export async function findOldData(
  source: RestoreSource,
  { directory, standard, shares }: DataSetPaths,
  deadline: Deadline,
): Promise<OldData> {
  const storage = sharedStorage(directory, deadline);
  const reusable = ['/install', '/tftpboot', ...shares];
  const spared: string[] = [];
  for (const path of await existingPaths(storage, reusable))
    if (doubtfulCopies(source).has(path) && !(await isEmpty(storage, path))) spared.push(path);
  const restored = restoredPaths({ ...source, kept: spared }).filter((path) => !isBelow(path, [records]));
  const replaced = await existingPaths(storage, [
    ...restored,
    ...standard.filter((path) => !reusable.includes(path)),
    ...(await sharedServiceDirectories(directory, deadline)),
    manifest,
  ]);
  const kept = (await existingPaths(storage, reusable)).filter((path) => !isBelow(path, replaced));
  // Records without a manifest or data, as a rollback leaves them, do no harm.
  if (replaced.length === 0) return { inTheWay: [], kept };
  const paths = outermostPaths([...(await existingPaths(storage, [records])), ...replaced]);
  const inTheWay = (await withWholeParents(storage, paths)).sort();
  // A stop of the group changes the directories, but not the manifest. Without a manifest, the group cannot run.
  const [witness = manifest] = replaced.includes(manifest) ? [manifest] : inTheWay;
  return { inTheWay, kept, identity: await identityOf(storage, witness) };
}

async function identityOf(storage: SharedStorage, path: string): Promise<Identity> {
  const result = await storage.run(['/usr/bin/stat', '-c', identityFormat, '--', storage.directory + path]);
  if (result.code !== 0) throw new Error(`cannot examine the old data: ${result.stderr.trim()}`);
  return { path, value: result.stdout.trim() };
}

async function existingPaths(storage: SharedStorage, paths: readonly string[]): Promise<string[]> {
  const kinds = await storage.kinds(paths.map((path) => storage.directory + path));
  return paths.filter((_path, index) => kinds[index] !== 'absent');
}

async function isEmpty(storage: SharedStorage, path: string): Promise<boolean> {
  const { code, stdout } = await storage.run(['/bin/ls', '-A', '--', storage.directory + path]);
  return code === 0 && stdout === '';
}

/** Puts a directory in place of its entries if all of them are among `paths`. That usually leaves /etc, /root and /var. */
async function withWholeParents(storage: SharedStorage, paths: readonly string[]): Promise<string[]> {
  const deepestFirst = [...new Set(paths.flatMap(parentDirs))].sort((one, other) => other.length - one.length);
  let whole = [...paths];
  for (const parent of deepestFirst) {
    const { code, stdout } = await storage.run(['/bin/ls', '-A', '--', storage.directory + parent]);
    if (code === 0 && textLines(stdout).every((name) => name === '' || whole.includes(join(parent, name))))
      whole = outermostPaths([...whole, parent]);
  }
  return whole;
}

const stoppedGroupGuard = {
  isUnused: [
    `crm_resource --resource ${groupId} --meta --get-parameter target-role 2>&1 | grep -qix stopped`,
    `crm_resource --resource ${groupId} --locate 2>&1 | grep -q 'NOT running'`,
  ].join(' && '),
  otherwise: `Pacemaker does not show ${groupId} as stopped`,
};

/** A set-up may take the old data into service later. Only the exit code 105 says that Pacemaker has no such resource. */
const absentGroupGuard = {
  isUnused: `crm_resource --resource ${groupId} --locate >/dev/null 2>&1; [ $? = 105 ]`,
  otherwise: `${groupId} is registered now, or Pacemaker does not answer`,
};

/**
 * The command that moves the old data aside. It does nothing while the cluster may use that data, and nothing to any other data, such as
 * what a restore has put there since.
 */
export function moveAsideCommand(
  directory: string,
  { inTheWay, identity }: Required<OldData>,
  isRegistered: boolean,
): Command {
  const aside = join(directory, `before-restore.${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}`);
  const moves = [...groupBy(inTheWay, dirname)].flatMap(([parent, entries]) => {
    const places = entries.map((path) => shellWord(directory + path)).join(' ');
    if (parent === '/') return [`mv ${places} "$old"`];
    const target = `"$old/"${shellWord(parent.slice(1))}`;
    return [`mkdir -p ${target}`, `mv ${places} ${target}`];
  });
  const command = [`old=${shellWord(aside)}`, 'mkdir -m 700 "$old"', ...moves].join(' && ');
  const isHere = `stat -c ${identityFormat} ${shellWord(directory + identity.path)} 2>&1 | grep -qx ${identity.value}`;
  const { isUnused, otherwise } = isRegistered ? stoppedGroupGuard : absentGroupGuard;
  const clauses = [
    `if ! ${isHere}`,
    `then ${refusalCommand('the old data is not here')}`,
    `elif ${isUnused}`,
    `then ${command}`,
    `else ${refusalCommand(otherwise)}`,
    'fi',
  ];
  return { command: clauses.join('; ') };
}
