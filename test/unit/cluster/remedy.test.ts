import { test } from 'tap';
import { Refusal } from '../../../lib/changes/runner/refusal';
import { describeError } from '../../../lib/commands/cli/errors';
import { warning } from '../../../lib/findings/finding';
import { remedy, remedyText } from '../../../lib/findings/remedy';
import { render } from '../../../lib/findings/render';
import { remedyLines } from '../printed';

test('advice with several commands prints each on its own line, without punctuation', async (t) => {
  const advice = remedy`move it here first: ${{ move: 'fs' }}, and when it has arrived ${[{ clear: 'fs' }, { command: 'sync' }]}; never mount it (by hand)`;
  t.strictSame(remedyLines(advice, 'crm'), [
    'move it here first:',
    '  crm resource move fs force',
    'and when it has arrived:',
    '  crm resource clear fs',
    '  sync',
    'never mount it (by hand)',
  ]);
  t.match(remedyText(advice, 'crm'), /^move it here first: crm resource move fs force; and when .*; sync; never/);
});

test('an action that needs several pcs commands lists them all', async (t) => {
  const levels = { setLevels: [{ node: 'mn1', levels: [['a', 'b'], ['c']] }] };
  t.strictSame(remedyLines(levels, 'pcs'), [
    'run:',
    '  pcs stonith level add 1 mn1 a b',
    '  pcs stonith level add 2 mn1 c',
  ]);
  t.equal(remedyText(levels, 'pcs'), 'pcs stonith level add 1 mn1 a b and pcs stonith level add 2 mn1 c');
});

test('a command in advice is printed on its own line, also in a refusal and if it is the only one', async (t) => {
  const advice = remedy`copy it: ${{ command: 'cp a b' }}; then compare`;
  t.strictSame(remedyLines(advice), ['copy it:', '  cp a b', 'then compare']);
  t.strictSame(
    render(describeError(new Refusal([warning('b is old', advice)])).messages[0]).join('\n'),
    'b is old\n  to do: copy it:\n           cp a b\n         then compare',
  );
  t.strictSame(
    render(describeError(new Refusal([warning('b is old', { command: 'cp a b' })])).messages[0]).join('\n'),
    'b is old\n  to do: run:\n           cp a b',
  );
});

test('advice with a single action prints the command on its own line', async (t) => {
  t.strictSame(remedyLines(remedy`fix it, then ${{ cleanup: 'a' }}`, 'pcs'), [
    'fix it, then:',
    '  pcs resource cleanup a',
  ]);
  t.strictSame(remedyLines('', 'pcs'), []);
});

test('advice to edit a resource opens an editor with either shell', async (t) => {
  t.equal(remedyText({ edit: 'g-xcat' }, 'crm'), 'crm configure edit g-xcat');
  t.equal(remedyText({ edit: 'g-xcat' }, 'pcs'), `EDITOR=\${EDITOR:-vi} pcs cluster edit scope=resources`);
});
