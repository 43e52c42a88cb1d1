import { test } from 'tap';
import { check } from './support/check-results';
import { Site } from './support/site';

// A new cluster has no fencing device, so Pacemaker does not start the storage that the set-up is to copy the data to.

const directory = '/srv/xcat';
const parameters = Object.entries({ device: '/shared/disk', directory, fstype: 'none', options: 'bind' });
const storage = `<configuration><resources><clone id="fs-clone">
  <meta_attributes id="fs-meta"><nvpair id="fs-interleave" name="interleave" value="true"/></meta_attributes>
  <primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="fs-params">
    ${parameters.map(([name, value]) => `<nvpair id="fs-${name}" name="${name}" value="${value}"/>`).join('')}
  </instance_attributes></primitive>
</clone></resources></configuration>`;

test('the set-up accepts --after together with --fence on a cluster without fencing devices', async (t) => {
  const choices = { directory, fencedBy: 'setup', words: ['--after', 'fs-clone'] } as const;
  const site = await Site.fresh('after-fence', (line) => t.comment(line), choices);
  t.teardown(() => site.lab.down());
  const first = site.lab.node('mn1');
  await first.run(['mkdir', '/shared/disk']);
  await site.lab.cluster.load(storage);

  t.match(await first.run([...site.setupCommand, '--dry-run']), /add fencing device fence-mn2[\s\S]*wait for fs-clone/);
  t.notMatch(await first.run(['cibadmin', '--query']), 'class="stonith"', 'a dry run registers nothing');

  for (const { name } of site.lab.nodes) await site.setUp(name);
  const active = await site.waitActive();
  t.match(await active.run(['ls', '/shared/disk/etc/xcat']), 'nodelist.sqlite', 'the data is on the storage');
  const fencing = (await check(active)).filter(({ id, state }) => id.startsWith('fencing-') && state !== 'ok');
  t.same(fencing, [], 'the devices are behind the arbiter, as if they had come with the group');
});
