import { test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { clusterSshTargets } from '../../../../lib/resources/vip/ssh-exemptions';
import { sshRoutes } from '../../../../lib/resources/vip/ssh-source';
import { machine } from '../../agents/machine';

const virtual = [
  { ip: '10.0.0.100', prefix: 16, nic: 'eth0', label: 'eth0:0' },
  { ip: '10.0.0.101', prefix: 16, nic: 'eth0', label: 'eth0:1' },
  { ip: 'fd00::100', prefix: 64, nic: 'eth1', label: 'eth1' },
];
const links = ['10.0.0.0/16', 'fd00::/64', '192.0.2.0/24'].map((to) => ({ to, via: '' }));
const ofLinks = ['10.0.0.0/16 from 10.0.0.100 on eth0', 'fd00::/64 from fd00::100 on eth1'];

function routes(more: Record<string, string>, networks: string[], exempt: string[] = []): string[] {
  const main = [...links, ...Object.entries(more).map(([to, via]) => ({ to, via }))];
  return sshRoutes(virtual, main, networks, exempt).map(({ to, way }) =>
    way ? `${to} from ${way.source} on ${way.nic}${way.via && ` via ${way.via}`}` : `${to} as usual`,
  );
}

test("ssh to a network comes from its first virtual address, except to the cluster's own machines", async (t) => {
  t.strictSame(routes({}, [], ['10.0.0.2', 'FD00:0::2', '192.0.2.2']), [
    '10.0.0.2/32 as usual',
    'fd00::2/128 as usual',
    ...ofLinks,
  ]);
});

test("of the networks behind a router, only xCAT's are reached from the virtual address", async (t) => {
  const main = { '0.0.0.0/0': '10.0.0.254', '10.7.0.0/16': '10.0.0.253', '10.8.0.0/16': '192.0.2.254' };
  t.strictSame(routes(main, ['10.5.0.9/24', '10.8.0.0/16', '192.0.2.0/24']), [
    ...ofLinks,
    '10.5.0.0/24 from 10.0.0.100 on eth0 via 10.0.0.254',
  ]);
});

test('a more specific route keeps its way', async (t) => {
  const main = { '10.0.7.0/24': '192.0.2.254', '10.0.8.0/24': '10.0.0.253', '10.0.9.0/24': '10.0.0.8 and 10.0.0.9' };
  t.strictSame(routes(main, []), [
    '10.0.7.0/24 as usual',
    '10.0.9.0/24 as usual',
    ...ofLinks,
    '10.0.8.0/24 from 10.0.0.100 on eth0 via 10.0.0.253',
  ]);
});

test('the nodes, fencing devices and sshfs servers are exempt, and an NFS server is not', async (t) => {
  const device = '<instance_attributes id="a"><nvpair id="b" name="ip" value="kvm1"/></instance_attributes>';
  const resources = `<resources><primitive id="f" class="stonith" type="fence_virsh">${device}</primitive></resources>`;
  const files = {
    '/etc/corosync/corosync.conf': 'nodelist {\nnode {\nname: mn2\nring0_addr: 10.9.0.2\n}\n}\n',
    '/var/lib/pacemaker/cib/cib.xml': `<cib><configuration><crm_config/><nodes/>${resources}<constraints/></configuration></cib>`,
    '/etc/hosts':
      '10.0.0.2 mn2\n10.0.0.7 kvm1\n10.0.0.9 nas\n10.0.0.11 cn1\nfd00::2 MN2-eth0.site\n10.0.0.12 mn2-001\n',
    '/etc/fstab': 'me@10.0.0.8:/a /a fuse.sshfs ro\n#10.0.0.6:/a /b fuse.sshfs ro\nnas:/home /home nfs ro\n',
  };
  machine(t, { files });
  t.strictSame(await clusterSshTargets(Deadline.in(60_000)), [
    '10.9.0.2',
    '10.0.0.8',
    '10.0.0.2',
    '10.0.0.7',
    'fd00::2',
  ]);
});
