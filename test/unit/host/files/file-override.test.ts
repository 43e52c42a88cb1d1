import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { makeOverridesPermanent, overrideFiles, restoreOriginals } from '../../../../lib/host/files/file-override';

const records = '/var/lib/xcatha';

/** Creates a host's original file. `own` returns its content, and whether its inode and mtime are unchanged. */
function host(t: Test): { path: string; own: () => string } {
  t.teardown(() => rmSync(join(records, 'key.json'), { force: true }));
  const directory = t.testdir({ ssh: { id_rsa: 'own key\n' } });
  const path = join(directory, 'ssh/id_rsa');
  const { ino, mtimeMs } = statSync(path);
  const own = () => {
    const now = statSync(path);
    return `${readFileSync(path, 'utf8')}${now.ino === ino && now.mtimeMs === mtimeMs}`;
  };
  return { path, own };
}

/** Where the original file is kept. The name must not match id_rsa*, which `xcatconfig -k` removes. */
const aside = (path: string) => join(dirname(path), '.id_rsa.xcatha-local');

const isOwn = 'own key\ntrue';

test('an override replaces the file, and a restore brings back the original inode', async (t) => {
  const { path, own } = host(t);
  t.strictSame(await overrideFiles('key', [{ path, text: 'role key\n', mode: 0o600 }]), []);
  t.strictSame([readFileSync(path, 'utf8'), statSync(path).mode & 0o777], ['role key\n', 0o600]);
  t.strictSame(await restoreOriginals('key'), []);
  t.equal(own(), isOwn);
  t.strictSame(await restoreOriginals('key'), [], 'a second restore does nothing');
  t.equal(own(), isOwn);
});

test('the original is restored after two successive overrides', async (t) => {
  const { path, own } = host(t);
  for (const text of ['role key\n', 'newer key\n']) await overrideFiles('key', [{ path, text, mode: 0o600 }]);
  t.equal(readFileSync(path, 'utf8'), 'newer key\n');
  t.strictSame(await restoreOriginals('key'), []);
  t.equal(own(), isOwn);
});

test('a restore removes a file and directory that did not exist before', async (t) => {
  const { path } = host(t);
  const fresh = join(path, '../../new/id_ed25519');
  await overrideFiles('key', [{ path: fresh, text: 'role key\n', mode: 0o600 }]);
  t.equal(statSync(join(fresh, '..')).mode & 0o777, 0o700);
  t.strictSame(await restoreOriginals('key'), []);
  t.notOk(existsSync(join(fresh, '..')));
});

test('a restore keeps an override that was edited, and saves the original beside it', async (t) => {
  const { path } = host(t);
  await overrideFiles('key', [{ path, text: 'role key\n', mode: 0o600 }]);
  writeFileSync(path, 'by hand\n');
  const kept = join(dirname(path), '.id_rsa.xcatha-before');
  t.strictSame(await restoreOriginals('key'), [kept]);
  t.strictSame([readFileSync(path, 'utf8'), readFileSync(kept, 'utf8')], ['by hand\n', 'own key\n']);
  t.strictSame(await overrideFiles('key', [{ path, text: 'role key\n', mode: 0o600 }]), []);
  t.equal(readFileSync(path, 'utf8'), 'role key\n', 'the next override still works');
});

test('the original is restored after an override was killed at any step', async (t) => {
  // An override writes the record, then hard-links the original, then installs the new file.
  const record = (path: string) => JSON.stringify([{ path, digests: [], wasAbsent: false, directoryWasAbsent: false }]);
  const { path, own } = host(t);
  outputFileSync(join(records, 'key.json'), record(path));
  t.strictSame(await restoreOriginals('key'), []);
  t.equal(own(), isOwn, 'after the record');

  writeFileSync(join(records, 'key.json'), record(path));
  const { linkSync } = await import('node:fs');
  linkSync(path, aside(path));
  t.strictSame(await restoreOriginals('key'), []);
  t.equal(own(), isOwn, 'after the hard link');
  t.notOk(existsSync(aside(path)));
});

test('making an override permanent keeps the original as NAME.xcatha-before', async (t) => {
  const { path } = host(t);
  const before = `${path}.xcatha-before`;
  for (const expected of [before, `${before}-2`]) {
    await overrideFiles('key', [{ path, text: `${expected}\n`, mode: 0o600 }]);
    t.strictSame(makeOverridesPermanent('key'), [expected]);
    t.equal(readFileSync(path, 'utf8'), `${expected}\n`);
  }
  t.equal(readFileSync(before, 'utf8'), 'own key\n');
  t.strictSame(makeOverridesPermanent('key'), [], 'a second call does nothing');
  t.strictSame(await restoreOriginals('key'), [], 'a restore no longer changes the file');
  t.equal(readFileSync(path, 'utf8'), `${before}-2\n`);
});

test('a damaged record fails the restore, and the error says where the originals are', async (t) => {
  const { path } = host(t);
  await overrideFiles('key', [{ path, text: 'role key\n', mode: 0o600 }]);
  for (const damaged of ['', '[{"path":', '{}', '[{"path":"/x"}]']) {
    writeFileSync(join(records, 'key.json'), damaged);
    await t.rejects(restoreOriginals('key'), { message: /key\.json is damaged: .*\.NAME\.xcatha-local/ });
  }
  t.equal(readFileSync(aside(path), 'utf8'), 'own key\n');
});
