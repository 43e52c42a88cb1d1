import { test } from 'tap';
import { replaceDrbdHost, thirdNodeProblem } from '../../../../lib/features/drbd/prerequisites';
import { parseDiskPath, replacePeer, resourceText } from '../../../../lib/features/drbd/resource-file';
import { printed } from '../../support';

const hosts = [
  { node: 'mn1', ip: '10.9.0.1' },
  { node: 'mn2', ip: '10.9.0.2' },
];
const layout = { hosts, port: 7789, minor: 1 };

test("a new host takes a former node's place in DRBD, with an address that it has", async (t) => {
  const held = (...ips: string[]) => ips.map((ip) => ({ ip, prefix: 24 }));
  const host = { node: 'mn3', given: undefined, held: held('10.0.0.3', '10.9.0.3'), ofCorosync: '10.0.0.3' };
  const second = (change: object) => replaceDrbdHost(hosts, { ...host, ...change }, ['mn1', 'mn3'])[1];
  t.same(second({}), { node: 'mn3', ip: '10.9.0.3' });
  t.equal(second({ held: held('10.9.0.3', '10.9.0.2') }).ip, '10.9.0.2');
  t.equal(second({ held: held('10.0.0.3') }).ip, '10.0.0.3');
  t.equal(second({ given: '10.8.0.3' }).ip, '10.8.0.3');
  t.same(replaceDrbdHost(hosts, host, ['mn2', 'mn3']), [{ node: 'mn3', ip: '10.9.0.3' }, hosts[1]], 'node ids stay');
  t.same(replaceDrbdHost(hosts, { ...host, node: 'mn2', held: held('10.9.0.2') }, ['mn1', 'mn2']), hosts);
  const full = replaceDrbdHost(hosts, host, ['mn1', 'mn2', 'mn3']);
  t.match(printed(thirdNodeProblem)(full, 'mn3'), /between mn1 and mn2, .* first remove it from the cluster/);
});

test("replacing the peer in the resource file keeps the site's changes", async (t) => {
  const peer = { node: 'mn3', ip: 'fd00::3' };
  const edited = (text: string) => text.replace('protocol C;', 'protocol C; shared-secret "on x {";');
  for (const major of [8, 9]) {
    const text = edited(resourceText('set-1', layout, '/dev/sdb', major));
    const changed = replacePeer(text, 'mn1', peer);
    t.equal(changed, edited(resourceText('set-1', { ...layout, hosts: [hosts[0], peer] }, '/dev/sdb', major)));
    t.equal(replacePeer(changed, 'mn1', peer), changed);
    t.equal(replacePeer(changed, 'mn1', hosts[1]), text);
    t.equal(parseDiskPath(text), '/dev/sdb');
    t.throws(() => replacePeer(text, 'mn9', peer), /does not have one section "on" with an address for mn9/);
  }
});
