import { type Cib, elementById, propertyNvpair, type XmlElement } from '../../pacemaker/cib';
import { type Nvpair, tuningProperties } from '../configuration/model';
import { propertySets, propertySetXml, readPropertySet } from '../property-set';

// The value of a cluster property does not tell who has set it. So a property set lists those that --tune-cluster has set, with their
// values. It is written in the same change of the CIB as they are.

/** Returns the XML that adds those of --tune-cluster to the record, if any are among these new properties. */
export function tuningRecordXml(added: readonly Nvpair[]): string | undefined {
  const tuned = added.filter(({ name }) => name in tuningProperties);
  if (tuned.length === 0) return undefined;
  const values = Object.fromEntries(tuned.map(({ name, value }) => [name, value]));
  return `<crm_config>${propertySetXml(propertySets.tuning, values)}</crm_config>`;
}

/** Returns the recorded properties that still have their recorded values, followed by the record itself. */
export function tuningObjects(cib: Cib): XmlElement[] {
  const record = elementById(cib.configuration, propertySets.tuning);
  if (!record) return [];
  const unchanged = Object.entries(readPropertySet(cib, propertySets.tuning) ?? {}).flatMap(([name, value]) => {
    const property = propertyNvpair(cib, name);
    return property?.attributes.value === value ? [property] : [];
  });
  return [...unchanged, record];
}
