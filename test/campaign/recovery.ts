import { xcatdPsTitles } from '../../lib/resources/services/xcatd/service';
import type { Observation } from '../cluster/clients/observer';
import { members, type Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { processTitles, suspendedPrograms } from '../lab/insight';

/** What a client sees, and its clock (ms). */
export interface Client {
  readonly observations: readonly Observation[];
  now(): number;
  sleep(ms: number): Promise<unknown>;
}

/** The pair must be healthy for this long, because the cluster may not have noticed a fault yet. */
const steadyMs = 3000;
/** How long after the end of a fault the campaign repairs the pair. Twice the time that a hang may last, so that slow is not taken for stuck. */
const patienceMs = 480_000;
/** How long a node that is off waits for the cluster to fence it, while the other one serves. */
const fencingPatienceMs = 45_000;
const pollMs = 1000;

/** How a pair came through a fault. */
export interface Recovery {
  /** What did not recover unattended. */
  readonly problem?: string | undefined;
  /** From when on service was possible, by the client's clock. */
  readonly possibleAt: number;
}

/**
 * Waits until the pair is healthy: service, both nodes online, each resource started and each daemon running. Fail counts may remain.
 * A node that is off stays off until the other one serves, so that its return cannot hide a takeover that failed.
 */
export async function waitForRecovery(site: Site, client: Client, faultEndedAt: number): Promise<Recovery> {
  let possibleAt = faultEndedAt;
  let healthySince: number | undefined;
  for (;;) {
    const off = site.lab.nodes.filter((node) => !node.hasPower());
    // A node may lose its power during the inspection.
    const problem = await findProblem(site, client, off).catch((error: Error) => error.message);
    const now = client.now();
    healthySince = problem === undefined ? (healthySince ?? now) : undefined;
    if (healthySince !== undefined && now - healthySince >= steadyMs) return { possibleAt };
    if (problem !== undefined && now - possibleAt > patienceMs) return { problem, possibleAt };
    if (off.length > 0) {
      const survivor = site.lab.nodes.find((node) => !off.includes(node));
      if (!survivor) await boot(off);
      else if (await lacksQuorum(survivor)) {
        await boot(off);
        possibleAt = client.now();
      } else if (isServed(client, 3) && (now - possibleAt > fencingPatienceMs || (await isFenced(site, off)))) {
        await boot(off);
      }
    }
    await client.sleep(pollMs);
  }
}

function isServed({ observations }: Client, looks: number): boolean {
  const last = observations.slice(-looks);
  return last.length === looks && last.every(({ dns, xcat }) => dns && xcat);
}

/** A corosync that has restarted gets no quorum before it has seen the other node (wait_for_all), so the fault lasts until that one boots. */
async function lacksQuorum(node: LabNode): Promise<boolean> {
  const answer = await node.exec(['corosync-quorumtool', '-s'], { timeoutMs: 10_000 }).catch(() => undefined);
  return /^Quorate:\s+No/m.test(answer?.stdout ?? '');
}

/** Whether the cluster knows that these nodes are off. If they booted earlier, it would fence them again. */
async function isFenced({ lab }: Site, off: readonly LabNode[]): Promise<boolean> {
  const status = await lab.cluster.status();
  return off.every(({ name }) => status?.nodes.some((node) => node.name === name && !node.online && !node.unclean));
}

/** A node may be fenced while it boots; the next poll finds it off again. */
async function boot(nodes: readonly LabNode[]): Promise<void> {
  await Promise.allSettled(nodes.map((node) => node.boot()));
}

/**
 * The first problem, with the cheapest checks first. A failed console server does not count: the resource is only degraded, and its next
 * start recovers it.
 */
async function findProblem(site: Site, client: Client, off: readonly LabNode[]): Promise<string | undefined> {
  const { lab, names, engine } = site;
  if (!isServed(client, 1)) return `${lab.vip} does not serve`;
  if (off[0]) return `${off[0].name} has no power`;
  const status = await lab.cluster.status();
  if (!status?.quorate) return 'the cluster has no quorum';
  const absent = status.nodes.find(({ online, pending, unclean }) => !online || pending || unclean);
  if (absent) return `${absent.name} is not online in the cluster`;
  // A monitor that was on its way when the group left stays on record as pending.
  const isMoving = (pending: string) => !['', 'Monitoring'].includes(pending);
  const idle = status.resources.find(({ active, pending, failed }) => !active || isMoving(pending) || failed);
  if (idle) return `${idle.id} is ${idle.failed ? 'failed' : idle.pending || idle.role}`;
  const places = new Set(status.resources.filter(({ id }) => isMember(id)).flatMap(({ nodes }) => nodes));
  const [place = ''] = places;
  if (places.size !== 1) return `the resources are spread over ${[...places].join(', ')}`;
  const node = lab.node(place);
  const suspended = suspendedPrograms(node.initPid()).find((program) => program !== 'conserver');
  if (suspended) return `${suspended} on ${place} is stopped (SIGSTOP)`;
  const units = ['xcatd', names.named, names.dhcpd, ...(engine.server ? [engine.server.unit] : [])];
  const states = (await node.exec(['systemctl', 'is-active', ...units])).stdout.trim().split('\n');
  const down = units.find((_unit, index) => states[index] !== 'active');
  if (down) return `${down} on ${place} does not run`;
  const titles = processTitles(node.initPid());
  const lost = xcatdPsTitles.find((part) => !titles.some((title) => title.startsWith(part)));
  return lost && `${place} has lost "${lost}"`;
}

function isMember(id: string): boolean {
  return members.some((member) => member === id);
}

/** The cluster's failed actions, in one line. */
export async function failures(site: Site): Promise<string> {
  const node = site.lab.nodes.find((candidate) => candidate.hasPower());
  const text = (await node?.exec(['crm_mon', '-1', '--inactive']).catch(() => undefined))?.stdout ?? '';
  const [, failed = ''] = text.split(/^Failed (?:Resource|Fencing) Actions:\n/m);
  return failed.trim().replace(/\s+/g, ' ') || 'the cluster knows of no failure';
}

/** Repairs a pair as an administrator would: power, cables, and a cleanup. Returns whether that has helped. */
export async function repair(site: Site, client: Client): Promise<boolean> {
  const { lab } = site;
  lab.setFencing('work');
  for (const node of lab.nodes) {
    for (const cable of ['lan', 'cluster'] as const) await node.restoreNetwork(cable);
  }
  await boot(lab.nodes.filter((node) => !node.hasPower()));
  for (const words of [['--resource', 'g-xcat', '--clear'], ['--cleanup']]) {
    await lab.nodes.find((node) => node.hasPower())?.exec(['crm_resource', ...words], { timeoutMs: 60_000 });
  }
  return (await waitForRecovery(site, client, client.now())).problem === undefined;
}
