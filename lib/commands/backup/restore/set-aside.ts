import { basename, dirname, join, resolve } from 'node:path';
import { type Step, type StepIo, StepPlan } from '../../../changes/runner/step';
import {
  existsOnStorage,
  fileOperationMs,
  flushStorage,
  makeParents,
  moveTree,
  removeEmptyParents,
  removeFromStorage,
} from '../../../changes/transfer/file-operations';
import { groupId } from '../../../cluster/configuration/model';
import { problem, toError, warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { replaceFile } from '../../../host/files/atomic-file';
import { tryParseJson } from '../../../host/files/json';
import { run, runOk } from '../../../host/programs/run';
import { localOnlyFs, readMounts } from '../../../host/storage/mounts';
import { sharedStorage } from '../../../host/storage/storage';
import { Deadline } from '../../../ocf/deadline';
import type { DataAside } from '../../../options';
import { acceptCopy } from '../../../resources/shared-data/generation';
import { dataSetInUse } from '../../../xcat/attached-data';
import { relabel } from '../../../xcat/labels';
import { recordsDirectory } from '../../../xcat/layout';
import { type GroupContext, hasDataSteps, isGroupStopped } from './group';
import { keepHostState } from './host-state';

// A restore overwrites nothing. What it would replace is renamed into a new directory on the same storage, which takes no time and no
// space. The records leave first and return last, so that the cluster can start nothing on a part of the data.

const prefix = 'before-restore.';
/** In that directory: the paths that were moved there. */
const listName = 'paths.json';
const records = recordsDirectory('/');

export function newPlaceAside(directory: string): string {
  return join(directory, prefix + new Date().toISOString().replace(/[-:]|\.\d+/g, ''));
}

export function isPlaceAside(path: string): boolean {
  return /^before-restore\.\d{8}T\d{6}Z$/.test(basename(path));
}

/** What an earlier restore has set aside in `place`. @throws Error; Failure `storage-*`. */
export async function readDataAside(place: string, directory: string): Promise<DataAside> {
  if (dirname(place) !== directory) throw new Error(`${place} is not in the shared directory ${directory}`);
  const text = await sharedStorage(directory, Deadline.in(fileOperationMs)).read(join(place, listName));
  const paths = tryParseJson(text ?? '');
  const isPath = (path: unknown) => typeof path === 'string' && path !== '/' && resolve('/', path) === path;
  if (!Array.isArray(paths) || !paths.every(isPath))
    throw new Error(`${place} holds no data that restore --replace has set aside`);
  return { place, paths };
}

export const setAsideStep: Step<DataAside, GroupContext> = {
  id: 'set-aside',
  name: 'setting the present data aside',
  title: ({ directory }) => `the present data on ${directory} is set aside`,
  applies: ({ options }) => options.restore?.aside !== undefined,

  async check({ options, journal }) {
    const { place, paths = [] } = options.restore?.aside ?? {};
    if (journal.isDone('set-aside')) return StepPlan.done('done by an earlier run');
    if (paths.length === 0) return StepPlan.todo('nothing is in the way');
    return StepPlan.todo(`move ${paths.join(', ')}`, `to ${place}, where they stay until you delete them`);
  },

  async run({ context, note }) {
    const { aside } = context.options.restore ?? {};
    if (!aside?.paths.length) return;
    await note(aside);
    await setAside(aside);
  },

  async undo({ memo, warn }) {
    // The undo of such a step would take the old data for its own, and delete it.
    if (hasDataSteps()) throw new Error(`it stays in ${memo.place} until the other steps are rolled back`);
    await putBack(memo, warn);
  },
};

const armedNodesWarning = warning(
  'nodes that were set to install when that data was set aside will be so again',
  remedy`before you reset a node, look at: ${{ command: 'nodels all chain.currstate' }}`,
);

export const putBackStep: Step<DataAside, GroupContext> = {
  id: 'put-back',
  name: 'the return to the earlier data',
  title: ({ directory }) => `the earlier data is back on ${directory}`,

  async check({ options, journal }) {
    const { place, paths = [] } = options.restore?.earlier ?? {};
    if (journal.isDone('put-back')) return StepPlan.done('done by an earlier run');
    const plan = StepPlan.todo(
      `move ${paths.join(', ')}`,
      `back from ${place}`,
      'let the cluster start on this older data',
    );
    return { ...plan, warnings: [armedNodesWarning] };
  },

  async run({ context: { options, directory }, note, warn }) {
    const { restore } = options;
    const earlier = restore?.earlier;
    if (!earlier) return;
    await note(earlier);
    // The records return last, and the cluster can start on them at once.
    if (await existsOnStorage(directory, earlier.place + records)) await keepHostState(restore, earlier.place);
    await putBack(earlier, warn);
    const trees = earlier.paths.filter((path) => path !== records).map((path) => directory + path);
    await relabel(trees, warn);
    await acceptCopy(directory, Deadline.in(fileOperationMs));
  },

  undo: ({ memo }) => setAside(memo),
};

async function setAside({ place, paths }: DataAside): Promise<void> {
  const directory = dirname(place);
  await requireUnused(directory);
  await makePrivateDirectory(place);
  await replaceFile(join(place, listName), JSON.stringify(paths), 0o600);
  for (const path of recordsFirst(paths)) {
    if (await existsOnStorage(directory, place + path)) continue;
    if (await existsOnStorage(directory, directory + path)) await moveTree(directory + path, place + path);
  }
  await flushStorage(directory);
}

async function putBack({ place, paths }: DataAside, warn: StepIo['warn']): Promise<void> {
  const directory = dirname(place);
  const leftovers = join(directory, basename(place).replace(prefix, 'rolled-back.'));
  await requireUnused(directory);
  for (const path of recordsFirst(paths).toReversed()) {
    if (!(await existsOnStorage(directory, place + path))) continue;
    if (await existsOnStorage(directory, directory + path)) {
      await makePrivateDirectory(leftovers);
      await moveTree(directory + path, leftovers + path);
      warn(`what the restore has left in ${directory + path} is now in ${leftovers + path}`);
    }
    await makeParents(path, directory);
    await moveTree(place + path, directory + path);
  }
  await flushStorage(directory);
  await removeFromStorage(join(place, listName));
  for (const path of paths) await removeEmptyParents(path, place);
  await run('rmdir', [place], { timeoutMs: fileOperationMs });
}

function recordsFirst(paths: readonly string[]): string[] {
  return paths.toSorted((one, other) => Number(other === records) - Number(one === records));
}

/** Without the directories above them, such as /root, the paths might be readable by others. */
async function makePrivateDirectory(path: string): Promise<void> {
  await runOk('mkdir', ['-p', '-m', '700', path], { timeoutMs: fileOperationMs });
}

/** After a kill, the group may have been started, or the storage may have moved. @throws Error. */
async function requireUnused(directory: string): Promise<void> {
  if (localOnlyFs(readMounts(), directory) !== undefined) throw new Error(`${directory} is not mounted on this node`);
  if (dataSetInUse() || !(await isGroupStopped()))
    throw toError(problem(`the data on ${directory} is in use`, remedy`stop it first: ${{ stop: groupId }}`));
}
