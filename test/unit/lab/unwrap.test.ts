import { test } from 'tap';
import { findingText, itemList, warning } from '../../../lib/findings/finding';
import { render } from '../../../lib/findings/render';
import { unwrap } from '../../lab/unwrap';

const long = 'the quick brown fox jumps over the lazy dog, '.repeat(6).concat('with --force');

test('unwrapping a message gives the same line as the JSON output', async (t) => {
  for (const label of ['xcatha-setup: ', 'xcatha-failover: warning: ', '  12.5 s warning: ']) {
    for (const message of [long, warning(long, long), warning('short', ['first', 'second'])])
      t.equal(unwrap(render(message, { label }).join('\n')), `${label}${findingText(message)}`);
  }
});

test('items are joined, and commands and other output keep their lines', async (t) => {
  const message = warning(itemList('missing', ['a', 'b']), ['copy them', { command: 'cp a b c' }, 'then go on']);
  const lines = [...render(message, { label: 'xcatha-setup: ' }), 'other', '        output'];
  t.strictSame(
    unwrap(lines.join('\n'))
      .split('\n')
      .map((line) => line.trim()),
    ['xcatha-setup: missing: a, b: copy them:', 'cp a b c', 'then go on', 'other', 'output'],
  );
});
