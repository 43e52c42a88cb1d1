import type { Test } from 'tap';
import { waitIdle } from '../../bench/idle';
import { setStallTimeout } from '../../conformance/dead-storage';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { countedFailures } from '../ordinary-day/monitors';
import { serviceUnits } from '../support/profile-names';
import { members, type Site } from '../support/site';
import { statusOn } from '../support/status-text';
import type { Scene } from './causes';

export const limit = { timeoutMs: 600_000 };

/** `stall_timeout`, and the interval of the deep monitors, in seconds. */
export interface Timing {
  readonly stall: number;
  readonly deepInterval: number;
}

/** As the set-up registers them. */
export const registered: Timing = { stall: 120, deepInterval: 60 };
/** The default limit, with monitors that meet even a short pause. */
export const watchful: Timing = { stall: 120, deepInterval: 15 };
/** For rows that must outlast the limit. */
export const impatient: Timing = { stall: 20, deepInterval: 15 };

/** Writes the timing into the CIB, as a site may. */
export async function setTiming({ node }: Scene, { stall, deepInterval }: Timing): Promise<void> {
  await setStallTimeout(node, `${stall}s`);
  const before = await node.run(['cibadmin', '--query', '--scope', 'resources']);
  const deep = new RegExp(`<op [^>]*id="(?:${members.join('|')})-monitor-60s"[^>]*>`, 'g');
  const input = before.replace(deep, (op) => op.replace(/ interval="[^"]+"/, ` interval="${deepInterval}s"`));
  if (input === before) return;
  await node.run(['cibadmin', '--modify', '--scope', 'resources', '--xml-pipe'], { input });
  await node.run(['crm_resource', '--wait'], limit);
}

/** Boots the nodes that are off, and waits until they have rejoined the cluster. */
export async function bootFencedNodes({ lab }: Site): Promise<void> {
  const fenced = lab.nodes.filter((node) => !node.hasPower());
  for (const node of fenced) await node.boot();
  if (fenced.length > 0) await lab.cluster.waitQuorate();
}

/** Clears the failures of an earlier row. */
export async function cleanUp({ site, node }: Scene): Promise<void> {
  if ((await countedFailures(node)).length === 0) return;
  await node.run(['crm_resource', '--cleanup']);
  await waitIdle(site);
}

/** Waits until xcatha's own units run. Their flushes and requests must not be mistaken for progress. */
export async function awaitOwnUnits({ node }: Scene): Promise<void> {
  const units = ['xcatha-flush', 'xcatha-clients', 'xcatha-carry.path', 'xcatha-compare.timer', 'xcatha-retry.timer'];
  for (const unit of units) {
    const isActive = async () => (await node.exec(['systemctl', 'is-active', unit])).code === 0;
    await waitUntil(isActive, 120_000, `${unit} is active`);
  }
}

/** Asserts that `xcatha-setup status` comes to show a cause, and returns its output. */
export function reports(t: Test, node: LabNode, cause: RegExp): Promise<string> {
  return statusBecomes(t, node, `status shows ${cause}`, ({ stdout }) => cause.test(stdout));
}

/** Asserts that the pair becomes healthy without a cleanup. */
export async function recovers(t: Test, { site, node }: Scene): Promise<void> {
  await site.waitServed();
  await statusBecomes(t, node, 'status is healthy again', ({ code }) => code === 0);
}

async function statusBecomes(
  t: Test,
  node: LabNode,
  what: string,
  accepts: (status: { code: number; stdout: string }) => boolean,
): Promise<string> {
  let status = { code: -1, stdout: '' };
  const isAccepted = async () => {
    status = await statusOn(node, limit.timeoutMs);
    return accepts(status);
  };
  await waitUntil(isAccepted, 120_000, what).catch(() => undefined);
  t.ok(accepts(status), what, { status: status.stdout });
  return status.stdout;
}

/** The main process of each service and of the database, by unit. */
export async function daemons({ site, node }: Scene): Promise<Record<string, string>> {
  const { names, engine } = site;
  const units = [...serviceUnits(names), ...(engine.server ? [engine.server.unit] : [])];
  const pids = await node.run(['systemctl', 'show', '--value', '--property=MainPID', ...units]);
  return Object.fromEntries(pids.match(/\d+/g)?.map((pid, index) => [units[index], pid]) ?? []);
}

/** Returns a function that asserts that since now nothing has failed, that no node was fenced, and which node is active. */
export function watchCluster(t: Test, { site }: Scene): (active: LabNode) => Promise<void> {
  const fencings = site.lab.fencings();
  return async (active) => {
    t.strictSame(site.lab.fencings(), fencings, 'no node was fenced');
    t.strictSame(site.holders(), [active.name], `${active.name} is the active node`);
    const { stdout: cluster } = await active.exec(['crm_mon', '--one-shot']);
    t.strictSame(await countedFailures(active), [], 'no operation has failed', { cluster });
  };
}

/** Runs a script as root does after a login. */
export function shell(node: LabNode, script: string): ReturnType<LabNode['exec']> {
  return node.exec(['bash', '-c', `exec 2>&1; . /etc/profile.d/xcat.sh; set -e\n${script}`], limit);
}
