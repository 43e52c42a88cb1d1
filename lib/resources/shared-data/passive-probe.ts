import type { Deadline } from '../../ocf/deadline';
import { nodeAttributes, setAttribute } from '../../pacemaker/node-attributes';
import { publishFlushReport } from './flush-report';
import { lastServed } from './generation';

/**
 * For the probe on a passive node: sets the attributes that a restart of Pacemaker erases. A probe that timed out would count as a second
 * active copy, and restart the group. So this uses at most half of the time left, and writes to no disk. Never throws.
 */
export async function publishPassiveState(directory: string, deadline: Deadline): Promise<void> {
  const by = deadline.within(deadline.remaining() / 2);
  await Promise.allSettled([publishKnownGeneration(by), publishFlushReport(directory, { deadline: by })]);
}

async function publishKnownGeneration(deadline: Deadline): Promise<void> {
  // Without an answer about the other nodes, time is left to report this one's.
  const served = await lastServed(deadline.within(deadline.remaining() / 2));
  if (served) await setAttribute(nodeAttributes.generation, `${served.set}/${served.generation}`, { deadline });
}
