import { clearStall } from '../../../host/stall';
import { sharedStorage } from '../../../host/storage/storage';
import type { ActionContext } from '../../../ocf/agent';
import { type Deadline, raceTimeout } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import type { SiteTable } from '../../../xcat/client';
import { configurationDirectory } from '../../../xcat/layout';
import { reviewConfiguration } from '../actions/review-config';
import { catalogue, type ServiceName, sendHealthRequest } from '../catalogue';
import { type ServiceInstance, toServiceNames } from '../selection';
import { uncheckedService } from '../service';
import { queryXcatdHealth } from '../xcatd/health-check';
import { problemOf } from './diagnosis';
import { evaluationMs, type MonitoredState, type MonitorTarget, type Observation } from './processes';

// What only the deep monitor observes: the answers of the services, and what their checkers say.

/** What a request adds to the observation of a service. */
export type Answer = Pick<Observation, 'request' | 'site' | 'databaseWait'>;

export type RequestSender = (service: ServiceInstance, expectedState: MonitoredState) => Promise<Answer>;

/** With less time than this, a child that is merely out of time would look like hung storage, ms. */
const reviewMs = 10_000;

/** The most time that is kept for finding out why a request got no answer, and the longest wait for a service that cannot fail, ms. */
const briefMs = 10_000;

/**
 * Returns a function that sends a service its request. Critical services are waited for as long as possible: a slow one may still answer,
 * and two monitors then span the default `stall_timeout`.
 */
export function healthRequestSender(
  { expected, critical, database }: MonitorTarget,
  deadline: Deadline,
): RequestSender {
  const names = toServiceNames(expected().services);
  const patience = deadline.reserving(Math.min(briefMs, deadline.remaining() / 4));
  const vulnerable = names.find((name) => catalogue[name].hangsWithStorage);
  const storage = vulnerable && storageProblem(deadline);
  // Only one service reports a problem of the storage, so that the exit reason names it once.
  const storageReporter = names.includes('xcatd') ? 'xcatd' : vulnerable;
  const send = async (name: ServiceName, expectedState: MonitoredState): Promise<Answer> => {
    const stalled = await storage;
    if (stalled) return { request: name === storageReporter ? stalled : 'skipped' };
    const limit = critical.includes(name) ? patience : patience.within(briefMs);
    if (name !== 'xcatd') return { request: (await sendHealthRequest(name, expectedState.site, limit)) ?? 'answered' };
    const { problem, site } = await queryXcatdHealth(expectedState, limit);
    return { request: problem ?? 'answered', site };
  };
  return async ({ name }: ServiceInstance, expectedState: MonitoredState): Promise<Answer> => {
    const answer = await send(name, expectedState).catch(
      (error: unknown): Answer => ({ request: asFailure(name, error) }),
    );
    const { request } = answer;
    const isStorage = request === 'skipped' || (typeof request === 'object' && request.id.startsWith('storage-'));
    const mayBeDatabase = name === 'xcatd' && request !== 'answered' && !isStorage;
    const databaseWait = mayBeDatabase
      ? await raceTimeout(database.whyWaiting(), deadline.remaining(), undefined)
      : undefined;
    // A restart cannot end these waits, so they are no standstill of the service.
    if (isStorage || databaseWait) clearStall(name);
    return { ...answer, databaseWait };
  };
}

function asFailure(name: ServiceName, error: unknown): Failure {
  return error instanceof Failure ? error : uncheckedService(name, error);
}

async function storageProblem(deadline: Deadline): Promise<Failure | undefined> {
  const words = ['/usr/bin/stat', '-L', '--format=%i', '--', `${configurationDirectory}/.`];
  try {
    await sharedStorage(configurationDirectory, deadline).run(words);
    return undefined;
  } catch (error) {
    return error instanceof Failure ? error : undefined;
  }
}

/** Adds a review of the configuration of each service that has answered, if time and the storage allow. */
export async function addConfigReviews(
  observations: Observation[],
  site: SiteTable,
  context: ActionContext,
): Promise<Observation[]> {
  const deadline = context.deadline.reserving(evaluationMs);
  if (deadline.remaining() < reviewMs) return observations;
  if (observations.some((observation) => problemOf(observation)?.id.startsWith('storage-'))) return observations;
  const reviewed: Observation[] = [];
  for (const observation of observations) {
    const { request, service } = observation;
    const review =
      request === 'answered' ? await reviewConfiguration(service, site, { ...context, deadline }) : undefined;
    reviewed.push({ ...observation, review, objection: review?.objection });
  }
  return reviewed;
}
