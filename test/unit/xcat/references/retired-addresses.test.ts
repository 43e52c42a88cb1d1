import { test } from 'tap';
import { pairAddressing } from '../../../../lib/xcat/references/addressing';
import { attributeFixes } from '../../../../lib/xcat/references/corrections';
import { replacementsForRetired, retirementChanges } from '../../../../lib/xcat/references/retired-addresses';
import { changedTables, type TableRows } from '../../../../lib/xcat/references/rows';
import { pair, secondVip, vip } from './samples';

const rest = { ...pair, virtual: [pair.virtual[0]] as const, held: pair.held.filter(({ ip }) => ip !== secondVip) };
const site = ['master', 'nameservers'].map((key) => ({ key, value: vip }));
const home = { netname: 'main', net: '10.88.0.0', mask: '255.255.255.0', tftpserver: vip };
const far = { netname: 'b', net: '10.89.0.0', mask: '255.255.255.0' };
const nodelist = [{ node: 'far2', groups: 'all,far' }];

/** The changes for retiring the second address, followed by what a set-up would change afterwards. */
function changed(given: TableRows, after = rest): string[] {
  const tables = { site, networks: [home, far], nodelist, ...given };
  const addressing = pairAddressing(after, ['mn1', 'mn2'], []);
  const changes = retirementChanges(tables, addressing, replacementsForRetired([pair.virtual[1]], after));
  return [...changes, ...attributeFixes(changedTables(tables, changes), addressing)].map(
    ({ object, attribute, wanted }) => `${object} ${attribute}=${wanted}`,
  );
}

test("a retired address is replaced by a virtual address in its network, else the host's own, else the main one", async (t) => {
  const successors = (address, after = rest) => Object.fromEntries(replacementsForRetired([address], after).exchange);
  t.same(successors({ ip: '10.88.0.101' }), { '10.88.0.101': vip });
  t.same(successors({ ip: secondVip, hostname: 'b' }), {
    [secondVip]: '10.89.0.1',
    b: '10.89.0.1',
    'b.xl.test': '10.89.0.1',
  });
  t.same(
    successors({ ip: 'fd00::100', hostname: 'xcatmn' }),
    { 'fd00::100': vip },
    'a name that is still in use stays',
  );
});

test("without a virtual address in its network, a retired address is replaced by xCAT's default, if there is one", async (t) => {
  const networks = [home, { ...far, tftpserver: secondVip, nameservers: `${secondVip},10.9.9.9`, gateway: secondVip }];
  const noderes = [{ node: 'far', xcatmaster: 'XCATMN-B', nfsserver: secondVip, netboot: 'pxe' }];
  t.same(changed({ networks, noderes }).sort(), [
    'b gateway=<xcatmaster>',
    'b nameservers=<xcatmaster>,10.9.9.9',
    'b tftpserver=<xcatmaster>',
    'far nfsserver=10.89.0.1',
    'far xcatmaster=',
  ]);
});

test('a node does not inherit an xcatmaster that it may not reach', async (t) => {
  const noderes = [
    { node: 'all', xcatmaster: vip },
    { node: 'far2', xcatmaster: secondVip },
  ];
  t.same(changed({ noderes }), ['far2 xcatmaster=10.89.0.1']);
});

test('another virtual address in the same network replaces the retired one', async (t) => {
  const networks = [home, { ...far, tftpserver: secondVip, nameservers: secondVip }];
  const after = { ...rest, virtual: [...rest.virtual, { ip: '10.89.0.101' }] as const };
  t.same(changed({ networks, noderes: [{ node: 'far', xcatmaster: secondVip }] }, after), [
    'b tftpserver=10.89.0.101',
    'b nameservers=10.89.0.101',
    'far xcatmaster=10.89.0.101',
  ]);
});

test('interfaces that were listed for the address stay listed for the active node', async (t) => {
  const interfaces = { key: 'dnsinterfaces', value: `sn1,xcatmn-b|eth0,eth1;${secondVip}0|eth2` };
  t.same(changed({ site: [...site, interfaces] }), [` dnsinterfaces=sn1,${vip}|eth0,eth1;${secondVip}0|eth2`]);
});
