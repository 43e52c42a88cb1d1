import { type Test, test } from 'tap';
import type { FenceDeviceSpec } from '../../../../lib/cluster/fencing/request';
import * as agents from '../../../../lib/pacemaker/fencing/run-agent';
import { cluster, ipmi, request } from './clusters';

const newPassword = request('mn1', 'fence_ipmilan', { password: 'n3w' });

/** Reviews a --fence for a device with the password `stored`, whose BMC accepts `accepted`. Returns the refusal. */
async function refusal(t: Test, fence: FenceDeviceSpec, { stored = '0ld', accepted = 'n3w', yes = false } = {}) {
  const runFenceAgent = async ({ params }, action: string) => ({
    code: action === 'monitor' && params.ip === 'bmc1' && params.password === accepted ? 0 : 1,
  });
  const { deviceChanges, reviewDeviceChange } = t.mockRequire('../../../../lib/cluster/fencing/parameter-changes', {
    '../../../../lib/pacemaker/fencing/run-agent': { ...agents, runFenceAgent },
  });
  const [change] = deviceChanges(await cluster([ipmi('fence-mn1', 'mn1', { ip: 'bmc1', password: stored })]), [fence]);
  const message = await reviewDeviceChange(change, yes).catch((error: Error) => error.message);
  t.notMatch(message ?? '', /0ld|n3w/);
  return message;
}

test('a password with which the device answers is accepted', async (t) => {
  t.equal(await refusal(t, newPassword), undefined);
});

test('a device that works does not get a password that does not, even with --yes', async (t) => {
  t.match(await refusal(t, newPassword, { accepted: '0ld', yes: true }), 'new password, but does as it is');
});

test('a device that does not answer at all is changed only with --yes', async (t) => {
  t.match(await refusal(t, newPassword, { accepted: 'none' }), 'confirm with --yes');
  t.equal(await refusal(t, newPassword, { accepted: 'none', yes: true }), undefined);
});

test('another agent is refused, and so is a password that would leave cibsecret for the CIB', async (t) => {
  t.match(await refusal(t, request('mn1', 'fence_redfish')), 'fence-mn1 uses fence_ipmilan');
  t.match(await refusal(t, newPassword, { stored: 'lrm://' }), 'cibsecret keeps another password');
});
