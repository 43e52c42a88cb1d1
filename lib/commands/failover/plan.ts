import type { Reporter } from '../../changes/runner/reporter';
import type { Message } from '../../findings/finding';
import type { Options } from '../../options';

/** Whether this node is to become the management node, or to give that up. */
export type FailoverAction = 'activate' | 'deactivate';

/** The command line options other than the direction. */
export type FailoverOptions = Pick<Options, 'ownerIsOff' | 'force' | 'dryRun'>;

/** The progress output and abort signal of a running failover. */
export interface FailoverIo {
  readonly show: Reporter;
  /** Aborted when the administrator interrupts the command. */
  readonly stop: AbortSignal;
}

/** A failover that has passed its preconditions. Nothing has been changed yet. */
export interface FailoverPlan {
  /** The parameters of the group's resources, by resource and name. */
  readonly parameters: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** The planned actions, one for each line. Empty if there is nothing to do. */
  readonly plan: readonly string[];
  /** Describes the current state; shown when there is nothing to do. */
  readonly currentState: string;
  /** The node whose xcatd it would stop, if any. */
  readonly stops?: { readonly node: string; readonly isHere: boolean } | undefined;
  /** Known problems that may make the failover fail. */
  readonly warnings?: readonly Message[];
  /** Performs the failover and describes the resulting state. @throws Failure. */
  execute(work: FailoverIo): Promise<string>;
}
