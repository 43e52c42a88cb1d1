import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { run } from '../../lab/host';
import { waitUntil } from '../../lab/processes';
import type { Site } from './site';

/** An ext4 file system at the shared directory of both nodes, from each boot on. They share a kernel, so it behaves like a cluster file system. */
export class LoopDisk {
  private constructor(
    private readonly file: string,
    private readonly device: string,
  ) {}

  /** `size` and `options` are those of mkfs.ext4. */
  static async mount(
    site: Pick<Site, 'lab' | 'directory'>,
    size: string,
    options: readonly string[] = [],
  ): Promise<LoopDisk> {
    const file = join(site.lab.sharedDirectory, 'disk');
    await run('mkfs.ext4', ['-q', '-b', '4096', ...options, file, size]);
    const device = (await run('losetup', ['--find', '--show', file])).trim();
    // The open file keeps the detached loop device alive through power cuts, until this process exits.
    openSync(device, 'r');
    await run('losetup', ['--detach', device]);
    // Without the device, the nodes have the file system as they have /shared: from their host.
    const unit = `[Unit]
Before=pacemaker.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=mknod /dev/shared b 7 ${device.replace('/dev/loop', '')}
ExecStart=mount --mkdir /dev/shared ${site.directory}
ExecStart=rm /dev/shared
[Install]
WantedBy=multi-user.target
`;
    for (const node of site.lab.nodes) {
      await node.writeFile('/etc/systemd/system/shared-disk.service', unit);
      await node.run(['systemctl', 'enable', '--now', 'shared-disk']);
    }
    return new LoopDisk(file, device);
  }

  /** Blocks all writes, on both nodes, until the returned function is called or this process exits. */
  async freeze(): Promise<() => Promise<void>> {
    // A frozen disk would keep the lab from being taken down, so a process of its own thaws it when its input ends.
    const script = `trap '' INT TERM PIPE; mount --mkdir "$1" "$2"; cd "$2"; umount --lazy "$2"
      fsfreeze --freeze .; trap 'fsfreeze --unfreeze .' EXIT; echo frozen; cat`;
    const words = ['-ec', script, 'sh', this.device, `${this.file}.frozen`];
    const keeper = spawn('sh', words, { detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
    const ended = once(keeper, 'exit');
    await Promise.race([once(keeper.stdout, 'data'), ended]);
    if (keeper.exitCode !== null) throw new Error(`${this.device} could not be frozen`);
    return async () => {
      keeper.stdin.destroy();
      await ended;
    };
  }

  /** Calls `look` with a copy of the disk as a power cut would leave it: without the data that is only in the page cache. */
  async afterPowerCut<T>(look: (directory: string) => T): Promise<T> {
    const [copy, directory] = [`${this.file}.copy`, `${this.file}.mounted`];
    const writes = () =>
      readFileSync(`/sys/block/${basename(this.device)}/stat`, 'utf8')
        .trim()
        .split(/\s+/)[6];
    const isCopiedAtRest = async () => {
      const before = writes();
      await run('cp', ['--sparse=always', this.file, copy]);
      return writes() === before;
    };
    await waitUntil(isCopiedAtRest, 300_000, 'the disk is copied between two writes');
    mkdirSync(directory, { recursive: true });
    await run('mount', ['-o', 'loop', copy, directory]);
    try {
      return look(directory);
    } finally {
      await run('umount', [directory]);
      rmSync(copy);
    }
  }
}
