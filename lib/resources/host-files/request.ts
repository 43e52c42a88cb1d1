import type { Deadline } from '../../ocf/deadline';
import type { Log } from '../../ocf/log';
import type { Exclusions, UsedPath } from './scan';

/**
 * `start`: installs the management node's files. `save`: also saves this host's edits. `put-back`: xcatd does not start with what has
 * arrived in /opt/xcat. `accept`: it does.
 */
export const occasions = ['start', 'save', 'put-back', 'accept'] as const;
export type Occasion = (typeof occasions)[number];

/** What xCAT reads outside the shared paths. */
export interface UsedPaths {
  /** Small places first. */
  readonly paths: readonly UsedPath[];
  /** The names with wildcards whose matches are among them. */
  readonly patterns: readonly string[];
  /** False until all tables have been read. */
  readonly isComplete: boolean;
  /** The local lists and directories whose change may add further paths. */
  readonly localLists: readonly string[];
  /** The same on the shared directory. */
  readonly sharedLists: readonly string[];
}

export interface SettleRequest {
  readonly occasion: Occasion;
  /** The shared directory. */
  readonly directory: string;
  readonly exclusions: Exclusions;
  /** Only for `save`. */
  readonly used?: UsedPaths | undefined;
  readonly log: Log;
  readonly deadline: Deadline;
}
