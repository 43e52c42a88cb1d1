import { once } from 'node:events';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { run } from '../host';
import { machineNames } from '../instance';
import { hostsText } from '../network';
import { writeNetworkUnit } from '../network-unit';
import { labFile } from '../paths';
import type { Plan } from '../plan';
import { words } from '../profile-debian';
import type { Guest } from './hardware';
import type { GuestImage } from './image';
import { hostfsContext, labelRoot } from './selinux';

/** Units that guests do not need. Each one slows down every boot. */
const masked = words(`
  systemd-logind.service systemd-sysusers.service systemd-hwdb-update.service ldconfig.service systemd-update-utmp.service
  systemd-update-utmp-runlevel.service systemd-journal-catalog-update.service systemd-binfmt.service kmod-static-nodes.service
  systemd-tmpfiles-setup-dev.service systemd-tmpfiles-clean.timer systemd-random-seed.service systemd-remount-fs.service
  sys-kernel-config.mount sys-kernel-debug.mount dev-mqueue.mount proc-sys-fs-binfmt_misc.automount
  modprobe@configfs.service modprobe@fuse.service modprobe@dm_mod.service modprobe@loop.service modprobe@efi_pstore.service`);

/** Containers have no NFS, and no file systems to mount. */
const maskedInContainers = ['system/run-rpc_pipefs.mount', 'system-generators/systemd-fstab-generator'];

const xcatExports = ['/tftpboot', '/install'].map(
  (path) => `${path} *(rw,no_root_squash,sync,no_subtree_check,insecure)\n`,
);

/** Makes a guest's disks. Its root disk gets the contents of `tree`, a container's root file system. */
export async function makeGuestDisks(guest: Guest, tree: string, image: GuestImage, plan: Plan): Promise<void> {
  const { files, directory } = guest;
  const dataDiskMb = plan.kernel?.dataDiskMb;
  symlinkSync(image.kernel, join(directory, 'linux'));
  symlinkSync(image.registers, join(directory, 'registers.so'));
  makeBlankDisk(files.common, 3072);
  makeBlankDisk(files.sbd, 16);
  if (dataDiskMb !== undefined) makeBlankDisk(files.data, dataDiskMb);
  await run('cp', ['--sparse=always', '--reflink=auto', image.disk, files.root]);
  await run('tune2fs', ['-U', 'random', files.root]);
  await withMounted(guest, async (root, inNamespace) => {
    const kept = ['/var/cache/apparmor', '/var/log/journal/*', '/lost+found'].map((path) => `--exclude=${path}`);
    // Given a path through /proc, rsync would resolve it, and fill the host's empty mount point.
    const flags = ['--archive', '--numeric-ids', '--delete', '--sparse', ...kept];
    await run('nsenter', [inNamespace, 'rsync', ...flags, `${tree}/`, mountPoint(guest)]);
    await configure(guest, root, plan);
    if (guest.security === 'selinux') await labelRoot(mountPoint(guest), inNamespace);
  });
}

/**
 * Runs a task on the root file system of a guest without power. It is mounted in a namespace of its own: a container that starts
 * meanwhile would keep a copy of the host's mount, and the disk would still be mounted when the guest boots.
 */
export async function withMounted<Result>(
  guest: Guest,
  task: (root: string, nsenterOption: string) => Promise<Result>,
): Promise<Result> {
  const root = mountPoint(guest);
  mkdirSync(root, { recursive: true });
  const script = 'mount -t ext4 -o loop "$1" "$2"; echo mounted; cat; umount "$2"';
  const holder = execa('unshare', ['--mount', 'sh', '-ec', script, 'sh', guest.files.root, root]);
  await Promise.race([once(holder.stdout, 'data'), holder]);
  try {
    return await task(`/proc/${holder.pid}/root${root}`, `--mount=/proc/${holder.pid}/ns/mnt`);
  } finally {
    holder.stdin.end();
    await holder;
  }
}

function mountPoint({ directory }: Guest): string {
  return join(directory, 'disk');
}

function makeBlankDisk(file: string, sizeMb: number): void {
  appendFileSync(file, '');
  truncateSync(file, sizeMb * 2 ** 20);
}

/** Turns a container's root file system into a guest's. */
async function configure(guest: Guest, root: string, plan: Plan): Promise<void> {
  const remove = (path: string) => rmSync(join(root, path), { force: true });
  const systemctl = (...args: string[]) => run('chroot', [root, 'systemctl', '--quiet', ...args]);
  await run('cp', ['--recursive', '--', `${labFile('guest')}/.`, root]);
  writeFileSync(join(root, 'etc/hosts'), hostsText(machineNames(plan)));
  const hasNfs = existsSync(join(root, 'usr/sbin/exportfs'));
  if (hasNfs && plan.xcatTree && plan.nodes.includes(guest.name))
    writeFileSync(join(root, 'etc/exports'), xcatExports.join(''));
  if (plan.kernel?.dataDiskMb === undefined) remove('usr/lib/modules-load.d/drbd.conf');
  if (plan.profile === 'rhel9') adaptRhel9(root);
  for (const path of maskedInContainers) remove(join('etc/systemd', path));
  removeSpareInitScripts(root);
  for (const path of ['host', 'shared']) mkdirSync(join(root, path), { recursive: true, mode: 0o755 });
  const cards = guest.cards.flatMap(({ name, address }, number) => [
    `link set eth${number} name ${name} up`,
    `address add ${address} dev ${name}`,
  ]);
  writeFileSync(join(root, 'etc/lab-network'), `${cards.join('\n')}\n`);
  writeFileSync(join(root, 'etc/lab-power-switch'), `${guest.control.host}\n`);
  writeNetworkUnit(root, 'lab-network', [
    ['ip', '-batch', '/etc/lab-network'],
    ['mount', '-t', 'hostfs', ...(guest.security === 'selinux' ? ['-o', hostfsContext] : []), 'host', '/host'],
  ]);
  await systemctl('enable', 'lab-exec', ...(hasNfs ? ['rpcbind', 'nfs-client.target'] : []));
  // Once enabled, sbd is required by corosync and Pacemaker.
  await systemctl('disable', 'sbd');
  await systemctl('mask', ...masked);
}

function adaptRhel9(root: string): void {
  // pcs takes a guest so long that the set-up times out. Without a cluster shell, it uses cibadmin.
  rmSync(join(root, 'usr/sbin/pcs'));
  // The readiness test runs httpd without options, and Debian's has this path built in.
  mkdirSync(join(root, 'etc/apache2'), { recursive: true });
  symlinkSync('../httpd/conf/httpd.conf', join(root, 'etc/apache2/apache2.conf'));
}

/** For a unit that also has an init script, `systemctl enable` and `disable` run update-rc.d, which reloads systemd twice more. */
function removeSpareInitScripts(root: string): void {
  for (const directory of readdirSync(join(root, 'etc')).filter((name) => /^(init|rc.)\.d$/.test(name))) {
    for (const script of readdirSync(join(root, 'etc', directory))) {
      const unit = join(root, `usr/lib/systemd/system/${script.replace(/^[SK]\d\d/, '')}.service`);
      if (existsSync(unit)) rmSync(join(root, 'etc', directory, script));
    }
  }
}
