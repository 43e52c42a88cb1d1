import { test } from 'tap';
import { renameHost } from '../../../../../lib/host/names/hosts-file';
import { mainAddressReplacements, replacementsForNodes } from '../../../../../lib/xcat/references/addressing';
import { interfaceHostFixes } from '../../../../../lib/xcat/references/rows';

const from = { ip: '10.0.0.10', hostname: 'xcatmn' };
const to = { ip: '10.0.0.20', hostname: 'head' };

test('the former address and name are each replaced only if they change', async (t) => {
  t.same([...mainAddressReplacements(from, { ...from, ip: to.ip }, 'site').keys()], ['10.0.0.10']);
  t.same([...mainAddressReplacements(from, { ...to, ip: from.ip }, 'site').keys()], ['xcatmn', 'xcatmn.site']);
});

test('nodes are sent to the new address only if they are in its network', async (t) => {
  const kept = { ...from, kept: { nic: 'eth0', prefix: 24, nameOfNew: 'next' } };
  const told = (ip: string) => Object.fromEntries(replacementsForNodes(kept, { ...from, ip }, undefined));
  t.strictSame(told('10.0.0.20'), { '10.0.0.10': '10.0.0.20', next: '10.0.0.20' });
  t.strictSame(told('10.7.0.20'), { xcatmn: '10.0.0.10', next: '10.7.0.20' });
});

test('the line in /etc/hosts keeps its aliases, spacing and comment, and other lines stay', async (t) => {
  const others = '10.0.0.100 xcatmn-bmc\n# 10.0.0.10 xcatmn\n';
  t.equal(
    renameHost(`10.0.0.10\tXcatmn.site xcatmn repo # was xcatmn\r\n${others}`, from, to),
    `10.0.0.20\thead.site head repo # was xcatmn\r\n${others}`,
  );
});

test('interface entries for the former address or name get the new address', async (t) => {
  const site = [{ key: 'dhcpinterfaces', value: 'sn1,10.0.0.10|br0;10.0.0.100|xcatmn;xcatmn|ib0' }];
  const changes = interfaceHostFixes({ site }, mainAddressReplacements(from, to, undefined));
  t.same(
    changes.map(({ wanted }) => wanted),
    ['sn1,10.0.0.20|br0;10.0.0.100|xcatmn;10.0.0.20|ib0'],
  );
});
