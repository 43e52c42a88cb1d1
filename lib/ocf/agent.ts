import type { Deadline } from './deadline';
import type { ReasonId } from './exit-reasons';
import type { Problem } from './failure';
import type { Log } from './log';
import type { ParameterTable, ParameterValues, StopParameters } from './parameters';
import type { ReturnCode } from './return-codes';

/** An action advertised in the meta-data. Times are in whole seconds, as in the meta-data and the cluster configuration. */
export interface AdvertisedAction {
  readonly name: 'start' | 'stop' | 'monitor' | 'meta-data' | 'validate-all' | 'reload-agent';
  readonly timeout: number;
  /** monitor only. Monitors of one resource need different intervals: Pacemaker tells operations apart by name and interval. */
  readonly interval?: number;
  /** monitor only: the OCF_CHECK_LEVEL, 0 (cheap) or 10 (sends a request to the service). */
  readonly depth?: number;
}

/** The description of an agent, from which its meta-data, validation, cluster configuration and manual page are generated. */
export interface AgentDefinition<T extends ParameterTable = ParameterTable> {
  /** The resource type, which is the file name in resource.d/xcat. */
  readonly name: string;
  readonly shortdesc: string;
  readonly longdesc: string;
  readonly parameters: T;
  readonly actions: readonly AdvertisedAction[];
}

/** The result of an action. `id` and `reason` are set if there is a problem to report. */
export interface Outcome {
  readonly code: ReturnCode;
  readonly id?: ReasonId;
  readonly reason?: string;
  /** The problems whose messages make up `reason`, if there may be several. */
  readonly problems?: readonly Problem[];
  /** An earlier run of this monitor has logged the same reason. */
  readonly isLogged?: boolean;
}

/** The context in which an action runs: its resource, node, deadline and log. */
export interface ActionContext {
  /** The resource's id in the cluster; the agent's name when the action is run by hand. */
  readonly instance: string;
  /** This node's name in the cluster; undefined if Pacemaker did not pass it. */
  readonly node: string | undefined;
  /** True if the set-up runs the action as a test, rather than the cluster or an administrator. */
  readonly isTrial?: boolean;
  /** True for a monitor with interval 0, which Pacemaker runs before the first start, after a node joins and after a cleanup. */
  readonly isProbe: boolean;
  /** True for a probe of a resource that this node has not started. Any other probe judges as a recurring monitor does. */
  readonly isInitialProbe: boolean;
  /** The interval of a recurring monitor, in ms. Otherwise 0 or undefined. */
  readonly interval?: number;
  /** The check level: 0 or 10. */
  readonly depth: number;
  /** The reloadable parameters whose values are invalid. The action gets their defaults. */
  readonly ignoredParameters: readonly string[];
  /** When the action must return. This is earlier than Pacemaker's timeout. */
  readonly deadline: Deadline;
  readonly log: Log;
}

/** The actions of an agent. They return normally on success and throw a Failure otherwise. */
export interface AgentActions<T extends ParameterTable> {
  start(values: ParameterValues<T>, context: ActionContext): Promise<void>;
  /** Receives only the valid parameters, because an invalid one must never make a stop fail. */
  stop(values: StopParameters<T>, context: ActionContext): Promise<void>;
  monitor(values: ParameterValues<T>, context: ActionContext): Promise<Outcome>;
  /** Whether a start on this node is on record. */
  isStarted?(instance: string): boolean;
  /** Checks combinations of parameters without examining the system. Returns the problem, if any. */
  validate?(values: ParameterValues<T>): string | undefined;
}

/** A resource agent: its definition and the code behind it. */
export interface Agent<T extends ParameterTable = ParameterTable> {
  readonly definition: AgentDefinition<T>;
  readonly actions: AgentActions<T>;
}
