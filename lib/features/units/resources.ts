import { type SiteUnit, unitResourceId } from '../../cluster/configuration/colocated';
import { buildResource, colocatedMeta, groupId, type UngroupedResource } from '../../cluster/configuration/model';
import { services, vip } from '../../cluster/configuration/resources';
import { registeredUnits } from '../../cluster/state/colocated';
import type { ClusterStatus } from '../../cluster/state/status';
import { localUnits } from '../../host/programs/local-units';
import type { Deadline } from '../../ocf/deadline';
import type { Cib } from '../../pacemaker/cib';
import type { FailedAction } from '../../pacemaker/crm-mon';

/** A unit of the site (--unit) as the cluster sees it now. */
export interface UnitState extends SiteUnit {
  /** The id of its resource. */
  readonly id: string;
  /** Started, Stopped, Starting, Stopping, ... */
  readonly role: string;
  /** The node on which it is active. */
  readonly node: string | undefined;
  /** Stopped by its target-role. */
  readonly disabled: boolean;
  readonly failures: readonly FailedAction[];
}

/** The current state of the site's units. */
export function unitStates(cib: Cib, { units, failures }: ClusterStatus): UnitState[] {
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

/** Adds to each unit its state on this node. */
export async function localUnitStates<Unit extends SiteUnit>(units: readonly Unit[], deadline: Deadline) {
  const names = units.map(({ name }) => name);
  return (await localUnits(names, deadline)).map((local, at) => ({ ...(units[at] as Unit), ...local }));
}

/** Operation timeouts in seconds. By default systemd waits 90 s for a start, and for a stop 90 s after each of two signals. */
export const unitTimeouts = { monitor: 100, start: 100, stop: 200 } as const;

/**
 * A unit of the site starts after the group, and after the unit before it where both start. With critical=false Pacemaker ignores its
 * failures in placing the resource that it is colocated with, but only while that resource is active. So it is colocated with the
 * address, which stays active when other members restart.
 *
 * The order names the group's last member. If it named the group, a cleanup or refresh of any member would stop the unit without waiting
 * for the probe.
 */
export function unitResources(units: readonly SiteUnit[], lastMember: string = services.name): UngroupedResource[] {
  const operations = Object.entries(unitTimeouts).map(
    ([action, timeout]) => [action, action === 'monitor' ? '30s' : '0s', `${timeout}s`] as const,
  );
  return units.map(({ name, critical }, index) => {
    const id = unitResourceId(name);
    const previous = units[index - 1];
    const unitOrders = [
      { id: `${id}-after-xcat`, first: lastMember, next: id, kind: 'Mandatory' },
      ...(previous
        ? [{ id: `${id}-after-unit`, first: unitResourceId(previous.name), next: id, kind: 'Optional' }]
        : []),
    ];
    const withXcat = `${id}-with-xcat`;
    return {
      resource: buildResource(id, name, {}, operations),
      meta: colocatedMeta(id, { critical: String(critical) }),
      // A registered unit can be made critical later. Only the administrator can make it non-critical again.
      turnsOn: critical ? 'critical' : undefined,
      constraints: [...unitOrders, { id: withXcat, rsc: id, 'with-rsc': vip.name }],
      addition: `add resource ${id} (systemd:${name}), whose failure ${critical ? 'moves' : 'does not move'} ${groupId}`,
      list: 'units',
      variables: { unitOrders, withXcat, with: vip.name },
    };
  });
}
