import { outputFileSync } from 'fs-extra';
import { test } from 'tap';
import { type OperationRecord, parseOperation } from '../../../../lib/cluster/state/history';
import { mergeHistory, parseLog, reasonCompleter } from '../../../../lib/cluster/state/log';
import { Deadline } from '../../../../lib/ocf/deadline';
import { truncateText } from '../../../../lib/ocf/failure';
import { openLog } from '../../../../lib/ocf/log';

process.env.TZ = 'UTC';

const names = new Map([['2', 'mn2']]);
const entry = "/cib/status/node_state[@id='2']/lrm[@id='2']/lrm_resources/lrm_resource[@id='xcat-db']/lrm_rsc_op";
const now = new Date('2026-12-17T12:00:00Z');

function line(time: string, said: string, daemon = 'based'): string {
  return `${time} mn1 pacemaker-${daemon}     [390] (cib_perform_op) \tinfo: ${said}\n`;
}

function lines(fraction: string): string {
  const since = Date.parse('2026-12-17T11:00:01Z') / 1000;
  const begun = `@operation_key=xcat-db_stop_0, @operation=stop, @call-id=-1, @rc-code=193, @last-rc-change=${since}, @exec-time=0`;
  const ended = '@call-id=7, @rc-code=1, @exit-reason=[db-hung] it hangs, @ all, @exec-time=2100';
  return [
    line(`Dec 17 11:00:01${fraction}`, `+  ${entry}[@id='xcat-db_last_0']:  ${begun}`),
    line(`Dec 17 11:00:03${fraction}`, `+  ${entry}[@id='xcat-db_last_0']:  ${ended}`),
  ].join('');
}

const stop = {
  node: 'mn2',
  resource: 'xcat-db',
  task: 'stop',
  interval: 0,
  code: 1,
  reason: '[db-hung] it hangs, @ all',
};

test("an operation's start and end are parsed with the precision of the log's timestamps", (t) => {
  const second = Date.parse('2026-12-17T11:00:01Z') / 1000;
  const [exact, ...others] = parseLog(lines('.250'), names, now).operations;
  t.match(exact, { ...stop, since: second + 0.25, ended: second + 2.25, exact: true });
  t.same(others, []);
  t.match(parseLog(lines(''), names, now).operations, [{ ...stop, since: second, ended: second + 2, exact: false }]);
  t.end();
});

test('last-rc-change is read as the end of a recurring monitor, and as the start of a probe or stop', (t) => {
  const changed = Date.parse('2026-12-17T11:00:20Z') / 1000;
  const times = { 'last-rc-change': String(changed), 'exec-time': '16400' };
  const ended = (operation, interval) => parseOperation('mn2', 'xcat-db', { ...times, operation, interval }).ended;
  t.equal(ended('monitor', '60000'), changed);
  t.equal(ended('monitor', '0'), changed + 16);
  t.equal(ended('stop', '0'), changed + 16);

  const result = `@operation_key=xcat-db_monitor_60000, @operation=monitor, @interval=60000, @call-id=9, @rc-code=1`;
  const change = `+  ${entry}[@id='xcat-db_last_failure_0']:  ${result}, @last-rc-change=${changed}, @exec-time=16400`;
  const logged = (time) => parseLog(line(time, change), names, now).operations;
  t.match(logged('Dec 17 11:00:20.500'), [{ task: 'monitor', code: 1, ended: changed + 0.5 }]);
  t.same(logged('Dec 17 11:00:36.500'), [], 'a result that is only logged again later is left out');
  t.end();
});

test('each new result of a recurring monitor is an operation, although its call id stays the same', (t) => {
  const changed = Date.parse('2026-12-17T11:00:20Z') / 1000;
  const monitor = '@operation_key=xcat-db_monitor_5000, @operation=monitor, @interval=5000, @call-id=9';
  const change = (time, what) => line(`Dec 17 ${time}`, `+  ${entry}[@id='xcat-db_last_failure_0']:  ${what}`);
  const text = [
    change('11:00:20.100', `${monitor}, @rc-code=190, @last-rc-change=${changed}`),
    change('11:00:25.100', `@rc-code=1, @last-rc-change=${changed + 5}`),
    change('11:00:26.000', '@crm-debug-origin=build_active_RAs'),
  ];
  const codes = parseLog(text.join(''), names, now).operations.map(({ code }) => code);
  t.same(codes, [1, 190], 'and a result that is logged again counts once');
  t.end();
});

test("merging gives CIB operations the log's precise times, and appends those that only the log has", (t) => {
  const log = parseLog(lines('.250'), names, now);
  const remembered: OperationRecord = {
    ...stop,
    since: Math.floor(log.operations[0]?.since ?? 0),
    ended: log.operations[0]?.ended ?? 0,
  };
  t.same(mergeHistory([remembered], log), log.operations);
  const later = { ...remembered, task: 'start', code: 0 };
  t.same(mergeHistory([later], log), [later, ...log.operations]);
  t.end();
});

test('a log timestamp, which has no year, gets the latest year that is not in the future', (t) => {
  const lost = 'Node mn2 state is now lost | nodeid=2 previous=member';
  const text = line('Dec 31 23:59:59.500', lost, 'controld') + line('Dec 31 23:59:59.600', lost, 'attrd');
  const { notices } = parseLog(text, names, new Date('2027-01-01T03:00:00Z'));
  const at = Date.parse('2026-12-31T23:59:59.5Z') / 1000;
  t.same(notices, [{ what: 'lost', subject: 'mn2', details: ['member'], at, exact: true }]);
  t.end();
});

test('a shortened exit reason is completed from the log on the node that wrote it, also after later reasons', async (t) => {
  const file = '/var/log/pacemaker/pacemaker.log';
  const logOf = (resource: string) => openLog(`xcat-services(${resource})[4711]`, { HA_LOGFILE: file });
  const start = `[config-rejected] dhcpd is down: ${'größer (als) '.repeat(9)}`;
  const whole = `${start}Error: invalid line 7`;
  const result = { node: 'mn1', resource: 'xcat-network', reason: truncateText(whole, 128) };
  const completed = async (results) => results.map(await reasonCompleter(results, 'mn1', Deadline.in(60_000)));
  t.strictSame(await completed([result]), [result], 'without a log');
  outputFileSync(file, '');
  logOf('xcat-network').warning(`${start}an earlier end`);
  logOf('xcat-network').error(whole);
  logOf('xcat-network').warning('[service-degraded] a later reason');
  logOf('xcat-services').error(`${start}of another resource`);
  const unchanged = [
    { ...result, node: 'mn2' },
    { ...result, reason: '[config-rejected] dhcpd is down' },
    { ...result, reason: '[not-logged] at all ...' },
  ];
  t.strictSame(await completed([result, ...unchanged]), [{ ...result, reason: whole }, ...unchanged]);
});

test('a standby is found whichever tool has set it', (t) => {
  const found = (said: string) =>
    parseLog(line('Dec 17 11:00:01', said), names, now).notices.map(({ what, subject }) => `${what} ${subject}`);
  const changed = (path: string, id: string, value: string) => `+  ${path}/nvpair[@id='${id}']:  @value=${value}`;
  const created = (id: string, value: string) => `++     <nvpair id="${id}" name="standby" value="${value}"/>`;
  const permanent = "/cib/configuration/nodes/node[@id='2']/instance_attributes";
  const untilReboot = "/cib/status/node_state[@id='2']/transient_attributes[@id='2']/instance_attributes";
  for (const [path, set] of [
    [permanent, 'nodes-2'],
    [permanent, 'num-2-instance_attributes'],
    [permanent, 'mn2-instance_attributes'],
    [untilReboot, 'status-2'],
  ]) {
    const id = `${set}-standby`;
    t.same(found(created(id, 'on')), ['standby mn2'], `${id} is created`);
    t.same(found(changed(`${path}[@id='${set}']`, id, 'on')), ['standby mn2'], `${id} is changed`);
    t.same([...found(created(id, 'off')), ...found(changed(`${path}[@id='${set}']`, id, 'off'))], [], `${id} is off`);
  }
  t.end();
});
