import { test } from 'tap';
import { levelsWithoutArbiter, objectsToUnregister } from '../../../../lib/cluster/change/unregister';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { formats, render } from '../../../../lib/cluster/configuration/render';
import { addedDeviceNvpairs } from '../../../../lib/cluster/fencing/edits';
import { fencingGap } from '../../../../lib/cluster/fencing/gaps';
import { plannedFencing } from '../../../../lib/cluster/fencing/plan';
import type { FenceDeviceSpec } from '../../../../lib/cluster/fencing/request';
import { fencingWarnings, gapWarnings, requireFencing } from '../../../../lib/cluster/fencing/review';
import { parseMetadata, parseMsgwaitMs } from '../../../../lib/cluster/fencing/traits';
import type { Cib } from '../../../../lib/pacemaker/cib';
import { deviceOf, readFencing } from '../../../../lib/pacemaker/fencing/topology';
import { sectionOf, templates, usual } from '../sources';
import {
  arbiter,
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

// What a site had for fencing before xcatha still works afterwards.

const sbd = device('sbd', 'fence_sbd');
const kdump = device('kdump', 'fence_kdump');
const diskless = { 'have-watchdog': 'true', 'stonith-watchdog-timeout': '10s' };
const quorumDevice = 'quorum {\n  device {\n    model: net\n  }\n}\n';
const slowDisk = { cutsStorage: false, needsUnfencing: false, msgwaitMs: 120_000 };

function ofMn1(levels: string[]) {
  return levels.filter((line) => line.startsWith('mn1 ')).map((line) => line.slice(4));
}

function settings(cib: Cib, fences: FenceDeviceSpec[] = []) {
  return registration(cib, fences).changes.flatMap(
    (line) => /^(?:set|change) (?!fencing level)[^,]*/.exec(line)?.[0] ?? [],
  );
}

/** Why the set-up refuses; undefined where it does not. */
function refusal(cib: Cib, fences: FenceDeviceSpec[] = [], corosync = '') {
  try {
    requireFencing(cib, plannedFencing(readFencing(cib), fences), ['mn1', 'mn2'], corosync);
    return undefined;
  } catch (error) {
    return String(error);
  }
}

test('new levels name every device that could fence the node before', async (t) => {
  t.same(ofMn1(planned(await cluster([sbd, kdump, ipmi('bmc2', 'mn2')], [], diskless), bothNodes)), [
    '1: kdump',
    '2: fence-xcatha,fence-mn1',
    '3: fence-xcatha-2,sbd',
    '4: watchdog',
  ]);
  t.same(planned(await cluster([ipmi('bmc1', 'mn1')]), [request('all', 'fence_sbd')]), [
    '. 1: fence-xcatha,fence-all',
    'mn1 1: fence-xcatha,fence-all',
    'mn1 2: fence-xcatha-2,bmc1',
  ]);
  const disabled = device('sbd', 'fence_sbd', {}, { 'target-role': 'Stopped' });
  const onlyMn2 = device('watchdog', 'fence_watchdog', { pcmk_host_list: 'mn2' });
  t.same(ofMn1(planned(await cluster([disabled, onlyMn2], [], diskless), bothNodes)), ['1: fence-xcatha,fence-mn1']);
});

test('SBD and the watchdog are added to the levels of an earlier release, and the watchdog stays last', async (t) => {
  const earlier = await cluster([arbiter, ...ownDevices, sbd, ipmi('pdu', 'mn1')], ownLevels, diskless);
  t.same(ofMn1(planned(earlier)), ['1: fence-xcatha,fence-mn1', '2: fence-xcatha-2,sbd', '3: watchdog']);
  const last = await cluster([arbiter, ...ownDevices, sbd], [...ownLevels, level('mn1', 5, 'watchdog')], diskless);
  t.same(ofMn1(planned(last)), ['1: fence-xcatha,fence-mn1', '5: fence-xcatha-2,sbd', '6: watchdog']);
});

test('a node that gets its first own device keeps the device for all nodes as its second level', async (t) => {
  const forAll =
    '<fencing-level id="fence-all-level-1" target-pattern="." index="1" devices="fence-xcatha,fence-all"/>';
  const cib = await cluster([arbiter, device('fence-all', 'fence_pve')], [forAll]);
  t.same(ofMn1(planned(cib, [request('mn1')])), ['1: fence-xcatha,fence-mn1', '2: fence-xcatha-2,fence-all']);
});

test("a new device that the site's own levels would not use is pointed out", async (t) => {
  const cib = await cluster([sbd], [level('mn1', 1, 'sbd', 'own')]);
  t.match(fencingWarnings(cib, bothNodes), [/^the fencing levels of mn1 do not name fence-mn1/]);
});

test('a member without a device causes a warning, and one with a device does not', async (t) => {
  const fencing = readFencing(await cluster(ownDevices));
  t.match(gapWarnings(fencing, ['mn1', 'mn2', 'q3'], ''), [{ evidence: /^no device fences q3, so while q3 is lost/ }]);
});

test('neither kdump alone nor diskless SBD on two nodes without a quorum device counts as fencing', async (t) => {
  t.match(refusal(await cluster([kdump])), /mn1 has no fencing device but kdump/);
  t.match(refusal(await cluster([]), [request('all', 'fence_kdump')]), /but kdump/);
  t.match(refusal(await cluster([kdump, ...ownDevices], [level('mn1', 1, 'kdump', 'own')])), /give it a fencing level/);
  t.equal(refusal(await cluster([kdump]), bothNodes), undefined);
  t.match(refusal(await cluster([], [], diskless)), /needs a quorum device/);
  t.equal(refusal(await cluster([], [], diskless), [], quorumDevice), undefined);
});

test('a device behind the arbiter gets its "reboot" settings copied to "off"', async (t) => {
  const slow = ipmi('fence-mn1', 'mn1', { pcmk_reboot_timeout: '3min', pcmk_reboot_retries: '4' });
  const decided = ipmi('fence-mn2', 'mn2', {
    pcmk_reboot_timeout: '200',
    pcmk_off_timeout: '90',
    pcmk_on_timeout: '90',
  });
  t.same(settings(await cluster([slow, decided, device('sbd', 'external/sbd')]), bothNodes), [
    'set fence-mn1 pcmk_off_retries=4',
    'set fence-mn1 pcmk_off_timeout=3min',
    'set fence-mn1 pcmk_on_timeout=3min',
    'set sbd pcmk_off_action=reboot',
  ]);
  t.same(
    settings(await cluster([sbd], [], { 'stonith-action': 'off' }), bothNodes),
    [],
    'unless nodes are to stay off',
  );
  t.same(settings(await cluster([device('sbd', 'fence_sbd', { pcmk_reboot_action: 'off' })]), bothNodes), []);
  const requested = plannedFencing(readFencing(await cluster([])), [
    request('mn1', 'fence_x', { pcmk_reboot_timeout: '180' }),
  ]);
  t.match(deviceOf(requested, 'fence-mn1')?.params, { pcmk_off_timeout: '180' });
});

test("SBD's timeouts cover the disk's msgwait", async (t) => {
  t.equal(
    parseMsgwaitMs('Timeout (watchdog) : 5\nTimeout (msgwait)  : 10\n==Dumping\nTimeout (msgwait)  : 120\n'),
    120_000,
  );
  t.equal(parseMsgwaitMs('== disk /dev/x unreadable!'), undefined);
  const added = plannedFencing(readFencing(await cluster([])), [{ ...request('all', 'fence_sbd'), traits: slowDisk }]);
  t.same(deviceOf(added, 'fence-all')?.params, {
    pcmk_off_action: 'reboot',
    pcmk_off_timeout: '144s',
    pcmk_reboot_timeout: '144s',
    power_timeout: '144',
  });
  const present = readFencing(await cluster([arbiter, sbd], [level('mn1', 1, 'fence-xcatha,sbd')]), { sbd: slowDisk });
  t.match(
    fencingGap(present, 'mn1', '')?.evidence,
    "sbd in level 1 times out after 60s (pcmk_off_timeout), within the disk's msgwait of 120s",
  );
  t.equal(fencingGap(plannedFencing(present, []), 'mn1', ''), undefined, 'the set-up repairs that');
});

test('tie_delay is raised to exceed every fencing delay', async (t) => {
  const delayed = async (params: Record<string, string>, properties = {}, more: string[] = []) =>
    settings(
      await cluster(
        [arbiter, ipmi('fence-mn1', 'mn1', params), ipmi('fence-mn2', 'mn2'), ...more],
        ownLevels,
        properties,
      ),
    );
  const raised = ['set fence-xcatha pcmk_off_timeout=120s', 'set fence-xcatha tie_delay=40s'];
  t.same(await delayed({ pcmk_delay_max: '30s' }), raised);
  t.same(await delayed({ pcmk_delay_base: 'mn1:30s;mn2:0' }), raised);
  t.same(await delayed({ pcmk_delay_base: '20', delay: '10' }), raised);
  t.same(await delayed({ pcmk_delay_max: '2s' }), []);
  const priority = { 'priority-fencing-delay': '30s' };
  t.same(await delayed({}, priority), [], 'priority-fencing-delay does nothing without priorities');
  t.same(
    await delayed({}, priority, [device('other', 'fence_x', { pcmk_host_list: 'mn3' }, { priority: '1' })]),
    raised,
  );
  t.same(await delayed({}, { 'stonith-timeout': '10s' }), ['set fence-xcatha pcmk_off_timeout=60s']);
});

test('priority-fencing-delay is kept, unless release 3e3a6b7 has set it', async (t) => {
  const property = { 'priority-fencing-delay': '15s' };
  t.same(registration(await cluster(ownDevices, [], property), bothNodes).outdated, []);
  const group = sectionOf(render(buildModel(usual), 'cib', templates), 'resources').replace(
    '<meta_attributes id="g-xcat-meta_attributes">',
    '$&<nvpair id="g-xcat-meta_attributes-priority" name="priority" value="10"/>',
  );
  const { outdated } = registration(await cluster([group, ...ownDevices], [], property), bothNodes);
  t.same(
    outdated.map(({ attributes }) => attributes.name),
    ['priority-fencing-delay'],
  );
});

test('a removal keeps any order of devices, and undoes what was set for the arbiter', async (t) => {
  const ordered = [level('mn1', 1, 'fence-xcatha,kdump'), level('mn1', 2, 'fence-xcatha,fence-mn1')];
  const cib = await cluster([arbiter, kdump, ...ownDevices], ordered);
  t.same(
    objectsToUnregister(cib).map(({ attributes }) => attributes.id),
    ['fence-xcatha'],
  );
  t.same(lines(levelsWithoutArbiter(cib)), ['mn1 1: kdump', 'mn1 2: fence-mn1']);
  const own = await cluster([arbiter, ...ownDevices], [level('mn1', 1, 'fence-xcatha,fence-mn1', 'fl-mn1-1')]);
  t.same(lines(levelsWithoutArbiter(own)), ['mn1 1: fence-mn1'], "a site's single level is kept too");
  const adapted = device('sbd', 'fence_sbd', { pcmk_off_action: 'reboot', devices: '/dev/x' }).replace(
    'sbd-params-pcmk',
    'sbd-xcatha-pcmk',
  );
  t.same(
    addedDeviceNvpairs(await cluster([adapted])).map(({ attributes }) => attributes.name),
    ['pcmk_off_action'],
  );
});

test('a later set-up puts the arbiter back into the levels that a removal has left', async (t) => {
  const left = await cluster([kdump, ...ownDevices], [level('mn1', 1, 'kdump'), level('mn1', 2, 'fence-mn1')]);
  t.same(ofMn1(planned(left, bothNodes)), ['1: kdump', '2: fence-xcatha,fence-mn1']);
});

test("storage fencing is recognised by the agent's meta-data", async (t) => {
  const traits = (on: string) =>
    parseMetadata(`<resource-agent><actions><action name="on" ${on}/></actions></resource-agent>`);
  t.same(await traits('on_target="1" automatic="1"'), { cutsStorage: true, needsUnfencing: true });
  t.same(await traits('automatic="1"'), { cutsStorage: true, needsUnfencing: false });
  t.same(await traits('automatic="0"'), { cutsStorage: false, needsUnfencing: false });
});

test('a storage device provides unfencing, may run on its own node, and comes after the power device', async (t) => {
  const storage = { ...request('mn1', 'fence_custom'), traits: { cutsStorage: true, needsUnfencing: true } };
  const model = buildModel(usual, { fences: [storage, request('all')] });
  for (const format of formats) {
    t.match(
      render(model, format, templates),
      /meta failure-timeout=5min provides=unfencing|name="provides" value="unfencing"/,
      format,
    );
    t.notMatch(render(model, format, templates), 'fence-mn1-not-on-mn1');
  }
  t.same(ofMn1(lines(model.arbiter?.levels ?? [])), ['1: fence-xcatha,fence-all', '2: fence-xcatha-2,fence-mn1']);
});

test('storage fencing alone is refused; on a pair that has it already, it is repaired and reported', async (t) => {
  const scsi = request('all', 'fence_scsi');
  t.match(
    refusal(await cluster([]), [scsi]),
    /mn1 can only be cut off from the storage, so it would keep the virtual address/,
  );
  t.equal(refusal(await cluster([]), [scsi, ...bothNodes]), undefined);
  const group = sectionOf(render(buildModel(usual), 'cib', templates), 'resources');
  const levels = ['mn1', 'mn2'].map((node) => level(node, 1, 'fence-xcatha,fence-all'));
  const earlier = await cluster([group, arbiter, device('fence-all', 'fence_scsi')], levels);
  t.match(
    fencingGap(readFencing(earlier), 'mn1', '')?.evidence,
    /^fence-all lacks the meta attribute provides=unfencing/,
  );
  t.equal(refusal(earlier), undefined);
  t.same(settings(earlier), ['set fence-all meta provides=unfencing', 'set fence-all failure-timeout=5min']);
});

test('each level has its own arbiter, since Pacemaker runs a device only once in a fencing', async (t) => {
  const tuned = arbiter.replace('</instance_attributes>', '<nvpair id="tie" name="tie_delay" value="15s"/>$&');
  const disabled = ipmi('fence-mn2', 'mn2', {}, { 'target-role': 'Stopped' });
  const earlier = await cluster(
    [tuned, ipmi('fence-mn1', 'mn1'), disabled, ipmi('pdu', 'mn2')],
    [...ownLevels, level('mn2', 2, 'fence-xcatha,pdu')],
  );
  t.match(fencingGap(readFencing(earlier), 'mn2', '')?.evidence, 'level 2 is never tried, since fence-xcatha has run');
  const { changes, model } = registration(earlier);
  t.same(changes, [
    'add fence-xcatha-2 (fence_xcatha), the arbiter for another fencing level',
    'change fencing level 2 for mn2 from fence-xcatha,pdu to fence-xcatha-2,pdu',
  ]);
  const copy = Object.fromEntries(
    model.arbiter?.devices[1]?.params.settings.map(({ name, value }) => [name, value]) ?? [],
  );
  t.match(copy, { ip: usual.ip, tie_delay: '15s', pcmk_host_list: 'mn1,mn2' });
  const surplus = await cluster(
    [arbiter, arbiter.replaceAll('fence-xcatha', 'fence-xcatha-2'), ...ownDevices],
    ownLevels,
  );
  t.same(registration(surplus).changes, ['remove fence-xcatha-2, which no fencing level needs']);
  t.same(
    objectsToUnregister(surplus)
      .map(({ attributes }) => attributes.id)
      .slice(-2),
    ['fence-xcatha', 'fence-xcatha-2'],
  );
});
