import { sendProbes } from '../host/network/firewall-probe';
import { valueIfKnown } from '../inspection/fact';
import { queryCluster } from '../inspection/facts/cluster';
import { factQueries } from '../inspection/queries';
import type { Deadline } from '../ocf/deadline';
import { succeeds } from '../ocf/failure';
import { nodeAttributes, readAttribute, setAttribute } from '../pacemaker/node-attributes';
import { tableCache } from '../xcat/table-cache';
import { lastFileChange } from './comparison/changes';
import { refreshReport } from './comparison/refresh';
import { readReadiness } from './exchange';
import type { Answer, Details } from './questions';
import { probedPorts, publishRequirements } from './requirements';
import { isExemptFromReporting } from './verdict';

// The active node's part of the readiness test.

/** Answers the question `requirements`. @throws Error unless the group runs here; Failure as runOk. */
export async function answerRequirements(
  { occasion, address }: Details<'requirements'>,
  deadline: Deadline,
): Promise<Answer<'requirements'>> {
  const site = factQueries(deadline);
  const cluster = valueIfKnown(await site.cluster());
  const settings = await site.settings();
  if (!cluster || !settings || cluster.situation.activeNode !== cluster.node)
    throw new Error('the management node does not run');
  const readTables = tableCache();
  const publish = async () => {
    const needs = await publishRequirements(settings, cluster.cib, occasion, readTables, deadline);
    if (address) await sendProbes(address, probedPorts(needs), deadline);
  };
  const knownChange = lastFileChange();
  const [isListed] = await Promise.all([succeeds(refreshReport(occasion, deadline, readTables)), publish()]);
  // The requirements may have come from a cache that this change outdates.
  if (lastFileChange() !== knownChange) await publish();
  return { at: Date.now() / 1000, isListed };
}

/** Corrects the public attribute of nodes whose tests have stopped, because they cannot. @throws Failure as queryCluster. */
export async function markStale(silent: readonly string[], deadline: Deadline): Promise<void> {
  const shown = await readAttribute(nodeAttributes.ready, deadline);
  const unmarked = silent.filter((node) => shown.get(node) !== 'stale');
  if (unmarked.length === 0) return;
  // No node runs the test while a resource is stopped, so each gets a grace period after the next start.
  for (const readiness of await readReadiness(await queryCluster({ deadline }), deadline)) {
    if (unmarked.includes(readiness.node) && !isExemptFromReporting(readiness))
      await succeeds(setAttribute(nodeAttributes.ready, 'stale', { node: readiness.node, deadline }));
  }
}
