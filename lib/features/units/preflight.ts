import { registeredUnits } from '../../cluster/state/followers';
import { registeredParameters } from '../../cluster/state/group';
import { localUnits } from '../../host/programs/local-units';
import type { Deadline } from '../../ocf/deadline';
import type { Cluster } from '../../site/facts/cluster';
import type { SetupOptions } from '../../site/options';
import type { NodeRecord } from '../../xcat/records/node-record';
import { valueProblems } from '../feature';
import { mergeUnits, readUnit, unitRefusal } from './options';

/**
 * Merges --unit, by systemd's canonical names, with the pair's existing units. A unit that is new to the pair must be installed on this
 * node. With `postponesNew`, the given units are checked but not added.
 */
export async function resolveUnits(
  found: { readonly options: SetupOptions; readonly cluster: Cluster; readonly records: readonly NodeRecord[] },
  postponesNew: boolean,
  deadline: Deadline,
) {
  const { options, cluster, records } = found;
  const { cib } = cluster;
  const known = registeredParameters(cib) ? registeredUnits(cib) : records.flatMap(({ units = [] }) => units);
  const given = await readLocally(options.units ?? [], deadline);
  const problems = given.flatMap(({ name, realName, installed }) => {
    if (known.some((unit) => unit.name === realName)) return [];
    const absent = installed ? undefined : 'is not installed on this node, or is masked';
    return valueProblems('unit', name, unitRefusal(realName, options.database, cib) ?? absent);
  });
  const added = given.map(({ realName, critical }) => ({ name: realName, critical }));
  const units = mergeUnits([...known, ...(postponesNew ? [] : added)]);
  const names = units.map(({ name }) => name);
  const missing = (await localUnits(names, deadline)).filter(({ installed }) => !installed);
  return {
    units,
    problems,
    postponed: added.map(({ name }) => name).filter((name) => !names.includes(name)),
    warnings: missing.map(
      ({ name }) => `${name} is not installed on this node: install it, then run xcatha-setup here again`,
    ),
  };
}

/** Reads values of --unit, and adds the state of each unit on this node. */
async function readLocally(texts: readonly string[], deadline: Deadline) {
  const units = texts.map(readUnit);
  const names = units.map(({ name }) => name);
  return (await localUnits(names, deadline)).map((local, at) => ({ ...local, critical: units[at]?.critical ?? false }));
}

/** Those values of --unit whose service is installed on this node. */
export async function installedAmong(texts: readonly string[], deadline: Deadline): Promise<string[]> {
  const local = await readLocally(texts, deadline);
  return texts.filter((_text, at) => local[at]?.installed);
}
