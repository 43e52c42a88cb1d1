import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, teardown, test } from 'tap';
import { waitIdle } from '../bench/idle';
import { ComputeNodes } from '../compute-node';
import { bootQemuNode, ensureQemuImage } from '../compute-node/qemu';
import { type LabNode, secondNetwork } from '../lab';
import { network } from '../lab/network';
import { waitFor } from '../lab/processes';
import { generousMs } from './clients/client';
import { workDuring, writeThroughout } from './clients/concurrent-work';
import { refusesUnlisted, sshIsQuiet, startSshd, usesOnlyListed } from './scenarios/el8-limits';
import { image } from './sites/diskless-image';
import { addOwnResources, liveIn } from './sites/hand-edited';
import { firstSurvey, type Survey, survey } from './sites/survey';
import { pretendClockIsSynchronised } from './support/check-results';
import { Site } from './support/site';

// A production site adopts xcatha and later removes it. After each step its compute nodes boot and its manual changes are intact, without
// any manual step in between. With LAB_XCAT and LAB_QEMU=1, one compute node is a virtual machine. The profile is el8.
const withQemu = Boolean(process.env.LAB_QEMU);

/** `network` is 0 for the first network and 1 for the second. */
const computeNodes = [
  { name: 'cn1', network: 0, ip: '10.88.0.11', mac: '52:54:00:00:00:11', netboot: 'xnba', groups: 'all,compute' },
  { name: 'login1', network: 0, ip: '10.88.0.12', mac: '52:54:00:00:00:12', netboot: 'pxe', groups: 'login' },
  { name: 'cn32', network: 0, ip: '10.88.0.32', mac: '52:54:00:00:00:32', netboot: 'ipxe', groups: 'all,compute' },
  { name: 'cn3', network: 1, ip: '10.89.0.13', mac: '52:54:00:00:00:13', netboot: 'pxe', groups: 'all,compute' },
] as const;
const qemuNode = { name: 'cn4', ip: '10.88.0.14', mac: '52:54:00:00:00:14', netboot: 'pxe', groups: 'all,compute' };

const limit = { timeoutMs: 300_000 };
const virtualAddresses = [network.vip, secondNetwork.vip];
const ownAddresses = ({ address }: LabNode) => [address, address.replace('10.88.', '10.89.')];

/** The site's own service, which keeps its state in a directory of its own. */
const scheduler = { unit: 'scheduler', directory: '/var/spool/scheduler' };
const schedulerUnit = `[Service]
ExecStartPre=test -d ${scheduler.directory}
ExecStart=sleep infinity
[Install]
WantedBy=multi-user.target
`;

let site: Site;
let active: LabNode;
let before: Survey;
const networks: ComputeNodes[] = [];
const jobs: string[] = [];

teardown(async () => {
  await Promise.all(networks.map((nodes) => nodes.close()));
  await site?.lab.down();
});

test("a production site runs under its first host's own addresses", async (t) => {
  const words = ['--extra-vip', `${secondNetwork.vip},eth1`, '--share', scheduler.directory, '--unit', scheduler.unit];
  const choices = { profile: 'el8', secondNetwork: true, fencedBy: 'setup', words } as const;
  site = await Site.fresh('adoption', (line) => t.comment(line), choices);
  await startSshd(site);
  active = site.lab.node('mn1');
  for (const bridge of [network.bridge, secondNetwork.bridge])
    networks.push(await ComputeNodes.plugIn(site.lab, bridge));

  const all = [...computeNodes, ...(withQemu ? [qemuNode] : [])];
  for (const { name, ip, mac, netboot, groups } of all) {
    const attributes = Object.entries({ ip, mac, netboot, groups, arch: 'x86_64' }).map((pair) => pair.join('='));
    await site.xcat(active, 'chdef', '-t', 'node', name, ...attributes);
  }
  await site.xcat(active, 'chtab', 'node=cn1', 'nodehm.conserver=mn1');
  // Only then does a script of iPXE have an address.
  await site.xcat(active, 'chtab', 'node=cn32', `noderes.xcatmaster=${active.address}`);
  await liveIn(site, active, all.map(({ name }) => name).join(','));
  if (withQemu) await installQemuImage(t);
  await addOwnResources(active);
  before = await firstSurvey(t, site, active, active.address);

  for (const node of site.lab.nodes)
    await node.writeFile(`/etc/systemd/system/${scheduler.unit}.service`, schedulerUnit);
  await active.run(['mkdir', scheduler.directory]);
  await active.run(['systemctl', 'enable', '--now', scheduler.unit]);
  await nodesBoot(t, ownAddresses(active));
  await schedulerRuns(t);
  await qemuNodeBoots(t);
});

test('the set-up keeps all services and data', async (t) => {
  const plan = await active.run([...site.setupCommand, '--dry-run'], limit);
  t.match(plan, /keep the configuration of named: .*\/etc\/bind/);
  t.match(plan, /secondary name servers .* 10\.88\.0\.100/);
  t.match(plan, /copy \S+ \S+ in \d+ files .* while all services run\n.*xcatd is down for about \d+ s/);
  const passes = await workDuring(t, site, active, async () => {
    await writeThroughout(t, active, () => site.setUp(active.name));
    await site.setUp(site.other(active).name);
    return site.waitActive();
  });
  t.equal(passes.at(-1), 'stopped, DNS: 10.88.0.11', 'DNS answers during the last pass');
  await clusterServes(t);
  for (const node of site.lab.nodes) await followGuide(node);
  await nothingToReport(t);
});

test('a move keeps all services and data', async (t) => {
  const to = site.other(active);
  await to.run(['xcatha-failover', '--activate'], limit);
  await clusterServes(t, to);
  await nothingToReport(t);
});

test('adding an address keeps all services and data', async (t) => {
  const third = (node: LabNode) => node.address.replace('10.88.', '10.90.');
  for (const node of site.lab.nodes) await node.run(['ip', 'address', 'add', `${third(node)}/24`, 'dev', 'eth1']);
  const attributes = [
    'net=10.90.0.0',
    'mask=255.255.255.0',
    'dynamicrange=10.90.0.200-10.90.0.210',
    `tftpserver=${third(active)}`,
  ];
  await site.xcat(active, 'mkdef', '-t', 'network', '-o', 'third', ...attributes);
  await active.run([...site.setupCommand, '--extra-vip', '10.90.0.100/24,eth1,xcatmn-c'], limit);
  await waitIdle(site);
  t.equal(await site.client.resolve(`xcatmn-c.${site.lab.domain}`, generousMs), '10.90.0.100', 'its name is in DNS');
  await nothingIsLost(t, site.lab.vip);
});

test('retiring the address keeps all services and data', async (t) => {
  await active.run(['xcatha-setup', 'retire', '--extra-vip', '10.90.0.100', '--yes'], limit);
  await waitIdle(site);
  t.notMatch(await site.xcat(active, 'tabdump', 'networks'), '10.90.0.100');
  await nothingIsLost(t, site.lab.vip);
});

test('a failover after a power cut keeps all services and data', async (t) => {
  const lost = active;
  await lost.powerCut();
  await clusterServes(t, site.other(lost));
  await lost.boot();
  await site.lab.cluster.waitQuorate();
  await waitIdle(site);
});

test('the removal keeps all services and data', async (t) => {
  const remove = (node: LabNode) => node.run(['xcatha-setup', 'remove', '--yes'], { timeoutMs: 600_000 });
  await workDuring(t, site, active, () => remove(active).then(() => active));
  await remove(site.other(active));
  t.strictSame(site.holders(), [], 'the virtual address is gone');
  await nodesBoot(t, ownAddresses(active));
  await consolesAreLocal(t);
  await nothingIsLost(t, active.address);
  await schedulerRuns(t);
  await qemuNodeBoots(t);
});

test('xcatha has used nothing that Enterprise Linux 8 may lack', async (t) => {
  await usesOnlyListed(t, site);
  await refusesUnlisted(t, active);
});

/** The manual steps that the guide asks of the administrator. */
async function followGuide(node: LabNode): Promise<void> {
  await node.writeFile('/etc/cron.d/xcatha', '0 3 * * * root /usr/sbin/xcatha-setup backup /var/backups/xcat\n');
  await pretendClockIsSynchronised(site, node);
}

async function nothingToReport(t: Test): Promise<void> {
  for (const node of site.lab.nodes) {
    const { code, stdout } = await node.exec(['xcatha-setup', 'check'], limit);
    t.equal(code, 0, `check on ${node.name} has no warning`, { stdout });
  }
}

async function clusterServes(t: Test, node?: LabNode): Promise<void> {
  active = await site.waitActive(node?.name);
  await site.lab.cluster.waitActive(`xcat-unit-${scheduler.unit}`, { node: active.name });
  await waitIdle(site);
  await usesOnlyListed(t, site);
  await sshIsQuiet(t, site);
  await nodesBoot(t, virtualAddresses);
  await consolesAreLocal(t);
  await nothingIsLost(t, site.lab.vip);
  await schedulerRuns(t);
  await qemuNodeBoots(t);
}

async function nothingIsLost(t: Test, address: string): Promise<void> {
  t.strictSame(await survey(site, active, address), before, "the site's services and data are unchanged");
  await t.resolves(site.xcat(active, 'makedns', 'cn1'), 'makedns reaches the name server that the zones name');
}

/** Each node boots from the address in its own network, and DHCP hands out no other server address. */
async function nodesBoot(t: Test, addresses: readonly string[]): Promise<void> {
  await resetStatus(computeNodes.map(({ name }) => name));
  for (const { name, mac, ip, network } of computeNodes) {
    // Firmware gives up after seconds, which a busy machine may exceed.
    const boot = async () => networks[network]?.boot({ mac, limitMs: 40_000 });
    const { lease, servers } = (await waitFor(boot, (result) => !result?.failure, `${name} boots`)) ?? {};
    t.equal(lease?.address, ip);
    t.strictSame(servers, [addresses[network]], `${name} uses only ${addresses[network]}`);
    const { serverId, nextServer, router, nameServer, timeServer, logServer } = lease ?? {};
    const told = Object.entries({ serverId, nextServer, router, nameServer, timeServer, logServer });
    t.strictSame(
      told.filter(([, address]) => address && !addresses.includes(address)),
      [],
      `DHCP tells ${name} of no other host`,
    );
    await waitFor(
      () => statusOf(name),
      (status) => status === 'booted',
      `xCAT knows that ${name} has booted`,
    );
  }
}

async function qemuNodeBoots(t: Test): Promise<void> {
  if (!withQemu) return;
  await resetStatus([qemuNode.name]);
  const consoleText = await bootQemuNode(site.lab, qemuNode.mac);
  const hasBooted = waitFor(
    () => statusOf(qemuNode.name),
    (status) => status === 'booted',
    'its status is booted',
  );
  await t.resolves(hasBooted, 'the virtual machine has booted', { consoleText });
}

async function consolesAreLocal(t: Test): Promise<void> {
  const shown = await site.xcat(active, 'lsdef', 'cn1', '-i', 'conserver');
  t.match(shown, /^ *conserver=$/m, "cn1's console server is xCAT's default, which rcons reaches without ssh");
}

/** Asserts that the scheduler runs only on the active node and has all earlier jobs, then adds a job. */
async function schedulerRuns(t: Test): Promise<void> {
  for (const node of site.lab.nodes.filter((each) => each.hasPower())) {
    const { code } = await node.exec(['systemctl', 'is-active', scheduler.unit]);
    t.equal(code === 0, node === active, `the scheduler ${node === active ? 'runs' : 'does not run'} on ${node.name}`);
  }
  t.strictSame(
    (await active.run(['ls', `${scheduler.directory}/`])).split('\n').filter(Boolean),
    jobs,
    'it has all jobs',
  );
  jobs.push(`job${jobs.length}`);
  await active.run(['touch', `${scheduler.directory}/${jobs.at(-1)}`]);
}

async function resetStatus(names: readonly string[]): Promise<void> {
  await site.xcat(active, 'chdef', '-t', 'node', names.join(','), 'status=powering-on');
}

async function statusOf(name: string): Promise<string | undefined> {
  return /status=(\S+)/.exec(await site.xcat(active, 'lsdef', name, '-i', 'status'))?.[1];
}

/** Replaces the placeholders with a real boot loader, kernel and initrd. */
async function installQemuImage(t: Test): Promise<void> {
  cpSync(await ensureQemuImage((line) => t.comment(line)), join(site.lab.sharedDirectory, 'qemu'), { recursive: true });
  await active.run(['cp', '/shared/qemu/kernel', '/shared/qemu/initrd-stateless.gz', image.directory]);
  await active.run(['cp', '/shared/qemu/pxelinux.0', '/shared/qemu/ldlinux.c32', '/tftpboot']);
  await site.xcat(active, 'chdef', '-t', 'node', qemuNode.name, 'addkcmdline=quiet console=ttyS0');
  await site.xcat(active, 'nodeset', qemuNode.name, `osimage=${image.name}`);
}
