import type { Problem } from '../../ocf/failure';

/**
 * Corrects a monitor's problem for a resource that is unmanaged now: no service that is down will be started. The monitor cannot say so
 * itself, because its reason may be older than that, and in maintenance it does not run at all.
 */
export function problemWhileUnmanaged(problem: Problem, resource: string): Problem {
  const { id, message } = problem;
  const outlook = `and stays down until ${resource} is managed again`;
  // The promise of a start follows the comma, and may have been cut.
  if (id === 'service-stopped') return { ...problem, message: message.replace(/, [^;]*/, `, ${outlook}`) };
  // The server's complaint follows the colon.
  if (id === 'config-rejected') return { ...problem, message: message.replace(': ', `, ${outlook}: `) };
  return problem;
}
