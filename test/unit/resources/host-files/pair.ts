import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import type { Test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { globMatcher, loginPaths } from '../../../../lib/readiness/comparison/compared-paths';
import { replaceMethod } from '../../replace-method';

// Two hosts and their shared directory. The test's private /etc, /opt and so on are those of one host at a time.

const lib = '../../../../lib';
const root = process.env.PRIVATE_ROOT ?? '';
const ofHost = ['etc', 'opt', 'srv', 'var', 'run'];
const changing = ['renameSync', 'writeFileSync', 'rmSync', 'rmdirSync', 'mkdirSync', 'symlinkSync', 'fchmodSync'];
export const directory = '/shared/xcat';
export const versionFile = '/opt/xcat/lib/perl/xCAT/Version.pm';

const accountFiles = {
  '/etc/passwd': 'root:x:0:0::/root:/bin/sh\n',
  '/etc/shadow': 'root:*:1::::::\n',
  '/etc/group': 'root:x:0:\n',
};

export function write(path: string, text: string | undefined): void {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.rmSync(path, { force: true });
  if (text !== undefined) fs.writeFileSync(path, text);
}

export function read(path: string): string | undefined {
  return fs.existsSync(path) ? fs.readFileSync(path, 'utf8') : undefined;
}

/** The texts of the copies that the current host has kept of a file. */
export function keptCopies(path: string): (string | undefined)[] {
  const top = '/var/lib/xcatha/replaced-files';
  return (fs.existsSync(top) ? fs.readdirSync(top).sort() : []).flatMap((run) => read(join(top, run, path)) ?? []);
}

/** Both hosts begin with `files`. /srv is a source of a synclist. */
export function hostPair(t: Test, files: Record<string, string> = {}) {
  fs.rmSync(root, { force: true, recursive: true });
  const boots = { mn1: 1, mn2: 1 };
  const packages = { mn1: {}, mn2: {} };
  let current = 'mn1';
  let stepsLeft = Infinity;
  const { readlinkSync } = fs;
  const replacements = {
    fsyncSync() {},
    readlinkSync(path, encoding) {
      const target = readlinkSync(path, encoding);
      return String(path).startsWith('/proc/') ? target.slice(root.length) : target;
    },
  };
  for (const name of changing) {
    const original = fs[name];
    replacements[name] = (...args) => {
      if (stepsLeft-- <= 0) throw new Error('killed');
      return original(...args);
    };
  }
  const originals = Object.fromEntries(Object.keys(replacements).map((name) => [name, fs[name]]));
  Object.assign(fs, replacements);
  t.teardown(() => Object.assign(fs, originals));

  const mock = (path: string, changes: object) => {
    const exported = require(`${lib}/${path}`);
    for (const [name, value] of Object.entries(changes)) replaceMethod(t, exported, name, value);
  };
  const pair = {
    used: [
      { path: '/srv', use: 'source' },
      { path: '/opt/xcat', use: 'program' },
    ],
    patterns: [] as string[],
    /** Whether all tables have been read. */
    isComplete: true,
    ignored: ['/etc/passwd'],
    isInstallingPackages: false,
    lines: [] as string[],

    /** Makes the private directories those of this host. */
    on(host: string) {
      for (const name of host === current ? [] : ofHost) {
        fs.mkdirSync(join(root, name), { recursive: true });
        fs.renameSync(join(root, name), join(root, `${name}.${current}`));
        if (fs.existsSync(join(root, `${name}.${host}`)))
          fs.renameSync(join(root, `${name}.${host}`), join(root, name));
      }
      current = host;
      return pair;
    },

    reboot() {
      boots[current]++;
      fs.rmSync(join(root, 'run'), { force: true, recursive: true });
      return pair;
    },

    /** Writes files as a package would. */
    install(packaged: Record<string, string>, digestOf = (text) => createHash('md5').update(text).digest('hex')) {
      for (const [path, text] of Object.entries(packaged)) {
        write(path, text);
        packages[current][path] = digestOf(text);
      }
      write('/var/lib/dpkg/status', JSON.stringify(packages[current]).padEnd(Object.keys(packaged).length * 999));
      return pair;
    },

    /** Deletes a file as the removal of its package would. */
    uninstall(path: string) {
      write(path, undefined);
      delete packages[current][path];
      return pair.install({});
    },

    exclusions: () => ({
      skipped: ['/shared', '/srv/nfs'],
      isIgnored: globMatcher(pair.ignored),
      isLeftOut: (path) => path.endsWith('.xcatha-new'),
      stays: globMatcher(['/srv/sshd_config', ...loginPaths]),
    }),

    /** With `steps`, the run is killed after so many changes. Returns the names that are reported. */
    async settle(occasion: string, steps = Infinity): Promise<string[]> {
      const note = (line: string) => void pair.lines.push(line);
      const used = {
        paths: pair.used,
        patterns: pair.patterns,
        isComplete: pair.isComplete,
        localLists: [],
        sharedLists: [],
      };
      stepsLeft = steps;
      try {
        await require(`${lib}/resources/host-files/settle`).settleHostFiles({
          occasion,
          directory,
          exclusions: pair.exclusions(),
          used: occasion === 'save' ? used : undefined,
          log: { info: note, warning: note },
          deadline: Deadline.in(steps === Infinity ? 60_000 : 50),
        });
      } catch (error) {
        if (stepsLeft >= 0) throw error;
      } finally {
        stepsLeft = Infinity;
      }
      return pair.report().unsettled.map(({ name }) => name);
    },

    report: () => require(`${lib}/resources/host-files/report`).readReport(),
    savedListing: () => require(`${lib}/resources/host-files/report`).readLastRun()?.listing,

    choose(choice: string, name: string) {
      write(require(`${lib}/resources/host-files/report`).choiceFile(choice), `${name}\n`);
      return pair.settle('save');
    },

    /** A takeover by that host. Returns the names that are reported. */
    async activate(host: string): Promise<string[]> {
      await pair.on(host).settle('start');
      return pair.settle('save');
    },

    /** The passive host lists its files, as its timer does. Returns what the readiness test expects of a takeover. */
    async compare() {
      const { listOwnFiles, noteAgreement } = require(`${lib}/resources/host-files/passive`);
      const [active, savedFiles] = [current, pair.savedListing()];
      const node = active === 'mn1' ? 'mn2' : 'mn1';
      const list = () => listOwnFiles(savedFiles, pair.on(node).exclusions(), Deadline.in(60_000));
      await noteAgreement(savedFiles, await list(), Deadline.in(60_000));
      const hosts = [
        { node: active, isActive: true, scope: {}, savedFiles },
        { node, movesFiles: true, scope: {}, ownFiles: await list() },
      ];
      pair.on(active);
      return require(`${lib}/readiness/comparison/forecast`).Forecast.of(hosts, globMatcher(pair.ignored));
    },
  };
  mock('host/run-state', { bootId: () => `${current}-${boots[current]}` });
  mock('host/packages', { packagedDigests: async () => ({ ...packages[current] }) });
  mock('host/files/acl', { readAcls: async () => new Map() });
  const { run } = require(`${lib}/host/programs/run`);
  // The program that holds the lock of the account files would open this machine's.
  const inPrivateRoot = (word: string) => (word === '/etc/.pwd.lock' ? root + word : word);
  mock('host/programs/run', {
    runOk: async () => ({}),
    run: (program, args, options) => run(program, args.map(inPrivateRoot), options),
  });
  mock('resources/shared-data/owner', { actionOwnerId: () => ({ node: current }) });
  mock('resources/host-files/packaging', { isInstallingPackages: () => pair.isInstallingPackages });
  for (const host of ['mn2', 'mn1']) {
    pair.on(host).install({ [versionFile]: '2.18' });
    for (const [path, text] of Object.entries({ ...accountFiles, ...files })) write(path, text);
  }
  return pair;
}

/** A pair whose hosts have found that they have the same `files`. mn1 is active. */
export async function agreedPair(t: Test, files: Record<string, string> = {}) {
  const pair = hostPair(t, files);
  await pair.activate('mn1');
  await pair.compare();
  return pair;
}
