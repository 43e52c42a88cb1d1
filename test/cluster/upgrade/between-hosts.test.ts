import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { makePackage } from '../../packaging/made';
import { releasePackage } from '../../packaging/releases';
import { problemsOf } from '../support/check-results';
import { Site } from '../support/site';

const limit = { timeoutMs: 300_000 };

test('a set-up that e528c78 ran on the first host only is completed without options', async (t) => {
  const packages = { old: await releasePackage('e528c78'), new: await makePackage('deb', 'bun') };
  const choices = { withoutXcatha: true, fencedBy: 'setup', words: ['--prefer', 'mn2'] } as const;
  const site = await Site.fresh('upgrade-between', (line) => t.comment(line), choices);
  t.teardown(() => site.lab.down());
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const [age, path] of Object.entries(packages))
    writeFileSync(join(site.lab.sharedDirectory, `${age}.deb`), readFileSync(path));
  const configuration = () => mn1.run(['cibadmin', '--query', '--scope', 'configuration']);

  await mn1.run(['dpkg', '--install', '/shared/old.deb'], limit);
  await site.setUp('mn1');
  t.match(await configuration(), 'id="xcatha-setup"');
  for (const node of [mn1, mn2]) await node.run(['dpkg', '--install', '/shared/new.deb'], limit);
  await mn2.run(['xcatha-setup'], limit);

  t.equal(await site.lab.cluster.activeNode('xcat-services'), 'mn2', "the first node's --prefer counts");
  t.match(await configuration(), /stonith-max-attempts[\s\S]*id="fence-xcatha"/);
  t.notMatch(await configuration(), /id="xcatha-setup"|xcat\S*-not-on-/);
  await site.move('mn1');
  await site.waitServed();
  for (const node of [mn1, mn2]) t.same(await problemsOf(node), [], node.name);
});
