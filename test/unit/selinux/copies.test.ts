import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { finishCopy } from '../../../lib/changes/transfer/copy';
import { rsyncCopyFlags, runCopy } from '../../../lib/changes/transfer/rsync';
import { pack, unpack } from '../../../lib/host/files/archive';
import { parseMounts } from '../../../lib/host/storage/mounts';
import { selinuxHost } from './host';

const needsRoot = { skip: process.getuid?.() !== 0 && 'needs root' };
const stop = new AbortController().signal;
const label = 'system_u:object_r:shadow_t:s0';
const labelOf = (path: string) => execFileSync('stat', ['--printf=%C', path], { encoding: 'utf8' });

function imageIn(t: Test): string {
  const top = t.testdir({ rootimg: { shadow: '' } });
  execFileSync('chcon', [label, join(top, 'rootimg/shadow')]);
  return top;
}

test("a copy keeps an image's labels", needsRoot, async (t) => {
  const top = imageIn(t);
  await finishCopy({ from: join(top, 'rootimg'), to: join(top, 'copy') }, { progress: () => {}, stop });
  t.equal(labelOf(join(top, 'copy/shadow')), label);
});

test('so does an archive', needsRoot, async (t) => {
  const top = imageIn(t);
  await pack(join(top, 'images.tar'), { top, paths: ['/rootimg'] }, stop);
  mkdirSync(join(top, 'restored'));
  await unpack(join(top, 'images.tar'), join(top, 'restored'), 'numbers', stop);
  t.equal(labelOf(join(top, 'restored/rootimg/shadow')), label);
});

test('with SELinux, labels are copied only between file systems that hold them', async (t) => {
  selinuxHost(t);
  const mounts = parseMounts(`1 0 8:1 / / rw - xfs /dev/sda rw,seclabel
2 1 0:42 / /nfs rw - nfs4 filer:/a rw,vers=4.1
3 1 0:43 / /labelled-nfs rw - nfs4 filer:/b rw,seclabel,vers=4.2
4 1 8:2 / /one-label rw - xfs /dev/sdb rw,context=system_u:object_r:var_t:s0
`);
  const flagsTo = (place: string) => rsyncCopyFlags(['/install', place], mounts).slice(2).join(' ');
  t.equal(flagsTo('/disk'), '-AX --filter=-x system.*');
  t.equal(flagsTo('/nfs'), '');
  t.equal(flagsTo('/labelled-nfs'), '-X --filter=+x security.selinux --filter=-x *');
  t.equal(flagsTo('/one-label'), '-AX --filter=-x system.* --filter=-x security.selinux');
});

test('a copy that fails on labels is judged by a second pass without them, and no other is repeated', async (t) => {
  const copy = async (...results: { code: number; stderr: string }[]) => {
    const passes: string[] = [];
    const start = async (_program, args) => results[passes.push(args.join(' ')) - 1];
    return [(await runCopy(['a', 'b'], {}, start)).code, ...passes];
  };
  const ofLabel = { code: 23, stderr: 'rsync: rsync_xal_set: lremovexattr("b","security.selinux") failed' };
  const ofFile = { code: 23, stderr: 'rsync: send_files failed to open "a"' };
  const second = '--filter=-x security.selinux a b';
  t.strictSame(await copy(ofLabel, { code: 0, stderr: '' }), [0, 'a b', second]);
  t.strictSame(await copy(ofLabel, ofFile), [23, 'a b', second]);
  t.strictSame(await copy(ofFile), [23, 'a b']);
});
