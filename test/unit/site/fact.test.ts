import { test } from 'tap';
import { findingOf } from '../../../lib/check/inspect';
import { answersTo, fact, NotApplicable, once, valueIfKnown, valueOrSkip } from '../../../lib/site/fact';
import { ok } from '../../../lib/site/finding';
import { goodLook } from '../check/samples';

test('a question is looked into when it is first asked, and once', async (t) => {
  let looks = 0;
  const ask = once(() => {
    looks++;
    return 'seen';
  });
  t.equal(looks, 0);
  t.same(await answersTo({ one: ask, other: async () => (await ask()).length }), { one: 'seen', other: 4 });
  t.equal(looks, 1);
});

test('what cannot be found out is kept with why', async (t) => {
  const { found, failed } = await answersTo({
    found: fact(() => 7),
    failed: fact((): number => {
      throw new Error('the storage hangs');
    }),
  });
  t.equal(valueOrSkip(found), 7);
  t.equal(valueIfKnown(failed), undefined);
  t.throws(() => valueOrSkip(failed), { message: 'the storage hangs' });
});

test('a check is skipped where its question does not apply, and unknown where that fails', async (t) => {
  const stateAfter = async (error: Error) => {
    const answer = await fact((): string => {
      throw error;
    })();
    return findingOf(() => ok(valueOrSkip(answer)), await goodLook());
  };
  const evidence = 'the shared directory does not answer';
  t.match(await stateAfter(new NotApplicable(evidence)), { severity: 'skipped', evidence });
  t.match(await stateAfter(new Error(evidence)), { severity: 'unknown', evidence });
});
