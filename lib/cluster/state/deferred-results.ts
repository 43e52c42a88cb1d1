import { type Cib, descendants } from '../../pacemaker/cib';
import { monitorOfAttribute } from '../../pacemaker/deferred-degraded';

/** A monitor that reports a resource as degraded on a node. */
export interface DegradedResult {
  readonly resource: string;
  readonly node: string;
  readonly reason: string;
}

/** Returns the degraded results that monitors have published in node attributes, because a monitor's first result must not be 190. */
export function deferredResults({ configuration }: Cib): DegradedResult[] {
  const nodes = configuration.parent ? descendants(configuration.parent, 'node_state') : [];
  return nodes.flatMap((state) =>
    descendants(state, 'nvpair').flatMap(({ attributes: { name = '', value: reason } }) => {
      const monitor = monitorOfAttribute(name);
      return monitor && reason ? [{ resource: monitor.resource, node: state.attributes.uname ?? '', reason }] : [];
    }),
  );
}
