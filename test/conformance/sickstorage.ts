import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LabNode } from '../lab';
import { projectRoot } from '../lab/paths';
import { waitUntil } from '../lab/processes';

/** The fault modes. See sickstorage.py. */
export type Health = 'well' | 'hangs' | 'fails' | 'readonly';

const program = '/run/sick-storage/server.py';
const modeFile = '/run/sick-storage/mode';
const log = '/run/sick-storage/log';

/** A FUSE file system that mirrors another directory, and can fail and recover while it is in use. */
export class SickStorage {
  private constructor(
    private readonly node: LabNode,
    private readonly path: string,
  ) {}

  /** Mounts `source` at `path`, initially without a fault. */
  static async at(node: LabNode, source: string, path: string): Promise<SickStorage> {
    await node.writeFile(program, readFileSync(join(projectRoot(), 'test/conformance/sickstorage.py'), 'utf8'));
    const storage = new SickStorage(node, path);
    await storage.becomes('well');
    await node.run(['mkdir', '-p', path]);
    const words = ['python3', program, source, path, modeFile];
    await node.run(['sh', '-c', `setsid "$@" </dev/null >${log} 2>&1 &`, 'sh', ...words]);
    await waitUntil(() => storage.isMounted(), 120_000, `${path} is mounted (see ${log})`);
    return storage;
  }

  /** Sets the fault mode. */
  async becomes(health: Health): Promise<void> {
    await this.node.writeFile(`${modeFile}.new`, health);
    await this.node.run(['mv', `${modeFile}.new`, modeFile]);
  }

  /** Clears the fault, and unmounts once no process is blocked. */
  async end(): Promise<void> {
    await this.becomes('well');
    await waitUntil(
      async () => (await stuckProcesses(this.node)).length === 0,
      120_000,
      'nobody waits for the storage',
    );
    if (await this.isMounted()) await this.node.run(['umount', '--lazy', this.path]);
    await this.node.exec(['pkill', '--full', '--', program]);
  }

  private async isMounted(): Promise<boolean> {
    const mounts = await this.node.readFile('/proc/self/mountinfo');
    return mounts.split('\n').some((line) => line.split(' ')[4] === this.path && line.includes(' - fuse '));
  }
}

/**
 * The processes that are in uninterruptible sleep in several consecutive samples; healthy disks cause that briefly too. A child that an
 * agent has left waiting also counts: FUSE shows it in that state only after a fatal signal. Lists names only, because reading the
 * arguments of a process that waits for a mapped file can block.
 */
export async function stuckProcesses(node: LabNode): Promise<string[]> {
  const records = await node.exec(['sh', '-c', 'cat /run/resource-agents/xcatha/storage+*.json']);
  const isLeftWaiting = (line: string) => /^S/.test(line) && records.stdout.includes(`"pid":${line.split(/ +/)[1]},`);
  let stuck: string[] | undefined;
  for (let look = 0; look < 4 && stuck?.length !== 0; look++) {
    if (stuck) await new Promise((resolve) => setTimeout(resolve, 200));
    const listed = (await node.run(['ps', '-eo', 'stat=,pid=,comm=,unit:40=']))
      .split('\n')
      .filter((line) => line.startsWith('D') || isLeftWaiting(line));
    stuck = stuck?.filter((line) => listed.includes(line)) ?? listed;
  }
  return stuck ?? [];
}
