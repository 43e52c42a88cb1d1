import { setTimeout as sleep } from 'node:timers/promises';
import { removeArbiter } from './cluster-settings';
import { switchGroups } from './groups';
import type { Pair } from './pairs';
import { type Incident, incidentEvents } from './quick-start-report';
import { defineNodes, type Extent, takeOverWithFloor, timesText } from './takeovers';

/** The interval of the monitor that notices a dead xcatd. */
const monitorMs = { ours: 5000, stock: 30_000 };

/** Causes each event on the quick start's pair, under each group in turn. */
export async function* measureIncidents(
  pair: Pair,
  { rounds, sides }: Pick<Extent, 'rounds' | 'sides'>,
  say: (line: string) => void,
): AsyncGenerator<Incident> {
  const { site } = pair;
  const known = await defineNodes(site, 1);
  for (const side of sides) {
    if (side === 'stock') {
      await removeArbiter(site);
      await switchGroups(site, 'ours');
    }
    for (const event of incidentEvents) {
      for (let round = 0; round < rounds; round++) {
        // A restart also restarts the monitor. Without this pause, each kill would come equally long before the next one.
        if (event === 'killed xcatd') await sleep((monitorMs[side] * round) / rounds);
        const times = await takeOverWithFloor(pair, side, event, known);
        say(`  ${side}, ${event}: ${timesText(times)}`);
        yield { side, event, ...times };
      }
    }
  }
}
