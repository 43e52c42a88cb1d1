import type { Test } from 'tap';
import { waitIdle } from '../../bench/idle';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { freshSite } from '../support/backup-steps';
import { check } from '../support/check-results';
import { retest } from '../support/readiness-steps';
import { SanDisk } from '../support/san-disk';
import type { Site } from '../support/site';
import { type Act, type Row, rows, type Scene, shell, startSiteNameServer } from './rows';

export interface Pair extends Omit<Scene, 'active' | 'passive'> {}

/** A pair with --device, on which each host has its own device for the disk. `beforeSetUp` runs once mn1 has mounted it. */
export async function pairWithDisk(t: Test, name: string, beforeSetUp = async (_pair: Pair) => {}): Promise<Pair> {
  const words = ['--device', SanDisk.path, '--fstype', 'ext4', '--serve-at-once'];
  const site = await freshSite(t, name, { directory: '/srv/xcat', words });
  const pair = { site, disk: await SanDisk.attach(site.lab), otherDisk: await SanDisk.attach(site.lab, '/dev/other') };
  t.teardown(() => pair.disk.detach().then(() => pair.otherDisk.detach()));
  for (const node of site.lab.nodes) {
    await pair.disk.keepAtBoot(node);
    await shell(node, `mkdir -p ${site.directory}`);
  }
  await startSiteNameServer(site);
  await shell(site.lab.node('mn1'), `mount ${SanDisk.path} ${site.directory}`);
  await beforeSetUp(pair);
  for (const node of site.lab.nodes) await site.setUp(node.name);
  return pair;
}

/** Waits until the management node runs, and nothing else is under way. */
export async function sceneOf(pair: Pair): Promise<Scene> {
  await pair.site.lab.cluster.waitQuorate();
  const active = await pair.site.waitActive();
  await pair.site.lab.cluster.waitActive(`fence-${active.name}`);
  await waitIdle(pair.site);
  return { ...pair, active, passive: pair.site.other(active) };
}

/** The findings of `check` that are neither ok nor skipped, each as "id state: evidence". */
export async function findingsOf(node: LabNode): Promise<string[]> {
  const found = (await check(node)).filter(({ state }) => !['ok', 'skipped'].includes(state));
  return found.map(({ id, state, evidence }) => `${id} ${state}: ${evidence}`);
}

/** Runs the rows with these names, each as a test of its own. */
export async function runRows(t: Test, pair: Pair, names: readonly string[]): Promise<void> {
  for (const name of names)
    await t.test(`${name}: ${rows[name].what}`, async (t) => runRow(t, rows[name], await sceneOf(pair)));
}

async function runRow(t: Test, { make, repair, reason, finding, isOutage }: Row, scene: Scene): Promise<void> {
  const { site, active, passive } = scene;
  const act = (one: Act) => (typeof one === 'string' ? shell(passive, one) : one(scene));
  await act(make);
  const { state, reasons, remarks } = await retest(active);
  t.strictSame([state, remarks], [reason ? 'not-ready' : 'ready', []], 'the verdict', { reasons });
  if (reason) t.match(reasons.join('\n'), new RegExp(reason, 'm'), 'it names the cause');
  if (finding) t.match((await findingsOf(passive)).join('\n'), new RegExp(finding, 'm'), 'check reports it');

  const earlier = await failuresOn(passive);
  await active.powerCut();
  if (isOutage) await passive.powerCut().then(() => Promise.all([active.boot(), passive.boot()]));
  let outcome = '';
  const isDecided = async () => {
    outcome = await outcomeOn(site, passive, earlier);
    return outcome !== '';
  };
  await waitUntil(isDecided, 360_000, 'the management node serves, or has failed');
  t.comment(`${state}; ${outcome}`);
  t.equal(outcome === 'serves', !(reason || (isOutage && finding)), 'the outcome agrees', { outcome });

  await act(repair);
  await shell(passive, "crm_resource --cleanup; stonith_admin --cleanup --history '*'").catch(() => undefined);
  await site.waitServed();
  t.pass('the management node serves after the repair');
  if (!active.hasPower()) await active.boot();
}

/** The failed actions and fencings. A fencing device whose resource has failed may still work. */
async function failuresOn(node: LabNode): Promise<string[]> {
  const { stdout } = await node.exec(['crm_mon', '--output-as=xml', '--fence-history=2']);
  const failures = stdout.match(/<failure .*|<fence_event .*status="failed".*/g) ?? [];
  return failures.filter((one) => !/exitcode="190"|op_key="fence-/.test(one));
}

/** `serves`, or what shows that the management node has not come back. Empty while neither is known. */
async function outcomeOn(site: Site, node: LabNode, earlier: readonly string[]): Promise<string> {
  const unit = (await node.exec(['systemctl', 'is-active', 'pacemaker'])).stdout.trim();
  if (['inactive', 'failed'].includes(unit)) return `Pacemaker is ${unit}`;
  const failure = (await failuresOn(node)).find((one) => !earlier.includes(one));
  if (failure) return failure;
  for (const id of ['xcat-services', 'xcat-network']) {
    const name = await site.lab.cluster.activeNode(id);
    if (name === undefined || !site.lab.node(name).hasPower()) return '';
  }
  const active = await site.waitActive();
  const down = (await findingsOf(active)).find((line) => /^(services-running|xcatd-answers) /.test(line));
  if (down) return down;
  await site.waitServed();
  return 'serves';
}
