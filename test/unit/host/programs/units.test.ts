import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { installedUnit } from '../../../../lib/host/programs/unit-files';
import { isChanging } from '../../../../lib/host/programs/units';

test('a unit that is on its way is told from one that is lost', async (t) => {
  const state = (active: string, changed: number, job = '') =>
    `ActiveState=${active}\nStateChangeTimestampMonotonic=${changed * 1e6}\n${job}`;
  const [began, now] = [1000, 1000.2];
  const cases: readonly (readonly [what: string, state: string, changing: boolean])[] = [
    ['being stopped for a restart', state('deactivating', 999), true],
    ['between the stop and the start of a restart', state('inactive', 900, 'Job=1234\n'), true],
    ['coming up', state('activating', 999), true],
    ['stopped in order a moment ago', state('inactive', 998), true],
    ['stopped in order a while ago', state('inactive', 990), false],
    ['up again since the look began', state('active', 1000.1), true],
    ['killed', state('failed', 999.9), false],
    ['up all the time', state('active', 20), false],
  ];
  for (const [what, text, changing] of cases) t.equal(isChanging(text, began, now), changing, what);
});

test("a name that leads to another unit gives that one's, as on Debian nfs-kernel-server does", async (t) => {
  const directory = t.testdir({
    own: { 'nfs-server.service': '', 'chrony.service': '' },
    masked: { 'gone.service': t.fixture('symlink', '/dev/null') },
  });
  symlinkSync('nfs-server.service', join(directory, 'own/nfs-kernel-server.service'));
  symlinkSync('../own/chrony.service', join(directory, 'masked/chronyd.service'));
  const found = (...names: string[]) => installedUnit(names, [join(directory, 'masked'), join(directory, 'own')]);
  t.equal(found('nfsserver', 'nfs-kernel-server'), 'nfs-server');
  t.equal(found('chronyd'), 'chrony');
  t.equal(found('nfs-server'), 'nfs-server');
  t.equal(found('gone'), 'gone');
  t.equal(found('ntpd'), undefined);
});
