import { isDeepStrictEqual } from 'node:util';
import { addHeading, toFailure } from '../../findings/finding';
import { isBelow } from '../../host/files/paths';
import { trackWait } from '../../host/waiting';
import { queryCluster } from '../../inspection/facts/cluster';
import { packaged } from '../../inspection/facts/unshared-paths';
import { Deadline, sleep } from '../../ocf/deadline';
import { awaitListings, freshComparison, staleSeconds } from '../../readiness/comparison/facts';
import { siteTemplates, synclistFinding, templateFinding } from '../../readiness/comparison/file-findings';
import { knownSavedFiles } from '../../readiness/comparison/moving-listing';
import { makePair } from '../../readiness/comparison/pair';
import { knownScope } from '../../readiness/comparison/refresh';
import { readScope, readSources, type TableScope } from '../../readiness/comparison/scope';
import { watchPeriodMs } from '../../readiness/comparison/source-watch';
import { virtualAddressesHere } from '../../resources/vip/state';
import { dataSetInUse } from '../../xcat/attached-data';

/** An xcatd that hangs must not hold up the move. */
const tablesMs = 10_000;
const clusterMs = 30_000;

const refusals = [
  { id: 'synclists-differ', judge: synclistFinding },
  { id: 'templates-differ', judge: templateFinding },
] as const;

/** On the active node, the scope if a synclist has changed since the timer last read them. Never throws. */
export async function changedScope(): Promise<TableScope | undefined> {
  const directory = dataSetInUse()?.directory;
  if (directory === undefined) return undefined;
  const limit = Deadline.in(tablesMs);
  try {
    if (isDeepStrictEqual(await readSources({}, directory, limit), knownScope()?.sources ?? [])) return undefined;
    return await readScope({}, { directory, virtual: virtualAddressesHere().map(({ ip }) => ip) }, limit);
  } catch {
    return undefined;
  }
}

/** The active node notices an edit at its next look, which follows any listing that it is making. */
async function awaitLatestEdits(activeNode: string): Promise<void> {
  await awaitListings([activeNode]);
  await sleep(2 * watchPeriodMs);
  await awaitListings([activeNode]);
}

/**
 * Refuses a move after which a source of a synclist or a template would be in conflict. What could not be compared does not stop it.
 * @throws Failure `synclists-differ`, `templates-differ`.
 */
export async function requireSameSources(changed: TableScope | undefined): Promise<void> {
  const tables = changed ?? knownScope();
  const namesOwnFiles = knownSavedFiles()?.used.some(
    ({ path, use }) => use !== 'credentials' && !isBelow(path, packaged),
  );
  if (!tables?.sources.length && siteTemplates(tables).length === 0 && !namesOwnFiles) return;
  const cluster = await queryCluster({ deadline: Deadline.in(clusterMs) });
  const { node, situation } = cluster;
  const { activeNode } = situation;
  if (activeNode === undefined) return;
  const listings = await trackWait("the comparison of the templates and the synclists' sources", async () => {
    if (activeNode !== node) await awaitLatestEdits(activeNode);
    return freshComparison(cluster, changed, refusals);
  }).catch(() => undefined);
  const own = listings?.own && { ...listings.own, node };
  if (!own?.scope.tables) return;
  for (const peer of listings?.others ?? []) {
    if (!('listing' in peer) || Math.abs(Date.now() / 1000 - peer.at) >= staleSeconds) continue;
    const pair = makePair(own, { ...peer.listing, node: peer.node }, activeNode);
    const refusal = refusals.find(({ judge }) => judge({ ...pair, isForTakeover: true }).severity === 'warning');
    if (refusal) throw toFailure(refusal.id, addHeading('nothing was moved', refusal.judge(pair)));
  }
}
