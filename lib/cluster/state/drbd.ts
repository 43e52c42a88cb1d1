import {
  attributesOfNode,
  type Cib,
  constraints,
  descendants,
  findConstraint,
  nvpairValues,
  permanentAttributes,
  primitives,
  type XmlElement,
} from '../../pacemaker/cib';

// What the CIB says about a DRBD resource that LINBIT's agent manages.

export interface DrbdClone {
  /** The id of the promotable clone. */
  readonly id: string;
  readonly primitive: XmlElement;
  /** Its name in DRBD's configuration. */
  readonly resource: string;
  /** Undefined: /etc/drbd.conf. */
  readonly configFile: string | undefined;
}

export function drbdClones(cib: Cib): DrbdClone[] {
  return primitives(cib).flatMap((primitive) => {
    const { drbd_resource: resource, drbdconf: configFile } = nvpairValues(primitive, 'instance_attributes');
    const clone = primitive.parent?.name === 'group' ? primitive.parent.parent : primitive.parent;
    const id = clone?.attributes.id;
    return primitive.attributes.type === 'drbd' && resource && id ? [{ id, primitive, resource, configFile }] : [];
  });
}

/** Whether a role is Promoted or Promoting, or Master as before Pacemaker 2.1. */
export function isPromoted(role: string | undefined): boolean {
  return /^(Promot(ed|ing)|Master)$/.test(role ?? '');
}

/**
 * The id of the constraint by which DRBD's fence-peer handler keeps a node from being promoted. Its rule bans every node but those that
 * it names, which had the current data when the replication broke.
 */
export function fencePeerBanId(cib: Cib, { id, resource }: DrbdClone, node: string): string | undefined {
  const constraint =
    findConstraint(cib, `drbd-fence-by-handler-${resource}-${id}`) ??
    // The handler's option --id-prefix can change the beginning of the id.
    constraints(cib).find(({ attributes }) => attributes.rsc === id && attributes.id?.endsWith(`-${resource}-${id}`));
  const exceptions = constraint ? descendants(constraint, 'expression') : [];
  const own: Record<string, string> = { ...permanentAttributes(cib, node), '#uname': node };
  const bans = ({ attributes: { attribute = '', operation, value } }: XmlElement): boolean =>
    operation === 'ne' && own[attribute]?.toLowerCase() !== value?.toLowerCase();
  return exceptions.length > 0 && exceptions.every(bans) ? constraint?.attributes.id : undefined;
}

/** The node attribute by which the agent has declared a node's copy fit for promotion, if it has. */
export function promotionScore(cib: Cib, { primitive }: DrbdClone, node: string): XmlElement | undefined {
  const name = `master-${primitive.attributes.id}`;
  return attributesOfNode(cib, node).find(({ attributes: one }) => one.name === name && !one.value?.startsWith('-'));
}
