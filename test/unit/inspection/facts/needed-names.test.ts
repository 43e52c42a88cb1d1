import { type Test, test } from 'tap';
import { ownResolver } from '../../../../lib/inspection/facts/name-sources';
import { neededNames } from '../../../../lib/inspection/facts/needed-names';
import { Deadline } from '../../../../lib/ocf/deadline';
import { hostsRecord } from '../../../../lib/resources/saved-state/hosts-entries';
import { machine } from '../../agents/machine';
import { clusterOf } from '../../commands/check/samples';

function primitive(id: string, kind: string, parameters: Record<string, string>): string {
  const pairs = Object.entries(parameters).map(
    ([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`,
  );
  return `<primitive id="${id}" ${kind}><instance_attributes id="${id}-i">${pairs.join('')}</instance_attributes></primitive>`;
}

const device = (id: string, parameters) => primitive(id, 'class="stonith" type="fence_any"', parameters);

/** The names that mn2 needs. */
async function needed(t: Test, resources: readonly string[], corosync = '', request?: object): Promise<string[]> {
  const order = '<rsc_order id="o" first="storage" then="g-xcat"/>';
  const cluster = await clusterOf({
    cib: (text) => text.replace('</resources>', `${resources.join('')}$&`).replace('</constraints>', `${order}$&`),
  });
  machine(t, {});
  return neededNames(cluster, corosync, '/srv/xcat', request).map(({ name, place }) => `${name} ${place}`);
}

test('the names of the devices that fence another host are needed, and addresses are not', async (t) => {
  const devices = [
    device('a', { ip: 'mn1-bmc', pcmk_host_list: 'mn1' }),
    device('b', { ipaddr: 'pdu.example.test', plug: 'outlet' }),
    device('c', { port_as_ip: '1', pcmk_host_map: 'mn1:bmc1;mn2:10.0.1.2' }),
    device('d', { auth_url: 'https://cloud:5000/v3' }),
    device('own', { ip: 'mn2-bmc', pcmk_host_list: 'mn2' }),
    device('v6', { ip: 'fd00::1' }),
  ];
  t.strictSame(await needed(t, devices), ['mn1-bmc a', 'pdu.example.test b', 'bmc1 c', 'cloud d']);
});

test('the names of the rings, the quorum device and the storage are needed', async (t) => {
  const corosync =
    'nodelist {\nnode {\nring0_addr: 10.0.0.1\nring1_addr: mn1-b\n}\n}\nquorum {\ndevice {\nnet {\nhost: qnetd\n}\n}\n}';
  const storage = [
    primitive('lun', 'class="ocf" provider="heartbeat" type="iscsi"', { portal: 'san:3260' }),
    primitive('fs', 'class="ocf" provider="heartbeat" type="Filesystem"', { device: 'filer:/xcat' }),
  ];
  t.match(await needed(t, [`<group id="storage">${storage.join('')}</group>`], corosync), [
    /^mn1-b .*corosync.conf$/,
    /^qnetd .*corosync.conf$/,
    'san lun',
    'filer fs',
  ]);
});

test('the server of a directory that each host mounts is needed', async (t) => {
  const cluster = await clusterOf();
  machine(t, {});
  t.match(neededNames(cluster, '', '/shared/xcat'), [{ name: 'nas', place: 'the mount of /shared' }]);
});

test('a device of --fence replaces the registered one', async (t) => {
  const request = { fences: ['all=fence_apc:ip=10.0.1.9', 'mn2=fence_ipmilan:ip=mn2-bmc'] };
  t.strictSame(await needed(t, [device('fence-all', { ip: 'pdu' })], '', request), ['mn2-bmc --fence']);
});

const [vip, peer, site] = ['10.0.0.100', '10.0.0.1', '10.0.9.53'];

/** How a name server knows bmc.xl.test: from a zone of its own, or from the server with this name in the SOA record. */
type Knowledge = 'own' | 'xcatmn' | 'site-primary' | 'silent';

interface Network {
  readonly servers?: readonly string[];
  readonly knows?: Record<string, Knowledge>;
  readonly files?: Record<string, string>;
  readonly isInLdap?: boolean;
  readonly isForOtherHosts?: boolean;
}

/** `lasts` if the name bmc is resolved without the management node, else the address that this gives. */
async function fate(t: Test, { servers = [], knows = {}, files, isInLdap, isForOtherHosts }: Network) {
  const answer = (server: string, name: string) => (knows[server] && name === 'bmc.xl.test' ? ['10.0.1.1'] : []);
  const { dependentNames } = t.mockRequire('../../../../lib/inspection/facts/name-sources', {
    '../../../../lib/host/network/service-requests': {
      askNameServer: async (server, name) => (knows[server] === 'silent' ? 'silent' : answer(server, name)),
      askZonePrimary: async (_zone, server) => ({ primary: server === vip ? 'xcatmn' : knows[server] }),
    },
    '../../../../lib/host/network/datagrams': { isAuthoritative: async ({ address }) => knows[address] === 'own' },
  });
  machine(t, { files, programs: { getent: () => ({ code: isInLdap ? 0 : 2 }) } });
  const resolver = { servers, ownNamed: [], domains: ['xl.test'] };
  const [found] = await dependentNames([{ name: 'bmc', isForOtherHosts }], resolver, [vip, peer], Deadline.in(10_000));
  return found ? found.address : 'lasts';
}

const generated = '10.0.1.1 bmc bmc.xl.test \n';
const fates: [string, Network, string | undefined][] = [
  ["only xCAT's DNS has it", { servers: [vip, site], knows: { [vip]: 'own' } }, '10.0.1.1'],
  ["the name server is the other host's own address", { servers: [peer], knows: { [peer]: 'own' } }, '10.0.1.1'],
  [
    "the site's DNS has it, but is asked only through xCAT's",
    { servers: [vip], knows: { [vip]: 'site-primary' } },
    '10.0.1.1',
  ],
  ["the site's DNS forwards it to xCAT's", { servers: [site], knows: { [vip]: 'own', [site]: 'xcatmn' } }, '10.0.1.1'],
  ['a secondary has it', { servers: [vip, site], knows: { [vip]: 'own', [site]: 'own' } }, 'lasts'],
  [
    "xCAT's DNS forwards it to the site's",
    { servers: [vip, site], knows: { [vip]: 'site-primary', [site]: 'site-primary' } },
    'lasts',
  ],
  [
    'the site has a zone of the same name',
    { servers: [site], knows: { [vip]: 'own', [site]: 'site-primary' } },
    'lasts',
  ],
  ['a line of the host has it', { knows: { [vip]: 'own' }, files: { '/etc/hosts': generated } }, 'lasts'],
  [
    'makehosts has written its line while the host was active',
    { files: { '/etc/hosts': generated, [hostsRecord]: '{"lines":[],"nodes":[]}' } },
    '10.0.1.1',
  ],
  [
    'the other host needs it, and makehosts has written it here',
    { files: { '/etc/hosts': generated }, isForOtherHosts: true },
    '10.0.1.1',
  ],
  ['only the other host needs it, and this one does not know it', { isForOtherHosts: true }, 'lasts'],
  ['another source of the C library has it', { isInLdap: true }, 'lasts'],
  ['nothing has it', { servers: [site] }, undefined],
];

for (const [title, network, expected] of fates)
  test(`a name ${expected === 'lasts' ? 'is no finding' : 'is reported'} if ${title}`, async (t) => {
    t.equal(await fate(t, network), expected);
  });

test("a name is unknown while the site's name server is silent", async (t) => {
  await t.rejects(
    fate(t, { servers: [site], knows: { [site]: 'silent', [vip]: 'own' } }),
    /10\.0\.9\.53 gives no answer/,
  );
});

async function resolverOf(t: Test, resolvConf: string, listener = '', isNamedIndependent = false) {
  const socket = listener ? `udp UNCONN 0 0 127.0.0.1:53 0.0.0.0:* users:(("${listener}",pid=77,fd=4))` : '';
  const ss = () => `Netid State Recv-Q Send-Q Local Address:Port Peer Address:Port Process\n${socket}`;
  const files = {
    '/etc/resolv.conf': resolvConf,
    '/run/systemd/resolve/resolv.conf': `nameserver ${peer}\n`,
    '/proc/77/comm': `${listener}\n`,
  };
  machine(t, { files, programs: { ss } });
  return ownResolver(
    [{ nic: 'eth0', ip: peer, prefix: 24, label: undefined }],
    isNamedIndependent,
    Deadline.in(10_000),
  );
}

test("the servers behind systemd-resolved's stub are the host's", async (t) => {
  const expected = { servers: [peer], ownNamed: [peer], domains: ['a.test', 'b.test'] };
  t.strictSame(await resolverOf(t, 'nameserver 127.0.0.53\nsearch a.test b.test\n'), expected);
});

for (const [listener, isIndependent, ownNamed] of [
  ['', true, ['127.0.0.1']],
  ['named', false, ['127.0.0.1']],
  ['named', true, []],
  ['dnsmasq', false, []],
] as const)
  test(`a local name server ${ownNamed.length > 0 ? 'goes with' : 'outlasts'} the management node: ${listener || 'none'}`, async (t) => {
    t.strictSame((await resolverOf(t, 'nameserver 127.0.0.1\n', listener, isIndependent)).ownNamed, ownNamed);
  });
