import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { unitsToChange } from '../../../../lib/features/units/failover';
import { localUnits } from '../../../../lib/host/programs/local-units';
import { pauseLoggers, resumeLoggers } from '../../../../lib/host/programs/loggers';
import { installedUnit } from '../../../../lib/host/programs/unit-files';
import { isUnitInTransition, stopUnit } from '../../../../lib/host/programs/units';
import { Deadline } from '../../../../lib/ocf/deadline';
import { detachPaths } from '../../../../lib/resources/shared-data/stop';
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
    const shown = ['active running', ...states].map((state) => `ActiveState=${state.replace(' ', '\nSubState=')}\n`);
    const systemctl = (args: readonly string[]) => (args.join().includes('ActiveState') ? shown.shift() : '');
    const mn1 = machine(t, { programs: { systemctl } });
    await stopUnit('goconserver', Deadline.in(60_000), 200);
    t.strictSame(
      mn1.changes(),
      verbs.map((verb) => `systemctl ${verb} goconserver.service`),
    );
  });
}

const noBus = { code: 1, stderr: 'Failed to connect to bus: Connection refused' };
const notFound = 'Id=own.service\nLoadState=not-found\nActiveState=inactive\nUnitFileState=\n';

test('a unit counts as not installed only if systemd says so', async (t) => {
  const answers = [noBus, notFound];
  machine(t, { programs: { systemctl: () => answers.shift() } });
  const ask = () => localUnits(['own'], Deadline.in(60_000));
  await t.rejects(ask(), { id: 'command-failed', message: /Failed to connect to bus/ });
  t.strictSame(await ask(), [{ name: 'own', realName: 'own', installed: false, enabled: false, running: false }]);
});

test("a failover without Pacemaker acts on all of the site's units if their state is unknown", async (t) => {
  let answer: typeof noBus | string = noBus;
  machine(t, { programs: { systemctl: () => answer } });
  const units = ['first', 'second'].map((name) => ({ name, critical: false }));
  const names = async (action: 'start' | 'stop') =>
    (await unitsToChange(action, units, Deadline.in(60_000))).map(({ name }) => name);
  t.strictSame(await names('start'), ['first', 'second']);
  t.strictSame(await names('stop'), ['second', 'first']);
  answer = notFound;
  t.strictSame(await names('stop'), [], 'a unit that is known to be missing is not stopped');
});

test('a paused logger that could not be started is reported, and started by the next attempt', async (t) => {
  const mn1 = machine(t, { units: { rsyslog: { processes: ['rsyslogd'] } } });
  const deadline = Deadline.in(60_000);
  const warnings: string[] = [];
  const stop = () => detachPaths([], deadline, { warning: (text: string) => warnings.push(text) } as never);
  mn1.systemd.systemctl(['start', 'rsyslog'], '');
  await pauseLoggers(['/var/log/xcat'], deadline);
  mn1.refuse('systemctl start --no-block --job-mode=ignore-requirements syslog.socket rsyslog');
  await t.resolves(resumeLoggers(deadline), 'the set-up goes on');
  await stop();
  t.strictSame(mn1.systemd.running(), []);
  mn1.refuse(undefined);
  await stop();
  t.strictSame(mn1.systemd.running(), ['rsyslog']);
  t.strictSame(warnings, ['system logger: systemctl start failed, so syslog.socket, rsyslog may still be stopped']);
  mn1.changes();
  await stop();
  t.strictSame(mn1.changes(), [], 'once started, it is left to the administrator');
});
