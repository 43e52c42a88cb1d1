import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from '../lab';
import { run } from '../lab/host';
import { switchNamespace } from '../lab/instance';
import { withLock } from '../lab/lock';
import { network } from '../lab/network';
import { cacheDirectory } from '../lab/paths';
import { ensurePrograms } from '../lab/prerequisites';

// A compute node with real firmware (iPXE), boot loader (pxelinux) and kernel, made of Debian's packages.

/** The drivers of the network card, in the order in which they load. */
const modules =
  'virtio virtio_ring virtio_pci_modern_dev virtio_pci_legacy_dev virtio_pci failover net_failover virtio_net';

/** The initrd's only process. The kernel passes imgurl and XCAT in its environment. Powering off ends QEMU. */
const init = `#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t devtmpfs dev /dev
for module in ${modules}; do insmod /modules/$module.ko; done
ip link set eth0 up
# xcatd closes the connection if it gets no line within 2 s.
report() { (echo installstatus booted; sleep 5) | nc "\${XCAT%:*}" 3002 | grep done; }
udhcpc -i eth0 -n -q -t 20 -s /lease && wget -O /rootimg "$imgurl" && { report || report || report; }
poweroff -f
`;

const lease = `#!/bin/sh
[ "$1" = bound ] && ip address add "$ip/$mask" dev eth0
`;

const build = `
  kernel=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: //p')
  apt-get download "$kernel" busybox-static pxelinux syslinux-common
  for package in *.deb; do dpkg -x "$package" unpacked; done
  cp unpacked/boot/vmlinuz-* kernel
  cp unpacked/usr/lib/PXELINUX/pxelinux.0 unpacked/usr/lib/syslinux/modules/bios/ldlinux.c32 .
  mkdir root/bin root/dev root/modules
  cp $(find unpacked -type f -name busybox -path '*/bin/*') root/bin
  for module in ${modules}; do cp $(find unpacked -name $module.ko) root/modules; done
  (cd root && find . | cpio --quiet --create --format=newc) | gzip >initrd-stateless.gz
  rm -r root unpacked *.deb`;

/** The directory with kernel, initrd-stateless.gz, pxelinux.0 and ldlinux.c32. They are made once, on Debian 12. */
export async function ensureQemuImage(log: (line: string) => void): Promise<string> {
  await ensurePrograms({ 'qemu-system-x86_64': 'qemu-system-x86', cpio: 'cpio' }, log);
  const directory = join(cacheDirectory(), 'qemu-node');
  await withLock(directory, async () => {
    if (existsSync(directory)) return;
    log('building the image of the QEMU node');
    const partial = `${directory}.partial`;
    rmSync(partial, { recursive: true, force: true });
    mkdirSync(join(partial, 'root'), { recursive: true });
    for (const [name, text] of Object.entries({ init, lease }))
      writeFileSync(join(partial, 'root', name), text, { mode: 0o755 });
    await run('env', ['--chdir', partial, 'sh', '-ec', build]);
    renameSync(partial, directory);
  });
  return directory;
}

/** Boots the node from the lab's first network, until it powers off or ten minutes are over. Returns what its console showed. */
export async function bootQemuNode(lab: Pick<Lab, 'name' | 'sharedDirectory'>, mac: string): Promise<string> {
  const namespace = switchNamespace(lab.name);
  const [tap, consoleLog] = ['qemu', join(lab.sharedDirectory, 'qemu.log')];
  await run('ip', ['-n', namespace, 'tuntap', 'add', tap, 'mode', 'tap']);
  await run('ip', ['-n', namespace, 'link', 'set', tap, 'master', network.bridge, 'up']);
  const qemu = [
    ...'qemu-system-x86_64 -accel tcg -m 384 -nodefaults -nographic -no-reboot -boot n'.split(' '),
    ...['-serial', `file:${consoleLog}`, '-netdev', `tap,id=lan,ifname=${tap},script=no,downscript=no`],
    ...['-device', `virtio-net-pci,netdev=lan,mac=${mac}`],
  ];
  const ended = await run('ip', ['netns', 'exec', namespace, 'timeout', '600', ...qemu]).catch(String);
  await run('ip', ['-n', namespace, 'link', 'delete', tap]);
  return `${existsSync(consoleLog) ? readFileSync(consoleLog, 'latin1') : ''}${ended}`;
}
