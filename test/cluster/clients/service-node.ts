import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { check, type Finding } from '../support/check-results';
import type { Site } from '../support/site';

/** The machine outside the cluster plays a service node: its xCAT works on the management node's database, over the network. */
const name = 'sn1';

/** Defines a service node on a running pair. `check` reports that it lacks database access, and another set-up grants it. */
export async function letServiceNodeIn(t: Test, site: Site, active: LabNode): Promise<void> {
  const { address } = site.lab.outside;
  await site.xcat(active, 'mkdef', '-t', 'node', name, 'groups=service', `ip=${address}`);
  await site.xcat(active, 'chtab', 'node=service', 'servicenode.nameserver=1');
  await site.xcat(active, 'makehosts');
  t.notOk(await serviceNodeReads(site, active), 'the service node has no access yet');
  t.match(await clientsOf(active), { state: 'warning', evidence: `no access: ${name} (${address})` });
  await site.setUp(active.name);
  const findings = await check(active);
  t.match(
    findings.find(({ id }) => id === 'database-clients'),
    { state: 'ok' },
  );
  t.match(
    findings.find(({ id }) => id === 'service-nodes'),
    { state: 'warning', evidence: `${name}: no answer` },
    'it runs no xcatd',
  );
  t.ok(await serviceNodeReads(site, active), 'a service node works on the database');
}

/** Whether the service node can read xCAT's tables with the management node's cfgloc. */
export async function serviceNodeReads(site: Site, active: LabNode): Promise<boolean> {
  const env = {
    HOME: '/root',
    XCATROOT: '/opt/xcat',
    XCATBYPASS: '1',
    XCATCFG: (await active.readFile('/etc/xcat/cfgloc')).trim(),
  };
  const answer = await site.lab.outside.exec(['/opt/xcat/sbin/tabdump', 'site'], { env, timeoutMs: 120_000 });
  return answer.stdout.includes(`"master","${site.lab.vip}"`);
}

async function clientsOf(node: LabNode): Promise<Finding | undefined> {
  return (await check(node)).find(({ id }) => id === 'database-clients');
}
