import { chmodSync, symlinkSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { fingerprint } from '../../../../lib/host/files/fingerprint';

function tree(t: Test) {
  const top = t.testdir({
    etc: { 'a.conf': 'a', 'b.txt': 'b', '.hidden.conf': 'h', sub: { deep: 'd' } },
    shared: { x: 'x' },
  });
  const at = (path: string) => join(top, path);
  /** Whether the fingerprint of a pattern notices a change. */
  const notices = (pattern: string, change: () => void) => {
    const before = fingerprint(at(pattern), [at('shared')]);
    change();
    return fingerprint(at(pattern), [at('shared')]) !== before;
  };
  let edits = 0;
  return { at, notices, edit: (path: string) => () => writeFileSync(at(path), String(edits++)) };
}

test('a fingerprint depends on content and mode, but not on mtime', async (t) => {
  const { at, notices, edit } = tree(t);
  t.ok(notices('etc/a.conf', edit('etc/a.conf')));
  t.ok(notices('etc/a.conf', () => chmodSync(at('etc/a.conf'), 0o700)));
  t.notOk(notices('etc/a.conf', () => utimesSync(at('etc/a.conf'), 1, 1)));
  t.ok(notices('etc', edit('etc/sub/deep')));
  t.ok(notices('etc', edit('etc/.hidden.conf')));
});

test('wildcards match as in the shell', async (t) => {
  const { notices, edit } = tree(t);
  t.ok(notices('etc/*.conf', edit('etc/new.conf')));
  t.notOk(notices('etc/*.conf', edit('etc/b.txt')));
  t.notOk(notices('etc/*.conf', edit('etc/a-conf')));
  t.notOk(notices('etc/*.conf', edit('etc/.hidden.conf')));
  t.ok(notices('e?c/*/deep', edit('etc/sub/deep')));
  t.ok(notices('etc/[a-b].txt', edit('etc/b.txt')));
  t.notOk(notices('etc/[!b].*', edit('etc/b.txt')));
});

test('a missing path has no fingerprint', async (t) => {
  const { at } = tree(t);
  for (const path of ['none', 'none/*', 'etc/*.none', 'etc/a.conf/below', 'etc/[z-a]', 'etc/['])
    t.equal(fingerprint(at(path)), undefined, path);
});

test('links are followed, except in loops or into skipped directories', async (t) => {
  const { at, notices, edit } = tree(t);
  symlinkSync('../b.txt', at('etc/sub/link'));
  symlinkSync('.', at('etc/sub/itself'));
  symlinkSync('loop', at('etc/sub/loop'));
  symlinkSync(at('shared'), at('etc/sub/data'));
  t.ok(notices('etc/sub', edit('etc/b.txt')));
  t.notOk(notices('etc/sub', edit('shared/x')));
  t.notOk(notices('*/x', edit('shared/x')));
  t.notOk(notices('etc/sub/data/*', edit('shared/new')));
});

test('a huge file is fingerprinted by its size, without being read', async (t) => {
  const { at, notices } = tree(t);
  truncateSync(at('etc/a.conf'), 2 ** 33);
  t.ok(notices('etc/a.conf', () => truncateSync(at('etc/a.conf'), 2 ** 33 + 1)));
});
