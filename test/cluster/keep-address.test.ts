import { type Test, test } from 'tap';
import { ComputeNodes } from '../compute-node';
import { type LabNode, secondNetwork } from '../lab';
import { waitFor } from '../lab/processes';
import { addOwnResources, liveIn, underVirtualAddress } from './sites/hand-edited';
import { firstSurvey, type Survey, survey } from './sites/survey';
import { limit, type } from './support/backup-steps';
import { deviceChoices, setUpOnDevice } from './support/device-pair';
import { guideBlocks } from './support/guide-commands';
import { Site } from './support/site';

// A site that was adopted with its own address gets it back, on the host that joined: "Keep the address" in docs/guide/change.md.

const [[dryRun, removal]] = guideBlocks('change.md', 'Keep the address');
const remove = ['xcatha-setup', 'remove', '--yes'];

let site: Site;
let nodes: ComputeNodes;
let mn1: LabNode;
let mn2: LabNode;
let served: Survey;
let before: string;

/** What must stay as it is. */
function state(): Promise<string> {
  const tables = 'for table in site networks noderes nodehm; do tabdump $table | sort; done';
  const files = `cat /tftpboot/pxelinux.cfg/cn1 /etc/dhcp/dhcpd.conf ${site.names.namedConf}`;
  const names =
    'hostname; for name in xcatmn xcatmn-b repo repo-b; do getent ahostsv4 $name | head -1 | cut -d" " -f1; done';
  const zone = `dig +short @${site.lab.vip} ${site.lab.domain} NS ${site.fullName} A`;
  return site.xcat(mn2, 'sh', '-ec', [tables, files, names, zone].join('; '));
}

async function servesAsBefore(t: Test): Promise<void> {
  t.equal(await state(), before, 'the tables, boot files, DNS, DHCP and names are unchanged');
  t.strictSame(site.holders(), ['mn2']);
  t.match(await mn2.run(['ip', '-brief', 'address', 'show', 'eth1']), `${secondNetwork.vip}/24`);
  const boot = () => nodes.boot({ mac: '52:54:00:00:00:11', limitMs: 40_000 });
  const { servers } = await waitFor(boot, ({ failure }) => !failure, 'cn1 boots');
  t.strictSame(servers, [site.lab.vip]);
}

/** Runs the removal, and kills it once a shell condition holds. */
function killedWhen(condition: string, ...words: string[]) {
  const script = `"$@" & until ${condition} || ! kill -0 $!; do sleep 0.02; done; kill -9 $!`;
  return mn2.run(['sh', '-c', script, 'sh', ...remove, ...words], limit);
}

test('a pair with two virtual addresses has taken over a single host, and runs on the other one', async (t) => {
  const words = [...deviceChoices.words, '--extra-vip', `${secondNetwork.vip},eth1,xcatmn-b`];
  const choices = { ...deviceChoices, words, secondNetwork: true } as const;
  site = await Site.fresh('address', (line) => t.comment(line), choices);
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  nodes = await ComputeNodes.plugIn(site.lab);
  await underVirtualAddress(site, mn1, async () => {
    await site.xcat(mn1, 'chdef', 'cn1', 'netboot=pxe');
    await liveIn(site, mn1);
  });
  await mn2.run(['sh', '-c', 'rm -f /etc/ssh/ssh_host_*; ssh-keygen -A']);
  for (const node of [mn1, mn2]) await node.run(['systemctl', 'start', 'ssh']);
  await addOwnResources(mn1);
  served = await firstSurvey(t, site, mn1, site.lab.vip);
  await setUpOnDevice(site);
  await site.waitActive('mn1');
  await mn1.run(['sed', '-i', '-E', 's/^[0-9].* xcatmn$/& repo/; s/^[0-9].* xcatmn-b$/& repo-b/', '/etc/hosts']);
  await site.move('mn2');
  await site.waitServed();
  await mn2.run(['crm_resource', '--wait', '--timeout=240s'], limit);
  before = await state();
  t.match(before, `xcatmn\n${site.lab.vip}\n${secondNetwork.vip}\n${site.lab.vip}\n${secondNetwork.vip}\n`);
});

test('only the plan without the option rewrites anything, and it names the option', async (t) => {
  t.match(
    await type(mn2, 'xcatha-setup remove --dry-run'),
    /xdsh all[\s\S]*add --keep-address: mn2 then keeps 10\.88\.0\.100/,
  );
  const plan = await type(mn2, dryRun);
  t.comment(plan);
  t.notMatch(plan, /xdsh|no host answers/);
  t.match(plan, /ip address add 10\.88\.0\.100\/24 dev eth0\n +ip address add 10\.89\.0\.100\/24 dev eth1/);
  t.match(plan, /will get the host key of mn2/);
  t.match(await mn1.exec([...remove, '--keep-address']), { code: 2, stderr: /runs on mn2: begin there/ });
  t.match(await mn2.exec([...remove, '--keep-address', '--without-storage']), { code: 2, stderr: /only one of them/ });
  t.equal(await state(), before);
});

test('a removal that is killed keeps the addresses even if it is resumed without the option', async (t) => {
  await killedWhen('test -e /install.xcatha-before', '--keep-address');
  t.strictSame(site.holders(), []);
  await mn1.run(['ip', 'address', 'add', `${site.lab.vip}/24`, 'dev', 'eth0']);
  t.match(await mn2.exec(remove, limit), { code: 2, stderr: /another host answers for 10\.88\.0\.100/ });
  await mn1.run(['ip', 'address', 'delete', `${site.lab.vip}/24`, 'dev', 'eth0']);
  await killedWhen(`ip address | grep -qF ${site.lab.vip}/`);
  t.match(await type(mn2, 'xcatha-setup remove --dry-run'), /mn2 keeps 10\.88\.0\.100, 10\.89\.0\.100/);
  await killedWhen('grep -q xcatmn /etc/hostname');
  const output = await type(mn2, removal);
  t.comment(output);
  t.match(output, /add\s+10\.88\.0\.100\/24\s+to\s+the\s+configuration\s+of\s+eth0,\s+before\s+10\.88\.0\.2/);
  t.notMatch(output, 'xdsh');
  await servesAsBefore(t);
  t.strictSame(await survey(site, mn2, site.lab.vip), served, "the site's services and data are unchanged");
  await site.runsByItself(t, mn2);
  t.equal(await mn2.readFile('/etc/hostname'), 'xcatmn\n');
  t.match(await mn2.run(['nft', 'list', 'tables']), /xcatha_udp_/, 'UDP replies come from the kept address');
});

test('a second run, and the removal of the other host, leave the addresses where they are', async (t) => {
  t.match(await type(mn2, removal), /nothing to do/);
  t.equal((await mn1.exec(site.setupCommand, limit)).code, 2, 'the other host cannot start the pair again');
  t.match(await type(mn1, removal), /--keep-address has no effect on mn1/);
  t.equal(await mn1.run(['hostname']), 'mn1\n');
  await servesAsBefore(t);
});

test('with the addresses in its network configuration, the host serves after a reboot, under its old name in the cluster', async (t) => {
  // In place of a network manager, which this profile lacks.
  const commands = [
    'flush dev eth0',
    `add ${site.lab.vip}/24 dev eth0`,
    `add ${mn2.address}/24 dev eth0`,
    `add ${secondNetwork.vip}/24 dev eth1`,
  ].map((words) => `ExecStart=ip address ${words}\n`);
  const order = 'After=lab-network.service lab-second-network.service\nBefore=sysinit.target';
  const unit = `[Unit]\nDefaultDependencies=no\n${order}\n[Service]\nType=oneshot\n${commands.join('')}`;
  await mn2.writeFile('/etc/systemd/system/addresses.service', unit);
  await mn2.run(['systemctl', 'add-wants', 'sysinit.target', 'addresses.service']);
  await mn2.run(['systemctl', 'stop', 'pacemaker', 'corosync'], limit);
  await mn2.powerCut();
  await mn2.boot();
  await site.lab.cluster.waitQuorate();
  t.equal(await mn2.run(['crm_node', '--name']), 'mn2\n');
  await waitFor(
    () => state().catch(String),
    (text) => text === before,
    'xCAT answers as before',
  );
  await servesAsBefore(t);
  await nodes.close();
  await site.lab.down();
});
