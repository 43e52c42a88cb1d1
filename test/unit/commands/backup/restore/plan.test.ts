import { join } from 'node:path';
import { test } from 'tap';
import { restorePlan, restoreWarnings } from '../../../../../lib/commands/backup/restore/plan';
import {
  type RestoreTarget,
  restoreObstacle,
  unmountedProblem,
} from '../../../../../lib/commands/backup/restore/rules';
import { setupOptionsForRestore } from '../../../../../lib/commands/backup/running-pair';
import { canonicalCommandLine, readOptions } from '../../../../../lib/commands/setup/read-options';
import type { DrbdContext } from '../../../../../lib/features/drbd/preflight';
import { findingText } from '../../../../../lib/findings/finding';
import { requestedSettings } from '../../../../../lib/inspection/facts/settings';
import { Journal } from '../../../../../lib/journal/journal';
import { printed } from '../../../support';
import { clusterOf } from '../../check/samples';
import { options, record, sampleContext } from '../../setup/samples';

const restore = { path: '/backups/dump', shares: [], kept: [], records: [] };

const drbdValues = { set: 'set-1', first: 'mn1', device: '/dev/sdb', addresses: 'mn1=10.9.0.1 mn2=10.9.0.2' };
const drbdRecord = Object.entries(drbdValues).map(
  ([name, value]) => `<nvpair id="d-${name}" name="xcatha-drbd-${name}" value="${value}"/>`,
);
const filesystem = `<primitive id="fs-xcat" class="ocf" provider="heartbeat" type="Filesystem">
  <instance_attributes id="fs"><nvpair id="fs-directory" name="directory" value="/shared/xcat"/></instance_attributes></primitive>`;

/** The recorded pair on DRBD, where nothing has mounted the file system. */
function drbdPair() {
  return clusterOf({
    cib: (text) =>
      text
        .replace(
          '</crm_config>',
          `<cluster_property_set id="xcatha-drbd">${drbdRecord.join('')}</cluster_property_set>$&`,
        )
        .replace('</resources>', `${filesystem}$&`),
    mon: (text) => text.replaceAll('role="Started"', 'role="Stopped"'),
  });
}

test('a restore onto DRBD formats first and hands the disk over; a registered group is never registered again', async (t) => {
  const stepsOf = (changes: Partial<DrbdContext>) => {
    const context = sampleContext(join(t.testdirName, 'journal'), { options: { ...options, restore }, ...changes });
    const ids = restorePlan.filter((step) => step.applies?.(context) ?? true).map(({ id }) => id);
    return ids.filter((id) => /drbd|group|register|restore/.test(id));
  };
  const drbd = { part: 'first' } as DrbdContext['drbd'];
  t.same(stepsOf({ drbd }), [
    'drbd',
    'restore-files',
    'restore-tables',
    'restore-disarm',
    'restore-missing',
    'drbd-release',
    'register',
  ]);
  const ofBackup = { options: { ...options, restore: { ...restore, backup: { files: [] } } } };
  const context = sampleContext(join(t.testdirName, 'journal'), ofBackup as Partial<DrbdContext>);
  const ids = restorePlan.filter((step) => step.applies?.(context) ?? true).map(({ id }) => id);
  t.same(
    ids.filter((id) => /disarm|links/.test(id)),
    ['restore-disarm', 'links'],
    'xcatd never has an armed backup',
  );
  t.same(stepsOf({ registered: true }), [
    'stop-group',
    'restore-files',
    'restore-tables',
    'restore-disarm',
    'restore-missing',
    'start-group',
  ]);
});

test("an interrupted restore is not resumed as a set-up, and a completed one is removed from the journal's options", async (t) => {
  const path = join(t.testdir(), 'journal');
  const journal = Journal.begin(
    { options: { ...options, restore }, mode: 'create', node: 'mn1', set: 's' },
    undefined,
    path,
  );
  await journal.begin('restore-files');
  t.not(canonicalCommandLine(Journal.read(path)?.options ?? options), canonicalCommandLine(options));
  await journal.complete();
  t.same(Journal.read(path)?.options, options);
});

const target = {
  options: { directory: '/shared/xcat' },
  source: '/backups/xcatha-20270101T030000Z',
  hadDrbd: true,
  ownFileSystem: undefined,
  set: undefined,
  unfinishedOn: undefined,
  oldData: { inTheWay: [], kept: [] },
};

test("a restore refuses the node's root file system, with advice on making the storage available", async (t) => {
  const cluster = await drbdPair();
  const refusal = (changes: Partial<RestoreTarget>) =>
    printed(unmountedProblem)({ ...target, cluster, ownFileSystem: 'the root file system of this node', ...changes });
  t.match(
    refusal({}),
    /fs-xcat does not run: have the cluster mount it: crm resource start fs-xcat and crm resource cleanup/,
  );
  t.match(refusal({}), /only if the file system or both DRBD disks are beyond repair, see "Destroyed storage"/);
  const removed = await clusterOf({
    cib: (text) => text.replaceAll('g-xcat', 'other'),
    mon: (text) => text.replaceAll('g-xcat', 'other'),
  });
  t.match(refusal({ cluster: removed }), /mount the storage there, or name a blank disk with --drbd/);
  t.equal(refusal({ cluster: removed, options: { directory: '/shared/xcat', drbd: '/dev/sdb' } }), undefined);
  t.equal(refusal({ ownFileSystem: undefined }), undefined);
});

test('the options saved in a backup are valid set-up options', async (t) => {
  const extraVips = ['10.1.0.100/24,eth1,xcatmn-bmc', 'fd00::100/64,eth0'];
  const saved = setupOptionsForRestore(
    requestedSettings({ ...options, extraVips }),
    { ...record, filesystem: { device: '/dev/drbd0', type: 'xfs' } },
    (await drbdPair()).cib,
  );
  const drbdAddresses = ['mn1=10.9.0.1', 'mn2=10.9.0.2'];
  t.has(readOptions(saved), {
    ip: options.ip,
    extraVips,
    fstype: 'xfs',
    drbdAddresses,
  });
  t.notOk(saved.device, 'the DRBD device is not saved as --device');
});

test('a restore onto new hosts warns of the storage options that it does not take from the backup', async (t) => {
  const journal = join(t.testdirName, 'journal');
  const warningsOf = (saved: object, changes: Partial<DrbdContext> = {}, given = {}) => {
    const backup = {
      options: { directory: '/old', ...saved },
      shares: [],
      versions: sampleContext(journal).versions,
      trees: {},
    };
    const context = sampleContext(journal, {
      options: { ...options, ...given, restore: { ...restore, backup } },
      attachments: [],
      ...changes,
    });
    return restoreWarnings(context).map(findingText).join('\n');
  };
  const disk = { device: '/dev/sdb', fstype: 'xfs' };
  const filesystem = { device: '/dev/sdc', type: 'xfs' };
  t.match(
    warningsOf(disk),
    /^not restored: --device \/dev\/sdb --fstype xfs, so the cluster will neither mount \/shared .*give --device/,
  );
  t.match(warningsOf({ after: 'fs-site' }), /^not restored: --after fs-site, so/);
  t.match(warningsOf({ drbd: '/dev/sdb' }), /^not restored: --drbd \/dev\/sdb, so/);
  const tuned = { ...disk, mountOptions: 'noatime' };
  t.match(warningsOf(tuned), /--fstype xfs --mount-options noatime, so/);
  t.match(warningsOf(tuned, { filesystem }), /^not restored: --mount-options noatime\W+give whichever/);
  const replicated = { drbd: '/dev/sdb', drbdAddresses: ['mn1=10.9.0.1', 'mn2=10.9.0.2'], fstype: 'xfs' };
  t.match(
    warningsOf(replicated, { filesystem: { device: '/dev/drbd0', type: 'ext4' } }, { drbd: '/dev/sdc' }),
    /^not restored: --drbd-address mn1=10.9.0.1 --drbd-address mn2=10.9.0.2 --fstype xfs\W/,
  );
  t.equal(warningsOf(replicated, { filesystem }, replicated), '', 'they are given again');
  t.equal(warningsOf(replicated, { filesystem: { ...filesystem, type: 'ext4' } }), '', 'the new pair has no DRBD');

  t.equal(warningsOf({}), '', 'the pair had no storage resource');
  t.equal(warningsOf(disk, { filesystem }), '', 'the new pair has a device');
  t.equal(warningsOf(tuned, { filesystem: { ...filesystem, options: 'relatime' } }), '', 'it has mount options');
  t.equal(warningsOf(disk, { after: 'fs-site' }), '', 'it follows a resource of the site');
  t.equal(warningsOf(disk, { registered: true }), '', 'a registered pair keeps its resources');
});

test('a restore names the units, paths and addresses of the backup that the pair will not have', async (t) => {
  const { versions, address } = sampleContext(join(t.testdirName, 'journal'));
  const saved = { units: ['munge', 'slurmctld:critical'], extraVips: ['10.1.0.100/24,eth1', '10.2.0.100,eth2'] };
  const backup = { options: saved, shares: ['/srv/a', '/srv/b'], versions, trees: { 'shares.tar': ['/srv/a'] } };
  const context = sampleContext(join(t.testdirName, 'journal'), {
    options: { ...options, restore: { ...restore, backup } },
    attachments: [{ path: '/srv/a', source: '/shared/srv/a' }],
    units: [{ name: 'munge', critical: false }],
    extraVips: [{ ...address, ip: '10.1.0.100' }],
  });
  t.strictSame(restoreWarnings(context).map(findingText), [
    'the backup does not record whether these were being written while it copied them: /srv/a',
    'not restored: --unit slurmctld:critical; install it on both nodes, then add it with xcatha-setup',
    'the pair no longer shares /srv/b: its saved data goes to /shared/srv/b, unused',
    'the backup names 10.2.0.100, which the pair no longer has: afterwards run xcatha-setup retire --extra-vip 10.2.0.100',
  ]);
});

test("a restore from a dump says that the server's other databases do not come back", async (t) => {
  const warningsOf = (database) =>
    restoreWarnings(sampleContext(join(t.testdirName, 'journal'), { database, options: { ...options, restore } }))
      .map(findingText)
      .join('\n');
  for (const database of ['postgresql', 'mariadb']) t.match(warningsOf(database), /other databases.*Slurm's/);
  t.notMatch(warningsOf('sqlite'), 'other databases');
});

test('the early plan of a restore from a dump asks for the password that the run may need', async (t) => {
  const early = { ...restore, isPreview: true };
  const warningsOf = (database, changes) =>
    restoreWarnings(sampleContext(join(t.testdirName, 'journal'), { database, options: { ...options, ...changes } }))
      .map(findingText)
      .join('\n');
  t.match(warningsOf('postgresql', { restore: early }), '--database-password-file');
  t.notMatch(warningsOf('postgresql', { restore: early, databasePasswordFile: '/root/password' }), 'password');
  t.notMatch(warningsOf('postgresql', { restore }), 'password', 'after the stop, the preflight knows');
  t.notMatch(warningsOf('sqlite', { restore: early }), 'password');
  t.intercept(process, 'env', { value: { ...process.env, XCATPGPW: 'secret' } });
  t.notMatch(warningsOf('postgresql', { restore: early }), 'password', 'it is in the environment');
});

const withRole = (id: string, role: string) => (text: string) =>
  text.replace(
    RegExp(`<\\w+ [^>]*id="${id}"[^>]*>`),
    `$&<meta_attributes id="${id}-by-hand"><nvpair id="${id}-role" name="target-role" value="${role}"/></meta_attributes>`,
  );
const stop = withRole('g-xcat', 'Stopped');
const stopped = (text: string) =>
  text.replaceAll('role="Started"', 'role="Stopped"').replaceAll(/<node [^>]*cached[^>]*>/g, '');
const unmanaged = (text: string) => text.replaceAll('managed="true"', 'managed="false"');
const withData = { set: 's', oldData: { inTheWay: ['/.xcatha', '/etc/xcat'], kept: ['/install', '/tftpboot'] } };
const replacing = { options: { ...target.options, replace: true } };

async function obstacle(edits: Parameters<typeof clusterOf>[0], changes: Partial<RestoreTarget> = withData) {
  return printed(restoreObstacle)({ ...target, cluster: await clusterOf(edits), ...changes });
}

test('old data is refused without --replace, whether or not the group runs', async (t) => {
  for (const edits of [{}, { cib: stop }, { cib: stop, mon: stopped }]) {
    t.match(await obstacle(edits), /never overwrites data: .*--tables.*xcatha-setup restore \/backups\/\S+ --replace/);
    t.equal(await obstacle(edits, { ...withData, ...replacing }), undefined);
  }
});

test('without old data, only a running or unmanaged group is an obstacle', async (t) => {
  t.equal(await obstacle({ mon: stopped }, {}), undefined);
  t.match(await obstacle({}, {}), /runs on mn2 with its data: if that data is lost, add --replace/);
  t.equal(await obstacle({}, replacing), undefined);
});

test('in maintenance, a restore says to end it first', async (t) => {
  for (const edits of [{ mon: unmanaged }, { cib: stop, mon: (text: string) => unmanaged(stopped(text)) }])
    for (const data of [{ ...withData, ...replacing }, {}]) {
      const text = await obstacle(edits, data);
      t.match(text, /to let the cluster stop and start g-xcat for the restore, crm resource manage/);
      t.notMatch(text, 'when the work is done');
    }
});

test("another node's unfinished restore is not taken for old data", async (t) => {
  const refusal =
    /restore on mn1 has not finished .*: finish it or roll it back there; only if that host is lost, add --replace/;
  const begun = { ...withData, unfinishedOn: 'mn1' };
  const lost = (text: string) => stopped(text).replace(/(<node name="mn1" [^>]*?)online="true"/, '$1online="false"');
  t.match(await obstacle({ cib: stop, mon: lost }, begun), refusal);
  t.match(
    await obstacle({ cib: stop, mon: stopped }, { ...begun, ...replacing }),
    refusal,
    'while that host is online',
  );
  t.equal(await obstacle({ cib: stop, mon: lost }, { ...begun, ...replacing }), undefined);
});
