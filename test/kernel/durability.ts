import type { Test } from 'tap';
import { defineImage, image } from '../cluster/sites/diskless-image';
import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';

// What was written just before a power cut, for a scenario whose shared directory is on ext4.

const computeNode = { name: 'cn7', number: 17, address: '10.88.0.17', mac: '52:54:00:00:00:17' };
const files = {
  created: '/install/created',
  overwritten: '/tftpboot/overwritten',
  renamedOver: '/install/renamed-over',
  recreated: '/tftpboot/recreated',
};

/** Defines a compute node and an image, and writes the files that are replaced later. */
export async function prepareWrites(site: Site, active: LabNode): Promise<void> {
  await site.defineComputeNode(active, computeNode.name, computeNode.number);
  await defineImage(site, active);
  for (const file of [files.overwritten, files.renamedOver, files.recreated]) await active.writeFile(file, 'old\n');
  await active.run(['sync']);
}

/** Writes files and runs xCAT's commands, and cuts the power as soon as the last one has returned. */
export async function writeAndCut(site: Site, active: LabNode): Promise<void> {
  // A guest is so slow that the kernel would have written everything by itself.
  await active.run(['sysctl', '--write', 'vm.dirty_writeback_centisecs=0']);
  const writes = [
    `echo new >${files.created}`,
    `echo new >${files.overwritten}`,
    `echo new >${files.renamedOver}.new && mv ${files.renamedOver}.new ${files.renamedOver}`,
    `rm ${files.recreated} && echo new >${files.recreated}`,
  ];
  await active.run(['sh', '-ec', writes.join('\n')]);
  const isFlushed = async () =>
    !/delalloc|unwritten/.test(await active.run(['filefrag', '-v', ...Object.values(files)]));
  await waitUntil(isFlushed, 60_000, 'xcatha-flush has written the files');
  // From here on, only the commands themselves can save their results.
  await active.run(['systemctl', 'stop', 'xcatha-carry.path', 'xcatha-flush.service']);
  const commands = ['makehosts', 'makedns', 'makedhcp'].map((command) => `${command} ${computeNode.name}`);
  await site.xcat(active, 'sh', '-ec', [...commands, `nodeset ${computeNode.name} osimage=${image.name}`].join('\n'));
  await active.powerCut();
}

/** On the node that has taken over. */
export async function verifyWrites(t: Test, site: Site, active: LabNode): Promise<void> {
  const { name, address, mac } = computeNode;
  for (const file of Object.values(files)) t.equal(await active.readFile(file), 'new\n', file);
  t.match(await active.readFile('/etc/hosts'), `${address} ${name} `, 'the result of makehosts');
  t.equal(await site.client.resolve(`${name}.${site.lab.domain}`), address, 'the result of makedns');
  t.match(await active.readFile('/var/lib/dhcp/dhcpd.leases'), mac, 'the result of makedhcp');
  t.match(await active.readFile(`/tftpboot/xcat/xnba/nodes/${name}`), image.name, 'the result of nodeset');
}
