import type { LabNode } from '../../lab';
import type { Site } from '../support/site';

/** A defect that an administrator, an upgrade or a crash can leave, with the commands that inject and undo it. */
export interface Seed {
  /** The check that reports the defect. */
  readonly id: string;
  /** The expected evidence, if the check covers several conditions. */
  readonly evidence?: RegExp;
  /** The node on which it is injected and checked. */
  readonly on: 'active' | 'passive';
  /** Shell text; $1 is the name of the passive node, $2 that of the management node. */
  readonly make: string;
  readonly undo: string;
  /** Other checks that report it too. */
  readonly also?: readonly string[];
}

const records = '/shared/xcat/.xcatha';
const versionFile = '/opt/xcat/lib/perl/xCAT/Version.pm';
const xcat = '. /etc/profile.d/xcat.sh;';

/** Defects that the cluster does not react to. */
export const quietSeeds: readonly Seed[] = [
  {
    id: 'group-constraints',
    on: 'active',
    make: 'crm_resource --ban -r g-xcat -N $1',
    undo: 'crm_resource --clear -r g-xcat',
  },
  {
    id: 'group-nodes',
    evidence: /noway/,
    on: 'active',
    make: 'crm configure location noway g-xcat -inf: $1',
    undo: 'crm configure delete noway',
  },
  {
    id: 'fencing-enabled',
    on: 'passive',
    make: 'crm_attribute -n stonith-enabled -v false',
    undo: 'crm_attribute -n stonith-enabled -v true',
    also: ['fencing-failures'],
  },
  {
    id: 'fencing-devices',
    on: 'active',
    make: 'crm_resource -r fence-$1 -p pcmk_host_list -v elsewhere',
    undo: 'crm_resource -r fence-$1 -p pcmk_host_list -v $1',
    also: ['fencing-placement'],
  },
  {
    id: 'cluster-in-charge',
    evidence: /unmanaged/,
    on: 'passive',
    make: 'crm_resource --meta -r g-xcat -p is-managed -v false',
    undo: 'crm_resource --meta -r g-xcat -d is-managed',
  },
  {
    id: 'group-timeouts',
    on: 'active',
    make: `cibadmin --modify --xml-text '<op id="xcat-vip-start-0s" timeout="5s"/>'`,
    undo: `cibadmin --modify --xml-text '<op id="xcat-vip-start-0s" timeout="30s"/>'`,
  },
  {
    id: 'cluster-nodes',
    evidence: /standby/,
    on: 'active',
    make: 'crm_standby -N $1 -v on',
    undo: 'crm_standby -N $1 -D',
  },
  {
    id: 'cluster-at-boot',
    on: 'passive',
    make: 'systemctl --quiet disable pacemaker',
    undo: 'systemctl --quiet enable pacemaker',
  },
  {
    id: 'services-at-boot',
    on: 'passive',
    make: 'systemctl --quiet enable named',
    undo: 'systemctl --quiet disable named',
  },
  {
    id: 'services-running',
    evidence: /apache2/,
    on: 'passive',
    make: 'systemctl start apache2',
    undo: 'systemctl stop apache2',
  },
  { id: 'time-service', on: 'passive', make: 'systemctl stop chrony', undo: 'systemctl start chrony' },
  {
    id: 'room-here',
    on: 'passive',
    make: 'mount -o remount,size=$(($(df -B1 --output=used /run | tail -n 1) + 8388608)) /run',
    undo: 'mount -o remount,size=20% /run',
  },
  {
    id: 'tools-installed',
    evidence: /arping/,
    on: 'passive',
    make: 'mv /usr/bin/arping /root',
    undo: 'mv /root/arping /usr/bin',
  },
  {
    id: 'agents-installed',
    on: 'passive',
    make: 'mv /usr/lib/ocf/resource.d/xcat/xcat-db /root',
    undo: 'mv /root/xcat-db /usr/lib/ocf/resource.d/xcat',
  },
  {
    id: 'database-dump',
    on: 'passive',
    make: 'systemctl stop xcatha-nightly-backup.timer',
    undo: 'systemctl start xcatha-nightly-backup.timer',
  },
  {
    id: 'names-resolution',
    evidence: /10\.88\.0\.99/,
    on: 'passive',
    make: 'cp -p /etc/hosts /root/hosts; sed -i "1i 10.88.0.99 xcatmn" /etc/hosts',
    undo: 'cp -p /root/hosts /etc/hosts',
  },
  { id: 'hostname', on: 'passive', make: 'hostname xcatmn', undo: 'hostname $1' },
  {
    id: 'vip-at-boot',
    on: 'passive',
    make: 'mkdir -p /etc/netplan; echo "      addresses: [10.88.0.100/24]" > /etc/netplan/10-vip.yaml',
    undo: 'rm -r /etc/netplan',
  },
  {
    id: 'data-set',
    on: 'passive',
    make: `cp -p /var/lib/xcatha/set.json /root; echo '{"set":"another"}' > /var/lib/xcatha/set.json`,
    undo: 'mv /root/set.json /var/lib/xcatha',
  },
  {
    id: 'data-attached',
    evidence: /still attached.* \/tftpboot$/,
    on: 'passive',
    make: 'mv /tftpboot /tftpboot.away; ln -s /shared/xcat/tftpboot /tftpboot',
    undo: 'rm /tftpboot; mv /tftpboot.away /tftpboot',
  },
  {
    id: 'data-attachable',
    on: 'passive',
    make: 'mv /install /install.away; ln -s /root /install',
    undo: 'rm /install; mv /install.away /install',
  },
  {
    id: 'storage-access',
    evidence: /may not write/,
    on: 'passive',
    make: 'mount --bind /shared/xcat /shared/xcat; mount -o remount,bind,ro /shared/xcat',
    undo: 'umount /shared/xcat',
  },
  {
    id: 'storage-access',
    evidence: /mode 7/,
    on: 'active',
    make: 'chmod o-x /shared/xcat',
    undo: 'chmod o+x /shared/xcat',
  },
  {
    id: 'nodes-versions',
    evidence: /has xCAT 2\.\S+, this node 1\./,
    on: 'passive',
    make: `cp -p ${versionFile} /root; sed -i "/'Version '/s/'2\\./'1./" ${versionFile}`,
    undo: `mv /root/Version.pm ${versionFile}`,
    also: ['nodes-files', 'nodes-ready'],
  },
  {
    id: 'nodes-accounts',
    on: 'active',
    make: 'id -u games > /root/games.uid; usermod -u 4711 games; install -d -o games /install/kept',
    undo: 'rmdir /install/kept; usermod -u "$(cat /root/games.uid)" games; rm /root/games.uid',
    // The new id makes it an ordinary account, which has two ids.
    also: ['nodes-users'],
  },
  {
    id: 'nodes-interfaces',
    on: 'active',
    make: `${xcat} chdef -t site dhcpinterfaces=eth0,gone0`,
    undo: `${xcat} chdef -t site dhcpinterfaces=`,
  },
  {
    id: 'group-storage',
    on: 'passive',
    make: `cd ${records}/nodes; cp -p $1.json /root; sed -i 's/"attach":/"after": "fs-xcat", "attach":/' $1.json`,
    undo: `mv /root/$1.json ${records}/nodes`,
  },
  {
    id: 'certificates-expiry',
    on: 'active',
    make: `cd /etc/xcat/cert; cp -p server-cert.pem /root
      openssl req -new -key server-key.pem -subj /CN=xcatmn -out /root/request.pem
      openssl x509 -req -days 5 -in /root/request.pem -CA ../ca/ca-cert.pem -CAkey ../ca/private/ca-key.pem -out server-cert.pem`,
    undo: 'mv /root/server-cert.pem /etc/xcat/cert; rm /root/request.pem; rm -f /etc/xcat/ca/ca-cert.srl',
  },
  {
    id: 'tables-address',
    evidence: /site: nameservers/,
    on: 'active',
    make: `${xcat} chdef -t site nameservers=10.88.0.1`,
    undo: `${xcat} chdef -t site nameservers=10.88.0.100`,
  },
  {
    id: 'tables-address',
    evidence: /tftpserver/,
    on: 'active',
    make: `${xcat} chdef -t network -o 10_88_0_0-255_255_255_0 tftpserver=10.88.0.1`,
    undo: `${xcat} chdef -t network -o 10_88_0_0-255_255_255_0 tftpserver=10.88.0.100`,
  },
  {
    id: 'tables-address',
    evidence: /cn1: xcatmaster/,
    on: 'active',
    make: `${xcat} chdef -t node cn1 xcatmaster=10.88.0.2`,
    undo: `${xcat} chdef -t node cn1 xcatmaster=`,
  },
];

/** Defects that the cluster would repair. They are injected in maintenance mode, which causes its own warning. */
export const repairedSeeds: readonly Seed[] = [
  {
    id: 'tables-address',
    evidence: /site: master/,
    on: 'active',
    make: `${xcat} chdef -t site master=10.88.0.1`,
    undo: `${xcat} chdef -t site master=10.88.0.100`,
  },
  {
    id: 'group-owner',
    on: 'active',
    make: `cd ${records}; cp -p owner.json /root; sed -i "s/\\"node\\":\\"$2\\"/\\"node\\":\\"$1\\"/" owner.json`,
    undo: `mv /root/owner.json ${records}`,
  },
  {
    id: 'data-attached',
    evidence: /\/tftpboot is this node's own/,
    on: 'active',
    // The tftp server works there.
    make: 'umount --lazy /tftpboot',
    undo: 'mount --bind /shared/xcat/tftpboot /tftpboot',
  },
  {
    id: 'vip-held',
    evidence: /on no interface/,
    on: 'active',
    make: 'ip address delete 10.88.0.100/24 dev eth0',
    undo: 'ip address add 10.88.0.100/24 broadcast + dev eth0 label eth0:0',
    also: ['names-resolution'],
  },
  {
    id: 'vip-held',
    evidence: /on lo/,
    on: 'passive',
    make: 'ip address add 10.88.0.100/32 dev lo',
    undo: 'ip address delete 10.88.0.100/32 dev lo',
  },
  {
    id: 'xcatd-answers',
    on: 'active',
    make: 'systemctl stop xcatd',
    undo: `systemctl start xcatd; ${xcat} until lsxcatd -d; do sleep 1; done`,
    also: ['services-running'],
  },
];

/** Runs a seed's shell text on its node. */
export async function runOnSeedNode(site: Site, active: LabNode, { on }: Seed, text: string): Promise<void> {
  const passive = site.other(active);
  const node = on === 'active' ? active : passive;
  await node.run(['sh', '-ec', text, 'sh', passive.name, active.name], { timeoutMs: 60_000 });
}
