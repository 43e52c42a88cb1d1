import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { backupPrefix } from '../../../../lib/findings/remedy';
import { abandonedMarkerFinding } from '../../../../lib/inspection/rules/image-markers';
import { Deadline } from '../../../../lib/ocf/deadline';
import { abandonedMarkers } from '../../../../lib/xcat/files/image-markers';
import { writeFiles } from '../../commands/backup/lived-in-files';
import { remedyLines } from '../../printed';

function imageOf(t: Test) {
  // A short path, because xCAT names a lock after it.
  const top = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'markers-')));
  t.teardown(() => fs.rmSync(top, { recursive: true }));
  const [directory, image] = [`${top}/shared`, `${top}/install/g[p]u`];
  writeFiles(top, { 'shared/install/g[p]u/rootimg/bin/sh': '', install: `-> ${directory}/install` });
  const tables = {
    osimage: ['gpu', 'never-built'].map((imagename) => ({ imagename, provmethod: 'netboot' })),
    linuximage: [{ imagename: 'gpu', rootimgdir: image }, { imagename: 'never-built' }],
  };
  const markers = () => abandonedMarkers(tables, directory, Deadline.in(60_000));
  const kinds = async () => (await markers()).map(({ kind }) => kind);
  return { top, image, root: join(image, 'rootimg'), markers, kinds };
}

/** The lock of the publication, as a process on `host` has taken it. */
function lock(image: string, host: string, pid: number): void {
  writeFiles(image, { '.packimage-publish/owner': `${host} ${pid}\n` });
}

/** A root with links for statelite, of which packimage has made a stateless one. */
const converted = {
  '.statelite/litefile.save': '',
  '.statebackup/etc/resolv.conf': '-> ../.statelite/tmpfs/etc/resolv.conf',
  '.statebackup/root/.ssh': '-> ../.statelite/tmpfs/root/.ssh',
  '.statebackup/var/run/sshd': '-> ../.statelite/tmpfs/var/run/sshd',
  '.statebackup/statelite': 'the script',
  '.statebackup/install': 'for statelite',
  'etc/resolv.conf': 'copy',
  'etc/init.d/network': '',
  'root/.ssh/config': 'synced',
  'var/run': '-> ../run',
  'run/other': '',
  'usr/lib/dracut/modules.d/97xcat/install': 'for netboot',
};

test('the markers that no command holds are named', async (t) => {
  const { image, root, markers, kinds } = imageOf(t);
  t.strictSame(await kinds(), []);
  fs.mkdirSync(join(image, '.packimage-publish'));
  t.match(await markers(), [{ image: 'gpu', path: `${image}/.packimage-publish` }], 'its owner was not flushed');
  lock(image, hostname(), 4_000_000);
  t.strictSame(await kinds(), ['lock'], 'its process is gone');
  lock(image, hostname(), process.pid);
  t.strictSame(await kinds(), ['lock'], "its PID is another program's on this host");
  writeFiles(root, { '.statebackup/statelite': '' });
  t.strictSame(await kinds(), ['lock'], 'packimage ignores that directory in a stateless root');
  writeFiles(root, { '.statelite/litefile.save': '' });
  t.strictSame(await kinds(), ['lock', 'statelite']);
});

test("a lock of the other host is named at once, and a service node's only when it is old", async (t) => {
  const { image, kinds } = imageOf(t);
  writeFiles('/etc/corosync', { 'corosync.conf': 'nodelist {\n node {\n name: peer\n ring0_addr: 10.0.0.2\n }\n}\n' });
  lock(image, 'peer.cluster', process.pid);
  t.strictSame(await kinds(), ['lock']);
  lock(image, 'sn1', 7);
  t.strictSame(await kinds(), []);
  fs.utimesSync(join(image, '.packimage-publish'), 1000, 1000);
  t.strictSame(await kinds(), ['lock']);
});

test('nothing is named while a command holds the lock of the image', async (t) => {
  const { image, root, kinds } = imageOf(t);
  writeFiles(root, converted);
  fs.mkdirSync(join(image, '.packimage-publish'));
  const holding = (path: string) => {
    const name = `${path.replaceAll('/', '.')}.${'a'.repeat(32)}`;
    writeFiles('/var/lock/xcat', { [name]: String(process.pid) });
    return fs.openSync(`/var/lock/xcat/${name}`, 'r');
  };
  const ofOther = holding(`${fs.realpathSync(root)}.old/rootimg`);
  t.strictSame(await kinds(), ['lock', 'statelite'], 'that of another image does not count');
  const own = holding(fs.realpathSync(root));
  t.strictSame(await kinds(), []);
  for (const fd of [own, ofOther]) fs.closeSync(fd);
  t.strictSame(await kinds(), ['lock', 'statelite'], 'its file outlives the command');
});

test('the lock of a nodeset that is writing a checksum is not named', async (t) => {
  const { image, kinds } = imageOf(t);
  const nodeset = spawn('cat', { argv0: 'xcatd SSL: nodeset to cn1 for root@localhost' });
  await once(nodeset, 'spawn');
  lock(image, hostname(), nodeset.pid);
  t.strictSame(await kinds(), []);
  nodeset.stdin.end();
  await once(nodeset, 'exit');
  t.strictSame(await kinds(), ['lock']);
});

test('the printed commands remove the lock, and give the root its statelite files back', async (t) => {
  const { top, image, root, markers, kinds } = imageOf(t);
  writeFiles(root, converted);
  fs.chmodSync(join(root, 'root'), 0o700);
  lock(image, hostname(), 4_000_000);
  for (const marker of await markers()) {
    const lines = remedyLines(abandonedMarkerFinding(marker).remedy).filter((line) => line.startsWith(' '));
    execFileSync('sh', ['-c', lines.join('\n').replace(backupPrefix, `${top}/kept`)]);
  }
  t.strictSame(await kinds(), []);
  t.notOk(fs.existsSync(join(root, '.statebackup')));
  for (const name of ['etc/resolv.conf', 'root/.ssh', 'var/run/sshd'])
    t.equal(fs.readlinkSync(join(root, name)), `../.statelite/tmpfs/${name}`);
  t.equal(fs.readFileSync(join(root, 'etc/init.d/statelite'), 'utf8'), 'the script');
  t.equal(fs.readFileSync(join(root, 'usr/lib/dracut/modules.d/97xcat/install'), 'utf8'), 'for statelite');
  t.equal(fs.readlinkSync(join(root, 'var/run')), '../run', 'a link on the way stays');
  t.equal(fs.statSync(join(root, 'root')).mode & 0o777, 0o700, 'so does the mode of a directory');
  const kept = fs.readdirSync(top).find((name) => name.startsWith('kept.'));
  t.equal(fs.readFileSync(join(top, kept, 'root/.ssh/config'), 'utf8'), 'synced', 'what was replaced is kept');
});
