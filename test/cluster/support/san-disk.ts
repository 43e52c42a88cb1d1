import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Lab } from '../../lab';
import { run } from '../../lab/host';

/**
 * An ext4 disk that all nodes can open. Each has its own loop device for it, so that the kernel, which they share, does not know that it is
 * one disk. As with a SAN, nothing but the cluster prevents a second mount.
 */
export class SanDisk {
  /** The device on every node, until that node boots again. */
  static readonly path = '/dev/san';

  private constructor(private readonly deviceOfNode: ReadonlyMap<string, string>) {}

  static async attach(lab: Lab): Promise<SanDisk> {
    const file = join(lab.sharedDirectory, 'san');
    await run('mkfs.ext4', ['-q', file, '2G']);
    const deviceOfNode = new Map<string, string>();
    for (const node of lab.nodes) {
      const device = (await run('losetup', ['--find', '--show', file])).trim();
      deviceOfNode.set(node.name, device);
      await node.run(['mknod', SanDisk.path, 'b', '7', device.replace('/dev/loop', '')]);
    }
    return new SanDisk(deviceOfNode);
  }

  /** The nodes on which the file system is in use, whether or not a mount table shows it. */
  users(): string[] {
    const inUse = [...this.deviceOfNode].filter(([, device]) => existsSync(`/sys/fs/ext4/${basename(device)}`));
    return inUse.map(([node]) => node);
  }

  /** A device that is still in use goes away with its last user. */
  async detach(): Promise<void> {
    await run('losetup', ['--detach', ...this.deviceOfNode.values()]);
  }
}
