import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as setFileTimeout, test } from 'tap';
import { setMainAddress, withPreferredNode } from '../../lib/cluster/change/main-address';
import { planRegistration } from '../../lib/cluster/change/register';
import { enableGroup, writeTargetRole } from '../../lib/cluster/change/resource-settings';
import { pinStorage, unpinStorage } from '../../lib/cluster/change/storage-pin';
import { unregister } from '../../lib/cluster/change/unregister';
import { readClusterStatus } from '../../lib/cluster/state/status';
import { findPeerMount } from '../../lib/cluster/state/storage';
import { commandLines, remedySteps } from '../../lib/findings/remedy';
import { queryCib } from '../../lib/pacemaker/access';
import { findResource, metaOf } from '../../lib/pacemaker/cib';
import { readFencing } from '../../lib/pacemaker/fencing/topology';
import { templates, usual } from '../unit/cluster/sources';
import { checked, goodFacts } from '../unit/commands/check/samples';
import { all, cibFile, type Edit, location, placeOf, replace, runningCluster, setting, settled } from './takeover-cib';

// What a removal, a restore and an address change do to the CIB, with Pacemaker's own tools. This runs in a node's image: see in-image.ts.
setFileTimeout(0);

const access = { cibFile };
const pair = runningCluster();
const current = () => readFileSync(cibFile, 'utf8');

const withoutDrbd = replace(/<rsc_\w+ id="fs-xcat-(after|with)-drbd(-start)?"[^>]*>/g, '');
const withoutStickiness = replace(/<nvpair id="fs-xcat-meta_attributes-resource-stickiness"[^>]*>/, '');
const inOwnGroup = all(
  replace(/<primitive id="fs-xcat".*?<\/primitive>/s, '<group id="disks">$&</group>'),
  replace(/(first|with-rsc)="fs-xcat"/g, '$1="disks"'),
);

const storages: Readonly<Record<string, Edit>> = {
  'the fs-xcat of an earlier release': all(withoutDrbd, location('own', 'fs-xcat', '1')),
  "a site's group that prefers the peer": all(withoutDrbd, inOwnGroup, location('own', 'disks', '50')),
  'a DRBD disk whose promoted role prefers the peer': location(
    'own',
    'drbd-xcat-clone',
    '50',
    'mn2',
    'role="Promoted"',
  ),
};

async function removeGroup(): Promise<string> {
  settled(setting('g-xcat', 'target-role', 'Stopped')(current()));
  await unregister({}, access);
  return settled(current());
}

for (const [storage, edit] of Object.entries(storages)) {
  test(`during a removal, ${storage} stays on the removing node until that node has finished`, async (t) => {
    t.equal(placeOf(settled(all(withoutStickiness, edit)(pair))), 'mn1');
    await pinStorage('mn1', access);
    const pinned = current();
    await pinStorage('mn1', access);
    t.equal(current().split('<rsc_location').length, pinned.split('<rsc_location').length, 'a rerun adds nothing');
    t.equal(placeOf(await removeGroup(), ['fs-xcat']), 'mn1');
    await unpinStorage('mn2', access);
    t.equal(placeOf(settled(current()), ['fs-xcat']), 'mn1', "the peer's removal does not release it");
    await unpinStorage('mn1', access);
    t.notMatch(current(), 'xcatha-remove');
    t.equal(placeOf(settled(current()), ['fs-xcat']), 'mn2', 'only the constraint has held it');
  });
}

test('a pair whose removal was killed before the stop still fails over', async (t) => {
  writeFileSync(cibFile, pair);
  await pinStorage('mn1', access);
  t.equal(placeOf(settled(current(), '--node-fail=mn1')), 'mn2');
});

test('storage that the cluster has mounted on the peer is found, with the resource to move', async (t) => {
  settled(all(withoutDrbd, inOwnGroup)(pair));
  const cluster = { cib: await queryCib(access), situation: await readClusterStatus(access) };
  t.same(findPeerMount({ ...cluster, node: 'mn2' }, usual.directory), { resource: 'disks', node: 'mn1' });
  t.equal(findPeerMount({ ...cluster, node: 'mn1' }, usual.directory), undefined);
  t.equal(findPeerMount({ ...cluster, node: 'mn2' }, '/elsewhere'), undefined);
});

test('every arbiter changes its address with the group, also in a rollback', async (t) => {
  const [from, to] = [
    { ip: usual.ip, hostname: 'old', prefix: 24 },
    { ip: '10.0.0.77', hostname: 'new', prefix: 24 },
  ];
  const ownArbiter = replace('</resources>', '<primitive id="judge" class="stonith" type="fence_xcatha"/>$&');
  writeFileSync(cibFile, all(ownArbiter, setting('judge', 'ip', from.ip, 'instance_attributes'))(pair));
  const watched = async () =>
    readFencing(await queryCib(access)).devices.flatMap(({ kind, params }) => (kind === 'arbiter' ? params.ip : []));
  await setMainAddress(from, to, true, access);
  t.same(await watched(), [from.ip, from.ip], 'while the new address is only a further one');
  await setMainAddress(to, from, false, access);
  t.same(await watched(), [to.ip, to.ip]);
  await setMainAddress(from, to, true, access);
  t.same(await watched(), [from.ip, from.ip]);
});

test('a group that has stopped for an address change starts on the same node again', async (t) => {
  const restarted = () => {
    const stopped = settled(setting('g-xcat', 'target-role', 'Stopped')(current()));
    return placeOf(settled(replace('value="Stopped"', 'value="Started"')(stopped)));
  };
  settled(all(withoutDrbd, withoutStickiness, location('own', 'g-xcat', '50'))(pair));
  const running = current();
  t.equal(restarted(), 'mn2', 'on its own, it would move');
  writeFileSync(cibFile, running);
  await withPreferredNode('mn1', async () => void t.equal(restarted(), 'mn1'), access);
  t.notMatch(current(), 'restarts-here');
});

test('a group that a restore has stopped starts again, even if a member has its own target-role', async (t) => {
  const stoppedOutsider = all(
    replace('</resources>', '<primitive id="own" class="ocf" provider="pacemaker" type="Dummy"/>$&'),
    setting('own', 'target-role', 'Stopped'),
  );
  // `crm resource restart xcat-services` leaves the first, and `crm resource stop g-xcat` the second.
  const roles = all(setting('xcat-services', 'target-role', 'Started'), setting('g-xcat', 'target-role', 'Stopped'));
  settled(all(stoppedOutsider, roles)(pair));
  await writeTargetRole('g-xcat', true, access);
  for (const run of ['first', 'second']) {
    await enableGroup('g-xcat', access);
    t.equal(placeOf(settled(current())), 'mn1', `the group runs after the ${run} call`);
  }
  t.equal(
    metaOf(findResource(await queryCib(access), 'own'))['target-role'],
    'Stopped',
    'other resources stay stopped',
  );
});

test('a setting for a resource that does not exist is refused', async (t) => {
  settled(pair);
  await t.rejects(writeTargetRole('absent', true, access), { id: 'cluster-refused' });
});

for (const shell of ['crm', 'pcs'] as const) {
  test(`the ${shell} commands that check prints for the arbiter leave the set-up nothing to change`, async (t) => {
    const withoutArbiter = all(
      replace(/<primitive id="fence-xcatha".*?<\/primitive>/s, ''),
      replace(/<fencing-topology>.*<\/fencing-topology>/s, ''),
      replace(/<status>.*<\/status>/s, '<status/>'),
    )(pair);
    writeFileSync(cibFile, withoutArbiter);
    const facts = await goodFacts({}, { cib: () => withoutArbiter });
    const { remedy } = checked(facts).find(({ id }) => id === 'fencing-tie');
    const script = remedySteps(remedy).flatMap((step) => commandLines(step, shell));
    const launcher = `#!/node\nrequire(${JSON.stringify(join(__dirname, '../../xcatha.js'))});\n`;
    writeFileSync('/usr/sbin/fence_xcatha', launcher, { mode: 0o755 });
    // The image lacks the other agents, about which crm would ask.
    const onFile = `pcs() { command pcs -f ${cibFile} "$@"; }; crm() { command crm --force "$@"; }`;
    const env = { PATH: '/usr/sbin:/usr/bin', CIB_file: cibFile };
    execFileSync('sh', ['-ec', [onFile, ...script].join('\n')], { env, stdio: 'pipe', encoding: 'utf8' });
    t.match(current(), 'type="fence_xcatha"');
    const options = { ...usual, ip: facts.settings.ip, nic: undefined };
    const { changes } = await planRegistration({ options, templates }, access);
    t.strictSame(
      changes.filter((change) => change.includes('fence')),
      [],
    );
  });
}
