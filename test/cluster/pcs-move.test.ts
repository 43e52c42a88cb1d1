import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { check } from './support/check-results';
import { SanDisk } from './support/san-disk';
import { Site } from './support/site';

// Planned moves with pcs on Pacemaker 3.0, with the shared directory on a disk that is named by its label.

const tag = 'LABEL=xcat\\040data';
const limit = { timeoutMs: 240_000 };

let site: Site;
let san: SanDisk;
let link: string;

/** pcs waits for the cluster to settle, then removes its constraint. Returns the exit code: 124 if it was still waiting. */
async function pcsMove(to: LabNode): Promise<number> {
  return (await to.exec(['timeout', '180', 'pcs', 'resource', 'move', 'g-xcat', to.name], limit)).code;
}

async function registeredDevice(node: LabNode): Promise<string> {
  return (await node.run(['crm_resource', '--resource', 'fs-xcat', '--get-parameter', 'device'])).trim();
}

async function reportedAsDegraded(node: LabNode): Promise<string[]> {
  return JSON.parse((await node.exec(['xcatha-setup', 'status', '--json'])).stdout).degraded;
}

test('a pair is set up on a disk that is named by its label', async (t) => {
  const choices = {
    profile: 'debian13',
    directory: '/srv/xcat',
    words: ['--device', tag, '--fstype', 'ext4'],
  } as const;
  site = await Site.fresh('pcs-move', (line) => t.comment(line), choices);
  const first = site.lab.node('mn1');
  san = await SanDisk.attach(site.lab);
  const disk = SanDisk.path;
  await first.run(['e2label', disk, 'xcat data']);
  // Containers have no udev: make the link under the name that blkid gives udev for it.
  const properties = await first.run(['blkid', '--probe', '--output', 'udev', disk]);
  link = `/dev/disk/by-label/${/^ID_FS_LABEL_ENC=(.*)$/m.exec(properties)?.[1]}`;
  for (const node of site.lab.nodes) {
    await node.run(['mkdir', '-p', site.directory, '/dev/disk/by-label']);
    await node.run(['ln', '-s', disk, link]);
  }
  await first.run(['mount', disk, site.directory]);
  await first.run(['mknod', '/dev/other-disk', 'b', '7', '4000']);
  const refused = await first.exec(site.setupCommand.map((word) => (word === tag ? '/dev/other-disk' : word)));
  t.match(refused, { code: 2, stderr: /--device \/dev\/other-disk is another device/ });
  await site.setUp('mn1');
  await first.run(['umount', site.directory]);
  await site.lab.node('mn2').run(['mount', disk, site.directory]);
  await site.setUp('mn2');
  t.equal(await registeredDevice(first), link);
  await site.waitActive();
});

test("pcs resource move completes although the target's first monitor is degraded, and the disk moves too", async (t) => {
  const from = await site.waitActive();
  const to = site.other(from);
  const configuration = await to.readFile('/etc/apache2/apache2.conf');
  await to.writeFile('/etc/apache2/apache2.conf', 'mistyped\n');
  t.equal(await pcsMove(to), 0);
  await site.waitActive(to.name);
  t.notMatch(await to.run(['cibadmin', '--query', '--scope', 'constraints']), /cli-prefer/);
  for (const node of site.lab.nodes) {
    t.match(await reportedAsDegraded(node), [/^xcat-network on .*http/], `status on ${node.name} reports it at once`);
  }
  const isRecorded = async () => /exitcode="190"/.test(await to.run(['crm_mon', '--output-as=xml']));
  await waitUntil(isRecorded, 120_000, 'Pacemaker shows the degraded result');

  t.equal(await pcsMove(from), 0, 'nothing stays pending for the move back');
  await site.waitActive(from.name);
  await to.writeFile('/etc/apache2/apache2.conf', configuration);
  t.same(await reportedAsDegraded(from), []);
  t.notMatch(await to.run(['cibadmin', '--query', '--scope', 'status']), /name="xcatha-degraded-[^>]*value="[^"]/);
});

test('a tag that an earlier release registered is reported, and the set-up replaces it', async (t) => {
  const node = await site.waitActive();
  const verdict = async () => (await check(node)).find(({ id }) => id === 'group-device');
  // Otherwise the new parameter would restart the resource, which could not mount the disk again.
  await node.run(['crm_attribute', '--name', 'maintenance-mode', '--update', 'true']);
  await node.run(['crm_resource', '--resource', 'fs-xcat', '--set-parameter', 'device', '--parameter-value', tag]);
  for (const { name } of site.lab.nodes) {
    const path = `${site.directory}/.xcatha/nodes/${name}.json`;
    const record = JSON.parse(await node.readFile(path));
    await node.writeFile(path, JSON.stringify({ ...record, filesystem: { device: tag, type: 'ext4' } }));
  }
  t.match(await verdict(), { state: 'problem', evidence: /fs-xcat has device=LABEL=/ });
  await site.setUp(node.name);
  t.equal(await registeredDevice(node), link);
  t.match(await verdict(), { state: 'ok' });
});

test('the lab is taken down', () => site.lab.down().then(() => san.detach()));
