import { readFileSync } from 'node:fs';
import type { LabNode } from '../../lab';
import { labFile } from '../../lab/paths';
import type { SanDisk } from '../support/san-disk';
import type { Site } from '../support/site';

// What a takeover, or a start after an outage, needs outside xCAT's data. Each row breaks one such thing on the passive node.

export interface Scene {
  readonly site: Site;
  readonly disk: SanDisk;
  /** A second disk of the same size, at /dev/other until a node boots. */
  readonly otherDisk: SanDisk;
  readonly active: LabNode;
  readonly passive: LabNode;
}

/** A string is a script for the passive node. */
export type Act = string | ((scene: Scene) => Promise<unknown>);

export interface Row {
  readonly what: string;
  readonly make: Act;
  /** The remedy if the takeover fails, and otherwise the cleanup after it. */
  readonly repair: Act;
  /** Why the node is not ready. Without one it is ready, and takes over. */
  readonly reason?: RegExp;
  /** What `check` reports on the passive node although it is ready, with its id and state in front. */
  readonly finding?: RegExp;
  /** Both hosts lose power. The management node must come back unless the row has a reason or a finding. */
  readonly isOutage?: true;
}

export function shell(node: LabNode, script: string): Promise<string> {
  return node.run(['sh', '-ec', `. /etc/profile.d/xcat.sh; ${script}`], { timeoutMs: 300_000 });
}

function hidden(path: string): Pick<Row, 'make' | 'repair'> {
  return { make: `mv ${path} /root/hidden`, repair: `rm -rf ${path}; mv /root/hidden ${path}` };
}

const rescan = 'losetup --set-capacity /dev/san';
/** A failed takeover may leave the wrong thing mounted. */
const withDiskStopped = (script: string) =>
  `crm --wait resource stop xcat-disk; ${script}; crm resource start xcat-disk`;
const restoreDevice: Act = ({ passive, disk }) =>
  shell(passive, withDiskStopped(`rm -f /dev/san; ${disk.mknodCommand(passive)}`));

const storageRows: Record<string, Row> = {
  'disk-enlarged': {
    what: 'the file system has grown, and only the active node has rescanned the disk',
    async make({ site, disk, active, passive }) {
      await disk.enlarge();
      // A container may not resize a file system that is mounted.
      await site.setStandby(passive, 'on');
      await shell(active, `${rescan}; crm --wait resource stop fs-xcat; resize2fs -f /dev/san`);
      await shell(active, 'crm --wait resource start fs-xcat');
      await site.setStandby(passive, 'off');
      await site.waitActive(active.name);
    },
    repair: rescan,
    reason: /^standby-mount: the shared device \/dev\/san has [\d.]+ GiB here, but its file system needs [\d.]+ GiB$/,
  },
  'disk-rescanned': {
    what: 'only the active node has rescanned the disk, and the file system has its former size',
    make: ({ disk, active }) => disk.enlarge().then(() => shell(active, rescan)),
    repair: rescan,
  },
  'other-disk': {
    what: "the device's name leads to another file system of the same size",
    make: ({ passive, otherDisk }) => shell(passive, `rm /dev/san; ${otherDisk.mknodCommand(passive)}`),
    repair: restoreDevice,
    reason: /^standby-mount: the shared device \/dev\/san has the file system \S+ here, but \S+ on mn/,
  },
  'disk-missing': {
    what: 'the host has lost its connection to the storage',
    make: 'rm /dev/san',
    repair: restoreDevice,
    reason: /^standby-mount: the shared device \/dev\/san is missing/,
  },
  'disk-read-only': {
    what: 'the disk is presented read-only',
    make: ({ disk, passive }) => disk.protect(passive, true),
    async repair({ disk, passive }) {
      await shell(passive, 'crm --wait resource stop xcat-disk');
      await disk.protect(passive, false);
      await shell(passive, 'crm resource start xcat-disk');
    },
    reason: /^standby-mount: the shared device \/dev\/san is read-only/,
  },
  'disk-mounted': {
    what: 'the disk was mounted by hand, around the guard',
    make: 'blockdev --setrw /dev/san; mount -o ro,noload /dev/san /mnt',
    repair: withDiskStopped('! mountpoint -q /mnt || umount /mnt'),
    reason: /^standby-mount: the shared device \/dev\/san is mounted at \/mnt on this node too/,
  },
  'mount-point-missing': { what: 'the empty mount point was deleted', make: 'rmdir /srv/xcat', repair: 'true' },
  'mount-point-taken': {
    what: 'another file system is mounted at the mount point',
    make: 'mount -t tmpfs -o mode=755 scratch /srv/xcat',
    repair: withDiskStopped('! mountpoint -q /srv/xcat || umount /srv/xcat'),
    reason: /^standby-mount: .* is mounted at \/srv\/xcat/,
  },
  'mount-agent-missing': {
    what: 'the package with the Filesystem agent was removed',
    ...hidden('/usr/lib/ocf/resource.d/heartbeat/Filesystem'),
    reason: /^standby-mount: the resource agent \S+Filesystem is missing/,
  },
  'fstab-noauto': {
    what: 'fstab has the disk with noauto',
    make: "echo '/dev/san /srv/xcat ext4 noauto 0 0' >>/etc/fstab",
    repair: "sed -i '/san/d' /etc/fstab",
    isOutage: true,
  },
};

const siteNameServer = '10.88.0.53';
const resolvConf = (...servers: string[]) =>
  `printf '%s\\n' 'search xl.test' ${servers.map((server) => `'nameserver ${server}'`).join(' ')} >/etc/resolv.conf`;

/** The passive node fences the active one through a device with this name. */
function useName({ active, passive }: Scene, name: string): Promise<string> {
  return shell(passive, `crm_resource -r fence-${active.name} -p ip -v ${name}; crm_resource --wait`);
}

function dropName({ active, passive }: Scene): Promise<string> {
  return shell(passive, `${resolvConf()}; crm_resource -r fence-${active.name} -d ip`);
}

export async function startSiteNameServer({ lab }: Site): Promise<void> {
  await lab.outside.run(['ip', 'address', 'add', `${siteNameServer}/24`, 'dev', 'eth0']);
  const program = readFileSync(labFile('name-server.py'), 'utf8');
  await lab.outside.run(['python3', '-c', program, siteNameServer, 'vcenter.example.test=10.88.0.210']);
}

/** The passive node asks a BIND outside the cluster, which soon forgets what it has cached. With `zone`, that has xCAT's domain too. */
async function useSiteNamed(scene: Scene, host: number, options: string, zone = ''): Promise<void> {
  const { site, active, passive } = scene;
  const [address, name] = [`10.88.0.${host}`, `bmc${host}`];
  await shell(active, `mkdef ${name} groups=bmcs ip=10.88.0.${160 + host}; makehosts ${name}; makedns ${name}`);
  const usual = `directory "/tmp"; pid-file none; listen-on { ${address}; }; listen-on-v6 { none; }; dnssec-validation no;`;
  const configuration = `options { ${usual} max-cache-ttl 1; ${options} }; controls { }; ${zone}`;
  await site.lab.outside.writeFile(`/tmp/named-${host}.conf`, configuration);
  await site.lab.outside.run(['sh', '-ec', `ip address add ${address}/24 dev eth0; named -c /tmp/named-${host}.conf`]);
  await shell(passive, `${resolvConf(address)}; until getent hosts ${name}; do sleep 1; done`);
  await useName(scene, name);
}

const nameRows: Record<string, Row> = {
  'bmc-name': {
    what: "the fencing device has a name from xCAT's DNS",
    async make(scene) {
      await shell(scene.active, 'mkdef host-bmc groups=bmcs ip=10.88.0.201; makehosts host-bmc; makedns host-bmc');
      await shell(scene.passive, resolvConf(scene.site.lab.vip));
      await useName(scene, 'host-bmc');
    },
    repair: dropName,
    reason: /^names-takeover: the name host-bmc in fence-mn\d is known only to the management node/,
  },
  'site-name': {
    what: "the fencing device has a name from the site's own DNS",
    make: (scene) =>
      shell(scene.passive, resolvConf(siteNameServer)).then(() => useName(scene, 'vcenter.example.test')),
    repair: dropName,
  },
  'forwarded-name': {
    what: "the fencing device has a name that the site's DNS forwards to xCAT's",
    make: (scene) => useSiteNamed(scene, 54, `forward only; forwarders { ${scene.site.lab.vip}; };`),
    repair: dropName,
    reason: /^names-takeover: the name bmc54 in fence-mn\d is known only to the management node/,
  },
  'secondary-name': {
    what: "the fencing device has a name from a secondary of xCAT's DNS",
    make: (scene) =>
      useSiteNamed(
        scene,
        55,
        'recursion no;',
        `zone "xl.test" { type secondary; primaries { ${scene.site.lab.vip}; }; };`,
      ),
    repair: dropName,
  },
  'hosts-name': {
    what: "the fencing device has a name from the host's own /etc/hosts",
    make: (scene) => shell(scene.passive, 'echo 10.88.0.211 pdu >>/etc/hosts').then(() => useName(scene, 'pdu')),
    repair: dropName,
  },
  'own-name-server': {
    what: 'the only name server is its own named',
    make: ({ passive }) => shell(passive, resolvConf(passive.address)),
    repair: ({ passive }) => shell(passive, `sed -i '/^nameserver ${passive.address}$/d' /etc/resolv.conf`),
    finding: /^names-server warning: this host has no name server but its own named/,
  },
  'ring-name': {
    what: 'corosync.conf names the other host by a name that this one cannot resolve',
    make: ({ active, passive }) =>
      shell(passive, `sed -i 's/ring0_addr: ${active.address}$/ring0_addr: peer/' /etc/corosync/corosync.conf`),
    repair: ({ active, passive }) =>
      shell(
        passive,
        `sed -i 's/ring0_addr: peer$/ring0_addr: ${active.address}/' /etc/corosync/corosync.conf; systemctl start pacemaker`,
      ),
    reason: /^names-takeover: the name peer in \/etc\/corosync\/corosync.conf cannot be resolved on this host/,
    isOutage: true,
  },
  'files-immutable': {
    what: '/etc/resolv.conf was made immutable',
    make: 'chattr +i /etc/resolv.conf',
    repair: 'chattr -i /etc/resolv.conf',
  },
};

/** A unit that holds port 53 of an address, as dnsmasq does. */
function nameServerAt(address: string): string {
  const program = `import signal, socket
sockets = [socket.socket(type=kind) for kind in (socket.SOCK_DGRAM, socket.SOCK_STREAM)]
for one in sockets: one.bind(("${address}", 53))
sockets[1].listen()
signal.pause()`;
  return `systemd-run --collect --unit=site-dns python3 -c '${program}'
    until ss -Hlt sport = :53 | grep -qF ${address}; do sleep 0.2; done`;
}

const libvirtBridge = 'ip link add virbr0 up type bridge; ip address add 192.168.122.1/24 dev virbr0';

const networkRows: Record<string, Row> = {
  libvirt: {
    what: "both hosts have libvirt's default network",
    async make({ active, passive }) {
      await shell(passive, `${libvirtBridge}; ${nameServerAt('192.168.122.1')}`);
      await shell(
        active,
        `${libvirtBridge}; until rndc scan && ss -Hlu sport = :53 | grep -qF 192.168.122.1; do sleep 1; done`,
      );
    },
    repair: 'systemctl stop site-dns; ip link delete virbr0',
  },
  'dns-port-taken': {
    what: 'another name server listens at all addresses',
    make: nameServerAt('0.0.0.0'),
    repair: 'systemctl stop site-dns',
    reason: /^standby-ports: (tcp|udp) port 53 of named is held by/,
  },
  lease: {
    what: "the host's own address is a DHCP lease",
    make: ({ passive }) =>
      shell(passive, `ip address change ${passive.address}/24 dev eth0 valid_lft 43200 preferred_lft 43200`),
    repair: ({ passive }) =>
      shell(passive, `ip address change ${passive.address}/24 dev eth0 valid_lft forever preferred_lft forever`),
    finding: /^cluster-addresses warning: leased by DHCP: 10\.88\.0\.\d on eth0/,
  },
  'no-ipv6': {
    what: 'IPv6 was turned off',
    make: 'sysctl -w net.ipv6.conf.all.disable_ipv6=1',
    repair: 'sysctl -w net.ipv6.conf.all.disable_ipv6=0',
  },
};

const hostRows: Record<string, Row> = {
  'fence-agent-missing': {
    what: 'the package with the fence agent was removed',
    ...hidden('/usr/sbin/fence_lab'),
    reason: /^(standby-fencing|cluster-nodes): .*fence/,
  },
  'pacemaker-disabled': {
    what: 'the cluster does not start at boot',
    make: 'systemctl disable corosync pacemaker',
    repair: 'systemctl enable --now corosync pacemaker',
    finding: /^cluster-at-boot warning: /,
    isOutage: true,
  },
  'logs-deleted': {
    what: "xCAT's log directory was deleted to make room",
    make: 'rm -rf /var/log/xcat',
    repair: 'mkdir -p /var/log/xcat',
  },
  'web-logs-deleted': {
    what: "the web server's log directory was deleted to make room",
    ...hidden('/var/log/apache2'),
    reason: /^standby-web-server: /,
  },
  'tmp-closed': {
    what: 'an archive was unpacked into /tmp, which has its mode now',
    make: 'chmod 755 /tmp',
    repair: 'chmod 1777 /tmp',
  },
  'root-keys-deleted': { what: "root's ssh directory was deleted", make: 'rm -rf /root/.ssh', repair: 'true' },
  renamed: {
    what: 'the host name was set to the fully qualified one',
    make: ({ passive }) => shell(passive, `echo ${passive.name}.xl.test >/etc/hostname; hostname -F /etc/hostname`),
    repair: ({ passive }) => shell(passive, `echo ${passive.name} >/etc/hostname`),
  },
};

export const rows: Readonly<Record<string, Row>> = { ...storageRows, ...nameRows, ...networkRows, ...hostRows };
