import type { Deadline } from '../../../ocf/deadline';
import { ask } from '../../../readiness/questions';
import { needsOwnPackage, type ServiceName, serviceNames } from '../../../resources/services/catalogue';
import { isConsoleServer } from '../../../resources/services/consoles';
import { managedServices } from '../../../resources/services/required/managed-services';
import { installedServices } from '../../../resources/services/required/required-services';
import type { FailoverState } from '../failover-state';

/** A service that a drill has sent no request, with the reason. */
export interface UntestedService {
  readonly service: string;
  readonly detail: string;
}

const answerMs = 5000;

/** The services that are tested only if the drill's plan includes them, each with the reason why it may not. */
const reasons: Partial<Record<ServiceName, string>> = {
  ntp: 'it did not answer NTP requests before the drill',
  tftp: 'in.tftpd is not installed',
};

/**
 * Returns the services to test on the node that has just become active, and the services that are left untested. Besides the `planned`
 * ones, it tests what that node has started or tried to start, such as a service that was down when the drill began. Never throws.
 */
export async function servicesToTest(
  node: string,
  planned: readonly ServiceName[],
  parameters: FailoverState['parameters'],
  directory: string,
  deadline: Deadline,
): Promise<{ readonly services: ServiceName[]; readonly unasked: UntestedService[] }> {
  const reported = await managedServices(parameters, node, directory, deadline);
  const recorded = await managedServices(parameters, undefined, directory, deadline);
  const started = [...(reported?.running ?? []), ...(recorded?.running ?? [])].map(({ name }) => name);
  const services = serviceNames.filter((name) => planned.includes(name) || (!reasons[name] && started.includes(name)));
  const there = await ask(node, 'target', {}, deadline.within(answerMs)).catch(() => undefined);
  const installed = [...(there?.services ?? []), ...installedServices()].map(({ name }) => name);
  const isThere = (name: ServiceName) => installed.includes(name) || !needsOwnPackage(name);
  // xCAT uses one console server. An NFS server that the record lacks exports nothing of the management node.
  const isUnused = (name: ServiceName) =>
    isConsoleServer(name) ? services.some(isConsoleServer) : name === 'nfs' && recorded !== undefined;
  const unasked = (reported?.asked ?? serviceNames)
    .filter((name) => !services.includes(name) && isThere(name) && !isUnused(name))
    .map((service) => ({ service, detail: reasons[service] ?? `${node} does not report it as running` }));
  return { services, unasked };
}
