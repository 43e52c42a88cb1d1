import type { FaultAction } from '../faults/table';
import type { LabNode } from '../lab';
import { type AgentName, sharedDirectory } from './agent-node';
import { mountData, mounted } from './shareddata/stage';
import { type Health, SickStorage } from './sickstorage';

/** How an action ends: return code and exit reason. */
export type Answer = readonly [code: number, id: string];

/** Shared storage with one injectable fault. */
export interface Storage {
  /** The situation's heading in test/faults/faults.md. */
  readonly situation: string;
  /** Mounts the shared data without the fault. */
  readonly prepare: (node: LabNode) => Promise<void>;
  readonly injectFault: (node: LabNode) => Promise<void>;
  readonly recover: (node: LabNode) => Promise<void>;
  readonly remove: (node: LabNode) => Promise<void>;
  /** The results that differ from those on healthy storage. */
  readonly answers: Readonly<Partial<Record<AgentName, Readonly<Partial<Record<FaultAction, Answer>>>>>>;
}

const hung: Answer = [1, 'storage-hung'];
const waits: Answer = [190, 'storage-waits'];
const broken: Answer = [1, 'storage-error'];

/** All storage faults. */
export const storages: readonly Storage[] = [
  served('the shared directory does not answer (a dead NFS server)', 'hangs', {
    'xcat-shareddata': { monitor: hung, 'monitor 10': hung, start: hung },
    'xcat-db': { monitor: waits, 'monitor 10': waits, start: hung },
    'xcat-services': { 'monitor 10': waits, start: hung },
  }),
  served('the shared directory answers with errors (EIO)', 'fails', {
    'xcat-shareddata': { monitor: broken, 'monitor 10': broken, start: broken },
    'xcat-db': { monitor: broken, 'monitor 10': broken, start: broken },
    'xcat-services': { 'monitor 10': broken, start: broken },
  }),
  served('the shared directory has become read-only', 'readonly', {
    'xcat-shareddata': { monitor: broken, 'monitor 10': broken, start: broken },
    // The start cannot save the aliases of the virtual address.
    'xcat-services': { start: broken },
  }),
  {
    situation: 'the shared directory is full',
    prepare: async (node) => {
      await node.run(['mkdir', '-p', mounted]);
      await node.run(['mount', '-t', 'tmpfs', '-o', 'size=12m,mode=755', 'tmpfs', mounted]);
      await node.run(['cp', '--archive', `${sharedDirectory}/.`, mounted]);
    },
    injectFault: async (node) => void (await node.exec(['dd', 'if=/dev/zero', `of=${mounted}/filler`, 'bs=4k'])),
    recover: async (node) => void (await node.run(['rm', '-f', `${mounted}/filler`])),
    remove: async (node) => {
      await unmount(node);
      // With its owner record, the original would be refused as older than the copy.
      await node.run(['rm', '-f', `${sharedDirectory}/.xcatha/owner.json`]);
    },
    answers: { 'xcat-shareddata': { 'monitor 10': [190, 'storage-full'] } },
  },
  {
    situation: 'the shared directory is no longer mounted',
    prepare: mountData,
    injectFault: (node) => unmount(node),
    recover: mountData,
    remove: (node) => unmount(node),
    answers: {
      'xcat-shareddata': {
        monitor: [1, 'owner-lost'],
        'monitor 10': [1, 'owner-lost'],
        start: [1, 'no-manifest'],
      },
      'xcat-db': {
        monitor: [1, 'sqlite-tables'],
        'monitor 10': [1, 'sqlite-tables'],
        start: [1, 'sqlite-tables'],
      },
      'xcat-services': { 'monitor 10': [1, 'xcatd-certificates'], start: [1, 'unit-start'] },
    },
  },
];

/** FUSE storage with the given fault mode. */
function served(situation: string, health: Health, answers: Storage['answers']): Storage {
  let storage: SickStorage | undefined;
  return {
    situation,
    prepare: async (node) => {
      storage = await SickStorage.at(node, sharedDirectory, mounted);
    },
    injectFault: async () => storage?.becomes(health),
    recover: async () => storage?.becomes('well'),
    remove: async () => storage?.end(),
    answers,
  };
}

/** Lazily: xcatd may still work there. */
async function unmount(node: LabNode): Promise<void> {
  await node.run(['umount', '--lazy', mounted]);
}
