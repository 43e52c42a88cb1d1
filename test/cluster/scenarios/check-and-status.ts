import type { Test } from 'tap';
import { DeadStorage } from '../../conformance/dead-storage';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { quietSeeds, repairedSeeds, runOnSeedNode, type Seed } from '../faults/check-defects';
import { check, type Finding } from '../support/check-results';
import type { Scenarios, Site } from '../support/site';
import { settledSnapshot, wholeSnapshot } from '../support/snapshots';
import { statusOn } from '../support/status-text';

// xcatha-setup check and status on a running pair: a healthy pair passes, and each defect is reported by its own check.

/** Checks that cannot pass in a lab: nodes never set the host's clock, and the lab's power switch decides a fencing race. */
const notInLab = ['time-synchronised', 'fencing-tie'];

/** Before the set-up, check reports no problem. */
export async function isFresh(t: Test, node: LabNode): Promise<void> {
  t.same(named(await check(node)), ['time-service']);
  const status = await statusOn(node);
  t.equal(status.code, 2);
  t.match(status.stdout, /^management node {2}none: the cluster has no group g-xcat/);
}

/** The scenarios for check and status, by test title. */
export const checkScenarios: Scenarios = {
  'check and status pass on both nodes of a healthy pair, and change nothing': isGreen,
  'each defect is named by its own check': nameDefects,
  'in maintenance mode, check reports the defects that the cluster would repair': nameRepaired,
  'check and status report hung storage without blocking': nameHungStorage,
  'check and status report a failed non-critical service as degraded': nameDegraded,
  'status reports the last move on both nodes': reportsMove,
  'a parameter change does not count as a move in status': keepMove,
  'check and status report a stopped cluster': reportsStoppedCluster,
};

interface Pair {
  readonly active: LabNode;
  readonly passive: LabNode;
}

async function pairOf(site: Site): Promise<Pair> {
  const active = await site.waitActive();
  return { active, passive: site.other(active) };
}

async function isGreen(t: Test, site: Site): Promise<void> {
  const { active } = await pairOf(site);
  await site.waitServed();
  for (const node of site.lab.nodes) {
    await node.run(['systemctl', '--quiet', 'enable', '--now', 'chrony']);
    const before = await settledSnapshot(node);
    const result = await node.exec(['xcatha-setup', 'check']);
    t.equal(result.code, 1, "check warns of the lab's limitations");
    t.same(named(await check(node)), [], node.name);
    const status = await statusOn(node);
    t.equal(status.code, 0, status.stdout);
    t.match(
      status.stdout,
      new RegExp(`^management node  xcatmn \\(10\\.88\\.0\\.100\\) runs on ${active.name} since `),
    );
    t.equal(await wholeSnapshot(node), before, `${node.name} is as it was`);
  }
}

async function nameDefects(t: Test, site: Site): Promise<void> {
  const pair = await pairOf(site);
  for (const seed of quietSeeds) await isNamed(t, site, pair, seed, []);
}

async function nameRepaired(t: Test, site: Site): Promise<void> {
  const pair = await pairOf(site);
  const { active } = pair;
  await active.run(['crm_attribute', '-n', 'maintenance-mode', '-v', 'true']);
  t.same(named(await check(active)), ['cluster-in-charge']);
  for (const seed of repairedSeeds) await isNamed(t, site, pair, seed, ['cluster-in-charge']);
  await active.run(['crm_attribute', '-n', 'maintenance-mode', '-v', 'false']);
  t.equal((await site.waitActive()).name, active.name, 'it has not moved');
}

async function nameHungStorage(t: Test, site: Site): Promise<void> {
  const { passive } = await pairOf(site);
  const dead = await DeadStorage.at(passive, site.directory);
  const rows = await check(passive);
  t.same(
    rows.filter(({ state }) => state === 'problem').map(({ id }) => id),
    ['storage-answers'],
  );
  t.equal((await passive.exec(['xcatha-setup', 'status'], { timeoutMs: 60_000 })).code, 1);
  await dead.end();
}

async function nameDegraded(t: Test, site: Site): Promise<void> {
  const { active } = await pairOf(site);
  await active.run(['systemctl', 'stop', 'apache2']);
  const degraded = async () => named(await check(active)).includes('group-degraded');
  await waitUntil(degraded, 60_000, 'the cluster says that it is degraded');
  t.same(named(await check(active)), ['group-degraded', 'services-running']);
  const status = await statusOn(active);
  t.equal(status.code, 1);
  t.match(status.stdout, /\ndegraded +xcat-network on .*: \[service-degraded\] http: .*\n/);
  await active.run(['systemctl', 'start', 'apache2']);
  const well = async () => !(await statusOn(active)).stdout.includes('\ndegraded ');
  await waitUntil(well, 60_000, 'the same monitor says that all is well again');
  t.same(named(await check(active)), [], 'the earlier finding is cleared');
  await active.run(['crm_resource', '--cleanup', '-r', 'xcat-network']);
}

async function reportsMove(t: Test, site: Site): Promise<void> {
  const { passive } = await pairOf(site);
  const active = await site.move(passive.name);
  for (const node of site.lab.nodes) {
    const report = JSON.parse(await node.run(['xcatha-setup', 'status', '--json'])) as Record<string, unknown>;
    t.match(report, { state: 'running', thisNode: node.name, activeNode: active.name });
    t.strictSame(report.notes, []);
    const { why, course } = await site.lastMove(node);
    t.match(why, /^moved by an administrator/, 'the cause is known after the constraint has been cleared');
    const events = ['asked', 'stopped', 'address', 'data', 'DNS', 'database', 'xcatd'];
    t.same(course.map(({ event }) => event).sort(), events.sort());
    const seconds = course.map((moment) => moment.seconds ?? Number.NaN);
    t.ok(
      seconds.every((one, at) => one >= (seconds[at - 1] ?? 0)),
      `${seconds}`,
    );
  }
}

async function keepMove(t: Test, site: Site): Promise<void> {
  const { active } = await pairOf(site);
  const before = await site.lastMove(active);
  const parameter = ['--resource', 'xcat-vip', '--set-parameter', 'announce_count', '--parameter-value', '3'];
  await active.run(['crm_resource', ...parameter]);
  await active.run(['crm_resource', '--wait', '--timeout=60s'], { timeoutMs: 70_000 });
  const after = await site.lastMove(active);
  t.equal(after.from, before.from);
  t.ok(Date.parse(after.at) - Date.parse(before.at) < 5000, `${after.at}, as ${before.at}`);
}

async function reportsStoppedCluster(t: Test, site: Site): Promise<void> {
  const { active, passive } = await pairOf(site);
  await passive.run(['systemctl', 'stop', 'pacemaker', 'corosync'], { timeoutMs: 60_000 });
  const rows = await check(passive);
  t.same(
    rows.filter(({ state }) => state === 'problem').map(({ id }) => id),
    ['cluster-running'],
  );
  const status = await statusOn(passive);
  t.equal(status.code, 2);
  t.match(status.stdout, /is in an unknown state: the cluster does not answer on this node/);
  t.same(named(await check(active)), ['cluster-nodes'], 'the active node reports the offline node');
  await passive.run(['systemctl', 'start', 'corosync', 'pacemaker']);
  await site.lab.cluster.waitQuorate();
}

/** The ids of the checks with findings, except `notInLab` and nodes-ready, which repeats defects from minutes ago. */
function named(rows: readonly Finding[]): string[] {
  const found = rows.filter(({ state }) => ['warning', 'problem', 'unknown'].includes(state)).map(({ id }) => id);
  return found.filter((id) => !notInLab.includes(id) && id !== 'nodes-ready');
}

/** Injects a defect and undoes it. Asserts that its check reports it, and no others except `seed.also` and `standing`. */
async function isNamed(
  t: Test,
  site: Site,
  { active, passive }: Pair,
  seed: Seed,
  standing: readonly string[],
): Promise<void> {
  const node = seed.on === 'active' ? active : passive;
  await runOnSeedNode(site, active, seed, seed.make);
  const rows = await check(node);
  await runOnSeedNode(site, active, seed, seed.undo);
  const found = named(rows);
  const own = rows.find(({ id }) => id === seed.id);
  t.ok(found.includes(seed.id), `${seed.id}: ${own?.evidence}`);
  t.match(own?.evidence, seed.evidence ?? /./, seed.id);
  const allowed = [seed.id, ...(seed.also ?? []), ...standing];
  t.same(
    found.filter((id) => !allowed.includes(id)),
    [],
    `${seed.id}: nothing else is named`,
  );
}
