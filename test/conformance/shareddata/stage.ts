import { treeSnapshot } from '../../cluster/support/snapshots';
import type { LabNode } from '../../lab';
import { type AgentNode, type Parameters, type Runtime, sharedDirectory } from '../agent-node';

export const agent = 'xcat-shareddata';
export const paths = ['/install', '/etc/xcat', '/root/.xcat', '/tftpboot'];
/** Where the shared directory is mounted, so that the mount can be taken away. */
export const mounted = '/mnt/data';
export const owner = `${mounted}/.xcatha/owner.json`;
/** The path of a node's heartbeat file. */
export const sign = (node: string) => `${mounted}/.xcatha/owner.alive.${node}`;
export const data: Parameters = { directory: mounted, owner_timeout: '2s' };
export const ways = ['symlink', 'bind'] as const;

/** The fixture that each case receives. */
export interface Scene {
  readonly agents: AgentNode;
  readonly node: LabNode;
  readonly runtime: Runtime;
}

export async function mountData(node: LabNode): Promise<void> {
  await node.run(['mkdir', '-p', mounted]);
  await node.run(['mount', '--bind', sharedDirectory, mounted]);
  // Otherwise mounts below the attached paths would propagate to the shared directory.
  await node.run(['mount', '--make-private', mounted]);
}

/** The owner record that mn2 writes when it takes the current data after this node. */
export async function recordOfOtherNode(node: LabNode, state: string): Promise<string> {
  const { stdout } = await node.exec(['cat', '/var/lib/xcatha/generation']);
  const generation = Number(stdout.split('/')[1] ?? 0) + 1;
  return JSON.stringify({ node: 'mn2', boot: 'another boot', claim: 'a-claim', state, generation });
}

export async function unmountData(node: LabNode): Promise<void> {
  await node.run(['umount', mounted]);
}

/** xCAT's paths on the local disk itself, below whatever is mounted there now. */
export async function localSnapshot(node: LabNode): Promise<string> {
  const disk = '/run/local-disk';
  await node.run(['mkdir', '-p', disk]);
  await node.run(['mount', '--bind', '/', disk]);
  await node.run(['mount', '--make-private', disk]);
  const top = await node.run(['find', disk, `${disk}/root`, `${disk}/etc`, '-maxdepth', '1', '-path', '*xcat*']);
  const snapshot = await treeSnapshot(
    node,
    paths.map((path) => `${disk}${path}`),
  );
  await node.run(['umount', disk]);
  return `${top}${snapshot}`;
}

export async function storageChildren(node: LabNode): Promise<number> {
  const listed = await node.run(['ps', '-eo', 'args=']);
  return listed.split('\n').filter((line) => / internal storage |^\/(usr\/)?bin\/(cat|dd|stat) /.test(line)).length;
}
