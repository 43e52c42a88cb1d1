import { test } from 'tap';
import { remedyText } from '../../../../lib/findings/remedy';
import * as addresses from '../../../../lib/host/network/ip-address';
import { makePair } from '../../../../lib/readiness/comparison/pair';
import { routeFinding } from '../../../../lib/readiness/comparison/state-findings';
import { listing } from '../../commands/check/reports';

const link = (to: string) => ({ to, via: '' });
const gateway = (via: string, to = '0.0.0.0/0') => ({ to, via });
const bmcs = { 'ipmi.bmc': ['10.148.0.11', '10.148.0.99', '10.148.1.1'] };

/** The pair as the passive mn2 sees it. */
function pair(active, passive, { ignored = [], isForTakeover = true, ...tables } = {}) {
  const usual = listing().scope;
  const scope = { ...usual, tables: { ...usual.tables, networks: [], managed: bmcs, ...tables } };
  const mn1 = { ...listing({ scope, routes: active, isActive: true, ignored }), node: 'mn1' };
  return makePair({ ...listing({ scope, routes: passive }), node: 'mn2' }, mn1, 'mn1', isForTakeover);
}

function judged(...args: Parameters<typeof pair>) {
  const found = routeFinding(pair(...args));
  return { ...found, remedy: remedyText(found.remedy ?? '') };
}

test('a network of BMCs that only the active node is in is reported once, although the networks table lacks it', async (t) => {
  t.match(judged([link('10.148.0.0/16')], []), {
    severity: 'warning',
    evidence: /^10\.148\.0\.0\/16 \(10\.148\.0\.11 in ipmi\.bmc\) has no route on mn2 and is connected on mn1$/,
    remedy: 'connect mn2 to 10.148.0.0/16;',
  });
  const usual = gateway('10.1.1.1');
  t.match(judged([usual, gateway('10.88.0.250', '10.148.1.0/24')], [usual]), {
    evidence: /^10\.148\.1\.0\/24 \(10\.148\.1\.1 in ipmi\.bmc\) has only the default route on mn2/,
    remedy: 'on mn2: ip route replace 10.148.1.0/24 via 10.88.0.250;',
  });
  const wide = { networks: ['10.0.0.0/8'] };
  t.equal(judged([usual, link('10.148.0.0/16')], [usual], wide).severity, 'warning', 'inside a network of the table');
  t.equal(judged([link('fd00:1::/64')], [usual], { managed: { 'hosts.ip': ['fd00:1::5'] } }).severity, 'warning');
});

test('a network that only the passive node is in is a warning, and leaves that node ready', async (t) => {
  t.equal(judged([], [link('10.148.0.0/16')]).severity, 'ok');
  t.match(judged([], [link('10.148.0.0/16')], { isForTakeover: false }), { remedy: 'connect mn1 to 10.148.0.0/16' });
});

test('different routes are not reported if both hosts reach the managed addresses', async (t) => {
  for (const [what, active, passive, options] of [
    ['other prefixes', [link('10.148.0.0/16')], [link('10.148.0.0/23')]],
    ['other gateways', [gateway('10.1.1.1', '10.148.0.0/16')], [gateway('10.2.2.2', '10.148.0.0/16')]],
    ['a link and a gateway', [link('10.148.0.0/16')], [gateway('10.2.2.2', '10.148.0.0/16')]],
    ['other default routes', [gateway('10.1.1.1')], [gateway('10.2.2.2')]],
    ['neither has a route', [], []],
    ['a network that no table names', [link('172.17.0.0/16')], []],
    ['too many routes to compare', [link('10.148.0.0/16')], undefined],
    ['an active node with an earlier release', [link('10.148.0.0/16')], [], { managed: undefined }],
  ])
    t.equal(judged(active, passive, { isForTakeover: false, ...options }).severity, 'ok', what);
});

test('a network is reported only once, and not at all if the ignore file names it', async (t) => {
  const networks = ['10.148.0.0/23'];
  const only = (options) => judged([link('10.148.0.0/16')], [], options);
  t.equal(only({ networks }).evidence, '10.148.0.0/23 has no route on mn2 and is connected on mn1');
  t.equal(only({ networks, ignored: networks }).severity, 'ok');
  t.equal(only({ ignored: ['10.148.0.0/16'] }).severity, 'ok');
});

test('the most specific route counts, and of equal ones the first', async (t) => {
  const routes = [gateway('10.1.1.1', '10.0.0.0/8'), gateway('10.2.2.2', '10.9.0.0/16'), link('10.9.0.0/16')];
  const { evidence } = judged([...routes, link('10.9.0.0/24'), link('::/0')], [], { networks: ['10.9.0.0/20'] });
  t.match(evidence, /^10\.9\.0\.0\/20 has no route on mn2 and is routed via 10\.2\.2\.2 on mn1/);
});

test('the work grows linearly with the number of networks and routes', async (t) => {
  let calls = 0;
  const counted = Object.entries(addresses).map(([name, work]) => [
    name,
    (...args) => {
      calls++;
      return work(...args);
    },
  ]);
  const mocked = t.mockRequire('../../../../lib/readiness/comparison/state-findings', {
    '../../../../lib/host/network/ip-address': Object.fromEntries(counted),
  });
  const workFor = (count: number) => {
    const networks = Array.from({ length: count }, (_, at) => `10.${at >> 8}.${at & 255}.0/24`);
    const managed = { 'ipmi.bmc': networks.map((network) => network.replace('0/24', '9')) };
    calls = 0;
    const found = mocked.routeFinding(pair(networks.map(link), networks.slice(1).map(link), { networks, managed }));
    t.equal(found.evidence, '10.0.0.0/24 has no route on mn2 and is connected on mn1');
    return calls;
  };
  const [few, many] = [workFor(100), workFor(1000)];
  t.ok(few >= 100 && many <= 11 * few, `${few} calls on addresses for 100 networks, ${many} for 1000`);
});

test('advice for one host does not introduce the command for the other', async (t) => {
  const options = { isForTakeover: false, networks: ['10.148.0.0/16', '10.149.0.0/16'] };
  const { remedy } = judged([link('10.148.0.0/16')], [gateway('10.1.1.1', '10.149.0.0/16')], options);
  t.match(remedy, 'on mn1: ip route replace 10.149.0.0/16 via 10.1.1.1;');
  t.match(remedy, 'connect mn2 to 10.148.0.0/16;');
});
