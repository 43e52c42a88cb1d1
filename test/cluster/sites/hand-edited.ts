import type { LabNode } from '../../lab';
import { getLease } from '../clients/dhcp-client';
import type { Site } from '../support/site';
import { defineImage, image, provision } from './diskless-image';

// A site that has been in production, and edited by hand, for years. survey.ts lists what it serves and holds.

/** The hardware addresses that the site's DHCP server knows. Each was added in a different way. */
export const machines = {
  /** A host that was added to the configuration file. */
  printer: '52:54:00:aa:bb:01',
  /** A host with the management node as its server. ISC dhcpd has it in an included file outside /etc/dhcp. */
  camera: '52:54:00:aa:bb:02',
  /** A host of makedhcp. */
  cn5: '52:54:00:00:00:15',
  /** A node that was taken out with makedhcp -d. */
  cn6: '52:54:00:00:00:16',
  /** The second of two dynamic leases: a server without its leases would offer the first address. */
  laptop: '52:54:00:aa:bb:04',
} as const;

/** xCAT's second user. */
export const operator = 'carol';

const zone = (name: string, address: string) => `$TTL 3600
@ IN SOA ns.${name}. admin.${name}. ( 7 10800 3600 604800 3600 )
@ IN NS ns.${name}.
ns IN A 10.88.0.250
www IN A ${address}
`;

export const labZone = zone('lab.test', '10.88.0.80');

const zones = ({ names }: Site) => `
// Our own zones
zone "lab.test" { type master; file "${names.zones}/lab.zone"; };
zone "annex.test" {
  type master;
  file "/srv/dns/db.annex";
};
`;

const dhcpHosts = `
# Our own hosts
host printer { hardware ethernet ${machines.printer}; fixed-address 10.88.0.70; option ntp-servers 10.88.0.250; }
include "/etc/dhcpd.cameras";
`;

const keaHosts = (master: string) => [
  {
    'hw-address': machines.printer,
    'ip-address': '10.88.0.70',
    'option-data': [{ name: 'ntp-servers', data: '10.88.0.250' }],
  },
  { 'hw-address': machines.camera, 'ip-address': '10.88.0.73', 'next-server': master },
];

/** Files that no xCAT command can regenerate. */
export const ownFiles = ({ names }: Site): Readonly<Record<string, string>> => ({
  '/install/custom/netboot/rh/compute.pkglist': '#INCLUDE:/install/lists/common.pkglist#\nslurm\n',
  '/install/lists/common.pkglist': 'kernel\n',
  '/install/lists/compute.exlist': './usr/share/man*\n',
  '/install/prescripts/drain': '#!/bin/sh\n',
  '/install/postscripts/mount-home': '#!/bin/sh\n',
  [`${names.zones}/lab.zone`]: labZone,
  '/srv/dns/db.annex': zone('annex.test', '10.88.0.81'),
});

/** The site's own part of the CIB. */
const ownResources = {
  resources: '<primitive id="licences" class="ocf" provider="pacemaker" type="Dummy"/>',
  constraints: '<rsc_location id="licences-prefer" rsc="licences" node="mn2" score="50"/>',
} as const;

/** Makes `node` the management node of such a site. Its other nodes and tables stay, and those in `range` boot the image too. */
export async function liveIn(site: Site, node: LabNode, range = 'cn1'): Promise<void> {
  for (const [path, text] of Object.entries(ownFiles(site))) {
    await node.run(['mkdir', '-p', path.replace(/\/[^/]+$/, '')]);
    await node.writeFile(path, text, text.startsWith('#!') ? 0o755 : 0o644);
  }
  await defineImage(site, node);
  const master = (await shell(site, node, 'lsdef -t site -i master')).replace(/[\s\S]*master=/, '').trim();
  await shell(
    site,
    node,
    `chtab net=10.88.0.0 networks.dynamicrange=10.88.0.200-10.88.0.220
    chtab imagename=${image.name} linuximage.pkglist=/install/custom/netboot/rh/compute.pkglist linuximage.exlist=/install/lists/compute.exlist
    mkdef cn5 groups=all ip=10.88.0.15 mac=${machines.cn5} arch=x86_64 netboot=pxe tftpserver=${master}
    chtab node=cn5 hosts.hostnames=gateway5 hosts.otherinterfaces=cn5-bmc:10.88.0.65 prescripts.begin=drain postscripts.postscripts=mount-home
    mkdef cn6 groups=all ip=10.88.0.16 mac=${machines.cn6}
    mkdef sn1 groups=service ip=${site.lab.outside.address}
    chtab node=sn1 servicenode.nameserver=2
    chtab priority=6 policy.name=${operator} policy.rule=allow`,
  );
  await provision(site, node, `${range},cn5`);
  await shell(site, node, 'makehosts -l cn5; makehosts -m cn6; makedhcp -d cn6; makeconservercf');
  await editByHand(site, node, master);
  for (const mac of ['52:54:00:aa:bb:03', machines.laptop]) await getLease(site, mac);
  await addAccount(node);
  await node.run(['sh', '-ec', `cp -r /root/.xcat ~${operator}; chown -R ${operator}: ~${operator}/.xcat`]);
  for (const other of site.lab.nodes.filter((each) => each !== node)) await copyOperator(node, other);
}

/** Runs `work` while `node` has the virtual address and name as its own, as a host in production has before docs/guide/install.md. */
export async function underVirtualAddress(site: Site, node: LabNode, work: () => Promise<void>): Promise<void> {
  const { vip, vipHostname } = site.lab;
  const add = (ip: string) => `address add ${ip}/24 dev eth0`;
  await node.run(['systemctl', 'stop', 'pacemaker', 'corosync'], { timeoutMs: 120_000 });
  await node.run(['ip', '-batch', '-'], { input: `address flush dev eth0\n${add(vip)}\n${add(node.address)}\n` });
  await node.run(['hostname', vipHostname]);
  await site.xcat(node, 'chdef', '-t', 'site', `master=${vip}`, `nameservers=${vip}`);
  await site.xcat(node, 'xcatconfig', '-c');
  await work();
  await node.run(['hostname', node.name]);
  await node.run(['systemctl', 'start', 'pacemaker'], { timeoutMs: 120_000 });
  await site.lab.cluster.waitQuorate();
}

async function editByHand(site: Site, node: LabNode, master: string): Promise<void> {
  await append(node, '/etc/hosts', '10.88.0.72 switch1 # the rack switch\n');
  await append(node, site.names.namedConf, zones(site));
  await (site.names.dhcpd.startsWith('kea') ? editKea : editDhcpd)(node, master);
  await append(node, '/etc/conserver.cf', 'console switch1 {\n  type exec;\n  exec /bin/cat;\n}\n');
  await node.run(['systemctl', 'restart', site.names.named, site.names.dhcpd]);
  await addRecord(node, `license.${site.lab.domain}. 3600 A 10.88.0.71`);
}

async function editDhcpd(node: LabNode, master: string): Promise<void> {
  await append(node, '/etc/dhcp/dhcpd.conf', dhcpHosts);
  const camera = `host camera { hardware ethernet ${machines.camera}; fixed-address 10.88.0.73; next-server ${master}; }\n`;
  await node.writeFile('/etc/dhcpd.cameras', camera);
}

/** Without an include or a comment, because makedhcp reads the file as plain JSON. */
async function editKea(node: LabNode, master: string): Promise<void> {
  const file = '/etc/kea/kea-dhcp4.conf';
  const configuration = JSON.parse(await node.readFile(file));
  configuration.Dhcp4.subnet4[0].reservations.push(...keaHosts(master));
  await node.run(['tee', file], { input: JSON.stringify(configuration, null, 2) });
}

function append(node: LabNode, path: string, input: string): Promise<string> {
  return node.run(['tee', '--append', path], { input });
}

/** Sends a dynamic update with xCAT's key, until named has loaded the zone. */
export async function addRecord(node: LabNode, record: string): Promise<void> {
  const input = `server 127.0.0.1\nupdate add ${record}\nsend\n`;
  const script =
    'for try in $(seq 60); do printf %s "$1" | nsupdate -k /etc/xcat/ddns.key && exit; sleep 1; done; exit 1';
  await node.run(['sh', '-c', script, 'sh', input], { timeoutMs: 300_000 });
}

/** What the site's user directory does on each host. */
export async function addAccount(node: LabNode): Promise<void> {
  await node.run(['sh', '-c', `id ${operator} || useradd --create-home --uid 2001 ${operator}`]);
}

/** Gives another host the operator's credentials. */
export async function copyOperator(from: LabNode, to: LabNode): Promise<void> {
  await addAccount(to);
  const input = await from.run(['sh', '-ec', `tar -C ~${operator} -c .xcat | base64`]);
  await to.run(['sh', '-ec', `base64 -d | tar -C ~${operator} -x`], { input });
}

/** Separate from `liveIn`, because a site may create its cluster later. */
export async function addOwnResources(node: LabNode): Promise<void> {
  for (const [scope, xml] of Object.entries(ownResources))
    await node.run(['cibadmin', '--create', '--scope', scope, '--xml-text', xml]);
}

function shell(site: Site, node: LabNode, script: string): Promise<string> {
  return site.xcat(node, 'sh', '-ec', script);
}
