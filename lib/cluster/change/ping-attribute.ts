import { type Cib, descendants, findResource, nvpairValues, primitives, type XmlElement } from '../../pacemaker/cib';
import { type PingClone, pingId } from '../configuration/model';

/** The ping agent's default, which release 3e3a6b7 used. */
const formerName = 'pingd';

/** Adapts the ping resource to this cluster, in which an administrator may have renamed its clone. */
export function adaptedPingClone(wanted: PingClone, cib: Cib): PingClone {
  const around = findResource(cib, pingId)?.parent;
  return {
    ...withSiteAttribute(wanted, cib),
    clone: (around?.name === 'clone' && around.attributes.id) || wanted.clone,
  };
}

/** If the site's own rules read the resource's former attribute, that attribute and its multiplier are kept. */
function withSiteAttribute(wanted: PingClone, cib: Cib): PingClone {
  const {
    resource: ping,
    constraints: [ownRule],
  } = wanted;
  const writers = primitives(cib).filter(
    (resource) =>
      /^pingd?$/.test(resource.attributes.type ?? '') &&
      (nvpairValues(resource, 'instance_attributes').name ?? formerName) === formerName,
  );
  const isOthers = writers.length > 0 && writers.every(({ attributes }) => attributes.id !== pingId);
  const hasRules = descendants(cib.configuration, 'rule').some(
    (rule) => rule.parent?.attributes.id !== ownRule.id && readsFormer(rule),
  );
  if (!findResource(cib, pingId) || isOthers || !hasRules) return wanted;
  const settings = ping.params.settings.map((setting) =>
    setting.name === 'name' ? { ...setting, value: formerName } : setting,
  );
  return {
    ...wanted,
    resource: { ...ping, params: { ...ping.params, settings }, initial: [...ping.initial, 'multiplier'] },
    constraints: [{ ...ownRule, 'score-attribute': formerName }],
  };
}

function readsFormer({ attributes, children }: XmlElement): boolean {
  return (
    attributes['score-attribute'] === formerName || children.some((child) => child.attributes.attribute === formerName)
  );
}
