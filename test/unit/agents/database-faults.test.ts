import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent as db } from '../../../agents/xcat-db';
import { agent as services } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { xcatAccountAccess } from '../../../lib/commands/setup/steps/database';
import { unitProcesses } from '../../../lib/host/programs/unit-processes';
import { queryDatabase } from '../../../lib/inspection/facts/database';
import { Deadline } from '../../../lib/ocf/deadline';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { vipState } from '../../../lib/resources/vip/state';
import { type Machine, machine, type Program } from './machine';

// Faults in xCAT's files and tables, and a server that does not start, on a node that has the shared data.

const cfgloc = '/shared/etc/xcat/cfgloc';
const good = 'mysql:dbname=xcatdb;host=10.0.0.100|xcatadmin|secret\n';
const failedStarts = '/shared/.xcatha/luggage/failed-database.json';
const paths = ['/etc/xcat', '/var/lib/mysql'];
const parameters = { database: 'mariadb' };
const pacemakerPid = 4_900_000;
const success = { code: 0, reason: '' };
const error = (text: string) => ({ code: 1, stderr: `ERROR ${text}\n` });
const denied = error("1045 (28000): Access denied for user 'xcatadmin'@'mn1'");

/** A node with both resources started. `world` is what a test may change. */
async function node(t: Test, simulatedTime = false) {
  const world = {
    processes: ['/usr/sbin/mariadbd'],
    ports: [3306],
    hasPacemaker: true,
    crmMon: { code: 102 } as ReturnType<Program>,
    answer: '1\n' as ReturnType<Program>,
    lsxcatd: 'dbengine=mysql\ndbhost=10.0.0.100\n' as ReturnType<Program>,
  };
  const client: Program = (args) => {
    if (args.includes('--protocol=socket')) return '';
    const [host, port] = ['-h', '-P'].map((flag) => args[args.indexOf(flag) + 1]);
    const listens = mn1.systemd.running().includes('mariadb') && world.ports.includes(Number(port));
    if (!listens || host !== '10.0.0.100') return error("2002 (HY000): Can't connect to server (115)");
    const login = readFileSync(args[0].replace('--defaults-file=', ''), 'utf8');
    return login.includes('"secret"') ? world.answer : denied;
  };
  const manifest = { layout: 1, set: 'our-set', database: 'mariadb', xcatVersion: '2.17', paths };
  const mn1: Machine = machine(t, {
    files: {
      [cfgloc]: good,
      '/shared/var/lib/mysql/mysql/user.frm': '',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/etc/hosts': '',
      '/usr/bin/mariadb': '',
      '/usr/sbin/mariadbd': '',
    },
    units: {
      mariadb: { processes: world.processes, ports: world.ports },
      xcatd: { processes: xcatdPsTitles, ports: [3001, 3002] },
    },
    simulatedTime,
    programs: {
      mariadbd: () => 'mariadbd  Ver 10.11.6-MariaDB',
      mariadb: client,
      makehosts: () => '',
      crm_mon: () => world.crmMon,
      lsxcatd: () => world.lsxcatd,
      tabdump: () => '#key,value\nmaster,10.0.0.100\nxcatdport,3001\nxcatiport,3002\n',
    },
  });
  vipState.remember('xcat-vip', { address: { ip: '10.0.0.100', nic: 'eth0', prefix: 24 }, hostname: undefined });
  const runner =
    (agent) =>
    async (action: 'start' | 'stop' | 'monitor', depth: 0 | 10 = 0) => {
      // A monitor that sees Pacemaker would ask it whether the resource is managed.
      if (action === 'start' && world.hasPacemaker) mn1.systemd.begin('/usr/sbin/pacemakerd', pacemakerPid);
      const outcome = await mn1.run(agent, action, parameters, depth);
      mn1.systemd.kill(pacemakerPid);
      return outcome;
    };
  const [runDb, runServices] = [db, services].map(runner);
  const restart = (run = runDb) => run('stop').then(() => run('start'));
  t.strictSame(await mn1.run(sharedData, 'start', { ...parameters, directory: '/shared', links: `${paths}` }), success);
  for (const run of [runDb, runServices]) t.strictSame(await run('start'), success);
  writeFileSync('/proc/uptime', '3000.00 900.00\n');
  return { mn1, world, runDb, runServices, restart };
}

const write = (text: string) => () => writeFileSync(cfgloc, text);

/** `startsToFail`: a fault that may concern one host only fails the first start. */
for (const [fault, make, reason, startsToFail] of [
  ['is missing', () => rmSync(cfgloc), /^\[bad-cfgloc\] \S+ is missing; a backup has it in xcat\.tar$/, 0],
  ['is empty', write(''), /^\[bad-cfgloc\] \S+ is empty/, 0],
  ['has only the password', write('secret\n'), /^\[bad-cfgloc\] \S+ does not begin with mysql/, 0],
  ['has Windows line endings', write(good.replace('\n', '\r\n')), /^\[bad-cfgloc\]/, 0],
  ['has a word for its port', write(good.replace('|', ';port=x|')), /^\[bad-cfgloc\] .*no number/, 0],
  ['names another engine', write(good.replace('mysql', 'Pg')), /^\[database-mismatch\]/, 0],
  ['names another host', write(good.replace('.100', '.7')), /^\[bad-cfgloc\] .*answers at 10\.0\.0\.100$/, 1],
  ['names another port', write(good.replace('|', ';port=3307|')), /^\[bad-cfgloc\] .*3307.*3306$/, 1],
  ['lacks its bars', write(good.replaceAll('|', ' ')), /^\[bad-cfgloc\] .*wrong separator/, 0],
  ['has commas for its bars', write(good.replaceAll('|', ',')), /^\[bad-cfgloc\] .*wrong separator/, 0],
  ['lacks its password', write(good.replace('|secret', '')), /^\[bad-cfgloc\] .*lacks a field/, 0],
  ['has another password', write(good.replace('secret', 'other')), /^\[db-access\]/, 1],
] as const) {
  test(`if cfgloc ${fault}, the server runs, and xcatd starts only after the repair`, async (t) => {
    const { mn1, runDb, runServices, restart } = await node(t);
    make();
    t.match(await runDb('monitor', 10), { code: 190, reason });
    t.strictSame(await runServices('monitor', 10), success, 'the running xcatd has read the file before');

    await runServices('stop');
    if (startsToFail) t.match(await restart(), { code: 1, reason: /^\[db-(silent|access)\]/ });
    t.strictSame(await restart(), success);
    t.strictSame(await runServices('start'), success);
    for (const depth of [0, 10] as const)
      t.match(await runServices('monitor', depth), { code: 190, reason: /^\[xcatd-waits\] xcatd cannot use/ });
    t.strictSame(mn1.systemd.running(), ['mariadb']);
    t.notMatch(mn1.log(), /\bsecret\b/);

    writeFileSync(cfgloc, good);
    for (const run of [runDb, runServices]) t.strictSame(await run('monitor', 10), success);
    t.strictSame(mn1.systemd.running(), ['mariadb', 'xcatd']);
  });
}

for (const text of ["1146 (42S02): Table 'xcatdb.site' doesn't exist", "1054 (42S22): Unknown column 'key'"]) {
  test(`after the error ${text}, the server runs and xcatd is not restarted`, async (t) => {
    const { world, runDb, runServices, restart } = await node(t);
    world.answer = error(text);
    world.lsxcatd = { code: 1, stderr: 'Error: Permission denied for request' };
    t.match(await runDb('monitor', 10), { code: 190, reason: /^\[db-tables\]/ });
    t.match(await runServices('monitor', 10), { code: 190, reason: /^\[xcatd-waits\]/ });
    t.strictSame(await restart(), success);
  });
}

test('check says that cfgloc is missing, and sends no query', async (t) => {
  await node(t);
  rmSync(cfgloc);
  t.match(await queryDatabase('mariadb', undefined, Deadline.in(60_000)), { id: 'bad-cfgloc', problem: /is missing/ });
});

test('an xcatd that was restarted without cfgloc fails, and is not started again', async (t) => {
  const { mn1, world, runServices, restart } = await node(t);
  rmSync(cfgloc);
  world.lsxcatd = 'dbengine=SQLite\n';
  t.match(await runServices('monitor', 10), { code: 1, reason: /^\[wrong-data\]/ });
  t.strictSame(await restart(runServices), success);
  t.strictSame(mn1.systemd.running(), ['mariadb']);
});

test('an xcatd that denies the monitor is excused by a missing cfgloc, unless it has the old SQLite tables open', async (t) => {
  const { world, runServices } = await node(t);
  rmSync(cfgloc);
  world.lsxcatd = { code: 1, stderr: 'Error: Permission denied for request\n' };
  t.match(await runServices('monitor', 10), { code: 190, reason: /^\[xcatd-waits\]/ });
  mkdirSync(`/proc/${unitProcesses('xcatd')[0]}/fd`, { recursive: true });
  symlinkSync('/etc/xcat/site.sqlite', `/proc/${unitProcesses('xcatd')[0]}/fd/9`);
  t.match(await runServices('monitor', 10), { code: 1 });
});

test('without cfgloc, no account is given access, because it would get no password', async (t) => {
  await node(t);
  t.match(xcatAccountAccess('10.0.0.100'), { password: 'secret' });
  writeFileSync(cfgloc, good.replace('|secret', ',secret'));
  t.throws(() => xcatAccountAccess('10.0.0.100'), /names no account/);
  rmSync(cfgloc);
  t.throws(() => xcatAccountAccess('10.0.0.100'), /names no account/);
});

test('if the user and the password are swapped, the rejected name is not quoted', async (t) => {
  const { mn1, world, runDb } = await node(t);
  writeFileSync(cfgloc, good.replace('xcatadmin|secret', 'secret|xcatadmin'));
  world.answer = error("1045 (28000): Access denied for user 'secret'@'mn1'");
  t.match(await runDb('monitor', 10), { code: 190, reason: /^\[db-access\] .*user '\*{3}'/ });
  t.notMatch(mn1.log(), /\bsecret\b/);
});

test('a wrong cfgloc excuses no fault of the server', async (t) => {
  const { mn1, world, runDb } = await node(t);
  writeFileSync(cfgloc, good.replace('10.0.0.100', 'xcatmn'));
  world.answer = error('1030 (HY000): Got error 5 "Input/output error" from storage engine InnoDB');
  t.match(await runDb('monitor', 10), { code: 1, reason: /^\[db-silent\].*Input\/output/ });
  rmSync(cfgloc);
  mn1.systemd.end('mariadb');
  t.match(await runDb('monitor', 10), { code: 1, reason: /^\[db-down\]/ });
});

test('a server that has changed its port fails the monitor and the start', async (t) => {
  const { mn1, world, runDb, restart } = await node(t);
  mn1.systemd.end('mariadb');
  world.ports[0] = 3307;
  mn1.systemd.systemctl(['start', 'mariadb'], '');
  t.match(await runDb('monitor', 10), { code: 1, reason: /^\[db-silent\]/ });
  t.match(await restart(), { code: 1, reason: /^\[db-silent\]/ });
});

test('without Pacemaker, a start without cfgloc fails and starts nothing', async (t) => {
  const { mn1, world, runDb, runServices } = await node(t);
  world.hasPacemaker = false;
  for (const run of [runServices, runDb]) await run('stop');
  rmSync(cfgloc);
  t.match(await runDb('start'), { code: 1, reason: /^\[bad-cfgloc\]/ });
  t.strictSame(mn1.systemd.running(), []);
});

test('a server that does not start fails over once, and again only after it has run', async (t) => {
  const { world, restart } = await node(t);
  const down = { code: 1, reason: /^\[db-down\]/ };
  const processes = world.processes.splice(0);
  for (const turn of ['first', 'second']) t.match(await restart(), down, `${turn} failure on one node`);
  writeFileSync(failedStarts, '["mn2"]');
  for (const turn of ['first', 'second'])
    t.match(await restart(), { code: 1, reason: /^\[fails-everywhere\] database failed on mn2 and mn1: Maria/ }, turn);

  world.processes.push(...processes);
  t.strictSame(await restart(), success);
  t.notOk(existsSync(failedStarts));
  world.processes.length = 0;
  t.match(await restart(), down);
});

test('a server that is too old on this node is no failure everywhere', async (t) => {
  const { restart } = await node(t);
  writeFileSync(failedStarts, '["mn2"]');
  writeFileSync('/shared/var/lib/mysql/mariadb_upgrade_info', '11.8.2-MariaDB');
  t.match(await restart(), { code: 5, reason: /^\[db-version\]/ });
});

/** From now on, the agents' parent is Pacemaker's executor. */
function runByPacemaker(): void {
  mkdirSync(`/proc/${process.ppid}`, { recursive: true });
  writeFileSync(`/proc/${process.ppid}/comm`, 'pacemaker-execd\n');
}

const lacks = (id: string) => ({ code: 1, reason: new RegExp(`^\\[predecessor-missing\\] \\S+ needs ${id},`) });
const addressOn = (name: string) => `<resources><resource id="xcat-vip"><node name="${name}"/></resource></resources>`;

test('a start fails at once if the address is on the other node, but not if a probe has found it here', async (t) => {
  const { mn1, world, runDb, runServices } = await node(t);
  runByPacemaker();
  for (const run of [runServices, runDb]) await run('stop');
  vipState.forget('xcat-vip');
  world.crmMon = addressOn('mn2');
  for (const run of [runDb, runServices]) t.match(await run('start'), lacks('xcat-vip'));
  t.strictSame(mn1.systemd.running(), []);
  for (const answer of [addressOn('mn1'), { code: 102 }]) {
    world.crmMon = answer;
    for (const run of [runDb, runServices]) t.strictSame(await run('start'), success);
  }
});

test('xcatd is not started without its database server, but the network services are', async (t) => {
  const { mn1, runDb, runServices } = await node(t);
  runByPacemaker();
  for (const run of [runServices, runDb]) await run('stop');
  t.match(await runServices('start'), lacks('xcat-db'));
  t.strictSame(mn1.systemd.running(), []);
  const network = { ...parameters, except: 'xcatd,consoles' };
  t.strictSame(await mn1.run(services, 'start', network, 0, 'xcat-network'), success);
});

test('a start of xcatd ends when its database server goes away', async (t) => {
  const { mn1, world, runServices } = await node(t, true);
  runByPacemaker();
  await runServices('stop');
  world.lsxcatd = null;
  setTimeout(() => mn1.systemd.end('mariadb'), 12_000);
  t.match(await runServices('start'), lacks('xcat-db'));
});
