import { getEventListeners } from 'node:events';
import { test } from 'tap';
import { sleep } from '../../../lib/ocf/deadline';

const dayMs = 24 * 3600 * 1000;

test('a sleep that runs to its end returns true, and leaves no listener on its signal', async (t) => {
  const { signal } = new AbortController();
  t.equal(await sleep(1), true);
  t.equal(await sleep(1, signal), true);
  t.strictSame(getEventListeners(signal, 'abort'), []);
});

test('a sleep returns false at once if its signal is aborted, meanwhile or before', async (t) => {
  const stop = new AbortController();
  const sleeping = sleep(dayMs, stop.signal);
  stop.abort();
  t.equal(await sleeping, false);
  t.equal(await sleep(dayMs, stop.signal), false);
});
