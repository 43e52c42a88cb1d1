import { test } from 'tap';
import { emptyLog } from '../../../../lib/cluster/state/log';
import type { CheckFacts } from '../../../../lib/commands/check/inspect';
import { buildStatusReport } from '../../../../lib/commands/check/status/build-report';
import { statusFacts } from '../../../../lib/commands/check/status/facts';
import { type StatusReport, statusCode } from '../../../../lib/commands/check/status/report';
import { describeStatus, statusAsJson } from '../../../../lib/commands/cli/status';
import type { Terminal } from '../../../../lib/commands/cli/terminal';
import { countedList, mergeFindings, problem, warning } from '../../../../lib/findings/finding';
import { valueOrSkip } from '../../../../lib/inspection/fact';
import { machine } from '../../agents/machine';
import { parseSituation } from '../../crm-mon';
import { clusterOf, type Edits, goodFacts, lossForecast, recorded } from '../check/samples';

const plain: Terminal = { write: () => {}, interactive: false, colour: false, columns: 80 };
const coloured: Terminal = { ...plain, interactive: true, colour: true };
const now = new Date('2026-11-25T04:10:00Z');

async function report(
  changes: Partial<CheckFacts> = {},
  edits: Edits = {},
  retrying?: string,
  actionWaits: string[] = [],
): Promise<StatusReport> {
  return buildStatusReport({
    ...(await goodFacts({}, edits)),
    ...changes,
    log: emptyLog,
    readiness: [],
    retrying: { known: retrying },
    actionWaits: { known: actionWaits },
    isRetryTimerActive: { known: true },
  });
}

const notesOf = (one: StatusReport) => JSON.parse(statusAsJson(one)).notes;

/** The recorded cluster after mn2 was fenced: mn1 has the group. */
async function fencedCluster(): Promise<CheckFacts['cluster']> {
  const cluster = await clusterOf();
  return { known: { ...cluster, node: 'mn1', situation: await parseSituation(recorded('crm_mon-fenced.xml')) } };
}

test('status shows the active node, the last move and the fencing after the peer was fenced', async (t) => {
  const fenced = await report({ cluster: await fencedCluster() });
  t.match(fenced, { state: 'running', thisNode: 'mn1', activeNode: 'mn1', address: '10.88.0.100', hostname: 'xcatmn' });
  t.equal(fenced.since, fenced.members[0]?.since, 'the uptime counts from the start of the first member');
  t.ok((fenced.members[3]?.since ?? 0) > (fenced.since ?? 0), 'a later restart of a member does not reset it');
  t.match(fenced.lastMove, { from: 'mn2', to: 'mn1' });
  const text = describeStatus(fenced, plain, now);
  t.match(
    text,
    /^management node {2}xcatmn \(10\.88\.0\.100\) runs on mn1 since 2026-11-25 \d\d:\d\d:\d\d \(4 min\)\n/,
  );
  t.match(text, /\nnodes +mn1 online \(this node\); mn2 offline\n/);
  t.match(text, /\nresources +all started on mn1\n/);
  t.match(text, /\nlast move +2026-11-25 .* from mn2 to mn1: mn2 was fenced/);
  t.match(text, /\nfencing +2026-11-\d\d \d\d:\d\d:25: reboot of mn2: success\n/);
  t.notMatch(text, /\x1b/);
  t.match(describeStatus(fenced, coloured, now), /^\x1b\[32mmanagement node {2}xcatmn/);
});

test('the last move omits DNS if named does not run, and a missing package gives exit code 1', async (t) => {
  const cluster = await fencedCluster();
  const events = ({ lastMove }: StatusReport) => lastMove?.course.map(({ event }) => event);
  t.ok(events(await report({ cluster }))?.includes('DNS'));
  const roleServices = { known: { running: [], missing: [{ name: 'named', unit: 'named' }] } } as const;
  t.notOk(events(await report({ cluster, roleServices }))?.includes('DNS'));
  const lacking = await report({ roleServices });
  t.match(notesOf(lacking), [/^this node lacks package bind9? \(service named\)$/]);
  t.equal(statusCode(lacking), 1);
});

test('a failure that "degraded" has overwritten in the CIB is shown from the log, while its fail count lasts', async (t) => {
  const at = now.getTime() / 1000;
  const result = { node: 'mn1', resource: 'xcat-services', task: 'monitor', interval: 20_000, since: at, ended: at };
  const operations = [
    { ...result, code: 190, reason: '[parameter-ignored] a typo', since: at + 9 },
    { ...result, code: 1, reason: '[service-down] xcatd' },
  ];
  const failuresWith = async (edits: Edits) =>
    buildStatusReport({
      ...(await goodFacts({}, edits)),
      log: { ...emptyLog, operations },
      retrying: { known: undefined },
      actionWaits: { known: [] },
      readiness: [],
      isRetryTimerActive: { known: true },
    }).failures;
  const place = '<nvpair id="status-1-.feature-set"';
  const count = '<nvpair id="q" name="fail-count-xcat-services#monitor_20000" value="1"/>';
  t.match(await failuresWith({ cib: (text) => text.replace(place, count + place) }), [
    /on mn1: \[service-down\] xcatd$/,
  ]);
  t.strictSame(await failuresWith({}), []);
});

const stoppedByHand =
  '<meta_attributes id="by-hand"><nvpair id="role" name="target-role" value="Stopped"/></meta_attributes>';

test('status reports each unhealthy state with its message and exit code', async (t) => {
  const good = await report();
  t.equal(statusCode(good), 0);
  t.notMatch(describeStatus(good, plain, now), /degraded|failed|note/);

  const degraded = await report({
    cluster: { known: { ...(await clusterOf()), situation: await parseSituation(recorded('crm_mon-degraded.xml')) } },
  });
  t.equal(statusCode(degraded), 1);
  t.match(
    describeStatus(degraded, plain, now),
    /\ndegraded +xcat-services on mn2: http: unit apache2 has no process \[service-degraded\]\n/,
  );

  const banned = await report(
    {},
    {
      cib: (text) =>
        text.replace(
          '</constraints>',
          '<rsc_location id="cli-ban-g-xcat-on-mn1" rsc="g-xcat" node="mn1"/></constraints>',
        ),
    },
  );
  t.equal(statusCode(banned), 1);
  t.match(describeStatus(banned, plain, now), /\nnote +cli-ban-g-xcat-on-mn1 bans g-xcat from mn1/);

  for (const change of ['online="false"', 'standby="true"', 'unclean="true"', 'pending="true"']) {
    const [key = ''] = change.split('=');
    const node = (text: string) => text.replace(new RegExp(`(<node name="mn1"[^>]*) ${key}="[a-z]+"`), `$1 ${change}`);
    const alone = await report({}, { mon: node });
    t.equal(statusCode(alone), 1, `the other node: ${change}`);
    t.match(describeStatus(alone, plain, now), /\nnote +the management node cannot fail over: mn1 (is|has) /);
  }

  const stopped = await report(
    {},
    {
      cib: (text) => text.replace('<group id="g-xcat">', `<group id="g-xcat">${stoppedByHand}`),
      mon: (text) => text.replace(/(id="xcat-[^>]*) role="Started"([^>]*)>\s*<node [^>]*>/g, '$1 role="Stopped"$2>'),
    },
  );
  t.equal(stopped.state, 'stopped');
  t.equal(statusCode(stopped), 2);
  t.match(
    describeStatus(stopped, plain, now),
    /does not run[\s\S]*\nnote +g-xcat has been stopped by an administrator\n/,
  );

  const partly = await report(
    {},
    {
      mon: (text) => text.replace(/(id="xcat-db"[^>]*) role="Started"([^>]*)>\s*<node [^>]*>/, '$1 role="Stopped"$2>'),
    },
  );
  t.equal(partly.state, 'partly');
  t.equal(statusCode(partly), 2);

  const serviceDown = await report({
    services: { known: [{ name: 'http', units: ['apache2'], problem: 'no process' }] },
  });
  t.equal(statusCode(serviceDown), 1);
  t.match(describeStatus(serviceDown, plain, now), /\nservices +no process\n.*\nservices +faulty: http\n/s);
});

test('status notes why the only other node cannot take over', async (t) => {
  const causes = [problem('mn1 is banned by the constraint noway', 'delete it')];
  const barred = await report({ forecast: lossForecast(await clusterOf(), {}, { missing: ['xcat-vip'], causes }) });
  t.same(notesOf(barred), ['the management node cannot fail over: mn1 is banned by the constraint noway: delete it']);
  t.equal(statusCode(barred), 1);
  const unknown = await report({ forecast: { outcomeOn: () => ({ why: 'crm_simulate timed out' }) } });
  t.match(notesOf(unknown), [/^the management node may be unable to fail over: .*timed out/]);
});

test('status notes shutdown-lock, but not an expired move constraint', async (t) => {
  const lock = (text: string) => text.replace('name="dc-deadtime" value="2s"', 'name="shutdown-lock" value="true"');
  t.match(notesOf(await report({}, { cib: lock })), [/^shutdown-lock=true, so .* does not move/]);
  const expired = `<rsc_location id="cli-ban-g-xcat-on-mn1" rsc="g-xcat"><rule id="r" score="-INFINITY">
    <date_expression id="d" operation="lt" end="2020-01-01 00:00:00 +01:00"/></rule></rsc_location>`;
  t.same(notesOf(await report({}, { cib: (text) => text.replace('</constraints>', `${expired}$&`) })), []);
});

test('status reports a cluster that is absent or does not answer', async (t) => {
  const down = await report({ cluster: { why: 'the cluster does not answer on this node' } });
  t.equal(statusCode(down), 2);
  t.match(describeStatus(down, plain, now), /is in an unknown state: the cluster does not answer on\s+this\s+node\n/);
  const none = await report({ cluster: { known: undefined }, settings: undefined, storage: { why: 'not set up' } });
  t.match(
    describeStatus(none, plain, now),
    /^management node {2}is in an unknown state: no cluster software on this node\n/,
  );
  t.equal(none.storageProblem, undefined);
});

test('without the cluster, an empty shared directory does not prove that there is no owner record', async (t) => {
  const cluster = { why: 'the cluster does not answer on this node' };
  const storage = { known: { ...valueOrSkip((await goodFacts()).storage), manifest: undefined, owner: undefined } };
  t.match(describeStatus(await report({ cluster, storage }), plain, now), /\ndata +\S+: owner unknown; /);
  t.match(describeStatus(await report({ storage }), plain, now), /\ndata +\S+: no owner record found\n/);
  t.match(describeStatus(await report({ cluster }), plain, now), /\ndata +\S+: held by mn2\n/);
});

test('status reports hung storage, and an owner record that names another node', async (t) => {
  const hung = await report({ storage: { why: 'the storage under /shared/xcat hangs' } });
  t.equal(statusCode(hung), 1);
  t.match(
    describeStatus(hung, plain, now),
    /\ndata +the storage under \/shared\/xcat hangs \(see xcatha-setup check\)\n/,
  );
  const good = await goodFacts();
  const storage = {
    known: { ...('known' in good.storage ? good.storage.known : {}), owner: { node: 'mn1', state: 'held' } },
  } as CheckFacts['storage'];
  t.match(
    describeStatus(await report({ storage }), plain, now),
    /held by mn1, although the cluster has the group on mn2/,
  );
});

test('status --json has every field, with times in ISO 8601', async (t) => {
  const parsed = JSON.parse(statusAsJson(await report({ cluster: await fencedCluster() }))) as Record<string, unknown>;
  t.match(parsed.since, /^2026-11-25T04:06:\d\d\.000Z$/);
  t.match(parsed.lastMove, { at: /^2026-11-25T/, from: 'mn2' });
  t.equal(parsed.clusterProblem, null);
  t.same(Object.keys(parsed).sort(), Object.keys(await report()).sort());
});

test("status shows an agent's retry while it is in progress", async (t) => {
  const text = describeStatus(await report({}, {}, 'start named: try 1 of 5 failed: makedns timed out'), plain, now);
  t.match(text, /the agent on this node is retrying: start named: try 1 of 5 failed/);
});

test('status notes a start that waits for an NFS lease', async (t) => {
  const wait = 'xcat-db is waiting for the NFS server to release /etc/xcat';
  t.match(describeStatus(await report({}, {}, undefined, [wait]), plain, now), wait);
});

const move =
  '<rsc_location id="cli-prefer-g-xcat" rsc="g-xcat" role="Started" node="mn1" score="INFINITY"/></constraints>';

test('the constraint of a move in progress is not reported as left over', async (t) => {
  const cib = (text: string) => text.replace('</constraints>', move);
  const starting = (text: string) => text.replace(/(id="xcat-db"[^>]*) role="Started"/, '$1 role="Starting"');
  t.same(notesOf(await report({}, { cib, mon: starting })), ['a move to mn1 is under way (cli-prefer-g-xcat)']);
  t.match(notesOf(await report({}, { cib })), [/^cli-prefer-g-xcat holds g-xcat on mn1: /]);
  const ends = '<date_expression id="end" operation="lt" end="2099-11-25 05:00:00Z"/>';
  const timed = (text: string) =>
    cib(text).replace(/(score="INFINITY")\/>(<\/constraints>)/, `$1><rule id="r">${ends}</rule></rsc_location>$2`);
  t.match(notesOf(await report({}, { cib: timed })), [
    /^cli-prefer-g-xcat holds g-xcat on mn1 until 2099-11-2. [\d:]+: .*, crm resource clear g-xcat$/,
  ]);
});

test('a ban is not reported as a move, with or without a lifetime, and in any state of the group', async (t) => {
  const ban = (inside: string) => (text: string) =>
    text.replace(
      '</constraints>',
      `<rsc_location id="cli-ban-g-xcat-on-mn1" rsc="g-xcat" node="mn1">${inside}</rsc_location>$&`,
    );
  for (const inside of ['', '<date_expression operation="lt" end="2099-11-25 05:00:00Z"/>']) {
    for (const role of ['Starting', 'Stopped']) {
      const mon = (text: string) => text.replace(/(id="xcat-db"[^>]*) role="Started"/, `$1 role="${role}"`);
      const [note] = notesOf(await report({}, { cib: ban(inside), mon }));
      t.match(note, /^cli-ban-g-xcat-on-mn1 bans g-xcat from mn1/);
      t.notMatch(note, /move|interrupted/);
    }
  }
});

test('an interrupted removal is reported with the command that resumes it', async (t) => {
  const interrupted = await report({ removing: { known: true } });
  t.match(notesOf(interrupted), ['a removal on this node was interrupted: finish it: xcatha-setup remove']);
  t.equal(statusCode(interrupted), 1);
  t.same(notesOf(await report({ removing: { known: true }, atWork: 42 })), [], 'no note while the removal is running');
});

async function withDegradedDatabase(reason: string): Promise<StatusReport> {
  return { ...(await report()), degraded: [{ resource: 'xcat-db', node: 'mn1', text: `xcat-db on mn1: ${reason}` }] };
}

test('status prints the command that releases a database lock on its own line', async (t) => {
  const textOf = async (reason: string) =>
    describeStatus(await withDegradedDatabase(`[db-locked] psql holds a lock; ${reason}`), plain, now);
  t.match(await textOf("run: mariadb -e 'KILL 7'"), /holds a lock\n +to do: on mn1:\n +mariadb -e 'KILL 7'\n/);
  t.match(await textOf('run: kill 7; http: no process'), /holds a lock; http: no process\n.*\n +kill 7\n/);
  t.match(await textOf('run: kill 7; tftp too; run: kill 8'), /lock; tftp too\n.*\n +kill 7\n +kill 8\n/);
  const cut = await textOf("run: psql -c 'SELECT ...");
  t.match(cut, /on mn1:\n +xcatha-setup status\n/, 'a part of a command is not offered');
  t.notMatch(cut, 'SELECT');
  const services = { known: [{ name: 'xcatd', units: ['xcatd'], problem: 'psql holds a lock; run: kill 7' }] };
  t.match(describeStatus(await report({ services }), plain, now), /\n +kill 7\n/, 'before a monitor has reported it');
});

test('a reason is shown once, and another one with the same id is shown too', async (t) => {
  const services = { known: [{ name: 'xcatd', units: ['xcatd'], problem: 'psql holds a lock' }] };
  const degraded = [
    { resource: 'a', node: 'mn2', text: 'a on mn2: [db-locked] psql holds a lock' },
    { resource: 'b', node: 'mn2', text: 'b on mn2: [db-locked] psql holds a lock' },
    { resource: 'c', node: 'mn2', text: 'c on mn2: [db-locked] vi' },
  ];
  const text = describeStatus({ ...(await report({ services })), degraded }, plain, now);
  t.equal(text.match(/psql holds/g)?.length, 1);
  t.match(text, /b on mn2: \[db-locked\] as above\n.*c on mn2: \[db-locked\] vi\n/);
});

test('differences between the hosts are counted, unless another reason or a missing count prevents that', async (t) => {
  const healthy = await report();
  const line = (...reasons: object[]) => {
    const readiness = [{ node: 'mn1', state: 'not-ready', reasons, remarks: [] }];
    return /not ready: (.*) \(see xcatha-setup check\)/.exec(
      describeStatus({ ...healthy, readiness }, plain, now),
    )?.[1];
  };
  const differ = (id: string, count = 1) => ({
    id,
    ...mergeFindings(warning(countedList('differ', Array(count).fill('/a differs')), '')),
  });
  t.equal(line(differ('nodes-files')), '1 file differs');
  const build = { id: 'nodes-files', ...mergeFindings(warning('xCAT is another build', '')) };
  t.equal(line(build), 'xCAT is another build');
  t.equal(line(differ('nodes-files', 40), differ('nodes-routes')), '40 files and 1 route differ');
  t.equal(line(differ('nodes-files'), problem('named is masked', '')), 'named is masked, and 1 more');
  t.equal(line({ id: 'nodes-files', ...warning('/a differs, /b differs', '') }), '/a differs, /b differs');
});

test('a degraded result that a monitor has published in a node attribute counts where the resource runs', async (t) => {
  const attributes = [20_000, 60_000].map(
    (interval) =>
      `<nvpair id="a${interval}" name="xcatha-degraded-xcat-network-${interval}" value="[service-degraded] http"/>`,
  );
  const set = `<transient_attributes id="t"><instance_attributes id="i">${attributes.join('')}</instance_attributes></transient_attributes>`;
  const on = (node: string) => ({
    cib: (text: string) => text.replace('</status>', `<node_state uname="${node}">${set}</node_state></status>`),
  });
  const active = await report({}, on('mn2'));
  t.same(JSON.parse(statusAsJson(active)).degraded, ['xcat-network on mn2: [service-degraded] http']);
  t.equal(statusCode(active), 1);
  t.same((await report({}, on('mn1'))).degraded, []);
});

test('while the group is leaving a node, the move that brought it there is not shown', async (t) => {
  const cluster = await clusterOf();
  const edited = async (from: RegExp, to: string) => {
    const situation = await parseSituation(recorded('crm_mon-fenced.xml').replace(from, to));
    return report({ cluster: { known: { ...cluster, situation } } });
  };
  const stopping = await edited(/(id="xcat-services"[^>]*) role="Started"/, '$1 role="Stopping"');
  t.equal(stopping.lastMove, undefined);
  t.ok(
    (await edited(/(id="xcat-services"[^>]*) role="Started"/, '$1 role="Starting"')).lastMove,
    'it is shown while the group is starting',
  );
  const lost = await edited(/(<node name="mn1"[^>]*) unclean="false"/, '$1 unclean="true"');
  t.equal(lost.lastMove, undefined);
  t.equal(statusCode(lost), 2);
  t.match(describeStatus(lost, plain, now), /may be down: it ran on mn1, which has failed and is not yet\s+fenced\n/);
});

test('a service that is not up yet is not reported as failed while the group is starting', async (t) => {
  const services = { known: [{ name: 'xcatd', units: ['xcatd'], problem: 'its main process is gone' }] } as const;
  const starting = (text: string) => text.replace(/(id="xcat-services"[^>]*) role="Started"/, '$1 role="Starting"');
  const line = async (edits: Edits) => describeStatus(await report({ services } as never, edits), plain, now);
  t.match(await line({ mon: starting }), /^management node .* is starting on mn2$/m);
  t.notMatch(await line({ mon: starting }), /is gone|faulty|: xcatd/);
  t.match(await line({}), /services +its main process is gone.*faulty: xcatd/s);
});

test("the passive node's readiness is shown with its age and affects the exit code", async (t) => {
  const healthy = await report();
  const ready = { node: 'mn1', state: 'ready', ageSeconds: 40, reasons: [], remarks: [] } as const;
  t.match(
    describeStatus({ ...healthy, readiness: [ready] }, plain, now),
    /\nreadiness +mn1 is ready to take over \(tested 40 s ago\)\n/,
  );
  t.equal(statusCode({ ...healthy, readiness: [ready] }), 0);
  const reason = {
    id: 'standby-units',
    severity: 'problem',
    evidence: 'named is masked',
    remedy: 'unmask it',
  } as const;
  const bad: StatusReport = { ...healthy, readiness: [{ ...ready, state: 'not-ready', reasons: [reason] }] };
  const text = describeStatus(bad, plain, now);
  t.match(text, /\nreadiness +mn1 is not ready: named is masked \(see xcatha-setup check\)\n/);
  t.notMatch(text, 'ready to take over');
  t.equal(statusCode(bad), 1);
  t.strictSame(JSON.parse(statusAsJson(bad)).readiness, [
    {
      ...ready,
      state: 'not-ready',
      reasons: [{ id: reason.id, severity: 'problem', evidence: reason.evidence, advice: 'unmask it' }],
    },
  ]);
});

test('while a restore is unfinished, no node advises starting the group', async (t) => {
  const edits: Edits = {
    cib: (text) => text.replace('<group id="g-xcat">', `<group id="g-xcat">${stoppedByHand}`),
    mon: (text) => text.replace(/(id="xcat-[^>]*) role="Started"([^>]*)>\s*<node [^>]*>/g, '$1 role="Stopped"$2>'),
  };
  const empty = { ...valueOrSkip((await goodFacts()).storage), manifest: undefined };
  const start = /resource (start|enable) g-xcat/;
  const views: Readonly<Record<string, Partial<CheckFacts>>> = {
    'the restoring node': { storage: { known: empty }, unfinished: { known: true } },
    'the other node': { storage: { known: { ...empty, unfinishedOn: 'mn2' } } },
    'the other node, before there is a manifest': { storage: { known: empty } },
  };
  for (const [what, view] of Object.entries(views)) {
    const notes = notesOf(await report(view, edits)).join('\n');
    t.notMatch(notes, start, what);
    t.match(notes, /continue.*xcatha-setup rollback/, what);
  }
  t.match(notesOf(await report({}, edits)).join('\n'), start, 'with complete data, starting is advised');
});

test('on a host that boots alone, status explains how to proceed and warns that this fences the peer', async (t) => {
  const alone = {
    cib: (text: string) => text.replace('have-quorum="1"', 'have-quorum="0"'),
    mon: (text: string) =>
      text.replace(
        /<node name="mn1" id="1" online=[^>]*>/,
        '<node name="mn1" id="1" online="false" unclean="true" expected_up="false" resources_running="0" type="member"/>',
      ),
  };
  const text = describeStatus(await report({}, alone), plain, now);
  t.match(text, /\(this fences mn1, even if it is running\):\n +corosync-cmapctl -s quorum.cancel_wait_for_all u8 1\n/);
  t.match(text, /mn1 offline, not yet known to be off;/);
  t.notMatch(text, /failed/);
  const corosync = 'quorum {\n  device {\n    model: net\n  }\n}\n';
  t.match(describeStatus(await report({ corosync }, alone), plain, now), /\n +corosync-quorumtool -e 1\n/);
});

test('status shows the notice of a reverted edit, and lists its service as running', async (t) => {
  const known = [{ name: 'dhcpd', units: ['dhcpd'], problem: undefined, notice: 'the edit is kept in /x' }];
  t.match(
    describeStatus(await report({ services: { known } }), plain, now),
    /\nservices +the edit is kept in \/x\n.*\nservices +running: dhcpd\n/s,
  );
});

test('status says nothing about the retry timer if systemd gives no answer', async (t) => {
  const { cluster } = await goodFacts();
  let stdout = '';
  machine(t, { programs: { systemctl: () => ({ code: stdout === 'active' ? 0 : 3, stdout }) } });
  const retryIf = async (answer: string) => {
    stdout = answer;
    return JSON.parse(statusAsJson(buildStatusReport({ ...(await statusFacts()), cluster }))).retry;
  };
  t.equal(await retryIf(''), null);
  t.equal(await retryIf('inactive'), 'inactive');
  t.equal(await retryIf('active'), 'on');
});
