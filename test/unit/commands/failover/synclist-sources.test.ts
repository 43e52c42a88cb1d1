import { test } from 'tap';
import { describeFailure } from '../../../../lib/commands/cli/failover';
import { formatMessage } from '../../../../lib/commands/cli/terminal';
import { refusalFinding } from '../../../../lib/commands/failover/synclist-sources';
import { countedList, toFailure, warning } from '../../../../lib/findings/finding';
import { syncAdvice } from '../../../../lib/readiness/comparison/file-findings';

const terminal = { write: () => {}, interactive: false, colour: false, columns: 80 };

/** What a move prints if these templates differ. Each takes two lines. */
function refusalText(names: readonly string[]): string {
  const differences = names.map(
    (name) => `/srv/site/templates/install/rh/compute.rhels9.x86_64.${name}.tmpl differs on mn2 (changed last on mn1)`,
  );
  const found = warning(countedList('files differ from mn2', differences), syncAdvice);
  const { messages } = describeFailure(toFailure('templates-differ', refusalFinding(found, 'nodes-files')), false);
  return messages.map((message) => formatMessage(message, 'xcatha-failover: ', terminal)).join('');
}

test('a refusal fits in ten lines with any number of long paths', async (t) => {
  for (const count of [1, 2, 3, 4]) {
    const text = refusalText(['a', 'b', 'c', 'd'].slice(0, count));
    t.ok(text.trimEnd().split('\n').length <= 10, `${count} files`, { text });
  }
});

test('a refusal names two files, and counts any others', async (t) => {
  t.match(refusalText(['a', 'b']), /a\.tmpl.*b\.tmpl(?!.*more)/s);
  t.match(refusalText(['a', 'b', 'c', 'd']), /a\.tmpl.*b\.tmpl.*2 more/s);
});
