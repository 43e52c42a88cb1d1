import { mkdirSync } from 'node:fs';
import tap, { test } from 'tap';
import { emptyLog } from '../../../../lib/cluster/state/log';
import { buildStatusReport } from '../../../../lib/commands/check/status/build-report';
import { statusCode } from '../../../../lib/commands/check/status/report';
import { describeStatus, statusAsJson } from '../../../../lib/commands/cli/status';
import * as timeZone from '../../../../lib/host/time-zone';
import { fact, NotApplicable } from '../../../../lib/inspection/fact';
import { Deadline } from '../../../../lib/ocf/deadline';
import { stateDirectory } from '../../../../lib/readiness/cache';
import { siteOf } from '../../../../lib/xcat/client';
import { parseSituation } from '../../crm-mon';
import { remedyLines } from '../../printed';
import { checked, clusterOf, goodFacts, recorded } from './samples';

const { findStuckBoots } = tap.mockRequire('../../../../lib/commands/check/stuck-boots', {
  '../../../../lib/host/time-zone': { ...timeZone, daemonTimeZone: () => 'UTC' },
  // A second copy of the class would not be recognised.
  '../../../../lib/inspection/fact': { NotApplicable },
});

/** In the recorded cluster mn2 was fenced at this time, and mn1 took over. */
const takeover = Date.parse('2026-11-25T04:06:25Z');

const booting = (node, status = 'powering-on') => ({ node, status, statustime: '11-25-2026 04:05:00' });

/** What check and status say on `node`, some `minutes` after the takeover. `rows` is nodelist, or the error in reading it. */
async function shown(rows, { minutes = 60, nodestatus = '', node = 'mn1' } = {}) {
  const cluster = { ...(await clusterOf()), node, situation: await parseSituation(recorded('crm_mon-fenced.xml')) };
  let queries = 0;
  const clock = tap.capture(Date, 'now', () => takeover + minutes * 60_000);
  const stuckBoots = await fact(() =>
    findStuckBoots(cluster, {
      log: async () => emptyLog,
      site: async () => siteOf([{ key: 'nodestatus', value: nodestatus }]),
      async nodelist() {
        queries++;
        if (rows instanceof Error) throw rows;
        return rows;
      },
    }),
  )();
  clock.restore();
  const facts = await goodFacts({ stuckBoots });
  const report = buildStatusReport({
    ...facts,
    log: emptyLog,
    retrying: { known: undefined },
    actionWaits: { known: [] },
    isRetryTimerActive: { known: true },
  });
  return {
    queries,
    check: checked(facts).find(({ id }) => id === 'boots-finished'),
    text: describeStatus(report, { colour: false }, new Date()),
    json: JSON.parse(statusAsJson(report)).stuckBoots,
    code: statusCode(report),
  };
}

test('check and status name the stuck nodes with the command, and the exit code of status stays 0', async (t) => {
  const rows = [booting('cn1'), booting('cn2', 'netbooting'), booting('cn3', 'booted'), booting('cn4')];
  const { check, text, json, code } = await shown(rows);
  t.match(check, {
    state: 'warning',
    evidence: /^3 nodes have not advanced since the outage that ended 2026-.* \(2 powering-on, 1 netbooting\)$/,
    advice: /^reset them, unless nodestat shows sshd: if .* then rpower 'cn\[1-2\],cn4' boot; else .*; fi$/,
  });
  t.match(
    text,
    /\ncompute nodes +3 nodes have not advanced .*\n.*\n +to do: reset them.*:\n +if (.*\n){4} +then rpower 'cn\[1-2\],cn4' boot\n +else .*\n +fi\nnodes /,
  );
  t.strictSame(json.toReset, ['cn1', 'cn2', 'cn4']);
  t.strictSame(json.toInspect, []);
  t.equal(code, 0);
});

test('just after the takeover, the advice is to wait first', async (t) => {
  const { check } = await shown([booting('cn1')], { minutes: 2 });
  t.match(check.advice, /^a boot takes minutes, so look again at .* then rpower cn1 boot; else /);
});

test('the list is empty once the nodes have booted', async (t) => {
  const { check, text, json } = await shown([booting('cn1', 'booted')]);
  t.equal(check.state, 'ok');
  t.notMatch(text, 'compute nodes');
  t.strictSame(json, { toReset: [], toInspect: [], findings: [] });
});

test('the advised rpower command omits a node that is installing', async (t) => {
  t.match((await shown([booting('io1', 'installing')])).check, { state: 'unknown', advice: /: nodestat io1$/ });
  const { check, json } = await shown([booting('io1', 'installing'), booting('cn1')]);
  t.match(check, {
    state: 'warning',
    advice: /rpower cn1 boot; else .*; fi; they may still be working.*: nodestat io1$/,
  });
  t.strictSame([json.toReset, json.toInspect], [['cn1'], ['io1']]);
});

test("the pair's own hosts are never named", async (t) => {
  t.strictSame((await shown(['mn1', 'MN2.xl.test', 'mn3'].map((name) => booting(name)))).json.toReset, ['mn3']);
});

test('if xCAT does not answer, the result is unknown', async (t) => {
  const { check, text, json } = await shown(new Error('tabdump timed out'));
  t.match(check, { state: 'unknown', evidence: 'tabdump timed out' });
  t.match(text, /\ncompute nodes +unknown whether any is stuck: tabdump timed out\n/);
  t.strictSame([json.toReset, json.toInspect], [null, null]);
});

test('if xCAT records no status, the check is skipped, and status says unknown', async (t) => {
  for (const nodestatus of ['n', 'N', '0', 'no']) {
    const { check, text } = await shown([], { nodestatus });
    t.match(check, { state: 'skipped', evidence: /site\.nodestatus/ }, nodestatus);
    t.match(text, /\ncompute nodes +unknown .*site\.nodestatus/);
  }
  t.equal((await shown([], { nodestatus: 'y' })).check.state, 'ok');
});

test('after a day, stuck nodes are still listed but cause no warning', async (t) => {
  const rows = [booting('cn1'), booting('io1', 'installing')];
  t.equal((await shown(rows, { minutes: 23 * 60 })).check.state, 'warning');
  const { check, text } = await shown(rows, { minutes: 25 * 60 });
  t.match(check, { state: 'skipped', advice: /rpower cn1 boot/ });
  t.match(text, 'rpower cn1 boot');
});

test('the passive node does not ask xCAT', async (t) => {
  const { check, json, queries } = await shown([booting('cn1')], { node: 'mn2' });
  t.strictSame([check.state, json, queries], ['skipped', null, 0]);
});

test('10,000 scattered nodes take one query, and each command fits on a line of a terminal', async (t) => {
  const { check, json, queries } = await shown(Array.from({ length: 10_000 }, (_, at) => booting(`compute${2 * at}`)));
  const commands = remedyLines(check.remedy).filter((line) => line.includes(' then rpower '));
  t.equal(queries, 1);
  t.ok(commands.flatMap((command) => command.split('\n')).every((line) => line.length < 4096));
  t.strictSame(
    commands.flatMap((line) => / then rpower[\s\\]+(\S+)[\s\\]+boot\n/.exec(line)[1].split(',')),
    json.toReset,
  );
});

test('the time zone that the former active node has published is still known when that node is off', async (t) => {
  const rows = [{ ...booting('cn1'), statustime: '11-24-2026 23:05:00' }];
  const published = async (needs) => {
    const { readRequirements } = t.mockRequire('../../../../lib/readiness/requirements', {
      '../../../../lib/pacemaker/attribute-records': { readRecords: async () => new Map(Object.entries(needs)) },
    });
    await readRequirements('mn2', Deadline.in(60_000));
    return (await shown(rows)).json.toReset;
  };
  mkdirSync(stateDirectory, { recursive: true });
  t.strictSame(await published({ mn2: {} }), [], 'an earlier release publishes none');
  t.strictSame(await published({ mn2: { utcOffset: -5 * 3600 } }), ['cn1']);
  t.strictSame(await published({}), ['cn1']);
  t.strictSame(await published({ mn2: { utcOffset: 0 } }), []);
});
