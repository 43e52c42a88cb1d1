import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Deadline } from '../../ocf/deadline';
import { messageOf } from '../../ocf/failure';
import { needsActivation, type Step, StepPlan } from '../../steps/step';
import { readTable } from '../../xcat/client';
import { missingAdvice, missingFiles, missingLines } from '../../xcat/files/missing';
import { readFileTables } from '../../xcat/files/table-files';
import { leftOutTexts } from '../left-out';
import { restoreOf } from './files';
import type { Restore } from './source';

// What a restore cannot bring back.

const lookMs = 600_000;

/** Returns the plan's warnings about what the backup lacks. `copied` are the paths that come from the disk of `node`. */
export function gapWarnings({ path, backup, kept }: Restore, copied: readonly string[], node: string): string[] {
  const { trees = [], leftOut = [] } = backup?.siteFiles ?? {};
  const taken = (what: string, paths: readonly string[]) =>
    paths.length === 0 ? [] : [`${what}not in the backup, and taken from the disk of ${node}: ${paths.join(', ')}`];
  return [
    ...taken(
      '',
      copied.filter((one) => !trees.includes(one)),
    ),
    ...taken(
      'media and generated images are ',
      copied.filter((one) => trees.includes(one)),
    ),
    ...leftOutTexts(leftOut).map((text) => `the backup has left out ${text}`),
    ...kept.map((one) =>
      trees.includes(one)
        ? `used as it is on the storage: ${one}; the backup's files of it stay in ${join(path, 'boot.tar')}`
        : `not in the backup, and used as it is on the storage: ${one}`,
    ),
  ];
}

/** Lists missing files while xCAT runs on the restored data. It only warns, since the rest of the data is needed anyway. */
export const listMissing: Step = {
  id: 'restore-missing',
  name: 'the search for missing files',
  title: () => 'missing files are listed',

  async check(context) {
    if (!needsActivation(context)) return StepPlan.done('listed by an earlier run; see xcatha-setup check');
    return StepPlan.todo('look for the files that images, tables and boot files name');
  },

  async run({ context, warn }) {
    const reproducible = restoreOf(context).backup?.siteFiles?.leftOut.filter((one) => one.isReproducible) ?? [];
    for (const text of leftOutTexts(reproducible.filter(({ path }) => !existsSync(path))))
      warn(`make this again: ${text}`);
    const deadline = Deadline.in(lookMs);
    try {
      const tables = await readFileTables((table) => readTable(table, deadline));
      const lines = missingLines(await missingFiles(tables, context.directory, deadline));
      for (const line of lines) warn(line);
      if (lines.length > 0) warn(missingAdvice);
    } catch (error) {
      warn(`cannot look for missing files: ${messageOf(error)}; afterwards, run xcatha-setup check on the active node`);
    }
  },
};
