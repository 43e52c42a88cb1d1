import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { makeOverridesPermanent, overrideFiles, restoreOwnFiles } from '../../../../lib/host/files/file-override';

/** A directory with a file of the host's own, and what tells whether it is that very file. */
function host(t: Test): { path: string; records: string; own: () => string } {
  const directory = t.testdir({ ssh: { id_rsa: 'own key\n' }, records: {} });
  const path = join(directory, 'ssh/id_rsa');
  const { ino, mtimeMs } = statSync(path);
  const own = () => {
    const now = statSync(path);
    return `${readFileSync(path, 'utf8')}${now.ino === ino && now.mtimeMs === mtimeMs}`;
  };
  return { path, records: join(directory, 'records'), own };
}

/** Where a host's own file waits: not as id_rsa*, which `xcatconfig -k` removes. */
const aside = (path: string) => join(dirname(path), '.id_rsa.xcatha-local');

const isOwn = 'own key\ntrue';

test('another file stands in, and the own one comes back, the very same', async (t) => {
  const { path, records, own } = host(t);
  t.strictSame(await overrideFiles('key', [{ path, text: 'role key\n', mode: 0o600 }], records), []);
  t.strictSame([readFileSync(path, 'utf8'), statSync(path).mode & 0o777], ['role key\n', 0o600]);
  t.strictSame(await restoreOwnFiles('key', records), []);
  t.equal(own(), isOwn);
  t.strictSame(await restoreOwnFiles('key', records), [], 'once more does nothing');
  t.equal(own(), isOwn);
});

test('put twice, with another text the second time, it is given back all the same', async (t) => {
  const { path, records, own } = host(t);
  for (const text of ['role key\n', 'newer key\n']) await overrideFiles('key', [{ path, text, mode: 0o600 }], records);
  t.equal(readFileSync(path, 'utf8'), 'newer key\n');
  t.strictSame(await restoreOwnFiles('key', records), []);
  t.equal(own(), isOwn);
});

test('where there was none there is none again, nor its directory', async (t) => {
  const { path, records } = host(t);
  const fresh = join(path, '../../new/id_ed25519');
  await overrideFiles('key', [{ path: fresh, text: 'role key\n', mode: 0o600 }], records);
  t.equal(statSync(join(fresh, '..')).mode & 0o777, 0o700);
  t.strictSame(await restoreOwnFiles('key', records), []);
  t.notOk(existsSync(join(fresh, '..')));
});

test('one that somebody has changed stays, and the own one waits beside it', async (t) => {
  const { path, records } = host(t);
  await overrideFiles('key', [{ path, text: 'role key\n', mode: 0o600 }], records);
  writeFileSync(path, 'by hand\n');
  const kept = join(dirname(path), '.id_rsa.xcatha-before');
  t.strictSame(await restoreOwnFiles('key', records), [kept]);
  t.strictSame([readFileSync(path, 'utf8'), readFileSync(kept, 'utf8')], ['by hand\n', 'own key\n']);
  t.strictSame(await overrideFiles('key', [{ path, text: 'role key\n', mode: 0o600 }], records), []);
  t.equal(readFileSync(path, 'utf8'), 'role key\n', 'and does not keep the next one out');
});

test('killed after each step, the own file is there afterwards', async (t) => {
  // What is on the disk when it is killed: the record, then the second name, then the other file in place.
  const record = (path: string) => JSON.stringify([{ path, digests: [], wasAbsent: false, directoryWasAbsent: false }]);
  const { path, records, own } = host(t);
  outputFileSync(join(records, 'key.json'), record(path));
  t.strictSame(await restoreOwnFiles('key', records), []);
  t.equal(own(), isOwn, 'after the record');

  writeFileSync(join(records, 'key.json'), record(path));
  const { linkSync } = await import('node:fs');
  linkSync(path, aside(path));
  t.strictSame(await restoreOwnFiles('key', records), []);
  t.equal(own(), isOwn, 'after the second name');
  t.notOk(existsSync(aside(path)));
});

test('what stands in may stay for good: the own one waits under a name that says so', async (t) => {
  const { path, records } = host(t);
  const before = `${path}.xcatha-before`;
  for (const expected of [before, `${before}-2`]) {
    await overrideFiles('key', [{ path, text: `${expected}\n`, mode: 0o600 }], records);
    t.strictSame(makeOverridesPermanent('key', records), [expected]);
    t.equal(readFileSync(path, 'utf8'), `${expected}\n`);
  }
  t.equal(readFileSync(before, 'utf8'), 'own key\n');
  t.strictSame(makeOverridesPermanent('key', records), [], 'once more does nothing');
  t.strictSame(await restoreOwnFiles('key', records), [], 'and nothing goes back');
  t.equal(readFileSync(path, 'utf8'), `${before}-2\n`);
});

test('a damaged record does not count as none: it says where the own files are', async (t) => {
  const { path, records } = host(t);
  await overrideFiles('key', [{ path, text: 'role key\n', mode: 0o600 }], records);
  for (const damaged of ['', '[{"path":', '{}', '[{"path":"/x"}]']) {
    writeFileSync(join(records, 'key.json'), damaged);
    await t.rejects(restoreOwnFiles('key', records), { message: /key\.json is damaged: .*\.NAME\.xcatha-local/ });
  }
  t.equal(readFileSync(aside(path), 'utf8'), 'own key\n');
});
