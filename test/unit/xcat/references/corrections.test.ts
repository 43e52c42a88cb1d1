import { test } from 'tap';
import { pairAddressing, singleHostAddressing } from '../../../../lib/xcat/references/addressing';
import { changeLines } from '../../../../lib/xcat/references/change';
import { attributeFixes, manualFixLines } from '../../../../lib/xcat/references/corrections';
import { changedTables, type TableRows } from '../../../../lib/xcat/references/rows';
import { addressing, pair, secondVip, vip } from './samples';

const site = ['master', 'nameservers'].map((key) => ({ key, value: vip }));
const networks = [
  { netname: 'main', net: '10.88.0.0', mask: '255.255.255.0', tftpserver: vip },
  { netname: 'b', net: '10.89.0.0', mask: '255.255.255.0', tftpserver: secondVip, nameservers: secondVip },
];
const all = { node: 'all', xcatmaster: vip };

/** The corrections for an otherwise correct site. After they are applied, no further ones may be needed. */
function corrected(changes: TableRows, by = addressing): string[] {
  const tables = { site, networks, noderes: [all], ...changes };
  const found = attributeFixes(tables, by);
  const again = attributeFixes(changedTables(tables, found), by);
  return [...found, ...again].map(
    ({ table, object, attribute, wanted }) => `${table} ${object} ${attribute}=${wanted}`,
  );
}

/** Nodes by "NAME GROUPS [ADDRESS]". */
function nodes(...lines: string[]): TableRows {
  const rows = lines.map((line) => line.split(' '));
  return {
    nodelist: rows.map(([node = '', groups = '']) => ({ node, groups })),
    hosts: rows.flatMap(([node = '', , ip]) => (ip ? { node, ip } : [])),
  };
}

test('a host is found in every kind of column, of nodes and of groups', async (t) => {
  t.same(
    corrected({
      site: [...site, { key: 'installloc', value: 'mn1:/install' }],
      networks: [{ ...networks[1], gateway: '10.89.0.1', nameservers: 'mn1-b,10.89.0.9' }],
      noderes: [all, { node: 'rack', xcatmaster: '10.89.0.2', nfsserver: 'mn1.xl.test', monserver: 'mn1,10.88.0.1' }],
      nodehm: [{ node: 'cn1', conserver: 'mn1' }],
      bootparams: [{ node: 'cn1', addkcmdline: 'quiet syslog.server=10.88.0.1' }],
      chain: [{ node: 'compute', chain: 'runcmd=bmcsetup,runimage=http://mn1/install/fw.tgz,standby' }],
      linuximage: [{ imagename: 'img', dump: 'nfs://10.88.0.1/install/dump', pkgdir: '/install/mn1' }],
      litetree: [{ priority: '1', directory: 'mn1:/install/$node' }],
      statelite: [{ node: 'compute', statemnt: '10.88.0.1:/install/state' }],
    }),
    [
      `site  installloc=${vip}:/install`,
      `networks b gateway=${secondVip}`,
      `networks b nameservers=${secondVip},10.89.0.9`,
      `noderes rack xcatmaster=${secondVip}`,
      `noderes rack nfsserver=${vip}`,
      `noderes rack monserver=${vip},${vip}`,
      'nodehm cn1 conserver=',
      `bootparams cn1 addkcmdline=quiet syslog.server=${vip}`,
      `chain compute chain=runcmd=bmcsetup,runimage=http://${vip}/install/fw.tgz,standby`,
      `linuximage img dump=nfs://${vip}/install/dump`,
      `litetree 1 directory=${vip}:/install/$node`,
      `statelite compute statemnt=${vip}:/install/state`,
    ],
  );
});

test("other servers, regular expressions, disabled rows and a host's own attributes are not changed", async (t) => {
  t.same(
    corrected({
      ...nodes('mn2 all 10.88.0.2'),
      noderes: [all, { node: 'rack', servicenode: 'sn1', xcatmaster: '10.88.0.11', nfsserver: '|\\D+(\\d+)|mn1|' }],
      nodehm: [
        { node: 'cn1', termserver: 'mn1' },
        { node: 'cn2', conserver: 'mn1', disable: '1' },
      ],
      statelite: [{ node: 'compute', statemnt: '|(.*)|10.88.0.1:/state/($1)|' }],
      nics: [{ node: 'mn2', nicips: 'eth1!10.89.0.2', nicextraparams: 'eth1!IPADDR2=10.89.0.2' }],
      vm: [{ node: 'vm1', host: 'mn1' }],
    }),
    [],
  );
});

test('a node outside the group all gets an xcatmaster, by its group where that suits all members', async (t) => {
  const noderes = [all, { node: 'pxe', netboot: 'pxe' }];
  t.same(corrected({ ...nodes('cn1 all,pxe 10.88.0.11', 'switch1 switch 10.88.0.50'), noderes }), []);
  t.same(corrected({ ...nodes('cn1 rack1,pxe 10.88.0.11', 'cn2 pxe 10.88.0.12'), noderes }), [
    `noderes pxe xcatmaster=${vip}`,
  ]);
  t.same(corrected({ ...nodes('cn1 pxe 10.88.0.11', 'far1 pxe,b 10.89.0.11', 'far2 pxe,b'), noderes }), [
    `noderes cn1 xcatmaster=${vip}`,
    `noderes b xcatmaster=${secondVip}`,
  ]);
});

test('nodes of service nodes keep an empty xcatmaster, and inherit none', async (t) => {
  const noderes = [
    { node: 'all', netboot: 'pxe' },
    { node: 'pool', servicenode: 'sn1,sn2' },
    { node: 'cn2', servicenode: 'mn1' },
  ];
  t.same(
    corrected({ ...nodes('sn1 all,service 10.88.0.5', 'cn1 all,pool 10.88.0.11', 'cn2 all 10.88.0.12'), noderes }),
    [`noderes cn2 servicenode=${vip}`, `noderes service xcatmaster=${vip}`, `noderes cn2 xcatmaster=${vip}`],
  );
});

test('the group all gets no xcatmaster when only /etc/hosts knows a node in another network', async (t) => {
  const tables = { ...nodes('cn1 all 10.88.0.11', 'far2 all'), noderes: [{ node: 'all', netboot: 'xnba' }] };
  t.same(corrected(tables), [`noderes cn1 xcatmaster=${vip}`, `noderes far2 xcatmaster=${secondVip}`]);
});

test("for grub2 nodes, tftpserver=<xcatmaster> becomes the virtual address, since it would mean the host's own", async (t) => {
  const noderes = [
    { ...all, tftpserver: '<xcatmaster>', netboot: 'xnba' },
    { node: 'cn2', netboot: 'grub2-http' },
  ];
  t.same(corrected({ ...nodes('cn1 all 10.88.0.11', 'cn2 all 10.88.0.12'), noderes }), [
    `noderes cn2 tftpserver=${vip}`,
  ]);
});

test('in a network without a virtual address nothing is changed, and it is reported', async (t) => {
  const noderes = [all, { node: 'ib1', netboot: 'pxe' }, { node: 'ib2', netboot: 'pxe', xcatmaster: 'mn1-ib' }];
  const tables = { ...nodes('ib1 ib 10.90.0.11', 'ib2 ib 10.90.0.12', 'bmc1 ib 10.90.0.13'), noderes };
  t.same(corrected(tables), []);
  t.same(manualFixLines({ site, networks, ...tables }, addressing), [
    "ib1 boots from a host's own address",
    'noderes ib2: xcatmaster is mn1-ib',
  ]);
});

test('all nodes that cannot be corrected are listed as a node range', async (t) => {
  const numbers = Array.from({ length: 130 }, (_item, index) => index + 1);
  const noderes = [all, { node: 'ib', netboot: 'pxe' }];
  const iscsi = numbers.map((number) => ({ node: `ib${number}`, server: 'mn1-ib' }));
  const tables = { ...nodes(...numbers.map((number) => `ib${number} ib 10.90.0.${number + 10}`)), noderes, iscsi };
  t.same(manualFixLines({ site, networks, ...tables }, addressing), [
    "ib[1-130] boot from a host's own address",
    'iscsi ib[1-130]: server is mn1-ib',
  ]);
});

test('a removal reverses the corrections, and adds no xcatmaster', async (t) => {
  const tables = {
    ...nodes('cn1 other 10.88.0.11'),
    noderes: [{ node: 'cn1', netboot: 'pxe', nfsserver: secondVip }],
    nodehm: [{ node: 'cn1', conserver: 'xcatmn' }],
  };
  t.same(corrected(tables, singleHostAddressing(pair)), [
    'site  master=10.88.0.1',
    'site  nameservers=10.88.0.1',
    'networks main tftpserver=10.88.0.1',
    'networks b tftpserver=10.89.0.1',
    'networks b nameservers=10.89.0.1',
    'noderes cn1 nfsserver=10.89.0.1',
    'nodehm cn1 conserver=',
  ]);
});

test('the plan for 10,000 nodes is short, and shows no password', async (t) => {
  const nodehm = Array.from({ length: 10_000 }, (_item, index) => ({ node: `n${index}`, conserver: 'mn1' }));
  const linuximage = [{ imagename: 'img', pkgdir: 'http://user:Secret@mn1/os' }];
  const lines = changeLines(attributeFixes({ site, networks, noderes: [all], nodehm, linuximage }, addressing));
  t.same(lines.slice(4), [
    'chtab node=n4 nodehm.conserver= (old value: mn1)',
    'and nodehm.conserver in 9995 more rows: n[5-9999]',
    `chtab imagename=img linuximage.pkgdir=http://user:***@${vip}/os (old value: http://user:***@mn1/os)`,
  ]);
});

test('a further address is entered in the tables for its network, and a removal deletes it', async (t) => {
  const six = 'fd00::100';
  const withSix = { ...pair, virtual: [...pair.virtual, { ip: six }] } as const;
  const by = pairAddressing(withSix, ['mn1', 'mn2'], []);
  const b = { netname: 'b', net: '10.89.0.0', mask: '/24' };
  const v6 = { netname: 'v6', net: 'fd00::/64', mask: '/64' };
  const twoServers = [
    { key: 'master', value: vip },
    { key: 'nameservers', value: `${vip},10.1.1.1` },
  ];
  t.same(corrected({ site: twoServers, networks: [{ ...b, tftpserver: '<xcatmaster>' }, v6] }, by), [
    `networks b tftpserver=${secondVip}`,
    `networks b nameservers=${secondVip},10.1.1.1`,
    `networks v6 tftpserver=${six}`,
  ]);
  t.same(
    corrected({ networks: [{ ...b, tftpserver: '10.89.0.9', nameservers: '10.89.0.9' }] }, by),
    [],
    'another host',
  );
  t.ok(
    corrected({ networks: [{ ...v6, tftpserver: six }] }, singleHostAddressing(withSix)).includes(
      'networks v6 tftpserver=<xcatmaster>',
    ),
  );
});

test('hosts are also replaced in less common site attributes and in vmmaster.storage', async (t) => {
  const values = {
    sharedtftp: 'mn1',
    ddnsserver: '10.88.0.1',
    tftpflags: '-l --address 10.88.0.1:69 -s /tftpboot',
    ubuntu_apt_mirror: 'http://mn2/install/mirror',
  };
  const rows = Object.entries(values).map(([key, value]) => ({ key, value }));
  t.same(corrected({ site: [...site, ...rows], vmmaster: [{ name: 'gold', storage: 'nfs://mn1/install/vms' }] }), [
    `site  ddnsserver=${vip}`,
    `site  sharedtftp=${vip}`,
    `site  tftpflags=-l --address ${vip}:69 -s /tftpboot`,
    `site  ubuntu_apt_mirror=http://${vip}/install/mirror`,
    `vmmaster gold storage=nfs://${vip}/install/vms`,
  ]);
});

test('a disabled row is not changed, and no node is made to depend on one', async (t) => {
  const tables = {
    ...nodes('cn1 all 10.88.0.11'),
    site: [...site, { key: 'ntpservers', value: 'mn1', disable: '1' }],
    networks: [...networks, { netname: 'old', net: '10.70.0.0', mask: '/24', dhcpserver: 'mn1', disable: '1' }],
    noderes: [
      { node: 'all', disable: '1' },
      { node: 'cn1', netboot: 'pxe' },
    ],
  };
  t.same(corrected(tables), [`noderes cn1 xcatmaster=${vip}`]);
});

test("a network that repeats the site's name server follows it, so that makedns still serves it", async (t) => {
  const server = '10.1.1.1';
  const changed = [site[0], { key: 'nameservers', value: server }];
  const repeating = networks.map((network) => ({ ...network, nameservers: server }));
  t.strictSame(corrected({ site: changed, networks: repeating }), [
    `site  nameservers=${vip},${server}`,
    'networks main nameservers=',
    `networks b nameservers=${secondVip},${server}`,
  ]);
  t.strictSame(corrected({ networks: repeating }), [], 'a server that only the network names stays');
});
