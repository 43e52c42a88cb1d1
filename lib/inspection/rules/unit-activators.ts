import { type Finding, listText, problem } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import type { UnitActivators } from '../../host/programs/unit-activators';

// Only the cluster may start its units. Anything else would run them on the passive node, or cancel a stop and get the node fenced.

/** Reports what can start a site unit outside the cluster and cannot be corrected by the set-up. */
export function activatorFindings({ name, others }: Pick<UnitActivators, 'name' | 'others'>): Finding[] {
  if (others.length === 0) return [];
  return [
    problem(
      `${name} can be started outside the cluster by ${listText(others)}`,
      remedy`stop and disable that, or remove the dependency and run ${{ command: 'systemctl daemon-reload' }}; a service that needs it can be added with --unit`,
    ),
  ];
}

/** For a unit of xcat-services or xcat-db, which is never socket-activated. */
export function managedActivatorFindings({ name, sockets, others }: UnitActivators): Finding[] {
  return activatorFindings({ name, others: [...sockets, ...others] });
}
