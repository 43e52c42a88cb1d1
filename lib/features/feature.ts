import type { ClusterOptions, UngroupedResource } from '../cluster/configuration/model';
import type { RetiredItems, retiredButRegistered } from '../cluster/state/retired';
import type { Message } from '../findings/finding';
import type { VirtualAddress } from '../host/network/virtual-address';
import type { Cluster } from '../inspection/facts/cluster';
import type { Settings } from '../inspection/facts/settings';
import type { StorageFacts } from '../inspection/facts/shared-directory';
import type { Deadline } from '../ocf/deadline';
import { printable } from '../ocf/parameters';
import type { Options, OptionTexts } from '../options';
import type { Cib } from '../pacemaker/cib';
import type { SetupContext } from '../runner/step';
import type { NodeRecord } from '../xcat/records/node-record';

/**
 * What the commands do alike for every feature. A feature's options.ts exports it. Checks and steps have a fixed place in their order, so
 * lib/check/inspect.ts lists those of checks.ts, and lib/setup/plan.ts those of steps.ts.
 */
export interface Feature {
  /** Validates its options without examining the system. Returns one message for each problem, naming the option. */
  optionProblems(options: Options): string[];
  /** What `generate` adds to the configuration for valid options. */
  generated?(options: Options): Promise<Pick<ClusterOptions, 'further' | 'filesystem'>>;
  /** The resources that the set-up registers. */
  resources?(context: SetupContext, cib: Cib): UngroupedResource[];
  /** The options that would set up this pair again, for a backup. `record` is this node's. */
  optionsOfPair?(settings: Settings, record: NodeRecord, cib: Cib | undefined): OptionTexts;
  /** Warnings about what the pair had at the time of a backup, and will not have after the restore. */
  notRestored?(
    backup: { readonly options: OptionTexts; readonly shares: readonly string[] },
    context: SetupContext,
  ): Message[];
}

/** The message for the value `text` of an option, if there is a `problem` with it. */
export function valueProblems(option: string, text: string, problem: string | undefined): string[] {
  return problem === undefined ? [] : [`--${option} "${printable(text)}" ${problem}`];
}

/**
 * An option whose values `xcatha-setup retire` can take out of the pair. A feature's retire.ts exports it, and the steps that
 * lib/setup/retire/plan.ts lists.
 */
export interface RetirableOption {
  readonly option: keyof RetiredItems;
  /** The path, name or address in a value of the option, as `RetiredItems` has it. */
  nameOf(text: string): string;
  /** Replaces aliases among the names that the administrator has given. */
  resolve?(names: readonly string[], deadline: Deadline): Promise<string[]>;
  /** The names that the cluster has. */
  registered(cib: Cib): string[];
  /** Names that can be retired even if the cluster no longer has them. */
  leftOver?(context: RetireFacts): string[];
}

/** The context of the steps of `xcatha-setup retire`: the facts gathered before this attempt has changed anything. */
export interface RetireFacts extends Pick<SetupContext, 'options' | 'node' | 'directory' | 'journal' | 'hold'> {
  readonly request: RetiredItems;
  readonly cluster: Cluster;
  readonly settings: Settings;
  /** What the cluster still has of the request. Unless that is nothing, this node is active. */
  readonly registered: ReturnType<typeof retiredButRegistered>;
  /** The addresses to replace: the registered ones, and those whose resource was deleted by hand. None on a passive node. */
  readonly addresses: readonly VirtualAddress[];
  /** The paths whose current data this host has yet to get. */
  readonly paths: readonly string[];
  /** Undefined if the data set is not mounted here. */
  readonly storage: StorageFacts | undefined;
  /** The other nodes that are set up, as far as `storage` shows them. */
  readonly others: readonly string[];
  /** The management node runs here. */
  readonly isActive: boolean;
}
