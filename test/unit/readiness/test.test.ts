import { test } from 'tap';
import { endedOperations } from '../../../lib/cluster/state/history';
import { allChecks } from '../../../lib/commands/check/inspect';
import { isReadinessTestDue } from '../../../lib/commands/daemons/readiness-duties';
import { findingText, problem } from '../../../lib/findings/finding';
import { minimumClockOffset } from '../../../lib/readiness/ask-active-node';
import { pendingComparisonResult, reasonsNotReady, type TestFacts } from '../../../lib/readiness/judge';
import type { Verdict } from '../../../lib/readiness/messages';
import { publicPorts, type Requirements, unknownRequirements } from '../../../lib/readiness/requirements';
import { readinessRules } from '../../../lib/readiness/rules';
import { isExemptFromReporting, judgeReadiness, withoutFailedDrill } from '../../../lib/readiness/verdict';
import { storage } from '../commands/check/defects/edits';
import { drbdFacts } from '../commands/check/drbd-samples';
import { comparison } from '../commands/check/reports';
import {
  checked,
  clusterOf,
  descriptions,
  goodFacts,
  lossForecast,
  passiveFacts,
  record,
} from '../commands/check/samples';
import { remedyLines } from '../printed';

const service = { programs: [], users: [], groups: [] };
const needs: Requirements = {
  services: [
    {
      ...service,
      name: 'named',
      units: ['named'],
      users: ['www'],
      sockets: [{ protocol: 'udp', port: 53, address: '10.88.0.100' }],
    },
    { ...service, name: 'xcatd', units: ['xcatd'], sockets: [{ protocol: 'tcp', port: 3001, address: '*' }] },
    { ...service, name: 'goconserver', units: ['goconserver'], sockets: [] },
  ],
  interfaces: { dhcp: '', networks: ['eth0', 'gone0'] },
  owners: { users: [33], groups: [] },
  web: { port: 80, addresses: [], urls: [] },
  gateways: [],
};
const exchanged = { activeNode: 'mn2', needs, blocked: [], clockAhead: 0 };
const unit = (name: string, installed: boolean) => ({
  name,
  realName: name,
  installed,
  enabled: false,
  running: false,
});
const holder = {
  protocol: 'udp',
  port: 53,
  address: '*',
  nic: undefined,
  pid: 7,
  program: 'dnsmasq',
  unit: 'dnsmasq',
} as const;

const bmcName = { name: 'mn2-bmc', place: 'fence-mn2', device: 'fence-mn2', address: '10.88.0.202' };

/** Tests a passive node that is healthy except for `changes`. Returns why it is not ready, and which facts were queried. */
async function tested(changes: Partial<TestFacts> = {}) {
  const facts: TestFacts = {
    ...(await passiveFacts()),
    exchanged,
    needs: { known: needs },
    consoleServers: ['conserver'],
    siteUnits: { known: [] },
    neededUnits: { known: [unit('named', true), unit('xcatd', true), unit('goconserver', false)] },
    missingRequirements: { known: [] },
    programFaults: { known: [] },
    webServerError: { known: undefined },
    webFaults: { known: [] },
    gatewayFaults: { known: [] },
    moduleFailure: { known: undefined },
    missingLocales: { known: [] },
    missingPaths: { known: [] },
    portHolders: { known: [] },
    link: { known: 'up' },
    mountNeeds: { known: { agents: [], types: [] } },
    disks: { known: { faults: [], remarks: [] } },
    devicesWithoutAgent: [],
    knowsNewerData: false,
    ...changes,
  };
  const asked: string[] = [];
  const questions = Object.entries(facts).map(([name, answer]) => [name, async () => asked.push(name) && answer]);
  const reasons = await reasonsNotReady(Object.fromEntries(questions), allChecks);
  return { asked, texts: reasons.map(findingText), reasons: reasons.map(({ id, evidence }) => `${id}: ${evidence}`) };
}

test('a healthy node is ready, and neither the database nor the virtual address is queried', async (t) => {
  const { reasons, asked } = await tested();
  t.same(reasons, []);
  t.same(
    asked.filter((name) => /database|tables|xcatd|otherHolder|owners/.test(name)),
    [],
  );
  t.equal(new Set(asked).size, asked.length, 'each fact is queried once');
});

test('an enforcing node is not ready without its module, or while the shared data lacks labels', async (t) => {
  const policy = { hasModule: true, hasEquivalence: true, mislabelled: [] };
  const reasons = async (mode, labelFault, lacks = {}) => {
    const known = { selinuxMode: mode, hostPolicy: { ...policy, ...lacks }, needs: { ...needs, labelFault } };
    const facts = Object.entries(known).map(([name, value]) => [name, { known: value }]);
    return (await tested(Object.fromEntries(facts))).reasons;
  };
  t.strictSame(await reasons('enforcing', undefined), []);
  t.match(await reasons('enforcing', undefined, { hasModule: false }), [/^selinux: .* module xcatha$/]);
  t.match(await reasons('enforcing', 'files'), [/^selinux: .* the shared data lacks labels$/]);
  t.match(await reasons('enforcing at boot', 'disabled'), [/^selinux: .* mn2 has SELinux disabled$/]);
  t.match(await reasons('enforcing', 'storage'), [/^selinux: .* cannot hold SELinux labels/]);
  t.match(await reasons('enforcing', 'unknown'), [/^selinux: mn2 could not read the SELinux labels/]);
  t.strictSame(await reasons('permissive', 'files', { hasModule: false }), [], 'a permissive one can take over');
});

test("DRBD's fence-peer handler is examined on the node that would need it", async (t) => {
  const { cluster } = await drbdFacts({ on: 'mn1', configuration: { hostname: 'mn1.example.org' } });
  t.match((await tested({ cluster })).reasons, [/^drbd-settings: the host name is mn1.example.org/]);
});

test('an interface that only the active node lacks does not count', async (t) => {
  const addresses = [
    { nic: 'eth0', ip: '10.88.0.1', prefix: 24 },
    { nic: 'gone0', ip: '10.99.0.1', prefix: 24 },
  ];
  const { reasons } = await tested({ addresses: { known: addresses } });
  t.strictSame(
    reasons.filter((reason) => reason.startsWith('nodes-interfaces')),
    [],
  );
});

test('after an upgrade of both hosts, neither check nor the readiness test goes by the records of the set-up', async (t) => {
  const former = { xcatVersion: '2.18.0', accounts: { users: { www: 48 }, groups: {} }, addresses: [] };
  const good = await goodFacts();
  const outdated = storage({ records: [record('mn1', former), record('mn2', former)] })(good);
  t.strictSame((await tested(outdated)).reasons, []);
  const faults = checked({ ...good, ...outdated }).filter(({ state }) => state !== 'ok' && state !== 'skipped');
  t.strictSame(faults, []);
});

test('check on the active node finds the interface that keeps the passive node from being ready', async (t) => {
  const { reasons } = await tested({
    linksDown: { known: ['eth0'] },
    needs: { known: { ...needs, interfaces: { dhcp: '', networks: ['eth0:0'] } } },
  });
  const results = checked(await goodFacts({ descriptions: descriptions('mn1', { linksDown: ['eth0'] }) }));
  t.strictSame(reasons, [`nodes-interfaces: ${results.find(({ id }) => id === 'nodes-interfaces').evidence}`]);
});

test('files and settings that only the active node lacks do not affect readiness', async (t) => {
  const active = {
    node: 'mn2',
    forwarding: { 'net.ipv4.ip_forward': '0' },
    routes: [],
    servesTime: { '10.88.0.0/24': false },
  };
  const lacking = { xcat: {}, credentials: {} };
  t.same((await tested({ comparison: comparison(active, lacking) })).reasons, []);
  const mixed = { synclists: { '/etc/passwd': 'x' }, credentials: { '~bob/.xcat': 'd' } };
  t.same((await tested({ comparison: comparison(active, mixed) })).reasons, [
    'nodes-synclists: /etc/passwd differs on mn2 (its report is 60 s old)',
    'nodes-credentials: ~bob/.xcat is missing on mn1 (its report is 60 s old)',
  ]);
});

test('a source of a synclist that only the passive node has affects readiness', async (t) => {
  t.match((await tested({ comparison: comparison({ node: 'mn2' }, { synclists: {} }) })).reasons, [
    /^nodes-synclists: \/etc\/passwd is missing on mn2/,
  ]);
});

test('a service configuration that either node lacks affects readiness, but other files, packages and jobs do not', async (t) => {
  const withReport = async (report: TestFacts['comparison']) => (await tested({ comparison: report })).reasons;
  t.match(await withReport(comparison({ node: 'mn2' }, { services: {} })), [
    /^nodes-files: .*rsyslog.conf is missing on mn2/,
  ]);
  const jobs = [{ file: 'a.timer', place: 'a.timer', id: 'a', digest: 'b', isForXcat: true }];
  t.same(await withReport(comparison({ node: 'mn2', jobs }, { other: {}, packages: {} })), []);
});

test('a node that cannot be compared is not ready, for one reason', async (t) => {
  const withReport = async (report: TestFacts['comparison']) => (await tested({ comparison: report })).reasons;
  const unread = (obstacle, more = {}) =>
    withReport({ known: { ...comparison().known, others: [{ node: 'mn2', obstacle }], ...more } });
  const because = (why: string) => [`nodes-reporting: the hosts are not compared: ${why}`];
  t.same(await unread('other-release'), because('mn2 runs another release of xcatha'));
  t.same(await unread('other-key'), because('mn2 has another key, or none'));
  t.same(await unread('other-key', { own: undefined }), because('this node has no key for the reports'));
  t.same(await unread('', { own: undefined, others: [] }), because('this node has no key for the reports'));
  t.same(await unread('', { others: [{ node: 'mn3', obstacle: 'other-key' }] }), [], 'only the active node counts');
  t.same(await unread('damaged'), ['nodes-reporting: the hosts are not compared: the report of mn2 is incomplete']);
  t.same(await withReport({ why: 'the disk fails' }), ['nodes-reporting: a test failed: the disk fails']);
});

test('each fault gives one reason', async (t) => {
  const cases: [Partial<TestFacts>, RegExp][] = [
    [
      { missingRequirements: { known: [{ unit: 'site-db.service', requiredBy: 'xcatd.service' }] } },
      /^standby-units: xcatd.service requires the unit site-db.service/,
    ],
    [{ neededUnits: { known: [unit('named', false)] } }, /^standby-units: the unit named is masked/],
    [{ siteUnits: { known: [unit('slurmctld', false)] } }, /^standby-units: the unit slurmctld/],
    [
      {
        neededUnits: { known: [unit('named', false)] },
        programFaults: { known: [{ service: 'named', fault: 'missing' }] },
        roleServices: { known: { running: [], missing: [{ name: 'named', unit: 'named' }] } },
      },
      /^services-installed: /,
    ],
    [
      { missingPaths: { known: [{ unit: 'named', path: '/var/log/q' }] } },
      /^standby-paths: .*named names \/var\/log\/q/,
    ],
    [{ missingLocales: { known: ['de_DE.UTF-8'] } }, /^standby-locales: .*de_DE/],
    [{ accounts: { known: { users: {}, groups: {} } } }, /^standby-accounts: named lacks the user www$/],
    [{ accounts: { known: { users: { www: 34 }, groups: {} } } }, /^nodes-accounts: user 33/],
    [{ portHolders: { known: [holder] } }, /^standby-ports: udp port 53 of named is held by process 7 \(dnsmasq/],
    [{ portHolders: { known: [{ ...holder, protocol: 'tcp', port: 3001, address: '127.0.0.1' }] } }, /tcp port 3001/],
    [{ knowsNewerData: true }, /^standby-data: this node knows of newer data than mn2 serves/],
    [{ link: { known: 'absent' } }, /^standby-link: this node has no interface eth0/],
    [{ linksDown: { known: ['eth0'] } }, /^nodes-interfaces: .*eth0, which has no address on mn1/],
    [{ disks: { known: { faults: [problem('/dev/sdb is missing', 'connect it')] } } }, /^standby-mount: .*\/dev\/sdb/],
    [
      { devicesWithoutAgent: [{ id: 'fence-mn2', agent: 'fence_lab' }] },
      /^standby-fencing: mn2 cannot be fenced.*fence_lab/,
    ],
    [{ dependentNames: { known: [bmcName] } }, /^names-takeover: the name mn2-bmc in fence-mn2 is known only to/],
    [{ dependentNames: { why: 'no answer' } }, /^names-takeover: a test failed: no answer$/],
    [
      { exchanged: { ...exchanged, clockAhead: -300 } },
      /^standby-clock: the clock is at least 300 s behind that of mn2$/,
    ],
    [
      { exchanged: { ...exchanged, unansweredSeconds: 480 } },
      /^nodes-reporting: the test is incomplete, because mn2 has not answered for 8 min$/,
    ],
    [
      { comparedVersions: { known: { xcatVersion: '2.19.0', distribution: 'debian 13' } } },
      /^nodes-versions: .*debian 13/,
    ],
    [{ storage: { why: 'the storage hangs' } }, /^storage-answers: the storage hangs$/],
    [{ moduleFailure: { why: 'perl does not run' } }, /^standby-modules: a test failed: perl does not run$/],
  ];
  for (const [changes, reason] of cases) {
    const { reasons, texts } = await tested(changes);
    t.equal(reasons.length, 1, reasons.join('; '));
    t.match(reasons[0], reason);
    t.notMatch(texts[0], '[object ');
  }
});

test('conditions that cannot hinder a takeover do not affect readiness', async (t) => {
  const harmless = [{ address: '127.0.0.53' }, { nic: 'virbr0' }, { unit: 'xcatd' }].map((one) => ({
    ...holder,
    ...one,
  }));
  t.same((await tested({ portHolders: { known: harmless } })).reasons, []);
  t.same((await tested({ time: { known: { service: undefined, synchronised: false } } })).reasons, []);
  t.same((await tested({ exchanged: { ...exchanged, clockAhead: 30 } })).reasons, []);
  t.same((await tested({ exchanged: { ...exchanged, unansweredSeconds: 200 } })).reasons, []);
});

test("another program may have named's port at an address that is not virtual, but not that of another service", async (t) => {
  const at = (port: number, address: string) => ({ protocol: 'udp', port, address }) as const;
  const services = [
    { ...needs.services[0], sockets: [at(53, '10.88.0.100'), at(53, '192.168.122.1')] },
    { ...needs.services[1], sockets: [at(3001, '10.88.0.100'), at(3001, '192.168.122.1')] },
  ];
  const withHolder = async (port: number, address: string) => {
    const portHolders = { known: [{ ...holder, port, address }] };
    return (await tested({ needs: { known: { ...needs, services } }, portHolders })).reasons;
  };
  t.strictSame(await withHolder(53, '192.168.122.1'), []);
  t.match(await withHolder(53, '10.88.0.100'), [/port 53 of named/]);
  t.match(await withHolder(3001, '192.168.122.1'), [/port 3001 of xcatd/]);
});

test('a fencing device that would fail does not affect readiness if a later level can fence', async (t) => {
  const level = '<fencing-level id="pdu-level" target="mn2" index="2" devices="pdu"/>';
  const withPdu = (cib: string) =>
    cib
      .replace('</resources>', '<primitive id="pdu" class="stonith" type="fence_apc"/>$&')
      .replace('</fencing-topology>', `${level}$&`);
  const { cluster } = await passiveFacts({}, { cib: withPdu });
  const devicesWithoutAgent = [{ id: 'fence-mn2', agent: 'fence_lab' }];
  t.strictSame((await tested({ cluster, devicesWithoutAgent, dependentNames: { known: [bmcName] } })).reasons, []);
});

test('requirements that the active node could not determine are listed as not tested', async (t) => {
  t.same(unknownRequirements({ ...needs, modules: [], locales: [] }), []);
  t.same(unknownRequirements({ ...needs, locales: [], owners: undefined }), [
    'Perl modules',
    'the owners of shared files',
  ]);
});

test('response time is not counted as clock offset', async (t) => {
  t.same(
    [100, 130, 160, 20, 500].map((other) => minimumClockOffset(100, 160, other)),
    [0, 0, 0, 80, -340],
  );
});

const good: Verdict = {
  boot: 'b',
  uptime: 1000,
  at: 0,
  activeAt: 0,
  isCompared: true,
  stateIds: ['a'],
  reasons: [],
  remarks: [],
  blocked: [],
};
const fault = { id: 'room-here', severity: 'warning', evidence: 'full' } as const;

test('a readiness test is due after its interval, sooner after a fault, and at once after a change of either host', async (t) => {
  t.ok(isReadinessTestDue(undefined, {}, 5));
  t.same(
    [1100, 1240].map((uptime) => isReadinessTestDue(good, { own: 'a' }, uptime)),
    [false, true],
  );
  t.same(
    [1010, 1100].map((uptime) => isReadinessTestDue({ ...good, reasons: [fault] }, {}, uptime)),
    [false, true],
  );
  t.ok(isReadinessTestDue(good, { own: 'a', active: 'new' }, 1001));
});

test('an incomplete comparison is repeated at once, and becomes a fault if it lasts', async (t) => {
  t.ok(isReadinessTestDue({ ...good, isCompared: false }, { own: 'a' }, 1001));
  t.notOk(isReadinessTestDue({ ...good, isCompared: false, reasons: [fault] }, { own: 'a' }, 1001));
  const pending = ['mn2 has not listed its files'];
  const first = pendingComparisonResult(pending, 1000);
  t.same(first, { since: 1000, reasons: [], remarks: [`the hosts are not compared yet: ${pending}`] });
  t.same(pendingComparisonResult(pending, 1300, first.since), first);
  t.match(pendingComparisonResult(pending, 1480, first.since).reasons, [
    { id: 'nodes-reporting', evidence: 'for 8 min: mn2' },
  ]);
  t.strictSame(pendingComparisonResult([], 1480, first.since), { reasons: [], remarks: [] });
});

test('a readiness result is valid until it expires, and a missing one is reported only if it was due', async (t) => {
  const recorded = await clusterOf();
  const start = Math.max(...endedOperations(recorded.cib).map(({ ended }) => ended));
  const judged = (seconds: number, verdict?: Partial<Verdict>, node = 'mn2') => {
    const verdicts = new Map(verdict && [['mn1', { ...good, at: start, activeAt: start, ...verdict }]]);
    const all = judgeReadiness({ ...recorded, node }, lossForecast(recorded), { verdicts }, start + seconds);
    return all
      .map((one) => [one.node, one.state, one.ageSeconds, ...one.reasons.map(({ id }) => id)].join(' ').trim())
      .join();
  };
  t.equal(judged(40, {}), 'mn1 ready 40');
  t.equal(judged(40, { reasons: [fault] }), 'mn1 not-ready 40 room-here');
  t.equal(judged(40, { isCompared: false }), 'mn1 untested');
  t.equal(judged(40, { isCompared: false, reasons: [fault] }), 'mn1 not-ready 40 room-here');
  t.equal(judged(500, {}), 'mn1 stale 500 nodes-reporting');
  t.equal(judged(-5000, {}), 'mn1 stale  nodes-reporting', 'the clock was set back');
  t.equal(judged(40, { at: start + 9000 }), 'mn1 ready 40', "the other node's clock does not count");
  t.equal(judged(40, { activeAt: start + 9000 }, 'mn1'), 'mn1 ready 40');
  t.equal(judged(40), 'mn1 untested', 'just after a start');
  t.equal(judged(40, { activeAt: start - 9000 }), 'mn1 untested', 'a verdict from before it was the active node');
  t.equal(judged(500), 'mn1 untested  nodes-reporting', 'its timer does not run');
  const old = { verdicts: new Map([['mn1', { ...good, activeAt: start - 9000 }]]) };
  const excused = [40, 500].flatMap((seconds) =>
    judgeReadiness(recorded, lossForecast(recorded), old, start + seconds).map(isExemptFromReporting),
  );
  t.same(excused, [true, false], 'the attribute becomes stale only when the verdict does');
});

test('a command does not rely on the verdict of a node that has not answered, or runs another release', async (t) => {
  const cluster = await clusterOf();
  const judged = (more) =>
    judgeReadiness(cluster, lossForecast(cluster), { verdicts: new Map([['mn1', good]]), ...more }, 10)[0];
  const answering = (answer) => judged({ answers: new Map([['mn1', answer]]) });
  t.match(answering({ known: { isTested: true } }), { state: 'ready' });
  t.match(answering({ known: { isTested: false } }), { state: 'untested' });
  const faulty = { verdicts: new Map([['mn1', { ...good, reasons: [fault] }]]) };
  t.match(judged({ ...faulty, answers: new Map([['mn1', { known: { isTested: false } }]]) }), { state: 'not-ready' });
  t.match(answering({ why: 'mn1 has not answered' }), { state: 'stale', reasons: [{ evidence: 'not answered' }] });
  t.match(judged({ unreachable: new Map([['mn1', 'mn1 runs another release of xcatha']]) }), {
    state: 'untested',
    reasons: [{ id: 'nodes-reporting', evidence: 'another release' }],
  });
});

test('a missing readiness result is explained only with facts that this node has', async (t) => {
  const recorded = await clusterOf();
  const start = Math.max(...endedOperations(recorded.cib).map(({ ended }) => ended));
  const verdicts = new Map([['mn1', { ...good, at: start, activeAt: start }]]);
  const said = (node: string, seconds: number, isTimerActive: boolean) => {
    const published = { verdicts, isTimerActive };
    const [one] = judgeReadiness({ ...recorded, node }, lossForecast(recorded), published, start + seconds);
    return one.reasons.map((reason) => findingText(reason)).join();
  };
  const look = /systemctl status xcatha-compare.timer xcatha-compare$/;
  for (const isActiveHere of [true, false]) t.match(said('mn2', 500, isActiveHere), /^the verdict of mn1 is late: /);
  t.match(said('mn2', 500, true), look);
  t.match(said('mn1', 500, true), /^the verdict of mn1 is late, although xcatha-compare.timer is active: /);
  t.match(
    said('mn1', 500, false),
    /^xcatha-compare.timer does not run on mn1: .*systemctl start xcatha-compare.timer$/,
  );
  for (const node of ['mn1', 'mn2']) t.match(said(node, -7200, true), /^the verdict of mn1 is dated 2 h in the future/);
  t.equal(said('mn2', -20, true), '', 'a small correction of the clock');
});

test('a cleanup just after a long start does not make the readiness result overdue', async (t) => {
  const end = 1_900_000_000;
  const probe = `<lrm_rsc_op operation="monitor" interval="0" rc-code="0" last-rc-change="${end}"/>`;
  const state = `<node_state uname="mn2"><lrm_resource id="xcat-services">${probe}</lrm_resource></node_state>`;
  const cluster = await clusterOf({ cib: (text) => text.replace('</status>', `${state}$&`) });
  const published = { verdicts: new Map([['mn1', { ...good, activeAt: end - 900 }]]) };
  const stateAfter = (seconds: number) =>
    judgeReadiness(cluster, lossForecast(cluster), published, end + seconds)[0].state;
  t.strictSame([stateAfter(40), stateAfter(400)], ['untested', 'stale']);
});

test('a node that has rebooted and is not probed yet is not reported as late', async (t) => {
  const cluster = await clusterOf({
    cib: (text) => text.replace(/(<node_state [^>]*uname="mn1"[^>]*>).*?(<\/node_state>)/s, '$1$2'),
  });
  const [one] = judgeReadiness(cluster, lossForecast(cluster), { verdicts: new Map() }, Date.now() / 1000);
  t.match(one, { state: 'untested', remarks: [/first test has not finished/] });
});

test('a node in standby is not ready, even if its readiness test has passed', async (t) => {
  const cluster = await clusterOf({
    mon: (text) => text.replace(/(<node name="mn1"[^>]* standby=)"false"/, '$1"true"'),
  });
  const [one] = judgeReadiness(cluster, lossForecast(cluster), { verdicts: new Map([['mn1', good]]) }, 10);
  t.match(one, { state: 'not-ready', reasons: [{ id: 'cluster-nodes', evidence: 'mn1 is in standby' }] });
});

test("the advice for a blocked port has firewalld's commands, if it is firewalld that blocks", async (t) => {
  const blocked = [{ protocol: 'udp', port: 53, service: 'named' }];
  const advice = async (firewalld) => {
    const facts = { ...(await passiveFacts()), exchanged: { ...exchanged, blocked }, firewalld };
    return readinessRules['standby-firewall'](facts as TestFacts)[0].remedy;
  };
  const remedy = await advice({ known: { commands: ['firewall-cmd a', 'firewall-cmd b'] } });
  t.strictSame(remedyLines(remedy), ['open them:', '  firewall-cmd a', '  firewall-cmd b']);
  for (const other of [{ known: { commands: [] } }, { why: 'firewalld does not run', applies: false }])
    t.match(await advice(other), /^allow traffic from the compute nodes, and from mn2/);
});

test('the firewall may close the port of a database that no service node uses', async (t) => {
  const sockets = [{ protocol: 'tcp', port: 5432, address: '*' }];
  const services = [...needs.services, { ...service, name: 'postgresql', units: ['postgresql'], sockets }];
  const ports = (localService) => publicPorts({ ...needs, services, localService }).map(({ port }) => port);
  t.same(ports(undefined), [53, 3001, 5432]);
  t.same(ports('postgresql'), [53, 3001]);
});

test('a failed drill makes a node not ready, but does not prevent the next drill', async (t) => {
  const note =
    '<instance_attributes id="n"><nvpair id="d" name="xcatha-drill-failed" value="04:00Z: http"/></instance_attributes>';
  const cluster = await clusterOf({
    cib: (text) => text.replace(/<node id="1" uname="mn1"\/>/, `<node id="1" uname="mn1">${note}</node>`),
  });
  const [found] = judgeReadiness(cluster, lossForecast(cluster), { verdicts: new Map([['mn1', good]]) }, 10);
  t.match(found, {
    state: 'not-ready',
    reasons: [{ id: 'standby-drill', evidence: /failed on mn1 at 04:00Z: http$/ }],
  });
  t.match(JSON.stringify(found?.reasons), 'crm_attribute --node mn1 --name xcatha-drill-failed --delete');
  t.strictSame(found && withoutFailedDrill(found), { ...found, state: 'ready', reasons: [] });
});
