import { test } from 'tap';
import { mergeModel } from '../../../../lib/cluster/change/reconcile';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { render } from '../../../../lib/cluster/configuration/render';
import { generate } from '../../../../lib/commands/cli/generate';
import { lacksFencingDevice } from '../../../../lib/commands/setup/early-fencing';
import { readOptions } from '../../../../lib/commands/setup/read-options';
import { drbdFileSystem } from '../../../../lib/features/drbd/options';
import {
  diskSizeProblem,
  drbdSetupMode,
  replicationAddressProblem,
  setupModeProblem,
} from '../../../../lib/features/drbd/prerequisites';
import { drbdRecordValues, readDrbdRecord } from '../../../../lib/features/drbd/record';
import { isWrittenForDataSet, replaceDisk, resourceText } from '../../../../lib/features/drbd/resource-file';
import { drbdClone, drbdObjects } from '../../../../lib/features/drbd/resources';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { cibText, failureOf, sectionOf, templates, usual } from '../../cluster/sources';

const hosts = [
  { node: 'mn1', ip: '10.1.0.1' },
  { node: 'mn2', ip: 'fd00::2' },
];
const record = {
  set: 'set-1',
  first: 'mn1',
  hosts,
  port: 7790,
  minor: 2,
  bytes: 2 ** 40,
  fstype: 'xfs',
  mountOptions: 'noatime',
  isReady: true,
  isAuthenticated: true,
};
const site = { directory: '/shared', nic: 'eth0', ip: '10.0.0.100' };
const model = (oldRoles = false) =>
  buildModel(usual, { filesystem: drbdFileSystem(0, {}), further: [drbdClone(oldRoles)] });

/** A cluster without the samples' resources. */
function cluster(resources = '', constraints = '', config = '') {
  const text = cibText('', constraints, config).replace(
    /<resources>.*<\/resources>/s,
    `<resources>${resources}</resources>`,
  );
  return parseCib(text);
}

function registered(edit = (text: string) => text, constraint = '') {
  const xml = render(model(), 'cib', templates);
  return cluster(edit(sectionOf(xml, 'resources')), sectionOf(xml, 'constraints') + constraint);
}

test('each invalid option is refused with its name', async (t) => {
  const drbd = '/dev/sdb';
  t.match(readOptions({ ...site, drbd, fstype: 'xfs', mountOptions: 'noatime', drbdAddresses: ['a=fd00::1'] }), {
    drbd,
  });
  for (const [texts, expected] of [
    [{ drbd: 'sdb' }, /--drbd "sdb" must be the path/],
    [{ drbd: '/dev/sdb"; }' }, /must be the path/],
    [{ drbd, device: '/dev/sdc' }, /--drbd and --device contradict/],
    [{ drbd, after: 'fs' }, /--drbd and --after contradict/],
    [{ drbd, fstype: 'vfat' }, /--fstype must be ext4 or xfs/],
    [{ drbdAddresses: ['mn1=10.1.0.1'] }, /--drbd-address requires --drbd/],
    [{ drbd, drbdAddresses: ['10.1.0.1'] }, /must be NODE=ADDRESS/],
    [{ drbd, drbdAddresses: ['mn1=mn1-repl'] }, /--drbd-address "mn1=mn1-repl" must be/],
    [{ drbd, drbdAddresses: ['mn1=10.1.0.1', 'mn2=10.1.0.1'] }, /repeats a node or an address/],
  ] as const)
    t.throws(() => readOptions({ ...site, ...texts }), expected);
});

test('a node may format the disk only if the CIB has no DRBD record, or its own unfinished one', async (t) => {
  const unready = { ...record, isReady: false };
  const outcome = (stored: typeof record | undefined, node: string, more = {}) => {
    const candidate = { node, ownSet: undefined, begunSet: undefined, isRegistered: false, ...more };
    return setupModeProblem(stored, candidate)?.evidence ?? drbdSetupMode(stored, candidate);
  };
  t.equal(outcome(undefined, 'mn2'), 'first');
  t.equal(outcome(unready, 'mn1', { begunSet: 'set-1' }), 'first');
  t.match(outcome(unready, 'mn2'), 'is running on mn1');
  t.match(outcome(unready, 'mn2', { begunSet: 'set-2' }), 'mn1 began its set-up before');
  t.match(outcome(unready, 'mn1'), 'an earlier installation of mn1');
  t.equal(outcome(record, 'mn2'), 'second');
  t.equal(outcome(record, 'mn1', { ownSet: 'set-1' }), 'member');
  t.equal(outcome(record, 'mn1', { begunSet: 'set-1' }), 'member');
  t.equal(outcome(record, 'mn1', { begunSet: 'set-1', hasFormatted: true }), 'first', 'killed before it registered');
  t.equal(outcome(record, 'mn1', { isRegistered: true }), 'member', 'a new host with the name of the first');
  t.match(outcome(record, 'mn2', { ownSet: 'set-0' }), 'belongs to data set set-0');
  t.match(outcome(undefined, 'mn1', { isRegistered: true }), 'set up without --drbd');
  t.match(outcome(undefined, 'mn1', { ownSet: 'set-0' }), 'set up without --drbd');
});

test('the replication addresses and the size of the disk must fit', async (t) => {
  const pair = ['mn1', 'mn2'];
  t.equal(replicationAddressProblem(hosts, pair, 'mn2', ['fd00:0::2']), undefined);
  t.match(replicationAddressProblem(hosts, [...pair, 'mn3'], 'mn1', [])?.evidence, 'needs two nodes');
  t.match(replicationAddressProblem(hosts.slice(1), pair, 'mn1', [])?.evidence, 'addresses are for mn2');
  t.match(
    replicationAddressProblem(hosts, pair, 'mn1', ['10.0.0.1'])?.evidence,
    'is not a permanent address of this node',
  );
  t.match(
    replicationAddressProblem(hosts, pair, 'mn1', ['10.1.0.1', 'fd00::2'])?.evidence,
    'mn2, fd00::2, is an address of this',
  );
  const loopback = [{ node: 'mn1', ip: '127.0.1.1' }, ...hosts.slice(1)];
  t.match(replicationAddressProblem(loopback, pair, 'mn1', ['127.0.1.1'])?.evidence, 'no address of mn1');
  const disk = (bytes: number) => ({ path: '', real: '', numbers: '', bytes });
  t.equal(diskSizeProblem('/dev/sdb', disk(2 ** 41), record), undefined);
  t.match(diskSizeProblem('/dev/sdb', disk(2 ** 40 - 512), record)?.evidence, 'the disk of mn1 has 1099511627776');
  t.match(diskSizeProblem('/dev/sdb', disk(1024))?.evidence, 'has only 1.0 KiB');
});

test('the DRBD record survives a round trip through the CIB', async (t) => {
  const pairs = Object.entries(drbdRecordValues(record)).map(
    ([name, value]) => `<nvpair name="xcatha-drbd-${name}" value="${value}"/>`,
  );
  const set = `<cluster_property_set id="xcatha-drbd">${pairs.join('')}</cluster_property_set>`;
  t.strictSame(readDrbdRecord(await cluster('', '', set)), record);
  t.equal(readDrbdRecord(await cluster()), undefined);
});

test('the resource file has the sections and handlers of the version', async (t) => {
  const [old, current] = [8, 9].map((major) => resourceText('set-1', record, '/dev/sdb', major).replace(/\s+/g, ' '));
  t.match(old, 'disk { fencing resource-and-stonith; }');
  t.match(old, 'after-resync-target "/usr/lib/drbd/crm-unfence-peer.sh"');
  t.notMatch(old, /node-id|auto-promote/);
  t.match(current, 'net { protocol C; fencing resource-and-stonith; }');
  t.match(current, 'fence-peer "/usr/lib/drbd/crm-fence-peer.9.sh"');
  t.match(current, 'on "mn2" { node-id 1; address ipv6 [fd00::2]:7790; }');
});

test("changing the disk keeps the administrator's edits to the resource file", async (t) => {
  const tuned = (disk: string) => resourceText('set-1', record, disk, 8).replace('disk {', 'disk {\n c-max-rate 1G;');
  t.equal(replaceDisk(tuned('/dev/sdb'), '/dev/vg/new'), tuned('/dev/vg/new'));
  t.same(
    [isWrittenForDataSet(tuned('/dev/sdb'), 'set-1'), isWrittenForDataSet(tuned('/dev/sdb'), 'set')],
    [true, false],
  );
});

test('generate puts the file system on the promoted instance, and keeps both off other nodes', async (t) => {
  const text = await generate({ ...site, format: 'crm', templates, drbd: '/dev/sdb', notOn: 'mn3' });
  t.match(text, 'primitive drbd-xcat ocf:linbit:drbd');
  t.match(text, 'params device=/dev/drbd0 directory=/shared fstype=ext4');
  t.match(text, 'order fs-xcat-after-drbd Mandatory: drbd-xcat-clone:promote fs-xcat:start');
  t.match(text, 'colocation fs-xcat-with-drbd inf: fs-xcat:Started drbd-xcat-clone:Promoted');
  t.match(text, 'colocation g-xcat-with-storage inf: g-xcat fs-xcat');
  t.match(text, 'location drbd-xcat-clone-not-on-mn3 drbd-xcat-clone resource-discovery=never -inf: mn3');
  t.notMatch(render(model(true), 'cib', templates), /"(Un)?promoted"/i, 'an old schema has other names for the roles');
});

test('registering again changes nothing, and keeps the monitors of both roles apart', async (t) => {
  t.same(mergeModel(model(), await registered()).changes, []);
  const renamed = await registered((text) =>
    text.replace('id="drbd-xcat-monitor-15s" name="monitor" interval="15s"', 'id="mine" name="monitor" interval="7s"'),
  );
  const { changes, model: merged } = mergeModel(model(), renamed);
  t.same(changes, []);
  t.match(merged.further[0]?.resource.operations[2], { id: 'mine', interval: '7s', role: 'Unpromoted' });
  const foreign = await cluster('<primitive id="drbd-xcat" class="ocf" provider="linbit" type="drbd"/>');
  t.equal(await failureOf(() => mergeModel(model(), foreign)), 'id-taken');
});

test("a removal deletes the ban of DRBD's fence handler too", async (t) => {
  const cib = await registered(undefined, '<rsc_location id="ban" rsc="drbd-xcat-clone"/>');
  t.same(
    drbdObjects(cib)
      .map(({ attributes }) => attributes.id)
      .slice(-3),
    ['ban', 'fs-xcat', 'drbd-xcat-clone'],
  );
});

test('a cluster counts as waiting for fencing while it has fencing enabled and no device', async (t) => {
  const off = '<cluster_property_set id="o"><nvpair name="stonith-enabled" value="false"/></cluster_property_set>';
  t.equal(lacksFencingDevice(await cluster()), true);
  t.equal(lacksFencingDevice(await cluster('', '', off)), false);
  t.equal(lacksFencingDevice(await parseCib(cibText())), false);
});
