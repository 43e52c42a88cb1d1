import { type ClusterAccess, queryCib, runToolOk } from '../../pacemaker/access';
import { xmlText } from '../configuration/quoting';
import { readPropertySet } from '../property-set';

/** A property set, as readPropertySet reads it. */
export function propertySetXml(id: string, values: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(values).map(
    ([name, value]) => `<nvpair id="${id}-${name}" name="${id}-${name}" value="${xmlText(value)}"/>`,
  );
  return `<cluster_property_set id="${id}">${pairs.join('')}</cluster_property_set>`;
}

/** @throws Failure `cluster-refused`, also where the set exists. */
export async function createPropertySet(
  id: string,
  values: Readonly<Record<string, string>>,
  access: ClusterAccess = {},
): Promise<void> {
  const input = propertySetXml(id, values);
  await runToolOk('cibadmin', ['--create', '--scope', 'crm_config', '--xml-pipe'], access, { input });
}

/** Creates the set, or changes these values of it. @throws Failure `cluster-refused`. */
export async function putPropertySet(id: string, values: Readonly<Record<string, string>>): Promise<void> {
  const input = propertySetXml(id, values);
  await runToolOk('cibadmin', ['--modify', '--allow-create', '--scope', 'crm_config', '--xml-pipe'], {}, { input });
}

/** Succeeds where there is no such set. @throws Failure `cluster-refused`. */
export async function deletePropertySet(id: string, access: ClusterAccess = {}): Promise<void> {
  await runToolOk('cibadmin', ['--delete', '--xml-text', `<cluster_property_set id="${id}"/>`], access);
}

/** Deletes a set whose value `set` names this data set. @throws Failure `cluster-down`, `cluster-refused`. */
export async function dropPropertySet(id: string, dataSet: string, access: ClusterAccess = {}): Promise<void> {
  if (readPropertySet(await queryCib(access), id)?.set === dataSet) await deletePropertySet(id, access);
}
