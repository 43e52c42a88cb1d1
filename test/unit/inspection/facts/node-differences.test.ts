import { test } from 'tap';
import { remedyText } from '../../../../lib/findings/remedy';
import { parseAccountIds } from '../../../../lib/host/accounts';
import {
  accountDifferences as differentAccounts,
  interfaceDifferences as differentInterfaces,
  findOwnersCommand,
  parseOwners,
  tableInterfaces,
} from '../../../../lib/inspection/facts/node-differences';

/** With the advice as text, and without the guards, which unit/printed-commands runs. */
const withText = (found) =>
  found.map((one) => ({ ...one, advice: remedyText(one.advice).replace(/if .*?; then (.*?); else .*?; fi/g, '$1') }));
const accountDifferences = (...args) => withText(differentAccounts(...args));
const interfaceDifferences = (...args) => withText(differentInterfaces(...args));

const node = (name: string, users: Record<string, number>, groups: Record<string, number> = {}) => ({
  node: name,
  accounts: { users, groups },
});
const owners = { users: [1001], groups: [] };

test('account names and ids are parsed from /etc/passwd and /etc/group', async (t) => {
  t.strictSame(
    parseAccountIds('root:x:0:0:root:/root:/bin/sh\n# a:x:7:\n+nis::::\npostgres:x:104:110::/var:/bin/sh\n'),
    {
      root: 0,
      postgres: 104,
    },
  );
  t.strictSame(parseAccountIds('adm:x:4:syslog\nssl-cert:x:109:postgres\n'), { adm: 4, 'ssl-cert': 109 });
});

test('file owners are listed once each, without root, and root images are not searched', async (t) => {
  t.strictSame(parseOwners('33 33\n0 33\n1001 0\n33 33\nfind: odd words\n'), { users: [33, 1001], groups: [33] });
  t.strictSame(parseOwners(''), { users: [], groups: [] });
  t.match(findOwnersCommand(['/install'], 3).join(' '), /^find -H \/install -maxdepth 3 -name rootimg -prune -o /);
});

test('ids that match on all nodes, or conflict with no account, are not reported', async (t) => {
  const same = [node('mn1', { deploy: 1001 }), node('mn2', { deploy: 1001 })];
  t.strictSame(accountDifferences(owners, same, '/shared'), []);
  t.strictSame(accountDifferences(owners, [node('mn1', {}), node('mn2', {})], '/shared'), [], 'unknown on both');
  const free = [node('mn1', { deploy: 1001 }), node('mn2', { other: 7 })];
  t.strictSame(accountDifferences(owners, free, '/shared'), [], 'the account is missing and its id is free');
});

test('for an account with different ids, the advice aligns the id and chowns the local files', async (t) => {
  const found = accountDifferences(owners, [node('mn1', { deploy: 1001 }), node('mn2', { deploy: 1002 })], '/shared');
  t.strictSame(found, [
    {
      text: 'user 1001, who owns files there, is deploy on mn1 and nobody on mn2 (deploy is 1002 there)',
      advice: 'on mn2: usermod -u 1001 deploy && find / -xdev -uid 1002 -exec chown -h deploy {} +',
    },
  ]);
});

test('if the id is taken, the advice picks one that is free on all nodes and chowns the shared files once', async (t) => {
  const nodes = [node('mn1', { deploy: 1001 }), node('mn2', { ubuntu: 1001, deploy: 1002 })];
  const [found] = accountDifferences(owners, nodes, '/shared');
  t.match(found?.text, /is deploy on mn1 and ubuntu on mn2 \(deploy is 1002 there\)$/);
  t.equal(
    found?.advice,
    'on mn1: usermod -u 1003 deploy && find / /shared -xdev -uid 1001 -exec chown -h deploy {} +; ' +
      'on mn2: usermod -u 1003 deploy && find / -xdev -uid 1002 -exec chown -h deploy {} +',
  );
});

test('the advice never gives two accounts the same id', async (t) => {
  const nodes = [node('mn1', { a: 1001, b: 1002 }), node('mn2', { b: 1001, a: 1002 })];
  const found = accountDifferences({ users: [1001, 1002], groups: [] }, nodes, '/shared');
  t.match(found[0]?.advice, /^on mn1: usermod -u 1003 a && .*; on mn2: usermod -u 1003 a /);
  t.match(found[1]?.advice, /^on mn1: usermod -u 1004 b && .*; on mn2: usermod -u 1004 b /);
});

test('for a missing system group whose id is taken, the advice picks a free system id', async (t) => {
  const nodes = [node('mn1', {}, { tftp: 112 }), node('mn2', {}, { bind: 112, last: 998 })];
  const [found] = accountDifferences({ users: [], groups: [112] }, nodes, '/shared');
  t.match(found?.text, /^group 112, .* is tftp on mn1 and bind on mn2$/);
  t.equal(
    found?.advice,
    'on mn1: groupmod -g 997 tftp && find / /shared -xdev -gid 112 -exec chgrp -h tftp {} +; ' +
      'on mn2: groupadd -g 997 tftp',
  );
});

const address = (nic: string, ip: string) => ({ nic, ip, prefix: 24 });
const mn1 = { node: 'mn1', addresses: [address('eth0', '10.0.0.1'), address('eth1', '10.1.0.1')] };
const mn2 = { node: 'mn2', addresses: [address('ens3', '10.0.0.2'), address('ens4', '10.1.0.2')] };
const configured = (dhcp: string, networks: string[] = []) => ({ dhcp, networks });
const adviceFor = (dhcp: string) => interfaceDifferences(configured(dhcp), [mn1, mn2], 'xcatmn')[0]?.advice;

test("interface names are read from xCAT's tables, except for networks behind a relay", async (t) => {
  const networks = [{ mgtifname: 'eth0' }, { mgtifname: '!remote!eth1' }, { mgtifname: 'eth0' }, {}];
  t.strictSame(tableInterfaces([{ key: 'dhcpinterfaces', value: 'eth1' }], networks), configured('eth1', ['eth0']));
  t.strictSame(tableInterfaces([], []), configured(''));
  const disabled = tableInterfaces(
    [{ key: 'dhcpinterfaces', value: 'eth1', disable: '1' }],
    [{ mgtifname: 'eth2', disable: 'yes' }],
  );
  t.strictSame(disabled, configured(''), 'xCAT ignores disabled rows');
});

test('no difference is reported if each node has the interfaces named for it', async (t) => {
  for (const dhcp of ['mn1|eth0;mn2|ens3', 'mn1|eth0:noboot,eth1;MN2.example.org|ens3;service|bond0', '!remote!', '']) {
    t.strictSame(interfaceDifferences(configured(dhcp), [mn1, mn2], 'xcatmn'), [], dhcp);
  }
  t.strictSame(interfaceDifferences(configured('eth0'), [mn1, { ...mn1, node: 'mn2' }], 'xcatmn'), []);
});

test('the advice names the interface of each node that faces the same network', async (t) => {
  t.strictSame(interfaceDifferences({ ...configured('eth0'), dns: 'eth1' }, [mn1, mn2], 'xcatmn'), [
    {
      source: 'site.dhcpinterfaces',
      nodes: ['mn2'],
      text: 'site.dhcpinterfaces names eth0, which has no address on mn2',
      advice: "chdef -t site 'dhcpinterfaces=mn1|eth0;mn2|ens3'",
    },
    {
      source: 'site.dnsinterfaces',
      nodes: ['mn2'],
      text: 'site.dnsinterfaces names eth1, which has no address on mn2',
      advice: "chdef -t site 'dnsinterfaces=mn1|eth1;mn2|ens4'",
    },
  ]);
  t.match(adviceFor('eth0,eth1:noboot'), /mn1\|eth0,eth1:noboot;mn2\|ens3,ens4:noboot'/);
  t.match(
    adviceFor('xcatmn|eth1;service|bond0'),
    /=mn1\|eth1;mn2\|ens4;service\|bond0'/,
    'the virtual host name applies to both nodes',
  );
  t.match(adviceFor('eth7'), /=mn1\|INTERFACE;mn2\|INTERFACE'/);
});

test('without site.dhcpinterfaces, networks.mgtifname is checked', async (t) => {
  const [found] = interfaceDifferences(configured('', ['eth0']), [mn1, mn2], undefined);
  t.match(found, { text: /^networks\.mgtifname names eth0/, advice: /dhcpinterfaces=mn1\|eth0;mn2\|ens3/ });
});

test('a site.dnsinterfaces entry may name a host by address, and only the first match applies', async (t) => {
  const lacking = (dns: string) =>
    interfaceDifferences({ ...configured('!remote!'), dns }, [mn1, mn2], 'xcatmn', '10.0.0.100').map(
      ({ text }) => text,
    );
  t.same(lacking('10.0.0.100|eth0'), ['site.dnsinterfaces names eth0, which has no address on mn2']);
  t.same(lacking('mn1|eth0;10.0.0.2|ens9'), ['site.dnsinterfaces names ens9, which has no address on mn2']);
  t.same(lacking('10.0.0.1|lo,eth0;10.0.0.2|ens3;bond0'), []);
});
