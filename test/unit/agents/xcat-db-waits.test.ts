import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-db';
import { startUnit } from '../../../lib/host/programs/units';
import { queryDatabase } from '../../../lib/inspection/facts/database';
import { Deadline } from '../../../lib/ocf/deadline';
import { noLog } from '../../../lib/ocf/log';
import { databaseFor } from '../../../lib/resources/database/engines';
import { machine, type Program } from './machine';

const parameters = { database: 'mariadb' };
const success = { code: 0, reason: '' };
const error = (text: string) => ({ code: 1, stderr: `ERROR ${text}\n` });
const noAnswer = error("2013 (HY000): Lost connection to server at 'handshake', system error: 110");
const cancelled = error('1969 (70100) at line 1: Query execution was interrupted (max_statement_time exceeded)');
const optionFile = '/etc/mysql/conf.d/site.cnf';
const load = { '/proc/loadavg': '31.20 1.00 1.00 1/1 1\n', '/proc/stat': 'procs_blocked 14\n' };
const context = () => ({ deadline: Deadline.in(60_000), log: noLog, statementTimeoutMs: 2000 });

/** A node whose server has been started. The test says what the server answers from then on. */
async function node(t: Test, found = `${optionFile}:2:max_conections=5\n`) {
  const server = {
    answer: (() => '1\n') as Program,
    holders: '',
    plugins: '' as ReturnType<Program>,
    complaint: '',
    options: '--log_error=/var/log/mysql/error.log\n',
    logFile: '/var/log/mysql/error.log',
    log: '',
    processes: ['/usr/sbin/mariadbd'],
  };
  const asRoot: Program = (args) => (args.join().includes('plugin') ? server.plugins : server.holders);
  const mn1 = machine(t, {
    files: {
      '/etc/xcat/cfgloc': 'mysql:dbname=xcatdb;host=10.0.0.1|xcatadmin|secret',
      '/var/lib/mysql/mysql/user.frm': '',
      '/usr/bin/mariadb': '',
      '/usr/sbin/mariadbd': '',
      ...load,
    },
    units: { mariadb: { processes: server.processes, ports: [3306] } },
    programs: {
      mariadbd: ([first]) => (first === '--version' ? 'Ver 10.11.6-MariaDB' : { stderr: server.complaint }),
      mariadb: (args, input) => (args.includes('--protocol=socket') ? asRoot : server.answer)(args, input),
      grep: () => found,
      my_print_defaults: () => server.options,
      tail: (args) => (args.includes(server.logFile) ? server.log : ''),
    },
  });
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  const monitorAt = (seconds: number, more = {}) => {
    writeFileSync('/proc/uptime', `${1000 + seconds}.00 900.00\n`);
    return mn1.run(agent, 'monitor', { ...parameters, ...more }, 10);
  };
  const pid = readFileSync('/sys/fs/cgroup/system.slice/mariadb.service/cgroup.procs', 'utf8');
  return { mn1, server, monitorAt, pid };
}

test('a server that does not answer is degraded until stall_timeout, and an answer resets that timer', async (t) => {
  const { server, monitorAt } = await node(t);
  server.answer = () => noAnswer;
  await monitorAt(0);
  t.strictSame(await monitorAt(119), {
    code: 190,
    reason:
      '[db-waits] MariaDB at 10.0.0.1: no answer within 5000 ms; no progress for 119 s; load 31.2, 14 in I/O wait',
  });
  server.answer = () => cancelled;
  t.match(await monitorAt(200), { code: 190, reason: /^\[db-busy\]/ });
  server.answer = () => noAnswer;
  t.match(await monitorAt(300), { code: 190 });
  t.match(await monitorAt(430, { stall_timeout: '180s' }), { code: 190 });
  t.match(await monitorAt(430), { code: 1, reason: /^\[db-silent\].*no progress for 130 s/ });
});

test('a server that writes or waits for a CPU counts as making progress, but an idle wake-up does not', async (t) => {
  const { server, monitorAt, pid } = await node(t);
  server.answer = () => noAnswer;
  const wrote = (bytes: number) => writeFileSync(`/proc/${pid}/io`, `wchar: ${bytes}\n`);
  for (const round of [0, 1, 2]) {
    wrote(round * 2 ** 21);
    t.match(await monitorAt(round * 200), { code: 190 }, 'it writes');
  }
  wrote(2 ** 22 + 512);
  t.match(await monitorAt(600), { code: 1 });
  writeFileSync(`/proc/${pid}/task/${pid}/stat`, readFileSync(`/proc/${pid}/stat`, 'utf8').replace(') S', ') R'));
  for (const seconds of [800, 1000]) t.match(await monitorAt(seconds), { code: 190 }, 'it is runnable');
});

test('a server that our own query wakes for a moment makes no progress', async (t) => {
  const { server, monitorAt, pid } = await node(t);
  const asleep = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const setThread = (stat: string) => writeFileSync(`/proc/${pid}/task/${pid}/stat`, stat);
  server.answer = () => {
    setThread(asleep.replace(') S', ') R'));
    return noAnswer;
  };
  const sleeps = t.capture(Deadline.prototype, 'sleep', async () => setThread(asleep));
  t.match(await monitorAt(0), { code: 190 });
  t.match(await monitorAt(130), { code: 1, reason: /^\[db-silent\]/ });
  sleeps.restore();
});

for (const interval of [600, 3600]) {
  test(`with a deep monitor every ${interval} s a hang fails too, unless monitoring was interrupted`, async (t) => {
    const { server, monitorAt } = await node(t);
    const rarely = { CRM_meta_interval: String(interval * 1000) };
    server.answer = () => noAnswer;
    t.match(await monitorAt(0, rarely), { code: 190 });
    t.match(await monitorAt(3 * interval, rarely), { code: 190 }, 'two monitors were left out');
    t.match(await monitorAt(4 * interval + 10, rarely), { code: 1, reason: /^\[db-silent\]/ });
  });
}

test('an error, or a dead server, fails the first monitor', async (t) => {
  const { mn1, server, monitorAt } = await node(t);
  server.answer = () => error('1030 (HY000): Got error 5 "Input/output error" from storage engine InnoDB');
  t.match(await monitorAt(0), { code: 1, reason: /^\[db-silent\].*Input\/output error/ });
  mn1.systemd.end('mariadb');
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 1, reason: /^\[db-down\]/ });
});

test('a start waits for a server that is slow, and does not restart it', async (t) => {
  const { mn1, server } = await node(t);
  const answers = [noAnswer, cancelled, noAnswer];
  server.answer = () => answers.shift() ?? '1\n';
  mn1.changes();
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.strictSame(mn1.changes(), []);
});

test('xcat-services learns which session holds a lock, and whether that is certain', async (t) => {
  const { server } = await node(t);
  const why = () => databaseFor('mariadb').whyWaiting(context());
  t.equal(await why(), undefined);
  server.holders = '7 idle session of root\n';
  t.match(await why(), {
    id: 'db-locked',
    message: /^idle session of root holds a lock; run: \w+ --skip-ssl -e 'KILL 7'$/,
  });
  server.holders += '9 busy session of slurm\n';
  t.strictSame(await why(), {
    id: 'db-locked',
    message: "one of 2 sessions holds a lock; run: mariadb --skip-ssl -e 'SHOW PROCESSLIST'",
  });
  [server.holders, server.answer] = ['', () => noAnswer];
  t.match(await why(), { id: 'xcatd-waits', message: /xcat-db/ });
});

test("the holder of an SQLite table's lock is named, unless it is xcatd", async (t) => {
  const mn1 = machine(t, {
    files: { '/proc/locks': '1: POSIX  ADVISORY  WRITE 71 08:01:5 1 2\n2: POSIX  ADVISORY  WRITE 72 08:01:6 1 2\n' },
  });
  const opens = (pid: number, words: string, file: string, info: string) => {
    mn1.systemd.begin(words, pid);
    symlinkSync(file, `/proc/${pid}/fd/3`);
    mkdirSync(`/proc/${pid}/fdinfo`);
    writeFileSync(`/proc/${pid}/fdinfo/3`, info);
  };
  const why = () => databaseFor('sqlite').whyWaiting(context());
  opens(71, 'xcatd: DB Access', '/etc/xcat/site.sqlite', 'lock: 1');
  opens(72, 'sqlite3', '/etc/xcat/nodelist.sqlite', 'pos: 0');
  t.equal(await why(), undefined);
  writeFileSync('/proc/72/fdinfo/3', 'lock: 2');
  t.match(await why(), {
    id: 'db-locked',
    message: /holds a lock on nodelist.sqlite; run: grep .*\/72\/fdinfo\/3 && kill 72$/,
  });
});

test('a start waits until a lock on an SQLite table has ended', async (t) => {
  const locked = Array(9).fill({ code: 5, stderr: 'Error: database is locked\n' });
  const tables = ['site', 'policy', 'nodelist'].map((table) => [`/etc/xcat/${table}.sqlite`, '']);
  const mn1 = machine(t, {
    files: { ...Object.fromEntries(tables), '/usr/bin/sqlite3': '' },
    programs: { sqlite3: () => locked.pop() ?? 'ok\n' },
  });
  t.strictSame(await mn1.run(agent, 'start'), success);
  t.equal(locked.length, 0);
});

const unknownVariable = "2026-01-01  4:14:36 0 [ERROR] mariadbd: unknown variable 'max_conections=5'\n";

test('an error in a shared option file only degrades the monitor, and fails a start with code 6', async (t) => {
  const { mn1, server, monitorAt } = await node(t);
  server.complaint = unknownVariable;
  const named = `[db-config] ${optionFile}:2: unknown variable 'max_conections=5'; MariaDB`;
  t.strictSame(await monitorAt(0), { code: 190, reason: `${named} still runs` });
  mn1.systemd.end('mariadb');
  const processes = server.processes.splice(0);
  server.log = unknownVariable;
  t.strictSame(await mn1.run(agent, 'start', parameters), { code: 6, reason: `${named} is down` });
  for (const depth of [0, 10] as const)
    t.strictSame(await mn1.run(agent, 'monitor', parameters, depth), { code: 190, reason: `${named} is down` });
  server.processes.push(...processes);
  Object.assign(server, { complaint: '', log: '' });
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 190 }, 'repaired, and not yet started');
  t.strictSame(await monitorAt(0), success);
  mn1.systemd.end('mariadb');
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 1 }, 'the mistake excuses no later crash');
});

for (const [options, logFile, code] of [
  ['--log-error=/srv/log/db.log', '/srv/log/db.log', 6],
  ['--log_error=/srv/log/db.log\n--log_error=errors', '/var/lib/mysql/errors.err', 6],
  ['--log_error', '/var/lib/mysql/mn1.err', 6],
  ['--log_error\n--pid-file=/run/mysqld/mysqld.pid', '/run/mysqld/mysqld.err', 6],
  ['--log_error\n--log-basename=db.xl.test', '/var/lib/mysql/db.err', 6],
  ['--log_error\n--skip_log_error', '/var/lib/mysql/mn1.err', 1],
  ['', '/var/log/mysql/error.log', 1],
] as const) {
  test(`with the options ${JSON.stringify(options)}, a mistake in ${logFile} gives a start code ${code}`, async (t) => {
    const { mn1, server } = await node(t);
    Object.assign(server, { options, logFile, log: unknownVariable });
    server.processes.length = 0;
    mn1.systemd.end('mariadb');
    t.match(await mn1.run(agent, 'start', parameters), { code });
  });
}

test('check names the mistake that keeps the server down, until the server runs again', async (t) => {
  const { mn1, server } = await node(t);
  const answer = () => queryDatabase('mariadb', undefined, context().deadline);
  const refused = error("2002 (HY000): Can't connect to server on '10.0.0.1' (115)");
  Object.assign(server, { complaint: unknownVariable, log: unknownVariable, plugins: refused, answer: () => refused });
  mn1.systemd.end('mariadb');
  await mn1.run(agent, 'monitor', parameters);
  t.match(await answer(), { id: 'db-config', problem: `${optionFile}:2` });
  Object.assign(server, { complaint: '', log: '', answer: () => '1\n' });
  await startUnit('mariadb', context().deadline);
  t.equal((await answer()).problem, undefined);
});

test('a mistake that is corrected while the server runs excuses no crash', async (t) => {
  const { mn1, server, monitorAt } = await node(t);
  server.complaint = unknownVariable;
  await monitorAt(0);
  server.complaint = '';
  mn1.systemd.end('mariadb');
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 1, reason: /^\[db-down\]/ });
});

test("an installed plugin's option, which the checker does not know, is no mistake and excuses no crash", async (t) => {
  const { mn1, server, monitorAt } = await node(t);
  server.plugins = 'SERVER_AUDIT\n';
  server.complaint = unknownVariable;
  t.match(await monitorAt(0), { code: 190, reason: /^\[db-config\]/ }, 'another option still is one');
  server.complaint = unknownVariable.replace('max_conections=5', 'server-audit-logging=ON');
  t.strictSame(await monitorAt(60), success);
  mn1.systemd.end('mariadb');
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 1, reason: /^\[db-down\]/ });
  server.log = unknownVariable;
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 190 }, "but an option in a failed start's log does");
});

test("neither a plugin's option nor a refused login of root hides a mistyped option", async (t) => {
  const { server, monitorAt } = await node(t);
  const mistake = { code: 190, reason: /^\[db-config\].*max_conections/ };
  server.plugins = 'SERVER_AUDIT\n';
  server.complaint = `${unknownVariable.replace('max_conections=5', 'server_audit_logging=ON')}\n${unknownVariable}`;
  t.match(await monitorAt(0), mistake);
  server.plugins = error("1045 (28000): Access denied for user 'root'@'localhost'");
  server.complaint = unknownVariable;
  t.match(await monitorAt(60), mistake);
});

test("a plugin's option is no mistake if only xCAT's account can list the plugins, or none can", async (t) => {
  const { server, monitorAt } = await node(t);
  server.complaint = unknownVariable.replace('max_conections=5', 'server_audit_logging=ON');
  server.plugins = error("1045 (28000): Access denied for user 'root'@'localhost'");
  for (const [at, plugins] of ['SERVER_AUDIT\n', error('1040 (08004): Too many connections')].entries()) {
    server.answer = (args) => (args.join().includes('plugin') ? plugins : '1\n');
    t.strictSame(await monitorAt(60 * at), success);
  }
});

for (const [title, found, complaint] of [
  ['a host-local option file', '', unknownVariable],
  [
    'a plugin that this host lacks',
    undefined,
    `[ERROR] mariadbd: Can't open shared library 'x.so'\n${unknownVariable}`,
  ],
] as const) {
  test(`an error caused by ${title} fails the monitor and the start`, async (t) => {
    const { mn1, server } = await node(t, found);
    Object.assign(server, { complaint, log: complaint });
    server.processes.length = 0;
    mn1.systemd.end('mariadb');
    for (const action of ['monitor', 'start'] as const)
      t.match(await mn1.run(agent, action, parameters), { code: 1, reason: /^\[db-down\]/ });
  });
}
