import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { installedUnit } from '../../../../lib/host/programs/unit-files';
import { isUnitInTransition, stopUnit } from '../../../../lib/host/programs/units';
import { Deadline } from '../../../../lib/ocf/deadline';
import { machine } from '../../agents/machine';

test('a unit in transition is distinguished from one that is down', async (t) => {
  const state = (active: string, changed: number, job = '') =>
    `ActiveState=${active}\nStateChangeTimestampMonotonic=${changed * 1e6}\n${job}`;
  const [began, now] = [1000, 1000.2];
  const cases: readonly (readonly [what: string, state: string, changing: boolean])[] = [
    ['being stopped for a restart', state('deactivating', 999), true],
    ['between the stop and the start of a restart', state('inactive', 900, 'Job=1234\n'), true],
    ['coming up', state('activating', 999), true],
    ['stopped cleanly a moment ago', state('inactive', 998), true],
    ['stopped cleanly a while ago', state('inactive', 990), false],
    ['up again since the check began', state('active', 1000.1), true],
    ['killed', state('failed', 999.9), false],
    ['up all the time', state('active', 20), false],
  ];
  for (const [what, text, changing] of cases) t.equal(isUnitInTransition(text, began, now), changing, what);
});

test("a unit alias, such as Debian's nfs-kernel-server, resolves to the real unit", async (t) => {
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

for (const [how, states, verbs] of [
  ['ends with an error code', ['failed failed'], ['stop', 'reset-failed']],
  ['is seen to be dead only later', ['deactivating stop-sigterm', 'failed failed'], ['stop', 'reset-failed']],
  ['is about to be restarted', ['active running', 'activating auto-restart'], ['stop', 'stop', 'reset-failed']],
  ['ends cleanly', ['inactive dead'], ['stop']],
] as const) {
  test(`a stop leaves an inactive unit if the daemon ${how}`, async (t) => {
    const shown = states.map((state) => `ActiveState=${state.replace(' ', '\nSubState=')}\n`);
    const systemctl = (args: readonly string[]) => (args.join().includes('ActiveState') ? shown.shift() : '');
    const mn1 = machine(t, { programs: { systemctl } });
    await stopUnit('goconserver', Deadline.in(60_000), 200);
    t.strictSame(
      mn1.changes(),
      verbs.map((verb) => `systemctl ${verb} goconserver.service`),
    );
  });
}
