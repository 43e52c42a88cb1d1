import { test } from 'tap';
import { requireSymmetricCluster } from '../../../../lib/cluster/change/register';
import { foreignResourcesProblem, objectsToUnregister } from '../../../../lib/cluster/change/unregister';
import { plannedFencing } from '../../../../lib/cluster/fencing/plan';
import type { FenceDeviceSpec } from '../../../../lib/cluster/fencing/request';
import {
  examineFencing,
  requireFencing as requireOfNodes,
  reviewFencing,
} from '../../../../lib/cluster/fencing/review';
import { findingText } from '../../../../lib/findings/finding';
import * as programs from '../../../../lib/host/programs/run';
import { Deadline } from '../../../../lib/ocf/deadline';
import { allNodes, type Cib, parseCib } from '../../../../lib/pacemaker/cib';
import { corosyncNodes, requireNodeNames } from '../../../../lib/pacemaker/corosync';
import { readFencing } from '../../../../lib/pacemaker/fencing/topology';
import { cib, cibText, failureOf } from '../sources';

const corosync = (name: string) => `totem {
    version: 2
    interface {
        name: not-a-node
    }
}
# nodelist { node { name: comment } }
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: mn1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        ${name}
        nodeid: 2
    }
}
`;

test("every node in corosync's nodelist must have a name", async (t) => {
  t.same(corosyncNodes(corosync('name: mn2')), [
    { name: 'mn1', address: '10.0.0.1' },
    { name: 'mn2', address: '10.0.0.2' },
  ]);
  requireNodeNames(corosync('name: mn2'));
  t.throws(() => requireNodeNames(corosync('')), { id: 'nodes-unnamed', message: /gives no name to 10\.0\.0\.2: / });
  t.throws(() => requireNodeNames('totem {\n}\n'), { id: 'nodes-unnamed', message: /has no nodelist/ });
  t.equal(await failureOf(() => requireNodeNames('')), 'nodes-unnamed');
});

function requireFencing(live: Cib, fences: FenceDeviceSpec[] = [], corosync = '') {
  requireOfNodes(live, plannedFencing(readFencing(live), fences), ['mn1', 'mn2'], corosync);
}

test('fencing is required unless --no-fencing is given', async (t) => {
  const property = (name: string, value: string) =>
    `<cluster_property_set id="p"><nvpair id="p1" name="${name}" value="${value}"/></cluster_property_set>`;
  const noDevice = await parseCib(cibText().replace(/<primitive id="fence".*?\/>/, ''));
  requireFencing(await cib());
  requireFencing(await cib('', '', property('stonith-enabled', 'true')));
  t.throws(() => requireFencing(noDevice), { id: 'no-fencing', message: /no fencing device.*--no-fencing/ });
  for (const name of ['stonith-enabled', 'fencing-enabled']) {
    for (const value of ['false', '0', 'no', 'off']) {
      const off = await cib('', '', property(name, value));
      t.throws(
        () => requireFencing(off),
        { id: 'no-fencing', message: /turned off.*--no-fencing/ },
        `${name}=${value}`,
      );
      await examineFencing(off, { noFencing: true });
    }
  }
  await examineFencing(noDevice, { noFencing: true });
  const watchdog = noDevice.text.replace(
    '<crm_config>',
    `<crm_config>${property('have-watchdog', 'true').replace('</cluster', '<nvpair id="p2" name="stonith-watchdog-timeout" value="10s"/></cluster')}`,
  );
  requireFencing(await parseCib(watchdog), [], 'quorum {\n  device {\n    model: net\n  }\n}\n');
  const bare = await parseCib(watchdog);
  t.throws(() => requireFencing(bare, [], ''), { id: 'no-fencing', message: /no fencing device/ });
});

test('a disabled fence device does not count as fencing', async (t) => {
  const stopped = (id: string) =>
    `<meta_attributes id="${id}-meta"><nvpair id="${id}-role" name="target-role" value="Stopped"/></meta_attributes>`;
  const device = '<primitive id="fence" class="stonith" type="fence_dummy"';
  const own = cibText().replace(`${device}/>`, `${device}>${stopped('fence')}</primitive>`);
  const ofGroup = cibText().replace(`${device}/>`, `<group id="fences">${stopped('fences')}${device}/></group>`);
  for (const text of [own, ofGroup]) {
    t.equal(await failureOf(async () => requireFencing(await parseCib(text))), 'no-fencing');
  }
  const disabled = await parseCib(own.replaceAll('"fence', '"fence-mn1'));
  const again = [{ node: 'mn1', agent: 'fence_dummy', params: {} }];
  t.equal(await failureOf(() => requireFencing(disabled, again)), 'no-fencing', 'it stays disabled');
});

test('an opt-in cluster (symmetric-cluster=false) is refused unless it already has the group', async (t) => {
  const property =
    '<cluster_property_set id="p"><nvpair id="p1" name="symmetric-cluster" value="false"/></cluster_property_set>';
  requireSymmetricCluster(await cib());
  t.equal(await failureOf(async () => requireSymmetricCluster(await cib('', '', property))), 'opt-in');
  requireSymmetricCluster(await cib('<group id="g-xcat"><primitive id="xcat-vip"/></group>', '', property));
});

test('remote and guest nodes count as nodes, although the CIB lists them as resources', async (t) => {
  const guest =
    '<meta_attributes id="vm-meta"><nvpair id="vm-node" name="remote-node" value="guest1"/></meta_attributes>';
  const live = await cib(
    `<primitive id="remote1" class="ocf" provider="pacemaker" type="remote"/><primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">${guest}</primitive>`,
  );
  t.same(allNodes(live), ['mn1', 'mn2', 'far', 'remote1', 'guest1']);
});

test("unregistering removes only xcatha's resources and their constraints", async (t) => {
  const group = '<group id="g-xcat"><primitive id="xcat-vip" class="ocf" provider="xcat" type="xcat-vip"/></group>';
  const live = await cib(
    group,
    `<rsc_location id="cli-ban" rsc="g-xcat" node="mn1" score="-INFINITY"/>
     <rsc_location id="g-xcat-not-on-mn3" rsc="g-xcat" node="mn3" score="-INFINITY"/>
     <rsc_location id="other" rsc="fs" node="mn1" score="5"/>
     <rsc_order id="g-xcat-after-storage" first="fs" then="g-xcat"/>
     <rsc_colocation id="set"><resource_set id="s"><resource_ref id="fs"/><resource_ref id="xcat-vip"/></resource_set></rsc_colocation>`,
  );
  t.same(
    objectsToUnregister(live).map((object) => object.attributes.id),
    ['cli-ban', 'g-xcat-not-on-mn3', 'g-xcat-after-storage', 'set', 'g-xcat'],
  );
  t.same(objectsToUnregister(await cib()), []);
  const taken = await cib('<clone id="g-xcat"/>');
  t.equal(await failureOf(() => objectsToUnregister(taken)), 'id-taken');
});

test('foreign resources in the group are reported, since a removal would delete them', async (t) => {
  const primitive = (id: string) => `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`;
  const group = (...ids: string[]) => cib(`<group id="g-xcat">${ids.map(primitive).join('')}</group>`);
  const own = ['xcat-vip', 'xcat-shareddata', 'xcat-db', 'xcat-services'];
  t.equal(foreignResourcesProblem(await cib()), undefined);
  t.equal(foreignResourcesProblem(await group(...own)), undefined);
  t.equal(
    findingText(foreignResourcesProblem(await group(...own, 'my-dummy'))),
    'my-dummy is in the group g-xcat and would be removed with it: take it out of the group first: crm configure modgroup g-xcat remove my-dummy',
  );
  t.match(
    findingText(foreignResourcesProblem(await group('a', ...own, 'b'))),
    /^a, b are in .* remove a and crm .* remove b$/,
  );
});

test('a fence agent is not reported as missing when stonith_admin gives no answer', async (t) => {
  const examine = async (ending: Partial<programs.CommandResult>, fences: FenceDeviceSpec[]) => {
    const result = { command: 'stonith_admin', stdout: '', stderr: '', ...ending };
    const review = t.mockRequire('../../../../lib/cluster/fencing/review', {
      '../../../../lib/host/programs/run': { ...programs, run: async () => result },
    });
    return review.examineFencing(await cib(), { fences, noFencing: true });
  };
  const fences = [{ node: 'mn1', agent: 'fence_ipmilan', params: {} }];
  await t.rejects(examine({ timedOut: true }, fences), { id: 'command-failed', message: 'stonith_admin timed out' });
  for (const ending of [{ code: 1 }, { missing: true }])
    await t.rejects(examine(ending, fences), { id: 'fence-unknown', message: /has no fence agent/ });
  await t.resolves(examine({ timedOut: true }, []), "the cluster's own devices do not need an answer");
});

test('the plan warns of a comma that may be missing in --fence', async (t) => {
  const options = { ip: '10.0.0.100', directory: '/shared', fences: ['all=fence_apc:plug=3 verbose=1'] };
  const warnings = await reviewFencing(await cib(''), [], options, Deadline.in(60_000));
  t.match(warnings, [/^--fence all: .* write plug=…,verbose=…/]);
});
