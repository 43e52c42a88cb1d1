import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// A monitor that has once reported "degraded" runs again after maintenance.

const limitMs = 240_000;

let site: Site;
let active: LabNode;

teardown(() => site?.lab.down());

test('the result of a degraded monitor that still runs is left alone', async (t) => {
  site = await Site.fresh('resume', (line) => t.comment(line));
  for (const node of ['mn1', 'mn2']) await site.setUp(node);
  active = await site.waitActive();
  await site.waitServed();
  await waitUntil(async () => (await runningMonitors()) === 2, limitMs, 'both monitors have run');

  await degrade();
  await runTimer();
  t.equal(await timerLog(), '');
});

test('nothing is cleared while the cluster, the node or the group is in maintenance', async (t) => {
  await repairInMaintenance();
  await runTimer();

  await setNodeMaintenance('true');
  await setMaintenance('false');
  await runTimer();

  await setGroupMeta('maintenance', 'true');
  await setNodeMaintenance('false');
  await runTimer();
  t.ok(await hasDegradedResult());
  t.equal(await timerLog(), '');
});

test('with the retry timer off, Pacemaker resumes only the other monitor', async (t) => {
  await setGroupMeta('xcatha-retry', 'false');
  await setGroupMeta('maintenance', 'false');
  await active.run(['crm_resource', '--wait'], { timeoutMs: limitMs });
  await runTimer();
  t.equal(await runningMonitors(), 1);
  t.equal(await timerLog(), '');
});

test('with the timer both monitors resume, and xcatd and its fail count are untouched', async (t) => {
  const failCount = ['attrd_updater', '--name', 'fail-count-xcat-services#monitor_5000'];
  await active.run([...failCount, '--update', '1']);
  const invocation = () => active.run(['systemctl', 'show', '--property=InvocationID', 'xcatd']);
  const before = await invocation();

  await setGroupMeta('xcatha-retry', 'true');
  await waitUntil(async () => (await runningMonitors()) === 2, limitMs, 'both monitors run');
  const isHealthy = async () => !(await statusOn(active)).stdout.includes('degraded');
  await waitUntil(isHealthy, limitMs, 'the old report is withdrawn');
  await runTimer();
  t.equal((await timerLog()).match(/clearing a degraded result of xcat-services/g)?.length, 1);
  t.equal(await invocation(), before);
  t.match(await active.run([...failCount, '--query']), 'value="1"');
});

test("without the timer, the guide's refresh resumes the monitor", async (t) => {
  await setGroupMeta('xcatha-retry', 'false');
  await degrade();
  await repairInMaintenance();
  await setMaintenance('false');
  await active.run(['crm_resource', '--refresh'], { timeoutMs: limitMs });
  await t.resolves(waitUntil(async () => (await runningMonitors()) === 2, limitMs, 'both monitors run'));
});

async function degrade(): Promise<void> {
  await active.run(['systemctl', 'mask', '--runtime', '--now', 'conserver-server']);
  await waitUntil(hasDegradedResult, limitMs, 'a monitor has returned 190');
}

async function repairInMaintenance(): Promise<void> {
  await setMaintenance('true');
  await waitUntil(async () => (await runningMonitors()) === 0, limitMs, 'the monitors are cancelled');
  await active.run(['systemctl', 'unmask', '--runtime', 'conserver-server']);
  await active.run(['systemctl', 'start', 'conserver-server']);
}

/** How many entries in the history of xcat-services on the active node meet an XPath condition. */
async function countResults(condition: string): Promise<number> {
  const xpath = `//node_state[@uname='${active.name}']//lrm_resource[@id='xcat-services']/lrm_rsc_op[${condition}]`;
  const { stdout } = await active.exec(['cibadmin', '--query', '--xpath', xpath]);
  return stdout.match(/<lrm_rsc_op /g)?.length ?? 0;
}

function runningMonitors(): Promise<number> {
  return countResults("@interval!='0' and @rc-code='0'");
}

async function hasDegradedResult(): Promise<boolean> {
  return (await countResults("@rc-code='190'")) > 0;
}

function setMaintenance(value: string) {
  return active.run(['crm_attribute', '--name', 'maintenance-mode', '--update', value]);
}

function setNodeMaintenance(value: string) {
  return active.run(['crm_attribute', '--node', active.name, '--name', 'maintenance', '--update', value]);
}

function setGroupMeta(name: string, value: string) {
  return active.run([
    'crm_resource',
    '--resource',
    'g-xcat',
    '--meta',
    '--set-parameter',
    name,
    '--parameter-value',
    value,
  ]);
}

/** Runs the timer's service on both nodes, and waits until it has ended. */
async function runTimer(): Promise<void> {
  for (const node of site.lab.nodes) await node.run(['systemctl', 'start', 'xcatha-retry.service']);
}

async function timerLog(): Promise<string> {
  const journal = ['journalctl', '--quiet', '--no-pager', '--identifier', 'xcatha-retry'];
  return (await Promise.all(site.lab.nodes.map((node) => node.run(journal)))).join('');
}
