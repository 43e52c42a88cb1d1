import { type Finding, partsOf, shortList, toFailure, warning } from '../../findings/finding';
import { hasCommand, remedy, syncCommand } from '../../findings/remedy';
import { queryCluster } from '../../inspection/facts/cluster';
import { Deadline } from '../../ocf/deadline';
import { succeeds } from '../../ocf/failure';
import { readComparison, staleSeconds } from '../../readiness/comparison/facts';
import { syncAdvice, synclistFinding, templateFinding } from '../../readiness/comparison/file-findings';
import { makePair } from '../../readiness/comparison/pair';
import { askForReports } from '../../readiness/exchange';

const clusterMs = 30_000;
/** With the rest of a refusal, these fit in ten lines. */
const namedLimit = 2;

const refusals = [
  { id: 'synclists-differ', judge: synclistFinding, check: 'nodes-synclists' },
  { id: 'templates-differ', judge: templateFinding, check: 'nodes-files' },
] as const;

/**
 * Refuses a move after which a source of a synclist or a template would be in conflict, by the reports that its plan has asked for. If
 * they `mayBeOld`, the nodes first list what has changed. What could not be compared does not stop it.
 * @throws Failure `synclists-differ`, `templates-differ`.
 */
export async function requireSameSources(mayBeOld: boolean): Promise<void> {
  const deadline = Deadline.in(clusterMs);
  const cluster = await queryCluster({ deadline });
  const { node, situation } = cluster;
  const { activeNode } = situation;
  if (activeNode === undefined) return;
  if (mayBeOld) await succeeds(askForReports(cluster, 'timer'));
  const listings = await readComparison(cluster, deadline).catch(() => undefined);
  const own = listings?.own && { ...listings.own, node };
  if (!own?.scope.tables) return;
  for (const peer of listings?.others ?? []) {
    if (!('listing' in peer) || Math.abs(Date.now() / 1000 - peer.at) >= staleSeconds) continue;
    const pair = makePair(own, { ...peer.listing, node: peer.node }, activeNode);
    const refusal = refusals.find(({ judge }) => judge({ ...pair, isForTakeover: true }).severity === 'warning');
    if (refusal) throw toFailure(refusal.id, refusalFinding(refusal.judge(pair), refusal.check));
  }
}

/** Names the first few files, and leaves the rest to the check with that id. */
export function refusalFinding(found: Finding, check: string): Finding {
  const [{ evidence, summary, items } = found] = partsOf(found).filter(({ severity }) => severity === 'warning');
  const seen = {
    evidence: `nothing was moved: ${evidence}`,
    ...(items && {
      summary: `nothing was moved: ${summary}`,
      items: shortList(items, namedLimit),
    }),
  };
  const details = `xcatha-setup check ${check}`;
  return warning(
    seen,
    hasCommand(found.remedy ?? '', syncCommand)
      ? [syncAdvice, `${details} has the details`]
      : remedy`see ${{ command: details }}`,
  );
}
