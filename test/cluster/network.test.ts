import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'tap';
import { waitIdle } from '../bench/idle';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { getLease, namesOnly, renewLease } from './clients/dhcp-client';
import { addDynamicRange, askForAddress, learnLate } from './clients/last-minute-changes';
import { Observer } from './clients/observer';
import { stalledDownload } from './clients/stalled-download';
import { check } from './support/check-results';
import { mainPid } from './support/main-pid';
import { Site } from './support/site';

// Failures of DNS or DHCP must not interrupt xCAT, and vice versa. The DHCP server is Kea.

/** Where Debian's name server keeps zones that change. */
const zones = '/var/lib/bind';
const keaUnits = ['kea-dhcp4-server', 'kea-dhcp-ddns-server'];

let site: Site;
let active: LabNode;
let observer: Observer;

/** Installs a package with one postscript, built in that year. */
async function installPostscript(node: LabNode, year: number): Promise<void> {
  const script = `mkdir -p /root/deb/DEBIAN /root/deb/install/postscripts; cd /root/deb
    printf 'Package: xcat-sample\\nVersion: %s\\nArchitecture: all\\nMaintainer: none\\nDescription: sample\\n' $1 >DEBIAN/control
    echo $1 >install/postscripts/sample; md5sum install/postscripts/sample >DEBIAN/md5sums
    touch -d $1-01-01 install/postscripts/sample DEBIAN/md5sums
    dpkg-deb --build . ../sample.deb; dpkg --install ../sample.deb`;
  await node.run(['sh', '-ec', script, 'sh', String(year)]);
}

const printer = { 'hw-address': '52:54:00:aa:bb:01', 'ip-address': '10.88.0.70' };

/** Has xCAT configure DNS and Kea, and adds a reservation and a comment. */
async function editKea(node: LabNode): Promise<void> {
  const file = '/etc/kea/kea-dhcp4.conf';
  await site.xcat(node, 'sh', '-ec', 'makehosts; makedns -n; makedhcp -n; makedhcp -a');
  const configuration = JSON.parse(await node.readFile(file));
  configuration.Dhcp4.subnet4[0].reservations.push(printer);
  await node.run(['tee', file], { input: `// Edited by hand\n${JSON.stringify(configuration, null, 2)}\n` });
}

async function finding(node: LabNode, id: string): Promise<string> {
  const found = (await check(node)).find((one) => one.id === id);
  return `${found?.state}: ${found?.evidence}`;
}

test('a pair is set up with PostgreSQL and Kea', async (t) => {
  site = await Site.fresh('network', (line) => t.comment(line), { engine: 'postgresql', movedBy: 'setup' });
  await site.xcat(site.lab.node('mn1'), 'chdef', '-t', 'site', 'dhcpbackend=kea');
  // An administrator has moved the zones to a larger disk.
  for (const node of site.lab.nodes)
    await node.run(['sh', '-c', `mv ${zones} /srv/zones && ln -s /srv/zones ${zones}`]);
  for (const node of site.lab.nodes) await installPostscript(node, 2020);
  await editKea(site.lab.node('mn1'));
  await site.setUp('mn1');
  await site.setUp('mn2');
  active = await site.waitActive();
  await site.waitServed();
  const lease = await getLease(site, printer['hw-address']);
  t.equal(lease.address, printer['ip-address'], "the site's own reservation is kept");
  namesOnly(t, lease, site.lab.vip, 'with the virtual address');
  observer = Observer.watch(site);
});

test('the name server dies six times: xCAT answers throughout', async (t) => {
  const since = observer.now();
  const isBack = async () => (await site.client.resolve(site.fullName)) === site.lab.vip;
  for (let time = 0; time < 6; time++) {
    const before = await mainPid(active, site.names.named);
    await active.run(['pkill', time % 2 === 0 ? '-KILL' : '-TERM', '-x', 'named']);
    await waitUntil(
      async () => (await mainPid(active, site.names.named)) !== before && isBack(),
      120_000,
      'named is restarted',
    );
    // Stays below systemd's limit of starts.
    await sleep(3000);
  }
  t.equal(observer.outage('xcat', since), 0);
  t.ok(
    observer.observations.some(({ at }) => at >= since),
    'xCAT was asked meanwhile',
  );
  t.equal((await site.waitActive()).name, active.name, 'nothing has moved');
});

test('on the passive node, an upgrade cannot start DHCP, and check reports a missing Kea package', async (t) => {
  const passive = site.other(active);
  await installPostscript(passive, 2021);
  for (const unit of ['kea-dhcp4-server', 'isc-dhcp-server']) {
    await passive.run(['systemctl', 'restart', unit]);
    const state = await passive.run(['systemctl', 'show', '--property=ActiveState', '--value', unit]);
    t.equal(state.trim(), 'inactive', unit);
    await passive.run(['journalctl', '--sync']);
    t.match(await passive.run(['journalctl', '--unit', unit]), /xcatha: not started, because this node is passive/);
  }
  const ddns = ['/lib/systemd/system/kea-dhcp-ddns-server.service', '/usr/sbin/kea-dhcp-ddns'];
  for (const file of ddns) await passive.run(['mv', file, `${file}.away`]);
  const missed = await finding(passive, 'services-installed');
  for (const file of ddns) await passive.run(['mv', `${file}.away`, file]);
  t.equal(missed, 'problem: not installed: package kea-dhcp-ddns-server (service dhcpd)');
});

test('after a power cut, DNS and DHCP answer while the database recovers', async (t) => {
  const dead = active;
  const next = site.other(dead);
  // xCAT takes that for the host's own address, and has Kea send the names of leases there.
  await site.xcat(dead, 'chtab', 'net=10.88.0.0', 'networks.nameservers=<xcatmaster>');
  await addDynamicRange(site, dead);
  const late = await learnLate(site, dead);
  const cn7 = '52:54:00:00:00:17';
  const leased = await getLease(site, cn7);
  namesOnly(t, leased, site.lab.vip, 'after makedhcp -n, Kea names the virtual address only');
  const download = await stalledDownload(site, dead);
  await sleep(1000);
  // Delays the server's crash recovery.
  const hold = "until pkill -STOP -f '^postgres: .*startup'; do :; done";
  const held = next.run(['timeout', '240', 'bash', '-c', hold], { timeoutMs: 250_000 });
  // As makedhcp -n leaves them, unless the deep monitor has run since.
  await dead.run(['systemctl', 'enable', ...keaUnits]);
  await dead.powerCut();
  await held;
  await site.lab.cluster.waitActive('xcat-network', { node: next.name, timeoutMs: 120_000 });
  await t.resolves(download.untilReset(), 'a download that was under way is reset');
  const since = observer.now();
  // Kea sends each name once, by UDP, and gives up on a name server that is slow to answer.
  let guest = 0;
  const isNameKnown = async () => {
    const name = `guest${++guest}`;
    const lease = await askForAddress(site, `52:54:00:aa:01:${String(guest).padStart(2, '0')}`, name);
    t.match(lease, /^10\.88\.0\.2\d\d$/, 'DHCP gives addresses');
    const resolves = async () => (await site.client.resolve(`${name}.${site.lab.domain}`)) === lease;
    return waitUntil(resolves, 10_000, name).then(
      () => true,
      () => false,
    );
  };
  await t.resolves(waitUntil(isNameKnown, 90_000, 'DHCP tells the name of a lease to this DNS'));
  t.same(await renewLease(site, cn7, leased), leased, 'a renewal is answered');
  t.notOk(await site.client.xcatAnswers(), 'the database is not there yet');
  t.equal(observer.outage('dns', since), 0, 'and DNS has answered all that time');
  await next.run(['pkill', '-CONT', '-f', '^postgres: .*startup']);
  active = await site.waitActive(next.name);
  await site.waitServed();
  await late.isKnown(t, active);
  await active.run(['findmnt', '--mountpoint', '/srv/zones']);
  await dead.boot();
  await site.lab.cluster.waitQuorate();
  t.equal((await dead.run(['readlink', zones])).trim(), '/srv/zones', 'the link is still there');
  const states = await dead.run(['systemctl', 'show', '--value', '--property=ActiveState,UnitFileState', ...keaUnits]);
  t.match(states, /^(inactive\s+disabled\s+){2}$/, 'Kea has not started, and is disabled again');
});

test("the upgraded node has brought its package's files to the shared directory", async (t) => {
  await waitIdle(site);
  t.equal(await active.readFile('/install/postscripts/sample'), '2021\n');
  t.match(await finding(active, 'upgrade-files'), /^ok/);
});

test('the address was never on both nodes', async (t) => {
  await observer.end();
  t.same(observer.conflicts(), []);
  await site.lab.down();
});
