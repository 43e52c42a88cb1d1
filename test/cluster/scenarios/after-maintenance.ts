import { type Test, teardown, test } from 'tap';
import type { LabNode, ProfileName } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { guideBlocks } from '../support/guide-commands';
import { Site } from '../support/site';
import { statusOn } from '../support/status-text';

// A monitor that has once reported "degraded" runs again after maintenance.

const limitMs = 240_000;

/** A service of --unit, and one that the site itself has ordered after the group. */
const unit = 'jobd';
const ownService = 'portal';

let site: Site;
let active: LabNode;

export function afterMaintenanceTests(labName: string, profile: ProfileName): void {
  teardown(() => site?.lab.down());

  test('a pair is set up, and a monitor reports that the console server is down', async (t) => {
    site = await Site.fresh(labName, (line) => t.comment(line), { profile });
    for (const node of site.lab.nodes) await setUpWithUnit(node);
    active = await site.waitActive();
    await site.waitServed();
    await addOwnResource();
    await waitForMonitors(2);
    await t.resolves(degrade());
  });

  test('nothing is refreshed while the cluster, the node or the group is in maintenance', duringMaintenance);
  test('with the retry timer off, Pacemaker resumes only the other monitor', withoutTimer);
  test('with the timer both monitors resume, and nothing else is disturbed', withTimer);
  test('a degraded monitor that runs is left alone, even if it has no entry', stillRunning);
  test("without the timer, the guide's refresh resumes the monitor", refreshByHand);
}

async function setUpWithUnit(node: LabNode): Promise<void> {
  for (const name of [unit, ownService]) {
    await node.writeFile(`/etc/systemd/system/${name}.service`, '[Service]\nExecStart=/bin/sleep infinity\n', 0o644);
  }
  await node.run(['systemctl', 'daemon-reload']);
  await node.run([...site.setupCommand, '--unit', unit], { timeoutMs: 600_000 });
}

async function addOwnResource(): Promise<void> {
  const configure = (...words: string[]) => active.run(['crm', '--force', 'configure', ...words]);
  await configure('primitive', ownService, `systemd:${ownService}`, 'meta', 'target-role=Stopped');
  await configure('order', 'own-order', 'Mandatory:', 'g-xcat', ownService);
  await configure('colocation', 'own-colocation', 'inf:', ownService, 'g-xcat');
  await active.run(['crm', 'resource', 'start', ownService]);
  for (const name of [unit, ownService]) {
    const isActive = async () => (await active.exec(['systemctl', 'is-active', name])).code === 0;
    await waitUntil(isActive, limitMs, `${name} runs`);
  }
}

async function duringMaintenance(t: Test): Promise<void> {
  await beginMaintenance();
  // As after a long maintenance, nothing shows that the monitors have run recently.
  await active.run(['find', '/run/resource-agents', '-name', '*+last-run*', '-delete']);
  await runTimer();

  await setNodeMaintenance('true');
  await setMaintenance('false');
  await runTimer();

  await setGroupMeta('maintenance', 'true');
  await setNodeMaintenance('false');
  await runTimer();
  t.ok(await hasDegradedResult());
  t.equal(await timerLog(), '');
}

async function withoutTimer(t: Test): Promise<void> {
  await repair();
  await setGroupMeta('xcatha-retry', 'false');
  await setGroupMeta('maintenance', 'false');
  await active.run(['crm_resource', '--wait'], { timeoutMs: limitMs });
  await runTimer();
  t.equal(await runningMonitors(), 1);
  t.equal(await timerLog(), '');
}

async function withTimer(t: Test): Promise<void> {
  const failCount = ['attrd_updater', '--name', 'fail-count-xcat-db#monitor_60000'];
  await active.run([...failCount, '--update', '1']);
  const before = await invocations('xcatd', unit, ownService);

  await setGroupMeta('xcatha-retry', 'true');
  await waitForMonitors(2);
  const isHealthy = async () => !(await statusOn(active)).stdout.includes('degraded');
  await waitUntil(isHealthy, limitMs, 'the old report is withdrawn');
  const hasNoCopy = async () => !(await active.run(['cibadmin', '--query'])).includes('xcatha-refresh-');
  await waitUntil(hasNoCopy, limitMs, "the copy of the site's order is removed");
  await runTimer();
  t.strictSame((await timerLog()).match(/refreshing \S+/g), ['refreshing xcat-services']);
  t.strictSame(await invocations('xcatd', unit, ownService), before, 'no service was restarted');
  t.match(await active.run([...failCount, '--query']), 'value="1"', "another member's fail count stays");
}

async function stillRunning(t: Test): Promise<void> {
  const before = await timerLog();
  await degrade();
  // The election of a DC leaves the history like this.
  await active.run(['cibadmin', '--delete', '--xpath', results("@id=../*[@rc-code='190']/@operation_key")]);
  await active.run(['crm_resource', '--wait'], { timeoutMs: limitMs });
  await runTimer();
  t.equal(await timerLog(), before);
}

async function refreshByHand(t: Test): Promise<void> {
  const before = await invocations('xcatd', unit);
  await setGroupMeta('xcatha-retry', 'false');
  await beginMaintenance();
  await setMaintenance('false');
  const [, commands] = guideBlocks('../footprint.md', 'The retry timer');
  for (const command of commands) await active.run(['sh', '-c', command], { timeoutMs: limitMs });
  await waitForMonitors(2);
  t.strictSame(await invocations('xcatd', unit), before, 'neither was restarted, although the resource is degraded');
}

async function degrade(): Promise<void> {
  await active.run(['systemctl', 'mask', '--runtime', '--now', site.names.conserver]);
  await waitUntil(hasDegradedResult, limitMs, 'a monitor has returned 190');
}

async function repair(): Promise<void> {
  await active.run(['systemctl', 'unmask', '--runtime', site.names.conserver]);
  await active.run(['systemctl', 'start', site.names.conserver]);
}

async function beginMaintenance(): Promise<void> {
  await setMaintenance('true');
  await waitForMonitors(0);
}

function waitForMonitors(count: number) {
  return waitUntil(async () => (await runningMonitors()) === count, limitMs, `${count} monitors run`);
}

/** The id of each service's current run. */
async function invocations(...names: string[]): Promise<Record<string, string>> {
  const idOf = (name: string) => active.run(['systemctl', 'show', '--value', '--property=InvocationID', name]);
  return Object.fromEntries(await Promise.all(names.map(async (name) => [name, await idOf(name)])));
}

/** Selects the entries in the history of xcat-services on the active node that meet an XPath condition. */
function results(condition: string): string {
  return `//node_state[@uname='${active.name}']//lrm_resource[@id='xcat-services']/lrm_rsc_op[${condition}]`;
}

async function countResults(condition: string): Promise<number> {
  const { stdout } = await active.exec(['cibadmin', '--query', '--xpath', results(condition)]);
  return stdout.match(/<lrm_rsc_op /g)?.length ?? 0;
}

function runningMonitors(): Promise<number> {
  return countResults("@interval!='0' and @rc-code='0'");
}

async function hasDegradedResult(): Promise<boolean> {
  return (await countResults("@interval!='0' and @rc-code='190'")) > 0;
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
