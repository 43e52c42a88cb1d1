import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Test, test } from 'tap';
import { dropStamps } from '../../../../lib/changes/transfer/changed-files';
import { finishCopy, preCopy } from '../../../../lib/changes/transfer/copy';
import { copyProgress, rsyncCopyFlags } from '../../../../lib/changes/transfer/rsync';
import { parseMounts } from '../../../../lib/host/storage/mounts';

test("rsync's progress is reported as bytes, rate and time left", async (t) => {
  const piece =
    '\r      1,048,576  12%   10.00MB/s    0:00:03  \r     52,428,800  45%   98.10MB/s    0:01:12  (xfr#5, to-chk=1/9)';
  t.equal(copyProgress(piece), '45 %, 50.0 MiB, 98.10MB/s, 0:01:12 left', 'the last one counts');
  t.equal(copyProgress('sending incremental file list'), undefined);
});

test('ACLs and extended attributes are copied, except to NFS, where they would fail the copy', async (t) => {
  const mounts = parseMounts(`1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 0:42 / /nfs rw - nfs4 filer:/xcat rw
3 1 8:2 / /disk rw - xfs /dev/sdb rw
`);
  t.ok(rsyncCopyFlags(['/install', '/disk/xcat/install'], mounts).includes('-AX'));
  t.notOk(rsyncCopyFlags(['/install', '/nfs/xcat/install'], mounts).includes('-AX'));
});

const io = { progress: () => {}, stop: new AbortController().signal };

/** An original that `script` fills, and a shell in it. All files have the same modification time after each script. */
function original(t: Test, script: string) {
  const top = t.testdir({ original: {}, outside: { file: 'x' } });
  const copy = { from: join(top, 'original'), to: join(top, 'copy') };
  const shell = (commands: string, cwd = copy.from) => {
    const sameTime = 'find . -type f -newermt @1000000001 -exec touch -d @1000000000 {} +';
    execFileSync('sh', ['-ec', `${commands}; ${sameTime}`], { cwd });
  };
  shell(script);
  return { top, copy, shell };
}

function contents(directory: string): string[] {
  const script = `find . -printf '%p %y %n %l\\0' -type f -exec sha256sum --zero {} +`;
  return execFileSync('sh', ['-c', script], { cwd: directory, encoding: 'latin1' }).split('\0').sort();
}

test('the last pass copies every change, even with equal size and mtime, and does not reread unchanged files', async (t) => {
  const names = `same '#old' ';old' 'two words' "$(printf 'new\\nline\\377')"`;
  const { top, copy, shell } = original(
    t,
    `for name in ${names} deleted renamed linked still file; do printf 1 > "$name"; done
    mkdir one two tree; printf 1 > one/file; printf 2 > two/file; printf 1 > tree/file; ln linked tree/link; ln -s ../outside link`,
  );
  // Recent files are compared in any case.
  await sleep(3100);
  await preCopy([copy], io);
  t.strictSame(contents(copy.to), contents(copy.from));
  shell(`for name in ${names} linked new; do printf 2 > "$name"; done
    rm deleted; mv renamed other; mv one three; mv two one; mv three two
    rm link; mkdir link; printf 2 > link/file; mv tree moved; printf 1 > tree; rm file; mkdir file`);
  await finishCopy(copy, io);
  t.strictSame(contents(copy.to), contents(copy.from));
  shell('printf 9 > still', copy.to);
  await finishCopy(copy, io);
  t.equal(readFileSync(join(copy.to, 'still'), 'utf8'), '9', 'an unchanged file was not compared');
  t.equal(readFileSync(join(top, 'outside/file'), 'utf8'), 'x', 'nothing was written through a former link');
  await finishCopy(copy, io, { checksum: true });
  t.equal(readFileSync(join(copy.to, 'still'), 'utf8'), '1', 'with checksum, all files are compared');
  dropStamps(copy.to);
  t.strictSame(readdirSync(top).sort(), ['copy', 'original', 'outside']);
});

test('a copy without stamps, as after a rollback or from an earlier release, is compared by content', async (t) => {
  const { copy, shell } = original(t, 'printf 1 > changed; printf 1 > same; cp -a . ../copy');
  const { ino } = statSync(join(copy.to, 'same'));
  shell('printf 2 > changed; touch added', copy.to);
  await finishCopy(copy, io);
  t.equal(readFileSync(join(copy.to, 'changed'), 'utf8'), '1');
  t.notOk(existsSync(join(copy.to, 'added')));
  t.equal(statSync(join(copy.to, 'same')).ino, ino, 'an equal file is not written again');
});

test('a last pass fails if the original is missing, or still changes', async (t) => {
  const { top, copy, shell } = original(t, 'touch file');
  await preCopy([copy], io);
  await t.rejects(finishCopy({ ...copy, from: join(top, 'missing') }, io), /No such file/);
  t.ok(existsSync(join(copy.to, 'file')));
  const busy = { ...io, progress: () => shell('printf 1 >> file') };
  await t.rejects(finishCopy(copy, busy), /differs \(>f.* file\): is something still writing/);
  await t.resolves(finishCopy(copy, busy, { mayChange: true }));
});
