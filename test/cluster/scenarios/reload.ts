import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { check } from '../support/check-results';
import { mainPid } from '../support/main-pid';
import { serviceUnits } from '../support/profile-names';
import type { Site } from '../support/site';

/** One reloadable parameter of each agent, its new value, and the tool that sets it. */
const reloadable: readonly (readonly [resource: string, parameter: string, value: string, tool: 'crm' | 'pcs'])[] = [
  ['xcat-vip', 'announce_count', '3', 'crm'],
  ['xcat-shareddata', 'owner_timeout', '45s', 'pcs'],
  ['xcat-db', 'statement_timeout', '7s', 'crm'],
  ['xcat-services', 'critical', 'xcatd,dhcpd', 'pcs'],
];

/** A changed parameter that is reloadable runs reload-agent and nothing else; one that is not restarts its resource. */
export async function testReload(t: Test, site: Site, active: LabNode): Promise<void> {
  const pid = await mainPid(active, 'xcatd');
  const from = await logLength(active);
  for (const [resource, parameter, value, tool] of reloadable) {
    await set(active, tool, resource, parameter, value);
    const told = async () => (await operations(active, from)).includes(`reload-agent ${resource}`);
    await waitUntil(told, 120_000, `${resource} was told of ${parameter}`);
  }
  await settled(active);
  const reloads = reloadable.map(([resource]) => `reload-agent ${resource}`);
  t.same((await operations(active, from)).filter(isNoMonitor), reloads, 'nothing was started or stopped for it');
  t.equal(await mainPid(active, 'xcatd'), pid, 'xcatd is the same process');

  const since = await logLength(active);
  await set(active, 'crm', 'xcat-services', 'database', 'sqlite');
  const restarted = async () => (await operations(active, since)).includes('start xcat-services');
  await waitUntil(restarted, 120_000, 'xcat-services is started anew');
  await settled(active);
  const restart = ['stop xcat-services', 'start xcat-services'];
  t.same(
    (await operations(active, since)).filter(isNoMonitor),
    restart,
    'another parameter restarts its resource alone',
  );
  t.not(await mainPid(active, 'xcatd'), pid, 'with a new xcatd');
  await active.run(['crm_resource', '-r', 'xcat-services', '--delete-parameter', 'database']);
  await settled(active);
  await site.waitActive();
}

/** The set-up adds xcat-network to an earlier release's group without stopping anything. Returns the active node. */
export async function testUpgrade(t: Test, site: Site): Promise<LabNode> {
  const active = await registerFormerly(site);
  const found = (await check(active)).find(({ id }) => id === 'group-network');
  t.equal(found?.state, 'warning', 'check warns of the missing resource');
  const processes = () => active.run(['systemctl', 'show', '-p', 'Id,InvocationID', ...serviceUnits(site.names)]);
  const before = await processes();
  const from = await logLength(active);
  await site.setUp(active.name);
  await site.waitActive(active.name);
  await settled(active);
  const done = (await operations(active, from)).filter(isNoMonitor).sort();
  t.same(done, ['reload-agent xcat-services', 'start xcat-network'], 'the cluster has stopped nothing');
  t.equal(await processes(), before, 'every service is the same process');
  return active;
}

/** Recreates the group and its operation history as that release left them. */
async function registerFormerly(site: Site): Promise<LabNode> {
  const [any] = site.lab.nodes as [LabNode];
  await any.run(['crm', '--wait', 'resource', 'stop', 'g-xcat'], { timeoutMs: 150_000 });
  const constraints = ['after-data', 'with-data', 'stops-last'].map((id) => `//*[@id="xcat-network-${id}"]`);
  for (const path of [...constraints, '//primitive[@id="xcat-network"]', '//nvpair[@name="except"]']) {
    await any.run(['cibadmin', '--delete', '--force', '--xpath', path]);
  }
  await any.run(['crm', 'resource', 'start', 'g-xcat']);
  const active = site.lab.node(await site.lab.cluster.waitActive('xcat-services', { timeoutMs: 120_000 }));
  await settled(active);
  const node = (await active.run(['crm_node', '--cluster-id'])).trim();
  const noted = '<lrm_rsc_op id="xcat-services_last_0" op-force-restart="  database services  "/>';
  const lrm = `<lrm id="${node}"><lrm_resources><lrm_resource id="xcat-services">${noted}</lrm_resource></lrm_resources></lrm>`;
  await active.run(['cibadmin', '--modify', '--scope', 'status', '--xml-pipe'], {
    input: `<status><node_state id="${node}">${lrm}</node_state></status>`,
  });
  return active;
}

/** `xcatha-setup status` shows "degraded" only while it lasts. Pacemaker's history keeps the entry, and no agent edits that. */
export async function testDegradation(t: Test, site: Site, active: LabNode): Promise<void> {
  const status = async () => (await active.run(['crm_mon', '-1'])).split('Failed Resource Actions:')[1] ?? '';
  const { http } = site.names;
  await active.run(['systemctl', 'stop', http]);
  await waitUntil(async () => /service-degraded.*http/.test(await status()), 60_000, 'the status tells of it');
  await active.run(['systemctl', 'start', http]);
  const isOver = async () => !(await active.exec(['xcatha-setup', 'status'])).stdout.includes('\ndegraded ');
  await waitUntil(isOver, 120_000, 'xcatha-setup status no longer reports it');
  t.match(await status(), /service-degraded.*http/, "Pacemaker's history is unchanged");
  const counts = await active.run(['cibadmin', '-Q', '-o', 'status']);
  t.notMatch(counts, /name="fail-count-/, 'and no failure is counted');
}

async function set(
  node: LabNode,
  tool: 'crm' | 'pcs',
  resource: string,
  parameter: string,
  value: string,
): Promise<void> {
  if (tool === 'crm') await node.run(['crm', 'resource', 'param', resource, 'set', parameter, value]);
  else await node.run(['pcs', 'resource', 'update', resource, `${parameter}=${value}`]);
}

const log = '/var/log/pacemaker/pacemaker.log';

async function logLength(node: LabNode): Promise<number> {
  return Number((await node.run(['stat', '-c', '%s', log])).trim());
}

/** The operations on our resources that a node has logged after the offset `from`, in order, such as `start xcat-vip`. */
async function operations(node: LabNode, from: number): Promise<string[]> {
  const text = await node.run(['tail', '-c', `+${from + 1}`, log]);
  const results = text.matchAll(/: Result of (\S+) operation for (xcat-\S+) on /g);
  return [...results].map(([, name, resource]) => `${name} ${resource}`);
}

function isNoMonitor(operation: string): boolean {
  return !/^(monitor|probe) /.test(operation);
}

/** Waits until the cluster has nothing left to do. */
async function settled(node: LabNode): Promise<void> {
  await node.run(['crm_resource', '--wait', '--timeout=120'], { timeoutMs: 150_000 });
}
