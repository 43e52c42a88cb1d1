import { registeredParameters } from '../../cluster/state/group';
import { areMonitorsPaused } from '../../cluster/state/maintenance';
import { problemWhileUnmanaged } from '../../cluster/state/unmanaged-reason';
import { type ListeningPorts, listeningPorts } from '../../host/network/ports';
import { Deadline } from '../../ocf/deadline';
import { messagesOf, type Problem, toProblem } from '../../ocf/failure';
import { nextStartProblem } from '../../resources/services/actions/review-config';
import { unfinishedStartProblem } from '../../resources/services/actions/unfinished-start';
import { unreadableFiles } from '../../resources/services/boot-access';
import { hostDataProblem } from '../../resources/services/data/host-data';
import { type CachedDiagnosis, diagnosesOf } from '../../resources/services/faults/diagnosis-cache';
import { serviceProblem, type WatchedService, watchedServices } from '../../resources/services/monitor/processes';
import { isExcluded } from '../../resources/services/required/managed-services';
import {
  isAnyStartRunning,
  latestSite,
  type StartedState,
  startedState,
} from '../../resources/services/started-services';
import type { Cluster } from './cluster';

const checkersMs = 20_000;

/** A service that the cluster has started on this node. */
export interface ServiceState {
  readonly name: WatchedService['name'];
  /** Its systemd units. */
  readonly units: readonly string[];
  /** What is wrong with it. Undefined if it works. */
  readonly problem: string | undefined;
  /** The parts of `problem`, and whether its resource is unmanaged. They decide the advice. */
  readonly reasonFacts?: { readonly problems: readonly Problem[]; readonly isUnmanaged?: boolean | undefined };
  /** Says that it runs on its last accepted configuration, because it has rejected an edit. */
  readonly notice?: string;
}

/**
 * The services that xcat-services has started on this node and still manages, each with any problem that /proc, its checker or the last
 * request shows.
 */
export async function serviceFacts(cluster?: Cluster): Promise<ServiceState[]> {
  const parameters = cluster && registeredParameters(cluster.cib);
  const listening = listeningPorts();
  const deadline = Deadline.in(checkersMs);
  const factsOf = (resource: string, known: StartedState) => {
    const started = { ...known, site: latestSite(known) };
    const isUnmanaged = cluster?.situation.resources.some(({ id, managed }) => id === resource && !managed);
    const isMonitored = cluster === undefined || !areMonitorsPaused(cluster, resource);
    const services = watchedServices(known).filter(({ name }) => !isExcluded(name, parameters));
    return services.map(async (service) => {
      const diagnosis = diagnosesOf(resource)[service.name] ?? {};
      // Only a monitor repeats the request that has failed, so nothing would withdraw that result after a repair.
      const current = isMonitored ? diagnosis : { ...diagnosis, unanswered: undefined };
      const { name, units } = service;
      const problems = (await serviceProblems(service, resource, current, started, listening, deadline))
        .filter((one) => one !== undefined)
        .map((one) => ({ ...toProblem(one), details: { ...one.details, subject: name } }))
        .map((one) => (isUnmanaged ? problemWhileUnmanaged(one, resource) : one));
      const notice = diagnosis.replaced && { notice: diagnosis.replaced.message };
      const problem = messagesOf(problems) || undefined;
      return { name, units, problem, reasonFacts: { problems, isUnmanaged }, ...notice };
    });
  };
  const facts = await Promise.all(
    startedState.resources().flatMap((resource) => {
      const known = startedState.recall(resource);
      return known ? factsOf(resource, known) : [];
    }),
  );
  // Until its next start, a resource still lists a service that another resource has taken over.
  return facts.filter(({ name }, at) => facts.findIndex((other) => other.name === name) === at);
}

/** Combines what /proc and the service's checker show now with what the monitors have found. */
async function serviceProblems(
  service: WatchedService,
  resource: string,
  { down, unanswered, refusal }: CachedDiagnosis,
  started: StartedState,
  listening: ListeningPorts,
  deadline: Deadline,
): Promise<(Problem | undefined)[]> {
  const { name } = service;
  // xcatd may also run outside its unit.
  const stillStarting = name === 'xcatd' ? undefined : await unfinishedStartProblem(service, deadline);
  const loss = serviceProblem(service, started, listening) ?? stillStarting;
  if (loss && down) return [stillStarting ?? down];

  // A start that is under way has yet to attach the directories.
  const hostData = isAnyStartRunning() ? undefined : await hostDataProblem(name, resource, deadline);
  if (hostData) return [hostData, loss];

  const rejection = await nextStartProblem(service, started.site, deadline, refusal);
  // Until a monitor has found the cause of a loss, both are shown.
  if (loss) return [loss, rejection];

  const unserved = unanswered ?? (await unreadableFiles(service, started.site, deadline));
  // A test that could not run is no problem of the service. The monitor reports it for the resource.
  if (unserved?.id === 'service-unchecked') return [rejection];
  return [rejection ?? unserved];
}
