/** What follows "which" differs between releases, and may have been cut. */
const promisedStart = /( was stopped outside the cluster), which[^;]*/g;

/**
 * Corrects a monitor's reason for a resource that is unmanaged now: no service that is down will be started. The monitor cannot say so
 * itself, because its reason may be older than that, and in maintenance it does not run at all.
 */
export function reasonWhileUnmanaged(reason: string, resource: string): string {
  const outlook = `and stays down until ${resource} is managed again`;
  return reason.replace(promisedStart, `$1, ${outlook}`).replaceAll(' is down: ', ` is down, ${outlook}: `);
}
