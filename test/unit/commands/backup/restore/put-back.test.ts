import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, lchownSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { diffExtracted, installFiles, rollBackFiles } from '../../../../../lib/commands/backup/restore/install-files';
import { writeFiles } from '../lived-in-files';

const stop = new AbortController().signal;

function hostAndBackup(t: Test) {
  const top = realpathSync(t.testdir());
  const [host, staging, copies] = [join(top, 'host'), join(top, 'staging'), join(top, 'copies')];
  writeFiles(host, {
    ...{ same: 'same', edited: 'local', link: '-> same', 'etc/passwd': 'local', 'directory/file': '' },
    ...{ moved: '-> elsewhere', 'elsewhere/own': '', 'nfs/file': 'local' },
  });
  writeFiles(staging + host, {
    ...{ same: 'same', edited: 'saved', link: 'a file', 'etc/passwd': 'saved', 'etc/new': '', directory: '-> same' },
    ...{ 'moved/file': '', 'new/key': 'key', 'nfs/file': 'saved' },
  });
  chmodSync(`${staging}${host}/new/key`, 0o600);
  execFileSync('find', [host, staging, '-exec', 'touch', '-h', '-d', 'yesterday', '{}', '+']);
  const picture = () =>
    execFileSync('sh', ['-c', 'find . -printf "%p %y %m %l\\n" | sort; grep -r . | sort'], {
      cwd: host,
      encoding: 'utf8',
    });
  const limits = { fixed: [`${host}/etc`], skipped: [`${host}/nfs`] };
  return { host, staging, copies, picture, limits, since: new Date(Date.now() - 60_000).toISOString() };
}

test('a restore keeps a copy of each file that it replaces, and a rollback undoes the restore', async (t) => {
  const { host, staging, copies, picture, limits, since } = hostAndBackup(t);
  const before = picture();
  const changes = await diffExtracted(staging, limits);
  const inHost = (...names: string[]) => names.map((name) => join(host, name));
  t.same(changes, {
    created: inHost('etc/new', 'moved/file', 'new'),
    replaced: inHost('edited', 'link'),
    refused: inHost('directory', 'etc/passwd', 'nfs'),
  });
  t.same(
    [await rollBackFiles(changes, copies, since), picture()],
    [[], before],
    'a run that was killed before its first change',
  );
  await installFiles(changes, staging, copies, stop);
  const read = (paths: string[]) => paths.map((path) => readFileSync(path, 'utf8'));
  t.same(read([...inHost('edited', 'link', 'same'), `${copies}${host}/edited`]), ['saved', 'a file', 'same', 'local']);
  t.equal(statSync(`${host}/new/key`).mode & 0o777, 0o600);
  t.match(await diffExtracted(staging, limits), { created: { length: 0 }, replaced: { length: 0 } });
  for (const attempt of ['first', 'second'])
    t.same([await rollBackFiles(changes, copies, since), picture()], [[], before], attempt);
  t.notOk(existsSync(copies));
});

test('a rollback leaves what was edited after the restore', async (t) => {
  const { host, staging, copies, limits, since } = hostAndBackup(t);
  const changes = await diffExtracted(staging, limits);
  await installFiles(changes, staging, copies, stop);
  writeFiles(host, { edited: 'later', 'new/more': 'later' });
  t.same(await rollBackFiles(changes, copies, since), [`${host}/new`, `${host}/edited`]);
  t.match(readFileSync(`${host}/edited`, 'utf8') + readFileSync(`${copies}${host}/edited`, 'utf8'), 'laterlocal');
  t.ok(existsSync(`${host}/new/more`));
});

test("another user's link is not followed", { skip: process.getuid?.() !== 0 && 'needs root' }, async (t) => {
  const { host, staging, limits } = hostAndBackup(t);
  lchownSync(`${host}/moved`, 1234, 1234);
  const { created, refused } = await diffExtracted(staging, limits);
  t.same([created.includes(`${host}/moved/file`), refused.includes(`${host}/moved`)], [false, true]);
});
