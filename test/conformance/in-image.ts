import { realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import tap, { type Test } from 'tap';
import { ensureImage } from '../lab/image';
import { type ProfileName, profiles } from '../lab/profiles';
import { sourceTree } from '../unit/cluster/sources';

/** $1 an empty directory, $2 the image, $3 the source tree, $4 Node, then its arguments. The mounts end with the process. */
const enter = `mount -t tmpfs scratch "$1"; cd "$1"; mkdir upper work root
  mount -t overlay image -o "lowerdir=$2,upperdir=upper,workdir=work" root
  mkdir -p "root$3"; touch root/node
  mount --rbind "$3" "root$3"; mount --bind "$4" root/node; mount -t proc proc root/proc
  mount -t devpts devpts root/dev/pts
  tree=$3; shift 4; exec chroot root env --chdir="$tree" /node "$@"`;

/** Runs a compiled test of this directory with the programs of a profile's image, and no daemons. The image is not changed. */
export function testInImage(profile: ProfileName, file: string, timeoutMs: number): void {
  tap.test(`${file} on ${profile}`, { timeout: timeoutMs }, async (t) => {
    const image = await ensureImage(profiles[profile], { log: (line) => t.comment(line) });
    await spawnInImage(t, image, join(__dirname, `${file}.js`), timeoutMs);
  });
}

/** Runs a compiled test as a subtest, in a throwaway overlay of a root file system, and without a network. */
export async function spawnInImage(t: Test, image: string, script: string, timeoutMs: number): Promise<void> {
  const node = [realpathSync(process.execPath), ...process.execArgv];
  const args = ['--mount', '--net', 'sh', '-ec', enter, 'sh', t.testdir(), image, sourceTree, ...node, script];
  await t.spawn('unshare', args, { timeout: timeoutMs }, basename(script, '.js'));
}
