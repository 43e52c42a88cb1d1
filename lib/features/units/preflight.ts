import { registeredUnits } from '../../cluster/state/colocated';
import { registeredParameters } from '../../cluster/state/group';
import type { Cluster } from '../../inspection/facts/cluster';
import type { Deadline } from '../../ocf/deadline';
import type { SetupOptions } from '../../options';
import type { NodeRecord } from '../../xcat/records/node-record';
import { valueProblems } from '../feature';
import { mergeUnits, parseUnit, whyUnitIsRefused } from './options';
import { localUnitStates } from './resources';

/**
 * Merges --unit, by systemd's canonical names, with the pair's existing units. A unit that is new to the pair must be installed on this
 * node. With `postponesNew`, the given units are checked but not added.
 */
export async function resolveUnits(
  facts: { readonly options: SetupOptions; readonly cluster: Cluster; readonly records: readonly NodeRecord[] },
  postponesNew: boolean,
  deadline: Deadline,
) {
  const { options, cluster, records } = facts;
  const { cib } = cluster;
  const pairUnits = registeredParameters(cib) ? registeredUnits(cib) : records.flatMap(({ units = [] }) => units);
  const given = await localUnitStates((options.units ?? []).map(parseUnit), deadline);
  const problems = given.flatMap(({ name, realName, installed }) => {
    if (pairUnits.some((unit) => unit.name === realName)) return [];
    const absent = installed ? undefined : 'is not installed on this node, or is masked';
    return valueProblems('unit', name, whyUnitIsRefused(realName, options.database, cib) ?? absent);
  });
  const added = given.map(({ realName, critical }) => ({ name: realName, critical }));
  const units = mergeUnits([...pairUnits, ...(postponesNew ? [] : added)]);
  const missing = (await localUnitStates(units, deadline)).filter(({ installed }) => !installed);
  return {
    units,
    problems,
    postponed: added.map(({ name }) => name).filter((name) => !units.some((unit) => unit.name === name)),
    warnings: missing.map(
      ({ name }) => `${name} is not installed on this node: install it, then run xcatha-setup here again`,
    ),
  };
}

/** Those values of --unit whose service is installed on this node. */
export async function filterInstalledUnits(texts: readonly string[], deadline: Deadline): Promise<string[]> {
  const local = await localUnitStates(texts.map(parseUnit), deadline);
  return texts.filter((_text, at) => local[at]?.installed);
}
