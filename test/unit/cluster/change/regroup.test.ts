import { test } from 'tap';
import { mergeModel } from '../../../../lib/cluster/change/reconcile';
import { withWholeGroup } from '../../../../lib/cluster/change/register';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { isGroupBroken } from '../../../../lib/cluster/state/missing';
import { type Cib, childrenOf, findResource, primitives } from '../../../../lib/pacemaker/cib';
import { cib, usual } from '../sources';

const own = (id: string, inside = '') =>
  `<primitive class="ocf" id="${id}" provider="xcat" type="${id}"${inside ? `>${inside}</primitive>` : '/>'}`;
const sites = (id: string) => `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`;
const members = ['xcat-vip', 'xcat-shareddata', 'xcat-db', 'xcat-services'];

function membersOf(whole: Cib): string[] {
  return childrenOf(findResource(whole, 'g-xcat'), 'primitive').map(({ attributes }) => attributes.id);
}

test('resources without a group are put into a new one, in start order and with their settings', async (t) => {
  const settings = '<instance_attributes id="i"><nvpair id="n" name="x" value="$&amp; $1"/></instance_attributes>';
  const loose = await cib(
    own('xcat-db') + sites('xcat-vip-2') + own('xcat-services', settings) + own('xcat-vip', settings),
  );
  t.equal(isGroupBroken(loose), true);
  const whole = await withWholeGroup(loose);
  t.strictSame(membersOf(whole), members);
  t.equal(primitives(whole).length, primitives(loose).length + 1, 'only xcat-shareddata is new');
  t.equal(whole.text.split(settings).length, 3);
  t.equal(isGroupBroken(whole), false);
});

test("a deleted member returns to its place among the site's own", async (t) => {
  const all = ['xcat-vip', 'fs', 'xcat-shareddata', 'xcat-db', 'xcat-services'];
  for (const deleted of members) {
    const left = all.filter((id) => id !== deleted).map((id) => (id === 'fs' ? sites(id) : own(id)));
    const ids = membersOf(await withWholeGroup(await cib(`<group id="g-xcat">${left.join('')}</group>`)));
    t.strictSame(
      ids.filter((id) => id !== 'fs'),
      members,
      deleted,
    );
    t.ok(ids.indexOf('fs') < ids.indexOf('xcat-shareddata'));
  }
});

test("a resource of another agent, or in a group of the site's, is not taken", async (t) => {
  for (const other of [sites('xcat-db'), `<group id="mine">${own('xcat-db')}</group>`]) {
    const whole = await withWholeGroup(await cib(own('xcat-vip') + other));
    t.match(whole.text, other);
    t.throws(() => mergeModel(buildModel(usual), whole), { id: 'id-taken' });
  }
  t.equal(isGroupBroken(await cib(sites('xcat-vip'))), false);
});
