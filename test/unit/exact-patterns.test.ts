import { Test, test } from 'tap';

/** Whether an assertion passes. */
function passes(assertion: string, found: unknown, pattern: unknown): boolean {
  const unreported = new Test({ name: assertion, diagnostic: false });
  const result = unreported[assertion](found, pattern);
  unreported.end();
  return result;
}

for (const assertion of ['match', 'matchStrict', 'has', 'hasStrict']) {
  test(`in t.${assertion}, a list pattern rejects additional items, and an empty pattern matches only an empty collection`, async (t) => {
    const cases = [
      { pattern: [], right: [], wrong: [1] },
      { pattern: [], right: [], wrong: {} },
      { pattern: {}, right: {}, wrong: { a: 1 } },
      { pattern: [1], right: [1], wrong: [1, 2] },
      { pattern: [{ a: 1 }], right: [{ a: 1, b: 2 }], wrong: [{ a: 1 }, { a: 1 }] },
      { pattern: new Set(), right: new Set(), wrong: new Set([1]) },
    ];
    for (const { pattern, right, wrong } of cases) {
      const verdicts = [right, wrong].flatMap((found) => [
        passes(assertion, found, pattern),
        passes(assertion, { inner: [found], other: 1 }, { inner: [pattern] }),
      ]);
      t.strictSame(verdicts, [true, true, false, false], JSON.stringify(wrong));
    }
  });
}

test('t.notMatch throws if the pattern could never match a value of that type', async (t) => {
  t.throws(() => t.notMatch(['secret'], 'secret'), /compare a text/);
  t.throws(() => t.notMatch({ stdout: 'secret' }, /secret/), /compare a text/);
  t.throws(() => t.notMatch([{ stdout: 'secret' }], /secret/), /compare a text/);
  t.notOk(passes('notMatch', ['a', 'secret'], /secret/), 'a list of texts is searched');
});
