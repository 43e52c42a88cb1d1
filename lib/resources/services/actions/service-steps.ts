import type { ActionContext } from '../../../ocf/agent';
import type { Deadline } from '../../../ocf/deadline';
import type { SiteTable } from '../../../xcat/client';
import type { SavedState } from '../../saved-state/saved-state';
import type { RequestedServices, ServiceInstance } from '../selection';
import type { StartedState } from '../started-services';

/**
 * The part of a service's description that only a start or a stop needs, and that no monitor loads. own-steps.ts lists them. A step without
 * a `service` runs for every resource, whether that has the service or not.
 */
export interface ServiceSteps {
  /** Runs before the resource's services are chosen. Returns fields for its state. */
  readonly beforeChoice?: (
    asked: RequestedServices,
    except: readonly string[],
    earlierState: StartedState | undefined,
    savedState: SavedState | undefined,
    context: ActionContext,
  ) => Promise<Partial<StartedState>>;
  /** Runs once they are chosen, and before any is touched. Returns fields for the state. */
  readonly afterChoice?: (
    services: readonly ServiceInstance[],
    earlierState: StartedState | undefined,
    deadline: Deadline,
  ) => Promise<Partial<StartedState>>;
  /** Runs while the services start. */
  readonly besideStarts?: (state: StartedState, asked: RequestedServices, context: ActionContext) => Promise<void>;
  /** Surrounds the usual start of the service. */
  readonly start?: <T>(
    service: ServiceInstance,
    state: StartedState,
    savedState: SavedState | undefined,
    context: ActionContext,
    usualStart: () => Promise<T>,
  ) => Promise<T>;
  /** Runs when all services of the resource have started, so that none waits for it. */
  readonly afterStarts?: (service: ServiceInstance, savedState: SavedState, context: ActionContext) => Promise<void>;
  /** Runs before xCAT generates the configurations that are missing. */
  readonly beforeGeneration?: (savedState: SavedState, context: ActionContext) => Promise<void>;
  /** Runs at the beginning of a stop, while the resource still counts as started. */
  readonly beforeStop?: (savedState: SavedState | undefined, context: ActionContext) => Promise<void>;
  /** Lets the service finish its transfers before it is stopped. */
  readonly finishTransfers?: (service: ServiceInstance, site: SiteTable, deadline: Deadline) => Promise<void>;
  /** Replaces the usual stop. */
  readonly stop?: (
    service: ServiceInstance,
    state: StartedState | undefined,
    savedState: SavedState | undefined,
    context: ActionContext,
  ) => Promise<void>;
}
