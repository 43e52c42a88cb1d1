import { type Test, test } from 'tap';
import type * as Lease from '../../../../lib/changes/runner/owner-lease';
import * as deadline from '../../../../lib/ocf/deadline';
import * as failure from '../../../../lib/ocf/failure';
import { noLog } from '../../../../lib/ocf/log';
import { fakeClock } from '../../fake-clock';

/** A lease whose first heartbeat has timed out. `later` gives the id with which each further one fails. */
async function afterSlowHeartbeat(t: Test, later: (count: number) => string | undefined) {
  fakeClock(t);
  let count = 0;
  const { OwnerLease } = t.mockRequire<typeof Lease>('../../../../lib/changes/runner/owner-lease', {
    '../../../../lib/ocf/deadline': deadline,
    '../../../../lib/ocf/failure': failure,
    '../../../../lib/resources/shared-data/claim': { takeOwnership: async () => {} },
    '../../../../lib/resources/shared-data/owner': {
      nodeOwnerId: (node: string) => ({ node }),
      requireOwnership: async () => {},
      renewOwnership: async () => {
        const id = count++ === 0 ? 'storage-hung' : later(count);
        if (id) throw new failure.Failure(id, id);
      },
    },
  });
  const timers = t.capture(globalThis, 'setInterval');
  const lease = new OwnerLease('/shared', 'mn1', noLog);
  await lease.take();
  const tick = timers.args()[0]?.[0] as () => unknown;
  await tick();
  return { tick, require: async () => lease.require() };
}

test('the lease is still held after slow heartbeats, once the storage answers again', async (t) => {
  const lease = await afterSlowHeartbeat(t, (count) => (count < 5 ? 'storage-hung' : undefined));
  await t.resolves(lease.require());
});

test('the lease is lost permanently if another node has taken the directory meanwhile', async (t) => {
  const lease = await afterSlowHeartbeat(t, (count) => (count === 2 ? 'owner-lost' : undefined));
  await t.rejects(lease.require(), { id: 'owner-lost' });
  await lease.tick();
  await t.rejects(lease.require(), { id: 'owner-lost' });
});

test('the lease is not confirmed while the storage hangs', async (t) => {
  const lease = await afterSlowHeartbeat(t, () => 'storage-hung');
  await t.rejects(lease.require(), { id: 'storage-hung' });
});
