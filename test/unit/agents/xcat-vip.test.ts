import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-vip';
import { listDir, readLocalFile } from '../../../lib/host/files/local-file';
import { currentHostname, setTemporaryHostname } from '../../../lib/host/names/hostname';
import { undoNameEdits } from '../../../lib/host/names/name-service';
import { resolvConfOverride } from '../../../lib/host/network/network-manager';
import { networkdLink } from '../../../lib/host/network/networkd';
import { runOk } from '../../../lib/host/programs/run';
import { Deadline } from '../../../lib/ocf/deadline';
import { renewVirtualHostname } from '../../../lib/resources/vip/network-managers';
import { type MachineOptions, machine } from './machine';

const files = {
  '/etc/hosts': '127.0.0.1 localhost\n10.0.0.1 mn1\n10.0.0.100 mn.cluster mn\n',
  '/etc/resolv.conf': 'nameserver 10.0.0.254\n',
  '/etc/nsswitch.conf': 'hosts: dns files\n',
};
const parameters = { ip: '10.0.0.100' };
const success = { code: 0, reason: '' };

const addition = 'ip address add 10.0.0.100/24 broadcast + dev eth0 label eth0:0';
const announcement = 'xcatha internal announce 10.0.0.100 24 eth0 5 200';
const removal = 'ip address delete 10.0.0.100/24 dev eth0';

test('start adds the address and then configures names; stop undoes both in reverse order', async (t) => {
  const mn1 = machine(t, { files });
  const before = mn1.files();
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 7, reason: /^\[vip-gone\]/ });

  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  const names = ['write /etc/resolv.conf', 'write /etc/nsswitch.conf', 'hostname mn'];
  t.strictSame(mn1.changes(), [addition, announcement, ...names]);
  const during = mn1.files();
  t.match(during['/etc/resolv.conf'], /^# BEGIN xcatha.*\nnameserver 10\.0\.0\.100\n/);

  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.strictSame(mn1.changes(), [announcement], 'a second start only repeats the announcement');
  for (const depth of [0, 10] as const) t.strictSame(await mn1.run(agent, 'monitor', parameters, depth), success);
  t.strictSame([mn1.changes(), mn1.files()], [[], during], 'a monitor changes nothing');

  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.strictSame(mn1.changes(), ['hostname mn1', 'write /etc/nsswitch.conf', 'write /etc/resolv.conf', removal]);
  t.strictSame(mn1.files(), before);
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.strictSame(mn1.changes(), []);
});

test('the stop after a start that was refused for its parameters succeeds, and changes nothing', async (t) => {
  const mn1 = machine(t, { files });
  for (const wrong of [{}, { ip: '10.0.0.1OO' }]) {
    t.match(await mn1.run(agent, 'start', wrong), { code: 6, reason: /^\[bad-parameter\]/ });
    t.strictSame([await mn1.run(agent, 'stop', wrong), mn1.changes()], [success, []]);
  }
});

test('a probe judges a misplaced address as a recurring monitor does, unless this node has not started it', async (t) => {
  const mn1 = machine(t, { files });
  const misplaced = { ...parameters, cidr_netmask: '16' };
  const probe = (instance?: string) => mn1.run(agent, 'monitor', { ...misplaced, CRM_meta_interval: '0' }, 0, instance);
  await mn1.run(agent, 'start', parameters);
  t.match(await probe(), { code: 1, reason: /^\[vip-elsewhere\]/ });
  t.strictSame(await probe(), await mn1.run(agent, 'monitor', misplaced));
  t.strictSame(await probe('another-resource'), { code: 7, reason: '' });
});

test('start fails and changes nothing if another host has the address', async (t) => {
  const taken = () => 'Sent 1 probes (1 broadcast(s))\nUnicast reply from 10.0.0.100 [02:00:00:00:00:09]\n';
  const conflict = machine(t, { files, programs: { timeout: taken } });
  t.match(await conflict.run(agent, 'start', parameters), { code: 1, reason: /^\[vip-taken\].*02:00:00:00:00:09/ });
  t.strictSame([conflict.changes(), conflict.files()], [[], files]);
});

test('if resolv.conf cannot be written, start succeeds and the monitor reports degraded', async (t) => {
  const mn1 = machine(t, { files });
  const before = mn1.files();
  mn1.refuse('write /etc/resolv.conf');
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.match(mn1.log(), /WARNING: \/etc\/resolv\.conf was not given nameserver 10\.0\.0\.100: EIO/);
  t.match(await mn1.run(agent, 'monitor', parameters), { code: 190, reason: /^\[names-drift\].*resolv\.conf/ });
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.strictSame(mn1.files(), before);
});

test('stop fails after two attempts to remove the address, and a later stop succeeds', async (t) => {
  const mn1 = machine(t, { files });
  const before = mn1.files();
  await mn1.run(agent, 'start', parameters);
  mn1.changes();
  mn1.refuse(removal);
  t.match(await mn1.run(agent, 'stop', parameters), { code: 1, reason: /^\[vip-stays\].*: refused$/ });
  t.strictSame(
    mn1.changes().filter((change) => change === removal),
    [removal, removal],
  );
  mn1.refuse(undefined);
  t.strictSame(await mn1.run(agent, 'stop', {}), success, 'even without parameters');
  t.strictSame(mn1.files(), before);
});

for (const ip of ['10.0.0.101', '10.0.0.1']) {
  test(`stop with ip changed to ${ip} removes the address that was started, and no other`, async (t) => {
    const mn1 = machine(t, { files });
    const before = mn1.files();
    await mn1.run(agent, 'start', parameters);
    t.strictSame(await mn1.run(agent, 'stop', { ip }), success);
    t.strictSame(
      mn1.changes().filter((change) => change.startsWith('ip address delete')),
      [removal],
    );
    t.strictSame(mn1.files(), before);
  });
}

test('a start with another ip removes the address of the earlier start', async (t) => {
  const mn1 = machine(t, { files });
  await mn1.run(agent, 'start', parameters);
  t.strictSame(await mn1.run(agent, 'start', { ip: '10.0.0.101', hostname: 'mn' }), success);
  t.ok(mn1.changes().includes(removal));
});

for (const order of [
  ['xcat-vip', 'second'],
  ['second', 'xcat-vip'],
] as const) {
  test(`a second IPv4 address with the same name leaves name and name server to the main one: ${order}`, async (t) => {
    const mn1 = machine(t, { files });
    const before = mn1.files();
    const given = { 'xcat-vip': parameters, second: { ip: '10.0.0.101', hostname: 'MN.cluster' } };
    for (const id of order) t.strictSame(await mn1.run(agent, 'start', given[id], 0, id), success);
    t.notMatch(Object.values(mn1.files()).join(), '10.0.0.101');
    for (const id of order) t.strictSame(await mn1.run(agent, 'monitor', given[id], 0, id), success, id);
    for (const id of order) t.strictSame(await mn1.run(agent, 'stop', given[id], 0, id), success);
    t.strictSame(mn1.files(), before);
  });
}

test('hosts_entry names an address in /etc/hosts, and the host name stays that of the main address', async (t) => {
  const mn1 = machine(t, { files });
  const before = mn1.files();
  const extra = { ip: '10.0.0.101', hosts_entry: 'mn-bmc', set_hostname: 'false', set_nameserver: 'false' };
  t.strictSame(await mn1.run(agent, 'start', extra, 0, 'extra'), success);
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.match(mn1.files()['/etc/hosts'], '\n10.0.0.101 mn-bmc\n');
  t.strictSame(
    mn1.changes().filter((change) => change.startsWith('hostname')),
    ['hostname mn'],
  );
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.strictSame(await mn1.run(agent, 'monitor', extra, 0, 'extra'), success);
  t.strictSame(await mn1.run(agent, 'stop', {}, 0, 'extra'), success);
  t.strictSame(mn1.files(), before);
});

const networkd = {
  '/sys/class/net/eth0/ifindex': '2\n',
  '/run/systemd/netif/links/2': 'ADMIN_STATE=configured\nNETWORK_FILE=/run/systemd/network/10-netplan-eth0.network\n',
  '/run/systemd/network/10-netplan-eth0.network': '[Match]\nName=eth0\n[Network]\nAddress=10.0.0.1/24\n',
};
const dropIn = '/run/systemd/network/10-netplan-eth0.network.d/zz-xcatha.conf';
const siteDropIns = '/etc/systemd/network/10-netplan-eth0.network.d';

test('systemd-networkd keeps the addresses of an interface until the last one stops', async (t) => {
  const mn1 = machine(t, { files: { ...files, ...networkd } });
  const second = { ip: '10.0.0.101', set_hostname: 'false' };
  t.equal(networkdLink('eth0')?.keeps, false);
  t.equal(networkdLink('eth1'), undefined, 'an interface that it does not manage');
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.strictSame(await mn1.run(agent, 'start', second, 0, 'second'), success);
  t.equal(readLocalFile(dropIn), '[Network]\nKeepConfiguration=static\n');
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.equal(networkdLink('eth0')?.keeps, true);
  t.strictSame(await mn1.run(agent, 'stop', second, 0, 'second'), success);
  t.strictSame(listDir('/run/systemd/network'), ['10-netplan-eth0.network']);
});

test("the site's networkd drop-ins apply in systemd's order, and a setting that keeps DHCP leases is preserved", async (t) => {
  const keep = (value: string) => `[Network]\r\n KeepConfiguration = ${value}\r\n`;
  const cases: readonly [more: Record<string, string>, keeps: boolean, value: string][] = [
    [{ [`${siteDropIns}/a.conf`]: keep('true') }, true, 'yes'],
    [{ [`${siteDropIns}/a.conf`]: keep('static') }, true, 'static'],
    [{ [`${siteDropIns}/a.conf`]: keep('dhcp') }, false, 'yes'],
    [{ [`${siteDropIns}/a.conf`]: '[Network]\nDHCP=ipv4\n' }, false, 'yes'],
    [
      { [`${siteDropIns}/a.conf`]: keep('yes'), [`${siteDropIns.replace('etc', 'usr/lib')}/b.conf`]: keep('no') },
      false,
      'static',
    ],
    [{ [`${siteDropIns}/a.conf`]: '', [`${siteDropIns.replace('etc', 'run')}/a.conf`]: keep('yes') }, false, 'static'],
    [{ [`${siteDropIns}/a.conf.bak`]: keep('yes') }, false, 'static'],
    [
      { [`${siteDropIns}/a.conf`]: '[Network]\n#KeepConfiguration=yes\n[Link]\nKeepConfiguration=yes\n' },
      false,
      'static',
    ],
  ];
  for (const [index, [more, keeps, value]] of cases.entries()) {
    await t.test(`case ${index} gives KeepConfiguration=${value}`, async (t) => {
      machine(t, { files: { ...networkd, ...more } });
      t.has(networkdLink('eth0'), { keeps, setting: `KeepConfiguration=${value}` });
    });
  }
});

test('NetworkManager leaves resolv.conf alone from the start to the stop, also if the stop has to be repeated', async (t) => {
  const runtimeFile = '/run/NetworkManager/conf.d/zz-xcatha.conf';
  const reload = 'nmcli general reload conf';
  const mn1 = machine(t, {
    files: {
      ...files,
      '/usr/sbin/NetworkManager': '',
      '/etc/resolv.conf': '# Generated by NetworkManager\nnameserver 10.0.0.254\n',
      '/etc/NetworkManager/NetworkManager.conf': '[main]\nrc-manager=file\n',
    },
    programs: { nmcli: () => undefined },
    units: { NetworkManager: { processes: ['/usr/sbin/NetworkManager'] } },
  });
  mn1.systemd.systemctl(['start', 'NetworkManager'], '');
  const before = mn1.files();
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.strictSame(mn1.changes().slice(2, 4), [reload, 'write /etc/resolv.conf']);
  t.equal(readLocalFile(runtimeFile), '[main]\nrc-manager=unmanaged\nhostname-mode=none\n');
  t.strictSame(await mn1.run(agent, 'monitor', parameters), success);

  mn1.refuse(reload);
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.match(mn1.log(), /WARNING: NetworkManager was not reconfigured/);
  mn1.refuse(undefined);
  mn1.changes();
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.strictSame([mn1.changes(), readLocalFile(runtimeFile), mn1.files()], [[reload], undefined, before]);

  t.equal(resolvConfOverride(), '/etc/NetworkManager/NetworkManager.conf', '/etc takes precedence over /run');
  mkdirSync('/etc/NetworkManager/conf.d');
  writeFileSync('/etc/NetworkManager/conf.d/90-dns.conf', '[main]\ndns=none\n');
  t.equal(resolvConfOverride(), undefined);
});

test('only the active node gets the virtual host name back after NetworkManager has reset it', async (t) => {
  const mn1 = machine(t, { files });
  const said: string[] = [];
  async function changesAfterReset() {
    await runOk('hostname', ['mn1'], { timeoutMs: 5000 });
    mn1.changes();
    await renewVirtualHostname(Deadline.in(5000), (line) => said.push(line));
    return mn1.changes();
  }
  t.strictSame(await changesAfterReset(), [], 'before the start');
  await mn1.run(agent, 'start', parameters);
  t.strictSame([await changesAfterReset(), said], [['hostname mn'], ['the host name is mn again']]);
  t.strictSame(await mn1.run(agent, 'monitor', parameters), success);
  await mn1.run(agent, 'stop', parameters);
  t.equal(currentHostname(), 'mn1');
  t.strictSame(await changesAfterReset(), [], 'after the stop');

  await setTemporaryHostname('mn', Deadline.in(5000));
  t.strictSame(await changesAfterReset(), [], 'after a removal that has kept the name');
});

const stub = '/run/systemd/resolve/stub-resolv.conf';
const resolvedDropIn = '/run/systemd/resolved.conf.d/zz-xcatha.conf';
const restart = 'systemctl try-restart systemd-resolved';

function withResolved(t: Test, isLinked: boolean, more: MachineOptions = {}) {
  const text = '# managed by man:systemd-resolved(8)\n\nnameserver 127.0.0.53\nsearch campus\n';
  const mn1 = machine(t, {
    ...more,
    files: { ...files, [stub]: text, ...more.files },
    units: { 'systemd-resolved': { processes: ['systemd-resolved'] } },
  });
  mn1.systemd.systemctl(['start', 'systemd-resolved'], '');
  if (isLinked) {
    rmSync('/etc/resolv.conf');
    symlinkSync(`..${stub}`, '/etc/resolv.conf');
  }
  mn1.changes();
  return mn1;
}

test('resolv.conf lists the virtual address before the stub resolver, and systemd-resolved is never given it', async (t) => {
  const mn1 = withResolved(t, true);
  const [before, stubText] = [mn1.files(), readLocalFile(stub)];
  for (const undo of [() => mn1.run(agent, 'stop', parameters), () => undoNameEdits()]) {
    t.strictSame(await mn1.run(agent, 'start', parameters), success);
    const changes = mn1.changes().filter((change) => /try-restart|resolv\.conf|resolvectl/.test(change));
    t.strictSame(changes.slice(0, 2), [restart, 'write /etc/resolv.conf']);
    t.strictSame(await mn1.run(agent, 'start', parameters), success);
    t.equal(readLocalFile(resolvedDropIn), '[Resolve]\nDNS=\n');
    t.equal(
      mn1.files()['/etc/resolv.conf'].replace(/^#.*\n/gm, ''),
      'nameserver 10.0.0.100\nnameserver 127.0.0.53\nsearch campus\n',
    );
    t.strictSame(await mn1.run(agent, 'monitor', parameters), success);
    await undo();
    t.strictSame([mn1.files(), readLocalFile(stub)], [before, stubText], 'a stop and the boot restore the link');
    t.strictSame(await mn1.run(agent, 'stop', parameters), success);
    t.equal(readLocalFile(resolvedDropIn), undefined);
    mn1.changes();
  }
});

test('systemd-resolved keeps the servers that it took from a plain resolv.conf', async (t) => {
  const mn1 = withResolved(t, false);
  for (const _ of ['first', 'second']) t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.equal(readLocalFile(resolvedDropIn), '[Resolve]\nDNS=10.0.0.254\n');
  t.strictSame(await mn1.run(agent, 'stop', parameters), success);
  t.ok(mn1.changes().includes('systemctl try-restart --no-block systemd-resolved'));
  t.equal(readLocalFile(resolvedDropIn), undefined);
});

test('the servers in the configuration of systemd-resolved are not replaced', async (t) => {
  const mn1 = withResolved(t, true, { files: { '/etc/systemd/resolved.conf.d/a.conf': '[Resolve]\nDNS=10.0.0.53\n' } });
  t.strictSame(await mn1.run(agent, 'start', parameters), success);
  t.strictSame([readLocalFile(resolvedDropIn), mn1.changes().includes(restart)], [undefined, false]);
  t.match(mn1.files()['/etc/resolv.conf'], /^nameserver 10\.0\.0\.100$/m);
});
