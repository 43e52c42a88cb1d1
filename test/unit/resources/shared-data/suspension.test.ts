import { test } from 'tap';
import { parseDrbdStates } from '../../../../lib/host/storage/drbd';
import { Deadline } from '../../../../lib/ocf/deadline';
import { Failure } from '../../../../lib/ocf/failure';
import { degradeIfSuspended, whyDrbdBlocksWrites } from '../../../../lib/resources/shared-data/suspension';
import { fakeClock } from '../../fake-clock';

const state = ({ role = 'Primary', suspended = 'no', connection = 'Connected', pending = 0, sent = 0 }) =>
  parseDrbdStates(`exists resource name:r0 role:${role} suspended:${suspended}
exists connection name:r0 peer-node-id:0 connection:${connection}
exists peer-device name:r0 peer-node-id:0 sent:${sent} pending:${pending}`);

const frozen = { suspended: 'fencing', connection: 'Connecting' };

/** Why writes wait while DRBD goes through these states, one each second. */
function reason(states: Parameters<typeof state>[0][], limitMs = 19_000) {
  return whyDrbdBlocksWrites(Deadline.in(limitMs), async () =>
    state((states.length > 1 ? states.shift() : states[0]) ?? {}),
  );
}

test('a storage delay is attributed to DRBD while it waits for a lost peer', async (t) => {
  fakeClock(t);
  const fencing = /until the other node is fenced/;
  t.match(await reason([frozen]), fencing);
  t.match(await reason([{ pending: 3 }, { pending: 3 }, frozen]), fencing, 'DRBD has not noticed the loss yet');
  t.match(await reason([{ pending: 3 }, { connection: 'Connecting' }]), fencing, 'the suspension has just ended');
});

test('a storage delay is not attributed to DRBD if it is not waiting for a lost peer', async (t) => {
  const clock = fakeClock(t);
  t.equal(await reason([{}]), undefined);
  t.equal(await reason([{ connection: 'Connecting' }]), undefined, 'the peer has been away for long');
  t.equal(await reason([{ ...frozen, role: 'Secondary' }]), undefined);
  t.equal(await reason([{ suspended: 'no-data' }]), undefined);
  t.equal(clock.now(), 0, 'the answer comes without delay');
  t.equal(await reason([{ pending: 3 }, { pending: 4 }, { pending: 2 }]), undefined, 'a busy peer');
  t.equal(await reason([0, 4].map((sent) => ({ pending: 1, sent }))), undefined, 'a peer that is being synchronised');
});

test('a connected peer that completes no write is named within the timeout', async (t) => {
  const clock = fakeClock(t);
  t.match(await reason([1, 1, 2, 5].map((pending) => ({ pending, sent: pending }))), /completes none/);
  for (const limitMs of [2000, 19_000, 57_000]) {
    const began = clock.now();
    t.match(await reason([{ pending: 3 }], limitMs), /completes none/);
    t.ok(clock.now() - began < limitMs, `before the deadline of ${limitMs} ms`);
  }
});

test('no monitor fails while DRBD waits for fencing, and each keeps its result otherwise', async (t) => {
  const result = (monitor: () => Promise<object>, drbd: object) =>
    degradeIfSuspended(monitor(), Deadline.in(19_000), async () => state(drbd)).catch(({ id }) => id);
  const linkDown = () => Promise.reject(new Failure('link-down', 'eth0 has no link'));
  t.match(await result(linkDown, frozen), { code: 190, id: 'storage-suspended' });
  t.equal(await result(linkDown, {}), 'link-down');
  for (const code of [1, 7]) {
    t.match(await result(async () => ({ code }), frozen), { code: 190, id: 'storage-suspended' });
    t.strictSame(await result(async () => ({ code }), {}), { code });
  }
  for (const code of [0, 190]) t.strictSame(await result(async () => ({ code }), frozen), { code });
});
