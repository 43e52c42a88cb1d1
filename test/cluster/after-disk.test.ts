import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { problemsOf } from './support/check-results';
import { SanDisk } from './support/san-disk';
import { Site } from './support/site';

// A site's own Filesystem resource on a shared disk, given with --after, is guarded as one of --device is.

const limit = { timeoutMs: 300_000 };
const mountPoint = '/srv/disk';
const directory = `${mountPoint}/xcat`;
const parameters = Object.entries({ device: SanDisk.path, directory: mountPoint, fstype: 'ext4' });
const storage = `<configuration><resources>
  <primitive id="fs-xcat" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="fs-params">
    ${parameters.map(([name, value]) => `<nvpair id="fs-${name}" name="${name}" value="${value}"/>`).join('')}
  </instance_attributes>
  <operations><op id="fs-monitor" name="monitor" interval="20s" timeout="180s"/></operations></primitive></resources>
  <constraints><rsc_location id="home" rsc="fs-xcat" node="mn1" score="1"/></constraints></configuration>`;
let site: Site;
let disk: SanDisk;
let mn1: LabNode;
let mn2: LabNode;

teardown(async () => {
  await site?.lab.down();
  await disk?.detach();
});

const sh = (node: LabNode, script: string) => node.run(['sh', '-ec', script], limit);
const isReadOnly = async (node: LabNode) => (await node.run(['blockdev', '--getro', SanDisk.path])) === '1\n';
const mountTime = () => sh(mn1, `systemctl show --property=ActiveEnterTimestampMonotonic ${mountPoint}`);

test("the set-up guards the disk, and does not restart the site's resource", async (t) => {
  const words = ['--after', 'fs-xcat', '--serve-at-once'];
  site = await Site.fresh('after-disk', (line) => t.comment(line), { directory, words });
  [mn1, mn2] = site.lab.nodes;
  disk = await SanDisk.attach(site.lab);
  await site.lab.cluster.load(storage);
  await sh(mn1, `crm_resource --wait; mountpoint ${mountPoint}; mkdir ${directory}`);
  await mn2.run(['mkdir', '-p', mountPoint]);
  const mounted = await mountTime();
  for (const { name } of site.lab.nodes) await site.setUp(name);
  await site.waitActive('mn1', limit.timeoutMs);
  t.equal(await mountTime(), mounted);
  t.strictSame([await isReadOnly(mn1), await isReadOnly(mn2)], [false, true]);
  t.not((await mn2.exec(['mount', SanDisk.path, '/mnt'])).code, 0, 'a second mount fails');
  for (const node of [mn1, mn2]) t.strictSame(await problemsOf(node), []);
});

test("--device does not change the site's resource", async (t) => {
  t.match(await mn1.exec(['xcatha-setup', '--device', '/dev/other', '--yes'], limit), {
    code: 2,
    stderr: /does not replace the disk of your own fs-xcat/,
  });
});

test('a move takes the disk along, and guards the other host', async (t) => {
  await sh(mn1, 'echo kept >/install/file');
  await mn1.run(['xcatha-failover', '--deactivate', '--force'], limit);
  t.equal(await sh(mn2, 'cat /install/file'), 'kept\n');
  t.strictSame([await isReadOnly(mn1), await isReadOnly(mn2)], [true, false]);
});

test("a removal gives the disk back to the site's resource", async (t) => {
  await mn1.run(['systemctl', 'start', 'xcatha-compare'], limit);
  await mn2.run(['xcatha-setup', 'remove', '--yes'], limit);
  t.strictSame([await isReadOnly(mn1), await isReadOnly(mn2)], [false, false]);
  await sh(mn1, 'crm_resource --wait');
  t.match(
    await sh(mn1, `findmnt --noheadings --output OPTIONS ${mountPoint}`),
    /^rw,/,
    'it returns to its preferred node',
  );
  await mn1.run(['xcatha-setup', 'remove', '--yes'], limit);
  t.notMatch(await sh(mn1, 'cibadmin --query --scope configuration'), 'xcat-disk');
});
