import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent as database } from '../../../agents/xcat-db';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { agent as vip } from '../../../agents/xcat-vip';
import { unitFacts } from '../../../lib/inspection/facts/units';
import { Deadline } from '../../../lib/ocf/deadline';
import { flushAfterCommand } from '../../../lib/resources/services/data/save-state';
import { startedState } from '../../../lib/resources/services/started-services';
import { flushHookFile } from '../../../lib/resources/services/xcatd/flush-hook';
import { checked, goodFacts } from '../commands/check/samples';
import { type Machine, machine } from './machine';

const titles = [
  'xcatd: SSL listener',
  'xcatd: DB Access',
  'xcatd: UDP listener',
  'xcatd: Discovery worker',
  'xcatd: install monitor',
  'xcatd: Command log writer',
];
const units = {
  xcatd: { processes: titles, ports: [3001, 3002] },
  apache2: { processes: ['/usr/sbin/apache2'], ports: [80] },
  conserver: { processes: ['/usr/sbin/conserver'], ports: [782] },
};
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const files = {
  '/etc/hosts': '127.0.0.1 localhost\n',
  '/opt/xcat/lib/perl/xCAT_schema/samples/Sample.pm': '',
  '/etc/conserver.cf': 'console node1 {\n}\n',
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/etc/xcat/site.sqlite': '',
  '/shared/etc/xcat/policy.sqlite': '',
  '/shared/etc/xcat/nodelist.sqlite': '',
};
const tables: Readonly<Record<string, string>> = {
  site: '#key,value,comments,disable\n"master","10.0.0.1",,\n"xcatdport","3001",,\n"xcatiport","3002",,\n"domain","cluster",,\n',
  nodelist: '#node,groups\n"node1","all"\n',
};
const nodeLine = '10.0.0.11 node1 node1.cluster \n';
const programs = {
  lsxcatd: () => 'dbengine=SQLite\n',
  tabdump: ([table = '']: readonly string[]) => tables[table] ?? '',
  makehosts: () => {
    appendFileSync('/etc/hosts', nodeLine);
    return '';
  },
  makeconservercf: () => '',
  sync: () => '',
  mkdir: () => '',
  cp: () => '',
};
const success = { code: 0, reason: '' };

const data = { directory: '/shared', links: '/etc/xcat' };
const [web, trigger] = ['apache2.service', 'xcatha-carry.path'];

/** A node that has the data. */
async function node(t: Test): Promise<Machine> {
  const mn1 = machine(t, { files, units, programs });
  t.strictSame(await mn1.run(sharedData, 'start', data), success);
  mn1.changes();
  return mn1;
}

/** The systemctl and xCAT commands in order. Those for the web server are listed separately, since they run in parallel. */
function commandsRun(mn1: Machine): { chain: string[]; web: string[] } {
  const commands = mn1.changes().filter((change) => /^(systemctl|make)/.test(change));
  // watched-files.test.ts covers the units of the other files.
  const all = commands.map((command) => command.replace(/ xcatha-carry@\S+/g, ''));
  return { chain: all.filter((change) => !change.includes(web)), web: all.filter((change) => change.includes(web)) };
}

function outsideRecords(all: Readonly<Record<string, string>>): Record<string, string> {
  const isRecord = (path: string) => path.startsWith('/shared/.xcatha/') || path === '/var/lib/xcatha/generation';
  return Object.fromEntries(Object.entries(all).filter(([path]) => !isRecord(path)));
}

test('start runs makehosts, then xcatd, then the dependent services, and generates each configuration only once', async (t) => {
  const mn1 = await node(t);
  t.strictSame(await mn1.run(agent, 'monitor'), { code: 7, reason: '' });

  t.strictSame(await mn1.run(agent, 'start'), success);
  const made = [`systemctl start ${trigger}`, 'makeconservercf', 'systemctl start conserver.service'];
  t.strictSame(commandsRun(mn1), {
    chain: ['systemctl daemon-reload', 'makehosts', 'systemctl start xcatd.service', ...made],
    web: [`systemctl start ${web}`],
  });
  t.strictSame(mn1.systemd.running(), Object.keys(units));
  t.match(mn1.files()['/etc/hosts'], nodeLine);

  t.strictSame(await mn1.run(agent, 'start'), success);
  const again = ['systemctl start xcatd.service', `systemctl start ${trigger}`];
  t.strictSame(commandsRun(mn1), { chain: again, web: [] }, 'both run already');
  for (const depth of [0, 10] as const) t.strictSame(await mn1.run(agent, 'monitor', {}, depth), success);
  t.strictSame(mn1.changes(), ['systemctl start --no-block xcatha-carry.service']);

  t.strictSame(await mn1.run(agent, 'stop'), success);
  t.strictSame(commandsRun(mn1), {
    chain: [
      `systemctl stop ${trigger} xcatha-carry.service`,
      ...['systemctl stop conserver.service', 'systemctl stop xcatd.service'],
    ],
    web: [`systemctl stop ${web}`],
  });
  t.strictSame([mn1.systemd.running(), mn1.files()['/etc/hosts']], [[], files['/etc/hosts']]);

  t.strictSame(await mn1.run(agent, 'start'), success);
  const next = ['xcatd.service', 'conserver.service', trigger].map((unit) => `systemctl start ${unit}`);
  t.strictSame(commandsRun(mn1).chain, next, 'the next start generates nothing');
  t.match(mn1.files()['/etc/hosts'], nodeLine.trim(), 'the names come from the shared directory');
  t.strictSame([await mn1.run(agent, 'stop'), await mn1.run(sharedData, 'stop', data)], [success, success]);
  t.strictSame(outsideRecords(mn1.files()), outsideRecords(files), "this node's own files are as they were");
});

test('the run state keeps its keys, so that another release can stop the resource', async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  const file = '/run/resource-agents/xcatha/services.json';
  const stored = JSON.parse(readFileSync(file, 'utf8'));
  t.strictSame([stored.knowledge, stored.unmade, stored.lacking, stored.settled], [[], [], [], true]);
  const knowledge = [{ path: '/etc/bind', source: '/shared/etc/bind' }];
  writeFileSync(file, JSON.stringify({ ...stored, knowledge, unmade: ['conserver'], lacking: ['a key'] }));
  t.hasStrict(startedState.recall('xcat-services'), {
    attachedDirectories: knowledge,
    pendingConfig: ['conserver'],
    restoreWarnings: ['a key'],
    hostsRestored: true,
  });
});

test('start fails after all retries if xcatd does not start, and stop ends the other services', async (t) => {
  const mn1 = await node(t);
  const start = 'systemctl start xcatd.service';
  mn1.refuse(start);
  t.match(await mn1.run(agent, 'start', { retries: '3' }), { code: 1, reason: /^\[unit-start\] unit xcatd/ });
  t.equal(commandsRun(mn1).chain.filter((change) => change === start).length, 3);
  t.strictSame(mn1.systemd.running(), ['apache2']);
  t.strictSame([await mn1.run(agent, 'stop'), mn1.systemd.running()], [success, []]);
});

test("the deep monitor applies this release's settings to a running web server", async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  const file = '/run/systemd/system/apache2.service.d/50-xcatha.conf';
  const current = readFileSync(file, 'utf8');
  t.match(current, 'ExecStop=\nKillSignal=SIGTERM\n');
  writeFileSync(file, current.replace('ExecStop=\nKillSignal=SIGTERM\n', ''));
  t.strictSame(await mn1.run(agent, 'monitor', {}, 10), success);
  t.equal(readFileSync(file, 'utf8'), current);
});

test('a unit that an xCAT command has enabled is disabled by the deep monitor, or by a stop that comes first', async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  for (const action of ['monitor', 'stop'] as const) {
    mn1.systemd.systemctl(['enable', 'conserver'], '');
    t.strictSame(await mn1.run(agent, action, {}, 10), success);
    t.match(mn1.systemd.systemctl(['is-enabled', 'conserver'], ''), { stdout: 'disabled' }, action);
  }
});

test('check reports an enabled unit only if nothing would disable it after a crash', async (t) => {
  const good = await goodFacts();
  const mn1 = await node(t);
  const state = async (enabled: boolean) => {
    const units = { known: await unitFacts('sqlite', Deadline.in(60_000)) };
    const clusterUnits = { known: [{ unit: 'pacemaker', enabled, running: true }] };
    return checked({ ...good, units, clusterUnits }).find(({ id }) => id === 'services-at-boot')?.state;
  };
  await mn1.run(agent, 'start', { except: 'http' });
  mn1.systemd.systemctl(['enable', 'conserver'], '');
  t.equal(await state(true), 'ok');
  t.equal(await state(false), 'problem', 'Pacemaker does not start at boot');
  mn1.systemd.systemctl(['enable', 'apache2'], '');
  t.equal(await state(true), 'problem', 'no resource runs this unit');
});

test('a dead service fails the monitor if it is critical, and degrades it otherwise', async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  mn1.systemd.end('apache2');
  t.match(await mn1.run(agent, 'monitor'), { code: 190, reason: /^\[service-degraded\] http: unit apache2/ });
  t.match(await mn1.run(agent, 'monitor', { critical: 'http' }), { code: 1, reason: /^\[service-down\] http/ });
  mn1.systemd.end('xcatd');
  t.match(await mn1.run(agent, 'monitor'), { code: 1, reason: /^\[service-down\].*xcatd/ });
});

test('the exit reason for a dead critical service quotes its journal', async (t) => {
  const entry = { MESSAGE: 'AH00526: Syntax error on line 3', PRIORITY: '3', _PID: '77' };
  const mn1 = machine(t, { files, units, programs: { ...programs, journalctl: () => JSON.stringify(entry) } });
  await mn1.run(sharedData, 'start', data);
  await mn1.run(agent, 'start');
  mn1.systemd.end('apache2');
  t.strictSame(await mn1.run(agent, 'monitor', { critical: 'http' }), {
    code: 1,
    reason: '[service-down] http: unit apache2 has no process: AH00526: Syntax error on line 3',
  });
});

test('start replaces outdated node addresses in /etc/hosts, and stop restores the file', async (t) => {
  const former = `127.0.0.1 localhost\n${nodeLine}10.0.0.12 gone gone.cluster \n10.0.0.9 printer\n`;
  const saved = JSON.stringify(['10.0.0.21 node1 node1.cluster ']);
  const here = { ...files, '/etc/hosts': former, '/shared/.xcatha/luggage/hosts.json': saved };
  const mn1 = machine(t, { files: here, units, programs });
  await mn1.run(sharedData, 'start', data);
  t.strictSame(await mn1.run(agent, 'start'), success);
  const entries = readFileSync('/etc/hosts', 'utf8').match(/^[0-9].*$/gm);
  t.strictSame(entries, ['10.0.0.21 node1 node1.cluster ', '127.0.0.1 localhost', '10.0.0.9 printer']);
  t.strictSame(await mn1.run(agent, 'stop'), success);
  t.equal(readFileSync('/etc/hosts', 'utf8'), former);
});

test('starting, monitoring and stopping the whole group leaves the node unchanged', async (t) => {
  const mn1 = machine(t, { files, units, programs });
  const address = { ip: '10.0.0.100', hostname: 'mn' };
  const start = async () => [
    await mn1.run(vip, 'start', address),
    await mn1.run(sharedData, 'start', data),
    await mn1.run(database, 'start'),
    await mn1.run(agent, 'start'),
  ];
  const monitor = async () => [
    await mn1.run(vip, 'monitor', address, 10),
    await mn1.run(sharedData, 'monitor', data, 10),
    await mn1.run(database, 'monitor', {}, 10),
    await mn1.run(agent, 'monitor', {}, 10),
  ];
  const stop = async () => [
    await mn1.run(agent, 'stop'),
    await mn1.run(database, 'stop'),
    await mn1.run(sharedData, 'stop', data),
    await mn1.run(vip, 'stop', address),
  ];
  for (const term of ['first', 'second']) {
    for (const step of [start, monitor, stop]) t.strictSame(await step(), [success, success, success, success], term);
    t.strictSame(outsideRecords(mn1.files()), outsideRecords(files), term);
    t.strictSame(mn1.systemd.running(), []);
  }
});

const savedHosts = (mn1: Machine) => mn1.files()['/shared/.xcatha/luggage/hosts.json'];
const laterLine = '10.0.0.12 node2 node2.cluster ';

test('the flush hook is installed before xcatd starts, and removed by the stop', async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  const order = mn1.changes().filter((change) => change.includes(flushHookFile) || change.endsWith('xcatd.service'));
  t.match(order, [flushHookFile, 'systemctl start xcatd.service']);
  t.match(mn1.files()[flushHookFile], "('/usr/lib/xcatha/xcatha', 'internal', 'flush', '--once')");
  await mn1.run(agent, 'stop');
  t.notOk(flushHookFile in mn1.files());
});

test("a command's result is saved before the command returns, or it fails", async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  const said: string[] = [];
  const save = () => flushAfterCommand((line) => said.push(line));
  appendFileSync('/etc/hosts', `${laterLine}\n`);
  mn1.changes();
  t.equal(await save(), 0);
  t.match(savedHosts(mn1), laterLine);
  t.notMatch(mn1.changes().join('\n'), '--file-system', 'NFS has the files once they are closed');

  writeFileSync(
    '/proc/self/mountinfo',
    '1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 147:0 / /shared rw - xfs /dev/drbd0 rw\n',
  );
  mn1.refuse('sync --file-system -- /shared');
  t.strictSame([await save(), said], [1, ['refused']]);
});

test("an /etc/hosts that makehosts has just emptied overwrites neither the saved entries nor the host's own", async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  writeFileSync('/etc/hosts', '');
  t.equal(await flushAfterCommand(t.fail), 0);
  t.strictSame(await mn1.run(agent, 'stop'), success);
  t.match(savedHosts(mn1), nodeLine.trim());
  t.equal(mn1.files()['/etc/hosts'], files['/etc/hosts']);
});

test("a stop that is repeated after a kill does not save the node's own names", async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  // The stop ends just before its last step.
  const restore = t.capture(startedState, 'forget').restore;
  await mn1.run(agent, 'stop');
  restore();
  t.equal(mn1.files()['/etc/hosts'], files['/etc/hosts']);
  t.strictSame(await mn1.run(agent, 'stop'), success);
  t.match(savedHosts(mn1), nodeLine.trim());
});

test('stop retries once if the path unit does not stop', async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  const stop = `systemctl stop ${trigger} xcatha-carry@*.path xcatha-carry.service`;
  mn1.refuse(stop);
  t.strictSame(await mn1.run(agent, 'stop'), success);
  t.equal(mn1.changes().filter((change) => change === stop).length, 2);
});

test("failed starts do not regenerate the console server's configuration", async (t) => {
  const mn1 = await node(t);
  for (const action of ['start', 'stop'] as const) await mn1.run(agent, action);
  mn1.changes();
  const start = 'systemctl start conserver.service';
  mn1.refuse(start);
  await mn1.run(agent, 'start');
  const attempts = mn1.changes().filter((change) => [start, 'makeconservercf'].includes(change));
  t.strictSame(attempts, Array(5).fill(start));
});

test('the result of a makehosts that finishes while xcatd is stopping is saved', async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  const stopping = mn1.run(agent, 'stop');
  while (startedState.resources().length > 0) await new Promise(setImmediate);
  appendFileSync('/etc/hosts', `${laterLine}\n`);
  t.strictSame(await stopping, success);
  t.match(savedHosts(mn1), laterLine);
});

test("a node that has lost the data to another one does not overwrite that node's saved state", async (t) => {
  const mn1 = await node(t);
  await mn1.run(agent, 'start');
  writeFileSync('/shared/.xcatha/owner.json', JSON.stringify({ node: 'mn2', boot: 'other', state: 'held' }));
  appendFileSync('/etc/hosts', `${laterLine}\n`);
  mn1.changes();
  const said: string[] = [];
  t.strictSame(
    [await flushAfterCommand((line) => said.push(line)), said],
    [1, ['this node no longer owns the shared data']],
  );
  t.strictSame(await mn1.run(agent, 'stop'), success);
  t.notMatch(mn1.changes().join('\n'), '/shared/');
  t.strictSame(mn1.systemd.running(), []);
});

test('a configuration that cannot be backed up is not regenerated, and its service runs on it', async (t) => {
  const cp = () => ({ code: 1, stderr: 'cp: No space left on device' });
  const mn1 = machine(t, { files, units, programs: { ...programs, cp } });
  await mn1.run(sharedData, 'start', data);
  t.strictSame(await mn1.run(agent, 'start'), success);
  t.notOk(mn1.changes().includes('makeconservercf'));
  t.strictSame(mn1.systemd.running(), Object.keys(units));
  t.match(await mn1.run(agent, 'monitor'), { code: 190, reason: /could not be backed up.*No space left/ });
});
