import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { sourceTree } from '../support';
import { harmless } from './harmless';
import { commandTexts, destructive, pages, pageTexts, sourceFiles } from './scan';
import { rows } from './table';

const listed = [...Object.values(rows).map(({ source }) => source), ...Object.values(harmless)].flatMap(Object.entries);

test('every command that deletes or overwrites has a row in table.ts, or a reason in harmless.ts', async (t) => {
  const unlisted = [];
  const unused = new Set(listed.flatMap(([file, parts]) => parts.map((part) => `${file}: ${part}`)));
  for (const file of [...sourceFiles, ...pages]) {
    const content = readFileSync(join(sourceTree, file), 'utf8');
    const parts = listed.flatMap(([name, some]) => (name === file ? some : []));
    for (const text of file.endsWith('.ts') ? commandTexts(content) : pageTexts(content)) {
      for (const part of parts) if (text.includes(part)) unused.delete(`${file}: ${part}`);
      const rest = parts.reduce((left, part) => left.replaceAll(part, '*'), text);
      const at = rest.search(destructive);
      if (at >= 0) unlisted.push(`${file}: ${rest.slice(Math.max(0, at - 30), at + 70)}`);
    }
  }
  t.strictSame(unlisted, []);
  t.strictSame([...unused], [], 'and nothing is listed that is no longer there');
});

test('the scan detects destructive commands, and ignores ordinary words', async (t) => {
  const isFound = (source: string) => commandTexts(source).some((text) => destructive.test(text));
  const commands = [
    "warning(text, 'run rm -rf /install/old')",
    `remedy\`then \${{ command: \`rsync -a \${from} \${to}\` }}\``,
    `\`mv \${from} \${to}\``,
    "['cibadmin', ...scope, '--delete'].join(' ')",
    "'sed -E -i s/a/b/ FILE'",
    "'echo a >/etc/hosts'",
    "'dd if=/dev/zero of=DISK'",
    "'drbdadm -- --discard-my-data connect xcat'",
    "'drbdadm invalidate xcat'",
    "'pcs resource delete g-xcat'",
    "'makedhcp -n'",
    "'find /install -name a -delete'",
  ];
  for (const source of commands) t.ok(isFound(source), source);
  const others = ["'rsync from an earlier run'", "'// rm' // rm -rf /", "run('rm', ['-rf', path])", "'job >/dev/null'"];
  for (const source of others) t.notOk(isFound(source), source);
});
