import { existsSync } from 'node:fs';
import { teardown, test } from 'tap';
import type { LabNode } from '../../lab';
import { Site, type SiteChoices } from '../support/site';
import { type Row, rows } from './rows';
import { addSiteData, keptCopies, setMeta, shell, unserved } from './served';

/** The last byte of the address of the first compute node that a row adds. */
const firstNumber = 21;

/**
 * A host's own files never replace the shared ones. For each row, a resource is taken from the cluster, its daemon is run by hand, the
 * resource is given back, and the group moves. ROWS=named,dhcpd selects other rows.
 */
export function testHostFiles(lab: string, names: readonly string[], choices: SiteChoices): void {
  let site: Site;

  teardown(() => site?.lab.down());

  test('a pair is set up', async (t) => {
    site = await Site.fresh(process.env.LAB ?? lab, (line) => t.comment(line), choices);
    for (const { name } of site.lab.nodes) await site.setUp(name);
    await site.waitActive();
    await t.resolves(site.waitServed());
  });

  const selected = (process.env.ROWS?.split(',') ?? names).filter((name) => canRun(rows[name], choices));
  for (const [index, name] of selected.entries()) {
    test(`${name}: what was in the shared data is still served`, async (t) => {
      const row = rows[name];
      const number = firstNumber + index;
      const first = await site.waitActive();
      await row.prepare?.(site, first);
      await addSiteData(site, first, number);
      t.strictSame(await unserved(site, first, number), [], 'at first');

      const node = await takeFromCluster(site, first, row);
      await t.resolves(shell(site, node, row.command(site)), 'the command succeeds');
      await setMeta(node, row.resource, 'target-role');
      await setMeta(node, row.resource, 'is-managed');
      await site.waitActive(node.name);
      if (row.how.includes('stopped')) t.strictSame(await unserved(site, node, number), [], 'after the start');

      const next = await site.move(site.other(node).name);
      t.strictSame(await unserved(site, next, number), [], 'after a move');
      if (row.kept) t.equal((await keptCopies(site, next, row.kept)).length, 1, "the host's changes are kept");
    });
  }

  test("in the end, each row's data is served, and no shared directory was replaced", async (t) => {
    const node = await site.waitActive();
    for (const index of selected.keys()) t.strictSame(await unserved(site, node, firstNumber + index), []);
    t.equal(await node.run(['find', site.directory, '-name', '*.xcatha-before*', '-prune']), '');
    t.strictSame(site.lab.fencings(), []);
  });
}

function canRun({ needs }: Row, { engine = 'sqlite' }: SiteChoices): boolean {
  if (needs === 'database server') return engine !== 'sqlite';
  // The real makegocons does not work with the stand-in for its server.
  const { LAB_XCAT } = process.env;
  return needs !== 'makegocons' || !LAB_XCAT || existsSync(`${LAB_XCAT}/usr/bin/goconserver`);
}

/** Returns the node that has the group afterwards. */
async function takeFromCluster(site: Site, active: LabNode, { resource, how }: Row): Promise<LabNode> {
  if (how.includes('stopped')) await setMeta(active, resource, 'target-role', 'Stopped');
  if (how.includes('unmanaged')) await setMeta(active, resource, 'is-managed', 'false');
  if (!how.includes('moved')) return active;
  const other = site.other(active);
  await other.run(['crm', 'resource', 'move', 'g-xcat', other.name, 'force']);
  await site.lab.cluster.waitActive('xcat-network', { node: other.name, timeoutMs: 240_000 });
  await other.run(['crm', 'resource', 'clear', 'g-xcat']);
  return other;
}
