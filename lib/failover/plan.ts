import type { Reporter } from '../site/reporter';

/** Whether this node is to become the management node, or to give that up. */
export type Direction = 'activate' | 'deactivate';

/** What the administrator has said besides the direction. */
export interface FailoverOptions {
  /** Without Pacemaker: the node that is switched off for certain. */
  readonly ownerIsOff?: string | undefined;
  /** Move also to a node that lacks the package of a service, or when the shared disk is full. */
  readonly force?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
}

/** What a failover works with. */
export interface FailoverIo {
  readonly show: Reporter;
  /** The administrator wants to stop. */
  readonly stop: AbortSignal;
}

/** A failover that can be done: nothing has been changed yet. */
export interface FailoverPlan {
  /** The parameters of the group's resources, by resource and name. */
  readonly parameters: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** What would be done, one line each; none: everything is as it was asked for. */
  readonly plan: readonly string[];
  /** How things stand, when there is nothing to do. */
  readonly currentState: string;
  /** The node whose xcatd it would stop, if any. */
  readonly stops?: { readonly node: string; readonly isHere: boolean } | undefined;
  /** What may make it fail. */
  readonly warnings?: readonly string[];
  /** Does it, and returns how things stand then. @throws Failure. */
  execute(work: FailoverIo): Promise<string>;
}
