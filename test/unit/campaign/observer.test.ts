import { test } from 'tap';
import { Observer } from '../../cluster/clients/observer';
import type { Site } from '../../cluster/support/site';
import { waitUntil } from '../../lab/processes';

test('a request that hangs on a host without power does not hide the outage', async (t) => {
  const vip = '10.88.0.100';
  let holders = ['mn1'];
  const site = {
    lab: { vip },
    holders: () => holders,
    places: () => ({ holders, attached: [], writing: [], writers: [] }),
    client: {
      resolve: async () => (holders.length > 0 ? vip : ''),
      xcatAnswers: () => new Promise(() => undefined),
    },
  };
  const observer = Observer.watch(site as unknown as Site);
  holders = [];
  const since = observer.now();
  await waitUntil(() => observer.observations.length > 1, 60_000, 'the client has asked again');
  t.ok(observer.outage('xcat', since) > 0);
  t.ok(observer.outage('dns', since) > 0);
  await observer.end();
});
