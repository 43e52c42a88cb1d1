import { type Test, test } from 'tap';
import { ComputeNodes } from '../compute-node';
import type { LabNode } from '../lab';
import { waitFor } from '../lab/processes';
import { addOwnResources, liveIn, underVirtualAddress } from './sites/hand-edited';
import { firstSurvey, type Survey, secondaryLearns, survey } from './sites/survey';
import { check, problemsOf } from './support/check-results';
import { Site } from './support/site';

// docs/guide/install.md for a site in production: the address and name that xCAT has always had become the virtual ones.

let site: Site;
let nodes: ComputeNodes;
let first: LabNode;
let before: string;
let served: Survey;

const publicAddress = ({ address }: LabNode) => address.replace('10.88.0.', '10.77.0.');

/** What compute nodes use and trust. */
const state = (node: LabNode) =>
  site.xcat(node, 'sh', '-ec', 'cat /tftpboot/pxelinux.cfg/cn1 /etc/xcat/cert/*.pem; tabdump nodehm; tabdump chain');

test('a single host serves compute nodes under the address that will become the virtual one', async (t) => {
  site = await Site.fresh('old-address', (line) => t.comment(line));
  first = site.lab.node('mn1');
  nodes = await ComputeNodes.plugIn(site.lab);
  const { vip, vipHostname } = site.lab;
  await underVirtualAddress(site, first, async () => {
    await site.xcat(first, 'chdef', 'cn1', 'netboot=pxe', `conserver=${vipHostname}`);
    for (const node of site.lab.nodes) {
      const input = `link add public type bridge\naddress add ${publicAddress(node)}/24 dev public\nlink set public up\n`;
      await node.run(['ip', '-batch', '-'], { input });
    }
    await site.xcat(first, 'chdef', '-t', 'site', 'dnsinterfaces=mn1|eth0');
    await liveIn(site, first);
  });
  await addOwnResources(first);
  served = await firstSurvey(t, site, first, vip);
  before = await state(first);
  await boots(t);
});

test('the set-up takes the address over, and the compute nodes need no change', async (t) => {
  t.notMatch(await site.setUp('mn1'), /xdsh/);
  t.match(await first.run(['ip', '-brief', 'address', 'show', 'eth0']), `${first.address}/24`, 'the new address stays');
  const record = JSON.parse(await first.readFile(`${site.directory}/.xcatha/nodes/mn1.json`));
  t.same(record.addresses, [
    { nic: 'eth0', ip: first.address, prefix: 24 },
    { nic: 'public', ip: publicAddress(first), prefix: 24 },
  ]);
  await site.setUp('mn2');
  const active = await site.waitActive();
  await first.run(['crm_resource', '--wait', '--timeout=240s'], { timeoutMs: 300_000 });
  t.strictSame(await survey(site, active, site.lab.vip), served, "the site's services and data are unchanged");
});

test('the other host serves the compute nodes under the same address, name and certificate', async (t) => {
  const active = await site.move('mn2');
  await site.waitServed();
  await active.run(['crm_resource', '--wait', '--timeout=240s'], { timeoutMs: 300_000 });
  t.equal(await state(active), before);
  t.strictSame(await survey(site, active, site.lab.vip), served, "the site's services and data are unchanged");
  await boots(t);
  for (const node of site.lab.nodes) t.same(await problemsOf(node), [], node.name);
  const ids = ['tables-address', 'boot-files', 'certificates-name', 'policy-trust'];
  const results = (await check(active)).filter(({ id }) => ids.includes(id));
  t.equal(results.find(({ id }) => id === 'certificates-name')?.evidence.includes(', not '), false, 'it has that name');
  t.same(
    results.map((one) => one.state),
    ids.map(() => 'ok'),
  );
});

test('after makedns -n on the other host, DNS stays off the public interface, and the secondary is updated', async (t) => {
  const active = site.lab.node('mn2');
  await site.xcat(active, 'makedns', '-n');
  const listeners = await active.run(['ss', '--no-header', '--listening', '--udp', '--numeric', 'sport = :53']);
  t.match(listeners, `${site.lab.vip}:53`);
  t.notMatch(listeners, `${publicAddress(active)}:53`);
  t.match(await secondaryLearns(site, active, site.lab.vip), /^learns/);
  await nodes.close();
  await site.lab.down();
});

async function boots(t: Test): Promise<void> {
  const boot = () => nodes.boot({ mac: '52:54:00:00:00:11', limitMs: 40_000 });
  const { servers } = await waitFor(boot, ({ failure }) => !failure, 'cn1 boots');
  t.strictSame(servers, [site.lab.vip]);
}
