import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { writeThroughout } from './clients/concurrent-work';
import { Site } from './support/site';

// People and jobs write to /install while the first node is set up, rolled back and removed.

const limit = { timeoutMs: 400_000 };
let site: Site;
let node: LabNode;
const sh = (script: string) => node.run(['sh', '-ec', script], limit);
const setUp = (...words: string[]) => node.exec([...site.setupCommand, ...words], limit);

teardown(() => site?.lab.down());

test("a job in /install is refused, but the administrator's own shell is not", async (t) => {
  const words = ['--device', '/shared/disk', '--fstype', 'ext4', '--mount-options', 'loop'];
  site = await Site.fresh('switching', (line) => t.comment(line), { directory: '/srv/xcat', words });
  node = site.lab.node('mn1');
  await sh(`mknod /dev/loop-control c 10 237; for n in $(seq 0 31); do mknod /dev/loop$n b 7 $n; done
    mkfs.ext4 -q /shared/disk 1G; mount --mkdir -o loop /shared/disk /srv/xcat
    cp -a /install /root/kept; mount -t tmpfs -o mode=755,size=100M own /install; cp -a /root/kept/. /install
    mkdir /srv/filer /install/filer; echo old | tee /srv/filer/file >/install/filer/file
    head -c 50M /dev/urandom >/install/image
    mkdir -p /tftpboot/pxelinux.cfg; echo XCAT=${node.address}:3001 >/tftpboot/pxelinux.cfg/cn9
    systemd-run --unit=inside --working-directory=/install sleep infinity`);
  const refused = await node.exec(['sh', '-c', 'cd /install; "$@" 2>&1 | cat', 'sh', ...site.setupCommand], limit);
  t.match(refused.stdout, /: sleep \(\d+\) uses \/install, and its writes would be lost/);
  await sh('systemctl stop inside');
});

test('a mount that the shared copy would freeze or lack is refused', async (t) => {
  await sh(`mount --bind /srv/filer /install/filer; touch /etc/fstab; cp /etc/fstab /root/fstab
    echo 'nas:/images /tftpboot/images nfs defaults 0 0' >>/etc/fstab`);
  const { code, stderr } = await setUp();
  t.equal(code, 2);
  t.match(stderr, /\/install\/filer \(\w+\) is a mount, and files/);
  t.match(stderr, /\/etc\/fstab mounts \/tftpboot\/images at boot/);
  t.equal(await sh('ls -A /srv/xcat'), 'lost+found\n');
  await sh('umount /install/filer; cp /root/fstab /etc/fstab');
});

test('a failed set-up keeps the files written to the shared copy, and discards its own corrections', async (t) => {
  const failing = `case "$*" in *disable*) if grep -q '"step": "services"' /var/lib/xcatha/journal.json; then
    rm "$0"; cp /tftpboot/pxelinux.cfg/cn9 /install/trial; exit 1; fi; esac; exec /usr/bin/systemctl "$@"`;
  await node.writeFile('/usr/local/sbin/systemctl', `#!/bin/sh\n${failing}\n`, 0o755);
  const { stderr } = await setUp();
  t.match(stderr, /has been rolled back/);
  t.equal(
    await sh('cat /install/trial /tftpboot/pxelinux.cfg/cn9'),
    `XCAT=${site.lab.vip}:3001\nXCAT=${node.address}:3001\n`,
  );
});

test('files written while the group is stopped are merged into the shared data, and an open download is reported', async (t) => {
  await writeThroughout(t, node, async () => {
    t.match(await setUp(), { code: 0, stdout: /are off until mn2/ });
    await sh('mount --bind /srv/filer /install/filer');
    await sh(`mkfifo /run/rest; systemd-run sh -c 'exec >/install/iso; printf 1; exec cat /run/rest'`);
    const started = await setUp('--serve-at-once');
    t.match(started, { code: 0, stdout: /cat \(\d+\) uses \/install\/iso, which the shared data now hides/ });
  });
});

test('check reports the finished download, and the next set-up merges it into the shared data', async (t) => {
  await sh('printf 2345 >/run/rest');
  const isNamed = async () =>
    /not in the shared data: \/install\/iso/.test((await node.exec(['xcatha-setup', 'check'], limit)).stdout);
  await sh('systemctl start xcatha-compare');
  await waitUntil(isNamed, 120_000, 'check names the file');
  t.match(await setUp(), { code: 0 });
  t.equal(await sh('cat /install/iso; test ! -e /var/lib/xcatha/listings'), '12345');
});

test('a removal is refused without space for the old files, and leaves a filer as it is', async (t) => {
  const remove = () => node.exec(['xcatha-setup', 'remove', '--yes'], limit);
  await sh('head -c 60M /dev/urandom >/install/image; echo new >/srv/filer/file');
  t.match(await remove(), { code: 2, stderr: /local file system for \/install has .* beside the old files/ });
  await sh('echo small >/install/image');
  t.match(await remove(), { code: 0, stderr: /\/install\/filer \(\w+\) is a mount, and is left as it is/ });
  t.equal(await sh('cat /install/image /install/filer/file /install/iso'), 'small\nnew\n12345');
});
