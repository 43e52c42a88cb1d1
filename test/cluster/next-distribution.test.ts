import { test } from 'tap';
import { builtTrees, type LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { addAccount, addOwnResources, liveIn } from './sites/hand-edited';
import { firstSurvey, survey } from './sites/survey';
import { assertRestored, createSiteData, freshSite, limit, tablesOf, type } from './support/backup-steps';
import { guideBlocks } from './support/guide-commands';
import { createCluster, follow } from './support/quick-start-steps';
import { joinCluster, setupCommand, verify } from './support/replacement-steps';

// A pair on Debian 12 with PostgreSQL 15 goes to Debian 13 with PostgreSQL 17, by the commands of docs/guide/next-distribution.md.

const choices = {
  engine: 'postgresql',
  fencedBy: 'setup',
  withoutCluster: true,
  words: ['--prefer', 'mn1'],
} as const;
const nextRelease = { profile: 'debian13', ...builtTrees() } as const;

/** The blocks of a step, with the lab's power switch in place of the BMCs. Like them, it switches a fenced host on again. */
function step(heading: string): string[][] {
  const inLab = (command: string) => command.replace(/fence_ipmilan\S+/g, 'fence_lab');
  return guideBlocks('next-distribution.md', heading).map((block) => block.map(inLab));
}

/** Follows a block whose last command shuts the host down, and so may be killed. */
async function shutDown(node: LabNode, commands: readonly string[]): Promise<void> {
  await follow(node, commands.slice(0, -1));
  await node.exec(['sh', '-c', commands.at(-1)]);
  await waitUntil(async () => !node.hasPower(), 240_000, `${node.name} is off`);
}

async function copy(path: string, from: LabNode, to: LabNode): Promise<void> {
  await from.run(['cp', '--archive', path, '/shared/in-transit'], limit);
  await to.run(['mv', '/shared/in-transit', path], limit);
}

async function serverVersion(node: LabNode): Promise<number> {
  return Number.parseInt(await node.run(['su', '-', 'postgres', '-c', 'psql -Atc "SHOW server_version"']), 10);
}

test('a pair goes to the next release of the distribution', async (t) => {
  const site = await freshSite(t, 'next-distribution', choices);
  const { lab } = site;
  const [mn1, mn2] = lab.nodes;
  await createCluster(lab);
  await liveIn(site, mn1);
  await lab.cluster.waitQuorate();
  await addOwnResources(mn1);
  for (const { name } of lab.nodes) await site.setUp(name);
  await site.waitActive('mn1');
  const before = await createSiteData(site, mn1);
  const served = await firstSurvey(t, site, mn1, lab.vip);
  const [stopOld] = step('Stop the old pair');
  const [startNew, restore] = step('Restore on the new release');

  await t.test('the old pair serves while the passive host is reinstalled', async (t) => {
    await mn2.poweroff();
    await lab.reinstall(mn2, nextRelease);
    await addAccount(mn2);
    await copy('/etc/corosync/corosync.conf', mn1, mn2);
    await follow(mn2, step('Reinstall the passive host').flat());
    await follow(mn1, step('Make the last backup').flat());
    await copy('/var/backups/xcat-upgrade', mn1, mn2);
    await t.resolves(site.waitServed());
    t.strictSame(lab.fencings(), []);
  });

  await t.test('the new release serves the same site', async (t) => {
    const began = Date.now();
    await shutDown(mn1, stopOld);
    await follow(mn2, startNew);
    await lab.cluster.waitQuorate({ nodes: ['mn2'] });
    t.comment(await follow(mn2, restore));
    await site.waitActive('mn2');
    t.comment(`the outage lasted ${Math.round((Date.now() - began) / 1000)} s`);
    t.equal(await serverVersion(mn2), 17);
    await addOwnResources(mn2);
    await assertRestored(t, site, mn2, before);
    t.strictSame(await survey(site, mn2, lab.vip), served, "the site's services and data are unchanged");
  });

  await t.test('the old host starts nothing when the fencing switches it on', async (t) => {
    await mn1.waitBooted();
    const { stdout } = await mn1.exec(['systemctl', 'is-active', 'corosync', 'xcatd', site.names.dhcpd]);
    t.equal(stdout, 'inactive\n'.repeat(3));
    t.strictSame(site.holders(), ['mn2']);
  });

  await t.test('the way back leads to the old release, with the old data', async (t) => {
    const [stopNew, startOld] = step('The way back');
    await site.defineComputeNode(mn2, 'cn9', 19);
    await shutDown(mn2, stopNew);
    await follow(mn1, startOld);
    await site.waitActive('mn1');
    t.equal(lab.fencings().at(-1)?.node, 'mn2');
    t.equal(await serverVersion(mn1), 15);
    t.strictSame(await tablesOf(site, mn1), before.tables);
    await before.late.isKnown(t, mn1);
  });

  await t.test('the new host is started alone after a reboot', async (t) => {
    await shutDown(mn1, stopOld);
    await mn2.boot();
    await follow(mn2, startNew);
    await site.waitActive('mn2');
    t.match(await site.xcat(mn2, 'nodels', 'cn9'), /^cn9$/m);
  });

  await t.test('the other host is reinstalled, joins and takes over', async (t) => {
    await mn1.waitBooted();
    await mn1.poweroff();
    await lab.reinstall(mn1, nextRelease);
    await addAccount(mn1);
    await type(mn2, 'tar -cf /shared/credentials.tar /home/*/.xcat');
    await type(mn1, 'tar -xf /shared/credentials.tar -C /');
    await copy('/etc/corosync/authkey', mn2, mn1);
    await joinCluster(site, mn2, mn1);
    await mn1.run(setupCommand(mn1), limit);
    await type(mn1, 'crm_resource --cleanup');
    await verify(t, mn2, mn1);
    await type(mn1, `rm -r ${site.directory}; xcatha-failover --activate`);
    t.equal(await serverVersion(mn1), 17);
    t.match(await site.xcat(mn1, 'nodels', 'cn9'), /^cn9$/m);
    await before.late.isKnown(t, mn1);
  });
});
