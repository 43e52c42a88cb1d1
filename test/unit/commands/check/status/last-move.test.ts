import { test } from 'tap';
import { endedOperations, type OperationRecord } from '../../../../../lib/cluster/state/history';
import { mergeHistory, parseLog } from '../../../../../lib/cluster/state/log';
import type { FencingEvent } from '../../../../../lib/cluster/state/status';
import type * as Moves from '../../../../../lib/commands/check/status/last-move';
import {
  elapsedSeconds,
  type LastMove,
  lastMove,
  recordedMove,
} from '../../../../../lib/commands/check/status/last-move';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { parseCib } from '../../../../../lib/pacemaker/cib';
import { parseCrmTime } from '../../../../../lib/pacemaker/time';
import { parseSituation } from '../../../crm-mon';
import { recorded } from '../samples';

// The recorded log's timestamps are in its node's time zone.
process.env.TZ = 'UTC';

function operation(node: string, task: string, since: number, changes: Partial<OperationRecord> = {}): OperationRecord {
  return { node, resource: 'xcat-vip', task, interval: 0, code: 0, reason: '', since, ended: since + 1, ...changes };
}

const fenced: FencingEvent = {
  target: 'mn2',
  action: 'off',
  status: 'success',
  by: 'mn1',
  client: 'stonith_admin',
  at: '2026-11-25 04:06:25Z',
};
const at = parseCrmTime(fenced.at) + 2;

test('the last move of a recorded cluster is attributed to its fencing', async (t) => {
  const { fencing } = await parseSituation(recorded('crm_mon-fenced.xml'));
  const move = lastMove(endedOperations(await parseCib(recorded('cib-fenced.xml'))), fencing, 'mn1');
  t.match(move, {
    from: 'mn2',
    to: 'mn1',
    why: /^mn2 was fenced \(reboot by mn1, 2026-11-\d\d \d\d:\d\d:25\): cause unknown$/,
  });
});

test('fencing by an administrator explains a move, but old or failed fencing does not', async (t) => {
  const history = [operation('mn1', 'start', at)];
  t.match(lastMove(history, [fenced], 'mn1')?.why, /stonith_admin asked for it/);
  t.equal(lastMove([operation('mn1', 'start', at + 3600)], [fenced], 'mn1')?.from, undefined);
  t.equal(lastMove(history, [{ ...fenced, status: 'failed' }], 'mn1')?.from, undefined);
});

test('a fencing that a start has requested is attributed to its agent', async (t) => {
  const mon = recorded('crm_mon-fenced.xml').replace(/client="[^"]*"/g, 'client="(null).xcat-shareddata.6659"');
  const move = lastMove(
    endedOperations(await parseCib(recorded('cib-fenced.xml'))),
    (await parseSituation(mon)).fencing,
    'mn1',
  );
  t.match(move?.why, /: xcat-shareddata asked for it$/);
});

test('stonith_admin --confirm is not given as the cause of a move', async (t) => {
  const lost = { what: 'lost', subject: 'mn2', at: at - 1800, exact: true } as const;
  const move = lastMove([operation('mn1', 'start', at)], [{ ...fenced, by: 'a human' }], 'mn1', [lost]);
  t.match(move?.why, /^mn2 was confirmed to be off by an administrator \(.*\): contact with it was lost$/);
});

test('a fencing does not explain the last move if the group has moved twice since', async (t) => {
  const history = [operation('mn2', 'stop', at + 118), operation('mn1', 'start', at + 120)];
  t.match(lastMove(history, [fenced], 'mn1'), { at: at + 120, from: 'mn2', why: /^cause unknown: .*stopped cleanly/ });
  const failedHere = operation('mn1', 'monitor', at + 60, { resource: 'xcat-db', code: 1 });
  t.match(lastMove([failedHere, operation('mn1', 'start', at + 70)], [fenced], 'mn1'), {
    from: 'mn1',
    why: 'restarted in place: monitor of xcat-db failed on mn1: return code 1',
  });
  t.equal(
    lastMove([operation('mn1', 'start', at + 600)], [fenced], 'mn1')?.from,
    undefined,
    'the fencing was too long before the start',
  );
});

test('a fencing does not explain a start if the fenced node had already rejoined', async (t) => {
  const probe = operation('mn2', 'monitor', at + 88, { code: 7 });
  t.match(lastMove([probe, operation('mn1', 'start', at + 90)], [fenced], 'mn1'), {
    from: undefined,
    why: /^cause unknown/,
  });
});

test('a failed stop is given as the cause of the fencing that followed it', async (t) => {
  const stop = operation('mn2', 'stop', at - 60, { code: 1, reason: 'it hangs' });
  const history = [stop, operation('mn1', 'start', at)];
  const lost = { what: 'lost', subject: 'mn2', at: at - 3, exact: true } as const;
  const reported = lastMove(history, [fenced], 'mn1', [lost]);
  t.match(reported?.why, /^mn2 was fenced/);
  t.match(reported?.course.slice(0, 2), [{ event: 'failed' }, { event: 'fenced' }]);
  const byCluster = { ...fenced, client: 'pacemaker-controld' };
  t.match(lastMove(history, [byCluster], 'mn1', [lost])?.why, /: stop of xcat-vip failed on mn2: it hangs$/);
});

test('a reload, which Pacemaker records as a start, is not taken for a move', async (t) => {
  const member = (resource: string, since: number) => operation('mn1', 'start', since, { resource });
  const since = [member('xcat-shareddata', at + 1), member('xcat-db', at + 2), member('xcat-services', at + 4)];
  const history = [operation('mn2', 'stop', at - 10), operation('mn1', 'start', at + 500), ...since];
  const reported = lastMove(history, [], 'mn1');
  t.match(reported, { at: at + 1, from: 'mn2', to: 'mn1', why: /^cause unknown: .*stopped cleanly/ });
  t.equal(courseText(reported), 'asked 0 → stopped 1 → data 12 → database 13 → DNS 15 → xcatd 15 → address ?');
  const logged = operation('mn1', 'start', at);
  t.match(lastMove([...history, logged], [], 'mn1'), { at, from: 'mn2' }, 'the log has the time of the real start');
  t.match(courseText(lastMove([...history, logged], [], 'mn1')), /^asked 0 → stopped 1 → address 11 → data 12 /);
});

test('a clean stop on the other node shortly before the start is reported as a move from that node', async (t) => {
  const history = [operation('mn2', 'stop', at - 10), operation('mn1', 'start', at)];
  t.match(lastMove(history, [], 'mn1'), { at, from: 'mn2', to: 'mn1', why: /^cause unknown: .*stopped cleanly/ });
  t.equal(lastMove([operation('mn2', 'stop', at - 4000), operation('mn1', 'start', at)], [], 'mn1')?.from, undefined);
  t.equal(lastMove([operation('mn2', 'stop', at + 5), operation('mn1', 'start', at)], [], 'mn1')?.from, undefined);
});

test('a group that returns after a failed start on the other node is not reported as moved from there', async (t) => {
  const last = (task: string, since: number) => operation('mn2', task, since, { resource: 'xcat-services' });
  const back = [operation('mn2', 'stop', at - 10), operation('mn1', 'start', at)];
  const failed = operation('mn2', 'start', at - 20, { resource: 'xcat-db', code: 1, reason: 'no room [db-disk-full]' });
  const never = last('stop', at - 5000);
  t.match(lastMove([...back, never, failed], [], 'mn1'), {
    from: undefined,
    to: 'mn1',
    why: 'start of xcat-db failed on mn2: no room [db-disk-full]',
  });
  const cleaned = lastMove([...back, last('monitor', at + 60)], [], 'mn1');
  t.match(cleaned, { from: undefined, why: /^cause unknown/ }, 'after a resource cleanup');
  t.match(
    lastMove([...back, last('stop', at - 12)], [], 'mn1'),
    { from: 'mn2', why: /cleanly/ },
    'the whole group had run on the other node',
  );
});

test("a member's failure on the other node is given as the cause of the move", async (t) => {
  const failed = { resource: 'xcat-db', code: 1, reason: 'it does not run [db-down]' };
  const history = [
    operation('mn2', 'monitor', at - 30, failed),
    operation('mn2', 'monitor', at - 20, { resource: 'xcat-services', code: 190, reason: 'only degraded' }),
    operation('mn2', 'stop', at - 10),
    operation('mn1', 'start', at),
  ];
  t.equal(lastMove(history, [], 'mn1')?.why, 'monitor of xcat-db failed on mn2: it does not run [db-down]');
  const bare = [operation('mn2', 'start', at - 30, { code: 5 }), operation('mn1', 'start', at)];
  t.equal(lastMove(bare, [], 'mn1')?.why, 'start of xcat-vip failed on mn2: return code 5');
});

test('a start after a failure on the same node is reported as a restart in place', async (t) => {
  const history = [operation('mn1', 'monitor', at - 5, { code: 1, reason: 'gone' }), operation('mn1', 'start', at)];
  t.match(lastMove(history, [], 'mn1'), {
    from: 'mn1',
    why: 'restarted in place: monitor of xcat-vip failed on mn1: gone',
  });
});

test('a restart in place shortly after a move is reported as a restart', async (t) => {
  const failed = (since: number) => operation('mn1', 'monitor', since, { code: 1, reason: 'gone' });
  const moved = [operation('mn2', 'stop', at - 600), operation('mn1', 'start', at)];
  t.match(lastMove([...moved, failed(at - 5)], [], 'mn1'), { from: 'mn1', why: /^restarted in place: .* gone$/ });
  t.match(
    lastMove([...moved, failed(at - 700)], [], 'mn1'),
    { from: 'mn2', why: /cleanly/ },
    'a failure before the move is ignored',
  );
});

test('without earlier history the cause is unknown, and without a successful start there is no move', async (t) => {
  t.match(lastMove([operation('mn1', 'start', at)], [], 'mn1'), { from: undefined, why: /^cause unknown/ });
  t.equal(lastMove([], [], 'mn1'), undefined);
  t.equal(lastMove([operation('mn1', 'start', at, { code: 1 })], [], 'mn1'), undefined);
});

test('the time formats of different crm_mon releases are parsed', async (t) => {
  const wanted = Date.UTC(2026, 10, 25, 3, 0, 5) / 1000;
  for (const text of [
    '2026-11-25 03:00:05Z',
    '2026-11-25 03:00:05.123456 Z',
    '2026-11-25 04:00:05 +01:00',
    '2026-11-25 04:00:05 +0100',
  ]) {
    t.equal(parseCrmTime(text), wanted, text);
  }
  t.ok(Number.isNaN(parseCrmTime('')));
});

/** The last move as mn1 would report it at `time`, from its recorded log alone (Pacemaker 2.1.5). */
function lastMoveAt(time: string, active: string, fencing: readonly FencingEvent[] = []): LastMove | undefined {
  const lines = recorded('pacemaker.log').split('\n');
  const until = lines.filter((line) => (/ (\d\d:\d\d:\d\d)/.exec(line)?.[1] ?? '') <= time);
  const names = new Map([
    ['1', 'mn1'],
    ['2', 'mn2'],
  ]);
  const log = parseLog(until.join('\n'), names, new Date('2026-12-18'));
  return lastMove(mergeHistory([], log), fencing, active, log.notices);
}

function courseText(move: LastMove | undefined): string {
  const seconds = elapsedSeconds(move?.course ?? []);
  return (move?.course ?? []).map(({ event }, at) => `${event} ${seconds[at] ?? '?'}`).join(' → ');
}

test('the cause and timeline of each move are derived from a recorded log', async (t) => {
  const lost = { target: 'mn2', action: 'reboot', status: 'success', by: 'mn1', client: 'pacemaker-controld' };
  const rows: readonly [when: string, active: string, from: string | undefined, why: RegExp, course: string][] = [
    [
      '12:47:10',
      'mn1',
      undefined,
      /^cause unknown/,
      'begun 0.0 → address 1.2 → data 3.3 → database 4.0 → DNS 13.7 → xcatd 13.7',
    ],
    [
      '12:47:40',
      'mn2',
      'mn1',
      /^moved by an administrator \(cli-prefer-g-xcat\)$/,
      'asked 0.0 → stopped 2.3 → address 3.5 → data 4.6 → database 4.8 → DNS 12.9 → xcatd 12.9',
    ],
    [
      '12:48:20',
      'mn1',
      'mn2',
      /^mn2 was put in standby$/,
      'asked 0.0 → stopped 3.4 → address 4.6 → data 6.2 → database 6.6 → DNS 17.2 → xcatd 17.2',
    ],
    [
      '12:50:40',
      'mn2',
      'mn1',
      /^monitor of xcat-services failed on mn1: \[service-down\] xcatd/,
      'failed 0.0 → stopped 1.4 → address 2.7 → data 4.1 → database 4.4 → DNS 14.0 → xcatd 14.0',
    ],
    [
      '12:51:05',
      'mn1',
      'mn2',
      /^mn2 was shut down cleanly/,
      'asked 0.0 → stopped 2.8 → address 4.0 → data 5.4 → database 5.8 → DNS ? → xcatd ?',
    ],
    [
      '12:52:00',
      'mn2',
      'mn1',
      /^mn2 had just come back$/,
      'asked 0.0 → stopped 0.5 → address 1.7 → data 3.4 → database 3.8 → DNS 13.2 → xcatd 13.2',
    ],
    [
      '12:56:00',
      'mn1',
      'mn2',
      /^mn2 was fenced .*: contact with it was lost$/,
      'lost 0.0 → fenced 1.4 → address 2.7 → data 4.5 → database 4.9 → DNS 15.1 → xcatd 15.1',
    ],
  ];
  for (const [when, active, from, why, course] of rows) {
    const move = lastMoveAt(when, active, when < '12:54' ? [] : [{ ...lost, at: '2026-12-17 12:54:41Z' }]);
    t.match(move?.why, why, when);
    t.equal(move?.from, from, when);
    t.equal(courseText(move), course, when);
  }
});

test('the timeline has no time for a member that was restarted after the move', async (t) => {
  const member = (resource: string, since: number) => operation('mn1', 'start', since, { resource });
  const starts = [member('xcat-shareddata', at + 1), member('xcat-network', at + 2), member('xcat-db', at + 2)];
  const history = [operation('mn2', 'stop', at - 4), operation('mn1', 'start', at), ...starts];
  const late = member('xcat-services', at + 3600);
  t.equal(
    courseText(lastMove([...history, late], [], 'mn1')),
    'asked 0 → stopped 1 → address 5 → data 6 → DNS 7 → database 7 → xcatd ?',
  );
});

test('a stop and start without a failure is reported as a restart in place with unknown cause', async (t) => {
  const history = [operation('mn1', 'start', at + 2), operation('mn1', 'stop', at)];
  t.match(lastMove(history, [], 'mn1'), { from: 'mn1', why: /^restarted in place: cause unknown/ });
});

test('a start after the registration is reported as the first start, also after a removal', async (t) => {
  const line =
    'Nov 25 04:06:20.108 mn1 pacemaker-based     [77] (log_info) \tinfo: ++ /cib/configuration/resources:  <group id="g-xcat"/>';
  const { notices } = parseLog(line, new Map(), new Date('2026-11-26'));
  const first = [operation('mn1', 'stop', at - 40), operation('mn1', 'start', at)];
  t.match(lastMove(first, [], 'mn1', notices), { from: undefined, why: 'first start after the set-up' });
  const withNetwork = [...first, operation('mn1', 'start', at + 2, { resource: 'xcat-network' })];
  t.notOk(
    lastMove(withNetwork, [], 'mn1', notices)?.course.some(({ event }) => event === 'DNS'),
    'named starts later than its resource',
  );
  const moved = [...first, operation('mn1', 'stop', at + 60), operation('mn2', 'start', at + 62)];
  t.match(lastMove(moved, [], 'mn2', notices), { from: 'mn1', why: /stopped cleanly/ });
});

test('after both hosts lose power, earlier log entries are not given as the cause', async (t) => {
  const line =
    'Nov 25 04:06:20.108 mn1 pacemaker-controld  [81] (do_started) \tnotice: Pacemaker controller successfully started and accepting connections';
  const { notices } = parseLog(line, new Map(), new Date('2026-11-26'));
  const earlier = [operation('mn2', 'stop', at - 140), operation('mn1', 'monitor', at - 80, { code: 1 })];
  t.match(lastMove([...earlier, operation('mn1', 'start', at)], [], 'mn1', notices), {
    from: undefined,
    why: /^cause unknown: .*Pacemaker started on this node \(2026-11-25 04:06:20\)/,
  });
  const since = [operation('mn2', 'stop', at + 60), operation('mn1', 'start', at + 62)];
  t.equal(lastMove([...earlier, ...since], [], 'mn1', notices)?.from, 'mn2', 'a later move is reported normally');
});

test("the failure of a site's own group member explains a move, but that of an unrelated resource does not", async (t) => {
  const failure = operation('mn2', 'monitor', at - 60, { resource: 'ldap', interval: 10_000, code: 7 });
  const slowStop = operation('mn2', 'stop', at - 58, { resource: 'ldap', ended: at - 11 });
  const history = [failure, slowStop, operation('mn2', 'stop', at - 10), operation('mn1', 'start', at)];
  t.equal(lastMove(history, [], 'mn1', [], ['ldap'])?.why, 'monitor of ldap failed on mn2: return code 7');
  t.equal(lastMove(history, [], 'mn1')?.why, 'cause unknown: it was stopped cleanly on mn2');
});

test('only a constraint that leads away from the node explains a move', async (t) => {
  const why = (subject: string, from: string) =>
    lastMove([operation(from, 'stop', at - 10), operation('mn1', 'start', at)], [], 'mn1', [
      { what: 'constraint', subject, at: at - 11, exact: true },
    ])?.why;
  t.match(why('cli-ban-g-xcat-on-mn2', 'mn2'), /^moved by an administrator/);
  t.match(why('cli-ban-g-xcat-on-mn3', 'mn2'), /^cause unknown/);
  t.match(why('cli-prefer-g-xcat', 'mn1'), /^restarted in place: cause unknown/);
});

test('a change of the disk explains the restart, also after a long copy', async (t) => {
  const history = [operation('mn1', 'stop', at - 300), operation('mn1', 'start', at)];
  const why = (changedAt: number) =>
    lastMove(history, [], 'mn1', [{ what: 'new-disk', subject: 'mn1', at: changedAt, exact: true }])?.why;
  t.equal(why(at - 301), 'restarted in place: mn1 stopped it to change the shared disk');
  t.match(why(at - 3000), /^cause unknown/, 'an earlier change does not');
});

test('after the fencing history is cleaned up, the log still has the fencing', async (t) => {
  t.match(lastMoveAt('12:56:00', 'mn1'), {
    from: 'mn2',
    why: 'mn2 was fenced (reboot by mn1, 2026-12-17 12:54:41): contact with it was lost',
  });
});

test('without any record of the fencing, the move before it is not given as the cause', async (t) => {
  const left = [operation('mn1', 'monitor', at - 205, { code: 1 }), operation('mn1', 'stop', at - 200)];
  const start = operation('mn1', 'start', at);
  t.match(lastMove([...left, start], [], 'mn1'), { from: undefined, why: /^cause unknown/ });
  const quick = [operation('mn1', 'stop', at - 30), operation('mn2', 'start', at - 28), start];
  t.match(lastMove(quick, [], 'mn1'), { from: undefined, why: /^cause unknown/ });
});

test('a node fenced for unflushed writes is reported with that cause, not as lost', async (t) => {
  const reason = '[owned] mn2 may still write to the shared data; Pacemaker has been asked to fence it';
  const request = operation('mn1', 'start', at - 20, { resource: 'xcat-shareddata', code: 1, reason });
  const lost = { what: 'lost', subject: 'mn2', at: at - 3, exact: true } as const;
  const stop = operation('mn1', 'stop', at - 18, { resource: 'xcat-shareddata' });
  const move = lastMove(
    [request, stop, operation('mn1', 'start', at)],
    [{ ...fenced, client: 'pacemaker-controld' }],
    'mn1',
    [lost],
  );
  t.match(move?.why, /^mn2 was fenced .*may still write/);
});

test('during a takeover, the starts from an earlier time on that node do not count', async (t) => {
  const earlier = [
    operation('mn1', 'start', at - 700),
    operation('mn1', 'start', at - 695, { resource: 'xcat-services' }),
  ];
  const between = [operation('mn2', 'start', at - 400), operation('mn2', 'stop', at - 5)];
  t.equal(lastMove([...earlier, ...between], [], 'mn1'), undefined);
  t.match(lastMove([...earlier, ...between, operation('mn1', 'start', at)], [], 'mn1'), { at, from: 'mn2' });
});

test('a request that the fencer has relayed names the failed stop, or no cause', async (t) => {
  const relayed = { ...fenced, client: 'pacemaker-fenced' };
  const lost = { what: 'lost', subject: 'mn2', at: at - 3, exact: true } as const;
  const why = (...history: OperationRecord[]) =>
    lastMove([...history, operation('mn1', 'start', at)], [relayed], 'mn1', [lost])?.why;
  for (const resource of ['xcat-services', 'xcat-unit-web']) {
    const stop = operation('mn2', 'stop', at - 10, { resource, code: 1, reason: 'it timed out' });
    t.match(why(stop), new RegExp(`: stop of ${resource} failed on mn2: it timed out$`));
  }
  t.match(why(), /\): cause unknown$/);
});

test("the scheduler's reason for a fencing takes precedence over the loss of the node", async (t) => {
  const reported = (reason: string) => {
    const log = [
      `Nov 25 04:06:20.108 mn1 pacemaker-schedulerd[80] (pe_fence_node) \twarning: Cluster node mn2 will be fenced: ${reason}`,
      'Nov 25 04:06:24.108 mn1 pacemaker-controld  [81] (update_peer_state_iter) \tnotice: Node mn2 state is now lost',
    ];
    const { notices } = parseLog(log.join('\n'), new Map(), new Date('2026-11-26'));
    return lastMove([operation('mn1', 'start', at)], [{ ...fenced, client: 'pacemaker-controld' }], 'mn1', notices);
  };
  t.match(reported('fs-xcat failed there'), { from: 'mn2', why: /: fs-xcat failed there$/ });
  t.match(reported('peer is no longer part of the cluster'), { from: 'mn2', why: /: contact with it was lost$/ });
  t.equal(reported('peer has not been seen by the cluster')?.from, undefined, 'it may not have been the active node');
});

test('a node fenced because it never joined is not reported as lost', async (t) => {
  const notice = (what: 'began' | 'joined' | 'lost', subject: string, ago: number) =>
    ({ what, subject, at: at - ago, exact: true }) as const;
  const reported = (...notices: ReturnType<typeof notice>[]) =>
    lastMove([operation('mn1', 'start', at)], [{ ...fenced, client: 'pacemaker-controld' }], 'mn1', notices);
  const [began, lost] = [notice('began', '', 200), notice('lost', 'mn2', 20)];
  t.match(reported(notice('joined', 'mn2', 5000), began, lost), {
    from: undefined,
    why: /^the cluster started without mn2, which was fenced /,
  });
  t.match(reported(notice('joined', 'mn2', 201), began, lost), { from: 'mn2', why: /: contact with it was lost$/ });
});

test('the fencing of a passive node is not the cause of a start', async (t) => {
  const start = operation('mn1', 'start', at);
  const joined = { what: 'began', subject: '', at: at + 100, exact: true } as const;
  const unknown = /^cause unknown/;
  t.match(lastMove([operation('mn1', 'start', at - 5000), start], [fenced], 'mn1')?.why, unknown);
  t.match(lastMove([start], [fenced], 'mn1', [joined])?.why, unknown, 'as seen by the node that has joined since');
  const wasActive = [operation('mn2', 'start', at - 5000), start];
  t.equal(lastMove(wasActive, [fenced], 'mn1', [joined])?.from, 'mn2', 'its own log shows that it had the group');
});

test('while the group starts after a power cut of its node, the move before the power cut is not reported', async (t) => {
  const member = (task: string, since: number, code = 0) =>
    operation('mn1', task, since, { resource: 'xcat-services', code });
  const moved = [operation('mn2', 'stop', at - 605), operation('mn1', 'start', at - 600), member('start', at - 595)];
  const probes = [operation('mn1', 'monitor', at - 9, { code: 7 }), member('monitor', at - 9, 7)];
  const began = [{ what: 'began', subject: '', at: at - 10, exact: true }] as const;
  t.match(lastMove([...moved, ...probes, operation('mn1', 'start', at)], [], 'mn1', began), { at, from: undefined });
  t.match(
    lastMove([...moved, member('monitor', at - 9)], [], 'mn1', began),
    { at: at - 600, from: 'mn2' },
    'a restart of Pacemaker that finds the group running leaves the move on record',
  );
});

test('a quick reboot of the only running node is not reported as a move from the other', async (t) => {
  const reported = (previous: string) => {
    const log = [
      '04:06:07.919 Node mn2 state is now member | nodeid=2 previous=lost source=quorum_notification_cb',
      '04:06:22.395 Pacemaker controller successfully started and accepting connections',
      `04:06:25.391 Node mn2 state is now lost | nodeid=2 previous=${previous} source=crmd_peer_down`,
      '04:06:25.391 Peer mn2 was terminated (reboot) by mn1 on behalf of pacemaker-controld.83@mn1: OK',
    ].map((line) => line.replace(/^(\S+) /, 'Nov 25 $1 mn1 pacemaker-controld  [83] (function) \tnotice: '));
    const { notices } = parseLog(log.join('\n'), new Map(), new Date('2026-11-26'));
    return lastMove([operation('mn1', 'start', at - 60), operation('mn1', 'start', at)], [], 'mn1', notices);
  };
  t.match(reported('unknown'), {
    from: undefined,
    why: 'the cluster started without mn2, which was fenced (reboot by mn1, 2026-11-25 04:06:25)',
  });
  t.match(reported('member'), { from: 'mn2', why: /contact with it was lost$/ }, 'a member was lost');
});

/** How mn2, which has rejoined since, reports the start on mn1 if mn1 has published a move. */
async function seenAfterRejoin(published: Partial<LastMove>, publisher = 'mn1', rejoined = at + 100) {
  const situation = await parseSituation(recorded('crm_mon-fenced.xml'));
  const cluster = { cib: await parseCib(recorded('cib-fenced.xml')), situation };
  const log = { operations: [], notices: [{ what: 'began', subject: '', at: rejoined, exact: true }] };
  const own = recordedMove(cluster, log, 'mn1');
  return recordedMove(
    cluster,
    log,
    'mn1',
    new Map([[publisher, JSON.parse(JSON.stringify({ ...own, at: own.at + 0.4, ...published }))]]),
  );
}

test('a node that was down while the active node rebooted does not report a move from itself', async (t) => {
  const rejoin = { what: 'began', subject: '', at: at + 100, exact: true } as const;
  const probe = (ago: number) => operation('mn1', 'monitor', at - ago, { resource: 'fence-mn1', code: 7 });
  const crashed = [operation('mn2', 'start', at - 5000), operation('mn1', 'start', at)];
  const shutDown = [...crashed, operation('mn2', 'stop', at - 400)];
  const unknown = { from: undefined, why: /^cause unknown: .* started on this node \(2026-11-25 04:08:07\)$/ };
  t.match(lastMove([...crashed, probe(200)], [fenced], 'mn1', [rejoin]), unknown);
  t.match(lastMove([...shutDown, probe(200)], [fenced], 'mn1', [rejoin]), unknown);

  const joined = { what: 'joined', subject: 'mn1', at: at - 203, exact: true } as const;
  t.equal(lastMove([...crashed, probe(200)], [fenced], 'mn1', [joined, rejoin])?.from, 'mn2', 'it saw mn1 join');
  t.equal(lastMove([...crashed, probe(9000)], [fenced], 'mn1', [rejoin])?.from, 'mn2', 'mn1 was up all the time');
  t.equal(lastMove([...shutDown, probe(9000)], [], 'mn1', [rejoin])?.from, 'mn2');
  t.equal(lastMove([...crashed, probe(-500)], [fenced], 'mn1', [rejoin])?.from, 'mn2', 'a later refresh');
});

test('a published move without a previous node replaces the one that this node assumes', async (t) => {
  const why = 'the cluster started without mn2';
  const move = await seenAfterRejoin({ from: undefined, why });
  t.strictSame([move.why, move.from, 'from' in move], [why, undefined, true], 'the key stays, for the JSON');
});

test('a node that was down shows the move that the active node has published, if that is the current one', async (t) => {
  const why = 'mn2 was fenced: contact with it was lost';
  t.equal((await seenAfterRejoin({ why })).why, why);
  t.match((await seenAfterRejoin({ why, at: at - 600 })).why, /^cause unknown/, 'an earlier move');
  t.match((await seenAfterRejoin({ why }, 'mn2')).why, /^cause unknown/, 'a move to another node');
});

test('a node that was up prefers its own account only to a published move whose cause is unknown', async (t) => {
  const isShown = async (published: Partial<LastMove>) =>
    (await seenAfterRejoin(published, 'mn1', at - 5000)).why === published.why;
  t.equal(await isShown({ why: 'nothing is on record', isCauseUnknown: true }), false);
  t.equal(await isShown({ why: 'start failed: named says "cause unknown"', isCauseUnknown: false }), true);
});

test('a move says whether its cause is unknown', async (t) => {
  const start = operation('mn1', 'start', at);
  const isUnknown = (...history: OperationRecord[]) => lastMove([...history, start], [], 'mn1')?.isCauseUnknown;
  t.equal(isUnknown(), true);
  t.equal(isUnknown(operation('mn2', 'stop', at - 5)), true);
  t.equal(isUnknown(operation('mn1', 'stop', at - 5)), true, 'a restart in place');
  t.equal(isUnknown(operation('mn2', 'monitor', at - 5, { code: 1, interval: 10_000 })), false);
});

test('a start after a restore is not attributed to the failure before it, nor does a past failure give advice', async (t) => {
  const reason =
    '[no-manifest] /shared/xcat holds no xCAT data set; is it mounted? If the data is lost, run xcatha-setup restore';
  const failure = operation('mn1', 'start', at - 40, { resource: 'xcat-shareddata', code: 1, reason });
  const starts = [operation('mn1', 'start', at), operation('mn1', 'start', at + 1, { resource: 'xcat-shareddata' })];
  const history = [failure, operation('mn1', 'stop', at - 35), ...starts];
  const path = "/cib/configuration/resources/group[@id='g-xcat']/meta_attributes[@id='g-xcat-meta_attributes']";
  const role = `${path}/nvpair[@id='g-xcat-meta_attributes-target-role']`;
  const why = (change: string, time = '04:06:26.512') => {
    const line = `Nov 25 ${time} mn1 pacemaker-based     [335] (cib_perform_op) \tinfo: ${change}`;
    return lastMove(history, [], 'mn1', parseLog(line, new Map(), new Date('2026-11-26')).notices)?.why;
  };
  for (const change of [`-- ${role}`, `+  ${role}:  @value=Started`])
    t.equal(why(change), 'started by an administrator or by a restore');
  const failed = /^restarted in place: start of xcat-shareddata failed on mn1: .* holds no xCAT data set$/;
  t.match(why(`+  ${role}:  @value=Stopped`), failed);
  t.match(why(`-- ${role}`, '04:05:30.000'), failed, 'the failure came later');
});

test('a restart of the first resource by hand is attributed to an administrator', async (t) => {
  const history = [operation('mn1', 'stop', at - 3), operation('mn1', 'start', at)];
  const why = (id: string) => {
    const resource = `/cib/configuration/resources/group[@id='g-xcat']/primitive[@id='${id}']`;
    const role = `meta_attributes[@id='${id}-meta_attributes']/nvpair[@id='${id}-meta_attributes-target-role']`;
    const line = `Nov 25 04:06:26.512 mn1 pacemaker-based     [333] (cib_perform_op) \tinfo: +  ${resource}/${role}:  @value=Started`;
    return lastMove(history, [], 'mn1', parseLog(line, new Map(), new Date('2026-11-26')).notices)?.why;
  };
  t.equal(why('xcat-vip'), 'started by an administrator or by a restore');
  t.match(why('xcat-db'), /^restarted in place: cause unknown/, 'a later resource does not start the first one');
});

test('an unknown cause is published with the name of the node, and counts for a node that was down', async (t) => {
  const situation = { ...(await parseSituation(recorded('crm_mon-fenced.xml'))), fencing: [] };
  const cluster = { cib: await parseCib(recorded('cib-fenced.xml')), node: 'mn1', situation };
  const log = { operations: [], notices: [{ what: 'began', subject: '', at: at - 1, exact: true }] };
  const published: LastMove[] = [];
  const { publishMove } = t.mockRequire<typeof Moves>('../../../../../lib/commands/check/status/last-move', {
    '../../../../../lib/inspection/facts/cluster': { queryCluster: async () => cluster },
    '../../../../../lib/cluster/state/log': {
      ...require('../../../../../lib/cluster/state/log'),
      clusterLog: () => log,
    },
    '../../../../../lib/pacemaker/attribute-records': { publishRecord: (_name, move) => published.push(move) },
  });
  await publishMove(Deadline.in(60_000));
  const [{ why, isCauseUnknown }] = published;
  t.match(why, /^cause unknown: nothing is on record before Pacemaker started on mn1 /);
  t.equal((await seenAfterRejoin({ why, isCauseUnknown })).why, why);
  t.match(
    (await seenAfterRejoin({ why, isCauseUnknown }, 'mn1', at - 5000)).why,
    /which was fenced/,
    'a node that saw it knows better',
  );
});

test('a node that had left with active resources is the cause of its fencing, and none of those resources', async (t) => {
  const details = ['fence-mn1 is thought to be active there'];
  const unclean = { what: 'unclean', subject: 'mn2', at: at - 3, exact: true, details } as const;
  const move = lastMove([operation('mn1', 'start', at)], [{ ...fenced, client: 'pacemaker-controld' }], 'mn1', [
    unclean,
  ]);
  t.match(move?.why, /^mn2 was fenced \(.*\): it had left the cluster while resources ran on it$/);
});
