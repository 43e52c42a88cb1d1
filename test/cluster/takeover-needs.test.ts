import { dirname } from 'node:path';
import { test } from 'tap';
import { secondNetwork } from '../lab/network';
import { waitFor } from '../lab/processes';
import { freshSite, limit } from './support/backup-steps';

// Faults that break nothing now, and would break the next takeover.

test('a required unit that the passive node lacks, and a dead link of corosync', async (t) => {
  const site = await freshSite(t, 'takeover-needs', { secondNetwork: true });
  const { nodes } = site.lab;
  for (const { name } of nodes) await site.setUp(name);
  const active = await site.waitActive();
  const passive = nodes.find((node) => node.name !== active.name);
  const status = () => active.exec(['xcatha-setup', 'status'], limit);
  const statusWith = (code: number, text: RegExp) =>
    waitFor(status, (seen) => seen.code === code && text.test(seen.stdout.replace(/\s+/g, ' ')), `status has ${text}`);
  const isHealthy = () => statusWith(0, /ready to take over/);
  await isHealthy();

  const install = async (node, path: string, text: string) => {
    await node.run(['mkdir', '--parents', dirname(path)]);
    await node.writeFile(path, text);
    await node.run(['systemctl', 'daemon-reload']);
  };
  const unit = ['/usr/lib/systemd/system/site-db.service', '[Service]\nExecStart=sleep infinity\n'] as const;
  await install(active, ...unit);
  for (const node of nodes)
    await install(node, '/etc/systemd/system/xcatd.service.d/site.conf', '[Unit]\nRequires=site-db.service\n');
  t.ok(await statusWith(1, /xcatd\.service requires the unit site-db\.service/));
  await install(passive, ...unit);
  await active.exec(['xcatha-setup', 'check', 'nodes-ready'], limit);
  t.ok(await isHealthy(), 'the passive node is ready once it has the unit');

  const withSecondLink = (await active.readFile('/etc/corosync/corosync.conf')).replace(
    /nodeid: (\d)/g,
    (line, id) => `${line}\n    ring1_addr: ${secondNetwork.nodeAddress(id - 1)}`,
  );
  for (const node of nodes) await node.writeFile('/etc/corosync/corosync.conf', withSecondLink);
  await active.run(['corosync-cfgtool', '-R']);
  t.ok(await isHealthy(), 'two links that work are no fault');
  await passive.cutNetwork('second');
  t.ok(await statusWith(1, new RegExp(`link 1 to ${passive.name} \\(10\\.89\\.0\\.\\d\\) is down`)));
  t.match(await passive.exec(['xcatha-setup', 'check', 'cluster-links'], limit), { code: 1, stdout: /link 1 to/ });
  await passive.restoreNetwork('second');
  t.ok(await isHealthy());
});
