import { type Cib, descendants } from '../../pacemaker/cib';
import { monitorOfAttribute } from '../../pacemaker/deferred-degraded';

/** A monitor that reports a resource as degraded on a node. */
export interface DegradedResult {
  readonly resource: string;
  readonly node: string;
  readonly reason: string;
}

/** What monitors have published in node attributes, because their first result may not be 190 (lib/pacemaker/deferred-degraded.ts). */
export function deferredResults({ configuration }: Cib): DegradedResult[] {
  const nodes = configuration.parent ? descendants(configuration.parent, 'node_state') : [];
  return nodes.flatMap((state) =>
    descendants(state, 'nvpair').flatMap(({ attributes: { name = '', value: reason } }) => {
      const monitor = monitorOfAttribute(name);
      return monitor && reason ? [{ resource: monitor.resource, node: state.attributes.uname ?? '', reason }] : [];
    }),
  );
}
