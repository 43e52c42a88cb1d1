import { Refusal } from '../../changes/runner/refusal';
import { type Finding, problem } from '../../findings/finding';
import { absolutePathProblem, trimSlash } from '../../host/files/paths';
import { readMounts, resolveMount } from '../../host/storage/mounts';
import { errorText, tryCall } from '../../ocf/failure';
import { printable } from '../../ocf/parameters';
import { optionTable } from '../../options';
import { findBackupJobs } from '../../readiness/comparison/jobs';
import { mayHang } from '../../readiness/comparison/scan';
import { TrackedFiles } from '../../readiness/comparison/tracked-files';
import { configFile, parseYesOrNo, readSettings } from './settings-file';

// Whether this host's timer makes the nightly backup, and where.

export const nightlyTimer = 'xcatha-nightly-backup.timer';

const defaults = { isOn: true, directory: '/var/backups/xcat', keep: 14, exclude: [] as readonly string[] };

export type NightlySettings = Readonly<typeof defaults>;

interface NightlyKey {
  /** The name of its value in the documents. */
  readonly value: string;
  readonly help: string;
  /** @throws Error that is worded to follow the text. */
  read(text: string): Partial<NightlySettings>;
}

/** These keys of the configuration file are no options, because the timer would not see a command line. */
export const nightlyKeys: Readonly<Record<string, NightlyKey>> = {
  'nightly-backup': {
    value: 'no',
    help: 'no turns the nightly backup off (default: yes)',
    read: (text) => ({ isOn: parseYesOrNo(text) }),
  },
  'nightly-directory': {
    value: 'directory',
    help: `where the nightly backups are kept, away from the shared storage (default: ${defaults.directory})`,
    read: (text) => ({ directory: trimSlash(valid(text, absolutePathProblem)) }),
  },
  'nightly-keep': {
    value: 'number',
    help: `how many nightly backups are kept there (default: ${defaults.keep})`,
    read: (text) => ({ keep: Number(valid(text, optionTable.keep.problem)) }),
  },
};

function valid(text: string, problemOf: (text: string) => string | undefined): string {
  const mistake = problemOf(text);
  if (mistake !== undefined) throw new Error(mistake);
  return text;
}

/** Reads the settings from the configuration file. @throws Refusal that names the line. */
export function nightlySettings(): NightlySettings {
  const entries = readSettings().filter(({ key }) => key.startsWith('nightly') || key === 'exclude');
  let settings = defaults;
  for (const { key, value, line, place } of entries) {
    const known = nightlyKeys[key];
    const first = entries.find((entry) => entry.key === key)?.line;
    if (!known && key !== 'exclude') throw new Refusal([`${place}: unknown key ${key}`]);
    if (known && first !== line) throw new Refusal([`${place}: ${key} is already set in line ${first}`]);
    try {
      const change = known?.read(value) ?? {
        exclude: [...settings.exclude, valid(value, optionTable.exclude.problem)],
      };
      settings = { ...settings, ...change };
    } catch (error) {
      throw new Refusal([`${place}: ${key} "${printable(value)}" ${errorText(error)}`]);
    }
  }
  return settings;
}

/** Says so if a directory of backups is in memory. It accesses no other file system than the root. */
export function inMemoryProblem(directory: string): Finding | undefined {
  const { type = '', source = '' } = tryCall(() => resolveMount(readMounts(), directory)) ?? {};
  if (!['tmpfs', 'ramfs', 'devtmpfs'].includes(type) && !/^\/dev\/z?ram\d/.test(source)) return undefined;
  return problem(
    `${directory} is in memory, so its backups are lost when this host stops`,
    `set nightly-directory in ${configFile} to a directory on a disk`,
  );
}

/**
 * This host's own jobs that take the timer's place. One that only the other host has does not count: it does nothing while this one is
 * active. Never throws.
 */
export function ownBackupJobs(): string[] {
  return findBackupJobs(new TrackedFiles(mayHang({ directory: undefined, shared: [] })));
}
