import { type Test, test } from 'tap';
import * as processes from '../../../lib/host/programs/processes';
import type { RunOptions } from '../../../lib/host/programs/run';
import { Deadline } from '../../../lib/ocf/deadline';
import { fakeClock } from '../fake-clock';

const [main, worker, server, client] = [1, 2, 3, 4];

/** An xcatd that answers no request. Each function of `world` gets the seconds since the test began. */
function silentXcatd(t: Test, changes = {}) {
  const world = {
    requests: (_second: number) => [...Array(11).keys()].map((index) => 100 + index),
    isPolling: false,
    isBlocked: (_second: number) => false,
    work: (_pid: number, _second: number) => 0,
    isRunnable: (_pid: number, _second: number) => false,
    drivers: ['Pg'],
    msToNextSample: (_second: number) => 1000,
    ...changes,
  };
  const state = new Map();
  const clock = fakeClock(t);
  const second = () => clock.now() / 1000;
  const timers = t.capture(globalThis, 'setInterval');
  const titles = () => [
    [main, 'xcatd: SSL listener'],
    [worker, 'xcatd: DB Access'],
    [client, 'lsxcatd -d'],
    ...world.requests(second()).map((pid) => [pid, 'xcatd SSL: rpower to cn1 for root@localhost']),
  ];
  const run = async (program: string, _args: readonly string[], { stop, deadline }: RunOptions) => {
    if (program !== 'lsxcatd') return { code: 0, stdout: '' };
    const tick = timers()[0]?.args[0] as () => void;
    while (!deadline.passed() && !stop?.aborted) {
      await deadline.sleep(world.msToNextSample(second()));
      tick();
      await new Promise(setImmediate);
    }
    return { timedOut: true };
  };
  const { databaseInUse } = t.mockRequire('../../../lib/xcat/client', {
    '../../../lib/host/programs/run': { run },
    '../../../lib/host/run-state': {
      recall: (name) => state.get(name),
      remember: (name, value) => state.set(name, value),
      forget: (name) => state.delete(name),
    },
    '../../../lib/host/clock': { uptimeSeconds: second },
    '../../../lib/xcat/attached': { attachedSet: () => undefined },
    '../../../lib/host/network/ports': { listenersAmong: () => [], unixListenerOf: () => '/run/xcat/dbworker.sock.1' },
    '../../../lib/host/network/service-requests': {
      closesConnection: () => new Promise((resolve) => world.isBlocked(second()) || resolve(true)),
    },
    '../../../lib/host/programs/processes': {
      ...processes,
      findProcesses: (matches) => titles().flatMap(([pid, title]) => (matches(title) ? [pid] : [])),
      allProcesses: () => [main, worker, server],
      withoutChildren: (pids) => pids,
      programName: (pid) => (pid === server ? 'postgres' : 'perl'),
      mappedFiles: () => world.drivers.map((name) => `/usr/lib64/perl5/vendor_perl/auto/DBD/${name}/${name}.so`),
      parentOf: (pid) => (pid === client ? process.pid : main),
      isRunnable: (pid) => world.isRunnable(pid, second()),
      sleepCount: () => (world.isPolling ? 10 * second() : second()),
      workDone: (pid) => world.work(pid, second()),
    },
  });
  const wait = (seconds: number) => Deadline.in(seconds * 1000).sleep(seconds * 1000);
  const failure = (ms = 55_000) => databaseInUse(Deadline.in(ms)).catch((error) => error);
  const ask = async () => (await failure()).id;
  /** Asks as the deep monitor does, and returns the minute in which xcatd counts as hung. */
  const hungAt = async (minutes: number) => {
    for (; second() < minutes * 60; await wait(60)) if ((await ask()) === 'xcatd-hung') return second() / 60;
    return undefined;
  };
  return { ask, failure, hungAt, wait };
}

const blocked = { isBlocked: () => true };
const full = { requests: () => [...Array(65).keys()].map((index) => 100 + index), isPolling: true };
const working = (who: number) => ({ work: (pid: number, second: number) => (pid === who ? second : 0) });
const starved = (who: number, when = (_second: number) => true) => ({
  isRunnable: (pid: number, second: number) => pid === who && when(second),
});
const stalledAtFirst = { msToNextSample: (second: number) => (second === 0 ? 35_000 : 1000) };
const busyServer = { ...blocked, ...working(server) };

for (const [condition, world, id] of [
  ['it has free slots', {}, 'xcatd-hung'],
  ['all slots are taken', full, 'xcatd-busy'],
  ['the few slots of site.xcatmaxconnections are taken', { isPolling: true }, 'xcatd-busy'],
  ['all slots are taken, and its main process is stuck', { ...full, isPolling: false }, 'xcatd-hung'],
  ['all slots are taken, and its database process is stuck', { ...full, ...blocked }, 'xcatd-hung'],
  ['other requests come and go', { requests: (second) => [100, 101 + Math.floor(second / 14)] }, 'xcatd-busy'],
  ['requests end, but its database process is stuck', { ...blocked, requests: (now) => [100 + now] }, 'xcatd-hung'],
  ['the client is waiting for a processor', starved(client), 'xcatd-busy'],
  ['the client was slow to start', starved(client, (second) => second < 20), 'xcatd-hung'],
  ['the client is starved again and again', starved(client, (second) => second % 10 < 3), 'xcatd-busy'],
  ['the client wakes up now and then', starved(client, (second) => second % 10 === 0), 'xcatd-hung'],
  ['the agent has stalled, and the client is starved', { ...stalledAtFirst, ...starved(client) }, 'xcatd-busy'],
  ['the agent has stalled, and nothing works', stalledAtFirst, 'xcatd-hung'],
  ['its database process is computing', { ...blocked, ...working(worker) }, 'xcatd-busy'],
  ['its database process is waiting for a processor', { ...blocked, ...starved(worker) }, 'xcatd-busy'],
  ['its database process waits for a server that is computing', busyServer, 'xcatd-busy'],
  ['it uses SQLite, and some server is computing', { ...busyServer, drivers: ['SQLite'] }, 'xcatd-hung'],
  ['it uses MariaDB, and PostgreSQL is computing', { ...busyServer, drivers: ['mysql'] }, 'xcatd-hung'],
  ['its engine is unknown, and some server is computing', { ...busyServer, drivers: [] }, 'xcatd-busy'],
  ['the database server only wakes up now and then', { ...blocked, work: (_pid, now) => now >> 2 }, 'xcatd-hung'],
  ['the database server is computing for somebody else', working(server), 'xcatd-hung'],
] as const) {
  test(`an xcatd that does not answer is ${id} if ${condition}`, async (t) => {
    t.equal(await silentXcatd(t, world).ask(), id);
  });
}

test('a request that got no processor blames the load of the host, and busy slots blame the requests', async (t) => {
  const { message } = await silentXcatd(t, { ...starved(client), requests: () => [] }).failure();
  t.match(message, /is this host overloaded/);
  t.notMatch(message, /0 requests|BMC/);
  await t.test('with all slots taken', async (t) => {
    t.match((await silentXcatd(t, { ...full, ...starved(client) }).failure()).message, /busy with 65 requests/);
  });
});

test('only a full standstill proves that xcatd hangs', async (t) => {
  const { failure } = silentXcatd(t);
  t.match(await failure(3000), {
    id: 'xcatd-hung',
    message: /in the 3 s that were left: .* or this host is overloaded/,
  });
  t.match(await failure(), { id: 'xcatd-hung', message: /: it hangs \(its main process/ });
});

test('a database process that computes without responding is hung after an hour', async (t) => {
  t.equal(Math.round((await silentXcatd(t, { ...blocked, ...working(worker) }).hungAt(70)) / 5) * 5, 60);
});

test('the hour begins anew whenever the database process responds', async (t) => {
  const isBlocked = (second: number) => second < 2000 || second > 2200;
  t.equal(await silentXcatd(t, { ...full, ...working(worker), isBlocked }).hungAt(70), undefined);
});

test('a time without monitors does not count towards the hour', async (t) => {
  const { ask, wait } = silentXcatd(t, { ...blocked, ...working(worker) });
  await ask();
  await wait(7200);
  t.equal(await ask(), 'xcatd-busy');
});

test('requests that wait for slow nodes are left alone for more than an hour', async (t) => {
  t.equal(await silentXcatd(t, full).hungAt(70), undefined);
});
