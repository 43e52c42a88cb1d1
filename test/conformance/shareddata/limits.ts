import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { sharedDirectory, succeeds } from '../agent-node';
import { agent, data, mounted, recordOfOtherNode, type Scene, ways } from './stage';

// Mounts below the data, and a disk without room.

export async function mountsBelow(t: Test, { agents, node }: Scene): Promise<void> {
  const image = '/install/an image';
  const archive = `${mounted}/install/archive`;
  const mountPoints = () => node.run(['findmnt', '--list', '--noheadings', '--output=TARGET']);
  await node.run(['mount', '--make-shared', mounted]);
  await node.run(['mkdir', archive]);
  await node.run(['mount', '--bind', '/usr/share', archive]);
  const before = await mountPoints();
  for (const attach of ways) {
    succeeds(t, await agents.call(agent, 'start', { ...data, attach }));
    await node.run(['systemd-run', '--unit=sandboxed', '--property=PrivateTmp=yes', 'sleep', 'infinity']);
    for (const name of ['dev', 'sys', 'run', 'proc', 'install']) await node.run(['mkdir', '-p', `${image}/${name}`]);
    for (const name of ['dev', 'sys', 'run']) await node.run(['mount', '--rbind', `/${name}`, `${image}/${name}`]);
    for (let turn = 0; turn < 2; turn++) await node.run(['mount', '-t', 'proc', 'proc', `${image}/proc`]);
    await node.run(['mount', '--bind', '/install/postscripts', `${image}/install`]);
    // No unmount of the host reaches this namespace.
    await node.run(['systemd-run', '--unit=private', 'unshare', '--mount', 'sleep', 'infinity']);
    succeeds(t, await agents.call(agent, 'start', { ...data, attach }), 'a repeated start');
    succeeds(t, await agents.call(agent, 'stop', { ...data, attach }), attach);
    t.equal(await mountPoints(), before, "the host's own mounts are all there, and no others");
    const everywhere = await node.run(['sh', '-c', 'cat /proc/[0-9]*/mountinfo 2>/dev/null; true']);
    t.notMatch(everywhere, /an.040image| \/install /, 'nor in the mount namespace of a service');
    await node.run(['systemctl', 'stop', 'sandboxed', 'private']);
    await node.run(['rm', '-r', '--one-file-system', `${mounted}${image}`]);
  }
  await node.run(['umount', archive]);
  await node.run(['rmdir', archive]);
}

/** The data set has no reserve, as one of an earlier release. */
export async function fullWithoutReserve(t: Test, { agents, node }: Scene): Promise<void> {
  const directory = '/mnt/small';
  const records = `${directory}/.xcatha`;
  const parameters = { ...data, directory };
  await node.run(['mount', '--mkdir', '-t', 'tmpfs', '-o', 'size=12m,nr_inodes=2000,mode=755', 'tmpfs', directory]);
  await node.run(['rsync', '-a', '--exclude=/.xcatha/owner.*', `${sharedDirectory}/`, directory]);
  for (const state of ['held', 'released']) {
    await node.run(['rm', '-f', `${records}/owner.alive.mn1`]);
    await node.writeFile(`${records}/owner.json`, await recordOfOtherNode(node, state));
    await node.writeFile(`${records}/owner.alive.mn2`, '1');
    await fill(node, directory);
    succeeds(t, await agents.call(agent, 'start', parameters), `a record that is ${state}`);
    succeeds(t, await agents.monitor(agent, parameters));
    await fill(node, directory);
    succeeds(t, await agents.call(agent, 'stop', parameters));
    t.match(JSON.parse(await node.readFile(`${records}/owner.json`)), { node: 'mn1', state: 'released' });
  }
  await node.run(['umount', directory]);
  // With its owner record, the original would be refused as older than the copy.
  await node.run(['rm', '-f', `${sharedDirectory}/.xcatha/owner.json`]);
}

async function fill(node: LabNode, directory: string): Promise<void> {
  const script = 'cat /dev/zero >>"$0/filler"; seq -f "$0/empty-$$-%g" 2000 | xargs touch; true';
  await node.run(['sh', '-c', script, directory]);
}
