import type { ActionContext } from '../../ocf/agent';
import { raceTimeout } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { clusterState } from '../../pacemaker/crm-mon';
import { isChildOfExecutor } from '../../pacemaker/installation';
import { vipState } from './state';

// Without the group, Pacemaker starts its members on any node and in any order. A start that waited for the address or the database would
// hold up the whole cluster until its timeout, and with it the repair. Commands start the agents in an order of their own.

const vipId = 'xcat-vip';
const checkMs = 5000;

/**
 * Runs a start, unless the virtual address or the database is not on this node, or leaves it meanwhile. The stop that follows cleans up, as
 * after a start that was killed.
 * @throws Failure `predecessor-missing`, or what `start` throws.
 */
export async function startAfterPredecessors(
  start: () => Promise<void>,
  context: ActionContext,
  lacksDatabase?: () => Promise<boolean>,
): Promise<void> {
  if (!isChildOfExecutor()) return start();
  const check = async () => {
    await requireAddress(context);
    if (await lacksDatabase?.()) throw missing('xcat-db', context);
  };
  await check();
  const started = start();
  while ((await raceTimeout(started, checkMs, 'pending')) === 'pending') await Promise.race([started, check()]);
}

/**
 * An address that a probe has found has no record of a start, so then the cluster decides. No answer proves nothing.
 * @throws Failure `predecessor-missing`.
 */
export async function requireAddress(context: ActionContext): Promise<void> {
  const { node = '', deadline } = context;
  if (vipState.all().length > 0 || !isChildOfExecutor()) return;
  const state = await clusterState(['--inactive'], { deadline: deadline.within(10_000) }).catch(() => undefined);
  if (state?.resources.some(({ id, nodes }) => id === vipId && !nodes.includes(node))) throw missing(vipId, context);
}

function missing(id: string, { instance }: ActionContext): Failure {
  return new Failure('predecessor-missing', `${instance} needs ${id}, which does not run on this node`);
}
