import type { LabNode } from '../../lab';
import type { Site } from '../support/site';

/** A diskless image, where its files are, and the size of each. */
export const image = { name: 'diskless', directory: '/install/netboot/diskless', size: '64K' };

/** The boot loaders in /tftpboot, which xCAT's packages would bring. */
const loaders = ['pxelinux.0', 'xcat/pxelinux.0', 'xcat/xnba.kpxe', 'xcat/ipxe/i386/undionly.kpxe'];

/** In place of genimage and packimage. The files and the boot loaders are zeros, which is enough for nodeset and for simulated nodes. */
export async function generateImage(node: LabNode, { directory, size } = image): Promise<void> {
  const files = ['kernel', 'initrd-stateless.gz', 'rootimg.cpio.gz'].map((file) => `${directory}/${file}`);
  await node.run(['mkdir', '-p', directory, '/tftpboot/xcat/ipxe/i386']);
  await node.run(['truncate', `--size=${size}`, ...files]);
  await node.run(['truncate', '--size=64K', ...loaders.map((file) => `/tftpboot/${file}`)]);
}

export async function defineImage(site: Site, node: LabNode, defined = image): Promise<void> {
  await generateImage(node, defined);
  const system = ['imagetype=linux', 'osname=Linux', 'osvers=rhels8.6', 'osarch=x86_64', 'profile=compute'];
  await site.xcat(
    node,
    'mkdef',
    '-t',
    'osimage',
    defined.name,
    ...system,
    'provmethod=netboot',
    `rootimgdir=${defined.directory}`,
  );
  await site.xcat(node, 'chtab', 'key=system', 'passwd.username=root', 'passwd.password=lab');
}

/** Makes DNS and DHCP serve all nodes, and has those of the range boot the image. */
export async function provision(site: Site, node: LabNode, range: string): Promise<void> {
  for (const command of ['makehosts', 'makedns -n', 'makedhcp -n', 'makedhcp -a']) {
    await site.xcat(node, ...command.split(' '));
  }
  await site.xcat(node, 'nodeset', range, `osimage=${image.name}`);
}
