import * as fs from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import type * as Installation from '../../../../lib/features/drbd/installation';
import { resourceConflictProblem } from '../../../../lib/features/drbd/prerequisites';
import { parseOsRelease } from '../../../../lib/host/os-release';
import * as programs from '../../../../lib/host/programs/run';
import { sourceTree } from '../../support';

// What the set-up finds of DRBD on a node. The dump and the answers are those of drbdadm 9.34.0 on mn1.

const lib = '../../../../lib';
const dump = fs.readFileSync(join(sourceTree, 'test/unit/host/recorded/drbdadm-9-dump-all.output'), 'utf8');
const diskless = { code: 10, stderr: 'The sh-md-dev command requires a local disk, but the configuration gives none.' };
const recorded = {
  '--dry-run dump': { stdout: dump },
  'sh-ll-dev client': { stdout: 'none' },
  'sh-md-dev client': diskless,
  'sh-ll-dev mixed/0': { stdout: 'none' },
  'sh-md-dev mixed/0': diskless,
  'sh-ll-dev mixed/1': { stdout: '/dev/sdc' },
  'sh-md-dev mixed/1': { stdout: '/dev/sdd' },
  'sh-ll-dev lower': { stdout: '/dev/sdi' },
  'sh-md-dev lower': { stdout: '/dev/sdi' },
  'sh-ll-dev pvc/0': { stdout: 'none' },
  'sh-md-dev pvc/0': diskless,
};

function resources(t: Test, changed = {}) {
  const run = async (program: string, args: string[]) => {
    const answer = { ...recorded, ...changed }[args.join(' ')] ?? { code: 1, stderr: 'not recorded' };
    return { command: [program, ...args].join(' '), code: 0, stdout: '', stderr: '', ...answer };
  };
  return t
    .mockRequire<typeof Installation>(`${lib}/features/drbd/installation`, {
      'node:fs': { ...fs, existsSync: () => true },
      [`${lib}/host/programs/run`]: { ...programs, run },
    })
    .configuredResources();
}

test('diskless, stacked and floating resources, and those of other hosts, are listed with what they use', async (t) => {
  t.strictSame(await resources(t), [
    { name: 'client', isElsewhere: false, disks: [], minors: [0], ports: [7788] },
    { name: 'mixed', isElsewhere: false, disks: ['/dev/sdc', '/dev/sdd'], minors: [1, 2], ports: [7789] },
    { name: 'far', isElsewhere: true, disks: [], minors: [3], ports: [7790] },
    { name: 'lower', isElsewhere: false, disks: ['/dev/sdi'], minors: [5], ports: [7791] },
    { name: 'upper', isElsewhere: false, disks: [], minors: [6], ports: [7792] },
    { name: 'pvc', isElsewhere: false, disks: [], minors: [1000], ports: [7000] },
    { name: 'float', isElsewhere: true, disks: [], minors: [7], ports: [7793] },
  ]);
});

test('the minor and port of a resource on this node are refused, also without a disk', async (t) => {
  const others = await resources(t);
  const disk = { path: '/dev/new', real: '/dev/new', numbers: '8:16', bytes: 2 ** 30 };
  const conflict = (minor: number, port: number) =>
    resourceConflictProblem(disk.path, disk, { hosts: [], minor, port }, others)?.evidence;
  t.match(conflict(0, 7800), 'client has minor 0');
  t.match(conflict(4, 7792), 'upper has port 7792');
  t.equal(conflict(3, 7790), undefined, 'a resource of other hosts');
});

test('an invalid configuration, or a drbdadm that does not answer, is an error', async (t) => {
  const invalid = { code: 10, stderr: "drbd.d/r0.res:2: Parse error: 'disk' expected" };
  await t.rejects(resources(t, { '--dry-run dump': invalid }), /configuration has an error: .*r0.res:2/);
  await t.rejects(resources(t, { 'sh-md-dev lower': { code: undefined, timedOut: true } }), /sh-md-dev lower/);
  t.same(await resources(t, { '--dry-run dump': { stdout: '# /etc/drbd.conf\ncommon {\n}' } }), []);
});

test("a missing program is named with the distribution's package", async (t) => {
  const packageOn = (release: string) =>
    t
      .mockRequire<typeof Installation>(`${lib}/features/drbd/installation`, {
        [`${lib}/host/os-release`]: { osRelease: () => parseOsRelease(release) },
        [`${lib}/host/programs/run`]: { ...programs, isInstalled: () => false },
      })
      .missingPrograms(9, 'ext4')[0]?.from;
  t.equal(packageOn('ID=rhel\nVERSION_ID=8.10'), 'drbd90-utils');
  t.equal(packageOn('ID=rocky\nVERSION_ID=9.5'), 'drbd9x-utils');
  t.equal(packageOn('ID=eurolinux\nID_LIKE="rhel fedora"\nVERSION_ID=10.0'), 'drbd9x-utils');
  for (const id of ['ubuntu', 'debian', 'fedora', 'sles']) t.equal(packageOn(`ID=${id}`), 'drbd-utils', id);
});
