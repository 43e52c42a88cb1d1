import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Lab, LabNode } from '../../lab';
import { run } from '../../lab/host';
import { waitUntil } from '../../lab/processes';

/**
 * An ext4 disk that all nodes can open. Each has its own loop device for it, so that the kernel, which they share, does not know that it is
 * one disk. As with a SAN, nothing but the cluster prevents a second mount.
 */
export class SanDisk {
  /** The device on every node, until that node boots again. */
  static readonly path = '/dev/san';

  private constructor(
    private readonly file: string,
    private readonly deviceOfNode: ReadonlyMap<string, string>,
  ) {}

  static async attach(lab: Lab, path = SanDisk.path, size = '2G'): Promise<SanDisk> {
    const file = join(lab.sharedDirectory, basename(path));
    await run('mkfs.ext4', ['-q', file, size]);
    const deviceOfNode = new Map<string, string>();
    for (const node of lab.nodes) {
      const device = (await run('losetup', ['--find', '--show', file])).trim();
      deviceOfNode.set(node.name, device);
      await node.run(['mknod', path, 'b', '7', device.replace('/dev/loop', '')]);
    }
    return new SanDisk(file, deviceOfNode);
  }

  /** The command that gives a node the device under this name. */
  mknodCommand({ name }: LabNode, path = SanDisk.path): string {
    return `mknod ${path} b 7 ${this.deviceOfNode.get(name)?.replace('/dev/loop', '')}`;
  }

  /** Gives a node the device early in each boot. */
  async keepAtBoot(node: LabNode): Promise<void> {
    const unit = `[Unit]\nDefaultDependencies=no\nBefore=xcatha-disk.service sysinit.target
[Service]\nType=oneshot\nExecStart=-${this.mknodCommand(node)}\n[Install]\nWantedBy=sysinit.target\n`;
    await node.writeFile('/etc/systemd/system/san.service', unit);
    await node.run(['systemctl', '--quiet', 'enable', 'san']);
  }

  /** Enlarges the disk on the storage. A node sees that after its `losetup --set-capacity`. */
  async enlarge(): Promise<void> {
    await run('truncate', ['--size=+512M', this.file]);
  }

  /** Presents the disk to a node as the storage would with write protection, or without. The node must not be using it. */
  async protect({ name }: LabNode, isProtected: boolean): Promise<void> {
    const device = this.deviceOfNode.get(name) ?? '';
    await run('losetup', ['--detach', device]);
    await waitUntil(() => !existsSync(`/sys/block/${basename(device)}/loop`), 60_000, 'the device is free');
    await run('losetup', [...(isProtected ? ['--read-only'] : []), device, this.file]);
  }

  /** The nodes on which the file system is in use, whether or not a mount table shows it. */
  users(): string[] {
    const inUse = [...this.deviceOfNode].filter(([, device]) => existsSync(`/sys/fs/ext4/${basename(device)}`));
    return inUse.map(([node]) => node);
  }

  /** A device that is still in use goes away with its last user. */
  async detach(): Promise<void> {
    await run('losetup', ['--detach', ...this.deviceOfNode.values()]);
    // The read-only flag of xcatha's guard would outlast the file.
    await run('blockdev', ['--setrw', ...this.deviceOfNode.values()]);
  }
}
