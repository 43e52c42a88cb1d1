import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { comment, type Test, test } from 'tap';
import { formats } from '../../lib/cluster/configuration/render';
import { defaultDeployment, subjectsOn } from '../conformance/subjects';
import { fetchedPackage } from '../lab/extra-packages';
import { run } from '../lab/host';
import { ensureCached } from '../lab/image';
import { cacheDirectory } from '../lab/paths';
import { ensurePrograms } from '../lab/prerequisites';
import { sourceTree, templates } from '../unit/cluster/sources';
import { ensureCondaTree } from './conda';
import { runtimes } from './table';

// On each runtime, the actions that need no cluster must give the same answers as the executable does on this machine.

/** An installed xcatha, and how to start it. */
interface Runtime {
  /** The directory that it was installed below. */
  readonly root: string;
  /** The words that precede the path of an agent or command. */
  readonly launcher: readonly string[];
}

/** One run of an agent or command. */
interface Call {
  /** Relative to the runtime's root. */
  readonly path: string;
  readonly args: readonly string[];
  /** An agent's parameters. */
  readonly parameters?: Readonly<Record<string, string>>;
  readonly expected: { readonly exitCode: number; readonly stdout: RegExp };
}

const native: Runtime = { root: join(sourceTree, 'build/root'), launcher: [] };
const agents = 'usr/lib/ocf/resource.d/xcat';
const metaData = { exitCode: 0, stdout: /<\/resource-agent>/ };

const calls: readonly Call[] = [
  ...subjectsOn(defaultDeployment).flatMap(({ name, good }) => [
    { path: `${agents}/${name}`, args: ['meta-data'], expected: metaData },
    { path: `${agents}/${name}`, args: ['validate-all'], parameters: good, expected: { exitCode: 0, stdout: /^$/ } },
  ]),
  {
    path: `${agents}/xcat-vip`,
    args: ['validate-all'],
    parameters: { ip: '10.0.0.999' },
    expected: { exitCode: 6, stdout: /^ERROR: parameter ip/ },
  },
  { path: 'usr/sbin/fence_xcatha', args: ['-o', 'metadata'], expected: metaData },
  ...formats.map((format) => ({
    path: 'usr/sbin/xcatha-setup',
    // A program that is started through ld.so cannot find its own directory.
    args: ['generate', '--format', format, '-v', '10.0.0.100', '-p', '/shared', '--templates', templates],
    expected: { exitCode: 0, stdout: /g-xcat/ },
  })),
];

async function answerOf({ root, launcher }: Runtime, { path, args, parameters = {} }: Call) {
  const env = Object.fromEntries(Object.entries(parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value]));
  const [program, ...words] = [...launcher, join(root, path), ...args];
  const { exitCode, stdout, stderr } = await execa(program, words, { env, extendEnv: false, reject: false, input: '' });
  return { exitCode, stdout, stderr };
}

async function answersAsNative(t: Test, runtime: Runtime): Promise<void> {
  for (const call of calls) {
    const answer = await answerOf(runtime, call);
    t.match(answer, call.expected, `${call.path} ${call.args.join(' ')}`);
    t.strictSame(answer, await answerOf(native, call), 'as on this machine');
  }
}

const log = (line: string) => comment(line);

test(`glibc ${runtimes.glibc}`, async (t) => {
  const tree = await ensureCondaTree([`sysroot_linux-64=${runtimes.glibc}`], { log });
  const libraries = join(tree, 'x86_64-conda-linux-gnu/sysroot/lib64');
  const launcher = [join(libraries, `ld-${runtimes.glibc}.so`), '--inhibit-cache', '--library-path', libraries];
  await answersAsNative(t, { ...native, launcher });
});

test('Node', async (t) => {
  await answersAsNative(t, { root: join(sourceTree, 'build/root-node'), launcher: [process.execPath] });
});

test('aarch64, under qemu-user', async (t) => {
  await ensurePrograms({ 'qemu-aarch64': 'qemu-user' }, log);
  const root = join(t.testdir(), 'root');
  await run('cp', ['-a', native.root, root]);
  await run('dpkg-deb', ['--extract', await fetchedPackage('bookworm', 'libc6-arm64-cross'), root]);
  await compileForAarch64(join(root, 'usr/lib/xcatha/xcatha'));
  const launcher = ['qemu-aarch64', '-cpu', 'neoverse-n1', '-L', join(root, 'usr/aarch64-linux-gnu')];
  await answersAsNative(t, { root, launcher });
});

/** Compiles the executable with the options of the Makefile. */
async function compileForAarch64(outfile: string): Promise<void> {
  const bun = join(sourceTree, 'node_modules/.bin/bun');
  const armBun = await ensureArmBun((await run(bun, ['--version'])).trim());
  await run(bun, [
    ...['build', '--compile', '--bytecode', '--format=esm', '--splitting', '--compile-jit-policy=100'],
    ...['--no-compile-autoload-dotenv', '--no-compile-autoload-bunfig'],
    ...['--target=bun-linux-arm64', `--compile-executable-path=${armBun}`],
    ...[join(sourceTree, 'xcatha.ts'), '--outfile', outfile],
  ]);
}

/** Returns the path of Bun for aarch64, which is downloaded from npm once. */
async function ensureArmBun(version: string): Promise<string> {
  const name = `bun-linux-aarch64@${version}`;
  const download = async (directory: string) => {
    mkdirSync(directory);
    const archive = await run('npm', ['pack', '--silent', '--pack-destination', directory, `@oven/${name}`]);
    await run('tar', ['--extract', '--file', join(directory, archive.trim()), '--directory', directory]);
  };
  await ensureCached(join(cacheDirectory(), name), name, download, { log });
  return join(cacheDirectory(), name, 'package/bin/bun');
}
