import { test } from 'tap';
import { fencingGap } from '../../../../lib/cluster/fencing/gaps';
import { levelsFor, readFencing, whyArbiterMustRefuse } from '../../../../lib/pacemaker/fencing/topology';
import { arbiter, cluster, device, ipmi, level, ownDevices, ownLevels } from '../../cluster/fencing/clusters';

const more = [
  device('fence-xcatha-2', 'fence_xcatha', { pcmk_host_list: 'mn2' }),
  device('ping', 'fence_heuristics_ping'),
  ipmi('off', 'mn2', {}, { 'target-role': 'Stopped' }),
  ipmi('idle', 'mn2', { pcmk_off_action: 'monitor' }),
];

async function withLevels(...levels: string[]) {
  return readFencing(await cluster([arbiter, ...ownDevices, ...more], levels));
}

test('the arbiter may report success if a real device must succeed after it', async (t) => {
  const safe = [
    ownLevels,
    [level('mn2', 1, 'fence-xcatha,ping,fence-mn2')],
    [level('mn1', 1, 'fence-xcatha'), level('mn2', 1, 'fence-xcatha,fence-mn2')],
    [level('mn2', 1, 'fence-xcatha,off'), level('mn2', 2, 'fence-xcatha-2,fence-mn2')],
    [level('mn2', 1, 'fence-xcatha,deleted'), level('mn2', 2, 'fence-xcatha-2,fence-mn2')],
    ['<fencing-level id="a" target-pattern="." index="1" devices="fence-xcatha"/>', ...ownLevels],
  ];
  for (const levels of safe) {
    const fencing = await withLevels(...levels);
    t.equal(whyArbiterMustRefuse(fencing, 'mn2', 'mn1'), undefined, levels.join(''));
    t.equal(fencingGap(fencing, 'mn2', ''), undefined);
  }
});

test('a topology in which no real device follows the arbiter is refused, and reported as a fencing gap', async (t) => {
  const unsafe = [
    [],
    [level('mn1', 1, 'fence-xcatha,fence-mn1')],
    [level('mn2', 1, 'fence-xcatha')],
    [level('mn2', 1, 'fence-xcatha,fence-xcatha')],
    [level('mn2', 1, 'fence-xcatha,ping')],
    [level('mn2', 1, 'fence-xcatha,idle')],
    [level('mn2', 1, 'fence-xcatha,off')],
    [level('mn2', 1, 'fence-xcatha,deleted')],
    [level('mn2', 1, 'fence-mn2,fence-xcatha')],
    [level('mn2', 1, 'fence-xcatha,fence-mn2'), level('mn2', 2, 'fence-xcatha')],
    ['<fencing-level id="a" target-pattern="mn" index="1" devices="fence-xcatha"/>'],
  ];
  for (const levels of unsafe) {
    const fencing = await withLevels(...levels);
    t.match(whyArbiterMustRefuse(fencing, 'mn2', 'mn1'), /mn2/, levels.join(''));
    t.match(fencingGap(fencing, 'mn2', '')?.evidence, /mn2/);
  }
  t.match(whyArbiterMustRefuse(await withLevels(...ownLevels), 'MN1', 'mn1'), /a node does not fence itself/);
});

test('a level is reported as a fencing gap if one of its devices cannot fence the node', async (t) => {
  const gap = async (resources: string[], devices: string, constraints = '') =>
    fencingGap(readFencing(await cluster(resources, [level('mn2', 1, devices)], {}, constraints)), 'mn2', '')?.evidence;
  const stopped = device('fence-xcatha', 'fence_xcatha', {}, { 'target-role': 'Stopped' });
  t.match(await gap([stopped, ...ownDevices], 'fence-xcatha,fence-mn2'), 'fence-xcatha in level 1 is disabled');
  t.match(await gap([arbiter, ...ownDevices], 'fence-xcatha,fence-mn1'), 'fence-mn1 in level 1 does not list mn2');
  const disabled = device('fence-mn2', 'fence_ipmilan', { pcmk_host_list: 'mn2' }, { 'target-role': 'Stopped' });
  t.equal(await gap([arbiter, disabled], 'fence-xcatha,fence-mn2'), 'mn2 cannot be fenced: fence-mn2 is disabled');
  const ban = '<rsc_location id="ban" rsc="fence-xcatha" node="mn1" score="-INFINITY"/>';
  t.match(await gap([arbiter, ...ownDevices], 'fence-xcatha,fence-mn2', ban), 'is banned from all other nodes');
});

test('levels select nodes as they do in Pacemaker', async (t) => {
  const selected = async (target: string) => {
    const fencing = await withLevels(`<fencing-level id="a" ${target} index="1" devices="fence-mn1"/>`);
    return ['mn1', 'mn2'].filter((node) => levelsFor(fencing, node).length > 0).join();
  };
  t.equal(await selected('target="MN2"'), 'mn2');
  t.equal(await selected('target-attribute="rack" target-value="a"'), 'mn1');
  t.equal(await selected('target-attribute="rack" target-value="b"'), '');
  t.equal(await selected('target-pattern="^mn[[:digit:]]$"'), 'mn1,mn2');
  t.equal(await selected('target-pattern="^[[:digit:]]"'), '');
  t.equal(await selected('target-pattern="mn\\d"'), '', 'POSIX has no \\d');
  t.equal(await selected('target-pattern="mn("'), '', 'an invalid pattern matches nothing');
});
