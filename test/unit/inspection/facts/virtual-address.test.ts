import { test } from 'tap';
import { fact } from '../../../../lib/inspection/fact';
import { findDuplicateAddress } from '../../../../lib/inspection/facts/virtual-address';
import { Deadline } from '../../../../lib/ocf/deadline';
import { machine } from '../../agents/machine';
import { clusterOf } from '../../commands/check/samples';

test('no other holder of the virtual address is reported only after a probe', async (t) => {
  const { situation } = await clusterOf();
  const stopped = { ...situation, resources: situation.resources.map((one) => ({ ...one, nodes: [] })) };
  let reply = '';
  machine(t, { programs: { timeout: () => `${reply}Sent 2 probes` } });
  const find = (isActive: boolean, status, settings: object = { nic: 'eth0' }) =>
    fact(() =>
      findDuplicateAddress({ ip: '10.0.0.100', ...settings } as never, isActive, status, Deadline.in(60_000)),
    )();
  t.has(await find(false, situation), { applies: false }, 'the group runs on the other node');
  t.has(await find(false, undefined), { applies: false }, 'the cluster does not answer');
  t.has(await find(true, situation, {}), { applies: false }, 'there is no interface to probe on');
  t.strictSame(await find(true, situation), { known: undefined });
  reply = 'Unicast reply from 10.0.0.100 [52:54:00:00:00:09]\n';
  t.strictSame(await find(true, undefined), { known: '52:54:00:00:00:09' });
  t.strictSame(await find(false, stopped), { known: '52:54:00:00:00:09' });
});
