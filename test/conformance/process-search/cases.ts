import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type Test, test } from 'tap';
import { findProcesses, hasCwdIn, processesUsing } from '../../../lib/host/programs/process-search';
import { findWriters } from '../../../lib/host/programs/writers';

if (process.pid !== 1) throw new Error('these cases mount file systems: run conformance/process-search');

/** A path that the shared data is attached to. */
const data = '/mnt/lib/data';

const shell = (script: string) => execFileSync('sh', ['-ec', script]);
const attach = () => shell(`mount --bind /mnt/shared/data ${data}`);

/** Gives the host a shared file system that is not yet attached. */
function prepareHost(t: Test): void {
  shell(`mount -t tmpfs local /mnt; mkdir -p ${data} /mnt/shared /mnt/other`);
  shell('mount -t tmpfs shared /mnt/shared; mkdir -p /mnt/shared/data/image /mnt/shared/data2');
  t.teardown(() => void shell('umount --lazy /mnt'));
}

/** Starts a command, and returns its PID once it has printed something. */
async function start(t: Test, [program, ...args]: readonly string[]): Promise<number> {
  const child = spawn(program, args, { cwd: '/', stdio: ['pipe', 'pipe', 'inherit'] });
  const exit = once(child, 'exit');
  t.teardown(async () => {
    child.kill('SIGKILL');
    await exit;
  });
  await Promise.race([once(child.stdout, 'data'), exit]);
  t.equal(child.exitCode, null, 'the process runs');
  return child.pid;
}

const onHost = (script: string) => ['sh', '-ec', `${script}; echo ready; read line`];
const inNamespace = (script: string) => ['unshare', '--mount', ...onHost(script)];
const chroot = (path: string) =>
  `exec perl -e 'chroot "${path}" and chdir "/" or die; syswrite STDOUT, "ready"; sleep'`;

/** The searches that find a process: by its title, as a database server, as keeping the path busy, and as a writer. */
function searchesFinding(pid: number): string[] {
  const results = {
    title: findProcesses(() => true, data).includes(pid),
    server: hasCwdIn(pid, [data]),
    busy: processesUsing([data]).includes(pid),
    writer: findWriters([data]).some((writer) => writer.pid === pid),
  };
  return Object.keys(results).filter((name) => results[name]);
}

const all = ['title', 'server', 'busy', 'writer'];
const own = `mount -t tmpfs own ${data}`;
const work = `cd ${data}; exec 3>file`;

for (const [who, command, expected] of [
  ['a process of the host', onHost(work), all],
  ['a sandboxed process', inNamespace(work), all],
  ['a container with its own file system at the path', inNamespace(`${own}; ${work}`), []],
  [
    'a container with its own file system above the path',
    inNamespace(`mount -t tmpfs own /mnt/lib; mkdir ${data}; ${work}`),
    [],
  ],
  [
    'a container with another directory of our file system',
    inNamespace(`mount --bind /mnt/shared/data2 ${data}; ${work}`),
    [],
  ],
  ['a container in a chroot on its own file system', inNamespace(`${own}; ${chroot(data)}`), []],
  [
    'a container with our data under another name',
    inNamespace(`mount --bind ${data} /mnt/other; ${own}; cd /mnt/other`),
    ['server'],
  ],
  [
    'a process that has covered our data after entering it',
    inNamespace(`cd ${data}; ${own}`),
    ['server', 'busy', 'writer'],
  ],
  [
    'a process that has covered our data after opening a file',
    inNamespace(`exec 3>${data}/file; ${own}`),
    ['busy', 'writer'],
  ],
  ['an image build in a chroot on our data', inNamespace(chroot(`${data}/image`)), ['server', 'busy', 'writer']],
] as const) {
  test(`${who} is found as: ${expected.join(', ') || 'nothing'}`, async (t) => {
    prepareHost(t);
    attach();
    t.strictSame(searchesFinding(await start(t, command)), expected);
  });
}

test('a process in the local directory under the shared data is ours, but does not keep the shared data busy', async (t) => {
  prepareHost(t);
  const pids = [await start(t, onHost(work)), await start(t, inNamespace(work))];
  attach();
  for (const pid of pids) t.strictSame(searchesFinding(pid), ['title', 'server', 'writer']);
});

/** Works in a FUSE file system, which then answers nothing more. */
const inHungStorage = `
import ctypes, errno, os, struct, sys, threading
device = os.open('/dev/fuse', os.O_RDWR)
assert ctypes.CDLL(None).mount(b'hung', sys.argv[1].encode(), b'fuse', 0, b'fd=%d,rootmode=40000,user_id=0,group_id=0' % device) == 0
def answer(error, body):
    unique, = struct.unpack_from('<Q', os.read(device, 1 << 20), 8)
    os.write(device, struct.pack('<IiQ', 16 + len(body), -error, unique) + body)
answer(0, struct.pack('<II56x', 7, 31))  # FUSE_INIT
threading.Thread(target=answer, args=(errno.ENOSYS, b'')).start()  # FUSE_ACCESS
os.chdir(sys.argv[1])
held = os.open(sys.argv[1], os.O_PATH)
print('ready', flush=True)
sys.stdin.read()
`;

test("no search waits for hung storage, whether it is ours or a container's", async (t) => {
  prepareHost(t);
  const command = ['python3', '-c', inHungStorage, data];
  t.strictSame(searchesFinding(await start(t, ['unshare', '--mount', ...command])), []);
  t.strictSame(searchesFinding(await start(t, command)), all);
  t.throws(() => shell(`timeout 1 stat ${data}`), { status: 124 }, 'the storage does hang');
});
