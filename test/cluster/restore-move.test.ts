import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { freshSite, limit, type } from './support/backup-steps';
import { check } from './support/check-results';
import { backUp, printedCommands, sql } from './support/table-steps';

// The cluster stops or moves xcat-services while the last step of `restore --tables` waits for xcatd's cache.

test('restore --tables while the cluster stops the services', async (t) => {
  const site = await freshSite(t, 'restore-move', {});
  for (const { name } of site.lab.nodes) await site.setUp(name);
  const backup = await backUp(await site.waitActive(), '/shared/table-backups');
  const savedSite = (node: LabNode) => node.readFile(`${site.directory}/.xcatha/luggage/site.json`);
  const runningUnits = async (node: LabNode) =>
    (await node.exec(['systemctl', 'is-active', 'xcatd', 'xcatha-tftp'])).stdout.match(/^activ.*/gm) ?? [];
  const restoreState = async (node: LabNode) => (await check(node)).find(({ id }) => id === 'database-restore').state;

  /** Suspends a restore of the site table in its last step, for as long as `meanwhile` takes. */
  const restoreAround = async (node: LabNode, meanwhile: () => Promise<unknown>) => {
    await site.xcat(node, 'chtab', 'key=mistake', 'site.value=1');
    // The shell stays between: nsenter would suspend itself with its child.
    const script = 'xcatha-setup restore "$1" --tables --only-tables site --yes & echo $! >/run/restore.pid; wait $!';
    const restore = node.exec(['bash', '-c', script, 'bash', backup], limit);
    const isReplaced = async () => (await sql(site, node, 'site', "SELECT 1 FROM site WHERE key = 'mistake'")) === '';
    await waitUntil(isReplaced, 240_000, 'the rows are replaced');
    await type(node, 'sleep 0.5; kill -STOP $(cat /run/restore.pid)');
    await meanwhile();
    await type(node, 'kill -CONT $(cat /run/restore.pid)');
    const { code, stdout, stderr } = await restore;
    t.comment(stdout + stderr);
    return { code, output: stdout + stderr };
  };

  const moves = {
    'has left': (from: LabNode) => site.move(site.other(from).name),
    'is leaving': async (from: LabNode) => {
      // The wait for the cache is over when the restore continues.
      await from.run(['sleep', '6']);
      await from.run(['crm_resource', '--move', '--resource', 'g-xcat', '--node', site.other(from).name]);
      await type(from, 'while systemctl is-active --quiet xcatd; do sleep 0.05; done');
    },
  };
  for (const [moment, move] of Object.entries(moves)) {
    await t.test(`if the group ${moment}, nothing is started or saved, and the other node completes it`, async (t) => {
      const first = await site.waitActive();
      const saved = await savedSite(first);
      const { code, output } = await restoreAround(first, () => move(first));
      const second = await site.waitActive(site.other(first).name);
      await second.run(['crm_resource', '--clear', '--resource', 'g-xcat']);
      t.match(
        { code, output },
        { code: 1, output: /stopped\s+or\s+moved\s+meanwhile;\s+the\s+tables\s+are\s+restored/ },
      );
      t.notMatch(output, 'restarting xcatd');
      t.strictSame(await runningUnits(first), []);
      t.equal(await savedSite(second), saved);

      await type(second, printedCommands(output, /^xcatha-setup restore/)[0] ?? 'false');
      t.equal(await restoreState(second), 'ok', 'the printed command completes the restore');
    });
  }

  await t.test('a restart of the resource on the same node does not fail the restore', async (t) => {
    const node = await site.waitActive();
    const { code } = await restoreAround(node, () => type(node, 'crm_resource --restart --resource xcat-services'));
    t.equal(code, 0);
    t.equal(await restoreState(node), 'ok');
  });

  await t.test('a resource that was stopped meanwhile stays stopped', async (t) => {
    const node = await site.waitActive();
    const { code, output } = await restoreAround(node, () => type(node, 'crm --wait resource stop xcat-services'));
    t.match({ code, output }, { code: 1, output: 'crm resource start xcat-services' });
    t.equal(await restoreState(node), 'ok', 'there is nothing to repeat');
    t.not((await node.exec(['systemctl', 'is-active', 'xcatd'])).code, 0);
  });
});
