import type { Site } from '../cluster/support/site';
import { waitUntil } from '../lab/processes';

/** Whether the DC has no transition in progress. `crm_resource --wait` would run the scheduler again and again to find out. */
export async function isIdle({ lab }: Site): Promise<boolean> {
  for (const node of lab.nodes) {
    const answer = await node.exec(['crmadmin', `--status=${node.name}`], { timeoutMs: 10_000 }).catch(() => undefined);
    if (answer?.stdout.includes('S_IDLE')) return true;
  }
  return false;
}

export function waitIdle(site: Site): Promise<void> {
  return waitUntil(() => isIdle(site), 300_000, 'the cluster is idle');
}
