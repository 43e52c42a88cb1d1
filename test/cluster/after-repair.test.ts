import { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { waitFor, waitUntil } from '../lab/processes';
import { countedFailures, runMonitors } from './ordinary-day/monitors';
import { freshSite, limit, type } from './support/backup-steps';
import type { Site } from './support/site';
import { statusOn } from './support/status-text';
import { backUp, restoreTables } from './support/table-steps';

// xCAT on MariaDB stays up, or comes back, after an administrator's mistake or repair. CASES selects cases by their titles.

const waitMs = 240_000;
const broken = '/var/lib/database-is-broken';
const siteUnit = 'site-daemon';

const cutRules = `table inet cut {
  chain in { type filter hook input priority 0; iifname eth0 drop; }
  chain out { type filter hook output priority 0; oifname eth0 drop; }
}
table arp cut {
  chain in { type filter hook input priority 0; policy drop; }
}
`;

const status = async (node: LabNode) => (await statusOn(node)).stdout;
const settle = (node: LabNode) => node.run(['crm_resource', '--wait'], limit);

async function isolate(t: Test, site: Site, active: LabNode): Promise<void> {
  const { named, dhcpd } = site.names;
  const services = ['xcatd', 'mariadb', named, dhcpd, 'apache2', 'chrony', siteUnit];
  const own = ['xcatha-tftp', 'xcatha-flush', 'xcatha-clients', 'xcatha-carry.path', 'xcatha-carry@*'];
  const runs = () => active.run(['systemctl', 'show', '--property=Id,ActiveState,InvocationID', ...services, ...own]);
  await settle(active);
  const before = await runs();
  t.notMatch(before, '=inactive');
  await active.run(['systemctl', 'isolate', 'multi-user.target'], limit);
  t.strictSame((await runs()).trim().split('\n\n').sort(), before.trim().split('\n\n').sort());
  await runMonitors(site, active);
  t.strictSame(await countedFailures(active), []);
}

async function tftpOfXcatd(t: Test, site: Site, active: LabNode): Promise<void> {
  await type(active, 'systemctl stop xcatha-tftp; systemctl restart xcatd');
  const holder = () => active.run(['ss', '--no-header', '--listening', '--udp', '--processes', 'sport = :69']);
  await waitFor(holder, (text) => text.includes('in.tftpd'), 'xcatd has started its own server');
  await runMonitors(site, active);
  t.notMatch(await status(active), /tftp/i);
  t.strictSame(await countedFailures(active), []);
}

async function emptyTables(t: Test, site: Site, active: LabNode): Promise<void> {
  const backup = await backUp(active, '/shared/backups');
  await type(active, `mariadb -Ne 'SHOW TABLES' xcatdb | sed 's/.*/DELETE FROM \`&\`;/' | mariadb xcatdb`);
  for (const isRestarted of [false, true]) {
    if (isRestarted) await active.exec(['systemctl', 'restart', 'xcatd'], limit);
    await runMonitors(site, active);
    t.strictSame(await countedFailures(active), []);
    t.match(await status(active), /\[(site-invalid|policy-denies)\]/);
  }
  t.match(await restoreTables(active, backup), { code: 0 });
  await runMonitors(site, active);
  await site.waitServed();
  t.equal((await site.waitActive()).name, active.name);
  t.strictSame(await countedFailures(active), []);
}

async function deletedGroup(t: Test, site: Site, active: LabNode): Promise<void> {
  await type(active, 'crm --force configure delete g-xcat');
  t.match(await active.exec(['crm_resource', '--wait', '--timeout=3min'], limit), { code: 0 }, 'no start hangs');
  t.comment(await type(active, 'crm_mon -1rf || true'));
  t.comment(await type(active, 'xcatha-setup --yes'));
  await t.resolves(site.waitServed());
}

/** Has the server fail on both nodes, and returns the one on which the group then stays. */
async function failEverywhere(site: Site, active: LabNode): Promise<LabNode> {
  const second = site.other(active);
  for (const node of site.lab.nodes) await node.writeFile(broken, '');
  await active.run(['systemctl', 'kill', '--signal=KILL', 'mariadb']);
  const failures = async () => (await second.exec(['crm_mon', '-1'])).stdout;
  await waitFor(failures, (text) => text.includes('[fails-everywhere]'), 'both nodes have failed');
  await settle(second);
  await site.lab.cluster.waitActive('xcat-network', { node: second.name });
  return second;
}

async function askedToTry(t: Test, site: Site, first: LabNode): Promise<void> {
  const second = await failEverywhere(site, first);
  t.match(await second.exec(['xcatha-failover', '--activate'], limit), { stderr: /fails-everywhere/ }, 'unrepaired');
  await first.run(['rm', broken]);
  t.comment(await type(first, 'xcatha-failover --activate'));
  t.equal(await site.lab.cluster.activeNode('xcat-services'), first.name);
  t.notMatch(await first.run(['cibadmin', '--query', '--scope', 'constraints']), 'cli-');
  t.match(await second.exec(['xcatha-failover', '--activate'], limit), { stderr: /fail count/ }, 'xCAT now works');
}

async function printedRemedy(t: Test, site: Site, first: LabNode): Promise<void> {
  await failEverywhere(site, first);
  await first.run(['rm', broken]);
  await first.run(['sh', '-c', /crm resource cleanup .*/.exec(await status(first))?.[0] ?? 'false'], limit);
  await settle(first);
  t.equal(await site.lab.cluster.activeNode('xcat-services'), first.name);
}

async function retryTimer(t: Test, site: Site, first: LabNode): Promise<void> {
  // The pauses of an earlier case would go on growing.
  for (const node of site.lab.nodes) await node.run(['rm', '-f', '/run/resource-agents/xcatha/retry.json']);
  await failEverywhere(site, first);
  await first.run(['rm', broken]);
  await t.resolves(site.waitActive(first.name, 600_000));
}

async function lastNode(t: Test, site: Site, first: LabNode): Promise<void> {
  const second = await failEverywhere(site, first);
  await first.run(['rm', broken]);
  await second.powerCut();
  await t.resolves(site.waitActive(first.name));
}

/** Code 6 keeps the server stopped on all nodes, and Pacemaker does not notice that fencing has erased that result. */
async function lastNodeAfterMistake(t: Test, site: Site, first: LabNode): Promise<void> {
  const file = '/etc/mysql/conf.d/mistake.cnf';
  await first.writeFile(file, '[mysqld]\nno-such-option\n');
  await type(first, 'crm_resource --restart --resource xcat-db --timeout=1min || true');
  await waitFor(
    () => status(first),
    (text) => text.includes('[db-config]'),
    'the start has failed',
  );
  await type(first, `systemctl stop xcatha-retry.timer xcatha-retry.service; crm_resource --wait; rm ${file}`);
  await first.powerCut();
  await t.resolves(site.waitActive(site.other(first).name));
  t.comment(await type(site.other(first), 'journalctl -u xcatha-retry --lines=3'));
}

async function healedCut(t: Test, site: Site, first: LabNode): Promise<void> {
  const second = site.other(first);
  const log = () => type(second, 'journalctl --identifier="xcat-shareddata(xcat-shareddata)" --lines=2');
  await type(first, 'crm_attribute --name stonith-enabled --update false');
  // Unlike a pulled cable, these rules leave both nodes able to hold the address.
  await first.run(['nft', '--file', '-'], { input: cutRules });
  await waitFor(log, (text) => text.includes('still waiting'), 'the second node waits for the owner');
  await type(first, "nft 'delete table inet cut; delete table arp cut'");
  // The start would wait for almost three minutes.
  await t.resolves(waitUntil(async () => site.holders().length < 2, 90_000, 'one node has given the address up'));
  t.comment(await log());
  await site.waitActive();
  await site.waitServed();
  await type(first, 'crm_attribute --name stonith-enabled --update true');
}

const cases = {
  'systemctl isolate stops nothing': isolate,
  'TFTP has no fault while xcatd runs its own server': tftpOfXcatd,
  'after a failure everywhere, the repaired node serves when it is asked to': askedToTry,
  'the set-up repairs a deleted group': deletedGroup,
  'empty tables move nothing': emptyTables,
  'without fencing, a start does not wait for an owner that is back in the cluster': healedCut,
  'the last node tries after a mistake in the configuration': lastNodeAfterMistake,
  'after a failure everywhere, the repaired node serves as the last one': lastNode,
  'or after the printed cleanup': printedRemedy,
  'or by the retry timer': retryTimer,
};

/** Undoes what a case has left, and returns the active node. */
async function reset(site: Site): Promise<LabNode> {
  for (const node of site.lab.nodes) {
    if (!node.hasPower()) await node.boot();
    await node.run(['rm', '-f', broken]);
  }
  await site.lab.cluster.waitQuorate();
  await type(site.lab.node('mn1'), 'crm_resource --wait; crm_resource --cleanup; crm_resource --wait');
  return site.waitActive(undefined, waitMs);
}

test('xCAT comes back', async (t) => {
  const site = await freshSite(t, 'after-repair', { engine: 'mariadb', movedBy: 'setup', words: ['--unit', siteUnit] });
  for (const node of site.lab.nodes) {
    const guard = `[Service]\nExecStartPre=/usr/bin/test ! -e ${broken}\n`;
    await node.writeFile('/etc/systemd/system/mariadb.service.d/broken.conf', guard);
    await node.writeFile(`/etc/systemd/system/${siteUnit}.service`, '[Service]\nExecStart=/bin/sleep infinity\n');
    await node.run(['systemctl', 'daemon-reload']);
  }
  for (const { name } of site.lab.nodes) await site.setUp(name);
  for (const [title, run] of Object.entries(cases).filter(([title]) => title.match(process.env.CASES ?? ''))) {
    await t.test(title, async (one) => {
      await run(one, site, await reset(site)).catch((error: unknown) => one.error(error));
      const node = site.lab.nodes.find((each) => each.hasPower());
      if (node && !one.passing()) one.comment(await type(node, 'crm_mon -1rf; journalctl --lines=60'));
    });
  }
});
