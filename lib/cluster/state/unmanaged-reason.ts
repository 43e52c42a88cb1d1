import type { ReasonId } from '../../ocf/exit-reasons';
import { clausesOf, type ReasonClause } from './reason-clauses';

/**
 * Corrects a monitor's reason for a resource that is unmanaged now: no service that is down will be started. The monitor cannot say so
 * itself, because its reason may be older than that, and in maintenance it does not run at all. `firstId` is as for clausesOf.
 */
export function reasonWhileUnmanaged(reason: string, resource: string, firstId?: ReasonId): string {
  const outlook = `and stays down until ${resource} is managed again`;
  return clausesOf(reason, firstId)
    .map((clause) => withOutlook(clause, outlook))
    .join('; ');
}

function withOutlook({ id, text }: ReasonClause, outlook: string): string {
  // The promise of a start follows the comma. It differs between releases, and may have been cut.
  if (id === 'service-stopped') return text.replace(/, .*/, `, ${outlook}`);
  // The server's complaint follows the colon.
  if (id === 'config-rejected') return text.replace(': ', `, ${outlook}: `);
  return text;
}
