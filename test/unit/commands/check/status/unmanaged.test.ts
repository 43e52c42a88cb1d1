import { test } from 'tap';
import { isXcatdFaultReported } from '../../../../../lib/inspection/rules/xcatd-fault';
import { reasonWithIndex } from '../../../../../lib/ocf/problem-list';
import { checked, goodFacts } from '../samples';
import { degradedMonitor, statusText } from './support';

// test/conformance/stopped.ts runs the remedies.

const unmanage = (id: string) => (text: string) =>
  text.replace(new RegExp(`(id="${id}"[^>]*managed=)"true"`), '$1"false"');

const reasons = [
  '[service-stopped] xcatd was stopped outside the cluster, which starts it again unless it is unmanaged',
  // The words of release 0.6.0.
  '[service-stopped] xcatd was stopped outside the cluster, which starts it again within a minute',
  '[config-rejected] dhcpd is down: line 85: semicolon expected',
];

test('no start is promised for a service of an unmanaged resource', async (t) => {
  for (const reason of reasons) {
    const text = statusText(await goodFacts({}, { cib: degradedMonitor(reason), mon: unmanage('xcat-services') }));
    t.match(text, 'stays down until xcat-services is managed again');
    t.notMatch(text, /within a minute|starts it again/);
  }
});

test('the reason is unchanged if only another resource is unmanaged', async (t) => {
  for (const reason of reasons)
    t.match(statusText(await goodFacts({}, { cib: degradedMonitor(reason), mon: unmanage('xcat-db') })), reason);
});

const unchanged = (text: string) => text;
const nodeMaintenance = (node: string) => (text: string) =>
  text.replace(new RegExp(`(<node name="${node}"[^>]*maintenance=)"false"`), '$1"true"');
const maintenanceSet = '<meta_attributes id="m"><nvpair id="m-1" name="maintenance" value="true"/></meta_attributes>';

/** The facts of a pair whose xcat-services is degraded and unmanaged, after further edits. */
function degradedFacts({ cib = unchanged, mon = unchanged, reason = reasons[2] }) {
  const edits = {
    cib: (text: string) => cib(degradedMonitor(reason)(text)),
    mon: (text: string) => mon(unmanage('xcat-services')(text)),
  };
  return goodFacts({}, edits);
}

for (const [when, edits] of Object.entries({
  'the cluster is in maintenance': {
    mon: (text) => text.replace('maintenance-mode="false"', 'maintenance-mode="true"'),
  },
  'its node is in maintenance': { mon: nodeMaintenance('mn2') },
  'the group is in maintenance': { cib: (text) => text.replace('</group>', `${maintenanceSet}$&`) },
  'the monitors are disabled': { cib: (text) => text.replaceAll('<op ', '<op enabled="false" ') },
})) {
  test(`a degraded report is shown as old while ${when}`, async (t) => {
    const facts = await degradedFacts(edits);
    t.match(statusText(facts), /but was degraded when it was last monitored.*semicolon.*may no longer be true/);
    t.match(checked(facts).find(({ id }) => id === 'group-degraded').evidence, 'may no longer be true');
  });
}

test('in maintenance, a fault that the service still has is shown once, and as current', async (t) => {
  const problem = 'dhcpd is down, and stays down until xcat-services is managed again: line 85: semicolon expected';
  const paused = await degradedFacts({ mon: nodeMaintenance('mn2') });
  const withProblem = (text: string) => ({
    ...paused,
    services: { known: [{ name: 'dhcpd', units: ['isc-dhcp-server'], problem: text }] },
  });
  const text = statusText(withProblem(problem));
  t.strictSame(text.match(/semicolon expected|may no longer be true/g), ['semicolon expected']);
  t.match(statusText(withProblem('dhcpd: isc-dhcp-server has no process')), 'may no longer be true');
});

test('the report of a resource that is only unmanaged is current, because its monitors go on', async (t) => {
  for (const edits of [{}, { mon: nodeMaintenance('mn1') }]) {
    const text = statusText(await degradedFacts(edits));
    t.match(text, 'but is degraded');
    t.notMatch(text, 'may no longer be true');
  }
});

test('only a current report of a lock explains a slow xcatd, and offers to end the session', async (t) => {
  const reason = '[db-locked] idle session of root holds a lock; run: mariadb-admin kill 7';
  const current = await degradedFacts({ reason });
  t.equal(isXcatdFaultReported(current), true);
  t.match(statusText(current), 'kill 7');

  const old = await degradedFacts({ reason, mon: nodeMaintenance('mn2') });
  t.equal(isXcatdFaultReported(old), false);
  t.notMatch(statusText(old), 'kill 7');
});

const unmanagedStatus = async (reason: string) => statusText(await degradedFacts({ reason }));

test('the id of a reason decides the advice, whatever its wording', async (t) => {
  const rejected = '[config-rejected] dhcpd does not run: line 85';
  t.match(statusText(await goodFacts({}, { cib: degradedMonitor(rejected) })), /repair its .* within a minute/);
  t.match(await unmanagedStatus(rejected), /managed again: line 85.*repair its configuration on mn2(?!;)/);
  const stopped = await goodFacts({}, { cib: degradedMonitor('[service-stopped] xcatd has been stopped by hand') });
  t.equal(isXcatdFaultReported(stopped), true);
  const other = await goodFacts({}, { cib: degradedMonitor('[service-stopped] goconserver has been stopped') });
  t.equal(isXcatdFaultReported(other), false);
});

test('words that a reason only quotes decide nothing', async (t) => {
  const reason = '[service-unchecked] the request to named failed: Network is down: sendto';
  const text = await unmanagedStatus(reason);
  t.match(text, reason);
  t.notMatch(text, 'repair its configuration');
});

test('a problem that follows another one in a reason keeps its id and subject', async (t) => {
  const reason = reasonWithIndex([
    { id: 'service-missing', message: 'tftp is missing' },
    { id: 'config-rejected', message: 'dhcpd is down: line 85' },
    {
      id: 'service-stopped',
      message: 'someone ended it outside the cluster, which starts it',
      details: { subject: 'xcatd' },
    },
  ]);
  const text = await unmanagedStatus(reason);
  t.match(text, /dhcpd is down, and stays down .* outside the cluster, and stays down .*repair its configuration/);
  t.equal(isXcatdFaultReported(await goodFacts({}, { cib: degradedMonitor(reason) })), true);
});
