import { test } from 'tap';
import { distinctEvents } from '../../../../lib/pacemaker/fencing/history';

const requested = {
  target: 'mn1',
  action: 'reboot',
  status: 'success',
  by: 'mn2',
  client: 'stonith_admin',
  at: '2026-11-25 02:59:59Z',
};
const reaction = { ...requested, client: 'pacemaker-controld', at: '2026-11-25 03:00:00Z' };

test("of two merged requests, the administrator's is kept", async (t) => {
  t.strictSame(distinctEvents([reaction, requested]), [requested]);
  t.strictSame(distinctEvents([requested, reaction]), [requested]);
});

test('pending requests are merged although they have no time', async (t) => {
  const pending = [reaction, requested].map((event) => ({ ...event, status: 'pending', at: '' }));
  t.strictSame(distinctEvents(pending), [pending[1]]);
});

test('events with another target, action or result are not merged', async (t) => {
  for (const difference of [{ target: 'mn3' }, { action: 'off' }, { status: 'failed' }]) {
    const events = [{ ...reaction, ...difference }, requested];
    t.strictSame(distinctEvents(events), events);
  }
});
