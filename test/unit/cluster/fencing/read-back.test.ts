import { test } from 'tap';
import { deviceChanges } from '../../../../lib/cluster/fencing/parameter-changes';
import { verifyStoredDevices } from '../../../../lib/cluster/fencing/review';
import { cluster, device, ipmi, request } from './clusters';

const wanted = [request('mn1', 'fence_ipmilan', { ip: '10.0.1.11', password: 'Grüße1' })];
const stored = (password: string) => cluster([ipmi('fence-mn1', 'mn1', { ip: '10.0.1.11', password })]);

test('a fence parameter that was altered in the CIB is reported by name, without its value', async (t) => {
  verifyStoredDevices(wanted, await stored('Gr&#252;&#223;e1'));
  const altered = await stored('Gr&amp;#252;&amp;#223;e1');
  t.throws(() => verifyStoredDevices(wanted, altered), {
    id: 'value-altered',
    message: /^password of fence-mn1 did not arrive(?!.*Gr)/,
  });
  t.match(deviceChanges(altered, wanted), [{ names: ['password'] }]);
  t.same(deviceChanges(await stored('Gr&#252;&#223;e1'), wanted), [], 'an identical device needs no change');
});

test('provides=unfencing that a template has omitted is reported', async (t) => {
  const cib = await cluster([device('fence-all', 'fence_scsi')]);
  t.throws(() => verifyStoredDevices([request('all', 'fence_scsi')], cib), { message: /^meta provides of fence-all/ });
});
