import type { SiteUnit } from '../../cluster/configuration/colocated';
import type { PeerMount } from '../../cluster/state/storage';
import type { Message } from '../../findings/finding';
import type { Accounts } from '../../host/accounts';
import type { NicAddress } from '../../host/network/addresses';
import type { VirtualAddress } from '../../host/network/virtual-address';
import type { FreeSpace } from '../../host/storage/directory';
import type { AttachMode, SharedPath } from '../../host/storage/shared-path';
import type { Inventory } from '../../inspection/facts/local-xcat';
import type { Versions } from '../../inspection/facts/versions';
import type { Journal, SetupMode, StepId } from '../../journal/journal';
import type { KeptAddress } from '../../journal/removal-progress';
import type { ResolvedOptions, SetupOptions } from '../../options';
import type { OwnerRecord } from '../../resources/shared-data/owner';
import type { DatabaseEngine } from '../../xcat/layout';
import type { DataSetOrigin } from '../../xcat/records/data-set-origin';
import type { Manifest } from '../../xcat/records/manifest';
import type { NodeAddress, NodeRecord } from '../../xcat/records/node-record';
import type { OwnerLease } from './owner-lease';
import type { Refusal } from './refusal';
import type { SharedDirectoryInfo } from './relay/protocol';
import type { Reporter } from './reporter';

/** The result of a step's check. */
export type StepPlan = StepState & {
  /** What the administrator should know beforehand. A run that can foresee a warning must have it here. */
  readonly warnings?: readonly Message[];
  /** The administrator's settings that the step keeps. The plan shows them, but they are no changes. */
  readonly kept?: readonly string[];
  /** The step stops or restarts resources of a running pair, so it never runs unconfirmed. */
  readonly stopsServices?: boolean;
  /** The step would cut off xCAT's requests, so they are waited for. The default is `stopsServices`. */
  readonly stopsXcatd?: boolean;
};

type StepState =
  /** The step's goal is already met. */
  | { readonly state: 'done'; readonly found: string }
  /** There is something to do: descriptions or commands. */
  | { readonly state: 'todo'; readonly plan: readonly string[] }
  /** This node, or this stage, does not need the step. Only the JSON output shows it. */
  | { readonly state: 'unneeded'; readonly why: string }
  /** It cannot be done: what is wrong, and what to do about it. */
  | { readonly state: 'impossible'; readonly problems: readonly Message[] };

/** Constructors for each state. */
export const StepPlan = {
  done: (found: string): StepPlan => ({ state: 'done', found }),
  todo: (...plan: string[]): StepPlan => ({ state: 'todo', plan }),
  /** `todo`, unless the plan is empty. */
  todoOr: (plan: string[], otherwise: StepPlan): StepPlan => (plan.length > 0 ? { state: 'todo', plan } : otherwise),
  unneeded: (why: string): StepPlan => ({ state: 'unneeded', why }),
  impossible: (...problems: Message[]): StepPlan => ({ state: 'impossible', problems }),
};

/** The lines of a step's plan, as they are shown. */
export function shownPlan(finding: StepPlan): string[] {
  if (finding.state !== 'todo') return [];
  return [...finding.plan, ...(finding.kept ?? []).map((setting) => `left unchanged: ${setting}`)];
}

/** Returns the explanation of a step that is done or unneeded, and otherwise an empty string. */
export function skipReason(finding: StepPlan): string {
  if (finding.state === 'done') return finding.found;
  return finding.state === 'unneeded' ? finding.why : '';
}

/** An extra virtual address, with its interface and prefix on this node. */
export interface ExtraVip extends NicAddress {
  readonly hostname?: string | undefined;
  /** The id of its resource, if the cluster has one. */
  readonly registeredAs?: string | undefined;
}

/** This node and its data set. */
interface NodeContext {
  /** This node, by its name in the cluster. */
  readonly node: string;
  readonly directory: string;
  /** The id of the data set: the manifest's, or the one that this run makes. */
  readonly set: string;
  readonly database: DatabaseEngine;
  /** xCAT's paths, and where the data of each is on the shared directory. */
  readonly attachments: readonly SharedPath[];
  /** The record of what this run and earlier ones have done on this node. */
  readonly journal: Journal;
  /** This node's lease on the shared directory. It must be taken before anything is written there. */
  readonly hold: OwnerLease;
}

/** The site's own paths and units (--share, --unit). */
export interface SharesAndUnits {
  /** The paths other than xCAT's standard ones that are shared when this run ends. */
  readonly shares: readonly string[];
  /** The shares that this run copies from this node. */
  readonly newShares: readonly string[];
  /** The units that run with the management node when this run ends, in start order. */
  readonly units: readonly SiteUnit[];
}

/** The context of the set-up's steps: the completed options, and the facts gathered before anything was changed. */
export interface SetupContext extends NodeContext, ResolvedOptions, SharesAndUnits {
  readonly options: SetupOptions;
  /** Signalled when the command is interrupted, for a check that takes long. */
  readonly stop?: AbortSignal | undefined;
  /** The free space of the shared directory, if a step has yet to make its file system. */
  readonly expectedSpace?: FreeSpace | undefined;
  /** The nodes of the cluster, without remote ones. */
  readonly clusterNodes: readonly string[];
  /** The addresses of the cluster's address resources. */
  readonly clusterAddresses: readonly string[];
  /** The group is registered. */
  readonly registered: boolean;
  /** The cluster nodes that the registered group is banned from, by an earlier set-up. */
  readonly banned: readonly string[];
  /** How the registered group attaches the data, if it specifies that. It may have been changed since the nodes were set up. */
  readonly registeredAttach?: AttachMode | undefined;
  /** The registered group names no interface, so each node's agent finds its own. */
  readonly findsOwnNic?: boolean;
  /** The node on which the group's virtual address is active. */
  readonly activeOn: string | undefined;
  /** The cluster has diskless SBD turned on. */
  readonly hasWatchdog?: boolean;
  /** The fencing devices that do not get the values of --fence. */
  readonly keptDevices?: readonly string[];
  /** Warnings from the preflight checks. */
  readonly warnings: readonly Message[];
  /** The virtual address, with its interface and prefix on this node. */
  readonly address: NicAddress;
  /** The address and name before a change that this run makes, or that another node has made since this node's last set-up. */
  readonly former?: NodeRecord['former'];
  /** The extra virtual addresses: those that were given, and those that the pair already has. */
  readonly extraVips: readonly ExtraVip[];
  /** The ids of the registered addresses to which this run gives another prefix length. */
  readonly newNetmasks: readonly string[];
  /** The manifest of the data set in the shared directory, if there is one. */
  readonly manifest: Manifest | undefined;
  /** Where the data set came from; undefined if an older release created it. */
  readonly origin: DataSetOrigin | undefined;
  readonly owner: OwnerRecord | undefined;
  readonly records: readonly NodeRecord[];
  /** This host is new to the data set. A record with its name may belong to replaced hardware. */
  readonly isNew: boolean;
  /** Nodes with a record that have left the cluster, and whose place this new host takes. */
  readonly departed: readonly string[];
  /** Nodes that Pacemaker still knows but corosync does not. They are not in `clusterNodes`. */
  readonly unlisted: readonly string[];
  /** Set if only the active node has the shared directory mounted. That node then reads and writes there for this one. */
  readonly relayed?: SharedDirectoryInfo | undefined;
  /** The type of the shared directory's file system, as mountinfo names it. */
  readonly fileSystem: string;
  /** A description of that file system if it is local to this node, which suggests that the shared storage is not mounted. */
  readonly ownFileSystem: string | undefined;
  readonly mode: SetupMode;
  /** The database engine that this node's xCAT uses before the set-up. */
  readonly engine: DatabaseEngine;
  /** The password for xCAT's database account; set only if the tables are migrated to a server. */
  readonly databasePassword: string | undefined;
  /** What this node's xCAT contains; set only if its data will become the shared data. */
  readonly inventory: Inventory | undefined;
  /** site.externaldns is set in the data that the pair will use, so no name server runs at the virtual address. */
  readonly hasExternalDns: boolean;
  readonly versions: Versions;
  /** This node's local accounts and its non-virtual addresses. */
  readonly accounts: Accounts;
  readonly ownAddresses: readonly NodeAddress[];
}

/** The context of the removal's steps. */
export interface RemovalContext extends NodeContext {
  /** The other nodes of the cluster. */
  readonly others: readonly string[];
  /** The virtual address. */
  readonly ip: string;
  /** All virtual addresses, beginning with the main one. */
  readonly virtual: readonly [VirtualAddress, ...VirtualAddress[]];
  /** The manifest of this node's data set; undefined if the set was copied back to another node. */
  readonly manifest: Manifest | undefined;
  /** Paths that an administrator has added to the parameter `links`, and that the manifest does not list yet. */
  readonly linked: readonly string[];
  /** This node's set was copied back to another node. */
  readonly isElsewhere: boolean;
  /** The id of the data set that has replaced this node's in the shared directory. */
  readonly replacedBy: string | undefined;
  /** The last claim on the shared directory; see OwnerRecord. */
  readonly claim: string | undefined;
  /** Only a set-up has claimed the data: no management node has run on it. */
  readonly isUnused?: boolean | undefined;
  /** Whether the data is copied back to this node: it was the last management node. */
  readonly takesData: boolean;
  /** Set if the cluster has mounted the storage on another node. */
  readonly peerMount?: PeerMount | undefined;
  /** The storage is lost: nothing is read from the shared directory, or written there. */
  readonly withoutStorage?: boolean;
  /** Set if this node keeps the virtual addresses (--keep-address), so that nothing has to name its own. */
  readonly kept?: readonly KeptAddress[] | undefined;
}

/** What a running step uses to report progress and to notice an interruption. */
export interface StepIo extends Pick<Reporter, 'progress' | 'say' | 'warn'> {
  /** Aborted when the administrator interrupts the run. A long step should then throw. */
  readonly stop: AbortSignal;
}

export interface StepRun<Memo = unknown, Context = SetupContext> extends StepIo {
  readonly context: Context;
  /** What an earlier attempt of this step noted before it was killed; undefined at the first attempt. */
  readonly memo: Memo | undefined;
  /** Writes to the journal what `undo` will need. Must be called before the change that it describes. */
  note(memo: Memo): Promise<void>;
}

export type StepUndo<Memo> = Pick<StepIo, 'progress' | 'warn'> & { readonly memo: Memo };

/**
 * One step of the set-up. `check` changes nothing, and returns the problems that it finds rather than throwing. `run` can be killed at any
 * moment and run again. `undo` rolls back a complete or partial `run`, and can also be repeated. `run` and `undo` throw on failure.
 */
export interface Step<Memo = unknown, Context = SetupContext> {
  readonly id: StepId;
  /** A short name, used where there is no context for a title. */
  readonly name: string;
  /** Describes the state after the step. */
  title(context: Context): string;
  /** False leaves the step out of the plan: it belongs to an option that the site does not use. */
  applies?(context: Context): boolean;
  check(context: Context): Promise<StepPlan>;
  run?(work: StepRun<Memo, Context>): Promise<void>;
  /**
   * Rolls the step back using only the memo, since the cluster or the storage may be unavailable by then. It is called only if `run` has
   * written a memo, before which it changes nothing. Omitted if the undo of an earlier step covers this one.
   */
  undo?(work: StepUndo<Memo>): Promise<void>;
}

/** A step that is not in the journal, and has no undo. `run` can be killed at any moment and run again. */
export interface PlainStep<Context> extends Pick<Step<never, Context>, 'title' | 'applies' | 'check'> {
  /** The step's id in machine-readable output. */
  readonly id: string;
  run(work: StepIo & { readonly context: Context }): Promise<void>;
}

/** One step of the removal. It never deletes the administrator's data. */
export type RemovalStep = PlainStep<RemovalContext>;

export function attachmentPaths({ attachments }: NodeContext): string[] {
  return attachments.map(({ path }) => path);
}

/** All virtual addresses after this run, the main one first. */
export function plannedAddresses({ address, hostname, extraVips }: SetupContext) {
  return [{ ...address, hostname }, ...extraVips] as const;
}

/** A step on whose result the others depend, such as one that makes the shared directory visible. They are planned afterwards. */
export interface PreparationStep {
  readonly id: string;
  readonly title: string;
  readonly finding: StepPlan;
  readonly node: string;
  /** What the other steps wait for, unless that is the mount of the shared directory. */
  readonly awaits?: string | undefined;
  /** The closing message for the administrator. Set only if no step follows, as when the directory stays on another node. */
  readonly conclusion?: string | undefined;
  /** @throws as performPlan. */
  perform(reporter: Reporter, stop: AbortSignal): Promise<void>;
  /** Called if the other steps were refused. Rolls this one back if possible, and returns the error to report. */
  abandon(refusal: Refusal, reporter: Reporter): Promise<Error>;
}
