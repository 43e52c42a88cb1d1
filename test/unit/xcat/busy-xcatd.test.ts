import { type Test, test } from 'tap';
import * as processes from '../../../lib/host/programs/processes';
import { runRecords } from '../../../lib/host/run-state';
import * as deadlines from '../../../lib/ocf/deadline';
import { fakeClock } from '../fake-clock';

const { Deadline } = deadlines;
const [main, worker, server, client] = [1, 2, 3, 4];

/** An xcatd that answers no request, unless `answer` says so. Each function of `world` gets the seconds since the test began. */
function silentXcatd(t: Test, changes = {}) {
  const world = {
    requests: (_second: number) => [...Array(11).keys()].map((index) => 100 + index),
    title: 'rpower to cn1',
    /** How often our own connections wake the main process in a second. */
    wakeUps: 0,
    isCommand: false,
    isPolling: false,
    isBlocked: (_second: number) => false,
    work: (_pid: number, _second: number) => 0,
    isRunnable: (_pid: number, _second: number) => false,
    hasStuckStorageRequest: (_second: number) => false,
    drivers: ['Pg'],
    /** By how much our own process is held up in a sample, ms. */
    stallMs: (_second: number) => 0,
    answer: (_attempt: number): { afterMs: number; code: number; stdout?: string; stderr?: string } | undefined =>
      undefined,
    ...changes,
  };
  const state = new Map();
  const clock = fakeClock(t);
  const second = () => clock.now() / 1000;
  const wait = (seconds: number) => Deadline.in(seconds * 1000).sleep(seconds * 1000);
  const titles = () => [
    [main, 'xcatd: SSL listener'],
    [worker, 'xcatd: DB Access'],
    [client, 'lsxcatd -d'],
    ...world.requests(second()).map((pid) => [pid, `xcatd SSL: ${world.title} for root@localhost`]),
  ];
  let attempts = 0;
  const run = () =>
    new Promise((resolve) => {
      const answer = world.answer(++attempts);
      if (answer) clock.after(answer.afterMs, () => resolve({ command: 'lsxcatd', stdout: '', stderr: '', ...answer }));
    });
  const raceTimeout = async (work: Promise<unknown>, ms: number, late: unknown) => {
    await wait(ms / 1000 + world.stallMs(second()) / 1000);
    return Promise.race([work, new Promise((resolve) => setImmediate(resolve, late))]);
  };
  const standstill = t.mockRequire('../../../lib/host/stall', {
    '../../../lib/host/run-state': {
      runRecords,
      loadState: (name) => state.get(name),
      storeState: (name, value) => state.set(name, value),
      dropState: (name) => state.delete(name),
    },
    '../../../lib/host/clock': { uptimeSeconds: second },
  });
  const { databaseInUse } = t.mockRequire('../../../lib/xcat/client', {
    '../../../lib/ocf/deadline': { ...deadlines, raceTimeout },
    '../../../lib/host/programs/run': { run, failureCause: () => 'refused', failureText: () => 'refused' },
    '../../../lib/host/stall': {
      ...standstill,
      runningAction: () => (world.isCommand ? undefined : { name: 'monitor' }),
    },
    '../../../lib/xcat/attached-data': {
      dataSetInUse: () => undefined,
      hasStuckStorageRequest: () => world.hasStuckStorageRequest(second()),
    },
    '../../../lib/host/network/ports': { listenersOfPids: () => [], hasUnixClients: () => world.isBlocked(second()) },
    '../../../lib/host/programs/process-search': {
      findProcesses: (matches) => titles().flatMap(([pid, title]) => (matches(title) ? [pid] : [])),
      hasOurDirectory: () => true,
    },
    '../../../lib/host/programs/processes': {
      ...processes,
      allProcesses: () => [main, worker, server],
      topLevelPids: (pids) => pids,
      programName: (pid) => (pid === server ? 'postgres' : 'perl'),
      mappedFiles: () => world.drivers.map((name) => `/usr/lib64/perl5/vendor_perl/auto/DBD/${name}/${name}.so`),
      anyThreadIs: (pid) => world.isRunnable(pid, second()),
      // Idle, it wakes up twice a minute, and for each of our requests.
      voluntarySwitches: () =>
        world.isPolling ? 10 * second() : Math.floor(second() / 30) + attempts + world.wakeUps * second(),
      cpuAndIo: (pid) => world.work(pid, second()),
    },
  });
  /** By default it waits for as long as the deep monitor. */
  const ask = (seconds = 37) => databaseInUse(Deadline.in(seconds * 1000)).catch((error) => error);
  /** Asks at the deep monitor's interval, and returns the second in which xcatd counts as hung, if it does within 10 minutes. */
  const hungAt = async (firstAfter = 60) => {
    for (await wait(firstAfter); second() < 600; await wait(60)) {
      const { id } = await ask();
      if (id === 'xcatd-hung') return second();
      if (id !== undefined && id !== 'xcatd-busy') throw new Error(id);
    }
    return undefined;
  };
  return { ask, hungAt, wait, second };
}

const blocked = { isBlocked: () => true };
const full = { requests: () => [...Array(65).keys()].map((index) => 100 + index), isPolling: true };
const working = (who: number) => ({ work: (pid: number, second: number) => (pid === who ? second : 0) });
const starved = (who: number, when = (_second: number) => true) => ({
  isRunnable: (pid: number, second: number) => pid === who && when(second),
});
const busyServer = { ...blocked, ...working(server) };
const answered = { code: 0, stdout: 'dbengine=SQLite' };

for (const [condition, world] of [
  ['it has free slots', {}],
  ['all slots are taken, and its main process is stuck', { ...full, isPolling: false }],
  ['all slots are taken, and its database process is stuck', { ...full, ...blocked }],
  ['its main process polls without any request', { isPolling: true, requests: () => [] }],
  [
    'requests begin, but none ends',
    { requests: (now) => [...Array(Math.floor(now / 10)).keys()].map((at) => 100 + at) },
  ],
  ['requests end, but its database process is stuck', { ...blocked, requests: (now) => [100 + now] }],
  ['the client wakes up now and then', starved(client, (second) => second % 10 === 0)],
  ['the client polls for its answer', working(client)],
  ['it uses SQLite, and some server is computing', { ...busyServer, drivers: ['SQLite'] }],
  ['it uses MariaDB, and PostgreSQL is computing', { ...busyServer, drivers: ['mysql'] }],
  [
    'the database server only wakes up now and then',
    { ...blocked, work: (pid, now) => (pid === server ? now >> 2 : 0) },
  ],
  ['the database server is computing for somebody else', working(server)],
  ['only the requests of status come and go', { title: 'tabdump', requests: (now) => [100 + Math.floor(now / 8)] }],
  ['only our own connections wake its main process', { title: 'tabdump', wakeUps: 3 }],
  [
    'only our own connections cause brief database calls',
    { title: 'Instance', isBlocked: (now) => now % 11 === 0, ...working(worker) },
  ],
  ['it aborts every TLS handshake', { answer: () => ({ afterMs: 11_000, code: 104 }) }],
] as const) {
  test(`an xcatd that does not answer is hung within 190 s if ${condition}`, async (t) => {
    const second = await silentXcatd(t, world).hungAt();
    t.ok(second >= 180 && second <= 190, `after ${second} s`);
  });
}

for (const [condition, world] of [
  ['all slots are taken', full],
  ['the few slots of site.xcatmaxconnections are taken', { isPolling: true }],
  ['other requests start and finish', { requests: (second) => [100, 101 + Math.floor(second / 14)] }],
  ['the client is waiting for a processor', starved(client)],
  ['its main process is waiting for a processor', starved(main)],
  ['the client is starved again and again', starved(client, (second) => second % 10 < 3)],
  ['its database process is computing', { ...blocked, ...working(worker) }],
  ['its database process works on a long tabdump', { title: 'tabdump', ...blocked, ...working(worker) }],
  ['other requests make brief database calls', { isBlocked: (now) => now % 11 === 0, ...working(worker) }],
  ['each flush takes 2 s', { ...blocked, work: (pid, now) => (pid === worker ? now >> 1 : 0) }],
  ['each flush takes 100 s', { ...blocked, work: (pid, now) => (pid === worker ? Math.floor(now / 100) : 0) }],
  ['its database process is waiting for a processor', { ...blocked, ...starved(worker) }],
  ['its database process waits for a server that is computing', busyServer],
  ['its engine is unknown, and some server is computing', { ...busyServer, drivers: [] }],
  ['the shared storage keeps a request waiting', { ...blocked, hasStuckStorageRequest: () => true }],
  [
    'every other monitor gets an answer',
    { answer: (attempt) => (attempt % 2 ? undefined : { afterMs: 0, ...answered }) },
  ],
] as const) {
  test(`an xcatd that does not answer is only busy, without a limit, if ${condition}`, async (t) => {
    t.equal(await silentXcatd(t, world).hungAt(), undefined);
  });
}

test('a hang that begins during a request is found within 190 s too', async (t) => {
  for (let begin = 5; begin <= 105; begin += 10) {
    await t.test(`a hang that begins after ${begin} s is detected in time`, async (t) => {
      const work = (pid: number, second: number) => (pid === worker ? Math.min(second, begin) : 0);
      const lasted = (await silentXcatd(t, { ...blocked, work }).hungAt(0)) - begin;
      t.ok(lasted >= 120 && lasted <= 190, `${lasted} s`);
    });
  }
});

test('the exit reason gives the waiting time, the last progress, the requests and the load', async (t) => {
  const { ask } = silentXcatd(t, { ...full, ...blocked });
  const measured = 'requests: 65, in a database call; load [\\d.]+, \\d+ in I/O wait\\)$';
  t.match(await ask(3), {
    id: 'xcatd-busy',
    message: new RegExp(`^xcatd has not answered in 3 s \\(last progress 2 s ago; ${measured}`),
  });
  t.match(await ask(1800), {
    id: 'xcatd-hung',
    message: new RegExp(`^xcatd hangs: no answer and no progress for 120 s \\(${measured}`),
  });
});

test("a stall of the agent's own process is not attributed to xcatd", async (t) => {
  const stallMs = (second: number) => (second === 10 ? 300_000 : 0);
  const world = { stallMs, answer: () => ({ afterMs: 313_000, ...answered }) };
  t.match(await silentXcatd(t, world).ask(1800), { engine: 'SQLite' });
});

test('a period without monitors does not count as a stall', async (t) => {
  const { ask, wait } = silentXcatd(t);
  await ask();
  await wait(7200);
  t.equal((await ask()).id, 'xcatd-busy');
});

test("a connection that ends after xcatd's limit for a handshake is tried again, and a prompt refusal is not", async (t) => {
  const premature = { code: 1, stderr: 'communication with the xCAT server seems to have been ended prematurely' };
  const denial = { code: 1, stderr: 'Error: Permission denied for request' };
  for (const [refusal, afterMs, expected] of [
    [{ code: 104 }, 10_000, { engine: 'SQLite' }],
    [{ code: 255 }, 10_000, { engine: 'SQLite' }],
    [premature, 10_000, { engine: 'SQLite' }],
    [denial, 10_000, { id: 'xcatd-denies' }],
    [{ code: 104 }, 1000, { id: 'xcatd-certificates' }],
    [premature, 1000, { id: 'xcatd-silent' }],
  ] as const) {
    await t.test(`the client's exit code ${refusal.code} after ${afterMs} ms gives the expected result`, async (t) => {
      const answer = (attempt: number) => ({ afterMs, ...(attempt === 1 ? refusal : answered) });
      t.match(await silentXcatd(t, { answer }).ask(), expected);
    });
  }
});

test('a client that could not be started or was killed is no evidence against xcatd', async (t) => {
  for (const end of [{ refusal: 'EAGAIN' }, { timedOut: false }]) {
    await t.test(JSON.stringify(end), async (t) => {
      const error = await silentXcatd(t, { answer: () => ({ afterMs: 10, code: undefined, ...end }) }).ask();
      t.strictSame([error.name, error.message], ['Error', 'refused']);
    });
  }
});

test('a command waits only once for a stalled xcatd, and reports it as busy', async (t) => {
  const { ask, second } = silentXcatd(t, { ...blocked, isCommand: true });
  t.match([await ask(300), second()], [{ id: 'xcatd-busy' }, 31]);
  t.match([await ask(300), second()], [{ id: 'xcatd-busy' }, 36]);
});

test('a command waits until its deadline for an xcatd that makes progress', async (t) => {
  const { ask, second } = silentXcatd(t, { ...busyServer, isCommand: true });
  t.match([await ask(300), second()], [{ id: 'xcatd-busy' }, 300]);
});
