import { storagePrimitives } from '../../cluster/state/dependencies';
import { type DrbdClone, drbdClones } from '../../cluster/state/drbd';
import { type DrbdState, drbdStates } from '../../host/storage/drbd';
import {
  type CrmHandler,
  callsFenceHandler,
  type DrbdConfiguration,
  drbdConfiguration,
} from '../../host/storage/drbd-configuration';
import type { Deadline } from '../../ocf/deadline';
import { type Cib, nvpairValues } from '../../pacemaker/cib';
import { type Fact, fact, valueIfKnown } from '../fact';

/** A DRBD resource that the group depends on. */
export interface Replication {
  readonly resource: string;
  /** Undefined where Pacemaker only mounts the device, which DRBD 9 then promotes by itself. */
  readonly clone: DrbdClone | undefined;
  /** As this node's kernel reports it; undefined if it is down here. */
  readonly state: Fact<DrbdState | undefined>;
  readonly configuration: Fact<DrbdConfiguration>;
}

/** The storage of a group that is not registered yet: the id of a resource that it will follow, or a device that will be mounted. */
export interface PlannedStorage {
  readonly after?: string | undefined;
  readonly device?: string | undefined;
}

/** Runs no program unless the CIB mentions DRBD. Never throws. */
export async function replicationFacts(
  cib: Cib,
  deadline: Deadline,
  planned: PlannedStorage = {},
): Promise<Replication[]> {
  if (drbdClones(cib).length + drbdDevices(cib, planned).length === 0) return [];
  const found = groupReplications(cib, await fact(() => drbdStates(deadline))(), planned);
  return Promise.all(
    found.map(async (one) => ({
      ...one,
      configuration: await fact(() => drbdConfiguration(one.resource, one.clone?.configFile, deadline))(),
    })),
  );
}

/** The resources that constraints put below the group, or if there are none, those whose devices are mounted for it. */
export function groupReplications(
  cib: Cib,
  states: Fact<readonly DrbdState[]>,
  planned: PlannedStorage = {},
): Omit<Replication, 'configuration'>[] {
  const up = valueIfKnown(states) ?? [];
  const clones = drbdClones(cib);
  const needed = storagePrimitives(cib, planned.after);
  const constrained = clones.filter(({ primitive }) => needed.includes(primitive)).map(({ resource }) => resource);
  const mounted = drbdDevices(cib, planned).map(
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

function drbdDevices(cib: Cib, { after, device = '' }: PlannedStorage): string[] {
  const mounted = storagePrimitives(cib, after).map((one) => nvpairValues(one, 'instance_attributes').device ?? '');
  return [...mounted, device].filter((path) => /^\/dev\/drbd(\d+$|\/by-res\/)/.test(path));
}

/** Those of LINBIT's fence-peer handlers that a takeover would call. */
export function crmHandlers(replications: readonly Replication[]): CrmHandler[] {
  return replications
    .flatMap(({ configuration }) => valueIfKnown(configuration) ?? [])
    .flatMap(({ options, crmHandler }) => (callsFenceHandler(options) && crmHandler) || []);
}
