import { setTimeout as sleep } from 'node:timers/promises';
import { setTimeout as setFileTimeout, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { allowStrangers, askForAddress, learnLate } from './late';
import { Observer } from './observer';
import { Site } from './site';

// Compute nodes need DNS and DHCP, and seldom xCAT: neither waits for the other's troubles. DHCP is Kea here.
setFileTimeout(900_000);

/** Where Debian's name server keeps zones that change. */
const zones = '/var/lib/bind';

/** How long a set-up may take that moves xCAT's tables to a database server, s. */
const moving = 90;

let site: Site;
let active: LabNode;
let observer: Observer;

test('a management node on PostgreSQL, with Kea', async (t) => {
  site = await Site.fresh('network', (line) => t.comment(line), { engine: 'postgresql', movedBy: 'setup' });
  await site.xcat(site.lab.node('mn1'), 'chdef', '-t', 'site', 'dhcpbackend=kea');
  // An administrator has moved the zones to a larger disk.
  for (const node of site.lab.nodes)
    await node.run(['sh', '-c', `mv ${zones} /srv/zones && ln -s /srv/zones ${zones}`]);
  const began = performance.now();
  await site.setUp('mn1');
  const seconds = Math.round((performance.now() - began) / 1000);
  t.ok(seconds < moving, `it took ${seconds} s, with xCAT's tables`);
  await site.setUp('mn2');
  active = await site.waitActive();
  await site.waitServed();
  observer = Observer.watch(site);
});

test('the name server dies every five seconds for half a minute: xCAT answers each time', async (t) => {
  const since = observer.now();
  for (let time = 0; time < 6; time++) {
    await active.run(['pkill', time % 2 === 0 ? '-KILL' : '-TERM', '-x', 'named']);
    await sleep(5000);
    t.equal(await site.client.resolve(site.fullName), site.lab.vip, 'it has come back by itself');
  }
  t.equal(observer.outage('xcat', since), 0);
  t.ok(observer.sights.filter(({ at }) => at >= since).length > 12, 'xCAT was asked all the time');
  t.equal((await site.waitActive()).name, active.name, 'nothing has moved');
});

/** How long the database recovers, s. */
const recovery = 60;

test('after a power cut the database recovers for a minute: DNS and DHCP answer', async (t) => {
  const dead = active;
  const next = site.other(dead);
  // xCAT takes that for the host's own address, and has Kea send the names of leases there.
  await site.xcat(dead, 'chtab', 'net=10.88.0.0', 'networks.nameservers=<xcatmaster>');
  await allowStrangers(site, dead);
  const late = await learnLate(site, dead);
  await sleep(1000);
  // The server's own recovery, held in the middle.
  const hold = `until pkill -STOP -f '^postgres: .*startup'; do :; done; sleep ${recovery}; pkill -CONT -f '^postgres: .*startup'`;
  const held = next.exec(['timeout', '150', 'bash', '-c', hold], { timeoutMs: 160_000 });
  await dead.powerCut();
  const isBack = async () => (await site.client.resolve(site.fullName)) === site.lab.vip;
  await waitUntil(isBack, 30_000, 'DNS answers on the next management node');
  const since = observer.now();
  const lease = await askForAddress(site, '52:54:00:aa:00:03', 'guest');
  t.match(lease, /^10\.88\.0\.2\d\d$/, 'DHCP gives addresses');
  await sleep((recovery - 20) * 1000);
  t.equal(await site.client.resolve(`guest.${site.lab.domain}`), lease, 'and tells their names to this DNS');
  t.notOk(await site.client.xcatAnswers(), 'the database is not there yet');
  t.match(await askForAddress(site, '52:54:00:aa:00:04'), /^10\.88\.0\.2\d\d$/, 'DHCP still does');
  t.equal(observer.outage('dns', since), 0, 'and DNS has answered all that time');
  t.equal((await held).code, 0, 'that was its recovery');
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
