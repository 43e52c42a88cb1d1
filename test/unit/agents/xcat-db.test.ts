import { symlinkSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-db';
import { hasEnded } from '../../../lib/host/programs/processes';
import { unitProcesses } from '../../../lib/host/programs/unit-processes';
import { recordAttachedDataSet } from '../../../lib/xcat/attached-data';
import { type Machine, machine } from './machine';
import { moveToContainer, surviveSignals } from './processes';

const files = {
  '/etc/xcat/cfgloc': 'mysql:dbname=xcatdb;host=10.0.0.100|xcatadmin|secret',
  '/var/lib/mysql/mysql/user.frm': '',
  '/usr/bin/mariadb': '',
  '/usr/sbin/mariadbd': '',
};
const parameters = { database: 'mariadb' };
const success = { code: 0, reason: '' };

const [stopped, started] = ['systemctl stop mariadb.service', 'systemctl start mariadb.service'];
/** Database servers that the site runs itself. */
const siteUnits = ['postgresql', 'other'];
const reloaded = 'systemctl daemon-reload';

/** A node whose server has these processes after its start, and answers while it runs. */
function node(t: Test, processes = ['/usr/sbin/mariadbd']): Machine {
  const mn1 = machine(t, {
    files,
    units: {
      mariadb: { processes, ports: [3306] },
      postgresql: { processes: ['/usr/bin/postgres'] },
      other: { processes: ['/opt/bin/mariadbd'] },
    },
    programs: {
      mariadbd: () => 'mariadbd  Ver 10.11.6-MariaDB',
      mariadb: () =>
        mn1.systemd.running().includes('mariadb') ? '1\n' : { code: 1, stderr: 'ERROR 2002 (HY000): no connection\n' },
    },
  });
  return mn1;
}

test('start puts the database unit under cluster control, and stop returns it to systemd', async (t) => {
  const mn1 = node(t);
  t.strictSame(await mn1.run(agent, 'monitor', parameters), { code: 7, reason: '' });

  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.strictSame(mn1.changes(), [reloaded, stopped, started]);
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  for (const depth of [0, 10] as const) t.strictSame(await mn1.run(agent, 'monitor', parameters, depth), success);
  t.strictSame(mn1.changes(), [], 'a responding server is not restarted');

  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.strictSame([mn1.changes(), mn1.systemd.running(), mn1.files()], [[stopped, reloaded], [], files]);
  t.notMatch(mn1.log(), 'secret');
});

test('start fails if the server exits at once, and stop cleans up', async (t) => {
  const mn1 = node(t, []);
  t.match(await mn1.run(agent, 'start', parameters), { code: 1, reason: /^\[db-down\].*exited after it started/ });
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 1, reason: /^\[db-down\]/ });
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.strictSame(mn1.files(), files);
});

const wrongParameters = [
  {},
  { database: 'mariadbb' },
  { database: 'sqlite' },
  { database: 'postgresql' },
  { ...parameters, unit: 'other' },
];

for (const wrong of wrongParameters) {
  test(`stop with ${JSON.stringify(wrong)} ends the server that was started, and no other`, async (t) => {
    const mn1 = node(t);
    for (const unit of siteUnits) mn1.systemd.systemctl(['start', unit], '');
    t.strictSame(await mn1.run(agent, 'start', parameters), success);
    t.strictSame(mn1.systemd.running(), ['mariadb', ...siteUnits]);
    t.strictSame(await mn1.run(agent, 'stop', wrong), success);
    t.strictSame(mn1.systemd.running(), siteUnits);
    t.strictSame(await mn1.run(agent, 'monitor', parameters), { code: 7, reason: '' });
  });
}

test("stop leaves the site's own server running if the resource did not start it", async (t) => {
  const mn1 = node(t);
  mn1.systemd.systemctl(['start', 'mariadb'], '');
  for (const given of [parameters, ...wrongParameters]) t.strictSame(await mn1.run(agent, 'stop', given), success);
  t.strictSame([mn1.changes(), mn1.systemd.running()], [[], ['mariadb']]);
});

test('monitor watches the server that was started, whatever the parameter says now', async (t) => {
  const mn1 = node(t);
  await mn1.run(agent, 'start', parameters);
  t.strictSame(await mn1.run(agent, 'monitor', { database: 'sqlite' }), success);
  mn1.systemd.end('mariadb');
  t.match(await mn1.run(agent, 'monitor', { database: 'sqlite' }), { code: 1, reason: /^\[db-down\] MariaDB/ });
});

test('a start for another engine stops the server of the earlier start', async (t) => {
  const mn1 = node(t);
  await mn1.run(agent, 'start', parameters);
  writeFileSync('/etc/xcat/cfgloc', '');
  for (const table of ['site', 'policy', 'nodelist']) writeFileSync(`/etc/xcat/${table}.sqlite`, '');
  t.strictSame(await mn1.run(agent, 'start', { database: 'sqlite' }), success);
  t.strictSame(mn1.systemd.running(), []);
});

test('start fails and changes nothing if xCAT is configured for another engine', async (t) => {
  const mn1 = node(t);
  t.match(await mn1.run(agent, 'start'), { code: 1, reason: /^\[database-mismatch\].*mysql.*sqlite/ });
  t.strictSame(mn1.changes(), []);
});

test("if systemd refuses the start and the journal is empty, the reason quotes systemctl's error", async (t) => {
  const mn1 = node(t);
  mn1.refuse(started);
  t.match(await mn1.run(agent, 'start', parameters), { code: 1, reason: /^\[db-down\].*: refused$/ });
});

/** Adds a process that belongs to no unit. */
function startByHand(mn1: Machine, pid: number, command: string, directory: string): number {
  symlinkSync(directory, `/proc/${mn1.systemd.begin(command, pid)}/cwd`);
  return pid;
}

/** Lets the main process of a unit work in a directory. */
function workIn(unit: string, directory: string): void {
  symlinkSync(directory, `/proc/${unitProcesses(unit)[0]}/cwd`);
}

const attachments = [{ path: '/var/lib/mysql', source: '/shared/var/lib/mysql' }];

test('stop kills a server that uses the data outside its unit, and no other process', async (t) => {
  const mn1 = node(t);
  await mn1.run(agent, 'start', parameters);
  const stray = startByHand(mn1, 5_000_100, '/usr/sbin/mariadbd', '/var/lib/mysql');
  const onOtherData = startByHand(mn1, 5_000_101, '/usr/sbin/mariadbd', '/var/lib/mysql-test');
  const backup = startByHand(mn1, 5_000_102, 'tar -cf /root/mariadbd .', '/var/lib/mysql');
  const inContainer = moveToContainer(startByHand(mn1, 5_000_103, '/usr/sbin/mariadbd', '/var/lib/mysql'));
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.strictSame([stray, onOtherData, backup, inContainer].filter(hasEnded), [stray]);
});

test('stop fails while a server outside its unit survives SIGKILL', async (t) => {
  const mn1 = node(t);
  await mn1.run(agent, 'start', parameters);
  const stray = startByHand(mn1, 5_000_100, '/usr/sbin/mariadbd', '/var/lib/mysql');
  surviveSignals();
  t.match(await mn1.run(agent, 'stop', parameters), { code: 1, reason: new RegExp(`^\\[db-stays\\].*${stray}`) });
  mn1.systemd.kill(stray);
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
});

test('without a record of a start, stop ends only a server that works on the shared data', async (t) => {
  const mn1 = node(t);
  recordAttachedDataSet('data', { directory: '/shared', attachments });
  for (const unit of ['mariadb', 'postgresql']) mn1.systemd.systemctl(['start', unit], '');
  workIn('mariadb', '/shared/var/lib/mysql');
  workIn('postgresql', '/var/lib/pgsql/data');
  t.strictSame(await mn1.run(agent, 'stop'), success);
  t.strictSame(mn1.systemd.running(), ['postgresql']);
});

test('stop leaves the server of another resource running, although it works on the shared data', async (t) => {
  const mn1 = node(t);
  await mn1.run(agent, 'start', parameters, 0, 'first');
  recordAttachedDataSet('data', { directory: '/shared', attachments });
  workIn('mariadb', '/shared/var/lib/mysql');
  t.strictSame(await mn1.run(agent, 'stop', parameters, 0, 'second'), success);
  t.strictSame(mn1.systemd.running(), ['mariadb']);
});
