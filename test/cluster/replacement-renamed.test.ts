import { test } from 'tap';
import type { LabNode } from '../lab';
import {
  invocations,
  lose,
  newcomer,
  rename,
  saveInstallation,
  setupCommand,
  startCluster,
  takeOver,
  verify,
} from './support/replacement-steps';
import { Site } from './support/site';

// A host with a new name and address replaces mn2, on PostgreSQL and on storage that both nodes have mounted.

const limit = { timeoutMs: 300_000 };

test('mn3 takes the place of mn2', async (t) => {
  const site = await Site.fresh('replacement-renamed', (line) => t.comment(line), {
    ...{ engine: 'postgresql', movedBy: 'setup', fencedBy: 'setup', words: ['--nodes', 'mn1,mn2', '--prefer', 'mn1'] },
    keep: Boolean(process.env.LAB_KEEP),
  });
  if (!process.env.LAB_KEEP) t.teardown(() => site.lab.down());
  const [mn1, host] = site.lab.nodes as [LabNode, LabNode];
  const reinstall = await saveInstallation(site, host);
  await site.setUp('mn1');
  await host.run(['xcatha-setup'], limit);
  await site.waitActive('mn1');
  await site.waitServed();
  const started = await invocations(site, mn1);

  await lose(site, host);
  await reinstall();
  await rename(site, mn1, host);
  await host.boot();
  // As if the guide's commands were pasted: the set-up has to wait for the cluster.
  await startCluster(mn1, host);
  t.match(await host.exec(['xcatha-setup'], limit), { code: 2, stderr: /no device fences mn3: .*--fence/ });
  t.comment(await host.run(setupCommand(host, newcomer.name), limit));

  t.notMatch(await mn1.run(['cibadmin', '--query', '--scope', 'configuration']), /[-",]mn2\b/);
  t.equal(await mn1.run(['ls', `${site.directory}/.xcatha/nodes`]), 'mn1.json\nmn3.json\n');
  t.match(await site.xcat(mn1, 'tabdump', 'policy'), /"mn3",.*"trusted"/);
  t.match(await host.run(['xcatha-setup'], limit), /^nothing to do/);
  await verify(t, mn1, host);
  t.equal(await invocations(site, mn1), started, 'the management node has kept running');
  await takeOver(t, site, mn1, host, newcomer.name);
});
