import { test } from 'tap';
import { emptyLog } from '../../../../../lib/cluster/state/log';
import { buildStatusReport } from '../../../../../lib/commands/check/status/build-report';
import { statusCode } from '../../../../../lib/commands/check/status/report';
import { describeStatus } from '../../../../../lib/commands/cli/status';
import { judgeReadiness } from '../../../../../lib/readiness/verdict';
import { checked, clusterOf, type Edits, goodFacts, lossForecast } from '../samples';

/** `status` on mn1, the passive node. */
async function status(edits: Edits): Promise<{ code: number; text: string }> {
  const cluster = { ...(await clusterOf(edits)), node: 'mn1' };
  const verdicts = new Map([['mn1', { at: 0, isCompared: true, reasons: [], remarks: [] }]]);
  const report = buildStatusReport({
    ...(await goodFacts({ cluster: { known: cluster }, services: { known: [] } }, edits)),
    log: emptyLog,
    readiness: judgeReadiness(cluster, lossForecast(cluster), { verdicts }, 10),
    retrying: { known: undefined },
    actionWaits: { known: [] },
    isRetryTimerActive: { known: true },
  });
  const terminal = { write: () => {}, interactive: false, colour: false, columns: 80 };
  return { code: statusCode(report), text: describeStatus(report, terminal, new Date()) };
}

function withFailure(id: string, node: string, role: string): Edits {
  const failure = `<failure op_key="${id}_start_0" node="${node}" exitstatus="error" exitcode="1" task="start"/>`;
  const password = '<nvpair id="secret" name="password" value="hidden-word"/>';
  return {
    cib: (text) => text.replace(new RegExp(`<primitive id="${id}"[^]*?<instance_attributes[^>]*>`), `$&${password}`),
    mon: (text) =>
      text
        .replace(new RegExp(`(<resource id="${id}"[^>]* role=)"Started"`), `$1"${role}"`)
        .replace('</resources>', `$&<failures>${failure}</failures>`),
  };
}

function withHistory(...events: readonly string[]): Edits {
  const history = events.map((attributes) => `<fence_event target="mn1" status="success" ${attributes}/>`).join('');
  return { mon: (text) => text.replace('</resources>', `$&<fence_history>${history}</fence_history>`) };
}

for (const [target, node] of [
  ['mn1', 'mn2'],
  ['mn2', 'mn1'],
] as const) {
  test(`status says that fencing of ${target} may fail while its device is stopped after a failure`, async (t) => {
    const { code, text } = await status(withFailure(`fence-${target}`, node, 'Stopped'));
    t.equal(code, 1);
    t.match(text, new RegExp(`^note +fencing of ${target} may fail \\(start of fence-${target} on ${node}`, 'm'));
    t.match(text, /if its password has changed, enter the new one with:\n +(crm configure|pcs cluster) edit/);
    t.notMatch(text, /cannot|hidden-word/);
    t.notMatch((await status(withFailure(`fence-${target}`, node, 'Started'))).text, 'may fail', 'once it runs again');
  });
}

test('status neither promises a failover nor refers to the active node while that awaits fencing', async (t) => {
  t.match((await status({})).text, /is ready to take over.*run this command on mn2/s);
  const { text } = await status({ mon: (xml) => xml.replace(/(<node name="mn2"[^>]* unclean=)"false"/, '$1"true"') });
  t.match(text, /\nnote +mn2 has failed and is not yet fenced\n.*a takeover by mn1 is blocked \(see the note\)/s);
  t.notMatch(text, /ready to take over|run this command on/);
});

test('just after a boot, status does not advise switching off the host on which it runs', async (t) => {
  const unseen = 'online="false" unclean="true" expected_up="false" resources_running="0"';
  const mon = (xml: string) =>
    xml
      .replace(/<node (name="mn\d" id="\d+") online[^>]*type=/g, `<node $1 ${unseen} type=`)
      .replaceAll('role="Started"', 'role="Stopped"')
      .replace(/<node name="mn\d" id="\d+" cached="\w+"\/>/g, '');
  const { text } = await status({ mon });
  t.match(text, /note +this node is still joining the cluster/);
  t.notMatch(text, /mn1 has not joined|--confirm mn1/);
  t.match(text, /mn2 has not joined.*--confirm mn2/s);
});

test('fencing that is off is healthy only if --no-fencing is recorded', async (t) => {
  const off = (text: string) => text.replace(/(name="stonith-enabled" value=)"true"/, '$1"false"');
  const waived = (text: string) => text.replace('</crm_config>', '<cluster_property_set id="xcatha-no-fencing"/>$&');
  t.match(await status({ cib: off }), { code: 1, text: /mn1 is not ready: fencing is off \(stonith-enabled=false\)/ });
  t.match(await status({ cib: (text) => waived(off(text)) }), { code: 0, text: 'is ready to take over' });
  t.match(await status({ cib: waived }), { code: 0 });
});

function reboot(client: string, time: string): string {
  return `action="reboot" client="${client}" completed="2026-11-25 ${time}Z"`;
}

async function listedReboots(...events: readonly string[]): Promise<number | undefined> {
  return (await status(withHistory(...events))).text.match(/reboot of mn1: success/g)?.length;
}

test('status lists merged requests as one fencing', async (t) => {
  const merged = [reboot('pacemaker-controld.7', '03:00:00.52'), reboot('stonith_admin.8', '03:00:00.51')];
  t.equal(await listedReboots(...merged, reboot('stonith_admin.6', '02:00:00')), 2);
  t.equal(
    await listedReboots(reboot('pacemaker-controld.7', '03:00:00'), reboot('stonith_admin.8', '02:59:59')),
    1,
    'also if a new second began between their records',
  );
});

test('status lists each fencing of a node that was fenced twice', async (t) => {
  const second = reboot('pacemaker-controld.7', '03:00:02');
  t.equal(await listedReboots(second, reboot('stonith_admin.8', '03:00:00')), 2);
  t.equal(await listedReboots(second, reboot('pacemaker-controld.7', '03:00:01')), 2);
});

test('status shows a manually confirmed fencing as such, and omits a date of 1970', async (t) => {
  const { text } = await status(withHistory('action="off" delegate="a human" completed="1970-01-03 03:00:00Z"'));
  t.match(text, /^fencing +time unknown: off of mn1: confirmed by an administrator$/m);
});

test('after a confirmation, status says that the start waits for the attempt that is under way', async (t) => {
  const confirmed = '<fence_event target="mn2" status="success" action="off" delegate="a human"/>';
  const attempt = (result: string) => `<fence_event target="mn2" status="${result}" action="off"/>`;
  const stoppedWith = (...events: string[]) => {
    const mon = (xml: string) =>
      xml
        .replace(/(<resource id="xcat-[^>]* role=)"Started"([^>]*)>.*?<\/resource>/gs, '$1"Stopped"$2/>')
        .replace('</resources>', `$&<fence_history>${events.join('')}</fence_history>`);
    return status({ mon });
  };
  const note = /^note +it starts when the current attempt to fence mn2 has ended/m;
  t.match((await stoppedWith(attempt('pending'), confirmed)).text, note);
  t.notMatch((await stoppedWith(attempt('failed'), confirmed)).text, note);
  t.notMatch((await stoppedWith(attempt('pending'))).text, note, 'without a confirmation, its end may not be enough');
});

test('check notes the nodes that only a BMC fences, without a warning', async (t) => {
  const pdu = '<primitive id="pdu" class="stonith" type="fence_apc_snmp"/>';
  const second = '<fencing-level id="second" target="mn1" index="2" devices="pdu"/>';
  const cib = (text: string) =>
    text
      .replaceAll('fence_lab', 'fence_ipmilan')
      .replace('</resources>', `${pdu}$&`)
      .replace('</fencing-topology>', `${second}$&`);
  t.match(
    checked(await goodFacts({}, { cib })).find(({ id }) => id === 'fencing-devices'),
    { state: 'ok', evidence: 'only a BMC fences mn2, so nothing fails over', advice: /--fence all=.*--sbd/ },
  );
});

test('a restart of the fencer is not reported as a fault of a device that now runs on the other node', async (t) => {
  const edits = withFailure('fence-mn1', 'mn1', 'Started');
  t.match((await status(edits)).text, 'may fail');
  const mon = (xml: string) => edits.mon(xml).replace('<failure ', '$&exitreason="Lost connection to fencer" ');
  t.notMatch((await status({ ...edits, mon })).text, 'may fail');
});
