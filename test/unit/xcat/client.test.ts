import { test } from 'tap';
import { parseTable } from '../../../lib/xcat/client';

test("tabdump's output is parsed into rows", async (t) => {
  const text = '#key,value,comments,disable\n"master","10.0.0.100",,\n"domain","cluster",,\n';
  t.strictSame(parseTable(text), [
    { key: 'master', value: '10.0.0.100', comments: '', disable: '' },
    { key: 'domain', value: 'cluster', comments: '', disable: '' },
  ]);
});

test('a value may contain quotes, commas and newlines', async (t) => {
  const text = '#key,value\n"a","one, ""two""\nthree"\n"b",""\n';
  t.strictSame(parseTable(text), [
    { key: 'a', value: 'one, "two"\nthree' },
    { key: 'b', value: '' },
  ]);
});

test('plugin output before the header is skipped, and a table may be empty or lack a final newline', async (t) => {
  t.strictSame(parseTable('Warning: something\n#key,value\n"a","b"'), [{ key: 'a', value: 'b' }]);
  t.strictSame(parseTable('#key,value\n'), []);
  t.strictSame(parseTable(''), []);
  t.strictSame(parseTable('no table'), []);
});
