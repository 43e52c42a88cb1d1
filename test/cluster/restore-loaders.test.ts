import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join, relative } from 'node:path';
import { test } from 'tap';
import { disarmDhcpHosts } from '../../lib/commands/backup/restore/disarm-dhcp';
import { disarmBootFiles } from '../../lib/commands/backup/restore/disarm-files';
import { Site } from './support/site';

// A restore disarms a node without xCAT's help. The result must be that of `nodeset NODE boot`, so run this with each release of xCAT.

const isReal = Boolean(process.env.LAB_XCAT);

/** The boot method and architecture of each node. nimol is missing, because its nodeset needs the media of VIOS. */
const nodes = [
  ['ipxe', 'x86_64'],
  ['xnba', 'x86_64'],
  ['pxe', 'x86_64'],
  ['grub2', 'x86_64'],
  ['grub2', 'aarch64'],
  ...(isReal
    ? [
        ['grub2-http', 'ppc64'],
        ['petitboot', 'ppc64'],
        ['yaboot', 'ppc64'],
      ]
    : []),
].map(([netboot, arch], index) => ({ name: `node${index}`, netboot, arch }));

/** What nodeset needs of Genesis and of the loaders. It takes yaboot from an image's media. */
const programs = `mkdir -p /tftpboot/boot/grub2 /tftpboot/xcat; cd /tftpboot
  touch yaboot pxelinux.0 xcat/pxelinux.0 xcat/xnba.kpxe boot/grub2/grub2.{x86_64,aarch64,ppc}
  touch xcat/genesis.kernel.{x86_64,aarch64,ppc64} xcat/genesis.fs.{x86_64,aarch64,ppc64}.gz
  install -D yaboot /install/old/ppc/chrp/yaboot
  chtab imagename=old osimage.osvers=rhels6.5 linuximage.pkgdir=/install/old`;

/** Each file's text, and each link's target. nodeset leaves the script for elilo behind, which nothing reads any more. */
function contentsOf(top: string): Record<string, string> {
  const entries = readdirSync(top, { recursive: true, withFileTypes: true }).filter(
    (entry) => !entry.isDirectory() && !entry.name.endsWith('.elilo') && /node\d|0a58|52-54/i.test(entry.name),
  );
  return Object.fromEntries(
    entries.map((entry) => {
      const path = join(entry.parentPath, entry.name);
      return [relative(top, path), entry.isSymbolicLink() ? `-> ${readlinkSync(path)}` : readFileSync(path, 'latin1')];
    }),
  );
}

test('a disarmed node has the boot files that nodeset would give it', async (t) => {
  const site = await Site.fresh('restore-loaders', (line) => t.comment(line), { withoutCluster: true, nodes: ['mn1'] });
  t.teardown(() => site.lab.down());
  const mn1 = site.lab.node('mn1');
  const xcat = (script: string) => site.xcat(mn1, 'bash', '-ec', script);
  const copy = (name: string) => join(site.lab.sharedDirectory, name);
  await xcat(programs);
  for (const [index, { name, netboot, arch }] of nodes.entries()) {
    await site.defineComputeNode(mn1, name, 21 + index);
    await xcat(`chtab node=${name} noderes.netboot=${netboot} nodetype.arch=${arch} nodetype.provmethod=old`);
  }
  const range = nodes.map(({ name }) => name).join();
  await xcat(`makehosts; makedhcp -n; nodeset ${range} runcmd=wipe; cp -a /tftpboot /shared/ours
    nodeset ${range} boot; cp -a /tftpboot /shared/theirs`);

  for (const { name } of nodes) {
    const ofNode = Object.entries(contentsOf(copy('ours'))).filter(([path]) => path.endsWith(`/${name}`));
    t.match(ofNode.join(), 'destiny=runcmd=wipe', `${name} is armed`);
  }
  t.strictSame(await disarmBootFiles(copy('ours'), copy('kept')), []);
  t.strictSame(contentsOf(copy('ours')), contentsOf(copy('theirs')));
  if (!isReal) return;

  await t.test('Kea no longer refers it to the installer of Windows', async (t) => {
    const classes = (name: string) =>
      JSON.parse(readFileSync(copy(`${name}/etc/kea/kea-dhcp4.conf`), 'utf8')).Dhcp4['client-classes'];
    // makedhcp only looks for a process of this name.
    await xcat('cp /bin/sleep /usr/local/bin/proxydhcp-xcat; systemd-run proxydhcp-xcat 600');
    await xcat(`systemctl stop ${site.names.dhcpd}; chdef -t site dhcpbackend=kea; makedhcp -n
      chtab node=node0 nodetype.os=win2k19 'chain.currstate=install win2k19-x86_64-compute'
      makedhcp -a; mkdir /shared/referred /shared/booting; cp -a --parents /etc/kea /shared/referred
      nodeset node0 boot; cp -a --parents /etc/kea /shared/booting`);
    t.notSame(classes('referred'), classes('booting'));
    await disarmDhcpHosts(copy('referred'));
    t.strictSame(classes('referred'), classes('booting'));
  });
});
