import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { checkGroups } from '../../../../lib/commands/check/inspect';
import { sourceTree } from '../../support';

/** Parses the table rows of docs/checks.md. The group comes from the preceding heading. */
function rows(): { group: string; id: string; title: string; where: string; otherwise: string; why: string }[] {
  let group = '';
  return readFileSync(join(sourceTree, 'docs', 'checks.md'), 'utf8')
    .split('\n')
    .flatMap((line) => {
      group = /^## .*\(`(\w+)`\)$/.exec(line)?.[1] ?? group;
      // The page's other tables have fewer columns.
      if (!/^\| `(.*\|){5}$/.test(line)) return [];
      const [, id = '', title = '', where = '', otherwise = '', why = ''] = line.split('|').map((cell) => cell.trim());
      return [{ group, id: id.replaceAll('`', ''), title, where, otherwise, why }];
    });
}

test('docs/checks.md lists every check once, with the same group, order and title as the code', async (t) => {
  const inCode = Object.entries(checkGroups).flatMap(([group, [, checks]]) =>
    checks.map(({ id, title }) => ({ group, id, title })),
  );
  t.same(
    rows().map(({ group, id, title }) => ({ group, id, title })),
    inCode,
  );
  for (const { id, where, otherwise, why } of rows()) {
    t.match(where, /^(both|active node|passive node)$/, id);
    t.match(otherwise, /^(recommendation|warning|problem|warning or problem)$/, id);
    t.match(why, /^$|[.)]$/, id);
  }
});

test('check ids are unique, lower-case and hyphenated', async (t) => {
  const ids = Object.values(checkGroups).flatMap(([, checks]) => checks.map(({ id }) => id));
  t.equal(new Set(ids).size, ids.length);
  for (const id of ids) t.match(id, /^[a-z]+(-[a-z]+)*$/);
});
