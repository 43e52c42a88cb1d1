import { test } from 'tap';
import { parseDrbdStates } from '../../../lib/host/storage/drbd';
import { Deadline } from '../../../lib/ocf/deadline';
import { Failure } from '../../../lib/ocf/failure';
import { unlessSuspended } from '../../../lib/shared-data/suspension';
import { fakeClock } from '../fake-clock';

const state = ({ role = 'Primary', suspended = 'no', connection = 'Connected', pending = 0, sent = 0 }) =>
  parseDrbdStates(`exists resource name:r0 role:${role} suspended:${suspended}
exists connection name:r0 peer-node-id:0 connection:${connection}
exists peer-device name:r0 peer-node-id:0 sent:${sent} pending:${pending}`);

const hung = () => Promise.reject(new Failure('storage-hung', 'no answer'));
const frozen = { suspended: 'fencing', connection: 'Connecting' };

/** The id that a monitor ends with while DRBD goes through these states, one each second. */
function result(monitor: Promise<never>, states: Parameters<typeof state>[0][], limitMs = 19_000) {
  const next = async () => state((states.length > 1 ? states.shift() : states[0]) ?? {});
  return unlessSuspended(monitor, { deadline: Deadline.in(limitMs) }, next).then(
    ({ id }) => id,
    ({ id }) => id,
  );
}

test('a monitor is degraded, and does not fail, while DRBD waits for a lost peer', async (t) => {
  fakeClock(t);
  t.equal(await result(hung(), [frozen]), 'storage-suspended');
  t.equal(
    await result(hung(), [{ pending: 3 }, { pending: 3 }, frozen]),
    'storage-suspended',
    'DRBD has not noticed the loss yet',
  );
  t.equal(
    await result(hung(), [{ pending: 3 }, { connection: 'Connecting' }]),
    'storage-suspended',
    'the suspension has just ended',
  );
  t.equal(await result(new Promise(() => {}), [frozen], 2001), 'storage-suspended', 'a monitor that hangs');
});

test('hung storage still fails the monitor if DRBD is not waiting for a lost peer', async (t) => {
  const clock = fakeClock(t);
  t.equal(await result(hung(), [{}]), 'storage-hung');
  t.equal(await result(hung(), [{ connection: 'Connecting' }]), 'storage-hung', 'the peer has been away for long');
  t.equal(await result(hung(), [{ ...frozen, role: 'Secondary' }]), 'storage-hung');
  t.equal(await result(hung(), [{ suspended: 'no-data' }]), 'storage-hung');
  t.equal(clock.now(), 0, 'the failure is reported without delay');
  t.equal(await result(hung(), [{ pending: 3 }, { pending: 4 }, { pending: 2 }]), 'storage-hung', 'a busy peer');
  const steady = [0, 4].map((sent) => ({ pending: 1, sent }));
  t.equal(await result(hung(), steady), 'storage-hung', 'a peer that is being synchronised');
});

test('a monitor is degraded within its timeout while a connected peer completes no write', async (t) => {
  const clock = fakeClock(t);
  const growing = [1, 1, 2, 5].map((pending) => ({ pending, sent: pending }));
  t.equal(await result(hung(), growing), 'storage-suspended');
  for (const limitMs of [2000, 19_000, 57_000]) {
    const began = clock.now();
    t.equal(await result(hung(), [{ pending: 3 }], limitMs), 'storage-suspended');
    t.ok(clock.now() - began < limitMs, `before the deadline of ${limitMs} ms`);
  }
});
