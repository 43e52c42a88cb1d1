import { test } from 'tap';
import { stopUnit } from '../../../../lib/host/programs/units';
import { Deadline } from '../../../../lib/ocf/deadline';
import { machine, type Program } from '../../agents/machine';
import { inAction } from '../../in-action';

const steps = [
  'systemctl stop server.service',
  'systemctl kill -s QUIT --kill-who=main server.service',
  'systemctl kill -s STOP server.service',
  'systemctl kill -s KILL server.service',
];

for (const [situation, endsAt, taken] of [
  ['stops when asked to', 'stop', 1],
  ['needs its signal for an immediate shutdown', 'QUIT', 2],
  ['needs SIGKILL', 'KILL', 4],
  ['survives SIGKILL', undefined, 4],
] as const) {
  test(`a stop uses no more force than necessary on a unit that ${situation}`, async (t) => {
    const systemctl: Program = (args) => {
      if (args.some((word) => word === endsAt)) mn1.systemd.end('server');
      return undefined;
    };
    const mn1 = machine(t, {
      units: { server: { processes: ['server'] } },
      programs: { systemctl },
      simulatedTime: true,
    });
    mn1.systemd.systemctl(['start', 'server'], '');
    const stop = inAction('stop', () => stopUnit('server', Deadline.in(120_000), 1000, 'QUIT'));
    await (endsAt ? t.resolves(stop) : t.rejects(stop, { id: 'unit-stop' }));
    t.strictSame(mn1.changes(), steps.slice(0, taken));
  });
}

for (const [situation, state, expected] of [
  ['is inactive', 'ActiveState=inactive\nJob=\nTriggeredBy=', []],
  ['is about to start', 'ActiveState=inactive\nJob=17\nTriggeredBy=', ['systemctl stop server.service']],
  ['waits for its restart', 'ActiveState=activating\nJob=\nTriggeredBy=', ['systemctl stop server.service']],
  [
    'has a socket',
    'ActiveState=inactive\nJob=\nTriggeredBy=server.socket',
    ['systemctl stop server.socket server.service'],
  ],
  ['has a timer', 'ActiveState=inactive\nJob=\nTriggeredBy=server.timer', ['systemctl stop server.service']],
  ['has a part', 'ActiveState=inactive\nJob=\nConsistsOf=helper.service', ['systemctl stop server.service']],
  ['another requires', 'ActiveState=inactive\nJob=\nRequiredBy=client.service', ['systemctl stop server.service']],
  ['another is bound to', 'ActiveState=inactive\nJob=\nBoundBy=client.service', ['systemctl stop server.service']],
  ['is in an unknown state', '', ['systemctl stop server.service']],
] as const) {
  test(`the stop of a unit without processes that ${situation}`, async (t) => {
    const systemctl: Program = ([verb]) => (verb === 'show' ? `${state}\n` : undefined);
    const mn1 = machine(t, {
      units: { server: { processes: ['server'] } },
      programs: { systemctl },
      simulatedTime: true,
    });
    await stopUnit('server', Deadline.in(120_000), 1000);
    t.strictSame(mn1.changes(), expected);
  });
}
