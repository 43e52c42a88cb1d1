import { test } from 'tap';
import { withLock } from '../../lab/lock';
import { waitUntil } from '../../lab/processes';

test('tasks under one lock run one at a time, even if the first fails', async (t) => {
  const name = `test/${process.pid}`;
  const events: string[] = [];
  let waited = false;
  const task = (label: string, fails: boolean) => async () => {
    events.push(`${label} begins`);
    await waitUntil(() => waited, 60_000, 'the second task waits');
    events.push(`${label} ends`);
    if (fails) throw new Error(label);
  };
  const first = withLock(name, task('first', true));
  const second = withLock(name, task('second', false), { onWait: () => (waited = true) });
  await t.rejects(first, { message: 'first' });
  await second;
  t.same(events, ['first begins', 'first ends', 'second begins', 'second ends']);
  t.ok(waited, 'onWait is called for the waiting task');
});
