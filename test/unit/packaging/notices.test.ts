import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { embeddedComponents, noticesText } from '../../../packaging/notices/components';
import { sourceTree } from '../support';

test('the notices have the licence text of every library that the bundler includes, and of no build tool', async (t) => {
  const bundle = join(t.testdir(), 'bundle.js');
  const bun = join(sourceTree, 'node_modules/.bin/bun');
  execFileSync(bun, ['build', '--target=node', 'xcatha.ts', `--outfile=${bundle}`], { cwd: sourceTree });
  const bundled = new Set(readFileSync(bundle, 'utf8').match(/(?<=^\/\/ \S*node_modules\/)(@[^/]+\/)?[^/]+/gm));
  t.ok(bundled.has('execa') && bundled.has('sax'), 'the bundle names its libraries');
  const text = noticesText(embeddedComponents(sourceTree, 'node'));
  t.strictSame(
    [...bundled].filter((name) => !text.includes(`\n${name} `)),
    [],
  );
  t.ok(text.includes(readFileSync(join(sourceTree, 'node_modules/commander/LICENSE'), 'utf8').trim()));
  t.match(text, /^pg-types \S+\n=+\n\nThe MIT License.*\n\nCopyright .*\n\nPermission/m, 'a licence in a README');
  t.notMatch(text, /^(Bun|typescript|tap) \d/m);
});

test('the notices of the executable name Bun and the LGPL library in it', async (t) => {
  t.match(noticesText(embeddedComponents(sourceTree, 'bun')), /^Bun \d.*JavaScriptCore.*LGPL/ms);
});

test("every library in Bun's own notice has an entry in holders.txt", async (t) => {
  const read = (path: string) => readFileSync(join(sourceTree, path), 'utf8');
  const listed = read('node_modules/bun-types/docs/project/license.mdx').match(/(?<=^\|[^|]*\[`)[^`]+/gm) ?? [];
  const entries = read('packaging/notices/bun/holders.txt').split(/, | \[|\n/);
  t.ok(listed.includes('brotli') && listed.includes('punycode'), 'both tables of the notice are read');
  t.strictSame(
    listed.filter((name) => !entries.includes(name)),
    [],
  );
});

test('the notices of the executable have the full text of each licence that Bun needs', async (t) => {
  const [bun] = embeddedComponents(sourceTree, 'bun');
  const files = readdirSync(join(sourceTree, 'packaging/notices/bun/licenses'));
  t.strictSame(bun.licenses.map((id) => `${id}.txt`).sort(), files.sort());
  t.match(bun.notice, /GNU LESSER GENERAL PUBLIC LICENSE.*END OF TERMS AND CONDITIONS/s);
});

test('a library without a licence file stops the build', async (t) => {
  const lock = { packages: { 'node_modules/bare': { version: '1.0.0', license: 'MIT' } } };
  const top = t.testdir({ 'package-lock.json': JSON.stringify(lock), node_modules: { bare: {} } });
  t.throws(() => embeddedComponents(top, 'node'), /node_modules\/bare .* no licence file/);
});
