import { mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './host';
import { mountOverlay, removeTree, unmountBelow } from './mounts';
import { cacheDirectory, projectRoot } from './paths';

// Much cheaper than a node, for a server that needs no systemd: a copy of a lab image, with a network and processes of its own.

/** Runs a task on a root file system made of these layers. Its changes are discarded. */
export async function withThrowawayRoot<T>(layers: readonly string[], task: (root: string) => Promise<T>): Promise<T> {
  const scratch = mkdtempSync(join(cacheDirectory(), 'throwaway-'));
  const [root, upper, work] = ['root', 'upper', 'work'].map((name) => join(scratch, name));
  for (const directory of [root, upper, work]) mkdirSync(directory, { mode: 0o755 });
  try {
    await mountOverlay(root, { name: 'lab-throwaway', layers, upper, work });
    return await task(root);
  } finally {
    await unmountBelow(scratch);
    await removeTree(scratch);
  }
}

/** Runs a compiled script of the project there, as `/node`, and returns its output. The mounts and all processes end with it. */
export function runScriptIn(root: string, script: string, argument: string): Promise<string> {
  const commands = `
    touch "$1/node"
    mount --bind --read-only "$2" "$1/node"
    mount --bind --read-only "$3" "$1/mnt"
    mount --rbind /dev "$1/dev"
    mount -t tmpfs tmpfs "$1/dev/shm"
    mount -t proc proc "$1/proc"
    ip link set lo up
    env -i PATH=/usr/sbin:/usr/bin chroot "$1" /node "/mnt/build/js/$4" "$5"
    exit`;
  const namespaces = ['--mount', '--net', '--ipc', '--pid', '--fork', '--kill-child'];
  const args = [root, process.execPath, projectRoot(), script, argument];
  return run('unshare', [...namespaces, 'bash', '-ec', commands, 'bash', ...args]);
}
