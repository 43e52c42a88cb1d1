import { durationMs } from '../../ocf/duration';
import { type Cib, descendants, findResource } from '../../pacemaker/cib';
import { type ClusterAction, monitorOfAttribute } from '../../pacemaker/deferred-degraded';
import { nodeStates } from './history';

/** A monitor that reports a resource as degraded on a node. */
export interface DegradedResult {
  readonly resource: string;
  readonly node: string;
  readonly reason: string;
}

/** Returns the degraded results that monitors have published in node attributes, because a monitor's first result must not be 190. */
export function deferredResults(cib: Cib): DegradedResult[] {
  return nodeStates(cib).flatMap((state) =>
    descendants(state, 'nvpair').flatMap(({ attributes: { name = '', value: reason } }) => {
      const monitor = monitorOfAttribute(name);
      return monitor && reason && !isReplaced(monitor, cib)
        ? [{ resource: monitor.resource, node: state.attributes.uname ?? '', reason }]
        : [];
    }),
  );
}

/** A monitor whose interval has changed never runs again, so its attribute stays until the resource stops. */
function isReplaced({ resource, interval }: Omit<ClusterAction, 'node'>, cib: Cib): boolean {
  const primitive = findResource(cib, resource);
  const monitors = (primitive ? descendants(primitive, 'op') : []).filter((op) => op.attributes.name === 'monitor');
  const intervals = monitors.map(({ attributes }) => durationMs(attributes.interval ?? ''));
  return intervals.length > 0 && intervals.every((one) => one !== undefined && one !== interval);
}
