import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { stuckProcesses } from './sickstorage';

/**
 * A FUSE server that answers only the initial request. Later requests are read but never answered, so callers block and ignore SIGKILL, as
 * with a dead NFS server. After SIGUSR1 it unmounts itself and answers ESTALE, on which the kernel looks each path up again.
 */
const server = `
import ctypes, errno, os, select, signal, struct, sys
where = sys.argv[1].encode()
device = os.open('/dev/fuse', os.O_RDWR)
options = b'fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other' % device
libc = ctypes.CDLL(None, use_errno=True)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
if libc.mount(b'dead', where, b'fuse', 0, options) != 0:
    sys.exit(os.strerror(ctypes.get_errno()))
waiting, resumed = [], False
while True:
    if signal.sigtimedwait([signal.SIGUSR1], 0):
        libc.umount2(where, 2)  # MNT_DETACH
        resumed = True
    while resumed and waiting:
        os.write(device, struct.pack('<IiQ', 16, -errno.ESTALE, waiting.pop()))
    if not select.select([device], [], [], 0.2)[0]:
        continue
    request = os.read(device, 1 << 20)  # fails, and so ends the server, once nobody uses the mount
    size, opcode, unique = struct.unpack_from('<IIQ', request)
    if opcode == 26:  # FUSE_INIT: protocol 7.31, no special abilities
        answer = struct.pack('<IIIIHHIIHH32x', 7, 31, 65536, 0, 16, 12, 65536, 1, 1, 0)
        os.write(device, struct.pack('<IiQ', 16 + len(answer), 0, unique) + answer)
    elif opcode not in (2, 36, 42):  # forget, interrupt and batch_forget take no answer
        waiting.append(unique)
`;

const program = '/run/dead-storage.py';

/** Hung storage: every access to `path`, a directory of the node, or below it blocks indefinitely. */
export class DeadStorage {
  private constructor(
    private readonly node: LabNode,
    private readonly path: string,
  ) {}

  /** Mounts a file system that never answers over a directory. */
  static async at(node: LabNode, path: string): Promise<DeadStorage> {
    await node.writeFile(program, server);
    await node.run(['sh', '-c', 'setsid python3 "$0" "$1" </dev/null >/run/dead-storage.log 2>&1 &', program, path]);
    const dead = new DeadStorage(node, path);
    await waitUntil(() => dead.isMounted(), 120_000, `${path} is dead (see /run/dead-storage.log)`);
    return dead;
  }

  /** Ends the hang as a pause ends: blocked processes go on with the real directory, and notice nothing. */
  async resume(): Promise<void> {
    await this.node.exec(['pkill', '-USR1', '--full', '--', program]);
    await waitUntil(async () => !(await this.isMounted()), 120_000, `${this.path} is back (see /run/dead-storage.log)`);
  }

  /** Removes the file system. Blocked processes get an error. */
  async end(): Promise<void> {
    await this.node.exec(['pkill', '--full', '--', program]);
    await waitUntil(
      async () => (await stuckProcesses(this.node)).length === 0,
      120_000,
      'nobody waits for the dead storage',
    );
    if (await this.isMounted()) await this.node.run(['umount', '--lazy', this.path]);
  }

  private async isMounted(): Promise<boolean> {
    const mounts = await this.node.readFile('/proc/self/mountinfo');
    return mounts.split('\n').some((line) => line.split(' ')[4] === this.path && line.includes(' - fuse '));
  }
}

/** Sets stall_timeout on the resources that wait for the storage, and waits until they have reloaded it. */
export async function setStallTimeout(node: LabNode, value: string): Promise<void> {
  for (const resource of ['xcat-shareddata', 'xcat-db', 'xcat-services', 'xcat-network'])
    await node.run([
      'crm_resource',
      '--resource',
      resource,
      '--set-parameter',
      'stall_timeout',
      '--parameter-value',
      value,
    ]);
  await node.run(['crm_resource', '--wait'], { timeoutMs: 240_000 });
}
