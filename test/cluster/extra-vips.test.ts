import { type Test, test } from 'tap';
import { ComputeNodes } from '../compute-node';
import { type LabNode, secondNetwork } from '../lab';
import { waitFor } from '../lab/processes';
import { defineImage, provision } from './sites/diskless-image';
import { check } from './support/check-results';
import { mainPid } from './support/main-pid';
import { Site } from './support/site';

// Further virtual addresses, from the set-up to the removal. With site.dnsinterfaces, the real xCAT has named listen on listed addresses only.

const { vip: second } = secondNetwork;
const six = 'fd00:88::100';
const third = '10.90.0.100';
const all = [second, six, third];
const limit = { timeoutMs: 600_000 };
const options = (...values: string[]) => values.flatMap((value) => ['--extra-vip', value]);
const later = options(`${six}/64,eth0,xcatmn`, `${third},eth1,xcatmn-c`);

const mac = '52:54:00:00:00:12';

let site: Site;
let active: LabNode;

async function held(node: LabNode): Promise<string[]> {
  const text = await node.run(['ip', '-o', 'address']);
  return all.filter((ip) => text.includes(` ${ip}/`));
}

/** What the checks of addresses, names, tables and resources have found. */
async function problemsOf(node: LabNode): Promise<string[]> {
  return (await check(node))
    .filter(
      ({ id, state }) =>
        /^(extra-vips|tables-|names-|vip-held|group-started)/.test(id) && !/^(ok|skipped)$/.test(state),
    )
    .map(({ id, evidence }) => `${id}: ${evidence}`);
}

async function idle(node: LabNode): Promise<void> {
  await node.run(['crm_resource', '--wait', '--timeout=300'], limit);
}

async function networkRow(node: LabNode, net: string): Promise<string> {
  return (await site.xcat(node, 'tabdump', 'networks')).split('\n').find((line) => line.includes(`"${net}"`)) ?? '';
}

/** DNS, tftp, http and xcatd answer at each address, and the main name has only the main IPv4 address. */
async function serves(t: Test, addresses: readonly string[]): Promise<void> {
  const { outside, vip } = site.lab;
  for (const ip of addresses) {
    const host = ip === six ? `[${ip}]` : ip;
    const curl = ['curl', '--silent', '--max-time', '5'];
    const questions: readonly (readonly [string, string[], string])[] = [
      ['DNS', ['dig', '+short', '+tries=1', `@${ip}`, site.fullName], vip],
      ['tftp', [...curl, `tftp://${host}/probe`], 'probe'],
      ['http', [...curl, `http://${host}/tftpboot/probe`], 'probe'],
      ['xcatd', ['timeout', '5', 'bash', '-c', `exec 3<>/dev/tcp/${ip}/3001 && echo open`], 'open'],
    ];
    // xcatd listens on IPv6 only with Perl modules that the nodes lack.
    for (const [service, words, expected] of ip === six ? questions.slice(0, -1) : questions) {
      const answer = async () => (await outside.exec(words)).stdout.trim();
      await t.resolves(
        waitFor(answer, (text) => text === expected, `${service} at ${ip}`),
        `${service} at ${ip}`,
      );
    }
  }
}

/** A node in the second network boots, and uses no other server than the virtual address there. */
async function boots(t: Test): Promise<void> {
  const nodes = await ComputeNodes.plugIn(site.lab, secondNetwork.bridge);
  const { failure, lease, servers } = await nodes.boot({ mac }).finally(() => nodes.close());
  t.equal(failure, undefined, 'cn2 boots');
  t.same([lease?.serverId, lease?.nextServer, lease?.nameServer], [second, second, second]);
  t.same(servers, [second]);
}

async function resolves(t: Test, name: string, ip: string): Promise<void> {
  const answer = () => site.client.resolve(`${name}.${site.lab.domain}`);
  await t.resolves(
    waitFor(answer, (text) => text === ip, name),
    `${name} is in DNS`,
  );
}

test('an address that cannot work is refused before anything changes', async (t) => {
  site = await Site.fresh('extra-vips', (line) => t.comment(line), { secondNetwork: true });
  const mn1 = site.lab.node('mn1');
  await site.xcat(mn1, 'chdef', '-t', 'site', 'dnsinterfaces=eth0,eth1');
  for (const command of [['makehosts'], ['makedns', '-n']]) await site.xcat(mn1, ...command);
  await mn1.writeFile('/tftpboot/probe', 'probe\n');
  for (const [value, message] of [
    [`${second},eth7`, /no interface eth7/],
    [`${second},eth0`, /outside every network of eth0/],
    [`${secondNetwork.nodeAddress(0)},eth1`, /this node's own address/],
    [`${secondNetwork.outside},eth1`, /is in use: the host with hardware address/],
  ] as const)
    t.match(await mn1.exec([...site.setupCommand, ...options(value)], limit), { code: 2, stderr: message }, value);
  t.equal((await mn1.exec(['test', '-e', '/var/lib/xcatha/journal.json'])).code, 1);
});

test('the second node inherits the additional addresses from the first', async (t) => {
  const mn1 = site.lab.node('mn1');
  await mn1.run([...site.setupCommand, ...options(`${second},eth1,xcatmn-b`)], limit);
  t.same(await held(mn1), [second], 'the first node serves at once');
  await site.setUp('mn2');
  active = await site.waitActive();
  await idle(active);
  t.same([await held(active), await held(site.other(active))], [[second], []]);
  t.equal((await active.run(['hostname'])).trim(), site.lab.vipHostname);
  t.match(await networkRow(active, '10.89.0.0'), `"${second}","${second}"`, 'it is tftp server and name server');
  await serves(t, [second]);
  await resolves(t, 'xcatmn-b', second);
  const attributes = [
    'groups=far',
    'ip=10.89.0.12',
    `mac=${mac}`,
    'netboot=xnba',
    'arch=x86_64',
    `xcatmaster=${second}`,
  ];
  await site.xcat(active, 'mkdef', '-t', 'node', 'cn2', ...attributes);
  await defineImage(site, active);
  await provision(site, active, 'cn2');
  await boots(t);
  for (const node of site.lab.nodes) t.same(await problemsOf(node), [], node.name);
});

test('on a running pair, an address that cannot start is rolled back', async (t) => {
  for (const [index, node] of site.lab.nodes.entries())
    await node.run(['ip', 'address', 'add', `10.90.0.${index + 1}/24`, 'dev', 'eth1']);
  await active.run(['sysctl', 'net.ipv6.conf.eth1.disable_ipv6=1']);
  const failed = await active.exec([...site.setupCommand, ...options(`${third},eth1`, 'fd00:89::100/64,eth1')], limit);
  t.match(failed, { code: 1, stderr: /IPv6 is turned off/ });
  t.same(await held(active), [second]);
  t.notMatch(await active.run(['cibadmin', '--query']), third);
});

test('addresses are added to a running pair, and no resource restarts', async (t) => {
  await site.lab.outside.run(['ip', 'address', 'add', '10.90.0.250/24', 'dev', 'eth1']);
  await site.lab.outside.run(['ip', 'address', 'add', 'fd00:88::250/64', 'dev', 'eth0', 'nodad']);
  const starts = async () => {
    const { members } = JSON.parse((await active.exec(['xcatha-setup', 'status', '--json'])).stdout);
    return (members as { id: string }[]).filter(({ id }) => !/^xcat-vip-(fd|10\.90)/.test(id));
  };
  const before = [await mainPid(active, 'xcatd'), await starts()];
  t.match(await active.run([...site.setupCommand, ...later, '--dry-run'], limit), /mkdef -t network -o 10_90_0_0-/);
  t.same(await held(active), [second], 'a dry run adds nothing');
  await active.run([...site.setupCommand, ...later], limit);
  await idle(active);
  t.same(await held(active), all);
  t.same([await mainPid(active, 'xcatd'), await starts()], before);
  t.match(await networkRow(active, '10.90.0.0'), third);
  await serves(t, all);
  await resolves(t, 'xcatmn-c', third);
  const { members } = JSON.parse(await active.run(['xcatha-setup', 'status', '--json']));
  t.equal(members.find(({ id }) => id === 'xcat-vip-fd00-88--100')?.role, 'Started');
  t.notMatch(await active.run([...site.setupCommand, ...later, '--dry-run'], limit), 'to do');
  for (const node of site.lab.nodes) t.same(await problemsOf(node), [], node.name);
});

test('the additional addresses move with the group', async (t) => {
  const former = active;
  await former.run(['xcatha-failover', '--deactivate'], limit);
  active = await site.waitActive(site.other(former).name);
  await idle(active);
  t.same([await held(active), await held(former)], [all, []]);
  t.notMatch(await former.readFile('/etc/hosts'), 'xcatmn-b');
  await serves(t, all);
  await boots(t);
});

test('without a link in the second network the management node fails over', async (t) => {
  const former = active;
  await former.cutNetwork('second');
  active = await site.waitActive(site.other(former).name, 600_000);
  await idle(active);
  t.same([await held(active), await held(former)], [all, []]);
  t.match(await problemsOf(former), [/^extra-vips: interface eth1 .* has no link/]);
  await former.restoreNetwork('second');
  await active.run(['crm_resource', '--cleanup']);
  await idle(active);
});

test('xcatha-failover starts and stops the additional addresses without Pacemaker', async (t) => {
  for (const node of [site.other(active), active]) await node.run(['systemctl', 'stop', 'pacemaker'], limit);
  t.same(await held(active), []);
  await active.run(['xcatha-failover', '--activate'], limit);
  t.same(await held(active), all);
  await serves(t, all);
  await active.run(['xcatha-failover', '--deactivate'], limit);
  t.same(await held(active), []);
  for (const node of site.lab.nodes) await node.run(['systemctl', 'start', 'pacemaker'], limit);
  active = await site.waitActive();
  await idle(active);
});

test('a removal deletes the additional addresses from the cluster, the host and the tables', async (t) => {
  await active.run(['xcatha-setup', 'remove', '--yes'], limit);
  t.same(await held(active), []);
  const left =
    (await active.run(['cibadmin', '--query', '--scope', 'configuration'])) +
    (await site.xcat(active, 'tabdump', 'networks'));
  for (const ip of all) t.notMatch(left, ip);
  await site.lab.down();
});
