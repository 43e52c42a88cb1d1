import { setTimeout as sleep } from 'node:timers/promises';
import { setTimeout as setFileTimeout, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { getLease, namesOnly, renewLease } from './dhcp-client';
import { stalledDownload } from './download';
import { allowStrangers, askForAddress, learnLate } from './late';
import { Observer } from './observer';
import { Site } from './site';

// Compute nodes need DNS and DHCP, and seldom xCAT: neither waits for the other's troubles. DHCP is Kea here.
setFileTimeout(900_000);

/** Where Debian's name server keeps zones that change. */
const zones = '/var/lib/bind';

let site: Site;
let active: LabNode;
let observer: Observer;

test('a management node on PostgreSQL, with Kea', async (t) => {
  site = await Site.fresh('network', (line) => t.comment(line), { engine: 'postgresql', movedBy: 'setup' });
  await site.xcat(site.lab.node('mn1'), 'chdef', '-t', 'site', 'dhcpbackend=kea');
  // An administrator has moved the zones to a larger disk.
  for (const node of site.lab.nodes)
    await node.run(['sh', '-c', `mv ${zones} /srv/zones && ln -s /srv/zones ${zones}`]);
  await site.setUp('mn1');
  await site.setUp('mn2');
  active = await site.waitActive();
  await site.waitServed();
  observer = Observer.watch(site);
});

test('the name server dies six times: xCAT answers throughout', async (t) => {
  const since = observer.now();
  const isBack = async () => (await site.client.resolve(site.fullName)) === site.lab.vip;
  const mainPid = () => active.run(['systemctl', 'show', '--value', '--property=MainPID', site.names.named]);
  for (let time = 0; time < 6; time++) {
    const before = await mainPid();
    await active.run(['pkill', time % 2 === 0 ? '-KILL' : '-TERM', '-x', 'named']);
    await waitUntil(async () => (await mainPid()) !== before && isBack(), 120_000, 'named is restarted');
    // Stays below systemd's limit of starts.
    await sleep(3000);
  }
  t.equal(observer.outage('xcat', since), 0);
  t.ok(
    observer.sights.some(({ at }) => at >= since),
    'xCAT was asked meanwhile',
  );
  t.equal((await site.waitActive()).name, active.name, 'nothing has moved');
});

test('after a power cut, DNS and DHCP answer while the database recovers', async (t) => {
  const dead = active;
  const next = site.other(dead);
  // xCAT takes that for the host's own address, and has Kea send the names of leases there.
  await site.xcat(dead, 'chtab', 'net=10.88.0.0', 'networks.nameservers=<xcatmaster>');
  await allowStrangers(site, dead);
  const late = await learnLate(site, dead);
  const cn7 = '52:54:00:00:00:17';
  const leased = await getLease(site, cn7);
  namesOnly(t, leased, site.lab.vip, 'after makedhcp -n, Kea names the virtual address only');
  const download = await stalledDownload(site, dead);
  await sleep(1000);
  // Holds the server's recovery.
  const hold = "until pkill -STOP -f '^postgres: .*startup'; do :; done";
  const held = next.run(['timeout', '240', 'bash', '-c', hold], { timeoutMs: 250_000 });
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
});

test('all the while the address was on one node at most', async (t) => {
  await observer.end();
  t.same(observer.conflicts(), []);
  await site.lab.down();
});
