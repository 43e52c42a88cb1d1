import { test } from 'tap';
import { runCheck } from '../../../lib/commands/check/inspect';
import { ok } from '../../../lib/findings/finding';
import { fact, NotApplicable, once, runQueries, valueIfKnown, valueOrSkip } from '../../../lib/inspection/fact';
import { goodFacts } from '../commands/check/samples';

test('a fact is gathered on first use, and only once', async (t) => {
  let calls = 0;
  const ask = once(() => {
    calls++;
    return 'seen';
  });
  t.equal(calls, 0);
  t.same(await runQueries({ one: ask, other: async () => (await ask()).length }), { one: 'seen', other: 4 });
  t.equal(calls, 1);
});

test('a fact that cannot be gathered keeps the reason', async (t) => {
  const { found, failed } = await runQueries({
    found: fact(() => 7),
    failed: fact((): number => {
      throw new Error('the storage hangs');
    }),
  });
  t.equal(valueOrSkip(found), 7);
  t.equal(valueIfKnown(failed), undefined);
  t.throws(() => valueOrSkip(failed), { message: 'the storage hangs' });
});

test('a check is skipped if its fact does not apply, and unknown if gathering it fails', async (t) => {
  const stateAfter = async (error: Error) => {
    const answer = await fact((): string => {
      throw error;
    })();
    return runCheck(() => ok(valueOrSkip(answer)), await goodFacts());
  };
  const evidence = 'the shared directory does not answer';
  t.match(await stateAfter(new NotApplicable(evidence)), { severity: 'skipped', evidence });
  t.match(await stateAfter(new Error(evidence)), { severity: 'unknown', evidence });
});
