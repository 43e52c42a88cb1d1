import { copyFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import tap, { type Test, test } from 'tap';
import { waitIdle } from '../../bench/idle';
import { ComputeNodes } from '../../compute-node';
import { type LabNode, outsideNames, type ProfileName } from '../../lab';
import { ensurePrograms } from '../../lab/prerequisites';
import { waitFor } from '../../lab/processes';
import { makePackage } from '../../packaging/made';
import { Observer } from '../clients/observer';
import { addOwnResources, liveIn, machines } from '../sites/hand-edited';
import { firstSurvey, type Survey, survey } from '../sites/survey';
import { awaitNightlyBackup, backups, freshSite, limit, type } from '../support/backup-steps';
import { pretendClockIsSynchronised } from '../support/check-results';
import { isBackHome } from '../support/drill';
import { installStep, setUpCommands } from '../support/guide-commands';
import { follow, prepareFencing, waitForPing } from '../support/quick-start-steps';
import { invocations } from '../support/replacement-steps';
import type { Site } from '../support/site';
import { becomesReady } from './readiness';

// A lived-in site, on hosts as their installer leaves them, follows docs/guide/install.md and then removes xcatha again.

/** What differs between the distributions. */
export interface Distribution {
  readonly profile: ProfileName;
  readonly secondNetwork: boolean;
  readonly packageKind: 'deb' | 'rpm';
  /** The packages of Perl's drivers. */
  readonly drivers: Readonly<Record<'postgresql' | 'mariadb', string>>;
  /** Asserts the initial state that the tests rely on. */
  isAsInstalled(t: Test, node: LabNode): Promise<void>;
  /** Installs the package, which is in /shared, and creates the cluster. */
  install(site: Site): Promise<void>;
  /** Runs in place of `setUpFirst`, which sets up mn1 and returns what the command printed. */
  aroundSetup?(t: Test, site: Site, setUpFirst: () => Promise<string>): Promise<void>;
  /** Restarts the programs that manage the network, as an upgrade does, and waits for them. */
  readonly restartNetwork: string;
  /** Whether they set the host name when an address changes. */
  readonly resetsHostname?: boolean;
}

export function quickStartTests(distribution: Distribution): void {
  const { profile, secondNetwork } = distribution;
  const { onFirst, onSecond } = setUpCommands();
  let site: Site;
  let mn1: LabNode;
  let mn2: LabNode;
  let computeNodes: ComputeNodes;
  let observer: Observer;
  let before: { survey: Survey; hostKey: string; resolvConf: string };

  /** The management node is `node`, and has `address`. */
  async function serves(t: Test, node: LabNode, address: string): Promise<void> {
    await nodeBoots(t, computeNodes, address);
    t.strictSame(await survey(site, node, address), before.survey, "the site's services and data are unchanged");
    await resolvesOutsideNames(t, site, node, address, secondNetwork);
  }

  async function clusterServes(t: Test, node: LabNode): Promise<void> {
    await site.waitActive(node.name);
    await waitIdle(site);
    await serves(t, node, site.lab.vip);
    t.match(await lookUp(node, 'license'), /^10\.88\.0\.71 /, 'the host resolves a name that only its named knows');
    t.equal(await hostKeyAt(site, site.lab.vip), before.hostKey, "ssh presents the first host's key");
    t.equal(await resolvConfOf(site.other(node)), before.resolvConf, "the passive node's resolver is its own");
  }

  async function reboot(by: LabNode, commands: readonly string[] | undefined): Promise<void> {
    await follow(by, commands);
    await site.other(by).waitBooted();
    await site.lab.cluster.waitQuorate();
  }

  test('the package is installed and a cluster is created on two freshly installed hosts', async (t) => {
    await ensurePrograms({ 'dpkg-deb': 'dpkg', rpmbuild: 'rpm' }, (line) => t.comment(line));
    const file = await makePackage(distribution.packageKind, 'bun');
    const choices = { profile, secondNetwork, fencedBy: 'setup', withoutXcatha: true, withoutCluster: true } as const;
    site = await freshSite(tap, `quick-start-${profile}`, choices);
    [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
    for (const node of site.lab.nodes) await distribution.isAsInstalled(t, node);
    copyFileSync(file, join(site.lab.sharedDirectory, basename(file)));
    await distribution.install(site);
    await site.lab.cluster.waitQuorate();
    const settings = await mn2.run(['corosync-cmapctl']);
    t.match(settings, /^runtime\.config\.totem\.consensus .* = 600$/m);
    t.match(settings, /\.interface\.0\.knet_ping_interval .* = 200$/m);
  });

  test("a production site runs under its first host's own address", async (t) => {
    computeNodes = await ComputeNodes.plugIn(site.lab);
    await site.xcat(mn1, 'chdef', '-t', 'site', 'dhcpinterfaces=eth0');
    await liveIn(site, mn1);
    await addOwnResources(mn1);
    for (const node of site.lab.nodes) await pretendClockIsSynchronised(site, node);
    before = {
      survey: await firstSurvey(t, site, mn1, mn1.address),
      hostKey: await hostKeyAt(site, mn1.address),
      resolvConf: await resolvConfOf(mn1),
    };
    await nodeBoots(t, computeNodes, mn1.address);
    await resolvesOutsideNames(t, site, mn1, mn1.address, secondNetwork);
  });

  test("a database server without Perl's driver is refused in the dry run", async (t) => {
    for (const node of site.lab.nodes) {
      await node.writeFile('/root/password', `${site.secret}\n`, 0o600);
      for (const [engine, driver] of Object.entries(distribution.drivers)) {
        const words = [...site.setupCommand, '-t', engine, '--database-password-file', '/root/password', '--dry-run'];
        const { code, stderr } = await node.exec(words, limit);
        t.equal(code, 2, `${engine} on ${node.name}`);
        t.match(stderr, `install the package ${driver}`);
      }
    }
  });

  test('the set-up adopts the site', async (t) => {
    await prepareFencing(site.lab);
    const setUpFirst = () => follow(mn1, onFirst);
    await (distribution.aroundSetup?.(t, site, setUpFirst) ?? setUpFirst());
    await follow(mn2, onSecond);
    observer = Observer.watch(site);
    await clusterServes(t, mn1);
  });

  test('the active node keeps its name when an address changes', async (t) => {
    // NetworkManager reads the kernel's host name only while systemd-hostnamed, which ends when it is idle, does not run.
    await type(mn1, 'systemctl stop systemd-hostnamed');
    const since = (await mn1.run(['date', '+@%s'])).trim();
    await type(mn1, 'ip address add 192.0.2.1/32 dev eth0 && ip address delete 192.0.2.1/32 dev eth0');
    const journal = () => mn1.run(['journalctl', `--since=${since}`]);
    if (distribution.resetsHostname) {
      await waitFor(journal, (text) => text.includes('the host name is xcatmn again'), 'the name is set again');
    }
    t.equal(await mn1.run(['hostname']), 'xcatmn\n');
  });

  test('a restart of the network manager changes nothing', async (t) => {
    const started = await invocations(site, mn1);
    await type(mn1, distribution.restartNetwork);
    t.strictSame(site.holders(), ['mn1']);
    await clusterServes(t, mn1);
    t.equal(await invocations(site, mn1), started, 'no service was restarted');
  });

  test('a drill passes', async (t) => {
    t.match(await follow(mn1, installStep('Run a drill')[0]), 'drill passed: mn1 is the active node');
    await isBackHome(t, site, mn1);
  });

  test('the passive node is ready again after a power cut', async (t) => {
    await reboot(mn1, installStep('Test fencing')[0]);
    await becomesReady(t, mn1, mn2);
  });

  test('a power cut of the active node keeps all services and data', async (t) => {
    await reboot(mn2, installStep('Test fencing')[1]);
    await clusterServes(t, mn2);
    // The scheduler also asks for the lost node to be fenced. If the manual request has just ended, the fencer cannot merge the two.
    const fenced = site.lab.fencings().map(({ node }) => node);
    t.match(fenced.join(' '), /^mn2( mn2)? mn1( mn1)?$/, 'only the two reboots have fenced a node', {
      history: await mn2.run(['stonith_admin', '--history', '*', '--verbose']),
    });
  });

  test('a move keeps all services and data', async (t) => {
    await becomesReady(t, mn2, mn1);
    await waitForPing(mn1);
    await mn1.run(['xcatha-failover', '--activate'], limit);
    await clusterServes(t, mn1);
  });

  test('with a backup, check and status have nothing to report', async (t) => {
    await awaitNightlyBackup(site, mn1);
    t.match(await type(mn1, `cd ${backups}/xcatha-* && sha256sum --check SHA256SUMS`), /dns\.tar: OK/);
    for (const node of site.lab.nodes) await t.resolves(follow(node, installStep('Check')[0]), node.name);
  });

  test('the removal keeps all services and data', async (t) => {
    await observer.end();
    t.strictSame(observer.conflicts(), [], 'the address and the data were never on two nodes');
    for (const node of [mn1, mn2]) await node.run(['xcatha-setup', 'remove', '--yes'], limit);
    t.strictSame(site.holders(), [], 'the virtual address is gone');
    t.match(await type(mn1, `systemctl is-active xcatha-nightly-backup.timer; ls ${backups}`), /^inactive\nxcatha-/);
    await serves(t, mn1, mn1.address);
    for (const node of site.lab.nodes) t.equal(await resolvConfOf(node), before.resolvConf, node.name);
    await computeNodes.close();
  });
}

/** By DHCP, TFTP, HTTP and xcatd's install monitor. */
async function nodeBoots(t: Test, computeNodes: ComputeNodes, address: string): Promise<void> {
  // Firmware gives up after seconds, which a busy machine may exceed.
  const boot = () => computeNodes.boot({ mac: machines.cn5, limitMs: 40_000 });
  const { servers } = await waitFor(boot, ({ failure }) => !failure, 'cn5 boots');
  t.strictSame(servers, [address], `cn5 boots from ${address}`);
}

/** For the clients of `address`, and on the host itself. In a forwarding loop, an unknown name gets SERVFAIL or no answer. */
async function resolvesOutsideNames(
  t: Test,
  site: Site,
  node: LabNode,
  address: string,
  hasSecondNetwork: boolean,
): Promise<void> {
  const dig = async (from: Pick<LabNode, 'exec'>, ...words: string[]) =>
    (await from.exec(['dig', '+time=20', ...words])).stdout;
  const { outside } = site.lab;
  t.match(await dig(outside, `@${address}`, 'unknown.example.test'), 'status: NXDOMAIN', 'for a client');
  t.match(await dig(node, 'missing.example.test'), 'status: NXDOMAIN', 'on the host');
  for (const known of [outsideNames.everywhere, ...(hasSecondNetwork ? [outsideNames.second] : [])]) {
    t.equal(
      await dig(outside, `@${address}`, '+short', known.name),
      `${known.address}\n`,
      `${known.name} for a client`,
    );
    t.match(await lookUp(node, known.name), known.address, `${known.name} on the host`);
  }
}

async function lookUp(node: LabNode, name: string): Promise<string> {
  return (await node.exec(['getent', 'hosts', name])).stdout;
}

/** Whether it is a link, and its name servers. */
function resolvConfOf(node: LabNode): Promise<string> {
  return type(node, 'stat --format=%N /etc/resolv.conf; grep ^nameserver /etc/resolv.conf');
}

async function hostKeyAt(site: Site, address: string): Promise<string> {
  return (await site.lab.outside.run(['ssh-keyscan', '-T', '60', '-t', 'ed25519', address])).replace(address, '');
}
