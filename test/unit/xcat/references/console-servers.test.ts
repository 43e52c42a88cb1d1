import { test } from 'tap';
import { readAddressing } from '../../../../lib/inspection/facts/host-addresses';
import { Deadline } from '../../../../lib/ocf/deadline';
import { singleHostAddressing } from '../../../../lib/xcat/references/addressing';
import { attributeFixes } from '../../../../lib/xcat/references/corrections';
import { changedTables } from '../../../../lib/xcat/references/rows';
import { machine } from '../../agents/machine';
import { addressing, pair, secondVip, vip } from './samples';

/** The new values of nodehm.conserver by row, for nodes with their groups. A second pass must change nothing. */
function corrected(servers: Record<string, string>, groups: Record<string, string> = {}, by = addressing) {
  const tables = {
    nodehm: Object.entries(servers).map(([node, conserver]) => ({ node, conserver })),
    nodelist: Object.entries(groups).map(([node, list]) => ({ node, groups: list })),
  };
  const found = attributeFixes(tables, by);
  return [...found, ...attributeFixes(changedTables(tables, found), by)]
    .filter(({ table }) => table === 'nodehm')
    .map(({ object, wanted }) => `${object}=${wanted}`)
    .sort();
}

test('every address and name of the management node for which rcons would use ssh is cleared', async (t) => {
  const ofHosts = ['mn1', 'MN2', 'mn1.xl.test', '10.88.0.1', 'mn1-b', 'mn1-ib', '10.90.0.1', 'mn1,mn2'];
  for (const server of [...ofHosts, vip, secondVip, 'xcatmn-b', 'xcatmn.xl.test', 'XCATMN'])
    t.strictSame(corrected({ cn1: server }), ['cn1='], server);
});

test("the active node's host name, other servers and expressions stay", async (t) => {
  for (const server of ['xcatmn', 'sn1', '10.88.0.11', 'mn1-bmc', '|\\D+(\\d+)|sn($1)|'])
    t.strictSame(corrected({ cn1: server }), [], server);
});

test('a corrected row still overrides the console server of its group', async (t) => {
  const servers = { cn1: 'mn1', cn2: 'mn1', cn3: vip, own: 'mn1', rack: 'sn1', named: 'xcatmn' };
  t.strictSame(corrected(servers, { cn1: 'all,own,rack', cn2: 'own', cn3: 'named,rack', cn4: 'rack,own' }), [
    'cn1=/.*//',
    'cn2=',
    'cn3=',
    'own=',
  ]);
  t.strictSame(corrected({ own: 'mn1', rack: 'sn1' }, { cn1: 'own,rack' }), ['own=/.*//'], 'also that of a group');
});

test('a removal clears the virtual name, which no host has any more', async (t) => {
  t.strictSame(corrected({ cn1: 'xcatmn', cn2: vip, cn3: 'sn1' }, {}, singleHostAddressing(pair)), ['cn1=', 'cn2=']);
});

for (const [cause, files, expected] of [
  ['takes the virtual name', {}, []],
  ['keeps its name for DRBD', { '/proc/drbd': '' }, ['cn1=']],
  ['keeps its name for LVM', { '/etc/lvm/lvm.conf': 'system_id_source = "uname"\n' }, ['cn1=']],
] as const) {
  test(`the virtual name is ${expected.length > 0 ? 'cleared' : 'kept'} if the host ${cause}`, async (t) => {
    machine(t, { files: { '/etc/hosts': '', ...files } });
    const virtual = [{ ip: '10.0.0.100', hostname: 'xcatmn' }] as const;
    const hosts = { virtual, nodes: ['mn1', 'mn2'], records: [], clusterAddresses: [] };
    t.strictSame(corrected({ cn1: 'xcatmn' }, {}, await readAddressing(hosts, {}, Deadline.in(60_000))), expected);
  });
}
