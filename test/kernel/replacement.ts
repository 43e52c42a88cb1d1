import type { Test } from 'tap';
import {
  invocations,
  joinCluster,
  lose,
  newcomer,
  rename,
  setupCommand,
  takeOver,
} from '../cluster/support/replacement-steps';
import type { Site } from '../cluster/support/site';
import { statusOn } from '../cluster/support/status-text';
import { guestDisks, type LabNode } from '../lab';
import { assertAuthenticated, waitReplicated } from './drbd-pair';

// A new host in place of the passive node of a pair on DRBD, as in docs/guide/change.md.

const limit = { timeoutMs: 600_000 };
const resourceFile = '/etc/drbd.d/xcat.res';
const agents = '/usr/lib/ocf/resource.d/xcat';
/** DRBD's meta-data is at the end of the disk, and ext4's superblock at its start. */
const makeNew = `
systemctl stop pacemaker corosync
systemctl disable pacemaker corosync xcatha-ssh.socket
rm -rf /var/lib/xcatha /etc/ssh/xcatha ${resourceFile} /var/lib/pacemaker/cib/* /etc/corosync/corosync.conf
mv ${agents} /root/agents
dd if=/dev/zero of=${guestDisks.data} bs=1M count=1
dd if=/dev/zero of=${guestDisks.data} bs=1M count=1 seek=$(($(blockdev --getsize64 ${guestDisks.data}) / 1048576 - 1))
sync`;

/**
 * Replaces the passive node by a host with a blank disk, which joins the cluster before it has the agents, and ends with a power cut of
 * `active`. With `isRenamed` it is mn3 at a new address: the pair must replicate over eth0, and
 * `site` cannot find the host by its name afterwards.
 */
export async function replaceHost(t: Test, site: Site, active: LabNode, isRenamed = false): Promise<void> {
  const host = site.other(active);
  const name = isRenamed ? newcomer.name : host.name;
  const started = await invocations(site, active);
  await active.run(['sh', '-ec', `echo '# a change of the site' >>${resourceFile}`]);
  await host.run(['sh', '-ec', makeNew], limit);
  await lose(site, host);
  if (isRenamed) await rename(site, active, host);
  await host.boot();
  await joinCluster(site, active, host, name);
  await host.run(['mv', '/root/agents', agents]);
  t.match(await statusOn(active, limit.timeoutMs), { code: 1, stdout: /last probe there found xcat-vip/ });

  t.comment(await host.run(setupCommand(host, name), limit));
  await waitReplicated(active);
  await assertAuthenticated(t, [active, host]);
  for (const node of [active, host]) {
    const text = await node.readFile(resourceFile);
    t.match(text, `on "${name}"`);
    t.match(text, '# a change of the site');
  }
  t.equal(
    await active.run(['ls', `${site.directory}/.xcatha/nodes`]),
    `${[active.name, name].sort().join('.json\n')}.json\n`,
  );
  t.match(await host.run(['xcatha-setup'], limit), /^nothing to do/);
  t.equal(await invocations(site, active), started, 'the management node has kept running');
  await takeOver(t, site, active, host, name);
}
