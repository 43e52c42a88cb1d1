import { type Test, test } from 'tap';
import { runCheck } from '../../../../lib/commands/check/inspect';
import { testServiceNodes } from '../../../../lib/commands/failover/drill/service-tests';
import { askServiceNode, locateServiceNodes } from '../../../../lib/inspection/facts/service-nodes';
import { Deadline } from '../../../../lib/ocf/deadline';
import { unknownSite } from '../../../../lib/xcat/client';
import { machine, type Program } from '../../agents/machine';
import { checkById, goodFacts } from '../../commands/check/samples';

const virtual = ['10.0.0.100', '10.1.0.100'];
const sn1 = { name: 'sn1', ip: '10.0.0.3' };
const addresses: Record<string, string> = { sn1: sn1.ip, mn2: '10.0.0.2', xcatmn: '10.0.0.100' };
const getent: Program = ([, name = '']) => addresses[name];
const databaseAt = (host: string) => `<data>dbengine=Pg</data><data>dbhost=${host}</data>`;
const denial = '<error>Permission denied for request</error>';

test('the management node and its hosts are not service nodes, even if the table lists them', async (t) => {
  machine(t, {
    files: { '/etc/corosync/corosync.conf': 'nodelist {\nnode {\nname: mn2\n}\n}\n' },
    programs: { getent, tabdump: () => '#node\n"service"', nodels: () => 'mn2\nsn1\nsn2\nxcatmn' },
  });
  t.strictSame(await locateServiceNodes(virtual, Deadline.in(600_000)), [sn1, { name: 'sn2', ip: undefined }]);
});

test('a service node passes only if its xcatd uses the database at a virtual address', async (t) => {
  let reply = '';
  machine(t, { programs: { getent, openssl: (args) => (args.includes('10.0.0.3:4001') ? reply : '') } });
  const faultOf = async (text: string) => {
    reply = text;
    return (await askServiceNode(sn1, 4001, virtual)).fault;
  };
  for (const host of ['10.0.0.100', '10.1.0.100;port=5433', 'xcatmn'])
    t.equal(await faultOf(databaseAt(host)), undefined, host);
  for (const host of ['10.0.0.1', 'mn2'])
    t.match(await faultOf(databaseAt(host)), `at ${host}, which is not a virtual address`);
  t.match(await faultOf('<data>dbengine=SQLite</data>'), 'local SQLite');
  t.match(await faultOf(denial), 'without its database');
  t.equal(await faultOf(''), 'no answer');
});

test('a drill waits for a service node to reconnect, and fails if it does not', async (t) => {
  const replies = ['', denial, databaseAt('10.0.0.100')];
  machine(t, { programs: { openssl: () => replies.shift() ?? denial } });
  const prove = (nodes?: (typeof sn1)[]) =>
    testServiceNodes(nodes, { ip: '10.0.0.100', extraIps: [], site: unknownSite }, new AbortController().signal);
  t.match(await prove([sn1]), [{ service: 'sn1', result: 'passed' }]);
  t.match(await prove([sn1]), [{ service: 'sn1', result: 'failed', detail: /denies requests/ }]);
  t.match(await prove(), [{ result: 'skipped' }], 'it says so if the service nodes are unknown');
});

/** The result of the check service-nodes for the nodes sn1 and sn2. */
async function checkResult(t: Test, programs: Record<string, Program>) {
  const facts = await goodFacts();
  machine(t, {
    programs: { tabdump: () => '#node\n"service"', nodels: () => 'sn1\nsn2', ...programs },
    simulatedTime: true,
  });
  const nodes = await locateServiceNodes(virtual, Deadline.in(600_000));
  const known = await Promise.all(nodes.map((node) => askServiceNode(node, 3001, virtual)));
  return runCheck(checkById('service-nodes').judge, { ...facts, serviceNodes: { known } });
}

const hangsFor = (slow: string): Program => {
  return ([, name]) => (name === slow ? null : sn1.ip);
};
const working = () => databaseAt('10.0.0.100');

for (const [title, programs, severity, evidence] of [
  [
    'a name does not exist',
    { getent: ([, name]) => addresses[name] ?? { code: 2 }, openssl: working },
    'warning',
    /^sn2: the name does not resolve$/,
  ],
  ['the lookup of a name hangs', { getent: hangsFor('sn2'), openssl: working }, 'unknown', /^sn2: .* sn2 timed out$/],
  [
    "the lookup of the database's host hangs",
    { getent: hangsFor('db'), openssl: () => databaseAt('db') },
    'unknown',
    /^sn1.*sn2: .* db timed out$/,
  ],
  [
    'a lookup hangs, and another service node has a fault',
    { getent: hangsFor('sn2'), openssl: () => denial },
    'warning',
    /^sn1: xcatd denies.*; sn2: .*timed out$/,
  ],
  ['xcatd is silent', { getent: () => sn1.ip, openssl: () => null }, 'unknown', /xcatd has not answered in 20 s$/],
  ['the connection is refused', { getent: () => sn1.ip, openssl: () => ({ code: 1 }) }, 'warning', /no answer$/],
] as const) {
  test(`the result of service-nodes is ${severity} if ${title}`, async (t) => {
    t.match(await checkResult(t, programs), { severity, evidence });
  });
}

test('a drill skips a service node whose lookup hangs, and fails one whose xcatd stays silent', async (t) => {
  machine(t, { programs: { getent: () => null, openssl: () => null }, simulatedTime: true });
  const target = { ip: '10.0.0.100', extraIps: [], site: unknownSite };
  t.match(await testServiceNodes([sn1, { name: 'sn2' }], target, new AbortController().signal), [
    { service: 'sn1', result: 'failed' },
    { service: 'sn2', result: 'skipped', detail: /timed out/ },
  ]);
});
