import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import type { Site } from '../support/site';

// After a removal, xCAT keeps its database server, works at the node's own address, and can be set up again.

const limit = { timeoutMs: 600_000 };

/** Kills the set-up once cfgloc is written, and resumes it without the password file. The node stays in standby. */
export async function setUpWithAKill(site: Site, node: LabNode): Promise<void> {
  await site.setStandby(node, 'on');
  const script = '"$@" & while ! test -s /etc/xcat/cfgloc; do sleep 0.02; done; kill -9 $!; true';
  await node.run(['sh', '-c', script, 'sh', ...site.setupCommand, ...(await site.passwordWords(node))], limit);
  await node.run(['rm', '/root/database-password']);
  await node.run(site.setupCommand, limit);
}

/** Removes the set-up on the node with the data. Asserts that xCAT reaches its database at localhost and still has these tables. */
export async function removeAndServeAlone(t: Test, site: Site, node: LabNode, tables: string): Promise<void> {
  await node.run(['xcatha-setup', 'remove', '--yes'], limit);
  t.match(await node.readFile('/etc/xcat/cfgloc'), /;host=localhost\|/);
  const engine = new RegExp(`dbengine=${site.engine.word}`);
  t.match(await site.xcat(node, 'lsxcatd', '-d'), engine, 'xCAT still uses the database server');
  t.notMatch(await node.run(['ip', '-o', 'address']), site.lab.vip);
  const owned = await node.run(['find', '/run/systemd/system', '-name', '50-xcatha.conf']);
  t.equal(owned, '', 'no drop-in is left');
  t.equal(await tablesOf(site, node), tables, 'the tables are unchanged');
}

/** Only a file of tabdump has the text outside ASCII. */
export function tablesOf(site: Site, node: LabNode): Promise<string> {
  const script = 'for table; do tabdump -f /root/table.csv "$table"; cat /root/table.csv; done; rm /root/table.csv';
  return site.xcat(node, 'sh', '-ec', script, 'sh', 'nodelist', 'mac');
}

/** Deletes the stale data in the shared directory, as an administrator would after a removal. */
export async function clearSharedData(site: Site, node: LabNode): Promise<void> {
  await node.run(['rm', '-rf', site.directory]);
  await node.run(['mkdir', site.directory]);
}

/** Repeats the set-up. The node stays in standby, so its local data remains visible. */
export async function setUpAgain(t: Test, site: Site, node: LabNode): Promise<void> {
  await site.setStandby(node, 'on');
  const planned = await node.run([...site.setupCommand, '--dry-run']);
  t.match(planned, /cfgloc: host=10\.88\.0\.100; restart xcatd/);
  await node.run(site.setupCommand, limit);
  t.match(await node.readFile(`${site.directory}/etc/xcat/cfgloc`), /;host=10\.88\.0\.100\|/);
  t.match(await node.readFile('/etc/xcat/cfgloc'), /;host=localhost\|/, 'the local cfgloc is unchanged');
}
