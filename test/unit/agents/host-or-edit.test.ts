import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { Deadline } from '../../../lib/ocf/deadline';
import { Failure } from '../../../lib/ocf/failure';
import { roleStateIn } from '../../../lib/role-state/role-state';
import { noteKeptEdit } from '../../../lib/services/actions/start-recovery';
import { catalogue } from '../../../lib/services/catalogue';
import { saveChanges } from '../../../lib/services/data/save-state';
import {
  forgetRepairedEdit,
  keepEdits,
  saveAccepted,
  saveKeptEdit,
} from '../../../lib/services/faults/accepted-config';
import { readConfiguration } from '../../../lib/services/faults/configuration';
import { sharedFault } from '../../../lib/services/faults/shared-fault';
import { running } from '../../../lib/services/running';
import { xcatdTitles } from '../../../lib/services/xcatd/service';
import { serviceFacts } from '../../../lib/site/facts/host';
import { siteOf } from '../../../lib/xcat/client';
import { type Machine, machine, type Program } from './machine';

// Whether an edit or the host is blamed, and what becomes of an edit.

const luggage = '/shared/.xcatha/luggage';
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const site = siteOf([
  { key: 'master', value: '10.0.0.1' },
  { key: 'domain', value: 'lab' },
]);
const success = { code: 0, reason: '' };
const read = (path: string) => readFileSync(path, 'utf8');

async function node(t: Test, files: Record<string, string>, programs: Record<string, Program>, units = {}) {
  /** Runs a checker while other texts cover its files. */
  const unshare: Program = (args) => {
    const pairs = args.slice(args.indexOf('-e') + 2, args.indexOf('--'));
    const covered = pairs.flatMap((path, at) => (at % 2 ? [[path, read(path), read(pairs[at - 1])]] : []));
    const [checker, ...words] = args.slice(args.indexOf('--') + 1);
    for (const [path, , text] of covered) writeFileSync(path, text);
    const answer = programs[checker](words, '');
    for (const [path, text] of covered) writeFileSync(path, text);
    return answer;
  };
  const mn1: Machine = machine(t, {
    files: {
      '/etc/hosts': '',
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/shared/etc/xcat/site.sqlite': '',
      '/etc/corosync/corosync.conf': 'nodelist {\nnode {\nname: mn1\n}\nnode {\nname: mn2\n}\n}\n',
      '/shared/.xcatha/nodes/mn2.json': '{"node":"mn2","addresses":[{"nic":"eth1","ip":"10.1.0.2","prefix":24}]}',
      ...Object.fromEntries(Object.keys(programs).map((name) => [`/usr/sbin/${name}`, ''])),
      ...files,
    },
    units: { xcatd: { processes: xcatdTitles, ports: [3001, 3002] }, ...units },
    programs: {
      ...Object.fromEntries(['makehosts', 'makeconservercf', 'mkdir', 'cp', 'install'].map((name) => [name, () => ''])),
      lsxcatd: () => 'dbengine=SQLite\n',
      tabdump: () => '#key,value\nmaster,10.0.0.1\ndomain,lab\n',
      unshare,
      ...programs,
    },
  });
  await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' });
  const roleState = roleStateIn('/shared', Deadline.in(3_600_000));
  return {
    mn1,
    roleState,
    run: (action, depth: 0 | 10 = 0) => mn1.run(agent, action, {}, depth),
    accept: async (service) =>
      saveAccepted(service, await readConfiguration(service, site, roleState.deadline), roleState),
    blamed: async (service, message = 'no process') =>
      (await sharedFault(service, new Failure('service-down', message), site, roleState)) ? 'edit' : 'host',
  };
}

const rejects = (stderr: string, code = 1) => ({ code, stderr });
const servers = [
  { name: 'named', unit: 'named', checker: 'named-checkconf', file: '/etc/named.conf' },
  { name: 'dhcpd', unit: 'dhcpd', checker: 'dhcpd', file: '/etc/dhcp/dhcpd.conf' },
  { name: 'dhcpd', unit: 'kea-dhcp4', checker: 'kea-dhcp4', file: '/etc/kea/kea-dhcp4.conf' },
  { name: 'conserver', unit: 'conserver', checker: 'conserver', file: '/etc/conserver.cf' },
];

for (const { name, unit, checker, file } of servers) {
  test(`${unit}: an edit is blamed only if the checker passes the accepted text on this host`, async (t) => {
    let damage: ReturnType<Program>;
    const check = () => damage ?? (read(file).includes('typo') ? rejects(`${file}:2: unknown word`) : undefined);
    const { accept, blamed } = await node(t, { [file]: 'good;\n' }, { [checker]: check });
    const service = { name, units: [unit] };
    damage = rejects(`${checker}: symbol lookup error: undefined symbol`, 127);
    t.equal(await blamed(service), 'host', 'before any configuration was accepted');
    await accept(service);
    writeFileSync(file, 'good;\n# a comment\n');
    for (damage of [
      rejects(`${checker}: error while loading shared libraries: libuv.so.1: cannot open shared object file`, 127),
      rejects('Segmentation fault', 139),
      rejects(`${file}:1: this version does not know the word good`),
    ])
      t.equal(await blamed(service), 'host', damage.stderr);
    damage = undefined;
    t.equal(await blamed(service), 'host', 'a comment on a sound host');
    writeFileSync(file, 'good;\ntypo;\n');
    t.equal(await blamed(service), 'edit', 'a typing error on a sound host');
  });
}

const kea = { name: 'dhcpd', units: ['kea-dhcp4'] };
const keaFile = '/etc/kea/kea-dhcp4.conf';

test('an edit that names something which this host lacks is blamed only if the other host lacks it too', async (t) => {
  const check = () => (read(keaFile) === '{}' ? undefined : rejects(read(keaFile)));
  const { accept, blamed } = await node(t, { [keaFile]: '{}' }, { 'kea-dhcp4': check });
  await accept(kea);
  for (const [complaint, culprit] of [
    [`interface 'eth1' doesn't exist in the system (${keaFile}:3:5)`, 'host'],
    [`interface 'eth7' doesn't exist in the system (${keaFile}:3:5)`, 'edit'],
    [`${keaFile}:3: Can't open include file /srv/hosts.json`, 'host'],
    [`${keaFile}:3: Can't open include file /etc/kea/hots.json`, 'edit'],
  ]) {
    writeFileSync(keaFile, complaint);
    t.equal(await blamed(kea), culprit, complaint);
  }
});

test('a deleted include is a fault of the shared data', async (t) => {
  const include = '/etc/named/own.conf';
  const check = () =>
    existsSync(include) ? undefined : rejects(`/etc/named.conf:1: open: ${include}: file not found`);
  const files = { '/etc/named.conf': `include "${include}";\n`, [include]: '# own\n' };
  const { accept, blamed } = await node(t, files, { 'named-checkconf': check });
  const named = { name: 'named', units: ['named'] };
  await accept(named);
  rmSync(include);
  t.equal(await blamed(named), 'edit');
});

test('a server that does not listen is blamed on an edit only if that changed where it listens', async (t) => {
  const conf = (address: string, comment = '') => `options { listen-on { ${address}; }; };\n${comment}`;
  const isc = (subnet: string, comment = '') => `subnet ${subnet} netmask 255.255.255.0 { }\n${comment}`;
  const files = { '/etc/named.conf': conf('any'), '/etc/dhcp/dhcpd.conf': isc('10.5.0.0') };
  const { accept, blamed } = await node(t, files, { 'named-checkconf': () => undefined, dhcpd: () => undefined });
  const [named, dhcpd] = ['named', 'dhcpd'].map((name) => ({ name, units: [name] }));
  await accept(named);
  writeFileSync('/etc/named.conf', conf('any', '# listen-on { none; };\n'));
  t.equal(await blamed(named, 'named does not listen on 10.0.0.1'), 'host');
  writeFileSync('/etc/named.conf', conf('10.9.9.9'));
  t.equal(await blamed(named, 'named does not listen on 10.0.0.1'), 'edit');

  t.intercept(require('../../../lib/services/dhcp/interface-names'), 'interfacesHere', {
    value: () => ({ names: ['eth0'], addresses: [{ nic: 'eth0', ip: '10.0.0.1', prefix: 24 }] }),
  });
  await accept(dhcpd);
  writeFileSync('/etc/dhcp/dhcpd.conf', isc('10.5.0.0', '# a comment\n'));
  t.equal(await blamed(dhcpd), 'host', 'the host has lost its address in that network');
  writeFileSync('/etc/dhcp/dhcpd.conf', isc('10.0.0.0'));
  await accept(dhcpd);
  writeFileSync('/etc/dhcp/dhcpd.conf', isc('10.5.0.0'));
  t.equal(await blamed(dhcpd), 'edit');
});

/** A node whose Kea runs and has accepted `{}`. */
async function withKea(t: Test) {
  const world = { journal: '', checked: undefined as ReturnType<Program> };
  const programs = { 'kea-dhcp4': () => world.checked, journalctl: () => world.journal };
  const started = await node(t, { [keaFile]: '{}' }, programs, { 'kea-dhcp4': { processes: ['kea-dhcp4'] } });
  t.intercept(catalogue.dhcpd, 'udp', { value: undefined });
  t.intercept(catalogue.dhcpd, 'ask', { value: undefined });
  started.mn1.systemd.systemctl(['start', 'kea-dhcp4'], '');
  running.remember('xcat-services', { services: [kea], site, nfsRanBefore: false, tftp: false, listeners: [] });
  await started.accept(kea);
  writeFileSync(keaFile, '{ "edited": 1 }');
  return { ...started, world, isAccepted: () => read(`${luggage}/accepted-dhcpd.json`).includes('edited') };
}

const reloaded = 'Reloaded kea-dhcp4.service.\n';
const loadFailed = `ERROR DHCP4_CONFIG_LOAD_FAIL configuration error using file: ${keaFile}, reason: Can't open include file\n`;
const noVerdict = rejects('Unable to open file');

for (const [what, journal, checked, expected] of [
  ['a signal, and no verdict of the checker', reloaded, noVerdict, false],
  ["a signal, the checker's approval and Kea's refusal", loadFailed + reloaded, undefined, false],
  ["a signal and the checker's approval", reloaded, undefined, true],
  ["Kea's own confirmation", `${loadFailed}INFO DHCP4_CONFIG_COMPLETE\n${reloaded}`, noVerdict, true],
] as const) {
  test(`after ${what}, an edit is ${expected ? '' : 'not '}accepted`, async (t) => {
    const { world, run, isAccepted } = await withKea(t);
    Object.assign(world, { journal, checked });
    await run('monitor', 10);
    t.equal(isAccepted(), expected);
  });
}

test('a reload that Kea has refused is reported until it loads the files', async (t) => {
  const { world, run, isAccepted } = await withKea(t);
  const says = /would not start: DHCP4_CONFIG_LOAD_FAIL .*Can't open include file/;
  for (world.journal of [reloaded + loadFailed, '']) {
    t.match((await serviceFacts())[0].problem, says);
    t.match(await run('monitor', 10), { code: 190, reason: says });
  }
  world.journal = 'Started kea-dhcp4.service.\n';
  t.strictSame([await run('monitor', 10), isAccepted()], [success, true]);
});

/** Sets the present file aside for `text`, as a takeover does. Returns the path of the copy. */
async function setAside(service, file: string, text: string, roleState): Promise<string> {
  const { kept } = await keepEdits(service, { [file]: text }, roleState);
  await saveKeptEdit(service.name, { message: 'an edit is kept', kept }, roleState);
  writeFileSync(file, text);
  await noteKeptEdit(service, site, roleState, 'xcat-services');
  return kept + file;
}

test("nodeset's rewrite of Kea's file does not end the notice of a kept edit, but putting the copy back does", async (t) => {
  const { world, run, roleState } = await withKea(t);
  const copy = await setAside(kea, keaFile, '{}', roleState);
  world.journal = 'INFO DHCP4_CONFIG_COMPLETE\n';
  writeFileSync(keaFile, '{ "reservations": [] }');
  t.match(await run('monitor', 10), { code: 190, reason: /^\[config-replaced\]/ });
  for (const path of [copy, keaFile]) writeFileSync(path, '{ "corrected": 1 }');
  t.strictSame(await run('monitor', 10), success);
});

test("a stop keeps the notice of a kept edit if nodeset writes to ISC dhcpd's file, until the copy is moved back", async (t) => {
  const [file, service] = ['/etc/dhcp/dhcpd.conf', { name: 'dhcpd', units: ['dhcpd'] } as const];
  const { roleState } = await node(t, { [file]: 'typo\n' }, {});
  const copy = await setAside(service, file, 'good;\n', roleState);
  const isKeptByStop = async () => {
    await forgetRepairedEdit(service, site, roleState, 'xcat-services');
    return existsSync(`${luggage}/kept-dhcpd.json`);
  };
  writeFileSync(file, 'good;\n#xCAT host declaration for cn1 aka host cn1 start\n');
  t.equal(await isKeptByStop(), true);
  rmSync(copy);
  t.equal(await isKeptByStop(), false);
});

const consoles = '/etc/conserver.cf';
const oneConsole = 'console node1 {\n}\n';

async function withConserver(t: Test, text: string) {
  const isBad = () => read(consoles).includes('typo');
  const programs = {
    conserver: () => (isBad() ? rejects(`ERROR: unknown keyword [${consoles}:3]`) : undefined),
    systemctl: (args, input) =>
      args.join(' ') === 'start conserver.service' && isBad()
        ? rejects('failed')
        : started.mn1.systemd.systemctl(args, input),
  };
  const started = await node(t, { [consoles]: text }, programs, {
    conserver: { processes: ['conserver'], ports: [782] },
  });
  t.strictSame(await started.run('start'), success);
  return started;
}

test('an edit that a takeover has set aside is reported after later moves, until it is repaired or deleted', async (t) => {
  const { mn1, run } = await withConserver(t, oneConsole);
  const move = async () => {
    const accepted = `${luggage}/accepted-conserver.json`;
    await run('stop');
    writeFileSync(accepted, read(accepted).replace('this-boot', 'other-boot'));
    t.strictSame(await mn1.run(agent, 'start', { critical: 'conserver' }), success);
  };
  writeFileSync(consoles, `${oneConsole}typo\n`);
  await saveChanges();
  for (const turn of ['first', 'second', 'third']) {
    await move();
    for (const depth of [0, 10, 0] as const)
      t.match(await run('monitor', depth), { code: 190, reason: /^\[config-replaced\] .* kept in / }, turn);
  }
  writeFileSync(consoles, `${oneConsole}# corrected\n`);
  await saveChanges();
  await move();
  t.strictSame(await run('monitor'), success, 'a repair just before a move ends the notice');
  writeFileSync(consoles, `${oneConsole}typo\n`);
  await saveChanges();
  await move();
  t.match(await run('monitor'), { code: 190 });
  rmSync('/shared/.xcatha/kept', { recursive: true });
  t.strictSame(await run('monitor', 10), success);
  await move();
  t.strictSame(await run('monitor'), success);
});

test('a service that was idle at the start is listed and monitored once it runs', async (t) => {
  const { mn1, run } = await withConserver(t, '# no console\n');
  const listed = async () => (await serviceFacts()).map(({ name }) => name);
  t.strictSame([await run('monitor'), await listed()], [success, ['xcatd']]);
  writeFileSync(consoles, oneConsole);
  mn1.systemd.systemctl(['start', 'conserver'], '');
  t.strictSame([await listed(), await run('monitor')], [['xcatd', 'conserver'], success]);
  mn1.systemd.end('conserver');
  t.match(await run('monitor'), { code: 190, reason: /^\[service-degraded\] conserver/ });
  t.match((await serviceFacts())[1].problem, 'has no process');
});

const zones = ['/var/named/db.lab', '/var/named/db.10'];
const declared = zones.map((file) => `zone "${file.split('.')[1]}" { type master; file "${file}"; };\n`).join('');
const generated = `#generated by xCAT\n${declared}`;

for (const [what, conf, deleted, isRegenerated] of [
  ['named.conf and the zone files', generated, ['/etc/named.conf', ...zones], true],
  ["a site's own named.conf and the zone files", declared, ['/etc/named.conf', ...zones], true],
  ['the zone files of a new named.conf', generated, zones, true],
  ['a reverse zone', generated, [zones[1]], false],
  ["one zone of a site's own named.conf", declared, [zones[0]], false],
] as const) {
  test(`a start without ${what} ${isRegenerated ? 'regenerates' : 'does not regenerate'} them`, async (t) => {
    const write = (text: string) => {
      mkdirSync('/var/named', { recursive: true });
      for (const zone of zones) writeFileSync(zone, 'records\n');
      writeFileSync('/etc/named.conf', text);
      return undefined;
    };
    const isWhole = () => ['/etc/named.conf', ...zones].every((path) => existsSync(path));
    const programs = {
      'named-checkconf': () => undefined,
      makedns: () => write(conf),
      // As Red Hat's unit does.
      systemctl: (args, input) =>
        args.join(' ') === 'start named.service' && !isWhole() ? rejects('failed') : mn1.systemd.systemctl(args, input),
    };
    const { mn1, run } = await node(t, {}, programs, { named: { processes: ['named'], ports: [53] } });
    // The simulated machine has neither UDP nor bind mounts.
    for (const field of ['udp', 'ask', 'afterStart']) t.intercept(catalogue.named, field, { value: undefined });
    t.intercept(require('../../../lib/services/data/directories'), 'serviceAttachments', { value: () => [] });
    write(conf);
    t.strictSame([await run('start'), await run('stop')], [success, success]);
    for (const path of deleted) rmSync(path);
    const record = `${luggage}/service-named.json`;
    if (!existsSync('/etc/named.conf'))
      writeFileSync(record, JSON.stringify({ ...JSON.parse(read(record)), files: {} }));
    mn1.changes();
    await run('start');
    t.strictSame([mn1.changes().includes('makedns -n'), isWhole()], [isRegenerated, isRegenerated]);
  });
}
