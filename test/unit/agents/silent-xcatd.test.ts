import { readFileSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { sqlite } from '../../../lib/resources/database/sqlite/database';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { machine, type Program } from './machine';

// What the monitor and the start make of a request that xcatd does not answer.

const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const success = { code: 0, reason: '' };
const answer = 'dbengine=SQLite\n';
const lock = { id: 'db-locked', message: 'session 4711 holds a lock' };

/** A node on which xcatd has been started and has then fallen silent. A simulated second is a minute of its uptime. */
async function node(t: Test) {
  const world = { lsxcatd: answer as ReturnType<Program>, why: async (): Promise<unknown> => undefined };
  const mn1 = machine(t, {
    simulatedTime: true,
    files: {
      '/etc/hosts': '127.0.0.1 localhost\n',
      '/proc/loadavg': '31.20 0 0\n',
      '/proc/stat': 'procs_blocked 14\n',
      '/var/lib/xcatha/set.json': '{"set":"our-set"}',
      '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
      '/shared/etc/xcat/site.sqlite': '',
    },
    units: { xcatd: { processes: xcatdPsTitles, ports: [3001, 3002] } },
    programs: {
      ...Object.fromEntries(['makehosts', 'mkdir', 'cp'].map((name) => [name, () => ''])),
      lsxcatd: () => world.lsxcatd,
      tabdump: () => (world.lsxcatd === null ? null : '#key,value\nmaster,10.0.0.1\nxcatdport,3001\nxcatiport,3002\n'),
    },
  });
  t.capture(sqlite, 'whyWaiting', () => world.why());
  const run = (action: 'start' | 'monitor', seconds = 120) =>
    mn1.run(agent, action, { services: 'xcatd', CRM_meta_timeout: `${seconds * 1000}` }, 10);
  await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' });
  t.strictSame(await run('start'), success);
  world.lsxcatd = null;
  writeFileSync('/proc/uptime', '3000\n');
  const later = () => writeFileSync('/proc/uptime', `${Number(readFileSync('/proc/uptime', 'utf8')) + 60}\n`);
  setInterval(later, 1000);
  return { mn1, world, run };
}

test('an xcatd that does not answer is degraded, fails after a stall, and is healthy once it answers', async (t) => {
  const { world, run } = await node(t);
  t.match(await run('monitor', 6), { code: 190, reason: /^\[xcatd-busy\] .*load 31\.2, 14 in I\/O wait\)$/ });
  t.match(await run('monitor'), { code: 1, reason: /^\[xcatd-hung\] xcatd hangs: no answer and no progress/ });
  world.lsxcatd = answer;
  t.strictSame(await run('monitor'), success);
});

test('an xcatd that waits for a database lock is reported as db-locked, and the wait is not counted as a stall', async (t) => {
  const { world, run } = await node(t);
  world.why = async () => lock;
  t.strictSame(await run('monitor'), { code: 190, reason: '[db-locked] session 4711 holds a lock' });
  t.throws(() => readFileSync('/run/resource-agents/xcatha/standstill+xcatd.json'), { code: 'ENOENT' });
});

test('xcatd is reported as busy if the search for the cause of its delay times out', async (t) => {
  const { world, run } = await node(t);
  world.why = () => new Promise(() => {});
  t.match(await run('monitor', 6), { code: 190, reason: /^\[xcatd-busy\]/ });
});

test('a start reports a database lock, and is not retried after a stall', async (t) => {
  const { mn1, world } = await node(t);
  const start = (more = {}) => mn1.run(agent, 'start', { services: 'xcatd', stall_timeout: '1s', ...more });
  t.match(await start(), { code: 1, reason: /^\[xcatd-hung\]/ });
  t.notMatch(mn1.log(), /try 1 of/);
  world.why = async () => lock;
  t.match(await start({ CRM_meta_timeout: '12000', retries: '1' }), { code: 1, reason: /^\[db-locked\] session 4711/ });
  t.match(mn1.log(), /the start of xcatd is delayed: session 4711 holds a lock/);
});
