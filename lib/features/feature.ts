import type { SharedDirectoryInfo } from '../changes/runner/relay/protocol';
import type { PreparationStep, SetupContext } from '../changes/runner/step';
import type { ClusterOptions, UngroupedResource } from '../cluster/configuration/model';
import type { RegisteredItems, RetiredItems } from '../cluster/state/retired';
import type { Finding, Message } from '../findings/finding';
import type { VirtualAddress } from '../host/network/virtual-address';
import type { CrmHandler } from '../host/storage/drbd-configuration';
import type { Cluster } from '../inspection/facts/cluster';
import type { Settings } from '../inspection/facts/settings';
import type { StorageFacts } from '../inspection/facts/shared-directory';
import type { Journal, StepId } from '../journal/journal';
import type { Deadline } from '../ocf/deadline';
import type { Log } from '../ocf/log';
import { printable } from '../ocf/parameters';
import type { Options, OptionTexts, SetupOptions } from '../options';
import type { Cib } from '../pacemaker/cib';
import type { NodeRecord } from '../xcat/records/node-record';

/**
 * What the commands do alike for every feature. A feature's options.ts exports it. Checks and steps have a fixed place in their order, so
 * lib/commands/check/inspect.ts lists those of checks.ts, and lib/commands/setup/plan.ts those of steps.ts.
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

/** The preflight of a feature that provides the shared directory itself. Its storage.ts exports it. */
export interface StorageFeature {
  /** The step that mounts the directory. */
  readonly stepId: StepId;
  isRequested(options: Options): boolean;
  /** A resource like the one that it registers, for checking the templates. */
  sampleResource(): UngroupedResource;
  /** Examines the fence-peer handlers that a takeover would call, also those of the site's own storage. */
  examineHandlers(options: SetupOptions, cluster: Cluster, deadline: Deadline): Promise<FenceHandlerReview>;
  /** Returns undefined unless the feature is requested. @throws Refusal, also if it is not requested but must be. */
  examine(survey: StorageInputs): Promise<ProvidedStorage | undefined>;
}

export interface StorageInputs {
  readonly options: SetupOptions;
  readonly cluster: Cluster;
  /** This node's journal, if it has one. */
  readonly earlier: Journal | undefined;
  /** The answer of the active node, if it has given one. */
  readonly relayed: SharedDirectoryInfo | undefined;
  readonly deadline: Deadline;
}

export interface FenceHandlerReview {
  readonly handlers: readonly CrmHandler[];
  readonly findings: readonly (Finding | undefined)[];
}

/** The shared directory as a feature will provide it on this node. */
export interface ProvidedStorage {
  /** The id of the data set that it is for. */
  readonly set: string;
  /** The given options, with those that the feature implies. */
  readonly options: SetupOptions;
  /** Goes into the context of the set-up, together with what only the feature's own steps read. */
  readonly context: Pick<SetupContext, 'expectedSpace'>;
  /** False if the preliminary step must run first. */
  readonly canBeExamined: boolean;
  /** How the directory will differ from its present state once a new file system is mounted there. */
  readonly expected: Partial<StorageFacts>;
  /** The problem to report if the directory holds no data set. */
  readonly emptyProblem: Message | undefined;
  /** @throws Refusal. */
  preliminaryStep(log: Log): Promise<PreparationStep>;
}

/** The message for the value `text` of an option, if there is a `problem` with it. */
export function valueProblems(option: string, text: string, problem: string | undefined): string[] {
  return problem === undefined ? [] : [`--${option} "${printable(text)}" ${problem}`];
}

/**
 * An option whose values `xcatha-setup retire` can take out of the pair. A feature's retire.ts exports it, and the steps that
 * lib/commands/setup/retire/plan.ts lists.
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
  /** The requested items that are still registered. If there are any, this node is the active one. */
  readonly registered: RegisteredItems;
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
