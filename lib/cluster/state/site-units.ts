import { type Cib, isFalse, primitives, valuesOf } from '../../pacemaker/cib';
import { type SiteUnit, unitPrefix } from '../configuration/site-units';
import type { FailedAction, Situation } from './situation';

/** A unit of the site with the id of its resource. */
export interface RegisteredUnit extends SiteUnit {
  readonly id: string;
}

/** The units that were registered with --unit, in start order. */
export function registeredUnits(cib: Cib): RegisteredUnit[] {
  return primitives(cib).flatMap((resource) => {
    const { id = '', class: standard, type = '' } = resource.attributes;
    if (!id.startsWith(unitPrefix) || standard !== 'systemd') return [];
    return [{ id, name: type, critical: !isFalse(valuesOf(resource, 'meta_attributes').critical) }];
  });
}

/** The current state of a site's unit. */
export interface UnitState extends RegisteredUnit {
  readonly role: string;
  readonly node: string | undefined;
  /** Stopped by its target-role. */
  readonly disabled: boolean;
  readonly failures: readonly FailedAction[];
}

export function unitStates(cib: Cib, { units, failures }: Situation): UnitState[] {
  return registeredUnits(cib).map((unit) => {
    const { role = 'Stopped', nodes = [], disabled = false } = units.find(({ id }) => id === unit.id) ?? {};
    return {
      ...unit,
      role,
      node: nodes[0],
      disabled,
      failures: failures.filter(({ resource }) => resource === unit.id),
    };
  });
}
