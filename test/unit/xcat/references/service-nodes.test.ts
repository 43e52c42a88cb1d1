import { test } from 'tap';
import { nodeUpdateCommands } from '../../../../lib/changes/readdressing/tables';
import { attributeFixes } from '../../../../lib/xcat/references/corrections';
import { changedTables, type TableRows } from '../../../../lib/xcat/references/rows';
import { networksBypassingServiceNodes, serviceNodeRange } from '../../../../lib/xcat/references/service-nodes';
import { addressing, secondVip, vip } from './samples';

const keyword = '<xcatmaster>';
const services = { dhcpserver: '1', tftpserver: '1' };
const nodelist = [
  { node: 'sn1', groups: 'service,all' },
  { node: 'cn1', groups: 'rack,all' },
];

/** sn1 is in the main network, and serves cn1 in the second. Both networks have this tftpserver. */
function site(tftpserver: string, changes: TableRows = {}): TableRows {
  return {
    site: [{ key: 'master', value: '10.88.0.1' }],
    networks: ['10.88.0.0', '10.89.0.0'].map((net) => ({ netname: net, net, mask: '255.255.255.0', tftpserver })),
    nodelist,
    hosts: [
      { node: 'sn1', ip: '10.88.0.3' },
      { node: 'cn1', ip: '10.89.0.11' },
    ],
    servicenode: [{ node: 'service', ...services }],
    noderes: [{ node: 'rack', servicenode: 'sn1' }],
    ...changes,
  };
}

function tftpServersAfterSetup(tables: TableRows) {
  return changedTables(tables, attributeFixes(tables, addressing)).networks?.map(({ tftpserver }) => tftpserver);
}

test('tftpserver is kept where service nodes serve, unless it names a host of the pair', async (t) => {
  for (const value of [keyword, '', '10.88.0.3', 'sn1'])
    t.strictSame(tftpServersAfterSetup(site(value)), [value, value]);
  t.equal(tftpServersAfterSetup(site('mn1'))?.[0], vip);
  t.strictSame(tftpServersAfterSetup(site(keyword, { hosts: [] })), [keyword, keyword], 'addresses are unknown');
  const idle = { noderes: [], servicenode: [{ node: 'sn1' }] };
  t.equal(tftpServersAfterSetup(site('10.88.0.3', idle))?.[0], '10.88.0.3', 'a service node without nodes');
});

test('tftpserver becomes the virtual address in networks that no service node serves', async (t) => {
  t.strictSame(tftpServersAfterSetup(site(keyword, { noderes: [] })), [keyword, secondVip]);
  const onlyManagementNode = {
    nodelist: [...nodelist, { node: 'mn1', groups: '__mgmtnode' }],
    servicenode: [
      { node: 'mn1', ...services },
      { node: 'service', ...services, disable: '1' },
    ],
    noderes: [{ node: 'rack', servicenode: 'mn1' }],
  };
  t.strictSame(tftpServersAfterSetup(site(keyword, onlyManagementNode)), [vip, secondVip]);
});

test('a virtual address as tftpserver is reported only if it takes nodes away from their service node', async (t) => {
  const reported = (tables: TableRows) => networksBypassingServiceNodes(tables, addressing).map(({ net }) => net);
  for (const servicenode of ['sn1', 'sn0,sn1', '10.88.0.3', '|cn(\\d+)|sn($1)|'])
    t.strictSame(reported(site(secondVip, { noderes: [{ node: 'rack', servicenode }] })), ['10.89.0.0'], servicenode);
  t.strictSame(reported(site(keyword)), []);
  t.strictSame(reported(site(secondVip, { noderes: [{ node: 'rack', servicenode: 'sn1', tftpserver: 'sn1' }] })), []);
  const servicenode = [
    { node: 'service', ...services },
    { node: 'sn1', tftpserver: '0' },
  ];
  t.strictSame(reported(site(secondVip, { servicenode })), []);
});

test('after a new address, the commands reconnect the service nodes before they reach the other nodes', async (t) => {
  const tables = site(keyword);
  const commands = nodeUpdateCommands({
    addressing,
    tables,
    changes: attributeFixes(tables, addressing),
    files: [],
    shared: ['/install'],
  });
  const ofAll = commands.filter((command) => command.startsWith('xdsh all '));
  t.equal(ofAll.length, 3);
  t.strictSame(commands, [
    'updatenode service -P servicenode',
    ...ofAll.map((command) => command.replace('all', 'service')),
    'xdsh service "systemctl restart xcatd"',
    ...ofAll,
  ]);
});

test('the range of service nodes leaves out a host of the pair that is in their group', async (t) => {
  const more = ['mn2', 'sn2'].map((node) => ({ node, groups: 'service' }));
  t.equal(serviceNodeRange(site(keyword, { nodelist: [...nodelist, ...more] }), addressing), 'sn1,sn2');
});
