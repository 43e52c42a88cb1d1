import type { SiteUnit } from '../../cluster/configuration/followers';
import { registeredUnits } from '../../cluster/state/followers';
import { registeredParameters } from '../../cluster/state/group';
import { localUnits } from '../../host/programs/local-units';
import type { Deadline } from '../../ocf/deadline';
import type { Cluster } from '../../site/facts/cluster';
import type { Options, SetupOptions } from '../../site/options';
import type { DatabaseEngine } from '../../xcat/layout';
import type { NodeRecord } from '../../xcat/records/node-record';
import { mergeUnits, readUnit, unitOptionProblem, unitRefusal } from './options';

/** Merges --unit with the pair's existing units. With `postponesNew`, the given units are checked but not added. */
export async function resolveUnits(
  {
    options,
    cluster,
    records,
  }: { readonly options: SetupOptions; readonly cluster: Cluster; readonly records: readonly NodeRecord[] },
  postponesNew: boolean,
  deadline: Deadline,
) {
  const known = registeredParameters(cluster.cib)
    ? registeredUnits(cluster.cib)
    : records.flatMap(({ units = [] }) => units);
  const given = await givenUnits(options, known, cluster, deadline);
  const units = mergeUnits([...known, ...(postponesNew ? [] : given.units)]);
  const names = units.map(({ name }) => name);
  const missing = (await localUnits(names, deadline)).filter(({ installed }) => !installed);
  return {
    units,
    problems: given.problems,
    postponed: given.units.map(({ name }) => name).filter((name) => !names.includes(name)),
    warnings: missing.map(
      ({ name }) => `${name} is not installed on this node: install it, then run xcatha-setup here again`,
    ),
  };
}

/** Resolves the --unit options to systemd's canonical names. A unit that is new to the pair must be installed on this node. */
async function givenUnits(
  { units: texts = [], database }: Pick<Options, 'units'> & { readonly database: DatabaseEngine },
  known: readonly SiteUnit[],
  { cib }: Cluster,
  deadline: Deadline,
): Promise<{ units: SiteUnit[]; problems: string[] }> {
  const given = texts.map(readUnit);
  const names = given.map(({ name }) => name);
  const local = await localUnits(names, deadline);
  const problems = local.flatMap(({ name, realName, installed }) => {
    if (known.some((unit) => unit.name === realName)) return [];
    const absent = installed ? undefined : 'is not installed on this node, or is masked';
    return unitOptionProblem(name, unitRefusal(realName, database, cib) ?? absent);
  });
  return { units: given.map((unit, at) => ({ ...unit, name: local[at]?.realName ?? unit.name })), problems };
}

/** Those values of --unit whose service is installed on this node. */
export async function installedAmong(texts: readonly string[], deadline: Deadline): Promise<string[]> {
  const names = texts.map((text) => readUnit(text).name);
  const local = await localUnits(names, deadline);
  return texts.filter((_text, at) => local[at]?.installed);
}
