import { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

// Preloaded into every unit test, and into each Node process that it starts. It hides this machine's configuration, state and
// administration tools, which may be those of a running pair: their paths lead to the empty directory PRIVATE_ROOT instead.
// A mount namespace would need root, or user namespaces, which many systems forbid.

const root = process.env.PRIVATE_ROOT ?? '';
if (root === '') throw new Error('PRIVATE_ROOT is not set');

const hostDirectories = /^\/(etc|install|mnt|opt|root|run|shared|srv|tftpboot|var)(\/|$)/;
const hostTools = [
  /^(\/usr(\/local)?)?\/(sbin|lib\/(ocf|systemd|xcatha))(\/|$)/,
  /^(\/usr)?\/bin\/(\w+ctl|systemd-[\w-]+|nmcli|firewall-cmd|logger)$/,
];

const tree = resolve(__dirname, '../../../..');
const modules = fs.realpathSync(join(tree, 'node_modules'));
/** These stay visible, with the directories that lead to them. */
const needed = [root, tree, modules, dirname(process.execPath), tmpdir(), '/var/tmp'];

function isHidden(path: unknown): path is string {
  if (typeof path !== 'string') return false;
  const isNeeded = (top: string) => `${path}/`.startsWith(`${top}/`) || top.startsWith(`${path}/`);
  return hostDirectories.test(path) ? !needed.some(isNeeded) : hostTools.some((pattern) => pattern.test(path));
}

const privately = <Path>(path: Path) => (isHidden(path) ? root + path : path);

/** The positions of the arguments that are paths. The target of a symbolic link is only text. */
function pathPositions(name: string): number[] {
  if (name.startsWith('symlink')) return [1];
  return /^(copyFile|cp|link|rename)(Sync)?$/.test(name) ? [0, 1] : [0];
}

const { existsSync: existsOnHost } = fs;
for (const module of [fs, fs.promises] as unknown as Record<string, unknown>[]) {
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(module))) {
    if (typeof value !== 'function' || !/^[a-z]/.test(name)) continue;
    const positions = pathPositions(name);
    module[name] = new Proxy(value, {
      apply: (call, self, args) =>
        Reflect.apply(
          call,
          self,
          args.map((one, at) => (positions.includes(at) ? privately(one) : one)),
        ),
    });
  }
}
syncBuiltinESMExports();

/** What every function of node:child_process passes on to start a process. */
interface Launch {
  readonly file: string;
  readonly args: readonly string[];
  readonly envPairs: readonly string[];
}

const preloads = [join(__dirname, 'module-cache.js'), __filename];
const nodeVariables = [
  `NODE_OPTIONS=${preloads.map((file) => `--require ${JSON.stringify(file)}`).join(' ')}`,
  `PRIVATE_ROOT=${root}`,
  `MODULE_CACHE=${process.env.MODULE_CACHE ?? ''}`,
];

function isolated(launch: Launch): Launch {
  const { file, args, envPairs } = launch;
  const directories = envPairs.find((pair) => pair.startsWith('PATH='))?.slice('PATH='.length) ?? '/usr/bin:/bin';
  const candidates = file.includes('/') ? [file] : directories.split(':').map((directory) => join(directory, file));
  const program = candidates.find((path) => existsOnHost(path));
  if (isHidden(program)) return { ...launch, file: privately(program) };
  if (!args.includes(process.execPath)) {
    // The system's tools, such as cat, get files after `--`. A test's own programs get every argument as it is.
    const operands = /^\/(usr\/)?bin\//.test(program ?? '') ? args.indexOf('--') : -1;
    return operands < 0 ? launch : { ...launch, args: args.map((one, at) => (at > operands ? privately(one) : one)) };
  }
  const others = envPairs.filter((pair) => !/^(NODE_OPTIONS|PRIVATE_ROOT|MODULE_CACHE)=/.test(pair));
  return { ...launch, envPairs: [...others, ...nodeVariables] };
}

type Launcher = { spawn(launch: Launch): unknown };
const synchronous = (process as unknown as { binding(name: string): Launcher }).binding('spawn_sync');
for (const launcher of [ChildProcess.prototype as unknown as Launcher, synchronous]) {
  const { spawn } = launcher;
  launcher.spawn = function (launch) {
    return spawn.call(this, isolated(launch));
  };
}
