import { type Test, test } from 'tap';
import { describeDrill } from '../../../../../lib/commands/cli/drill';
import { Deadline } from '../../../../../lib/ocf/deadline';
import * as managedServices from '../../../../../lib/resources/services/required/managed-services';
import * as requiredServices from '../../../../../lib/resources/services/required/required-services';
import { machine } from '../../../agents/machine';

const lib = '../../../../../lib';
const withUnits = (names: string) => names.split(' ').map((name) => ({ name, unit: name }));

/** The coverage on mn2, where the plan has xcatd and TFTP. */
function coverage(t: Test, running: string, expected: string | undefined, except = '') {
  const attrd_updater = () => `value="${withUnits(running).map(({ name, unit }) => `${name}:${unit}`)}"`;
  const services = withUnits('xcatd named conserver goconserver nfs ntp');
  const { servicesToTest } = t.mockRequire(`${lib}/commands/failover/drill/coverage`, {
    [`${lib}/readiness/questions`]: { ask: async () => ({ services }) },
    [`${lib}/resources/services/required/managed-services`]: managedServices,
    [`${lib}/resources/services/required/required-services`]: requiredServices,
  });
  const record = expected && JSON.stringify({ expected: withUnits(expected) });
  const files = record ? { '/shared/.xcatha/luggage/resource-xcat-services.json': record } : {};
  machine(t, { files, programs: { attrd_updater } });
  return servicesToTest('mn2', ['xcatd', 'tftp'], { 'xcat-services': { except } }, '/shared', Deadline.in(60_000));
}

test('a service that was down when the drill began is tested once a move has started it', async (t) => {
  t.strictSame(await coverage(t, 'xcatd named goconserver', undefined, 'nfs,ntp'), {
    services: ['xcatd', 'named', 'goconserver', 'tftp'],
    unasked: [],
  });
});

test('a service that should run is tested even if it stays down', async (t) => {
  const { services } = await coverage(t, 'xcatd', 'xcatd goconserver');
  t.strictSame(services, ['xcatd', 'goconserver', 'tftp']);
});

test('an untested service is listed, unless it is excluded, not installed or an unused NFS server', async (t) => {
  const { unasked } = await coverage(t, 'xcatd ntp', 'xcatd ntp', 'named,conserver');
  t.strictSame(unasked, [
    { service: 'goconserver', detail: 'mn2 does not report it as running' },
    { service: 'ntp', detail: 'it did not answer NTP requests before the drill' },
  ]);
});

test("the report's last line lists the untested services", async (t) => {
  const steps = ['prove', 'prove-back'].map((id) => ({ id, title: id, result: 'passed', detail: '', seconds: 1 }));
  const services = [
    { node: 'mn2', service: 'dhcpd', result: 'passed', detail: 'answered' },
    { node: 'mn1', service: 'dhcpd', result: 'skipped', detail: 'no control port' },
  ];
  const unasked = ['mn2', 'mn1'].map((node) => ({ node, service: 'goconserver', detail: 'down' }));
  const text = describeDrill({ result: 'passed', from: 'mn1', to: 'mn2', activeNode: 'mn1', steps, services, unasked });
  t.match(text, /\ndrill passed: mn1 is the active node; not asked: dhcpd on mn1, goconserver\n$/);
  t.equal(text.match(/^ +skipped goconserver +down$/gm)?.length, 2);
});
