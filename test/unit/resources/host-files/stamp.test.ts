import { test } from 'tap';
import { hasSeen, stampAfter, stampAt } from '../../../../lib/resources/host-files/stamp';

test('a host has seen the version that it has agreed on, and earlier ones', async (t) => {
  const [first, second] = [stampAt(35), stampAt(36)];
  t.same(
    [hasSeen(first, first), hasSeen(second, first), hasSeen(first, second), hasSeen(undefined, first)],
    [true, true, false, false],
  );
});

test('the stamps of 0.13.0 have no order', async (t) => {
  const [old, timed] = ['Ab3_x-9Q', stampAt(36)];
  t.same([hasSeen(old, old), hasSeen(old, timed), hasSeen(timed, old)], [true, false, false]);
});

test('a new stamp is later than one from a clock that is ahead', async (t) => {
  const ahead = stampAt(Date.now() + 3600_000);
  t.ok(hasSeen(stampAfter(['Ab3_x-9Q', ahead]), ahead));
});
