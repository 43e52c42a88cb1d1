import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { groups, whereStarted } from './groups';
import { waitIdle } from './idle';
import type { Pair } from './pairs';
import { type Event, type Side, slowBmcSeconds } from './results';
import { removeLinks } from './stock';

/** An event that is about to happen. */
export interface PreparedEvent {
  /** The active node before it, and after it. */
  readonly from: LabNode;
  readonly to: LabNode;
  cause(): Promise<unknown>;
  /** Afterwards: clears the move's constraint or the failure, or boots the node again. */
  restore(): Promise<unknown>;
}

/** A move and a power cut, in the order that needs no extra move to keep the power cut away from the DC. */
export async function moveAndPowerCut(site: Site, side: Side): Promise<Event[]> {
  const isOnDc = await isDc(site, await whereStarted(site, side));
  return isOnDc ? ['planned move', 'power cut'] : ['power cut', 'planned move'];
}

/** Leaves the cluster idle, with the group on the node that the event needs. */
export async function prepareEvent({ site, bmcs }: Pair, side: Side, event: Event): Promise<PreparedEvent> {
  const from = await placeGroup(site, side, event);
  const to = site.other(from);
  const rejoin = async (boot: () => Promise<void>) => {
    removeLinks(from, site);
    await boot();
    await site.lab.cluster.waitQuorate();
  };
  await waitIdle(site);
  if (event === 'planned move') return { from, to, cause: () => move(side, to), restore: () => clearMove(side, to) };
  if (event === 'power cut') return { from, to, cause: () => from.powerCut(), restore: () => rejoin(from.boot) };
  if (event === 'killed xcatd') {
    const cause = () => from.run(['pkill', '--signal=KILL', '--full', '^xcatd: SSL listener']);
    return { from, to: from, cause, restore: () => from.run(['crm_resource', '--cleanup']) };
  }
  if (!bmcs) throw new Error(`a ${event} needs a pair with BMCs`);
  if (event !== 'power loss') {
    await bmcs.setDelay(from, event === 'host crash' ? 0 : slowBmcSeconds);
    const restore = async () => {
      await bmcs.waitPoweredOn(from);
      await rejoin(() => bmcs.revive(from));
    };
    return { from, to, cause: () => bmcs.crash(from), restore };
  }
  return {
    from,
    to,
    cause: () => Promise.all([bmcs.crash(from), bmcs.setReachable(from, false)]),
    async restore() {
      await bmcs.setReachable(from, true);
      await rejoin(() => bmcs.revive(from));
      await to.run(['crm_resource', '--cleanup']);
    },
  };
}

/** Losing the DC adds an election, which must not depend on chance. The best case spares the DC, and the quick start's pair loses it. */
const losesDc: Partial<Record<Event, boolean>> = {
  'power cut': false,
  'host crash': true,
  'host crash, slow BMC': true,
  'power loss': true,
};

async function placeGroup(site: Site, side: Side, event: Event): Promise<LabNode> {
  const active = await whereStarted(site, side);
  if (losesDc[event] === undefined || losesDc[event] === (await isDc(site, active))) return active;
  const other = site.other(active);
  await move(side, other);
  await whereStarted(site, side, other);
  await clearMove(side, other);
  return other;
}

function move(side: Side, to: LabNode): Promise<string> {
  return to.run(['crm_resource', '--resource', groups[side].id, '--move', '--node', to.name]);
}

function clearMove(side: Side, node: LabNode): Promise<string> {
  return node.run(['crm_resource', '--resource', groups[side].id, '--clear']);
}

async function isDc(site: Site, node: LabNode): Promise<boolean> {
  return (await site.lab.cluster.status())?.coordinator === node.name;
}
