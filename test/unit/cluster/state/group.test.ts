import { test } from 'tap';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { render } from '../../../../lib/cluster/configuration/render';
import { disabledResourceIds, registeredParameters } from '../../../../lib/cluster/state/group';
import { clusterNodes, fencingSetting } from '../../../../lib/pacemaker/cib';
import { parseSituation } from '../../crm-mon';
import { cib, expected, failureOf, sectionOf, templates, usual } from '../sources';

test('nodes, fencing state and resource parameters are read from the CIB', async (t) => {
  const xml = render(buildModel({ ...usual, nic: 'eth0' }), 'cib', templates);
  const live = await cib(sectionOf(xml, 'resources'));
  t.same(clusterNodes(live), ['mn1', 'mn2'], 'a remote node cannot be the management node');
  t.equal(fencingSetting(live).enabled, true);
  t.same(registeredParameters(live), {
    'xcat-vip': { ip: '10.0.0.100', nic: 'eth0', stall_timeout: '120s' },
    'xcat-shareddata': { directory: '/shared', stall_timeout: '120s' },
    'xcat-db': { stall_timeout: '120s' },
    'xcat-network': { except: 'xcatd,consoles', stall_timeout: '120s' },
    'xcat-services': { except: 'network', stall_timeout: '120s' },
  });
  t.equal(registeredParameters(await cib()), undefined);
});

test('if two meta attribute sets disagree on target-role, the first one wins', async (t) => {
  const xml = sectionOf(render(buildModel(usual), 'cib', templates), 'resources');
  const sets = ['Stopped', 'Started'].map(
    (role, at) =>
      `<meta_attributes id="set-${at}"><nvpair id="role-${at}" name="target-role" value="${role}"/></meta_attributes>`,
  );
  const live = (first: number, second: number) =>
    cib(xml.replace(/<group id="g-xcat"[^>]*>/, `$&${sets[first]}${sets[second]}`));
  t.same(disabledResourceIds(await live(0, 1)), ['g-xcat']);
  t.same(disabledResourceIds(await live(1, 0)), []);
});

test('a stopped xcat-disk counts as a stop of the management node', async (t) => {
  const disk = (role: string) =>
    cib(`<resources><primitive id="xcat-disk" class="ocf" provider="xcat" type="xcat-shareddata">
      <meta_attributes id="meta"><nvpair id="role" name="target-role" value="${role}"/></meta_attributes>
    </primitive></resources>`);
  t.strictSame(disabledResourceIds(await disk('Stopped')), ['xcat-disk']);
  t.strictSame(disabledResourceIds(await disk('Started')), []);
});

test('node and resource states are parsed from crm_mon of Pacemaker 2.1.5', async (t) => {
  const status = await parseSituation(expected('crm_mon-started.xml'));
  t.same(status.nodes, [
    { name: 'mn1', id: '1', online: true, isMember: true, standby: false, maintenance: false, unclean: false },
    { name: 'mn2', id: '2', online: false, isMember: false, standby: false, maintenance: false, unclean: true },
  ]);
  t.equal(status.activeNode, 'mn1');
  t.same(
    status.resources.map(({ id, role, nodes }) => [id, role, nodes]),
    [
      ['xcat-vip', 'Started', ['mn1']],
      ['xcat-shareddata', 'Started', ['mn1']],
      ['xcat-db', 'Started', ['mn1']],
      ['xcat-services', 'Started', ['mn1']],
    ],
  );
});

test('a node that is leaving the cluster is neither online nor in standby', async (t) => {
  // As recorded while "systemctl stop pacemaker" ran there.
  const leaving = (text: string) => text.replace(/(<node name="mn1"[^>]*) standby="false"/, '$1 standby="true"');
  const pending = (text: string) => text.replace(/(<node name="mn1"[^>]*) pending="false"/, '$1 pending="true"');
  const text = expected('crm_mon-started.xml');
  t.match((await parseSituation(pending(leaving(text)))).nodes[0], { name: 'mn1', online: false, standby: false });
  t.match((await parseSituation(leaving(text))).nodes[0], { name: 'mn1', online: true, standby: true });
});

test('there is no active node if a member is stopped, has failed, or runs on two nodes', async (t) => {
  const text = expected('crm_mon-started.xml');
  const db = /(<resource id="xcat-db"[^>]*) role="Started"([^>]*)>\s*(<node[^>]*>)\s*<\/resource>/;
  t.match(text, db);
  const stopped = await parseSituation(text.replace(db, '$1 role="Stopped"$2/>'));
  t.equal(stopped.activeNode, undefined);
  t.same(stopped.resources[2]?.nodes, []);
  const twice = await parseSituation(text.replace(db, '$1 role="Started"$2>$3<node name="mn2" id="2"/></resource>'));
  t.equal(twice.activeNode, undefined);
  t.same(twice.resources[2]?.nodes, ['mn1', 'mn2']);
  // As recorded after a failed start, before the recovery stop.
  const failed = await parseSituation(
    text.replace(db, '$1 role="Started"$2>$3</resource>').replace(/(xcat-db"[^>]* failed=)"false"/, '$1"true"'),
  );
  t.equal(failed.activeNode, undefined);
  t.match(failed.resources[2], { role: 'Started', failed: true, nodes: ['mn1'] });
});

test('xcat-network is listed among the members in start order', async (t) => {
  const beside = '</group><resource id="xcat-network" role="Stopped" managed="true" failed="false"/>';
  const status = await parseSituation(expected('crm_mon-started.xml').replace('</group>', beside));
  t.same(
    status.resources.map(({ id }) => id),
    ['xcat-vip', 'xcat-shareddata', 'xcat-network', 'xcat-db', 'xcat-services'],
  );
  t.equal(status.activeNode, undefined, 'no node is active while xcat-network is stopped');
});

test('a cluster without the group has no active node, and output that is not XML is an error', async (t) => {
  const none = await parseSituation('<pacemaker-result><nodes/><resources/></pacemaker-result>');
  t.strictSame([none.nodes, none.resources, none.activeNode], [[], [], undefined]);
  t.equal(await failureOf(() => parseSituation('Connection refused')), 'unreadable-xml');
  t.equal(await failureOf(() => parseSituation('')), 'unreadable-xml');
});
