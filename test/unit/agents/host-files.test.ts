import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { serviceFacts } from '../../../lib/inspection/facts/service-states';
import { catalogue } from '../../../lib/resources/services/catalogue';
import { startedState, updateStartedState } from '../../../lib/resources/services/started-services';
import { unknownSite } from '../../../lib/xcat/client';
import { machine, type Program } from './machine';

// A host's own files never replace the shared ones. Bind mounts appear only in the mount table here, so /etc/bind always shows the host's.

const mountTable = '/proc/self/mountinfo';
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const record = '/shared/.xcatha/luggage/service-named.json';
const [sharedZone, ownZone, singleFile] = ['/shared/etc/bind/db.lab', '/etc/bind/db.lab', '/etc/named.rfc1912.zones'];
const success = { code: 0, reason: '' };
const read = (path: string) => readFileSync(path, 'utf8');
const isAttached = () => read(mountTable).includes(' /etc/bind ');

function copy(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  if (statSync(from).isDirectory()) for (const name of readdirSync(from)) copy(`${from}/${name}`, `${to}/${name}`);
  else writeFileSync(to, read(from));
}

function unmount(path: string): undefined {
  const lines = read(mountTable).split('\n');
  writeFileSync(mountTable, lines.filter((line) => !line.includes(` ${path} `)).join('\n'));
}

/** A node with the shared data, on which xcat-network is stopped. `world` is what a test may change. */
async function node(t: Test) {
  const world = { isFull: false, beforeMount: () => {} };
  const programs: Record<string, Program> = {
    mount: ([, source, path]) => {
      world.beforeMount();
      appendFileSync(mountTable, `3 1 0:9 / ${path} rw - nfs nas:/xcat${source.slice('/shared'.length)} rw\n`);
    },
    umount: (args) => unmount(args.at(-1)),
    cp: (args) => {
      if (world.isFull) return { code: 1, stderr: 'No space left on device' };
      const to = args.at(-1);
      for (const from of args.slice(args.indexOf('--') + 1, -1))
        copy(from, args.includes('--parents') ? to + from : to);
    },
    mkdir: () => '',
    sync: () => '',
  };
  const mn1 = machine(t, {
    files: {
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/shared/etc/xcat/site.sqlite': '',
      [record]: JSON.stringify({ madeFor: 'named /etc/bind', files: { [singleFile]: 'shared' } }),
      [sharedZone]: 'shared',
      [ownZone]: 'own',
      '/etc/bind/named.conf': 'options {};',
      [singleFile]: 'own',
    },
    units: { named: { processes: ['named'], ports: [53] } },
    programs,
  });
  // The simulated machine has no UDP.
  for (const field of ['udp', 'ask', 'afterStart']) t.intercept(catalogue.named, field, { value: undefined });
  await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' });
  const startByHand = () => mn1.systemd.systemctl(['start', 'named'], '');
  const base = { site: unknownSite, databaseHost: undefined, nfsRanBefore: false, tftp: false, listeners: [] };
  return {
    mn1,
    world,
    startByHand,
    /** Sets how long ago the shared data was attached, which is at 1000 s after boot. */
    attachedAgo: (seconds: number) => writeFileSync('/proc/uptime', `${1000 + seconds} 900.00\n`),
    run: (action, depth: 0 | 10 = 0) => mn1.run(agent, action, { except: 'xcatd,consoles' }, depth, 'xcat-network'),
    unitCommands: () => mn1.changes().flatMap((change) => /^systemctl (\w+) named/.exec(change)?.[1] ?? []),
    kept: () =>
      Object.entries(mn1.files()).flatMap(([path, text]) => (/\/kept\/.*\.(lab|zones)$/.test(path) ? text : [])),
    /** As an earlier release leaves a resource whose named runs on the host's files. */
    startedEarlier: (resource: string, fields: object) => {
      startByHand();
      startedState.remember(resource, { ...base, services: [{ name: 'named', units: ['named'] }], ...fields });
    },
  };
}

test('a start restarts a daemon that was started by hand on the shared files, and keeps those of the host', async (t) => {
  const { mn1, run, startByHand, unitCommands, kept } = await node(t);
  startByHand();
  t.strictSame(await run('start'), success);
  t.strictSame([unitCommands(), isAttached(), read(singleFile)], [['stop', 'start'], true, 'shared']);
  t.strictSame(kept(), ['own', 'own']);
  t.match(mn1.log(), /own files of named are not in the shared data.* kept in \/shared\/\.xcatha\/kept\/named-/);
  t.strictSame([await run('monitor', 10), await run('stop')], [success, success]);
  t.strictSame([read(sharedZone), read(ownZone)], ['shared', 'own']);
});

test('a repeated start leaves the daemon running, and a restart keeps no copy', async (t) => {
  const { run, unitCommands, kept, attachedAgo } = await node(t);
  attachedAgo(-60);
  await run('start');
  attachedAgo(60);
  t.strictSame([await run('start'), unitCommands()], [success, ['start']]);
  t.strictSame([await run('stop'), await run('start'), kept()], [success, success, []]);
});

test('a daemon that starts just before its directories are attached is restarted', async (t) => {
  const { run, world, startByHand, unitCommands } = await node(t);
  world.beforeMount = startByHand;
  t.strictSame([await run('start'), unitCommands()], [success, ['stop', 'start']]);
});

test('a single file that was edited while the resource was stopped is kept', async (t) => {
  const { run, kept, attachedAgo } = await node(t);
  attachedAgo(60);
  writeFileSync(singleFile, 'edited');
  t.strictSame([await run('start'), read(singleFile)], [success, 'shared']);
  t.ok(kept().includes('edited'));
});

test("a full disk, on which the host's files cannot be kept, does not fail the start", async (t) => {
  const { mn1, run, world, startByHand } = await node(t);
  startByHand();
  world.isFull = true;
  t.strictSame([await run('start'), isAttached()], [success, true]);
  t.match(mn1.log(), /could not be copied: .*No space left/);
});

test('a daemon that 0.9.0 has adopted is reported, and the stop saves none of its files over the shared ones', async (t) => {
  const { run, startedEarlier, kept } = await node(t);
  startedEarlier('xcat-network', { attachedDirectories: [] });
  const reason = "named runs on this host's own /etc/bind, not on the shared data; restart xcat-network";
  t.strictSame(await run('monitor', 10), { code: 190, reason: `[host-data] ${reason}` });
  t.match(await serviceFacts(), [{ problem: reason }]);
  const before = read(record);
  t.strictSame(await run('stop'), success);
  t.strictSame([read(sharedZone), read(record), kept()], ['shared', before, ['own', 'own']]);
});

test('a removed bind mount is reported, and the stop keeps the shared directory', async (t) => {
  const { run } = await node(t);
  await run('start');
  unmount('/etc/bind');
  t.match(await run('monitor', 10), { code: 190, reason: '[host-data]' });
  t.strictSame([await run('stop'), read(sharedZone)], [success, 'shared']);
});

test('a directory that a package adds after the start is not reported, and replaces no shared one', async (t) => {
  const { run } = await node(t);
  await run('start');
  copy(ownZone, '/var/lib/bind/db.lab');
  copy(sharedZone, '/shared/var/lib/bind/db.lab');
  t.strictSame([await run('monitor', 10), await run('stop')], [success, success]);
  t.equal(read('/shared/var/lib/bind/db.lab'), 'shared');
});

test('directories that the shared data lacks are not reported, and the stop copies them there', async (t) => {
  const { run, startedEarlier, kept } = await node(t);
  for (const path of ['/shared/etc/bind', record]) rmSync(path, { recursive: true });
  startedEarlier('xcat-network', { attachedDirectories: [] });
  t.strictSame([await run('monitor', 10), await run('stop')], [success, success]);
  t.strictSame([read(sharedZone), existsSync(record), kept()], ['own', true, []]);
});

test('a daemon of the snapshot 3e3a6b7 is taken over without a restart, and its directories become the shared ones', async (t) => {
  const { run, startedEarlier, unitCommands } = await node(t);
  startedEarlier('xcat-services', {});
  t.strictSame([await run('start'), unitCommands()], [success, []]);
  updateStartedState('xcat-services', () => ({ services: [], attachedDirectories: [] }));
  t.strictSame([await run('monitor', 10), await run('stop')], [success, success]);
  t.strictSame([read(sharedZone), read('/shared/etc/bind.xcatha-before/db.lab')], ['own', 'shared']);
});
