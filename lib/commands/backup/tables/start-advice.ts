import { type Command, type Remedy, remedy } from '../../../findings/remedy';
import { valueIfKnown } from '../../../inspection/fact';
import { groupObstacles } from '../../../inspection/placement/group-obstacles';
import { factQueries } from '../../../inspection/queries';
import { groupCleanupAdvice } from '../../../inspection/rules/group-state';
import { isStoppedByFailures, startObstacles } from '../../../inspection/rules/start-obstacles';
import { Deadline } from '../../../ocf/deadline';

const queryMs = 60_000;

export const statusCommand: Command = { command: 'xcatha-setup status' };

/** How to get the resources started that do not run, as `status` would advise it. Never throws. */
export async function startAdvice(): Promise<Remedy> {
  const site = factQueries(Deadline.in(queryMs));
  const cluster = valueIfKnown(await site.cluster());
  const lookAtStatus = remedy`see why with ${statusCommand}`;
  if (!cluster || cluster.situation.activeNode !== undefined) return lookAtStatus;
  const forecast = await site.startForecast();
  if (isStoppedByFailures(cluster, forecast)) return remedy`let the cluster try again: ${groupCleanupAdvice(cluster)}`;
  const [obstacle] = [...groupObstacles(cluster), ...startObstacles(cluster, forecast)];
  return obstacle?.remedy ? [obstacle.evidence, obstacle.remedy] : lookAtStatus;
}
