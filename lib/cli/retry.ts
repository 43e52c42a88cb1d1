import { renewHostname } from '../host/names/hostname';
import { askChild } from '../host/programs/child';
import { unitProcesses } from '../host/programs/unitprocesses';
import { messageOf } from '../ocf/failure';
import { print } from './terminal';

/** What xcatha-retry.timer runs every few seconds. Nearly always all is well: then it loads nothing that only the rest needs. Returns the exit code. */
export async function runRetry(): Promise<number> {
  const say = (text: string) => print(`${text}\n`);
  const name = await renewHostname().catch((error: unknown) => void say(messageOf(error)));
  if (name !== undefined) say(`host name set back to ${name}: something had reset it to this node's own name`);
  if (unitProcesses('corosync').length === 0) {
    const { retryCorosync } = await import('../cluster/change/retrycorosync.js');
    await retryCorosync(say);
    return 0;
  }
  const answer = await askCluster();
  // A cluster that does not answer has nothing to try either. What is late ends with this service.
  if ('late' in answer || answer.code !== 0) return 0;
  if (isOneLost(answer.stdout)) {
    const { retryFencing } = await import('../cluster/change/retryfencing.js');
    await retryFencing(answer.stdout, say);
  }
  if (isPingMissing(answer.stdout)) await askChild(['/usr/sbin/attrd_updater', '--refresh'], undefined, 15_000);
  if (isOneStopped(answer.stdout) || isOneBarred(answer.stdout)) {
    const { retryResources } = await import('../cluster/change/retry.js');
    await retryResources(answer.stdout, say);
  }
  return 0;
}

/** What Pacemaker's tools exit with at an option that they do not know. */
const usageError = 64;

/** Where crm_mon lists operations, it leaves out the fail counts of a resource that has none on record. Before 2.0.4 it always lists them. */
async function askCluster(): ReturnType<typeof askChild> {
  const ask = (...more: string[]) =>
    askChild(['/usr/sbin/crm_mon', '-1', '--output-as=xml', '--inactive', ...more], undefined, 15_000);
  const answer = await ask('--exclude=operations');
  return 'code' in answer && answer.code === usageError ? ask() : answer;
}

/** Whether the text of crm_mon's XML has a node that is offline and not known to be off, and that the cluster would fence. */
export function isOneLost(xml: string): boolean {
  // Pacemaker 3.0.2 has renamed the option.
  return !/ (stonith|fencing)-enabled="false"/.test(xml) && /<node [^>]* online="false"[^>]* unclean="true"/.test(xml);
}

/** Whether the text of crm_mon's XML has a resource of ours that has failed so often on a node that the cluster may keep it off. */
export function isOneBarred(xml: string): boolean {
  return /<resource_history id="xcat-[^>]* fail-count="([3-9]|\d\d)/.test(xml);
}

/** Whether the text of crm_mon's XML has a resource of ours that is stopped. */
export function isOneStopped(xml: string): boolean {
  return /<resource [^>]*"ocf::?xcat:[^>]* role="Stopped"/.test(xml);
}

/**
 * Whether the text of crm_mon's XML has the network check's result for some nodes that run it, and not for all. The restart of a controller
 * erases its node's attributes from the CIB, a value that stays the same is not written again, and the group would shun that node.
 */
export function isPingMissing(xml: string): boolean {
  const results = xml.match(/<attribute name="xcat-ping"/g)?.length ?? 0;
  const checks = xml.match(/<resource id="xcat-ping[":][^>]* role="Started"/g)?.length ?? 0;
  return results > 0 && results < checks;
}
