import { type Test, test } from 'tap';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { savedStateIn } from '../../../../../lib/resources/saved-state/saved-state';
import { dropDataRecords, readDataRecord, saveServiceFiles } from '../../../../../lib/resources/services/data/record';
import { machine } from '../../../agents/machine';

const record = {
  madeFor: 'kea-dhcp4-server /etc/kea',
  interfaces: ['eth1'],
  addresses: [{ nic: 'eth1', ip: '10.1.0.1', prefix: 24 }],
  files: {},
};

/** The record after a save on a host that has only Kea, and no address on eth1. */
async function savedWith(t: Test, interfaces: readonly string[]) {
  machine(t, {
    files: {
      '/etc/kea/kea-dhcp4.conf': JSON.stringify({ Dhcp4: { 'interfaces-config': { interfaces } } }),
      '/shared/.xcatha/luggage/service-dhcpd.json': JSON.stringify(record),
      '/sys/class/net/eth1/operstate': 'down\n',
    },
  });
  const savedState = savedStateIn('/shared', Deadline.in(60_000));
  await saveServiceFiles(['dhcpd'], savedState);
  return readDataRecord(savedState, 'dhcpd');
}

test("an interface that is new in Kea's configuration is recorded for the next node", async (t) => {
  t.strictSame((await savedWith(t, ['eth0'])).interfaces, ['eth0']);
});

test('an interface that has lost its link keeps its recorded network', async (t) => {
  t.strictSame(await savedWith(t, ['eth1']), record);
});

test("the rollback of a set-up deletes the records of the services' data, but not the data or other saved state", async (t) => {
  const saved = (name: string) => [`/shared/.xcatha/luggage/${name}.json`, '{}'];
  const staying = Object.fromEntries([saved('hosts'), saved('root-keys'), ['/shared/etc/kea/kea-dhcp4.conf', '{}']]);
  const going = Object.fromEntries(['service-dhcpd', 'accepted-named', 'failed-named', 'kept-conserver'].map(saved));
  const mn1 = machine(t, { files: { ...staying, ...going } });
  await dropDataRecords(savedStateIn('/shared', Deadline.in(60_000)));
  t.strictSame(mn1.files(), staying);
});
