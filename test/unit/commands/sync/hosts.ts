import fs from 'node:fs';
import { buffer } from 'node:stream/consumers';
import type { Test } from 'tap';
import { checkPlan, performPlainSteps } from '../../../../lib/changes/runner/runner';
import { JsonReporter } from '../../../../lib/commands/cli/json';
import { describePlan, planLines } from '../../../../lib/commands/cli/plan';
import { planConflicts, planSync } from '../../../../lib/commands/sync/plan';
import { answerSync } from '../../../../lib/commands/sync/remote';
import { syncSteps } from '../../../../lib/commands/sync/steps';
import { findingText } from '../../../../lib/findings/finding';
import { Fingerprinter } from '../../../../lib/host/files/fingerprint';
import { Deadline } from '../../../../lib/ocf/deadline';
import { makePair } from '../../../../lib/readiness/comparison/pair';
import { replaceMethod } from '../../replace-method';
import { directory, hostPair, read, write } from '../../resources/host-files/pair';
import { listing } from '../check/reports';

// Runs sync between the two hosts of `hostPair`. In place of ssh, the other host's directories are swapped in. mn1 is active at first.

const lib = '../../../../lib';
const changing = ['renameSync', 'writeFileSync', 'appendFileSync', 'rmSync', 'rmdirSync', 'mkdirSync', 'symlinkSync'];
const originals = Object.fromEntries(changing.map((name) => [name, fs[name]]));
const stop = new AbortController().signal;
/** Each host has its own content of this path. That of the active one stands for the shared data. */
export const shared = '/var/share';

/** The copies that sync has kept of a file. */
export function backupsOf(path: string): string[] {
  const all = fs.existsSync('/root') ? fs.readdirSync('/root') : [];
  return all.flatMap((name) => read(`/root/${name}${path}`) ?? []);
}

export function syncHosts(t: Test, first: Record<string, string> = {}, second: Record<string, string> = {}) {
  const pair = hostPair(t);
  const realRun = require(`${lib}/host/programs/run`).run;
  let current = 'mn1';
  let changesLeft = Infinity;
  const change = () => {
    if (changesLeft-- <= 0) throw new Error('killed');
  };
  const withoutKill = <T>(work: () => T): T => {
    const left = changesLeft;
    changesLeft = Infinity;
    const result = work();
    changesLeft = left;
    return result;
  };
  for (const name of changing) {
    const original = fs[name];
    fs[name] = (...args) => {
      change();
      return original(...args);
    };
  }
  t.teardown(() => Object.assign(fs, originals));

  const hosts = {
    pair,
    active: 'mn1',
    runsDiff: true,
    /** What the search for passive writes has found. */
    written: [] as string[],
    namingHosts: [] as string[],
    /** By host, the part of its listing that is about what moves. */
    moving: {} as Record<string, object>,
    /** Changes the bytes that arrive at the other host, or replaces the result of ssh. */
    inTransit: (bytes: Buffer): Buffer | object => bytes,

    on(host: string) {
      withoutKill(() => pair.on(host));
      current = host;
      return hosts;
    },

    async plan(host: string, names: string[] = [], fromSaved = false) {
      const [own, other] = host === 'mn1' ? ['mn1', 'mn2'] : ['mn2', 'mn1'];
      const [theirs, mine] = [
        { ...list(other), ...hosts.moving[other] },
        { ...list(own), ...hosts.moving[own] },
      ];
      const plan = fromSaved
        ? await planConflicts(names, { node: host, isActive: true }, 'take')
        : await planSync(names, makePair(mine, theirs, hosts.active), stop);
      const checked = await checkPlan(syncSteps, plan);
      return {
        text: describePlan(planLines(checked, plan)).trim(),
        warnings: plan.warnings.map(findingText),
        /** With `changes`, it is killed after so many. */
        async run(changes = Infinity) {
          changesLeft = changes;
          try {
            await performPlainSteps(checked, plan, new JsonReporter([], () => {}), stop);
          } finally {
            changesLeft = Infinity;
          }
        },
      };
    },

    async sync(host: string, names: string[] = []) {
      const plan = await hosts.plan(host, names);
      await plan.run();
      return plan;
    },
  };

  function list(node: string) {
    hosts.on(node);
    const printer = new Fingerprinter(Buffer.alloc(32), {}, { files: 1000, reading: Deadline.in(60_000), skipped: [] });
    const of = (path: string) => printer.list({ patterns: [path], isLeftOut: () => false });
    const usual = listing({
      isActive: node === hosts.active,
      namingHosts: hosts.namingHosts,
      ignored: ['/etc/intended'],
    });
    const files = { services: of('/etc/rsyslog.d'), synclists: of('/srv'), other: of('/etc/other') };
    const scope = { ...usual.scope, shared: [shared, '/etc/xcat'], following: [shared, '/etc/xcat', '/etc/hosts'] };
    return { ...usual, node, scope, sections: { ...usual.sections, ...files } };
  }

  async function ssh(node: string, input) {
    const [from, arrived] = [current, hosts.inTransit(await buffer(input))];
    if (!Buffer.isBuffer(arrived)) return { stdout: '', stderr: '', ...arrived };
    withoutKill(() => write('/mnt/input', ''));
    withoutKill(() => fs.writeFileSync('/mnt/input', arrived));
    const descriptor = fs.openSync('/mnt/input', 'r');
    hosts.on(node);
    const stdout = `Welcome\n${await answerSync(descriptor)}`;
    hosts.on(from);
    fs.closeSync(descriptor);
    return { code: 0, stdout, stderr: '' };
  }

  const mock = (path: string, changes: object) => {
    for (const [name, value] of Object.entries(changes)) replaceMethod(t, require(`${lib}/${path}`), name, value);
  };
  mock('host/programs/run', {
    run: (program, args, options) => {
      if (program === 'ssh') return ssh(args.at(-4), options.input);
      if (program === 'perl') return realRun(program, args.with(-1, process.env.PRIVATE_ROOT + args.at(-1)), options);
      return hosts.runsDiff ? realRun(program, args.toSpliced(1, 0, '--'), options) : { code: 0, stdout: '' };
    },
    async runOk(program, args, options) {
      change();
      if (program === 'cp') fs.copyFileSync(args.at(-2), args.at(-1));
      if (program === 'chpasswd') withoutKill(() => write('/etc/shadow', `${options.input.trim()}:1::::::\n`));
      return {};
    },
  });
  // A process that is killed loses its locks.
  mock('resources/host-files/own-files', { withHostFilesLock: (_deadline, work) => work() });
  mock('pacemaker/access', { thisNode: async () => current });
  mock('xcat/attached-data', { dataSetInUse: () => (current === hosts.active ? { directory } : undefined) });
  mock('readiness/comparison/passive-writes', { passiveWrites: () => hosts.written });
  mock('resources/host-files/report', { settleInChild: async () => void (await pair.settle('save')) });
  for (const [host, files] of Object.entries({ mn2: second, mn1: first })) {
    hosts.on(host);
    for (const path of ['/run/xcatha-compare', '/var/lib/xcatha', '/etc/rsyslog.d', '/srv', shared])
      fs.mkdirSync(path, { recursive: true });
    for (const [path, text] of Object.entries(files)) write(path, text);
  }
  return hosts;
}
