import { type Test, test } from 'tap';
import type { FenceDeviceSpec } from '../../../../lib/cluster/fencing/request';
import * as agents from '../../../../lib/pacemaker/fencing/run-agent';
import { cluster, ipmi, request } from './clusters';

const newPassword = request('mn1', 'fence_ipmilan', { password: 'n3w' });

/** Reviews a --fence for a device with the password `stored`, whose BMC accepts `accepted`. Returns the refusal or the warning. */
async function refusal(t: Test, fence: FenceDeviceSpec, { stored = '0ld', accepted = 'n3w', ...options } = {}) {
  const runFenceAgent = async ({ params }, action: string) => ({
    code: action === 'monitor' && params.ip === 'bmc1' && params.password === accepted ? 0 : 1,
  });
  const { declinedChanges, declinedChangeWarning, deviceChanges } = t.mockRequire(
    '../../../../lib/cluster/fencing/parameter-changes',
    {
      '../../../../lib/pacemaker/fencing/run-agent': { ...agents, runFenceAgent },
    },
  );
  const [change] = deviceChanges(await cluster([ipmi('fence-mn1', 'mn1', { ip: 'bmc1', password: stored })]), [fence]);
  const message = await declinedChanges([change], { onCommandLine: ['fences'], ...options }).then(
    ([declined]) => declined && declinedChangeWarning(declined),
    (error: Error) => error.message,
  );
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
  for (const flag of ['yes', 'json'])
    t.equal(await refusal(t, newPassword, { accepted: 'none', [flag]: true }), undefined);
});

test('a configuration file only repairs a device, and a restore changes none', async (t) => {
  const fromFile = { onCommandLine: [], yes: true };
  const stays = 'fence-mn1 stays as it is';
  t.equal(await refusal(t, newPassword, fromFile), undefined);
  for (const accepted of ['0ld', 'none']) t.match(await refusal(t, newPassword, { ...fromFile, accepted }), stays);
  t.match(await refusal(t, request('mn1', 'fence_ipmilan', { delay: '5' }), { ...fromFile, accepted: '0ld' }), stays);
  t.match(await refusal(t, newPassword, { restore: {} }), stays);
});

test('another agent is refused, and so is a password that would leave cibsecret for the CIB', async (t) => {
  t.match(await refusal(t, request('mn1', 'fence_redfish')), 'fence-mn1 uses fence_ipmilan');
  t.match(await refusal(t, newPassword, { stored: 'lrm://' }), 'cibsecret keeps another password');
});
