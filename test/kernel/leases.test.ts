import { test } from 'tap';
import { check } from '../cluster/support/check-results';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { assertConfined, guestSite, refusalsOfData, setUpPair, slowMonitors } from './support';

// The shared directory on a Linux NFSv4 server that grants delegations. Its lease is an hour, so nothing here races with it: the test
// expires the dead node itself, as the server would.

const clients = '/proc/fs/nfsd/clients';

async function lengthenLease(server: LabNode, nodes: readonly LabNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.run(['umount', '/shared'])));
  await server.writeFile('/etc/nfs.conf.d/lease.conf', '[nfsd]\nlease-time=3600\ngrace-time=10\n');
  await server.run(['systemctl', 'restart', 'nfs-server']);
  await Promise.all(nodes.map((node) => node.run(['mount', '/shared'])));
}

/** The server's directory for a client. */
async function clientDirectory(server: LabNode, node: LabNode): Promise<string> {
  const info = await server.run(['sh', '-c', `grep -l 'address: "${node.address}:' ${clients}/*/info`]);
  return info.trim().replace(/\/info$/, '');
}

/** Each as PARENT/NAME. */
async function delegatedFiles(server: LabNode, client: string): Promise<string[]> {
  const states = await server.readFile(`${client}/states`);
  return [...states.matchAll(/type: deleg.*filename: "([^"]+)"/g)].map(([, name = '']) => name);
}

async function statusOf(node: LabNode) {
  return JSON.parse((await node.exec(['xcatha-setup', 'status', '--json'])).stdout);
}

async function delegationFinding(node: LabNode) {
  return (await check(node)).find(({ id }) => id === 'storage-delegations');
}

test("a pair with its shared directory on NFSv4 fails over despite the lost node's lease", async (t) => {
  const site = await guestSite(t, 'leases', { storage: 'nfs' });
  const server = site.lab.node('storage');
  await lengthenLease(server, site.lab.nodes);
  // Compute nodes mount from the storage server itself.
  for (const node of site.lab.nodes) await node.writeFile('/etc/exports', '');
  const first = await setUpPair(site);
  const next = site.other(first);
  await slowMonitors(first);
  const dead = await clientDirectory(server, first);

  await t.test("the active node holds delegations, but none on xcatha's own files", async (t) => {
    // Like a restart of DHCP, which reads its leases.
    await first.run(['cat', '/var/lib/dhcp/dhcpd.leases']);
    const files = await delegatedFiles(server, dead);
    for (const file of ['xcat/site.sqlite', 'bind/named.conf', 'dhcp/dhcpd.leases']) t.ok(files.includes(file), file);
    t.same(
      files.filter((name) => /^(\.xcatha|luggage|nodes|owner\.reserve)\//.test(name)),
      [],
    );
  });

  await t.test('after a power cut, the other node owns the data and serves DNS while the lease lasts', async (t) => {
    await first.powerCut();
    await site.lab.cluster.waitActive('xcat-shareddata', { node: next.name, timeoutMs: 240_000 });
    const resolves = async () => (await site.client.resolve(site.fullName)) === site.lab.vip;
    await waitUntil(resolves, 120_000, 'DNS answers');
    const waits = async () => {
      const { notes, owner } = await statusOf(next);
      const says = (resource: string) =>
        new RegExp(`${resource} is waiting (for .*, and )?for the NFS server`).test(notes.join('\n'));
      return owner?.node === next.name && says('xcat-db') && says('xcat-network');
    };
    await waitUntil(waits, 120_000, 'status says what the starts are waiting for');
    t.ok((await delegatedFiles(server, dead)).includes('xcat/site.sqlite'), 'the lease has not ended');
  });

  await t.test('when the lease has expired, the waiting starts complete', async (t) => {
    await server.run(['sh', '-c', `echo expire > ${dead}/ctl`]);
    await site.waitActive(next.name);
    await site.waitServed();
    await next.run(['crm_resource', '--wait', '--timeout=600s'], { timeoutMs: 240_000 });
    const { failures, degraded, services } = await statusOf(next);
    t.same({ failures, degraded }, { failures: [], degraded: [] });
    t.match(JSON.stringify(services), /dhcpd/);
    const recovery = /\[Failed\]|xCAT regenerates the configuration|trying the last configuration/;
    const log = await next.run(['journalctl', '--output=cat', `--grep=NFS server|${recovery.source}`]);
    t.match(log, /waiting for the NFS server to release \/etc\/xcat/);
    t.notMatch(log, recovery, 'no service has failed, or was regenerated');
  });

  await t.test('check warns of delegations until the server turns them off', async (t) => {
    t.match(await delegationFinding(next), { state: 'warning', evidence: /grants delegations.* 3600 s/ });
    await server.run(['sysctl', '-w', 'fs.leases-enable=0']);
    // The node may still be returning earlier delegations.
    const isOk = async () => (await delegationFinding(next))?.state === 'ok';
    await t.resolves(waitUntil(isOk, 240_000, 'the check finds no delegation'));
  });

  t.strictSame(await refusalsOfData(site.lab), [], 'the current data was never refused');
  await assertConfined(t, site.lab);
});
