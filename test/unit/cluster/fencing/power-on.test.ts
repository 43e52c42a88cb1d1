import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { render } from '../../../../lib/cluster/configuration/render';
import { addedDeviceNvpairs } from '../../../../lib/cluster/fencing/edits';
import { plannedFencing } from '../../../../lib/cluster/fencing/plan';
import * as files from '../../../../lib/host/files/local-file';
import * as programs from '../../../../lib/host/programs/run';
import { Deadline } from '../../../../lib/ocf/deadline';
import { finishPendingPowerOn } from '../../../../lib/pacemaker/fencing/power-on';
import { deviceOf, readFencing } from '../../../../lib/pacemaker/fencing/topology';
import { nodeAttributes } from '../../../../lib/pacemaker/node-attributes';
import { recordingLog, sourceTree } from '../../support';
import { arbiter, cluster, device, ipmi, level, ownDevices, ownLevels, registration, request } from './clusters';

// A failover does not wait until a BMC has powered the fenced node on again.

const address = { ip: 'bmc1' };
const skipped = { ...address, pcmk_on_action: 'metadata' };
const mark = { 'xcatha-power-on': 'true' };

test('a new BMC device behind the arbiter is registered to leave the power-on to the arbiter, and keeps its power_wait', async (t) => {
  const [fence] = registration(await cluster([]), [request('mn1', 'fence_ipmilan', address)]).model.fences;
  const values = ({ settings }) => Object.fromEntries(settings.map(({ name, value }) => [name, value]));
  t.strictSame(values(fence.device.params), { ...skipped, pcmk_host_list: 'mn1' });
  t.has(values(fence.meta), mark);
});

for (const [format, file] of Object.entries({ crm: 'group.crm', pcs: 'group.pcs', cib: 'group.xml' })) {
  test(`a site's ${file} gets both power-on settings, or neither if it writes its own meta attributes`, async (t) => {
    const fences = [request('mn1', 'fence_ipmilan', address), request('mn2', 'fence_ipmilan', skipped)];
    const { model } = registration(await cluster([]), fences);
    const shipped = readFileSync(join(sourceTree, 'crm-templates', file), 'utf8');
    const own = shipped.replace(/\{\{#each meta\}\}.*?\{\{\/each\}\}/s, ' failure-timeout=60');
    const directory = t.testdir({ shipped: { [file]: shipped }, own: { [file]: own } });
    const counts = (name: string) =>
      [/[ "]pcmk_on_action/g, /[ "]xcatha-power-on/g].map(
        (setting) => render(model, format, join(directory, name)).match(setting)?.length ?? 0,
      );
    t.strictSame(counts('shipped'), [2, 1]);
    t.strictSame(counts('own'), [1, 0], "the site's own parameter of fence-mn2 stays");
  });
}

const unaffected = {
  'a device that is to leave the node off': request('mn1', 'fence_ipmilan', { ...address, pcmk_reboot_action: 'off' }),
  'a device with its own pcmk_on_action': request('mn1', 'fence_ipmilan', { ...address, pcmk_on_action: 'on' }),
  'a device that is told its host': request('mn1', 'fence_ipmilan', { pcmk_host_map: 'mn1:bmc1' }),
  'a PDU': request('mn1', 'fence_apc_snmp', address),
};

for (const [what, fence] of Object.entries(unaffected)) {
  test(`${what} is registered as given`, async (t) => {
    const planned = deviceOf(plannedFencing(readFencing(await cluster([])), [fence]), 'fence-mn1');
    t.equal(planned.params.pcmk_on_action, fence.params.pcmk_on_action);
    t.notOk(planned.defersPowerOn);
  });
}

test('without the arbiter, Pacemaker powers the node on', async (t) => {
  const cib = await cluster([device('pdu', 'fence_apc_snmp')], [level('mn1', 1, 'pdu', 'own')]);
  const planned = plannedFencing(readFencing(cib), [request('mn1', 'fence_ipmilan', address)]);
  t.strictSame(deviceOf(planned, 'fence-mn1').params, { ...address, pcmk_host_list: 'mn1' });
});

test('a repeated set-up changes no existing device', async (t) => {
  const cib = await cluster([arbiter, ipmi('fence-mn1', 'mn1', address), ownDevices[1]], ownLevels);
  const { changes, merges, model } = registration(cib, [request('mn1', 'fence_ipmilan', address)]);
  t.notMatch([...changes, ...merges].join(), /power-on|pcmk_on_action/);
  t.strictSame(model.fences, []);
});

test("a removal deletes xcatha's power-on settings, but keeps a pcmk_on_action that the site has set", async (t) => {
  const cib = await cluster([ipmi('fence-mn1', 'mn1', skipped, mark), ipmi('fence-mn2', 'mn2', skipped)]);
  t.strictSame(
    addedDeviceNvpairs(cib).map(({ attributes }) => attributes.id),
    ['fence-mn1-params-pcmk_on_action', 'fence-mn1-meta-xcatha-power-on'],
  );
});

/** Powers mn1 on. The agent's calls exit with `codes`, and then with 0. */
async function powerOn(t: Test, own: string, codes: number[] = []) {
  const cib = await cluster([arbiter, own, ipmi('fence-mn2', 'mn2', skipped, mark)], ownLevels);
  const notes: string[] = [];
  const environments: unknown[] = [];
  const calls: unknown[] = [];
  const run = async (program, args, { input, env }) => {
    environments.push(env);
    calls.push([program, ...args, input]);
    return { command: program, code: codes.shift() ?? 0, stdout: '', stderr: 'ERROR: Failed: no status' };
  };
  const module = t.mockRequire('../../../../lib/pacemaker/fencing/power-on', {
    '../../../../lib/pacemaker/access': { queryCib: async () => cib },
    '../../../../lib/pacemaker/node-attributes': {
      nodeAttributes,
      setAttribute: async ({ name }, value) => notes.push(`${name}=${value}`),
    },
    '../../../../lib/host/programs/run': { ...programs, run },
    '../../../../lib/host/files/local-file': { ...files, readLocalFile: (path) => `in ${path}\n` },
  });
  const log = recordingLog();
  await module.powerOn('mn1', log);
  return { calls, environments, notes, log: log.lines.join('\n') };
}

test("the target's device gets its parameters on standard input, also those of cibsecret", async (t) => {
  const { calls, log } = await powerOn(t, ipmi('fence-mn1', 'mn1', { ...skipped, password: 'lrm://' }, mark));
  const password = 'in /var/lib/pacemaker/lrm/secrets/fence-mn1/password';
  t.strictSame(calls, [['fence_ipmilan', `password=${password}\nip=bmc1\naction=on\n`]]);
  t.match(log, 'fence-mn1 has powered mn1 on');
});

test('a failure is retried once, and then logged', async (t) => {
  const own = ipmi('fence-mn1', 'mn1', skipped, mark);
  t.match(await powerOn(t, own, [1]), { calls: { length: 2 }, log: 'has powered mn1 on' });
  t.match(await powerOn(t, own, [1, 1]), { calls: { length: 2 }, log: 'could not power mn1 on: ERROR: Failed' });
});

test('a failure is published for status and check, and a success is not', async (t) => {
  const own = ipmi('fence-mn1', 'mn1', skipped, mark);
  const [note] = (await powerOn(t, own, [1, 1])).notes;
  t.match(note, /^xcatha-left-off-mn1=20\d\d-.*: fence-mn1 could not power mn1 on: ERROR: Failed/);
  t.strictSame((await powerOn(t, own, [1])).notes, []);
});

test('the agent runs without its own timeouts, as it does for Pacemaker', async (t) => {
  const { environments } = await powerOn(t, ipmi('fence-mn1', 'mn1', skipped, mark));
  t.strictSame(environments, [{ PCMK_service: 'pacemaker-fenced' }]);
});

const staysOff = {
  'lacks xcatha-power-on': ipmi('fence-mn1', 'mn1', skipped),
  'has pcmk_reboot_action=off': ipmi('fence-mn1', 'mn1', { ...skipped, pcmk_reboot_action: 'off' }, mark),
  'is disabled': ipmi('fence-mn1', 'mn1', skipped, { ...mark, 'target-role': 'Stopped' }),
};

for (const [condition, own] of Object.entries(staysOff)) {
  test(`a node stays off if its device ${condition}`, async (t) => {
    t.strictSame(await powerOn(t, own), { calls: [], environments: [], notes: [], log: '' });
  });
}

test('a new fencing waits for a pending power-on of that node, which is killed at the deadline', async (t) => {
  const start = async (name: string, script: string) => {
    const words = ['-c', `echo; ${script}; exit`, 'internal', 'power-on', `${name}-${process.pid}`];
    const child = spawn('sh', words, { detached: true });
    const ended = once(child, 'exit');
    await once(child.stdout, 'data');
    return { child, ended };
  };
  const [brief, stuck, other] = [await start('a', 'sleep 0.3'), await start('b', 'cat'), await start('c', 'cat')];
  await finishPendingPowerOn(`a-${process.pid}`, Deadline.in(120_000));
  t.strictSame(await brief.ended, [0, null]);
  await finishPendingPowerOn(`b-${process.pid}`, Deadline.in(100));
  t.strictSame(await stuck.ended, [null, 'SIGKILL']);
  other.child.stdin.end();
  t.strictSame(await other.ended, [0, null]);
});
