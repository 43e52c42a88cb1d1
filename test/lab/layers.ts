import { existsSync, lstatSync, mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './host';

// In the image these are links into /usr. A directory of the same name in a layer above would hide all that is behind them.
const mergedIntoUsr = ['bin', 'sbin', 'lib', 'lib64'];

/**
 * Copies a file tree, to be laid over the nodes' roots. A copy, because a layer must not change under a mounted overlay
 * (its source is a build directory), and so that /bin, /sbin and /lib can be moved to /usr as in the image. Files are hard links
 * where possible: make replaces them instead of overwriting them, and all labs then share one executable in the page cache.
 */
export async function copyTree(source: string, layer: string): Promise<void> {
  if (!existsSync(source)) throw new Error(`${source}: there is no such directory to lay over the nodes`);
  mkdirSync(layer, { recursive: true, mode: 0o755 });
  await copyContents(source, layer, statSync(source).dev === statSync(layer).dev ? 'link' : 'copy');
  for (const name of mergedIntoUsr) {
    const directory = join(layer, name);
    if (!lstatSync(directory, { throwIfNoEntry: false })?.isDirectory()) continue;
    mkdirSync(join(layer, 'usr', name), { recursive: true, mode: 0o755 });
    await copyContents(directory, join(layer, 'usr', name));
    await run('rm', ['-rf', '--one-file-system', '--', directory]);
  }
}

/** Copies the disks of powered-off nodes, and their shared directory, from one lab directory to another. */
export async function copyDisks(from: string, to: string, nodes: readonly string[]): Promise<void> {
  for (const part of [...nodes.map((node) => `machines/${node}/upper`), 'shared']) {
    mkdirSync(join(to, part), { recursive: true, mode: 0o755 });
    await copyContents(join(from, part), join(to, part));
  }
}

async function copyContents(source: string, target: string, how: 'copy' | 'link' = 'copy'): Promise<void> {
  const option = how === 'link' ? '--link' : '--reflink=auto';
  await run('cp', ['--archive', '--remove-destination', option, '--', `${source}/.`, target]);
}
