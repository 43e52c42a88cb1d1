import { test } from 'tap';
import { levelsWithoutArbiter, objectsToUnregister } from '../../../../lib/cluster/change/unregister';
import type { Cib } from '../../../../lib/pacemaker/cib';
import { usual } from '../sources';
import {
  arbiter,
  arbiterParams,
  bothNodes,
  cluster,
  device,
  ipmi,
  level,
  lines,
  ownDevices,
  ownLevels,
  planned,
  registration,
  request,
} from './clusters';

const registered = (levels = ownLevels, devices = ownDevices) => cluster([arbiter, ...devices], levels);
const [mn1Level = ''] = ownLevels;
const [mn1Device = ''] = ownDevices;
const whole = ['mn1 1: fence-xcatha,fence-mn1', 'mn2 1: fence-xcatha,fence-mn2'];

test('the arbiter is put in front of devices that are there already', async (t) => {
  t.same(registration(await cluster(ownDevices), bothNodes).changes, [
    'add fence-xcatha (fence_xcatha), which decides whether a node may fence another one',
    'add fencing level for mn1: fence-xcatha,fence-mn1',
    'add fencing level for mn2: fence-xcatha,fence-mn2',
  ]);
});

test('a registered arbiter is updated to a new virtual address, even without --fence', async (t) => {
  t.same(registration(await registered(), bothNodes).changes, []);
  t.same(registration(await registered(), [], { ...usual, ip: '10.0.0.101' }).changes, [
    'change fence-xcatha ip from 10.0.0.100 to 10.0.0.101',
  ]);
  const grown = await registered([mn1Level, level('mn2', 1, 'fence-xcatha,fence-mn2,pdu')]);
  t.same(registration(grown, bothNodes).changes, [], 'a level that has more devices by now stays');
});

test("the arbiter's pcmk_host_list has only the nodes that have a fencing level", async (t) => {
  const hosts = ({ model }: ReturnType<typeof registration>) =>
    model.arbiter?.devices[0]?.params.settings.find(({ name }) => name === 'pcmk_host_list')?.value;
  t.equal(hosts(registration(await cluster(ownDevices), [request('mn1')])), 'mn1');
  const { pcmk_host_list: _, ...unlimited } = arbiterParams;
  const older = await cluster(
    [device('fence-xcatha', 'fence_xcatha', unlimited, { 'failure-timeout': '5min' }), ...ownDevices],
    ownLevels,
  );
  t.same(registration(older).changes, ['set fence-xcatha pcmk_host_list=mn1,mn2']);
  const third = registration(await registered(), [request('mn3')]);
  t.equal(third.changes.at(-1), 'change fence-xcatha pcmk_host_list from mn1,mn2 to mn1,mn2,mn3');
  const forAll = registration(await registered(), [request('all')]);
  t.equal(hosts(forAll), undefined);
  t.same(
    forAll.outdated.map(({ attributes }) => attributes.name),
    ['pcmk_host_list'],
  );
});

test('a level that has lost its device is repaired', async (t) => {
  const emptied = [mn1Level, level('mn2', 1, 'fence-xcatha')];
  t.same(registration(await registered(emptied)).changes, [
    'change fencing level 1 for mn2 from fence-xcatha to fence-xcatha,fence-mn2',
  ]);
  t.same(planned(await registered(emptied, [mn1Device]), bothNodes), whole, 'with a device that --fence adds');
  t.same(planned(await registered([mn1Level, level('mn2', 1, 'fence-xcatha,deleted')])), whole);
  t.same(planned(await registered([mn1Level, level('mn2', 1, 'fence-mn2,fence-xcatha')])), whole);
  t.same(planned(await registered([])), whole, 'also when all levels are gone');
  const renamed = await registered(emptied, [mn1Device, ipmi('bmc2', 'mn2')]);
  t.equal(planned(renamed)[1], 'mn2 1: fence-xcatha,bmc2');
  const twoSupplies = await registered(emptied, [mn1Device, ipmi('pdu-a', 'mn2'), ipmi('pdu-b', 'mn2')]);
  t.equal(planned(twoSupplies)[1], 'mn2 1: fence-xcatha,pdu-a,pdu-b', 'both power supplies are in one level');
});

test('an empty level for which there is no device is removed', async (t) => {
  const carried = registration(await registered([...ownLevels, level('mn2', 2, 'fence-xcatha')]));
  t.same(carried.changes, ['remove fencing level 2 for mn2, which has no fencing device']);
  t.same(
    carried.outdated.map(({ attributes }) => attributes.id),
    ['fence-mn2-level-2'],
  );
});

test("nothing is added to an administrator's own fencing topology", async (t) => {
  const own = ['mn1', 'mn2'].map((node) => level(node, 1, `fence-${node}`, `fl-${node}-1`));
  const carried = registration(await cluster(ownDevices, own), bothNodes);
  t.same([carried.changes, carried.model.arbiter], [[], undefined]);
  t.match(carried.kept.at(-1), /^the fencing topology, without fence-xcatha: /);
  t.same(registration(await registered(own), bothNodes).changes, []);
});

function removed(cib: Cib) {
  return objectsToUnregister(cib).map(({ attributes }) => attributes.id);
}

test("a removal deletes xcatha's fencing levels, and only removes the arbiter from those that were edited", async (t) => {
  t.same(removed(await registered()), ['fence-mn1-level-1', 'fence-mn2-level-1', 'fence-xcatha']);
  const grown = await registered([
    mn1Level,
    level('mn2', 1, 'fence-xcatha,fence-mn2,pdu'),
    level('mn2', 2, 'fence-xcatha'),
  ]);
  t.same(removed(grown), ['fence-mn2-level-2', 'fence-xcatha']);
  t.same(lines(levelsWithoutArbiter(grown)), ['mn1 1: fence-mn1', 'mn2 1: fence-mn2,pdu']);
});
