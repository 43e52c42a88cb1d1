import { test } from 'tap';
import { parseHostsLine } from '../../../../lib/host/names/hosts-file';
import type { HostIdentity } from '../../../../lib/resources/saved-state/host-identity';
import { mergeByAdding } from '../../../../lib/resources/saved-state/hosts-merge';
import { linesToSave } from '../../../../lib/resources/saved-state/saved-hosts';

const linesToAdd = (text: string, saved: readonly string[], own: HostIdentity) =>
  mergeByAdding(text, saved, own).restored;

const own: HostIdentity = {
  addresses: ['127.0.0.1', '10.0.0.1', '10.0.0.100'],
  names: ['mn1', 'mn1.cluster', 'xcatmn', 'xcatmn.cluster'],
};
/** The other node's own names. */
const others: HostIdentity = {
  addresses: ['127.0.0.1', '10.0.0.2', '10.0.0.100'],
  names: ['mn2', 'mn2.cluster', 'xcatmn', 'xcatmn.cluster'],
};

const hosts = `# BEGIN xcatha xcat-vip: kept by the cluster
10.0.0.100 xcatmn
# END xcatha xcat-vip
127.0.0.1\tlocalhost
127.0.1.1 mn1
::1 ip6-localhost
ff02::1 ip6-allnodes
10.0.0.1 mn1.cluster mn1
10.0.0.2 mn2
10.5.0.1 mn1-ib
10.0.0.77 storage1 storage1.cluster # rack 3
10.0.0.11 cn1 cn1.cluster 
10.0.0.12 cn2
`;

test("hosts entries are saved, except for the host's own and the standard loopback and multicast ones", async (t) => {
  t.strictSame(linesToSave(hosts, own), [
    '10.0.0.2 mn2',
    '10.5.0.1 mn1-ib',
    '10.0.0.77 storage1 storage1.cluster # rack 3',
    '10.0.0.11 cn1 cn1.cluster ',
    '10.0.0.12 cn2',
  ]);
});

test('a name that is invalid in DNS is saved and restored, because the resolver accepts it', async (t) => {
  const odd = ['10.0.0.80 my_printer', '10.0.0.81 drucker-b\u00fcro', '10.0.0.82 -x', '10.0.0.83 good'];
  t.strictSame(linesToSave(odd.join('\n'), own), odd);
  t.strictSame(linesToAdd('', odd, own), odd);
});

const saved = [
  '10.0.0.2 mn2',
  '10.0.0.77 storage1 storage1.cluster # rack 3',
  '10.0.0.12 cn2',
  '10.0.0.78 nas printer',
];
const here = '127.0.0.1 localhost\n10.0.0.2 mn2\n10.0.0.9 printer\n';

test('missing names are added, and existing names keep their addresses', async (t) => {
  t.strictSame(linesToAdd(here, saved, others), [
    '10.0.0.77 storage1 storage1.cluster # rack 3',
    '10.0.0.12 cn2',
    '10.0.0.78 nas',
  ]);
});

test("saved entries for a host's own names are never added, even if its file lacks them", async (t) => {
  t.strictSame(linesToAdd('', ['10.0.0.2 mn2', '10.9.9.9 xcatmn'], others), []);
});

test('adding the saved entries is idempotent', async (t) => {
  const brought = linesToAdd(here, saved, others);
  t.strictSame(linesToAdd(`${brought.join('\n')}\n${here}`, saved, others), []);
});

test('an incomplete entry or a comment is not parsed as an entry', async (t) => {
  t.strictSame(['10.0.0.1', '# 10.0.0.1 a', '', '  '].map(parseHostsLine), [
    undefined,
    undefined,
    undefined,
    undefined,
  ]);
  t.strictSame(parseHostsLine(' fe80::1%eth0\ta b #c'), { address: 'fe80::1%eth0', names: ['a', 'b'] });
});

test('letter case does not count in names, and line ends are not saved', async (t) => {
  t.strictSame(linesToSave('10.5.0.1 MN1\r\n10.0.0.77 Storage1\r\n', own), ['10.0.0.77 Storage1']);
  t.strictSame(linesToAdd('10.0.0.78 STORAGE1\n', ['10.0.0.77 Storage1'], own), []);
});
