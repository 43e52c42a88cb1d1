import { type Test, test } from 'tap';
import { publishedDegradedResults } from '../../../lib/cluster/state/failures';
import { Deadline } from '../../../lib/ocf/deadline';
import { parseReason } from '../../../lib/ocf/problem-list';
import { parseCib } from '../../../lib/pacemaker/cib';
import type * as FirstResult from '../../../lib/pacemaker/degraded-attribute';

const monitor = { resource: 'xcat-network', node: 'mn1', interval: 20_000 };
const name = 'xcatha-degraded-xcat-network-20000';
const deadline = Deadline.in(600_000);
const problems = [{ id: 'storage-full', message: 'reason' }];

/** The module on a simulated cluster: whether the monitor is pending, whether attrd answers, its attributes, and what was run. */
function simulated(t: Test) {
  process.env.HA_RSCTMP = t.testdir({});
  const cluster = { isPending: true, answers: true, attributes: new Map<string, string>(), ran: [] as string[] };
  const run = async (program: string, [, attribute = '', change = '']: readonly string[]) => {
    cluster.ran.push(program);
    if (program === 'cibadmin') return { code: cluster.isPending ? 0 : 105 };
    // In the C locale attrd_updater refuses what is not ASCII.
    if (!cluster.answers || /[^\p{ASCII}]/u.test(change)) return { code: 64 };
    if (change === '--delete') cluster.attributes.delete(attribute);
    else cluster.attributes.set(attribute, change.replace('--update=', ''));
    return { code: 0 };
  };
  const runOk = async (program: string, args: readonly string[]) => {
    if ((await run(program, args)).code !== 0) throw new Error('refused');
  };
  const clock = { uptime: 1000 };
  const mocks = {
    '../../../lib/host/programs/run.js': { run, runOk },
    '../../../lib/host/clock.js': { uptimeSeconds: () => clock.uptime },
  };
  return {
    cluster,
    clock,
    ...t.mockRequire<typeof FirstResult>('../../../lib/pacemaker/degraded-attribute.js', mocks),
  };
}

test('a degraded result is deferred only while the monitor is pending, and its reason is published', async (t) => {
  const { cluster, publishDegraded, parseDegradedAttribute } = simulated(t);
  t.equal(await publishDegraded(monitor, [{ id: 'storage-full', message: '/srv/données' }], deadline), true);
  t.same([...cluster.attributes], [[name, '[storage-full] /srv/donn\\u00e9es']]);
  t.same(parseDegradedAttribute(name), { resource: 'xcat-network', interval: 20_000 });
  cluster.isPending = false;
  t.equal(await publishDegraded(monitor, problems, deadline), false);
});

test('a translated reason is published in ASCII, and read back unchanged apart from control characters', async (t) => {
  const { cluster, publishDegraded } = simulated(t);
  const messages = ['ВАЖНО: пароль für 𝄞', 'C:\\users\\u00e4?'];
  const translated = [...messages, 'red \x1b[31m'].map((message) => ({ id: 'db-access', message }) as const);
  await publishDegraded(monitor, translated, deadline);
  const value = cluster.attributes.get(name);
  t.match(value, /^[ -~]+$/);
  const state = `<node_state uname="mn1"><nvpair name="${name}" value="${value}"/></node_state>`;
  const [result] = publishedDegradedResults(await parseCib(`<cib><configuration/><status>${state}</status></cib>`));
  const expected = [...messages, 'red ?[31m'];
  t.equal(result.reason, `[db-access] ${expected.join('; ')}`);
  t.strictSame(
    result.problems.map(({ message }) => message),
    expected,
  );
});

test('a degraded result is not deferred if its reason cannot be published', async (t) => {
  const { cluster, publishDegraded } = simulated(t);
  cluster.answers = false;
  t.equal(await publishDegraded(monitor, problems, deadline), false);
});

test('no program is started for a healthy monitor', async (t) => {
  const { cluster, unpublishDegraded } = simulated(t);
  await unpublishDegraded(monitor, deadline);
  t.same(cluster.ran, []);
});

test('a monitor withdraws its own reason, a stop withdraws all, and a failed withdrawal is retried', async (t) => {
  const { cluster, publishDegraded, unpublishDegraded } = simulated(t);
  const deep = { ...monitor, interval: 60_000 };
  for (const each of [monitor, deep]) await publishDegraded(each, problems, deadline);
  await unpublishDegraded(deep, deadline);
  t.same([...cluster.attributes.keys()], [name]);
  cluster.answers = false;
  await unpublishDegraded(monitor, deadline);
  cluster.answers = true;
  await unpublishDegraded({ ...monitor, interval: 0 }, deadline);
  t.equal(cluster.attributes.size, 0);
});

test('no program is started after the reporting deadline, and the next monitor updates the attribute', async (t) => {
  const { cluster, publishDegraded, unpublishDegraded } = simulated(t);
  t.equal(await publishDegraded(monitor, problems, Deadline.in(0)), false);
  t.strictSame(cluster.ran, []);
  await publishDegraded(monitor, problems, deadline);
  cluster.ran.length = 0;
  await unpublishDegraded(monitor, Deadline.in(0));
  t.strictSame(cluster.ran, []);
  await unpublishDegraded(monitor, deadline);
  t.equal(cluster.attributes.size, 0);
});

test('a reason is not published if the deadline passes during the CIB query', async (t) => {
  const { cluster, publishDegraded } = simulated(t);
  const untilAsked = Object.assign(Deadline.in(600_000), { passed: () => cluster.ran.length > 0 });
  t.equal(await publishDegraded(monitor, problems, untilAsked), false);
  t.strictSame(cluster.ran, ['cibadmin']);
});

test('a monitor that is not pending publishes each new cause once, and again after a recovery', async (t) => {
  const { cluster, publishDegraded, unpublishDegraded } = simulated(t);
  cluster.isPending = false;
  const published = async (message: string) => {
    t.equal(await publishDegraded(monitor, [{ id: 'service-degraded', message }], deadline), false);
    return cluster.attributes.get(name)?.replace('[service-degraded] ', '');
  };
  t.equal(await published('http waits for 5 s'), 'http waits for 5 s');
  t.equal(await published('http waits for 10 s'), 'http waits for 5 s', 'a new measurement causes no transition');
  cluster.answers = false;
  t.equal(await published('tftp is down'), 'http waits for 5 s');
  cluster.answers = true;
  t.equal(await published('tftp is down'), 'tftp is down', 'a failed update is retried');
  await unpublishDegraded(monitor, deadline);
  t.equal(cluster.attributes.size, 0);
  t.equal(await published('tftp is down'), 'tftp is down');
});

for (const [id, reason, isRewritten, details] of [
  ['db-locked', 'sqlite3 holds a lock on site.sqlite: kill #', true],
  ['db-locked', 'idle session of xcatadm holds a lock: SELECT pg_terminate_backend(#)', true],
  ['config-invalid', 'dhcpd would not start: /etc/dhcp/dhcpd.conf:#: semicolon expected', true],
  ['config-invalid', '/etc/dhcp/dhcpd.conf line # says something else', true],
  ['xcatd-busy', 'xcatd has not answered in # s (last progress # s ago; requests: #; load #.5, # in I/O wait)', false],
  ['storage-waits', 'the storage under /shared has not answered for # s (process #; load 0.#, 1 in I/O wait)', false],
  ['service-degraded', 'http hangs (load 0.#)', false, { symptom: 'no-progress' }],
  ['service-degraded', 'no answer within # ms', false],
  ['db-access', '2026-11-25 04:06:#.5# UTC [#] FATAL: the database system is starting up', false],
] as const) {
  test(`another number is ${isRewritten ? 'published' : 'ignored'} in "${reason.replaceAll('#', 'N')}"`, async (t) => {
    const { cluster, publishDegraded } = simulated(t);
    cluster.isPending = false;
    for (const number of ['17', '42'])
      await publishDegraded(monitor, [{ id, message: reason.replaceAll('#', number), details }], deadline);
    t.equal(
      parseReason(cluster.attributes.get(name)).problems[0].message,
      reason.replaceAll('#', isRewritten ? '42' : '17'),
    );
  });
}

test('a degraded monitor counts as running until its next report is overdue, or it has recovered', async (t) => {
  const { clock, publishDegraded, unpublishDegraded, isStillReporting } = simulated(t);
  t.equal(isStillReporting(monitor), false);
  await publishDegraded(monitor, problems, deadline);
  t.equal(isStillReporting({ ...monitor, interval: 60_000 }), false, 'that says nothing of the other monitor');
  clock.uptime += 139;
  t.equal(isStillReporting(monitor), true);
  clock.uptime += 2;
  t.equal(isStillReporting(monitor), false);

  await publishDegraded(monitor, problems, Deadline.in(0));
  t.equal(isStillReporting(monitor), true, 'a run that has no time to publish counts too');
  await unpublishDegraded(monitor, deadline);
  t.equal(isStillReporting(monitor), false);
});
