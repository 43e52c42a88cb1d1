import { problem } from '../../findings/finding';
import type { ProvidedStorage, StorageFeature, StorageInputs } from '../feature';
import { type DrbdContext, type DrbdSetup, drbdNodes, examineFenceHandlers, isMounted, resolveDrbd } from './preflight';
import { drbdClone } from './resources';
import { drbdStep, preliminaryDrbdStep } from './steps';

/** DRBD as the provider of the shared directory. */
export const drbdStorage: StorageFeature = {
  stepId: drbdStep.id,
  isRequested: (options) => options.drbd !== undefined,
  sampleResource: () => drbdClone(false),
  examineHandlers: examineFenceHandlers,
  async examine(survey) {
    const setup = await resolveDrbd(survey);
    return setup && providedStorage(setup, survey);
  },
};

export function providedStorage(setup: DrbdSetup, survey: StorageInputs): ProvidedStorage {
  const { options, cluster } = survey;
  const { part, record, disk, filesystem, needsFormat } = setup;
  const { device, type: fstype, options: mountOptions } = filesystem;
  const nodes = cluster.clusterNodes.length > 2 && { nodes: drbdNodes(record) };
  // A new file system's meta-data and root's reserve take up to an eighth of the disk.
  const expectedSpace = needsFormat ? { bytes: Math.floor(disk.bytes * 0.875), inodes: undefined } : undefined;
  const context: Pick<DrbdContext, 'drbd' | 'expectedSpace'> = { drbd: setup, expectedSpace };
  return {
    set: record.set,
    options: { ...options, ...nodes, device, fstype, ...(mountOptions && { mountOptions }) },
    context,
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
