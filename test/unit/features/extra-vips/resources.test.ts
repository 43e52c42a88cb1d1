import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { mergeModel } from '../../../../lib/cluster/change/reconcile';
import { foreignResourcesProblem, objectsToUnregister } from '../../../../lib/cluster/change/unregister';
import { isAddressId } from '../../../../lib/cluster/configuration/colocated';
import { buildModel, type ClusterModel } from '../../../../lib/cluster/configuration/model';
import { formats, render } from '../../../../lib/cluster/configuration/render';
import { registeredExtraVips } from '../../../../lib/cluster/state/colocated';
import { retryableIds } from '../../../../lib/cluster/state/group';
import { extraVipProblems } from '../../../../lib/features/extra-vips/options';
import { extraVipResources } from '../../../../lib/features/extra-vips/resources';
import { parseVirtualAddress } from '../../../../lib/host/network/virtual-address';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { cib, sectionOf, sourceTree, templates, usual } from '../../cluster/sources';

setSelfCommand([process.execPath, join(sourceTree, 'build/js/xcatha.js')]);

const addresses = ['10.1.0.100/255.255.0.0, eth1, mn-bmc', 'FD00:0::100,eth0'].map(parseVirtualAddress);
const ids = ['xcat-vip-10.1.0.100', 'xcat-vip-fd00--100'];

function registered(model: ClusterModel, edit = (xml: string) => xml) {
  const xml = edit(render(model, 'cib', templates));
  return cib(sectionOf(xml, 'resources'), sectionOf(xml, 'constraints'));
}

test('the values of --extra-vip are read in canonical form', async (t) => {
  t.same(addresses, [
    { ip: '10.1.0.100', prefix: 16, nic: 'eth1', hostname: 'mn-bmc' },
    { ip: 'fd00::100', prefix: undefined, nic: 'eth0', hostname: undefined },
  ]);
  t.same([...ids, 'xcat-vip', 'xcat-vip6', 'xcat-vip-beef'].filter(isAddressId), ids);
});

test('each invalid --extra-vip value is reported with the reason', async (t) => {
  const problemOf = (...extraVips: string[]) => extraVipProblems({ extraVips, ip: '10.0.0.100', ping: ['10.0.0.9'] });
  for (const [text, expected] of [
    ['', /must be ADDRESS/],
    ['10.1.0.100', /must be ADDRESS/],
    ['10.1.0.100,eth1,name,more', /must be ADDRESS/],
    ['10.1.0.100/24/8,eth1', /must be ADDRESS/],
    ['eth1,10.1.0.100', /the address must be an IPv4 or IPv6 address/],
    ['fe80::1,eth1', /link-local/],
    ['10.1.0.100/33,eth1', /the prefix must be/],
    ['10.1.0.100/,eth1', /the prefix must be/],
    ['fd00::1/255.0.0.0,eth1', /the prefix must be/],
    ['10.1.0.100,eth 1', /the interface/],
    ['10.1.0.100,eth1,', /the name must be/],
    ['10.0.0.100,eth1', /is the address of --vip/],
    ['10.0.0.9,eth1', /is also in --ping/],
  ] as const)
    t.match(problemOf(text), [expected], text);
  t.same(problemOf('fd00::1,eth0', 'FD00:0::1/64,eth1'), [
    '--extra-vip "FD00:0::1/64,eth1" repeats fd00::1: give each address once',
  ]);
});

test('every format includes the extra addresses', async (t) => {
  for (const format of formats) {
    const text = render(
      buildModel(usual, { further: extraVipResources(addresses), notOn: ['mn3'] }),
      format,
      templates,
    );
    for (const id of ids)
      for (const part of ['-with-vip', '-before-network', '-not-on-mn3']) t.match(text, `${id}${part}`, format);
    t.match(text, /hosts_entry.*mn-bmc/, format);
    if (format === 'pcs') t.match(text, /create xcat-vip-fd00--100 .*create xcat-vip /s, 'before the group, as in crm');
  }
});

test('an additional address is ordered before the database only with PostgreSQL', async (t) => {
  const modelFor = (engine: 'postgresql' | 'mariadb') =>
    buildModel(usual, { further: extraVipResources(addresses, engine) });
  for (const format of formats) {
    t.match(render(modelFor('postgresql'), format, templates), /^(?=.*10\.1\.0\.100-before-db).*xcat-db\b/m, format);
    t.notMatch(render(modelFor('mariadb'), format, templates), '-before-db', format);
  }
  t.same(mergeModel(modelFor('postgresql'), await registered(modelFor('postgresql'))).changes, []);
});

test('a template that cannot hold extra addresses is refused only if some are configured', async (t) => {
  const text = readFileSync(join(templates, 'group.pcs'), 'utf8')
    .replace(/^\{\{#each addresses\}\}.*?^\{\{\/each\}\}\n(?! {2}meta)/gms, '')
    .replace('{{#each pings}}', '# ours {{#each pings}}');
  const directory = t.testdir({ 'group.pcs': text });
  t.match(render(buildModel(usual), 'pcs', directory), 'xcat-network');
  t.throws(
    () => render(buildModel(usual, { further: extraVipResources(addresses) }), 'pcs', directory),
    /lacks \{\{#each addresses\}\}/,
  );
});

test('adding an address to a registered group changes nothing else, and is idempotent', async (t) => {
  const model = buildModel(usual, { further: extraVipResources(addresses) });
  t.same(
    mergeModel(model, await registered(buildModel(usual))).changes,
    ids.map((id) => `add resource ${id} beside the group, where xcat-vip is`),
  );
  const live = await registered(model);
  t.same(mergeModel(model, live).changes, []);
  t.same(mergeModel(buildModel(usual, { further: extraVipResources([{ ip: '10.1.0.100' }]) }), live).changes, []);
  t.match(registeredExtraVips(live), addresses);
  t.same(retryableIds(live).slice(-2), ids);
  const loose = await registered(model, (xml) => xml.replace(/<rsc_colocation id="xcat-vip-10[^>]*>/, ''));
  t.same(mergeModel(model, loose).changes, [`add colocation: ${ids[0]} where xcat-vip is`]);
});

test('a removal unregisters the extra addresses, including one added to the group by hand', async (t) => {
  const member = '<primitive id="vip2" class="ocf" provider="xcat" type="xcat-vip"/>';
  const live = await registered(buildModel(usual, { further: extraVipResources(addresses), notOn: ['mn3'] }), (xml) =>
    xml.replace('</group>', `${member}</group>`),
  );
  t.equal(foreignResourcesProblem(live), undefined);
  const removed = objectsToUnregister(live).map(({ attributes }) => attributes.id);
  const all = ids.flatMap((id) => ['', '-with-vip', '-before-network', '-not-on-mn3'].map((part) => `${id}${part}`));
  t.same(
    [...all, 'vip2'].filter((id) => !removed.includes(id)),
    [],
  );
});
