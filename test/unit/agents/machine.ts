import childProcess from 'node:child_process';
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { basename, dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { outputFileSync } from 'fs-extra';
import type { Test } from 'tap';
import { setSelfCommand } from '../../../lib/host/programs/self';
import { serveStorageRequest } from '../../../lib/host/storage/storage-child';
import type { Agent } from '../../../lib/ocf/agent';
import { Deadline } from '../../../lib/ocf/deadline';
import { exitReasonText, runAction } from '../../../lib/ocf/dispatch';
import type { ParameterTable } from '../../../lib/ocf/parameters';
import { configReaderMain } from '../../../lib/resources/services/faults/configuration';
import { memoryTestdir } from '../memory-testdir';
import { sourceTree } from '../support';
import { SimulatedTime } from './simulated-time';
import { Systemd, type Units } from './systemd';

/** A simulated program. It returns its stdout, a full result, undefined for success without output, or null if it runs until it is killed. */
export type Program = (args: readonly string[], input: string, env?: Environment) => Answer;
type Environment = Readonly<Record<string, string>>;
type Answer =
  string | { readonly code?: number; readonly stdout?: string; readonly stderr?: string } | undefined | null;

/** The files, programs and units that a machine has in addition to the defaults. */
export interface MachineOptions {
  readonly files?: Readonly<Record<string, string>>;
  readonly programs?: Readonly<Record<string, Program>>;
  readonly units?: Units;
  /** Also simulates the timers, for tests of time limits. Otherwise only sleeps take no real time. */
  readonly simulatedTime?: boolean;
}

/** A simulated machine. */
export interface Machine {
  /** The changes since the last call, in order: programs run, and files and links changed outside /run. */
  changes(): string[];
  /** Makes these changes fail from now on. They are written as `changes` lists them; undefined clears the fault. */
  refuse(...changes: (string | undefined)[]): void;
  /** The files on disk, with links as `-> target`. Omits the default files, which no agent changes. */
  files(): Record<string, string>;
  readonly systemd: Systemd;
  log(): string;
  /** Runs an action as Pacemaker does. Returns its code and the exit reason. */
  run<T extends ParameterTable>(
    agent: Agent<T>,
    action: 'start' | 'stop' | 'monitor',
    parameters?: Readonly<Record<string, string>>,
    depth?: 0 | 10,
    instance?: string,
  ): Promise<{ readonly code: number; readonly reason: string }>;
}

const defaultFiles = {
  '/etc/os-release': 'ID=debian\nVERSION_ID="12"\n',
  '/etc/hostname': 'mn1\n',
  '/proc/uptime': '1000.00 900.00\n',
  '/proc/sys/kernel/random/boot_id': 'this-boot\n',
  '/proc/self/mountinfo': '1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:9 / /shared rw - nfs nas:/xcat rw\n',
  '/sys/class/net/eth0/operstate': 'up\n',
  '/sys/class/net/eth0/carrier': '1\n',
  '/sys/class/net/eth0/address': '02:00:00:00:00:01\n',
};

/** Commands that are not recorded as changes: they are read-only, or their file operations are recorded instead. */
const unrecordedCommands = [
  /^(cat|stat|test -s|dd|rm|xcatha internal (storage|read-config|host-files)|ip -j|timeout \S+ \S+ arping|systemctl (is-|show)|journalctl)/,
  /^(lsxcatd|lsdef|tabdump|conserver -S|mariadbd --(version|help)|mariadb .* SELECT )/,
];

/**
 * Creates a simulated machine for one test, on which the agents and all of lib/ run unmodified. It replaces Node's APIs for files,
 * programs, signals, addresses and the clock. All paths are redirected to a test directory, and no real program is started.
 */
export function machine(t: Test, { files = {}, programs = {}, units = {}, simulatedTime }: MachineOptions): Machine {
  const root = memoryTestdir(t);
  const systemd = new Systemd(root, units);
  const changes: string[] = [];
  let refused: (string | undefined)[] = [];
  /** Records a change that is about to be made. Returns whether it must fail. */
  const isRefused = (change: string): boolean => {
    changes.push(change);
    return refused.includes(change);
  };

  const { addresses, ...network } = networkOf();
  let hostname = 'mn1';
  const known: Readonly<Record<string, Program>> = {
    ...storageTools,
    ip: network.ip,
    timeout: () => 'Sent 2 probes (2 broadcast(s))\nReceived 0 response(s)\n', // arping's output
    systemctl: systemd.systemctl,
    hostname: ([name = '']) => {
      hostname = name;
      return undefined;
    },
    xcatha: ([, role, request = ''], input) => {
      if (role === 'read-config') return configReaderMain(request);
      return role === 'storage' ? serveStorageRequest(input) : programs[role]?.([], input, {});
    },
    ...programs,
  };
  const answer: Program = ([program = '', ...args], input, env = {}) => {
    const words = [program, ...args].join(' ');
    if (!unrecordedCommands.some((form) => form.test(words)) && isRefused(words)) return { code: 1, stderr: 'refused' };
    return known[program]?.(args, input, env);
  };

  const restorers = [
    replace(fs, filesBelow(root, isRefused)),
    replace(childProcess, {
      spawn: spawner((program) => program in known, answer),
      spawnSync: blockingSpawner(answer),
    }),
    replace(process, {
      kill: (pid: number, signal?: string) => {
        if (signal !== 'SIGHUP' && !systemd.kill(pid)) throw systemError('ESRCH', `kill ${pid}`);
      },
    }),
    replace(os, { hostname: () => hostname, networkInterfaces: addresses }),
    ...(simulatedTime ? simulateTime() : skipSleeps()),
  ];
  syncBuiltinESMExports();
  t.teardown(() => {
    for (const restore of restorers) restore();
    syncBuiltinESMExports();
  });

  for (const [path, text] of Object.entries({ ...defaultFiles, ...files })) outputFileSync(join(root, path), text);
  systemd.begin('agent', process.pid);
  delete process.env.HA_RSCTMP;
  setSelfCommand(['/usr/lib/xcatha/xcatha']);

  return {
    changes: () => changes.splice(0),
    refuse: (...changes) => {
      refused = changes;
    },
    files: () => diskBelow(root),
    systemd,
    log: () => fs.readFileSync('/run/log', 'utf8'),
    run: async (agent, action, parameters = {}, depth = 0, instance = undefined) => {
      const given = Object.entries(parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value]);
      const env = {
        OCF_RESKEY_CRM_meta_on_node: 'mn1',
        OCF_RESKEY_CRM_meta_interval: action === 'monitor' ? '10000' : '0',
        OCF_CHECK_LEVEL: String(depth),
        HA_LOGFILE: '/run/log',
        ...(instance && { OCF_RESOURCE_INSTANCE: instance }),
        ...Object.fromEntries(given),
      };
      const streams = { stdout: () => undefined, stderr: () => undefined };
      const outcome = await runAction(agent, action, { env, release: 'test', uid: 0, ...streams });
      return { code: outcome.code, reason: exitReasonText(outcome) };
    },
  };
}

/** Makes a sleep advance the clock without waiting. Returns the functions that undo this. */
function skipSleeps(): (() => void)[] {
  const { now } = performance;
  let skippedMs = 0;
  return [
    replace(performance, { now: () => now.call(performance) + skippedMs }),
    replace(Deadline.prototype, {
      async sleep(this: Deadline, ms: number) {
        skippedMs += Math.min(ms, this.remaining());
        await new Promise(setImmediate);
      },
    }),
  ];
}

/** Replaces the clock and the timers. Returns the functions that undo this. */
function simulateTime(): (() => void)[] {
  const time = new SimulatedTime();
  void time.run();
  return [replace(performance, { now: time.now }), replace(globalThis, time.timers), () => time.stop()];
}

/** Replaces functions of an object. Returns a function that restores them. */
function replace(object: object, functions: Readonly<Record<string, unknown>>): () => void {
  const names = Object.keys(functions) as (keyof typeof object)[];
  const originals = Object.fromEntries(names.map((name) => [name, object[name]]));
  Object.assign(object, functions);
  return () => Object.assign(object, originals);
}

function systemError(code: string, what: string): Error {
  return Object.assign(new Error(`${code}: ${what}`), { code });
}

/**
 * Wraps the functions of node:fs so that paths resolve below `root`. Paths in the source tree are not redirected, because modules are
 * loaded from there, and neither are those that already lead to `root` or to another machine's.
 */
function filesBelow(root: string, isRefused: (change: string) => boolean): Record<string, unknown> {
  const real = { ...fs };
  const stays = [sourceTree, real.realpathSync(join(sourceTree, 'node_modules')), dirname(root)];
  const at = <T>(path: T): T => {
    const moves = typeof path === 'string' && path.startsWith('/') && !stays.some((top) => path.startsWith(`${top}/`));
    return moves ? (join(root, path) as T) : path;
  };
  const named = (path: string) => (path.startsWith(`${root}/`) ? path.slice(root.length) : path);
  const note = (path: string, change: string) => {
    if (!/^\/(run|proc|sys|dev)\//.test(path) && isRefused(change)) throw systemError('EIO', `i/o error: ${path}`);
  };
  const remove = (original: (path: string, options?: object) => void) => (path: string, options?: object) => {
    const isThere = real.lstatSync(at(path), { throwIfNoEntry: false }) !== undefined;
    if (isThere && !isTemporary(path)) note(named(path), `remove ${named(path)}`);
    original(at(path), options);
  };
  type Call = (path: unknown, ...others: unknown[]) => unknown;
  const calls = Object.entries(real).filter(([name]) => name.endsWith('Sync')) as [string, Call][];
  return {
    ...Object.fromEntries(
      calls.map(([name, call]) => [name, (path: unknown, ...others: unknown[]) => call(at(path), ...others)] as const),
    ),
    fsyncSync: () => undefined,
    // ext4 writes a truncated file to the disk when it is next closed. That costs nothing while it is still empty.
    ftruncateSync: (file: number, length?: number) => {
      real.ftruncateSync(file, length);
      real.closeSync(real.openSync(`/proc/self/fd/${file}`, 'r'));
    },
    rmSync: remove(real.rmSync),
    unlinkSync: remove(real.unlinkSync),
    renameSync: (from: string, to: string) => {
      note(to, isTemporary(from) ? `write ${to}` : `move ${from} to ${to}`);
      real.renameSync(at(from), at(to));
    },
    cpSync: (from: string, to: string) => real.copyFileSync(at(from), at(to)),
    linkSync: (from: string, to: string) => real.linkSync(at(from), at(to)),
    symlinkSync: (target: string, path: string) => {
      note(named(path), `link ${path} to ${target}`);
      real.symlinkSync(at(target), at(path));
    },
    readlinkSync: (path: string) => named(real.readlinkSync(at(path))),
    realpathSync: (path: string) => named(real.realpathSync(at(path))),
  };
}

/** Whether the path is the temporary file of an atomic write or of a storage probe. */
function isTemporary(path: string): boolean {
  return /^\.(new-|probe-|(.*\.)?xcatha-new$)/.test(basename(path));
}

function diskBelow(root: string): Record<string, string> {
  const below = (path: string): [string, string][] => {
    const stats = fs.lstatSync(join(root, path));
    if (stats.isSymbolicLink()) return [[path, `-> ${fs.readlinkSync(join(root, path))}`]];
    if (!stats.isDirectory()) return [[path, fs.readFileSync(join(root, path), 'utf8')]];
    return fs.readdirSync(join(root, path)).flatMap((name) => below(`${path}/${name}`));
  };
  const tops = fs.readdirSync(root).filter((name) => !['proc', 'sys', 'run', 'lib'].includes(name));
  return Object.fromEntries(tops.flatMap((name) => below(`/${name}`)).filter(([path]) => !(path in defaultFiles)));
}

/** Simulates `unshare`, through which one of these checkers runs while other texts cover its files. */
export function unshareFor(checkers: Readonly<Record<string, Program>>): Program {
  const read = (path: string) => fs.readFileSync(path, 'utf8');
  return (args) => {
    const pairs = args.slice(args.indexOf('-e') + 2, args.indexOf('--'));
    const covered = pairs.flatMap((path, at) => (at % 2 ? [[path, read(path), read(pairs[at - 1])]] : []));
    const [checker, ...words] = args.slice(args.indexOf('--') + 1);
    for (const [path, , text] of covered) fs.writeFileSync(path, text);
    const answer = checkers[checker](words, '');
    for (const [path, text] of covered) fs.writeFileSync(path, text);
    return answer;
  };
}

/** The tools that storage.ts runs. Like the real ones, they report missing paths on stderr. */
export const storageTools: Readonly<Record<string, Program>> = {
  cat: ([, path = '']) => forEach([path], () => fs.readFileSync(path, 'utf8')),
  stat: ([, , , ...paths]) =>
    forEach(paths, (path) => `${fs.statSync(path).isDirectory() ? 'directory' : 'regular file'}:${path}\n`),
  test: ([, path = '']) => ({ code: fs.statSync(path, { throwIfNoEntry: false })?.size ? 0 : 1 }),
  dd: ([to = ''], input) =>
    forEach([to.slice('of='.length)], (path) => {
      fs.writeFileSync(path, input);
      return '';
    }),
  rm: ([, , path = '']) => {
    fs.rmSync(path, { force: true, recursive: true });
    return undefined;
  },
};

function forEach(paths: readonly string[], work: (path: string) => string): Answer {
  const missing = paths.filter((path) => !fs.existsSync(path));
  const stdout = paths.filter((path) => !missing.includes(path)).map(work);
  const stderr = missing.map((path) => `tool: ${path}: No such file or directory\n`);
  return { code: missing.length > 0 ? 1 : 0, stdout: stdout.join(''), stderr: stderr.join('') };
}

/** The machine's IPv4 addresses, with simulations of `ip` and os.networkInterfaces. */
function networkOf() {
  const held = [{ nic: 'eth0', ip: '10.0.0.1', prefix: 24, label: 'eth0' }];
  const ip: Program = ([verb, what, place = '', ...words]) => {
    if (verb === '-json' && (place === 'rule' || words.includes('table'))) return '[]';
    if (verb === '-j') {
      const info = ({ ip: local, prefix: prefixlen, label }: (typeof held)[number]) => ({
        ...{ family: 'inet', local, prefixlen, label },
      });
      return JSON.stringify(held.map((one) => ({ ifname: one.nic, addr_info: [info(one)] })));
    }
    if (place === 'route') return JSON.stringify([{ dst: '10.0.0.0/24', prefsrc: '10.0.0.1' }]);
    const [address = '', prefix] = place.split('/');
    const after = (word: string) => words[words.indexOf(word) + 1] ?? '';
    if (what === 'add') held.push({ nic: after('dev'), ip: address, prefix: Number(prefix), label: after('label') });
    else held.splice(0, held.length, ...held.filter((one) => one.ip !== address));
    return undefined;
  };
  const addresses = () =>
    Object.fromEntries(held.map((one) => [one.label, [{ address: one.ip, cidr: `${one.ip}/${one.prefix}` }]]));
  return { ip, addresses };
}

/** Replaces spawnSync of node:child_process. */
function blockingSpawner(answer: Program) {
  return (program: string, args: readonly string[]) => {
    const said = answer([program, ...args], '');
    if (said === null) return { stdout: '', error: systemError('ETIMEDOUT', `spawnSync ${program}`) };
    return typeof said === 'string' ? { stdout: said } : { stdout: '', ...said };
  };
}

/** Replaces spawn of node:child_process. The child exits as soon as it has read its input. */
export function spawner(isInstalled: (program: string) => boolean, answer: Program) {
  type Stdio = string | readonly (string | number)[];
  return (path: string, args: readonly string[], { stdio = 'pipe', env }: { stdio?: Stdio; env?: Environment }) => {
    const program = isInstalled(path) ? path : basename(path);
    const files = [0, 1, 2].map((index) => (typeof stdio === 'string' ? stdio : (stdio[index] ?? 'pipe')));
    const streams = files.map((file) => (file === 'pipe' ? new PassThrough() : null));
    const [stdin, stdout, stderr] = streams;
    const child = Object.assign(new EventEmitter(), {
      ...{ pid: undefined, exitCode: null as number | null, signalCode: null, stdio: streams, stdin, stdout, stderr },
      ...{ kill: () => false, unref: () => undefined },
    });
    const end = (input: string) => {
      if (!isInstalled(program)) {
        for (const stream of [stdout, stderr]) stream?.end();
        child.emit('error', systemError('ENOENT', `spawn ${path}`));
        return;
      }
      child.emit('spawn');
      const said = answer([program, ...args], input, env);
      if (said === null) {
        child.kill = () => {
          for (const stream of [stdout, stderr]) stream?.end();
          return child.emit('exit', null, 'SIGTERM');
        };
        return;
      }
      const { code = 0, ...output } = typeof said === 'string' ? { stdout: said } : (said ?? {});
      for (const [index, text = ''] of [output.stdout, output.stderr].entries()) {
        const file = files[index + 1];
        if (typeof file === 'number' && text !== '') fs.writeSync(file, text);
        streams[index + 1]?.end(text);
      }
      child.exitCode = code;
      child.emit('exit', code, null);
    };
    const pieces: string[] = [];
    if (stdin) stdin.on('data', (piece) => pieces.push(String(piece))).on('end', () => end(pieces.join('')));
    else setImmediate(() => end(typeof files[0] === 'number' ? fs.readFileSync(files[0], 'utf8') : ''));
    return child;
  };
}
