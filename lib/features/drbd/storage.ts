import { type Message, problem } from '../../findings/finding';
import type { StorageFacts } from '../../inspection/facts/shared-directory';
import type { Log } from '../../ocf/log';
import type { SetupOptions } from '../../options';
import type { PreparationStep } from '../../runner/step';
import { type DrbdContext, type DrbdSetup, drbdNodes, isMounted, resolveDrbd, type StorageInputs } from './preflight';
import { preliminaryDrbdStep } from './steps';

/** The shared directory as DRBD will provide it on this node. */
export interface ProvidedStorage {
  /** The id of the data set that it is for. */
  readonly set: string;
  /** The given options, with those that --drbd implies. */
  readonly options: SetupOptions;
  /** Goes into the context of the set-up. */
  readonly context: Pick<DrbdContext, 'drbd' | 'expectedSpace'>;
  /** False if the preliminary step must run first. */
  readonly canBeExamined: boolean;
  /** How the directory will differ from its present state once a new file system is mounted there. */
  readonly expected: Partial<StorageFacts>;
  /** The problem to report if the directory holds no data set. */
  readonly emptyProblem: Message | undefined;
  /** @throws Refusal. */
  preliminaryStep(log: Log): Promise<PreparationStep>;
}

/** Returns undefined without --drbd. @throws Refusal, also if that option is missing but must be given. */
export async function examineDrbdStorage(survey: StorageInputs): Promise<ProvidedStorage | undefined> {
  const setup = await resolveDrbd(survey);
  return setup && providedStorage(setup, survey);
}

export function providedStorage(setup: DrbdSetup, survey: StorageInputs): ProvidedStorage {
  const { options, cluster } = survey;
  const { part, record, disk, filesystem, needsFormat } = setup;
  const { device, type: fstype, options: mountOptions } = filesystem;
  const nodes = cluster.clusterNodes.length > 2 && { nodes: drbdNodes(record) };
  // A new file system's meta-data and root's reserve take up to an eighth of the disk.
  const expectedSpace = needsFormat ? { bytes: Math.floor(disk.bytes * 0.875), inodes: undefined } : undefined;
  return {
    set: record.set,
    options: { ...options, ...nodes, device, fstype, ...(mountOptions && { mountOptions }) },
    context: { drbd: setup, expectedSpace },
    canBeExamined: needsFormat || isMounted(filesystem, options.directory),
    expected: needsFormat
      ? { kind: 'directory', writable: true, mode: 0o755, type: record.fstype, ownFileSystem: undefined }
      : {},
    // The second node must find the first node's data set on the replicated file system.
    emptyProblem:
      part === 'second'
        ? problem(`${options.directory} holds no data set`, [
            { command: 'xcatha-setup remove', host: record.first },
            'then begin again',
          ])
        : undefined,
    preliminaryStep: (log) => preliminaryDrbdStep(setup, survey, log),
  };
}
