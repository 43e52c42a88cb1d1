import fs, { chmodSync, statSync, symlinkSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { Fingerprinter } from '../../../../lib/host/files/fingerprint';
import { Deadline } from '../../../../lib/ocf/deadline';

function tree(t: Test) {
  const top = t.testdir({
    etc: { 'a.conf': 'a', 'b.txt': 'b', '.hidden.conf': 'h', sub: { deep: 'd' } },
    shared: { x: 'x' },
  });
  const at = (path: string) => join(top, path);
  const list = (pattern: string, { known = {}, key = 'key', ...limits } = {}) => {
    const usual = { files: 100, reading: Deadline.in(600_000), skipped: [at('shared')] };
    const printer = new Fingerprinter(Buffer.from(key), known, { ...usual, ...limits });
    return { ...printer.list({ patterns: [at(pattern)], isLeftOut: () => false }), printer };
  };
  const digests = (...given: Parameters<typeof list>) =>
    Object.entries(list(...given).files)
      .map(([name, [digest]]) => `${name} ${digest}`)
      .join();
  /** Whether the digests of a pattern notice a change. */
  const notices = (pattern: string, change: () => void) => {
    const before = digests(pattern);
    change();
    return digests(pattern) !== before;
  };
  let edits = 0;
  return { at, list, digests, notices, edit: (path: string) => () => writeFileSync(at(path), String(edits++)) };
}

test('a fingerprint depends on content, mode and key, but not on mtime', async (t) => {
  const { at, digests, notices, edit } = tree(t);
  t.ok(notices('etc/a.conf', edit('etc/a.conf')));
  t.ok(notices('etc/a.conf', () => chmodSync(at('etc/a.conf'), 0o700)));
  t.notOk(notices('etc/a.conf', () => utimesSync(at('etc/a.conf'), 1, 1)));
  t.ok(notices('etc', edit('etc/sub/deep')));
  t.ok(notices('etc', edit('etc/.hidden.conf')));
  t.not(digests('etc', { key: 'other' }), digests('etc'));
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

test('a missing path has no fingerprint, and leaves no gap', async (t) => {
  const { list } = tree(t);
  for (const path of ['none', 'none/*', 'etc/*.none', 'etc/a.conf/below', 'etc/[z-a]', 'etc/[']) {
    const { files, gap } = list(path);
    t.strictSame([files, gap], [{}, undefined], path);
  }
});

test('symbolic links are followed, except in loops or into skipped directories', async (t) => {
  const { at, list, notices, edit } = tree(t);
  symlinkSync('../b.txt', at('etc/sub/link'));
  symlinkSync('.', at('etc/sub/itself'));
  symlinkSync('..', at('etc/sub/up'));
  symlinkSync('loop', at('etc/sub/loop'));
  symlinkSync(at('shared'), at('etc/sub/data'));
  t.ok(notices('etc/sub', edit('etc/b.txt')));
  t.equal(list('etc/sub').files[at('etc/sub/link')][2], fs.realpathSync(at('etc/b.txt')));
  t.notOk(notices('etc/sub', edit('shared/x')));
  t.notOk(notices('*/x', edit('shared/x')));
  t.notOk(notices('etc/sub/data/*', edit('shared/new')));
});

test('a huge file is fingerprinted by its size, without being read', async (t) => {
  const { at, notices } = tree(t);
  truncateSync(at('etc/a.conf'), 2 ** 33);
  t.ok(notices('etc/a.conf', () => truncateSync(at('etc/a.conf'), 2 ** 33 + 1)));
});

test('a later run reads only changed files, and detects a change that keeps size and mtime', async (t) => {
  const { at, list, digests } = tree(t);
  const later = Date.now() + 60_000;
  t.capture(Date, 'now', () => later);
  const { digests: known } = list('etc').printer;
  const before = digests('etc');
  const reads = t.capture(fs, 'readFileSync', fs.readFileSync);
  t.equal(digests('etc', { known }), before);
  t.strictSame(reads.args(), []);
  const { mtime, ctimeMs } = statSync(at('etc/a.conf'));
  while (statSync(at('etc/a.conf')).ctimeMs === ctimeMs) {
    writeFileSync(at('etc/a.conf'), 'A');
    utimesSync(at('etc/a.conf'), mtime, mtime);
  }
  t.not(digests('etc', { known }), before);
  t.match(reads.args(), { length: 1, 0: [/a\.conf$/] });
});

test('a listing reports where it reached the file limit, and that it is incomplete at its deadline', async (t) => {
  const { at, list } = tree(t);
  t.equal(list('etc', { files: 2 }).gap, `the limit of 2 files is reached at ${at('etc/b.txt')}`);
  t.equal(list('etc', { files: 4 }).gap, undefined);
  t.match(list('etc', { reading: Deadline.in(0) }), { gap: undefined, isBehind: true });
});

test('a file with a non-UTF-8 name is fingerprinted, and a link into /proc is not followed', async (t) => {
  const { at, list, notices } = tree(t);
  const latin1 = Buffer.concat([Buffer.from(at('etc/')), Buffer.from([0xe4])]);
  writeFileSync(latin1, 'one');
  t.ok(notices('etc', () => writeFileSync(latin1, 'two')));
  fs.unlinkSync(latin1);
  symlinkSync('/proc/self/mounts', at('etc/mtab'));
  t.equal(list('etc').files[at('etc/mtab')].length, 2);
});
