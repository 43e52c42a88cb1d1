import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { catalogue } from '../../../lib/resources/services/catalogue';
import { saveChanges } from '../../../lib/resources/services/data/save-state';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { type Row, siteOf } from '../../../lib/xcat/client';
import { versionFile } from '../../../lib/xcat/layout';
import { findXcatProcesses } from '../../../lib/xcat/processes';
import { portMistake, siteKeys } from '../../../lib/xcat/working-site';
import { sourceTree } from '../support';
import { machine, type Program } from './machine';

// What xcat-services does about a mistake in the site table, and what such a mistake does not excuse.

const success = { code: 0, reason: '' };
const savedSite = '/shared/.xcatha/luggage/site.json';
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const goodSite = {
  master: '10.0.0.1',
  domain: 'lab',
  xcatdport: '3001',
  xcatiport: '3002',
  installdir: '/srv/install',
};
const oneRow = { ntpservers: '10.0.0.254' };
const noPort = { code: 190, reason: /^\[site-invalid\] table site has no row xcatdport/ };
const denial = { code: 1, stderr: 'Error: Permission denied for request' };

const rowsOf = (site: Record<string, string>): Row[] => Object.entries(site).map(([key, value]) => ({ key, value }));

/** A node on which xcatd runs. Like the real one, it reads its ports when it starts. `world` is what a test may change. */
async function node(t: Test, programs: Record<string, Program> = {}) {
  const world = {
    site: goodSite as Record<string, string>,
    hasDatabase: true,
    isEmpty: false,
    isHostBroken: false,
    /** The answers to the next requests of lsxcatd. */
    refusals: [] as ReturnType<Program>[],
    tlsVerdict: 'accepted',
    requests: [] as string[],
  };
  const xcatd = {
    get processes() {
      return xcatdPsTitles.filter((title) => world.site.xcatiport || !title.includes('install'));
    },
    ports: [3001, 3002],
  };
  const systemctl: Program = (args) => {
    const [verb, unit] = args.filter((word) => !word.startsWith('-'));
    if (!['start', 'restart'].includes(verb) || !unit.startsWith('xcatd')) return mn1.systemd.systemctl(args, '');
    if (verb === 'restart') mn1.systemd.end('xcatd');
    if (!world.site.xcatdport || world.isHostBroken) return { code: 1, stderr: 'Job failed' };
    return mn1.systemd.systemctl(['start', unit], '');
  };
  const mn1 = machine(t, {
    files: {
      '/etc/hosts': '',
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/shared/.xcatha/nodes/mn1.json': '{"node":"mn1","ip":"10.0.0.1"}',
      '/shared/etc/xcat/site.sqlite': '',
    },
    units: { xcatd, named: { processes: ['named'], ports: [53] }, flash: { processes: ['xcatd SSL: rflash to cn1'] } },
    programs: {
      ...Object.fromEntries(['makehosts', 'mkdir', 'cp'].map((name) => [name, () => ''])),
      systemctl,
      perl: () => world.tlsVerdict,
      lsxcatd: () => world.refusals.shift() ?? 'dbengine=SQLite\n',
      lsdef: (args) => {
        world.requests.push('lsdef');
        const asked = rowsOf(world.site).filter(({ key }) => args.at(-1).split(',').includes(key));
        return ['Object name: clustersite', ...asked.map(({ key, value }) => `    ${key}=${value}`)].join('\n');
      },
      tabdump: ([table]) => {
        world.requests.push(`tabdump ${table}`);
        if (!world.hasDatabase) return 'ERROR: Unable to open basic site table for configuration\n#key\n';
        if (world.isEmpty) return '#key\n';
        if (table === 'site') return ['#key,value', ...Object.entries(world.site)].join('\n');
        return table === 'policy' ? '#priority,name,rule\n1,root,allow\n' : '#node\n';
      },
      ...programs,
    },
  });
  const run = (action: 'start' | 'stop' | 'monitor', depth: 0 | 10 = 10) =>
    mn1.run(agent, action, { services: 'xcatd' }, depth);
  await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' });
  t.strictSame(await run('start'), success);
  writeFileSync('/proc/uptime', '3000.00 900.00\n');
  return { mn1, world, run };
}

test('a site table of one row degrades the resource, and its settings are not kept for the next node', async (t) => {
  const { world, run } = await node(t);
  const before = JSON.parse(readFileSync(savedSite, 'utf8'));
  world.site = oneRow;
  t.match(await run('monitor'), noPort);
  await saveChanges(t.fail);
  t.strictSame(await run('stop'), success);
  t.strictSame(await run('start'), success, 'a start goes on without xcatd');
  t.match(await run('monitor', 0), noPort);
  t.strictSame(JSON.parse(readFileSync(savedSite, 'utf8')), before);
  world.site = goodSite;
  t.strictSame(await run('monitor'), success, 'the deep monitor starts xcatd after the repair');
});

test('a start without xcatd starts a name server that waits for it, on its existing configuration', async (t) => {
  const { mn1, world, run } = await node(t);
  // The simulated machine has no UDP.
  for (const field of ['udp', 'ask', 'afterStart']) t.intercept(catalogue.named, field, { value: undefined });
  const network = (action: 'start' | 'monitor') =>
    mn1.run(agent, action, { except: 'xcatd,consoles', regenerate: 'always' }, 0, 'xcat-network');
  const isNamedStarted = () => mn1.changes().some((change) => change.startsWith('systemctl start named'));
  await run('stop');
  world.site = oneRow;
  writeFileSync('/etc/named.conf', 'options {};');
  t.strictSame([await network('start'), isNamedStarted()], [success, false]);
  t.strictSame([await run('start'), isNamedStarted()], [success, true]);
  t.match(await network('monitor'), { code: 190, reason: /^\[make-outdated\] named .* xcatd did not work/ });
  t.match(await run('monitor', 0), noPort);
  world.site = goodSite;
  t.strictSame(await run('monitor'), success, 'only the resource of the name server is marked');
});

test('a port that another program holds keeps xcatd from starting only while the site table names it', async (t) => {
  const { mn1, world, run } = await node(t);
  await run('stop');
  mn1.systemd.systemctl(['start', 'named'], '');
  writeFileSync(savedSite, JSON.stringify({ ...JSON.parse(readFileSync(savedSite, 'utf8')), xcatdPort: 53 }));
  world.site = { ...goodSite, xcatdport: '53' };
  t.match(await run('start'), { code: 1, reason: /^\[port-taken\] tcp port 53/ });
  await run('stop');
  world.site = goodSite;
  t.strictSame(await run('start'), success);
});

test('an xcatd that has started without its install monitor is restarted only after the repair, and after rflash', async (t) => {
  const { mn1, world, run } = await node(t);
  const restarts = () => mn1.changes().filter((change) => change.includes('restart xcatd')).length;
  world.site = { ...goodSite, xcatiport: '' };
  mn1.systemd.end('xcatd');
  mn1.systemd.systemctl(['start', 'xcatd'], '');
  for (const depth of [0, 10, 10] as const)
    t.match(await run('monitor', depth), { code: 190, reason: /site\.xcatiport is "" and not a port/ });
  t.equal(restarts(), 0);
  mn1.systemd.systemctl(['start', 'flash'], '');
  world.site = goodSite;
  for (const depth of [10, 0, 10] as const) t.match(await run('monitor', depth), { code: 190 });
  t.equal(restarts(), 0);
  mn1.systemd.end('flash');
  t.strictSame(await run('monitor'), success);
  t.equal(restarts(), 1);
});

/** A node with this version of xCAT, whose install monitor has just died. */
async function withoutInstallMonitor(t: Test, version: string) {
  const running = await node(t);
  mkdirSync(dirname(versionFile), { recursive: true });
  writeFileSync(versionFile, `my $version = 'Version ' . '${version}';`);
  const [pid] = findXcatProcesses((words) => words === 'xcatd: install monitor');
  running.mn1.systemd.kill(pid);
  return running;
}

test('up to xCAT 2.18, a dead install monitor fails the monitor at once', async (t) => {
  const { run } = await withoutInstallMonitor(t, '2.18.2');
  t.match(await run('monitor', 0), { code: 1, reason: /^\[xcatd-child\] .*install monitor", and does not replace it/ });
});

test('from xCAT 2.19, xcatd gets the time of a restart to replace its install monitor', async (t) => {
  const { run } = await withoutInstallMonitor(t, '2.19.0');
  const notYet = 'xcatd has lost "xcatd: install monitor", and has not replaced it yet';
  for (const depth of [0, 10] as const)
    t.match(await run('monitor', depth), { code: 190, reason: `[service-restarting] ${notYet}` });
  writeFileSync('/proc/uptime', '3301.00 900.00\n');
  t.match(await run('monitor', 0), { code: 1, reason: `[xcatd-child] ${notYet}` });
});

test('the loss of another process is not waited for together with that of the install monitor', async (t) => {
  const { mn1, run } = await withoutInstallMonitor(t, '2.20.1');
  mn1.systemd.kill(findXcatProcesses((words) => words === 'xcatd: DB Access')[0]);
  t.match(await run('monitor', 0), { code: 1, reason: 'xcatd has lost "xcatd: DB Access", and does not replace it' });
});

test('after the repair, xcatd is not restarted in maintenance', async (t) => {
  const resource = (isManaged: boolean) =>
    `<resources><resource id="xcat-services" managed="${isManaged}"/></resources>`;
  let answer = resource(false);
  const { mn1, world, run } = await node(t, { crm_mon: () => answer });
  const restarts = () => mn1.changes().filter((change) => change.includes('restart xcatd')).length;
  world.site = { ...goodSite, xcatiport: '' };
  mn1.systemd.end('xcatd');
  mn1.systemd.systemctl(['start', 'xcatd'], '');
  t.match(await run('monitor'), { code: 190, reason: /^\[site-invalid\]/ });
  world.site = goodSite;
  t.match(await run('monitor'), { code: 190 });
  t.equal(restarts(), 0);
  answer = resource(true);
  t.strictSame(await run('monitor'), success);
  t.equal(restarts(), 1);
});

for (const [title, change] of Object.entries({
  'the site table is right': {},
  'all tables look empty, as they do without the database': { hasDatabase: false },
})) {
  test(`an xcatd that does not start fails if ${title}`, async (t) => {
    const { mn1, world, run } = await node(t);
    Object.assign(world, { isHostBroken: true }, change);
    mn1.systemd.end('xcatd');
    t.match(await run('monitor', 0), { code: 1, reason: /^\[service-down\]/ });
    await run('stop');
    t.match(await run('start'), { code: 1, reason: /^\[(unit-start|luggage-lost)\]/ });
  });
}

test('if the rows of all tables are deleted, neither a monitor nor a start fails', async (t) => {
  const { mn1, world, run } = await node(t);
  mkdirSync('/opt/xcat/lib/perl/xCAT_schema', { recursive: true });
  Object.assign(world, { site: {}, isEmpty: true, refusals: [denial, denial] });
  t.match(await run('monitor'), { code: 190, reason: /^\[policy-denies\]/ });
  mn1.systemd.end('xcatd');
  t.match(await run('monitor', 0), noPort);
  await run('stop');
  t.strictSame(await run('start'), success);
});

test('a fault of the host is not excused once the site table is repaired', async (t) => {
  const { mn1, world, run } = await node(t);
  Object.assign(world, { site: oneRow, isHostBroken: true });
  mn1.systemd.end('xcatd');
  t.match(await run('monitor'), noPort);
  world.site = goodSite;
  t.match(await run('monitor'), { code: 1 });
});

for (const [title, setting, tlsVerdict, code] of [
  ['a directory without certificates', { xcatconfdir: '/etc/xact' }, '', 190],
  ['the usual directory', { xcatconfdir: '/etc/xcat/' }, '', 1],
  ['ciphers that the library rejects', { xcatsslciphers: 'HIHG' }, 'rejected', 190],
  ['ciphers that it accepts', { xcatsslciphers: 'HIGH' }, 'accepted', 1],
  ['ciphers, on a host whose library is broken', { xcatsslciphers: 'HIGH' }, '', 1],
] as const) {
  test(`an xcatd that closes each connection gives ${code} if the site table names ${title}`, async (t) => {
    const { world, run } = await node(t);
    Object.assign(world, { site: { ...goodSite, ...setting }, tlsVerdict, refusals: Array(5).fill({ code: 104 }) });
    t.match(await run('monitor'), { code, reason: code === 190 ? /^\[site-invalid\]/ : /^\[xcatd-certificates\]/ });
  });
}

test('a denial that is repaired while the monitor looks for its cause is no failure, but one that lasts is', async (t) => {
  const { world, run } = await node(t);
  world.refusals = [denial];
  t.strictSame(await run('monitor'), success);
  world.refusals = Array(5).fill(denial);
  t.match(await run('monitor'), { code: 1, reason: /^\[xcatd-denies\]/ });
});

test('a start without site.master goes by the virtual address, and the monitor reports it', async (t) => {
  const { world, run } = await node(t);
  await run('stop');
  world.site = { ...goodSite, master: '' };
  t.strictSame(await run('start'), success);
  t.match(JSON.parse(readFileSync(savedSite, 'utf8')), { master: '10.0.0.1' });
  t.match(await run('monitor'), {
    code: 190,
    reason: /site\.master is not set, but the virtual address is 10\.0\.0\.1/,
  });
});

test('the deep monitor of a healthy xcatd does not ask for the whole site table', async (t) => {
  const { world, run } = await node(t);
  world.requests.length = 0;
  t.strictSame(await run('monitor'), success);
  t.strictSame(world.requests, ['lsdef']);
});

test('the deep monitor asks for every key that is read', async (t) => {
  const source = readFileSync(`${sourceTree}/lib/xcat/client.ts`, 'utf8');
  const words = source
    .slice(source.indexOf('export function siteOf'))
    .split('\n}\n')[0]
    .match(/(?<=')[a-z]+(?=')/g);
  const read = words.filter((key) => JSON.stringify(siteOf([{ key, value: '/n' }])) !== JSON.stringify(siteOf([])));
  t.ok(read.includes('nodestatus'));
  t.strictSame(
    read.filter((key) => !siteKeys.includes(key)),
    [],
  );
});

test('only ports with which xcatd cannot work are mistakes', async (t) => {
  const mistakeIn = (change: Record<string, string>) => portMistake(rowsOf({ ...goodSite, ...change }));
  for (const change of [{}, { xcatlport: '' }, { xcatlport: '3003' }, { xcatdport: '4001 ' }])
    t.equal(mistakeIn(change), undefined);
  for (const xcatdport of ['', '0', '3oo1', '300100', '3e3', '3002']) t.match(mistakeIn({ xcatdport }), 'xcatdport');
  t.match(mistakeIn({ xcatlport: 'x' }), 'xcatlport');
  t.match(portMistake([{ key: 'xcatdport', value: '3001', disable: '1' }]), 'no row xcatdport');
});
