import { teardown, test } from 'tap';
import type { LabNode } from '../../lab';
import { waitFor } from '../../lab/processes';
import { addSiteData, keptCopies, setMeta, shell, unserved } from '../host-files/served';
import type { Site } from '../support/site';
import { statusOn } from '../support/status-text';
import { install, limitMs, siteWithRelease } from './steps';

// 0.9.0 adopted daemons that ran on the host's own files, and its next stop copied those over the shared ones.

const number = 21;
const reason = /named runs on this host's own \/etc\/bind.*restart xcat-network/;

let site: Site;
let active: LabNode;

teardown(() => site?.lab.down());

test("0.9.0 leaves DNS and DHCP on the host's own files", async (t) => {
  site = await siteWithRelease(t, 'upgrade-host-files', '67f97c8f', {});
  for (const { name } of site.lab.nodes) await site.setUp(name);
  active = await site.waitActive();
  await addSiteData(site, active, number);
  await setMeta(active, 'xcat-network', 'target-role', 'Stopped');
  await shell(site, active, 'makedns -n; makedhcp -n; echo "// written meanwhile" >/etc/bind/meanwhile.conf');
  await setMeta(active, 'xcat-network', 'target-role');
  t.strictSame(await unserved(site, active, number), ["cn21: site's own zone", 'cn21: DHCP reservation']);
});

test('after the upgrade, status reports that on both nodes', async (t) => {
  for (const node of site.lab.nodes) await install(node, 'new');
  const { code, stdout } = await statusOn(active);
  t.not(code, 0);
  t.match(stdout, reason);
  const onPassive = await waitFor(
    () => statusOn(site.other(active)),
    (status) => status.stdout.includes("runs on this host's own"),
    'the deep monitor has reported it',
  );
  t.not(onPassive.code, 0);
});

test("the set-up and a move lose neither the shared data nor the host's changes", async (t) => {
  for (const node of [active, site.other(active)]) await node.run(['xcatha-setup'], { timeoutMs: limitMs });
  const next = await site.move(site.other(active).name);
  t.strictSame(await unserved(site, next, number), []);
  t.equal((await keptCopies(site, next, 'written meanwhile')).length, 1);
  t.notMatch((await statusOn(next)).stdout, reason);
});
