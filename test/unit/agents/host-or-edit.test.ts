import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { runInternalCommand } from '../../../lib/commands/daemons/internal-commands';
import { unitProcesses } from '../../../lib/host/programs/unit-processes';
import { serviceFacts } from '../../../lib/inspection/facts/service-states';
import { Deadline } from '../../../lib/ocf/deadline';
import { Failure } from '../../../lib/ocf/failure';
import { parseCib } from '../../../lib/pacemaker/cib';
import { savedStateIn } from '../../../lib/resources/saved-state/saved-state';
import { catalogue } from '../../../lib/resources/services/catalogue';
import { saveChanges } from '../../../lib/resources/services/data/save-state';
import { saveAcceptedConfig } from '../../../lib/resources/services/faults/accepted-config';
import { readConfiguration } from '../../../lib/resources/services/faults/configuration';
import { cacheDiagnosis } from '../../../lib/resources/services/faults/diagnosis-cache';
import { sharedFault } from '../../../lib/resources/services/faults/shared-fault';
import { startedState } from '../../../lib/resources/services/started-services';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { vipState } from '../../../lib/resources/vip/state';
import { siteOf } from '../../../lib/xcat/client';
import { type Machine, machine, type Program, unshareFor } from './machine';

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
    units: { xcatd: { processes: xcatdPsTitles, ports: [3001, 3002] }, ...units },
    programs: {
      ...Object.fromEntries(
        ['makehosts', 'makeconservercf', 'mkdir', 'cp', 'install', 'chown', 'mv'].map((name) => [name, () => '']),
      ),
      lsxcatd: () => 'dbengine=SQLite\n',
      tabdump: () => '#key,value\nmaster,10.0.0.1\nxcatdport,3001\nxcatiport,3002\ndomain,lab\n',
      unshare: unshareFor(programs),
      ...programs,
    },
  });
  await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' });
  const savedState = savedStateIn('/shared', Deadline.in(3_600_000));
  return {
    mn1,
    savedState,
    run: (action, depth: 0 | 10 = 0) => mn1.run(agent, action, {}, depth),
    accept: async (service) =>
      saveAcceptedConfig(service, await readConfiguration(service, site, savedState.deadline), savedState),
    blamed: async (service, details = undefined) =>
      (await sharedFault(service, new Failure('service-down', 'not there').withDetails(details), site, savedState))
        ? 'edit'
        : 'host',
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
  test(`${unit}: a failure is attributed to an edit only if the accepted configuration passes the check on this host`, async (t) => {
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

test('an error with a line number is attributed to the host if the accepted configuration cannot be checked there', async (t) => {
  const [file, named] = ['/etc/named.conf', { name: 'named', units: ['named'] }];
  const { accept, blamed } = await node(
    t,
    { [file]: 'good;\n' },
    { 'named-checkconf': () => rejects(`${file}:1: unknown option`), unshare: () => rejects('unshare: failed') },
  );
  t.equal(await blamed(named), 'edit', 'no host has ever accepted a configuration');
  await accept(named);
  writeFileSync(file, 'good;\n# a comment\n');
  t.equal(await blamed(named), 'host');
});

const servfail = { symptom: 'servfail' };
for (const [what, zone, file, details, logged, culprit] of [
  ['named has ended after some SERVFAIL', 'other', '/var/named', undefined, 'query failed (SERVFAIL)', 'host'],
  ['named fails for another zone', 'other', '/var/named', servfail, '', 'host'],
  ['named fails for a zone with a similar name', 'ab', '/var/named', servfail, '', 'host'],
  ['named fails for that zone', 'LAB', '/var/named', servfail, '', 'edit'],
  ['its file is on this host only', 'lab', '/srv', servfail, '', 'host'],
  ['the unit refuses to start because of it', 'other', '/var/named', undefined, '_default/other/IN: bad', 'edit'],
]) {
  test(`a failure is ${culprit === 'host' ? 'not ' : ''}attributed to a bad zone if ${what}`, async (t) => {
    const failed = (name) =>
      `${file}/db.${name}:5: near '//': extra input text\nzone ${name}/IN: not loaded due to errors.\n`;
    const stdout = failed('first') + failed(zone);
    const { blamed } = await node(
      t,
      { '/etc/named.conf': `zone "${zone}" { type master; file "${file}/db.${zone}"; };`, [`${file}/db.${zone}`]: 'x' },
      {
        'named-checkconf': ([option]) => (option === '-z' ? { code: 1, stdout } : undefined),
        journalctl: () => JSON.stringify({ MESSAGE: logged }),
      },
    );
    t.equal(await blamed({ name: 'named', units: ['named'] }, details), culprit);
  });
}

const kea = { name: 'dhcpd', units: ['kea-dhcp4'] };
const keaFile = '/etc/kea/kea-dhcp4.conf';
const keaLog = '/var/log/kea/dhcp4.log';

test('a missing interface or file is attributed to the edit only if the other host lacks it too', async (t) => {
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

test('a failure to listen is attributed to an edit only if the edit changed the listening addresses', async (t) => {
  const conf = (address: string, comment = '') => `options { listen-on { ${address}; }; };\n${comment}`;
  const isc = (subnet: string, comment = '') => `subnet ${subnet} netmask 255.255.255.0 { }\n${comment}`;
  const files = { '/etc/named.conf': conf('any'), '/etc/dhcp/dhcpd.conf': isc('10.5.0.0') };
  const { accept, blamed } = await node(t, files, { 'named-checkconf': () => undefined, dhcpd: () => undefined });
  const [named, dhcpd] = ['named', 'dhcpd'].map((name) => ({ name, units: [name] }));
  await accept(named);
  writeFileSync('/etc/named.conf', conf('any', '# listen-on { none; };\n'));
  t.equal(await blamed(named, { notListening: 'not there' }), 'host');
  writeFileSync('/etc/named.conf', conf('10.9.9.9'));
  t.equal(await blamed(named, { notListening: 'not there' }), 'edit');

  t.intercept(require('../../../lib/resources/services/dhcp/interface-names'), 'localInterfaces', {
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
  const world = { journal: '', logFile: '', checked: undefined as ReturnType<Program> };
  const programs = {
    'kea-dhcp4': () => world.checked,
    journalctl: () => world.journal,
    grep: (args) => (args.includes(keaLog) ? world.logFile : ''),
  };
  const started = await node(t, { [keaFile]: '{}' }, programs, { 'kea-dhcp4': { processes: ['kea-dhcp4'] } });
  t.intercept(catalogue.dhcpd, 'udp', { value: undefined });
  t.intercept(catalogue.dhcpd, 'ask', { value: undefined });
  started.mn1.systemd.systemctl(['start', 'kea-dhcp4'], '');
  startedState.remember('xcat-services', { services: [kea], site, nfsRanBefore: false, tftp: false, listeners: [] });
  await started.accept(kea);
  writeFileSync(keaFile, '{ "edited": 1 }');
  return { ...started, world, isAccepted: () => read(`${luggage}/accepted-dhcpd.json`).includes('edited') };
}

const reloaded = 'Reloaded kea-dhcp4.service.\n';
const loadFailed = `ERROR DHCP4_CONFIG_LOAD_FAIL configuration error using file: ${keaFile}, reason: Can't open include file\n`;
const noVerdict = rejects('Unable to open file');

for (const [what, journal, checked, expected] of [
  ['a reload signal without a result of the configuration check', reloaded, noVerdict, false],
  ["a reload signal, a passed configuration check and Kea's refusal", loadFailed + reloaded, undefined, false],
  ['a reload signal and a passed configuration check', reloaded, undefined, false],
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

test("a configuration of Kea that names the host is reported, even after Kea's reload, until it is corrected", async (t) => {
  const { world, run } = await withKea(t);
  vipState.remember('xcat-vip', { address: { nic: 'eth0', ip: '10.0.0.100', prefix: 24 } });
  const include = '/etc/kea/subnets.json';
  writeFileSync(keaFile, `{ "Dhcp4": { "subnet4": <?include "${include}"?> } }`);
  writeFileSync(include, '[ { "subnet": "10.0.0.0/24", "next-server": "10.0.0.1" } ]');
  world.journal = 'INFO DHCP4_CONFIG_COMPLETE\n';
  const says = "Kea's configuration names 10.0.0.1 instead of 10.0.0.100; run systemctl reload kea-dhcp4";
  t.equal((await serviceFacts())[0].problem, says);
  for (const time of ['first', 'second'])
    t.strictSame(await run('monitor', 10), { code: 190, reason: `[dhcp-host-address] ${says}` }, time);
  t.equal(await runInternalCommand(['new-kea-file', keaFile], t.comment), 0);
  t.match(read(include), '"next-server": "10.0.0.100"');
  t.strictSame([await run('monitor', 10), (await serviceFacts())[0].problem], [success, undefined]);
});

test("Kea's new file stays as it is if the cluster does not run DHCP", async (t) => {
  await withKea(t);
  vipState.remember('xcat-vip', { address: { nic: 'eth0', ip: '10.0.0.100', prefix: 24 } });
  for (const resource of startedState.resources())
    startedState.remember(resource, { ...startedState.recall(resource), asked: undefined, services: [] });
  const text = '{ "Dhcp4": { "interfaces-config": { "interfaces": [ "eth0" ] }, "next-server": "10.0.0.1" } }';
  writeFileSync(keaFile, text);
  t.equal(await runInternalCommand(['new-kea-file', keaFile], t.comment), 0);
  t.equal(read(keaFile), text);
});

/** A line of Kea's log file, which has the local time. */
function loggedIn(seconds: number, text: string): string {
  const at = new Date(Date.now() + seconds * 1000);
  return `${new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString().replace('T', ' ').slice(0, -1)} ${text}`;
}

test('if Kea logs to a file, the result of a reload is read from that file', async (t) => {
  const { world, run, isAccepted } = await withKea(t);
  writeFileSync('/proc/uptime', '9000.00 900.00\n');
  symlinkSync(keaLog, `/proc/${unitProcesses('kea-dhcp4')[0]}/fd/3`);
  writeFileSync(keaFile, '{ "edited": 1, "loggers": [{ "output_options": [{ "output": "dhcp4.log" }] }] }');
  Object.assign(world, { journal: reloaded, logFile: loggedIn(-60, 'INFO DHCP4_CONFIG_COMPLETE\n') });
  t.strictSame([await run('monitor', 10), isAccepted()], [success, false], 'a load before the edit');
  world.logFile += loggedIn(1, loadFailed);
  t.match([await run('monitor', 10), isAccepted()], [{ code: 190, reason: /Can't open include file/ }, false]);
  world.logFile += loggedIn(2, 'INFO DHCP4_CONFIG_COMPLETE\n');
  t.strictSame([await run('monitor', 10), isAccepted()], [success, true]);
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

/** A node whose takeover has set a typing error aside. */
async function withKeptEdit(t: Test) {
  const { mn1, run } = await withConserver(t, oneConsole);
  const move = async (edited?: string) => {
    const accepted = `${luggage}/accepted-conserver.json`;
    if (edited) writeFileSync(consoles, edited);
    await saveChanges();
    await run('stop');
    writeFileSync(accepted, read(accepted).replace('this-boot', 'other-boot'));
    t.strictSame(await mn1.run(agent, 'start', { critical: 'conserver' }), success);
  };
  const reported = async (depth: 0 | 10) => (await run('monitor', depth)).reason.match(/(?<=kept in )[^\s;]+/g) ?? [];
  await move(`${oneConsole}typo\n`);
  return { run, move, reported, kept: (await reported(0))[0] };
}

test('an edit that a takeover has reverted is reported after later edits and moves, until its saved copy is deleted', async (t) => {
  const { run, move, reported, kept } = await withKeptEdit(t);
  t.match(await run('monitor'), { code: 190, reason: /^\[config-replaced\] .*; delete that to end this notice/ });
  writeFileSync(consoles, `${oneConsole}# something else\n`);
  t.strictSame(await reported(10), [kept]);
  for (const edited of [undefined, `${oneConsole}# just before a move\n`]) {
    await move(edited);
    for (const depth of [0, 10, 0] as const) t.strictSame(await reported(depth), [kept]);
  }
  rmSync(kept, { recursive: true });
  t.strictSame(await run('monitor', 10), success);
  await move();
  t.strictSame(await run('monitor'), success);
});

test('two reverted edits are both reported, each until its saved copy is restored or deleted', async (t) => {
  const { run, move, reported, kept } = await withKeptEdit(t);
  await move(`${oneConsole}another typo\n`);
  const [first, second] = await reported(10);
  t.strictSame([first, read(second + consoles)], [kept, `${oneConsole}another typo\n`]);
  for (const path of [kept + consoles, consoles]) writeFileSync(path, `${oneConsole}# corrected\n`);
  t.strictSame(await reported(10), [second]);
  rmSync(second + consoles);
  await move(`${oneConsole}# moved back\n`);
  t.strictSame(await run('monitor'), success);
});

test('an edit that release 0.4.0 has reverted on this node is reported until its saved copy is deleted', async (t) => {
  const { run } = await withConserver(t, oneConsole);
  const replaced = { message: 'the edit is kept', kept: '/shared/.xcatha/kept/conserver-1', digest: 'old' };
  mkdirSync(replaced.kept, { recursive: true });
  cacheDiagnosis('xcat-services', 'conserver', { replaced });
  for (const depth of [0, 10, 10, 0] as const)
    t.strictSame(await run('monitor', depth), { code: 190, reason: '[config-replaced] the edit is kept' });
  rmSync(replaced.kept, { recursive: true });
  t.strictSame(await run('monitor', 10), success);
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

test('a stopped service is no fault once the parameters exclude it', async (t) => {
  const { mn1 } = await withConserver(t, oneConsole);
  mn1.systemd.end('conserver');
  const faultyWith = async (name: string, value: string) => {
    const cib = await parseCib(`<cib><configuration><resources><group id="g-xcat"><primitive id="xcat-services">
      <instance_attributes id="own"><nvpair id="one" name="${name}" value="${value}"/></instance_attributes>
    </primitive></group></resources></configuration></cib>`);
    const services = await serviceFacts({ cib, situation: { resources: [] } });
    return services.filter(({ problem }) => problem).map((service) => service.name);
  };
  t.strictSame(await faultyWith('except', 'network,conserver'), []);
  t.strictSame(await faultyWith('services', 'xcatd,named'), []);
  t.strictSame(await faultyWith('except', 'network'), ['conserver'], 'it is one while it is managed');
  t.strictSame(await faultyWith('except', 'netwrok,conserver'), ['conserver'], 'or while `except` is mistyped');
  t.strictSame(await faultyWith('services', 'xcatd,consrever'), ['conserver'], 'or `services`');
});

const unfinished = '/etc/xcat/.xcatha-makedns';
const zones = ['/var/named/db.lab', '/var/named/db.10'];
const declared = zones.map((file) => `zone "${file.split('.')[1]}" { type master; file "${file}"; };\n`).join('');
const generated = `#generated by xCAT\n${declared}`;

/** A node whose named has been started and stopped on `conf`. */
async function withNamed(t: Test, conf: string, outcome = {}) {
  const write = () => {
    if (outcome.isInvalid) return rejects('Error: invalid host name');
    mkdirSync('/var/named', { recursive: true });
    for (const zone of zones) writeFileSync(zone, 'records\n');
    writeFileSync('/etc/named.conf', conf);
    writeFileSync(unfinished, '');
    if (outcome.isRefused) return rejects('Error: Failure encountered updating lab., error was REFUSED');
    rmSync(unfinished);
    return undefined;
  };
  const isWhole = () => ['/etc/named.conf', ...zones].every((path) => existsSync(path));
  const programs = {
    'named-checkconf': () => undefined,
    makedns: write,
    // As Red Hat's unit does.
    systemctl: (args, input) =>
      args.join(' ') === 'start named.service' && !isWhole() ? rejects('failed') : mn1.systemd.systemctl(args, input),
  };
  const { mn1, run } = await node(t, {}, programs, { named: { processes: ['named'], ports: [53] } });
  // The simulated machine has neither UDP nor bind mounts.
  for (const field of ['udp', 'ask', 'afterStart']) t.intercept(catalogue.named, field, { value: undefined });
  t.intercept(require('../../../lib/resources/services/data/directories'), 'serviceSharedPaths', { value: () => [] });
  write();
  t.strictSame([await run('start'), await run('stop')], [success, success]);
  mn1.changes();
  return { mn1, run, isWhole };
}

for (const [what, conf, deleted, isRegenerated] of [
  ['named.conf and the zone files', generated, ['/etc/named.conf', ...zones], true],
  ["a site's own named.conf and the zone files", declared, ['/etc/named.conf', ...zones], true],
  ['the zone files of a new named.conf', generated, zones, true],
  ['a reverse zone', generated, [zones[1]], false],
  ["one zone of a site's own named.conf", declared, [zones[0]], false],
] as const) {
  test(`a start without ${what} ${isRegenerated ? 'runs' : 'does not run'} makedns -n`, async (t) => {
    const { mn1, run, isWhole } = await withNamed(t, conf);
    for (const path of deleted) rmSync(path);
    const record = `${luggage}/service-named.json`;
    if (!existsSync('/etc/named.conf'))
      writeFileSync(record, JSON.stringify({ ...JSON.parse(read(record)), files: {} }));
    await run('start');
    t.strictSame([mn1.changes().includes('makedns -n'), isWhole()], [isRegenerated, isRegenerated]);
  });
}

test('a start repeats an interrupted makedns -n before named serves the partial zones', async (t) => {
  const { mn1, run } = await withNamed(t, generated);
  writeFileSync(unfinished, '');
  t.strictSame([await run('start'), await run('monitor', 10)], [success, success]);
  const order = mn1.changes().filter((change) => /^makedns|start named/.test(change));
  t.strictSame(order, ['makedns -n', 'systemctl start named.service']);
});

test('the deep monitor reports an interrupted makedns -n that no start has repeated, but not a running one', async (t) => {
  const { mn1, run } = await withNamed(t, generated);
  const interrupted = {
    code: 190,
    reason: /^\[zone-rejected\] makedns -n did not finish; .* delete \/etc\/xcat\/\.xcatha-makedns$/,
  };
  writeFileSync(unfinished, '');
  t.strictSame(await mn1.run(agent, 'start', { regenerate: 'never' }), success);
  t.match(await run('monitor', 10), interrupted);
  rmSync(unfinished);
  t.strictSame(await run('monitor', 10), success);
  const pid = mn1.systemd.begin('xcatd SSL: makedns for root@localhost', 6_000_000);
  writeFileSync(unfinished, '');
  t.strictSame(await run('monitor', 10), success);
  mn1.systemd.kill(pid);
  t.match(await run('monitor', 10), interrupted);
});

for (const [when, isFirst] of [
  ['after an administrator ran it', false],
  ['at the first start', true],
] as const) {
  test(`if a zone refuses the updates of makedns -n ${when}, only one start runs it, and named serves the other zones`, async (t) => {
    const outcome = { isRefused: false };
    const { mn1, run } = await withNamed(t, generated, outcome);
    outcome.isRefused = true;
    if (isFirst) rmSync(`${luggage}/service-named.json`);
    else writeFileSync(unfinished, '');
    const restart = async () => {
      t.strictSame([await run('stop'), await run('start')], [success, success]);
      return mn1.changes().filter((change) => /^makedns|systemctl start named/.test(change));
    };
    const served = ['systemctl start named.service'];
    t.strictSame([...new Set(await restart())], ['makedns -n', ...served]);
    t.strictSame([await restart(), await restart()], [served, served]);
    t.match(await run('monitor', 10), { code: 190, reason: /^\[zone-rejected\] makedns -n did not finish/ });
    // Another run by hand, which is interrupted.
    writeFileSync(unfinished, '');
    outcome.isRefused = false;
    t.strictSame(await restart(), ['makedns -n', ...served]);
    t.strictSame(await run('monitor', 10), success);
  });
}

test('a makedns -n that fails before it deletes anything leaves no marker file, and is retried', async (t) => {
  const outcome = { isInvalid: false };
  const { mn1, run } = await withNamed(t, generated, outcome);
  outcome.isInvalid = true;
  rmSync(`${luggage}/service-named.json`);
  for (const _start of [1, 2]) {
    t.strictSame([await run('start'), await run('stop')], [success, success]);
    t.strictSame([mn1.changes().includes('makedns -n'), existsSync(unfinished)], [true, false]);
  }
});
