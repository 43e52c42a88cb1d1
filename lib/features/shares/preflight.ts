import { outdatedNodesText } from '../../changes/runner/membership';
import { Refusal } from '../../changes/runner/refusal';
import type { SharesAndUnits } from '../../changes/runner/step';
import { shareddata } from '../../cluster/configuration/resources';
import { registeredParameters } from '../../cluster/state/group';
import { registeredShares, retireCommand, staleSharesByNode } from '../../cluster/state/retired';
import { listText, type Message, problem } from '../../findings/finding';
import { isBelow, outermostPaths, trimSlash } from '../../host/files/paths';
import { sharedPathState } from '../../host/storage/shared-path';
import type { Cluster } from '../../inspection/facts/cluster';
import { localPath } from '../../inspection/facts/local-path';
import { nodeRunningGroup } from '../../inspection/rules/prerequisites';
import { sharePathProblem } from '../../inspection/rules/shareable-paths';
import type { Journal } from '../../journal/journal';
import type { Deadline } from '../../ocf/deadline';
import { wordsOf } from '../../ocf/parameters';
import type { SetupOptions } from '../../options';
import { customSharedPaths, standardPaths } from '../../xcat/layout';
import type { Manifest } from '../../xcat/records/manifest';
import type { NodeRecord } from '../../xcat/records/node-record';
import { valueProblems } from '../feature';
import { resolveUnits } from '../units/preflight';
import { localPathProblem, mountPointProblem } from './options';

interface ShareFacts {
  readonly options: SetupOptions;
  readonly cluster: Cluster;
  readonly manifest: Manifest | undefined;
  /** The shared directory with all symbolic links resolved. */
  readonly realDirectory: string;
  readonly records: readonly NodeRecord[];
  /** The journal of a run that this one continues. */
  readonly interrupted: Journal | undefined;
  /** Paths that xCAT's own settings name. They are shared where that is possible, and never refused. */
  readonly needed: readonly string[];
}

/** Merges --share and --unit with the pair's existing paths and units. @throws Refusal. */
export async function resolveSharesAndUnits(
  facts: ShareFacts,
  deadline: Deadline,
): Promise<SharesAndUnits & { warnings: string[] }> {
  const { options, cluster } = facts;
  const { present, linked } = presentShares(facts);
  const asked = [...new Set([...registeredShares(cluster.cib), ...(options.shares ?? [])].map(trimSlash))].filter(
    (path) => ![...present, ...linked].includes(path),
  );
  const wanted = [...asked, ...neededShares(facts, [...present, ...linked, ...asked])];
  const obstacle = wanted.length > 0 ? shareObstacle(facts) : undefined;
  const places = { ...options, directory: facts.realDirectory, shares: [...present, ...linked] };
  const problems: Message[] = asked.flatMap((path) => {
    const isLocal = obstacle === undefined && !isAttached(options.directory, path);
    const local = () => localPathProblem(localPath(path)) ?? mountPointProblem(localPath(path));
    return valueProblems('share', path, sharePathProblem(path, places) ?? (isLocal ? local() : undefined));
  });
  const newShares = obstacle === undefined ? wanted : [];
  const overlaps = (path: string) => newShares.some((added) => isBelow(path, [added]) || isBelow(added, [path]));
  const outdated = staleSharesByNode(cluster.cib)[cluster.node]?.filter(overlaps) ?? [];
  const retire = { command: retireCommand({ shares: outdated }) };
  if (outdated.length > 0) problems.push(problem(`this host has old content in ${listText(outdated)}`, retire));
  // A new unit is not started on data that is still local.
  const ofUnits = await resolveUnits(facts, obstacle !== undefined && asked.length > 0, deadline);
  if (problems.length + ofUnits.problems.length > 0) throw new Refusal([...problems, ...ofUnits.problems]);
  const notAdded = obstacle ? [`not added yet: ${listText([...wanted, ...ofUnits.postponed])}: ${obstacle}`] : [];
  const warnings = [...notAdded, ...ofUnits.warnings];
  return { shares: [...present, ...newShares], newShares, units: ofUnits.units, warnings };
}

function isAttached(directory: string, path: string): boolean {
  return customSharedPaths(directory, [path]).every((attachment) => sharedPathState(attachment) === 'attached');
}

/**
 * Returns the paths that are already shared: `present` through --share, and `linked` through an administrator's edit of the parameter
 * `links`.
 */
function presentShares({ options, cluster, manifest, interrupted }: ShareFacts) {
  if (options.restore) return { present: [...options.restore.shares], linked: [] };
  const copied = manifest?.paths ?? interrupted?.memo<{ readonly moved: readonly string[] }>('data')?.moved ?? [];
  const extra = (paths: readonly string[]) => paths.filter((path) => !standardPaths(options.database).includes(path));
  const parameters = registeredParameters(cluster.cib)?.[shareddata.name];
  if (!parameters) return { present: extra(copied), linked: [] };
  const listed = (name: string) => extra(wordsOf(parameters[name]).map(trimSlash));
  return {
    present: listed('shares').filter((path) => copied.includes(path)),
    linked: listed('links').filter((path) => copied.includes(path) || isAttached(options.directory, path)),
  };
}

function neededShares({ options, needed }: ShareFacts, shares: readonly string[]): string[] {
  const canShare = (path: string) =>
    sharePathProblem(path, { ...options, shares }) === undefined &&
    (isAttached(options.directory, path) || localPathProblem(localPath(path)) === undefined);
  return outermostPaths(needed.map(trimSlash).filter(canShare));
}

/** Returns why this run cannot add a shared path, if it cannot. The data must come from the first node or, later, from the active node. */
function shareObstacle({ cluster, manifest, records }: ShareFacts): string | undefined {
  if (!manifest) return undefined;
  const active = nodeRunningGroup(cluster);
  if (active === undefined) return 'when the management node runs, run the same command on the active node';
  if (active !== cluster.node) return `run the same command on the active node, ${active}, and then here again`;
  const outdated = outdatedNodesText({ ...cluster, records });
  return outdated && `${outdated}, then here again`;
}
