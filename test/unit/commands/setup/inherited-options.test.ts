import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { requestedDevices } from '../../../../lib/cluster/fencing/request';
import { propertySetXml } from '../../../../lib/cluster/property-set';
import { completeOptionsFrom, inheritedOptionsText } from '../../../../lib/commands/setup/inherited-options';
import { canonicalCommandLine, readOptions } from '../../../../lib/commands/setup/read-options';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { parseCfgloc } from '../../../../lib/xcat/cfgloc';
import { sourceTree } from '../../support';
import { record } from './samples';

const address = (nic: string, ip: string, prefix = 24) => ({ nic, ip, prefix, label: nic });
const held = [address('lo', '127.0.0.1', 8), address('eth0', '10.0.0.2')];
const usual = { directory: '/shared', nic: 'eth0', ip: '10.0.0.100' };
const fences = ['mn1=fence_ipmilan:ip=10.0.1.1,password=@/root/ipmi', 'mn2=fence_ipmilan:ip=10.0.1.2'];

function cibWith(resources = '', properties = '') {
  const nodes = '<nodes><node id="1" uname="mn1"/><node id="2" uname="mn2"/></nodes>';
  return parseCib(
    `<cib><configuration><crm_config>${properties}</crm_config>${nodes}<resources>${resources}</resources></configuration></cib>`,
  );
}

function primitive(id: string, values: Record<string, string> = {}): string {
  const pairs = Object.entries(values).map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`);
  return `<primitive id="${id}"><instance_attributes id="${id}-i">${pairs.join('')}</instance_attributes></primitive>`;
}

function group(vip: Record<string, string> = { nic: 'eth0' }, data: Record<string, string> = {}): string {
  const members = [
    primitive('xcat-vip', { ip: usual.ip, cidr_netmask: '24', ...vip }),
    primitive('xcat-shareddata', { directory: usual.directory, ...data }),
  ];
  return `<group id="g-xcat">${members.join('')}</group>`;
}

const recorded = (release: string, name: string) =>
  readFileSync(join(sourceTree, 'test/unit/releases', release, name), 'utf8');

test('without an earlier set-up no option is inferred, not even the interface', async (t) => {
  t.strictSame(completeOptionsFrom({ ip: usual.ip }, { cib: await cibWith(), held }), {
    texts: { ip: usual.ip },
    taken: [],
  });
});

test("a first set-up takes the engine from cfgloc, but a given engine and that of the pair's data win", async (t) => {
  const first = { cib: await cibWith(), held, cfgloc: parseCfgloc('Pg:dbname=xcatdb;host=10.0.0.2|xcatadm|secret') };
  t.same(completeOptionsFrom(usual, first).taken.map(inheritedOptionsText), [
    'taken from /etc/xcat/cfgloc: --database postgresql',
  ]);
  t.equal(completeOptionsFrom({ ...usual, database: 'sqlite' }, first).texts.database, 'sqlite');
  t.equal(completeOptionsFrom(usual, { ...first, cib: await cibWith(group()) }).texts.database, undefined);
  t.equal(completeOptionsFrom(usual, first, { source: 'the backup', texts: usual }).texts.database, undefined);
  t.same(completeOptionsFrom(usual, { ...first, cfgloc: parseCfgloc('DB2:xcatdb|a|b') }).taken, []);
});

test('options are taken from a registered group, and explicit options override them', async (t) => {
  const cib = await cibWith(group({ nic: 'eth0', hostname: 'xcatmn', cidr_netmask: '32' }, { database: 'mariadb' }));
  t.same(completeOptionsFrom({}, { cib, held }).taken.map(inheritedOptionsText), [
    "taken from the cluster's configuration: --shared-directory /shared --nic eth0 --vip 10.0.0.100 --hostname xcatmn --netmask 32 --database mariadb",
  ]);
  t.match(completeOptionsFrom({ database: 'sqlite', hostname: 'other' }, { cib, held }).texts, {
    database: 'sqlite',
    hostname: 'other',
  });
  t.same(completeOptionsFrom(usual, { cib: await cibWith(group()), held }).taken, [], 'defaults are not listed');
});

test("a backup's netmask does not replace the one that the pair has got since", async (t) => {
  const backup = { source: 'the backup', texts: { ...usual, netmask: '25' } };
  t.equal(completeOptionsFrom({}, { cib: await cibWith(group()), held }, backup).texts.netmask, undefined);
  t.equal(completeOptionsFrom({}, { cib: await cibWith(), held }, backup).texts.netmask, '25');
});

test('a host whose interface has another name does not inherit the interface option', async (t) => {
  for (const vip of [{ nic: 'eth0' }, {}] as Record<string, string>[]) {
    const evidence = {
      cib: await cibWith(group(vip)),
      held: [address('eth0', '192.0.2.1'), address('ens3', '10.0.0.3')],
    };
    t.equal(
      inheritedOptionsText(completeOptionsFrom({}, evidence).taken[1]),
      "taken from this node's addresses: --nic ens3",
    );
  }
});

test("options can be recovered from each release's journal, node record and resources", async (t) => {
  for (const release of ['3e3a6b7', '4ca9e03']) {
    const files = JSON.parse(recorded(release, 'files.json'));
    const expected = { ...usual, hostname: 'xcatmn' };
    const cib = await cibWith();
    const last = JSON.parse(files['/var/lib/xcatha/journal.json']).options;
    t.match(readOptions(completeOptionsFrom({}, { cib, last, held }).texts), expected, `${release}: the journal`);
    const records = [JSON.parse(files['/shared/.xcatha/nodes/mn1.json'])];
    t.match(
      readOptions(completeOptionsFrom({ directory: '/shared/' }, { cib, records, held }).texts),
      expected,
      'a record',
    );
    const registered = await cibWith(recorded(release, 'resources.xml').replace(/<\?xml.*|<!--[\s\S]*?-->/g, ''));
    t.match(readOptions(completeOptionsFrom({}, { cib: registered, held }).texts), { ip: usual.ip }, 'the resources');
    const interrupted = JSON.parse(recorded(release, 'journal-interrupted.json')).options;
    t.equal(
      canonicalCommandLine(readOptions(completeOptionsFrom({}, { interrupted, held }).texts)),
      canonicalCommandLine(interrupted),
    );
  }
});

test('the second node gets the options that release e528c78 has left, and shows no parameter of a fencing device', async (t) => {
  const first = { database: 'postgresql', netmask: '32', nodes: 'mn1,mn2', fences, after: 'fs' };
  const values = {
    ...{ set: 'set-1', 'shared-directory': '/shared', nic: 'eth0', vip: usual.ip, netmask: '32' },
    ...{ database: 'postgresql', after: 'fs', nodes: 'mn1,mn2', 'fence-1': fences[0], 'fence-2': fences[1] },
  };
  const cib = await cibWith('', propertySetXml('xcatha-setup', values));
  const { texts, taken } = completeOptionsFrom({}, { cib, held });
  t.strictSame(texts, { ...usual, ...first });
  t.match(inheritedOptionsText(taken[0]), /--fence mn1=fence_ipmilan --fence mn2=fence_ipmilan$/);
  t.notOk(
    completeOptionsFrom({ fencing: false }, { cib, held }).texts.fences,
    'nothing that contradicts a given option',
  );
  t.notOk(completeOptionsFrom({ drbd: '/dev/sdb' }, { cib, held }).texts.after);
  t.same(
    completeOptionsFrom({ directory: '/other' }, { cib, records: [record], held }).taken,
    [],
    'nor for another directory',
  );
});

test('--no-fencing is inferred from the registered cluster, not from the last run', async (t) => {
  const last = readOptions({ ...usual, fencing: false });
  t.equal(readOptions(completeOptionsFrom({}, { cib: await cibWith(group()), last, held }).texts).fencing, true);
  const off = '<cluster_property_set id="o"><nvpair name="stonith-enabled" value="false"/></cluster_property_set>';
  const cib = await cibWith(group(), off);
  t.match(inheritedOptionsText(completeOptionsFrom({}, { cib, held }).taken[0]), /--no-fencing$/);
  t.equal(readOptions(completeOptionsFrom({ fences }, { cib, held }).texts).fencing, true);
  t.same(completeOptionsFrom(usual, { cib: await cibWith('', off), held }).taken, [], 'a first node has to ask for it');
});

test('--fence is taken from the last run for devices that still exist and lack the arbiter', async (t) => {
  const last = readOptions({ ...usual, fences });
  const resources = group() + primitive('fence-mn1') + primitive('xcat-ping', { host_list: '10.0.0.254' });
  t.match(completeOptionsFrom({}, { cib: await cibWith(resources), last, held }).texts, {
    fences: ['mn1=fence_ipmilan'],
    ping: '10.0.0.254',
  });
  const cib = await cibWith(resources + primitive('fence-xcatha'));
  t.strictSame(completeOptionsFrom({}, { cib, last, held }).texts, usual);
});

test('an interrupted run continues with its options, but asks for confirmation again', async (t) => {
  const begun = { ...usual, shares: ['/srv/a'], ping: '10.0.0.253,10.0.0.254', fences, checksum: true };
  const interrupted = readOptions({ ...begun, yes: true, json: true, databasePasswordFile: '/nonexistent' });
  const cib = await cibWith(group({ hostname: 'xcatmn' }));
  t.strictSame(completeOptionsFrom({}, { interrupted, cib, held }).texts, begun);
});

test("--drbd defaults to this node's disk, or else to the device given on the first node", async (t) => {
  const cib = await cibWith(group(), propertySetXml('xcatha-drbd', { device: '/dev/sdb' }));
  t.equal(completeOptionsFrom({}, { cib, held }).texts.drbd, '/dev/sdb');
  t.equal(completeOptionsFrom({}, { cib, held, drbdDisk: '/dev/disk/by-id/a' }).texts.drbd, '/dev/disk/by-id/a');
  t.notOk(
    completeOptionsFrom({}, { cib: await cibWith(group()), held, drbdDisk: '/dev/sdc' }).texts.drbd,
    "not a site's own",
  );
});

test('a secret that an earlier release has accepted in plain text is taken from its run, but refused if it is given again', async (t) => {
  const plain = ['mn1=fence_apc_snmp:ip=10.0.1.1,community=private'];
  const last = { ...readOptions(usual), fences: plain };
  const { texts } = completeOptionsFrom({}, { cib: await cibWith(), held, last });
  t.match(requestedDevices(readOptions(texts, {})), [{ params: { community: 'private' }, secrets: ['community'] }]);
  t.throws(() => readOptions(texts, { fences: plain }), /has a secret in community/);
});
