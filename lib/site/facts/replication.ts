import { storagePrimitives } from '../../cluster/state/dependencies';
import { type DrbdClone, drbdClones } from '../../cluster/state/drbd';
import { type DrbdState, drbdStates } from '../../host/storage/drbd';
import type { Deadline } from '../../ocf/deadline';
import { type Cib, valuesOf } from '../../pacemaker/cib';
import { type Fact, fact, valueIfKnown } from '../fact';

/** A DRBD resource that the group depends on. */
export interface Replication {
  readonly resource: string;
  /** Undefined where Pacemaker only mounts the device, which DRBD 9 then promotes by itself. */
  readonly clone: DrbdClone | undefined;
  /** As this node's kernel reports it; undefined if it is down here. */
  readonly state: Fact<DrbdState | undefined>;
}

/** Runs no program unless the CIB mentions DRBD. Never throws. */
export async function replicationFacts(cib: Cib, deadline: Deadline): Promise<Replication[]> {
  if (drbdClones(cib).length + drbdDevices(cib).length === 0) return [];
  return replicationsOf(cib, await fact(() => drbdStates(deadline))());
}

/** The resources that constraints put below the group, or if there are none, those whose devices are mounted for it. */
export function replicationsOf(cib: Cib, states: Fact<readonly DrbdState[]>): Replication[] {
  const up = valueIfKnown(states) ?? [];
  const clones = drbdClones(cib);
  const needed = storagePrimitives(cib);
  const constrained = clones.filter(({ primitive }) => needed.includes(primitive)).map(({ resource }) => resource);
  const mounted = drbdDevices(cib).map(
    (device) =>
      /\/by-res\/([^/]+)/.exec(device)?.[1] ??
      up.find(({ minors }) => minors.some((minor) => device === `/dev/drbd${minor}`))?.name ??
      device,
  );
  return [...new Set(constrained.length > 0 ? constrained : mounted)].map((resource) => ({
    resource,
    clone: clones.find((clone) => clone.resource === resource),
    state: 'known' in states ? { known: up.find(({ name }) => name === resource) } : states,
  }));
}

function drbdDevices(cib: Cib): string[] {
  return storagePrimitives(cib)
    .map((primitive) => valuesOf(primitive, 'instance_attributes').device ?? '')
    .filter((device) => /^\/dev\/drbd(\d+$|\/by-res\/)/.test(device));
}
