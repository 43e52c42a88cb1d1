import { setTimeout as sleep } from 'node:timers/promises';
import type { Site } from '../cluster/support/site';
import type { BootResult } from '../compute-node';
import type { LabNode } from '../lab';

// Compares the nodes that `status` names after a takeover with the boots that failed.

export interface Naming {
  /** How many nodes were named. */
  readonly named: number;
  /** Nodes whose boot failed, and that were not named. */
  readonly missed: readonly string[];
  /** Nodes that booted and were named, although xCAT had every chance to record that. */
  readonly wrong: readonly string[];
  /** Nodes that booted and were named, because the lost host had confirmed their last report without storing it. */
  readonly unrecorded: readonly string[];
}

/** xcatd confirms a report before it stores it. This is how long that may take on a busy machine. */
const storingMs = 2000;

/** Records what `rpower compute boot` does, by the same function of xCAT. The simulated nodes have no BMCs. */
export async function recordPowerOn(site: Site, active: LabNode): Promise<void> {
  await active.run(['ln', '-sf', '/opt/xcat/bin/nodels', '/opt/xcat/bin/updatenodestat']);
  await site.xcat(active, 'updatenodestat', 'compute', 'powering-on');
}

/** The nodes that `status` tells the administrator to reset, once all boots have ended. */
export async function namedNodes(active: LabNode): Promise<string[]> {
  await sleep(storingMs);
  const { stdout } = await active.exec(['xcatha-setup', 'status', '--json'], { timeoutMs: 60_000 });
  const { stuckBoots } = JSON.parse(stdout);
  if (!stuckBoots?.toReset) throw new Error(`status has no list of stuck boots: ${JSON.stringify(stuckBoots)}`);
  return stuckBoots.toReset;
}

/** `lostAt` is when the active host was lost, in ms since 1970, and undefined in a planned move. */
export function compareNames(
  named: readonly string[],
  boots: readonly (Pick<BootResult, 'failure' | 'connectedAt'> & { readonly name: string })[],
  lostAt: number | undefined,
): Naming {
  const booted = boots.filter(({ name, failure }) => !failure && named.includes(name));
  const unrecorded = booted
    .filter(({ connectedAt = 0 }) => lostAt !== undefined && Math.abs(connectedAt - lostAt) < storingMs)
    .map(({ name }) => name);
  const failed = boots.filter(({ failure }) => failure).map(({ name }) => name);
  return {
    named: named.length,
    missed: failed.filter((name) => !named.includes(name)),
    wrong: named.filter((name) => !failed.includes(name) && !unrecorded.includes(name)),
    unrecorded,
  };
}

/** The cells "named" and "result" for the rounds of one takeover. A result in bold fails the benchmark. */
export function namingCells(rounds: readonly Naming[]): [named: string, result: string] {
  const all = (kind: Exclude<keyof Naming, 'named'>) => rounds.flatMap((round) => round[kind]);
  const listed = (label: string, nodes: readonly string[]) =>
    nodes.length > 0 ? [`${label}: ${nodes.join(' ')}`] : [];
  const faults = [...listed('not named', all('missed')), ...listed('named although booted', all('wrong'))];
  const named = String(rounds.reduce((sum, round) => sum + round.named, 0));
  if (rounds.length === 0) return ['', '**not measured**'];
  if (faults.length > 0) return [named, `**${faults.join('; ')}**`];
  return [named, ['ok', ...listed('last report lost with the host', all('unrecorded'))].join('; ')];
}
