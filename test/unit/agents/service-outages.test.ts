import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { saveChanges } from '../../../lib/resources/services/data/save-state';
import { xcatdPsTitles } from '../../../lib/resources/services/xcatd/service';
import { type Machine, machine } from './machine';

// xcat-services after a package was removed, after a typo in a parameter, and after an upgrade of xcatha.

const units = {
  xcatd: { processes: xcatdPsTitles, ports: [3001, 3002] },
  apache2: { processes: ['/usr/sbin/apache2'], ports: [80] },
  chrony: { processes: ['/usr/sbin/chronyd'] },
};
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const files = {
  '/etc/hosts': '127.0.0.1 localhost\n',
  '/lib/systemd/system/resource-agents-deps.target': '',
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/etc/xcat/site.sqlite': '',
};
const programs = {
  lsxcatd: () => 'dbengine=SQLite\n',
  tabdump: ([table]: readonly string[]) =>
    table === 'site'
      ? '#key,value,comments,disable\n"master","10.0.0.1",,\n"xcatdport","3001",,\n"xcatiport","3002",,\n'
      : '#node,groups\n',
  makehosts: () => '',
};
const success = { code: 0, reason: '' };

async function node(t: Test, more: Readonly<Record<string, string>> = {}): Promise<Machine> {
  const mn1 = machine(t, { files: { ...files, ...more }, units, programs });
  t.strictSame(await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat' }), success);
  return mn1;
}

/** A node on which the resource has run, and is stopped now. */
async function formerNode(t: Test, parameters: Readonly<Record<string, string>> = {}): Promise<Machine> {
  const mn1 = await node(t);
  t.strictSame(
    [await mn1.run(agent, 'start', parameters), await mn1.run(agent, 'stop', parameters)],
    [success, success],
  );
  return mn1;
}

const unitFile = (unit: string) => `/lib/systemd/system/${unit}.service`;

/** What removing a package can leave behind. */
const leftovers: Readonly<Record<string, () => void>> = {
  nothing: () => undefined,
  'a masked unit': () => {
    mkdirSync('/etc/systemd/system', { recursive: true });
    mkdirSync('/dev');
    writeFileSync('/dev/null', '');
    symlinkSync('/dev/null', '/etc/systemd/system/apache2.service');
  },
  'a unit generated from its System V script': () => {
    mkdirSync('/run/systemd/generator.late');
    writeFileSync('/run/systemd/generator.late/apache2.service', '');
  },
};

for (const [what, leave] of Object.entries(leftovers)) {
  test(`a package is removed and leaves ${what}: the other services start, and the resource is degraded`, async (t) => {
    const mn1 = await formerNode(t);
    rmSync(unitFile('apache2'));
    leave();
    for (const term of ['first', 'second']) {
      t.strictSame(await mn1.run(agent, 'start', { critical: 'xcatd,http' }), success, term);
      t.strictSame(mn1.systemd.running(), ['xcatd', 'chrony']);
      const reason = /^\[service-missing\] not installed on this node: package apache2 \(service http\)/;
      for (const depth of [0, 10] as const) t.match(await mn1.run(agent, 'monitor', {}, depth), { code: 190, reason });
      t.strictSame(await mn1.run(agent, 'stop'), success);
    }
  });
}

test('a missing package only degrades the resource, even if the services parameter names its service', async (t) => {
  const listed = { services: 'http,ntp' };
  const mn1 = await formerNode(t, listed);
  rmSync(unitFile('apache2'));
  t.strictSame(await mn1.run(agent, 'start', listed), success);
  t.match(await mn1.run(agent, 'monitor', listed), { code: 190, reason: /apache2/ });
  t.match(
    await mn1.run(agent, 'start', { services: 'named' }),
    { code: 5, reason: /bind9/ },
    'a service that has never run fails the start',
  );
});

test('a missing service is reported until it runs again, and hides no failure', async (t) => {
  const mn1 = await formerNode(t);
  rmSync(unitFile('apache2'));
  await mn1.run(agent, 'start');
  writeFileSync(unitFile('apache2'), '');
  t.match(await mn1.run(agent, 'monitor'), { code: 190, reason: /installed after the start; restart xcat-services/ });
  mn1.systemd.end('xcatd');
  t.match(await mn1.run(agent, 'monitor'), { code: 1, reason: /^\[service-down\] xcatd/ });
  for (const action of ['stop', 'start', 'monitor'] as const)
    t.strictSame(await mn1.run(agent, action), success, action);
});

for (const givenUp of [{ except: 'http' }, { services: 'ntp' }]) {
  test(`a missing service is no longer reported once ${JSON.stringify(givenUp)} has excluded it`, async (t) => {
    const mn1 = await formerNode(t);
    rmSync(unitFile('apache2'));
    await mn1.run(agent, 'start');
    for (const depth of [0, 10] as const) t.strictSame(await mn1.run(agent, 'monitor', givenUp, depth), success);
    for (const action of ['stop', 'start', 'monitor'] as const)
      t.strictSame(await mn1.run(agent, action), success, action);
  });
}

test('without xcatd installed the start fails, so that the group moves', async (t) => {
  const mn1 = await formerNode(t);
  rmSync(unitFile('xcatd'));
  t.match(await mn1.run(agent, 'start'), { code: 5, reason: /^\[service-absent\] .*xcat-server/ });
});

test('a service configured by an earlier release is reported as missing, unless other hosts now provide it', async (t) => {
  const mn1 = await node(t, {
    '/shared/.xcatha/luggage/service-named.json': '{"madeFor":"named /etc/bind"}',
    '/shared/.xcatha/luggage/service-dhcpd.json': '{"madeFor":"kea-dhcp4-server /etc/kea"}',
    '/shared/.xcatha/luggage/console.json': '"goconserver"',
    '/shared/.xcatha/luggage/site.json': '{"externalDns":true}',
  });
  t.strictSame(await mn1.run(agent, 'start'), success);
  t.match(await mn1.run(agent, 'monitor'), { code: 190, reason: /: packages kea-dhcp4-server, goconserver \(/ });
});

test('the other DHCP server replaces a missing one only where the site table asks for it', async (t) => {
  const luggage = '/shared/.xcatha/luggage';
  const mn1 = await node(t, {
    [unitFile('isc-kea-dhcp4-server')]: '',
    [`${luggage}/service-dhcpd.json`]: '{"madeFor":"isc-dhcp-server /etc/dhcp"}',
  });
  for (const regenerate of ['auto', 'never']) {
    t.strictSame(await mn1.run(agent, 'start', { regenerate }), success, regenerate);
    t.match(await mn1.run(agent, 'monitor'), { code: 190, reason: /not installed .*package isc-dhcp-server/ });
    t.strictSame(await mn1.run(agent, 'stop'), success);
  }
  writeFileSync(`${luggage}/site.json`, '{"dhcpBackend":"kea"}');
  await mn1.run(agent, 'start', { regenerate: 'never' });
  t.notMatch((await mn1.run(agent, 'monitor')).reason, 'service-missing');
});

test('after a typo in regenerate, a dead xcatd is reported as such and restarted', async (t) => {
  const mn1 = await node(t);
  const typo = { regenerate: 'alwys' };
  await mn1.run(agent, 'start');
  mn1.systemd.end('xcatd');
  t.match(await mn1.run(agent, 'monitor', typo), { code: 1, reason: /^\[service-down\] xcatd.*regenerate="alwys"/ });
  t.strictSame([await mn1.run(agent, 'stop', typo), await mn1.run(agent, 'start', typo)], [success, success]);
  t.match(await mn1.run(agent, 'monitor', typo), { code: 190, reason: /^\[parameter-ignored\]/ });
});

for (const [valid, typo] of [
  [{ except: 'http' }, { except: 'http,nfz' }],
  [{ services: 'ntp' }, { services: 'ntp,nfz' }],
] as const) {
  test(`after the typo ${JSON.stringify(typo)}, a service that the site has left out is neither stopped nor started`, async (t) => {
    const mn1 = await node(t);
    await mn1.run(agent, 'start', valid);
    mn1.changes();
    t.strictSame([await mn1.run(agent, 'stop', typo), await mn1.run(agent, 'start', typo)], [success, success]);
    t.notMatch(mn1.changes().join('\n'), 'apache2');
    t.strictSame(mn1.systemd.running(), ['xcatd', 'chrony']);
  });
}

const dropIn = (unit: string) => `/run/systemd/system/${unit}.service.d/50-xcatha.conf`;
const ordering = '[Unit]\nWants=resource-agents-deps.target\nBefore=resource-agents-deps.target\nIgnoreOnIsolate=yes\n';
const earlier = '[Unit]\nBefore=pacemaker.service\n';
const settings = '[Service]\nRestart=no\nLimitNOFILE=9\n';

test('a start replaces the drop-ins of an earlier release, and the deep monitor those of units that keep running', async (t) => {
  const mn1 = await node(t, { [dropIn('xcatd')]: earlier + settings, [dropIn('mariadb')]: earlier + settings });
  await mn1.run(agent, 'start');
  t.equal(readFileSync(dropIn('xcatd'), 'utf8'), `${ordering}[Service]\nRestart=no\n`);
  await saveChanges(t.fail);
  mn1.changes();
  t.strictSame(await mn1.run(agent, 'monitor', {}, 10), success);
  t.equal(readFileSync(dropIn('mariadb'), 'utf8'), ordering + settings);
  t.strictSame(mn1.changes(), ['systemctl daemon-reload']);
  await mn1.run(agent, 'monitor', {}, 10);
  t.strictSame(mn1.changes(), [], 'the drop-ins are replaced only once');
});

test('without resource-agents-deps.target, units are ordered before Pacemaker itself', async (t) => {
  const mn1 = await node(t);
  rmSync('/lib/systemd/system/resource-agents-deps.target');
  await mn1.run(agent, 'start');
  t.match(readFileSync(dropIn('xcatd'), 'utf8'), earlier);
});
