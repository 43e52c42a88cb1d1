import { test } from 'tap';
import { pairAddressing, singleHostAddressing } from '../../../../lib/xcat/references/addressing';
import { replaceServersInList, replaceServersInText } from '../../../../lib/xcat/references/replace-servers';
import { addressing, pair, secondVip, vip } from './samples';

const { exchange } = addressing;

test('each address and name of a host is replaced by the virtual address of its network', async (t) => {
  const replacedBy = (address: string) => [...exchange].flatMap(([word, by]) => (by === address ? word : [])).sort();
  t.same(replacedBy(vip), ['10.88.0.1', '10.88.0.2', 'mn1', 'mn1.site.test', 'mn1.xl.test', 'mn2', 'mn2.xl.test']);
  t.same(replacedBy(secondVip), ['10.89.0.1', '10.89.0.2', 'mn1-b', 'mn1-b.xl.test']);
  t.same(addressing.stranded, ['10.90.0.1', 'mn1-ib', 'mn1-ib.xl.test']);
});

test("a host's former address and name are kept if they have become the virtual ones", async (t) => {
  const virtual = [{ ip: '10.88.0.1', hostname: 'mn1' }] as const;
  const held = ['10.88.0.1', '10.88.0.3'].map((ip) => ({ ip, prefix: 24 }));
  const { exchange: found } = pairAddressing({ ...pair, virtual, held }, ['mn1a', 'mn1'], ['10.88.0.1']);
  t.same([...found.keys()], ['10.88.0.3', 'mn1a', 'mn1a.xl.test']);
});

test("after a removal the host's own addresses replace the virtual ones", async (t) => {
  const reverse = singleHostAddressing(pair)?.exchange ?? new Map();
  t.equal(replaceServersInList(`${vip},xcatmn-b.xl.test,mn2`, reverse), '10.88.0.1,10.89.0.1,mn2');
  t.equal(replaceServersInText('XCAT=XCATMN:3001', reverse), 'XCAT=10.88.0.1:3001');
  t.equal(singleHostAddressing({ ...pair, held: [{ ip: vip, prefix: 24 }] }), undefined);
});

test('in a list only whole items are replaced', async (t) => {
  t.equal(replaceServersInList('10.88.0.11, MN1,mn2,mn10', exchange), `10.88.0.11,${vip},mn10`);
  t.equal(replaceServersInList('sn1, 10.88.0.11', exchange), 'sn1, 10.88.0.11');
});

test("a host's address or name is replaced in text that uses it as a server", async (t) => {
  for (const [text, servers] of [
    ['imgurl=http://%:80//install/x XCAT=%:3001', ['10.88.0.1', 'mn1', 'MN1.xl.test', 'mn2']],
    ['root=nfs:%:/install/root STATEMNT=%:/state', ['10.88.0.1', 'mn1']],
    ["MASTER='%'\nNTPSERVERS=ntp1,%\nexport MASTER_IP=%", ['10.88.0.1', 'mn1']],
    ['nfs --server=% --dir=/x\n<server>%</server>\nd-i mirror/http/hostname string %', ['10.88.0.1', 'mn1']],
    ['*.* @%\nnameserver %\nnext-server %;\nftp://user:x@%/', ['10.88.0.1', 'mn1']],
    ['set root=tftp,%\nip=10.88.0.11:%:%:255.255.255.0\nping %.', ['10.88.0.1']],
  ] as const) {
    for (const server of servers)
      t.equal(
        replaceServersInText(text.replaceAll('%', server), exchange),
        text.replaceAll('%', vip),
        `${server} in ${text}`,
      );
  }
});

test('other hosts, and names that are not used as servers, are not replaced', async (t) => {
  for (const text of [
    'XCAT=10.88.0.11:3001 http://110.88.0.1/ http://10.88.0.1.example.org/ nets/10.88.0.1_32',
    'XCAT=mn10:3001 http://mn1-bmc/ http://mn1.other.org/ http://www.mn1/',
    'NODE=mn1 /install/mn1/x # made on mn1\nssh-rsa AAAA root@mn1',
    'MASTER=\nmn1',
    'echo "10.88.0.1 mn1" >>/etc/hosts',
  ])
    t.equal(replaceServersInText(text, exchange), text);
});

test('a host that is defined as a node keeps its own address', async (t) => {
  t.equal(
    replaceServersInText('network --ip=10.88.0.2 --hostname=mn2\nurl --url=http://10.88.0.1/x', exchange, true),
    `network --ip=10.88.0.2 --hostname=mn2\nurl --url=http://${vip}/x`,
  );
});
