import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import * as storage from '../../../lib/host/storage/storage';
import { Deadline } from '../../../lib/ocf/deadline';
import { stateDirectory } from '../../../lib/readiness/cache';
import * as client from '../../../lib/xcat/client';
import { readSeveralTables } from '../../../lib/xcat/references/rows';

const lib = '../../../lib';

/** The active node of mn1 and mn2. xCAT computes a node's value with `computed`, and DNS knows the names in `dns`. */
function activeNode(t: Test, tables, { hosts = '', dns = {}, computed = (_node) => '' } = {}) {
  rmSync(stateDirectory, { recursive: true, force: true });
  mkdirSync(stateDirectory, { recursive: true });
  mkdirSync('/etc/corosync', { recursive: true });
  writeFileSync('/etc/corosync/corosync.conf', 'nodelist {\nnode {\nname: mn1\n}\nnode {\nname: mn2.lab\n}\n}\n');
  writeFileSync('/etc/hosts', hosts);
  const asked = { nodes: [], names: [] };
  const { readScope } = t.mockRequire(`${lib}/readiness/comparison/scope`, {
    [`${lib}/host/storage/storage`]: { ...storage, sharedStorage: () => ({ run: async () => ({ stdout: '' }) }) },
    [`${lib}/resources/vip/state`]: { virtualAddressesHere: () => [{ ip: '10.88.0.100', prefix: 24 }] },
    [`${lib}/host/names/resolver`]: {
      async resolveHosts(names) {
        asked.names.push(...names);
        return names.flatMap((name) => dns[name] ?? []);
      },
    },
    [`${lib}/xcat/client`]: {
      ...client,
      async runXcat(_command, [range]) {
        const nodes = range.split(',');
        asked.nodes.push(...nodes);
        return { code: 0, stdout: nodes.map((node) => `${node}: ${computed(node)}\n`).join('') };
      },
    },
  });
  const readTables = (names) =>
    readSeveralTables(names, async (table) => {
      if (tables[table] instanceof Error) throw tables[table];
      return tables[table] ?? [];
    });
  const site = { directory: '/shared', virtual: ['10.88.0.100'], isFromCheck: true };
  return { asked, read: async () => (await readScope(site, readTables, Deadline.in(3_600_000))).managed };
}

test('addresses and names are taken from the tables of nodes, BMCs, chassis, switches and other devices', async (t) => {
  const tables = {
    nodelist: [{ node: 'sn1' }, { node: 'unnamed' }],
    ipmi: [{ node: 'cn1', bmc: '10.148.0.11,CN1-bmc2' }],
    openbmc: [{ node: 'power', bmc: 'fd00:1::5' }],
    mpa: [{ mpa: 'chassis1' }],
    switches: [{ switch: '10.150.0.1' }],
    nodehm: [{ node: 'cn1', termserver: 'unknown' }],
  };
  const hosts = '10.149.0.1 cn1-bmc2\n10.7.0.1 sn1.lab sn1\n';
  const { read, asked } = activeNode(t, tables, { hosts, dns: { chassis1: '10.151.0.1' } });
  t.strictSame(await read(), {
    'ipmi.bmc': ['10.148.0.11', '10.149.0.1'],
    'openbmc.bmc': ['fd00:1::5'],
    'mpa.mpa': ['10.151.0.1'],
    'switches.switch': ['10.150.0.1'],
    'nodelist.node': ['10.7.0.1'],
  });
  t.strictSame(asked, { nodes: [], names: ['chassis1', 'unknown'] });
});

test("the pair's own hosts, the networks of the virtual addresses and disabled rows are left out", async (t) => {
  const tables = {
    nodelist: [{ node: 'mn1', groups: 'all' }],
    ipmi: [
      { node: 'MN2', bmc: '192.168.70.125' },
      { node: 'all', bmc: '|10.148.0.($1)|' },
      { node: 'cn1', bmc: '10.88.0.11' },
      { node: 'cn2', bmc: '10.148.0.12', disable: '1' },
    ],
    nodehm: [{ node: 'cn1', conserver: 'mn1.lab', termserver: 'localhost' }],
  };
  const hosts = '127.0.0.1 localhost\n192.0.2.1 mn1.lab mn1\n';
  t.strictSame(await activeNode(t, tables, { hosts, computed: () => '10.148.0.1' }).read(), {});
});

test('for 10,000 nodes xCAT is queried for a sample of a few hundred, which covers every rack and a small group', async (t) => {
  const numbers = Array.from({ length: 10_000 }, (_, at) => at);
  const inRack = (net, at) => `10.${net}.${Math.floor(at / 40)}.${(at % 40) + 1}`;
  const tables = {
    nodelist: [...numbers.map((at) => ({ node: `cn${at}`, groups: 'all,cn' })), { node: 'io1', groups: 'all, io' }],
    ipmi: [
      { node: 'cn', bmc: '|cn(\\d+)|10.148.($1/40).($1%40+1)|' },
      { node: 'io', bmc: '/\\z/-bmc/' },
    ],
    mp: numbers.map((at) => ({ node: `cn${at}`, mpa: `chassis${at}` })),
  };
  const hosts = `10.9.0.1 io1-bmc\n${numbers.map((at) => `${inRack(1, at)} cn${at}\n`).join('')}`;
  const computed = (node) => (node === 'io1' ? 'io1-bmc' : inRack(148, Number(node.slice(2))));
  const { read, asked } = activeNode(t, tables, { hosts, computed });
  const managed = await read();
  t.equal(new Set(managed['ipmi.bmc'].map((ip) => ip.replace(/\d+$/, ''))).size, 251);
  t.strictSame(managed['nodelist.node'].slice(0, 3), ['10.1.0.1', '10.1.0.40', '10.1.1.1']);
  t.equal(managed['nodelist.node'].length, 500);
  t.ok(asked.nodes.length <= 500 && asked.names.length <= 500, `${asked.nodes.length}, ${asked.names.length}`);
});

test('check sees a change at once, and the last result stays while a table cannot be read', async (t) => {
  const tables = { ipmi: new Error('xcatd is busy') };
  const { read } = activeNode(t, tables);
  t.equal(await read(), undefined);
  for (const bmc of ['10.148.0.11', '10.149.0.11']) {
    tables.ipmi = [{ node: 'cn1', bmc }];
    t.strictSame(await read(), { 'ipmi.bmc': [bmc] });
  }
  tables.ipmi = new Error('xcatd is busy');
  t.strictSame(await read(), { 'ipmi.bmc': ['10.149.0.11'] });
});
