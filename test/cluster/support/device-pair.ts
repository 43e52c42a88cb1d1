import type { Site, SiteChoices } from './site';

// A pair with --device, whose shared disk is an image file.

export const deviceChoices = {
  directory: '/srv/xcat',
  words: ['--device', '/shared/disk', '--fstype', 'ext4', '--mount-options', 'loop', '--serve-at-once'],
} as const satisfies SiteChoices;

/** Makes the disk, mounts it on the first node, and sets up both nodes of a site that has `deviceChoices`. */
export async function setUpOnDevice(site: Site): Promise<void> {
  // Containers have no loop device nodes.
  const devices = 'mknod /dev/loop-control c 10 237; for n in $(seq 0 31); do mknod /dev/loop$n b 7 $n; done';
  for (const node of site.lab.nodes) await node.run(['sh', '-ec', `${devices}; mkdir -p ${site.directory}`]);
  const mount = `mkfs.ext4 -q /shared/disk 2G; mount -o loop /shared/disk ${site.directory}`;
  await site.lab.node('mn1').run(['sh', '-ec', mount]);
  for (const { name } of site.lab.nodes) await site.setUp(name);
}
