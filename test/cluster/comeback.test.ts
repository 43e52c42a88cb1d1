import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'tap';
import { siteChoices } from '../campaign/campaign';
import { DeadStorage, setStallTimeout } from '../conformance/dead-storage';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { haveFencingRefused, seeConflicts, testRandomFaults } from './scenarios/random-faults';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// The management node recovers unattended from transient faults, and a permanent one waits for the administrator.

const limitMs = 240_000;

let site: Site;

test('a pair is set up with a separate network for corosync', async (t) => {
  site = await Site.fresh('comeback', (line) => t.comment(line), { ...siteChoices, words: ['--prefer', 'mn1'] });
  for (const node of ['mn1', 'mn2']) await site.setUp(node);
  await site.waitActive();
  await site.waitServed();
});

test('a fencing device that refuses leaves the node running', (t) => haveFencingRefused(t, site));

test('the observer detects an address, attached data or writers on both nodes', (t) => seeConflicts(t, site));

test('without the retry timer, the group recovers from a short switch outage', async (t) => {
  await setRetry('false');
  const active = await site.waitActive();
  t.match((await statusOn(active)).stdout, /^retry timer +off /m);
  await Promise.all(site.lab.nodes.map((node) => node.cutNetwork()));
  const waits = async () => (await journal(active, 'xcat-vip(xcat-vip)')).includes('waiting for a link');
  await waitUntil(waits, limitMs, 'the start waits for a link');
  await Promise.all(site.lab.nodes.map((node) => node.restoreNetwork()));
  await t.resolves(site.waitActive());
});

test('without the retry timer, the group stays stopped after a long switch outage', async (t) => {
  await Promise.all(site.lab.nodes.map((node) => node.cutNetwork()));
  await waitUntil(() => isGivenUp('xcat-vip'), limitMs, 'both nodes are banned');
  t.same(await site.holders(), [], 'no node holds the address without a link');
  for (const node of site.lab.nodes) t.ok(node.hasPower(), `${node.name} was not fenced`);
  await Promise.all(site.lab.nodes.map((node) => node.restoreNetwork()));
  // By now the first failure is old enough for a retry, since the second start has waited.
  await runRetry();
  t.ok(await isGivenUp('xcat-vip'));
  t.equal(await retryLog(), '');
});

test('in maintenance mode, with these failures on record, nothing changes the CIB or starts a unit', async (t) => {
  const [node] = site.lab.nodes as [LabNode];
  const maintenance = (value: string) => node.run(['crm_attribute', '--name', 'maintenance-mode', '--update', value]);
  await maintenance('true');
  await setRetry('true');
  await node.run(['crm_resource', '--wait'], { timeoutMs: limitMs });
  const { named, dhcpd } = site.names;
  const starts = ['systemctl', 'show', '--property=InvocationID', 'corosync', 'pacemaker', 'xcatd', named, dhcpd];
  const snapshot = async () => ({
    configuration: await node.run(['cibadmin', '--query', '--scope', 'configuration']),
    attributes: await node.run(['cibadmin', '--query', '--xpath', '//transient_attributes']),
    failures: await node.run(['cibadmin', '--query', '--xpath', '//lrm_rsc_op[contains(@id, "last_failure")]']),
    units: await Promise.all(site.lab.nodes.map((one) => one.run(starts))),
  });
  const before = await snapshot();
  t.match(before.attributes, 'fail-count-xcat-vip');
  await runRetry();
  t.same(await snapshot(), before);
  t.equal(await retryLog(), '');
  await maintenance('false');
});

test('after the long outage, the retry timer restarts the management node and logs that', async (t) => {
  const active = await site.waitActive(undefined, limitMs);
  t.match(await retryLog(), /clearing the fail count of xcat-vip on mn\d.*\[link-down\]/);
  t.match((await statusOn(active)).stdout, /^retry timer +on$/m);
  await active.run(['crm_resource', '--cleanup']);
});

test('if xcatd dies until both nodes are banned, the retry timer restarts it', async (t) => {
  while (!(await isGivenUp('xcat-services'))) {
    const on = await site.lab.cluster.activeNode('xcat-services');
    if (on !== undefined) await killXcatd(site.lab.node(on));
    await sleep(500);
  }
  const active = await site.waitActive(undefined, limitMs);
  t.match(await retryLog(), 'clearing the fail count of xcat-services');
  await active.run(['crm_resource', '--cleanup']);
});

test('xcatd stops cleanly although a child process is suspended', async (t) => {
  const active = await site.waitActive();
  const invocation = () => active.run(['systemctl', 'show', '--value', '--property=InvocationID', 'xcatd']);
  const before = (await invocation()).trim();
  // The child process sets its title shortly after xcatd starts answering.
  const stopOne = ['pkill', '-STOP', '--oldest', '--full', '^xcatd: install monitor'];
  await waitUntil(async () => (await active.exec(stopOne)).code === 0, limitMs, "xcatd's install monitor runs");
  await active.run(['crm_resource', '--fail', '--resource', 'xcat-services', '--node', active.name]);
  await waitUntil(async () => (await invocation()).trim() !== before, limitMs, 'xcatd is stopped');
  const log = await active.run(['journalctl', '--no-pager', `INVOCATION_ID=${before}`]);
  t.match(log, 'Stopped');
  t.notMatch(log, /timed out|SIGKILL to main process/);
  await site.waitActive();
});

test('after both hosts lose power, the start does not wait for the former owner of the data', async (t) => {
  // After the boot, the group then starts on the other, preferred node.
  if ((await site.waitActive()).name !== 'mn2') await site.move('mn2');
  await Promise.all(site.lab.nodes.map((node) => node.powerCut()));
  await Promise.all(site.lab.nodes.map((node) => node.boot()));
  const active = await site.waitActive('mn1');
  const said = await active.run(['journalctl', '--boot', '--no-pager', '-t', 'xcat-shareddata(xcat-shareddata)']);
  t.match(said, /taking \/shared\/xcat over from mn2: the cluster reports/);
  t.notMatch(said, /watching it/);
  await site.waitServed();
});

test('with --tune-cluster, Pacemaker retries a refused fencing more than ten times, until it succeeds', async (t) => {
  const [lost, left] = [await site.waitActive(), site.other(await site.waitActive())];
  site.lab.setFencing('refuse');
  await lost.powerCut();
  const log = () => left.readFile('/var/log/pacemaker/pacemaker.log');
  const attempts = async () => (await log()).split(`Requesting fencing (reboot) of node ${lost.name}`).length - 1;
  await waitUntil(async () => (await attempts()) > 12, limitMs, 'Pacemaker has tried more than ten times');
  site.lab.setFencing('work');
  await site.waitActive(left.name);
  t.notMatch(await log(), 'Too many failures');
  await lost.boot();
  await site.lab.cluster.waitQuorate();
});

test("a banned passive node takes over when the active node's storage hangs", async (t) => {
  const here = await site.waitActive();
  const there = site.other(here);
  await setStallTimeout(here, '15s');
  await there.run(['attrd_updater', '--name', 'fail-count-xcat-vip#start_0', '--update', 'INFINITY']);
  const isReported = async () => (await statusOn(here)).stdout.includes('cannot fail over');
  await waitUntil(isReported, limitMs, 'status reports the ban');
  await DeadStorage.at(here, site.directory);
  await site.waitActive(there.name, limitMs);
  t.notOk(here.hasPower(), 'the node that may still write was fenced');
  await here.boot();
  await site.lab.cluster.waitQuorate();
  await setStallTimeout(there, '120s');
});

test('a damaged table is a permanent failure on both nodes, and DNS and DHCP keep running', async (t) => {
  const active = await site.waitActive();
  const table = `${site.directory}/etc/xcat/nodelist.sqlite`;
  await active.run(['cp', table, '/root/nodelist.sqlite']);
  await active.run(['dd', 'if=/dev/urandom', `of=${table}`, 'bs=4096', 'seek=1', 'count=1', 'conv=notrunc']);
  await active.run(['crm_resource', '--fail', '--resource', 'xcat-db', '--node', active.name]);
  await waitUntil(() => isGivenUp('xcat-db'), limitMs, 'no node is left for xcat-db');
  const failures = await active.run(['crm_mon', '-1', '--inactive']);
  for (const { name } of site.lab.nodes) t.match(failures, new RegExp(`xcat-db start on ${name} .*sqlite-damaged`));
  await t.resolves(site.lab.cluster.waitActive('xcat-network', { timeoutMs: limitMs }));
  await active.run(['cp', '/root/nodelist.sqlite', table]);
  await active.run(['crm_resource', '--cleanup', '--resource', 'g-xcat']);
  await site.waitActive();
});

test('random faults break no invariant', (t) => testRandomFaults(t, site));

test('the lab is taken down', async () => {
  await site.lab.down();
});

function setRetry(value: string) {
  const words = ['--resource', 'g-xcat', '--meta', '--set-parameter', 'xcatha-retry', '--parameter-value', value];
  return site.lab.node('mn1').run(['crm_resource', ...words]);
}

/** Runs the timer's service on both nodes, and waits until it has ended. */
async function runRetry() {
  for (const node of site.lab.nodes) await node.run(['systemctl', 'start', 'xcatha-retry.service']);
}

function journal(node: LabNode, tag: string) {
  return node.run(['journalctl', '--quiet', '--no-pager', '--identifier', tag]);
}

async function retryLog() {
  return (await Promise.all(site.lab.nodes.map((node) => journal(node, 'xcatha-retry')))).join('');
}

/** Kills xcatd and reports the failure at once, to avoid waiting for the monitor. */
async function killXcatd(node: LabNode): Promise<void> {
  await node.exec(['pkill', '-KILL', '-f', '^xcatd: ']);
  await node.exec(['crm_resource', '--fail', '--resource', 'xcat-services', '--node', node.name]);
}

/** Whether a resource is stopped and the cluster has no start scheduled. */
async function isGivenUp(resource: string): Promise<boolean> {
  const isStopped = async () =>
    (await site.lab.cluster.status())?.resources.find(({ id }) => id === resource)?.role === 'Stopped';
  if (!(await isStopped())) return false;
  const [asked] = site.lab.nodes as [LabNode];
  return (await asked.exec(['crm_resource', '--wait', '--timeout=2s'])).code === 0 && isStopped();
}
