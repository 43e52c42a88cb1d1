import type { Deadline } from '../../../ocf/deadline';
import { wordsOf } from '../../../ocf/parameters';
import { savedStateIn } from '../../saved-state/saved-state';
import { type ServiceName, serviceNames } from '../catalogue';
import { exceptParameterProblem, type RequiredService, requestedServices, servicesProblem } from '../selection';
import { servicesOn } from './reports';
import { readServiceRecord } from './required-services';

/** The resources of the agent xcat-services. */
export const serviceResources = ['xcat-network', 'xcat-services'] as const;

/** The parameters of the management node's resources, by resource and name. */
type ResourceParameters = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** The services that a node needs for a complete takeover. */
export interface ManagedServices {
  /** The services that the parameters request. */
  readonly asked: readonly ServiceName[];
  /** Those of them that the management node runs. */
  readonly running: readonly RequiredService[];
}

/**
 * Returns the management node's services as `activeNode` reports them. If no node is active, or it has not reported them, reads the
 * record in the shared `directory` if possible. Returns undefined if neither source is available. Never throws.
 */
export async function managedServices(
  parameters: ResourceParameters,
  activeNode: string | undefined,
  directory: string | undefined,
  deadline: Deadline,
): Promise<ManagedServices | undefined> {
  const asked: ServiceName[] = [];
  const running: RequiredService[] = [];
  for (const resource of serviceResources.filter((id) => id in parameters)) {
    const names = servicesInParameters(parameters[resource]);
    const reported = activeNode === undefined ? undefined : await servicesOn(activeNode, resource, deadline);
    const own = reported ?? (await recorded(resource, directory, deadline)) ?? [];
    asked.push(...names);
    running.push(...own.filter(({ name }) => names.includes(name)));
  }
  return running.length > 0 ? { asked, running } : undefined;
}

/** The services that the registered parameters of a resource ask for. */
export function servicesInParameters({
  services = '',
  except,
}: ResourceParameters[string] = {}): readonly ServiceName[] {
  return requestedServices({ services: servicesProblem(services) ? [] : wordsOf(services), except: wordsOf(except) })
    .names;
}

/** Those of them that the site cannot have meant to exclude with a mistyped parameter. */
export function surelyRequested({ services, except = '' }: ResourceParameters[string] = {}): readonly ServiceName[] {
  const named = exceptParameterProblem(except) ? ['xcatd'] : wordsOf(services);
  return requestedServices({ services: named, except: wordsOf(except) }).names;
}

/** The services that the two resources are configured to run, those of xcat-services first; all if the group is not registered. */
export function configuredServices(parameters: ResourceParameters | undefined): readonly ServiceName[] {
  if (parameters === undefined) return serviceNames;
  const told = serviceResources.toReversed().flatMap((id) => {
    const own = parameters[id];
    return own ? requestedServices({ services: wordsOf(own.services), except: wordsOf(own.except) }).names : [];
  });
  return [...new Set(told)];
}

/** Whether neither resource is to run a service. A mistyped parameter excludes nothing, because the agent ignores it. */
export function isExcluded(name: ServiceName, parameters: ResourceParameters | undefined): boolean {
  const isMistyped = serviceResources.some((id) => {
    const { services = '', except = '' } = parameters?.[id] ?? {};
    return servicesProblem(services) !== undefined || exceptParameterProblem(except) !== undefined;
  });
  return !isMistyped && !configuredServices(parameters).includes(name);
}

async function recorded(resource: string, directory: string | undefined, deadline: Deadline) {
  if (directory === undefined) return undefined;
  return (await readServiceRecord(resource, savedStateIn(directory, deadline)).catch(() => undefined))?.expected;
}
