import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type Test, test } from 'tap';
import { uptimeSeconds } from '../../../../lib/host/clock';
import { storeState } from '../../../../lib/host/run-state';
import { whySkipBmcLevel } from '../../../../lib/pacemaker/fencing/bmc';
import { arbiter, cluster, device, ipmi, level } from '../../cluster/fencing/clusters';

const pdu = device('second', 'fence_apc_snmp');

/** A pair in which mn2 has a BMC on this host, which ignores its first `ignored` requests, and a second level. */
async function pair(t: Test, ignored: number, second = pdu) {
  process.env.HA_RSCTMP = t.testdir();
  const bmc = createSocket('udp4');
  let requests = 0;
  bmc.on('message', (request, { port, address }) => ++requests > ignored && bmc.send(request, port, address));
  await once(bmc.bind(0, '127.0.0.1'), 'listening');
  t.teardown(() => bmc.close());
  const first = ipmi('fence-mn2', 'mn2', { ip: '127.0.0.1', ipport: String(bmc.address().port) });
  const cib = await cluster(
    [arbiter, device('fence-xcatha-2', 'fence_xcatha'), first, second],
    [level('mn2', 1, 'fence-xcatha,fence-mn2'), ...(second ? [level('mn2', 2, 'fence-xcatha-2,second')] : [])],
  );
  return () => whySkipBmcLevel(cib, 'mn2', 'mn1');
}

test('an unresponsive BMC is skipped only once per incident', async (t) => {
  const whySkip = await pair(t, Number.POSITIVE_INFINITY);
  storeState('bmc-skipped+mn2', uptimeSeconds() - 3600);
  t.equal(await whySkip(), 'fence-mn2 is skipped for the next fencing level: the BMC at 127.0.0.1 does not answer');
  t.equal(await whySkip(), undefined, 'the second level is not refused');
  t.equal(await whySkip(), undefined, 'the next attempt waits for the BMC');
});

test('a BMC that loses a request is not skipped', async (t) => {
  t.equal(await (await pair(t, 1))(), undefined);
});

const useless = {
  'there is no second level': '',
  'the second device does not exist': device('other', 'fence_apc_snmp'),
  'the second device is disabled': device('second', 'fence_apc_snmp', {}, { 'target-role': 'Stopped' }),
  'the second device is for another node': device('second', 'fence_apc_snmp', { pcmk_host_list: 'mn1' }),
  'the second device only cuts off the storage': device('second', 'fence_scsi'),
};

for (const [condition, second] of Object.entries(useless)) {
  test(`an unresponsive BMC is not skipped if ${condition}`, async (t) => {
    t.equal(await (await pair(t, Number.POSITIVE_INFINITY, second))(), undefined);
  });
}
