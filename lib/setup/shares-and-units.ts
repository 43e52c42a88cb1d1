import type { SiteUnit } from '../cluster/configuration/followers';
import { shareddata } from '../cluster/configuration/resources';
import { mergeUnits, readUnit } from '../cluster/configuration/site-units';
import { registeredUnits } from '../cluster/state/followers';
import { registeredParameters } from '../cluster/state/group';
import { unitRefusal } from '../features/units/options';
import { isBelow, trimSlash } from '../host/files/paths';
import { localUnits } from '../host/programs/local-units';
import { attachmentState } from '../host/storage/attachment';
import type { Deadline } from '../ocf/deadline';
import { wordsOf } from '../ocf/parameters';
import type { Cluster } from '../site/facts/cluster';
import { localPath } from '../site/facts/local-path';
import { listText } from '../site/finding';
import type { Journal } from '../site/journal';
import type { Options, SetupOptions } from '../site/options';
import { Refusal } from '../site/refusal';
import { groupNode } from '../site/rules/admission';
import { localPathProblem, mountPointProblem, sharePathProblem } from '../site/rules/shares';
import { optionProblem } from '../site/share-and-unit-options';
import type { Extras } from '../steps/step';
import { type DatabaseEngine, shareAttachments, standardPaths } from '../xcat/layout';
import type { Manifest } from '../xcat/records/manifest';
import type { NodeRecord } from '../xcat/records/node-record';
import type { DataMemo } from './steps/data';

// The site's own paths and units (--share, --unit): what the pair has, and what this run adds.

interface ExtrasFacts {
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

/** Merges --share and --unit with the pair's existing shares and units. @throws Refusal. */
export async function resolveExtras(found: ExtrasFacts, deadline: Deadline): Promise<Extras & { warnings: string[] }> {
  const { options, cluster, records } = found;
  const { present, linked } = presentShares(found);
  const registered = wordsOf(registeredParameters(cluster.cib)?.[shareddata.name]?.shares);
  const asked = [...new Set([...registered, ...(options.shares ?? [])].map(trimSlash))].filter(
    (path) => ![...present, ...linked].includes(path),
  );
  const wanted = [...asked, ...neededShares(found, [...present, ...linked, ...asked])];
  const obstacle = wanted.length > 0 ? shareObstacle(found) : undefined;
  const places = { ...options, directory: found.realDirectory, shares: [...present, ...linked] };
  const problems = asked.flatMap((path) => {
    const isLocal = obstacle === undefined && !isAttached(options.directory, path);
    const local = () => localPathProblem(localPath(path)) ?? mountPointProblem(localPath(path));
    return optionProblem('share', path, sharePathProblem(path, places) ?? (isLocal ? local() : undefined));
  });

  const known = registeredParameters(cluster.cib)
    ? registeredUnits(cluster.cib)
    : records.flatMap(({ units = [] }) => units);
  const given = await givenUnits(options, known, cluster, deadline);
  problems.push(...given.problems);
  if (problems.length > 0) throw new Refusal(problems);
  // A new unit is not started on data that is still local.
  const waits = obstacle !== undefined && asked.length > 0;
  const units = mergeUnits([...known, ...(waits ? [] : given.units)]);
  const waiting = [
    ...wanted,
    ...given.units.map(({ name }) => name).filter((name) => !units.some((one) => one.name === name)),
  ];
  const missing = (
    await localUnits(
      units.map(({ name }) => name),
      deadline,
    )
  ).filter(({ installed }) => !installed);
  const newShares = obstacle === undefined ? wanted : [];
  return {
    shares: [...present, ...newShares],
    newShares,
    units,
    warnings: [
      ...(obstacle === undefined ? [] : [`not added yet: ${listText(waiting)}: ${obstacle}`]),
      ...missing.map(
        ({ name }) => `${name} is not installed on this node: install it, then run xcatha-setup here again`,
      ),
    ],
  };
}

function isAttached(directory: string, path: string): boolean {
  return shareAttachments(directory, [path]).every((attachment) => attachmentState(attachment) === 'attached');
}

/**
 * Returns the paths that are already shared: `present` through --share, and `linked` through an administrator's edit of the parameter
 * `links`.
 */
function presentShares({ options, cluster, manifest, interrupted }: ExtrasFacts): {
  present: string[];
  linked: string[];
} {
  if (options.restore) return { present: [...options.restore.shares], linked: [] };
  const copied = manifest?.paths ?? (interrupted?.entry('data')?.memo as DataMemo | undefined)?.moved ?? [];
  const extra = (paths: readonly string[]) => paths.filter((path) => !standardPaths(options.database).includes(path));
  const parameters = registeredParameters(cluster.cib)?.[shareddata.name];
  if (!parameters) return { present: extra(copied), linked: [] };
  const listed = (name: string) => extra(wordsOf(parameters[name]).map(trimSlash));
  return {
    present: listed('shares').filter((path) => copied.includes(path)),
    linked: listed('links').filter((path) => copied.includes(path) || isAttached(options.directory, path)),
  };
}

function neededShares({ options, needed }: ExtrasFacts, shares: readonly string[]): string[] {
  const canShare = (path: string) =>
    sharePathProblem(path, { ...options, shares }) === undefined &&
    (isAttached(options.directory, path) || localPathProblem(localPath(path)) === undefined);
  const paths = [...new Set(needed.map(trimSlash))].filter(canShare);
  return paths.filter((path) => !paths.some((other) => other !== path && isBelow(path, [other])));
}

/** Returns why this run cannot add a shared path, if it cannot. The data must come from the first node or, later, from the active node. */
function shareObstacle({ cluster, manifest, records }: ExtrasFacts): string | undefined {
  if (!manifest) return undefined;
  const active = groupNode(cluster);
  if (active === undefined) return 'when the management node runs, run the same command on the active node';
  if (active !== cluster.node) return `run the same command on the active node, ${active}, and then here again`;
  // An older agent would ignore the parameter, and the site's services would use local data on that node.
  const outdated = records.filter(({ node, units }) => node !== cluster.node && units === undefined);
  if (outdated.length === 0) return undefined;
  return `upgrade xcatha on ${listText(outdated.map(({ node }) => node))} and run xcatha-setup there, then here again`;
}

/** Resolves the --unit options to systemd's canonical names. A unit that is new to the pair must be installed on this node. */
async function givenUnits(
  { units: texts = [], database }: Pick<Options, 'units'> & { readonly database: DatabaseEngine },
  known: readonly SiteUnit[],
  { cib }: Cluster,
  deadline: Deadline,
): Promise<{ units: SiteUnit[]; problems: string[] }> {
  const given = texts.map(readUnit);
  const local = await localUnits(
    given.map(({ name }) => name),
    deadline,
  );
  const problems = local.flatMap(({ name, realName, installed }) => {
    if (known.some((unit) => unit.name === realName)) return [];
    const absent = installed ? undefined : 'is not installed on this node, or is masked';
    return optionProblem('unit', name, unitRefusal(realName, database, cib) ?? absent);
  });
  return { units: given.map((unit, at) => ({ ...unit, name: local[at]?.realName ?? unit.name })), problems };
}
