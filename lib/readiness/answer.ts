import { uptimeSeconds } from '../host/clock';
import { sendProbes } from '../host/network/firewall-probe';
import { valueIfKnown } from '../inspection/fact';
import { factQueries } from '../inspection/queries';
import type { Deadline } from '../ocf/deadline';
import { succeeds } from '../ocf/failure';
import { nodeAttributes, setAttribute } from '../pacemaker/node-attributes';
import { saveCached } from './cache';
import { readReadiness } from './exchange';
import { publishAnswer, type TestRequest, withdrawReadiness } from './messages';
import { probedPorts, publishRequirements } from './requirements';
import { isExemptFromReporting } from './verdict';

/** For each passive node, the last request that the active node answered, and when (in seconds since boot). */
export interface AnsweredRequests {
  readonly activeSince: number;
  readonly nodes: Readonly<Record<string, { readonly id: string; readonly uptime: number; readonly isStale?: true }>>;
}

interface Work {
  readonly activeSince: number;
  /** Undefined if this node has just become active. */
  readonly last: AnsweredRequests | undefined;
  readonly fresh: ReadonlyMap<string, TestRequest>;
  /** Nodes whose tests have stopped, and which therefore cannot correct their public attribute. */
  readonly silent: readonly string[];
}

/** The active node's part of the readiness test. It waits until the group has started, so that no attribute interrupts a takeover. */
export async function answerRequests({ activeSince, last, fresh, silent }: Work, deadline: Deadline): Promise<void> {
  const site = factQueries(deadline);
  const cluster = valueIfKnown(await site.cluster());
  const settings = await site.settings();
  if (!cluster || !settings || cluster.situation.activeNode !== cluster.node) return;
  if (!last) await withdrawReadiness(deadline);
  const nodes = { ...last?.nodes };
  // No node runs the test while a resource is stopped, so each gets a grace period after the next start.
  const excused = silent.length > 0 ? (await readReadiness(cluster, deadline)).filter(isExemptFromReporting) : [];
  const overdue = silent.filter((name) => !excused.some(({ node }) => node === name));
  for (const [node, known] of Object.entries(nodes).filter(([name]) => overdue.includes(name))) {
    await succeeds(setAttribute(nodeAttributes.ready, 'stale', { node, deadline }));
    nodes[node] = { ...known, isStale: true };
  }
  const requests = [...fresh].filter(([node]) => node !== cluster.node);
  for (const [node, { id }] of requests) nodes[node] = { id, uptime: uptimeSeconds() };
  // Save first, so that a failed answer is retried at the next request rather than on every run.
  await saveCached('answered', { activeSince, nodes } satisfies AnsweredRequests);
  if (requests.length === 0) return;
  const needs = await publishRequirements(settings, cluster.cib, deadline);
  for (const [, { address }] of requests) {
    if (address) await sendProbes(address, probedPorts(needs), deadline);
  }
  await publishAnswer(
    Object.values(nodes).map(({ id }) => id),
    deadline,
  );
}
