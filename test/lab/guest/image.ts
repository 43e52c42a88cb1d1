import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../host';
import { ensureCached, ensureImage, type ImageOptions, imageHash } from '../image';
import { compileLibrary } from '../library';
import { mountOverlay, unmountBelow } from '../mounts';
import { cacheDirectory, labFile } from '../paths';
import { ensurePrograms } from '../prerequisites';
import { debian12, words } from '../profile-debian';
import { rhel9 } from '../profile-rhel9';
import { installPolicy, policyRecipe, selinuxPackages } from './selinux';

/** What guests are made of, besides the containers' image. */
export interface GuestImage {
  /** The kernel, a program of the host. */
  readonly kernel: string;
  /** The library that the kernel must preload to run on processors with AMX. */
  readonly registers: string;
  /** The files that guests have in addition, as a layer of an overlay. */
  readonly layer: string;
  /** An ext4 disk with both, and with AppArmor's profiles compiled if it has any. */
  readonly disk: string;
}

const hostPrograms = { socat: 'socat', rsync: 'rsync', mke2fs: 'e2fsprogs', gcc: 'build-essential' };
const packages = words('udev drbd-utils sbd iptables xfsprogs python3-pexpect python3-pycurl');
const registersSource = 'guest-registers.c';

// Of fence-agents only fence_sbd is unpacked: the package depends on the client libraries of several clouds.
const installation = (securityPackages: readonly string[]) => `
  export DEBIAN_FRONTEND=noninteractive
  printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d; chmod 755 /usr/sbin/policy-rc.d
  apt-get update
  apt-get install --yes --no-install-recommends ${[...packages, ...securityPackages].join(' ')}
  cd /tmp; apt-get download user-mode-linux fence-agents
  dpkg-deb --fsys-tarfile fence-agents_*.deb | tar -x -C / ./usr/sbin/fence_sbd ./usr/share/fence
  dpkg-deb --fsys-tarfile user-mode-linux_*.deb | tar -x -C / ./usr/bin/linux.uml ./usr/lib/uml
  mv /usr/lib/uml/modules /usr/lib/modules; depmod "$(ls /usr/lib/modules)"
  sed -i 's/usage-count yes/usage-count no/' /etc/drbd.d/global_common.conf
  apt-get clean; rm -rf /usr/sbin/policy-rc.d /tmp/*.deb /var/lib/apt/lists/*`;

// The profile rhel9 has purged packages that others depend on, and renamed accounts that dpkg knows. apt refuses to work with either.
const repairPackageDatabase = `
  sed -i -E '/^Depends:/ s/postgresql(-client)?-common[^,]*/base-files/g' /var/lib/dpkg/status
  : >/var/lib/dpkg/statoverride`;

// AppArmor's cache is valid for one kernel only, so that kernel has to make it.
const firstBoot = `#!/bin/sh
  mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t securityfs securityfs /sys/kernel/security
  /usr/sbin/apparmor_parser --write-cache --replace /etc/apparmor.d
  mount -o remount,ro /; /usr/sbin/poweroff -ff`;

/** Installs what the host needs for guests, and makes their image unless it is cached: debian12, or rhel9 with an SELinux policy. */
export async function ensureGuestImage(options: ImageOptions, policy?: string): Promise<GuestImage> {
  await ensurePrograms(hostPrograms, options.log);
  const profile = policy ? rhel9 : debian12;
  const base = await ensureImage(profile, options);
  const script = policy ? `${repairPackageDatabase}${installation(selinuxPackages)}` : installation(['apparmor']);
  const registersCode = readFileSync(labFile(registersSource), 'utf8');
  const recipe = JSON.stringify([imageHash(profile), script, policy ? policyRecipe(policy) : firstBoot, registersCode]);
  const directory = join(cacheDirectory(), `guest-${createHash('sha256').update(recipe).digest('hex').slice(0, 16)}`);
  const parts = { base, script, policy, logFile: `${directory}.log` };
  await ensureCached(directory, 'the guests', (partial) => build(partial, parts), options);
  return imageIn(directory);
}

function imageIn(directory: string): GuestImage {
  const layer = join(directory, 'layer');
  return {
    kernel: join(layer, 'usr/bin/linux.uml'),
    registers: join(directory, 'registers.so'),
    layer,
    disk: join(directory, 'root.img'),
  };
}

interface Parts {
  readonly base: string;
  /** Installs the packages. */
  readonly script: string;
  readonly policy: string | undefined;
  readonly logFile: string;
}

async function build(directory: string, { base, script, policy, logFile }: Parts): Promise<void> {
  const { kernel, registers, layer, disk } = imageIn(directory);
  const [root, work] = [join(directory, 'root'), join(directory, 'work')];
  for (const path of [root, work, layer]) mkdirSync(path, { recursive: true, mode: 0o755 });
  await mountOverlay(root, { name: 'lab-guest-image', layers: [base], upper: layer, work });
  try {
    await run('chroot', [root, 'sh', '-ec', script], { logFile });
    if (policy) await installPolicy(root, policy, logFile);
    else writeFileSync(join(root, 'usr/lib/uml/first-boot'), firstBoot, { mode: 0o755 });
    // The seed lets each copy get its own UUID without a file system check.
    const features = ['-O', 'metadata_csum_seed', '-E', 'assume_storage_prezeroed=1'];
    await run('mke2fs', ['-q', '-t', 'ext4', ...features, '-d', root, disk, '6G'], { logFile });
  } finally {
    await unmountBelow(root);
  }
  await compileLibrary(registersSource, registers);
  if (policy) return;
  const variables = ['TMPDIR=/dev/shm', `LD_PRELOAD=${registers}`];
  const machine = ['mem=512M', `uml_dir=${work}`, `ubd0=${disk}`, 'con=null', 'con0=null,fd:1'];
  const system = ['root=/dev/ubda', 'rw', 'security=apparmor', 'init=/usr/lib/uml/first-boot'];
  await run('env', [...variables, 'setsid', '--wait', kernel, ...machine, ...system], { logFile });
}
