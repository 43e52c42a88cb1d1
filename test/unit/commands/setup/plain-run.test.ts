import { test } from 'tap';
import { mergeModel } from '../../../../lib/cluster/change/reconcile';
import { withWholeGroup } from '../../../../lib/cluster/change/register';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { render } from '../../../../lib/cluster/configuration/render';
import { withClusterSettings } from '../../../../lib/cluster/state/current-record';
import { resolveStorage } from '../../../../lib/cluster/state/storage';
import { completeOptionsFrom } from '../../../../lib/commands/setup/inherited-options';
import { readOptions } from '../../../../lib/commands/setup/read-options';
import { optionMismatches, resolveOptions } from '../../../../lib/commands/setup/resolve-options';
import { requestOf } from '../../../../lib/commands/setup/steps/register';
import { prefixLength } from '../../../../lib/host/network/ip-address';
import { Journal } from '../../../../lib/journal/journal';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { readFencing } from '../../../../lib/pacemaker/fencing/topology';
import { cibText, sectionOf, templates } from '../../cluster/sources';
import { options, record, sampleContext } from './samples';

const filesystem = { device: '/dev/mapper/old', type: 'ext4', options: 'noatime' };
const recorded = { ...record, attach: 'bind', database: 'mariadb', filesystem, prefer: 'mn1', ping: ['10.88.0.250'] };
const records = ['mn1', 'mn2'].map((node) => ({ ...recorded, node }));
const xml = render(
  buildModel(
    { ...recorded, netmask: '24' },
    { ...recorded, fences: [{ node: 'all', agent: 'fence_lab', params: {} }] },
  ),
  'cib',
  templates,
);
const registered = cibText(sectionOf(xml, 'resources'), sectionOf(xml, 'constraints'))
  .replace(/<primitive id="fence" [^>]*>/, '')
  .replace('</constraints>', `$&<fencing-topology>${sectionOf(xml, 'fencing-topology')}</fencing-topology>`);

/** What a set-up with these options would change in this cluster, or why it is refused. */
async function changesOf(text: string, node: string, given = {}, ofNodes = records): Promise<string[]> {
  const cib = await parseCib(text);
  const held = [{ nic: 'eth0', ip: '10.88.0.1', prefix: 24 }];
  const { texts } = completeOptionsFrom(given, { cib, last: { ...options, ...filesystem }, held });
  const run = { ...readOptions(texts), given: Object.keys(given) };
  const living = ofNodes.map((one) => withClusterSettings(one, cib));
  const resolved = resolveOptions(run, living);
  const refusals = optionMismatches(resolved, living).map(({ evidence }) => `refused: ${evidence}`);
  if (refusals.length > 0) return refusals;
  const context = sampleContext('/var/journal', {
    ...resolved,
    node,
    options: run,
    records: ofNodes,
    registered: true,
    address: { nic: run.nic, ip: run.ip, prefix: prefixLength(run.netmask ?? '24') },
    journal: Journal.begin({ options: run, mode: 'join', node, set: 'set-1' }, undefined, '/var/journal'),
  });
  const request = requestOf(context);
  const storage = request.after && resolveStorage(request.after, cib);
  const model = buildModel(request.options, { ...request, further: [], storage, existing: readFencing(cib) });
  return mergeModel(model, await withWholeGroup(cib), request.unasked).changes;
}

const parameters = [
  ...registered.matchAll(/<nvpair id="([\w-]+)-instance_attributes-(\w+)" name="\2" value="[^"]*"\/>/g),
]
  // Those of operations belong to the tests of mergeModel.
  .filter(([, id]) => !id.includes('-monitor-'));

const otherValues = {
  ip: '10.88.0.101',
  cidr_netmask: '16',
  nic: 'eth1',
  attach: 'symlink',
  database: 'postgresql',
  directory: '/other',
  device: '/dev/mapper/new',
  fstype: 'xfs',
};

test('the sample has the parameters of every option, and needs no change', async (t) => {
  const names = parameters.map(([, id, name]) => `${id} ${name}`);
  const expected = [
    'xcat-vip hostname',
    'fs-xcat options',
    'xcat-disk device',
    'fence-xcatha nic',
    'xcat-ping host_list',
  ];
  for (const name of expected) t.ok(names.includes(name), name);
  t.strictSame(await changesOf(registered, 'mn1'), []);
});

test('a run without options keeps every parameter that was changed or deleted, on either host', async (t) => {
  for (const [pair, id, name] of parameters) {
    const edits = { changed: pair.replace(/value="[^"]*"/, `value="${otherValues[name] ?? 'other'}"`) };
    if (['hostname', 'cidr_netmask', 'nic', 'options', 'attach', 'ping'].includes(name)) edits.deleted = '';
    // xCAT's tables have these, so the run is refused.
    const isFixed = ['xcat-vip ip', 'xcat-vip hostname', 'xcat-shareddata directory'].includes(`${id} ${name}`);
    for (const [edit, text] of Object.entries(edits)) {
      for (const node of ['mn1', 'mn2']) {
        const changes = await changesOf(registered.replace(pair, text), node);
        const made = isFixed ? changes.filter((line) => !line.startsWith('refused: ')) : changes;
        t.strictSame(made, [], `${id} ${name} ${edit}, on ${node}`);
      }
    }
  }
});

const renamed = registered.replaceAll('/dev/mapper/old', '/dev/mapper/new');

test("the cluster's disk replaces the recorded one, which may also come from a backup", async (t) => {
  t.strictSame(await changesOf(renamed, 'mn2'), []);
  t.strictSame(withClusterSettings(recorded, await parseCib(renamed)).filesystem, {
    ...filesystem,
    device: '/dev/mapper/new',
  });
  const given = { device: '/dev/mapper/new', fstype: 'ext4', mountOptions: 'noatime' };
  t.strictSame(await changesOf(renamed, 'mn1', given), [], 'the new disk may be given');
});

test('a deleted fs-xcat comes back with the device of xcat-disk', async (t) => {
  const without = renamed
    .replace(/<primitive id="fs-xcat".*?<\/primitive>/s, '')
    .replace(/<rsc_\w+ [^>]*"fs-xcat"[^>]*\/>/g, '');
  t.match((await changesOf(without, 'mn1')).join('\n'), /add resource fs-xcat .* mounts \/dev\/mapper\/new /);
});

test('a deleted member of the group comes back with its parameters', async (t) => {
  for (const [id, parameter] of [
    ['xcat-vip', 'ip=10.88.0.100'],
    ['xcat-shareddata', `directory=${record.directory}`],
    ['xcat-db', 'database=mariadb'],
    ['xcat-services', 'database=mariadb'],
  ]) {
    const without = registered.replace(new RegExp(`<primitive id="${id}".*?</primitive>`, 's'), '');
    t.ok((await changesOf(without, 'mn1')).includes(`set ${id} ${parameter}`), id);
  }
});

test('a group that was put on another storage resource stays there', async (t) => {
  const moved = registered.replace(/(id="g-xcat-(after|with)-storage"[^>]*)"fs-xcat"/g, '$1"fs"');
  t.not(moved, registered);
  t.strictSame(await changesOf(moved, 'mn1'), [], 'set up with --device');
  const after = records.map((one) => ({ ...one, filesystem: undefined, after: 'gpfs' }));
  t.strictSame(await changesOf(moved, 'mn1', {}, after), [], 'set up with --after');
});

test('a given option still changes its parameter, and a tag is still replaced by its path', async (t) => {
  t.strictSame(await changesOf(registered, 'mn1', { netmask: '16' }), ['change xcat-vip cidr_netmask from 24 to 16']);
  const tagged = registered.replace(/(fs-xcat-instance_attributes-device"[^>]*value=")[^"]*/, '$1LABEL=xcat');
  t.strictSame(await changesOf(tagged, 'mn1'), ['change fs-xcat device from LABEL=xcat to /dev/disk/by-label/xcat']);
});
