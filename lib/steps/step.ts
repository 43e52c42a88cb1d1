import type { SiteUnit } from '../cluster/configuration/site-units';
import type { Accounts } from '../host/accounts';
import type { HeldAddress } from '../host/network/addresses';
import type { VirtualAddress } from '../host/network/virtual-address';
import type { AttachMode, Attachment } from '../host/storage/attachment';
import type { DrbdSetup } from '../setup/drbd';
import type { RelayedView } from '../setup/relay/protocol';
import type { OwnerRecord } from '../shared-data/owner';
import type { Inventory } from '../site/facts/own-xcat';
import type { Versions } from '../site/facts/versions';
import type { Journal, Mode, StepId } from '../site/journal';
import type { SetupOptions } from '../site/options';
import type { Reporter } from '../site/reporter';
import type { InheritedOptions } from '../site/rules/agreement';
import type { DatabaseEngine } from '../xcat/layout';
import type { Manifest, NodeRecord, Origin, OwnAddress } from '../xcat/manifest';
import type { OwnerLease } from './owner-lease';

/** What a step found when it looked. */
export type StepPlan =
  /** All is as it should be. */
  | { readonly state: 'done'; readonly found: string }
  /** There is something to do: descriptions or commands. */
  | { readonly state: 'todo'; readonly plan: readonly string[] }
  /** This node, or this stage, does not need the step. */
  | { readonly state: 'unneeded'; readonly why: string }
  /** It cannot be done: what is wrong, and what to do about it, one sentence each. */
  | { readonly state: 'impossible'; readonly problems: readonly string[] };

/** Makes each of them. */
export const StepPlan = {
  done: (found: string): StepPlan => ({ state: 'done', found }),
  todo: (...plan: string[]): StepPlan => ({ state: 'todo', plan }),
  unneeded: (why: string): StepPlan => ({ state: 'unneeded', why }),
  impossible: (...problems: string[]): StepPlan => ({ state: 'impossible', problems }),
};

/** What was found where there is nothing to do. */
export function detailOf(finding: StepPlan): string {
  if (finding.state === 'done') return finding.found;
  return finding.state === 'unneeded' ? finding.why : '';
}

/** A further virtual address in its place on this node. */
export interface ExtraVip extends HeldAddress {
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
  readonly attachments: readonly Attachment[];
  /** What this run and earlier ones have done here. */
  readonly journal: Journal;
  /** By which this node owns the shared directory: taken before anything is written there. */
  readonly hold: OwnerLease;
}

/** The site's own paths and units (--share, --unit). */
export interface Extras {
  /** The paths beside xCAT's standard ones that are shared when this run ends. */
  readonly shares: readonly string[];
  /** Those of them that this run copies from this node. */
  readonly newShares: readonly string[];
  /** The units that run with the management node when this run ends, in start order. */
  readonly units: readonly SiteUnit[];
}

/** What the steps of a set-up work with: the options, completed, and what was found before anything was changed. */
export interface SetupContext extends NodeContext, InheritedOptions, Extras {
  readonly options: SetupOptions;
  readonly drbd?: DrbdSetup | undefined;
  /** The nodes of the cluster, without remote ones. */
  readonly clusterNodes: readonly string[];
  /** The addresses of the cluster's address resources. */
  readonly clusterAddresses: readonly string[];
  /** The group is registered. */
  readonly registered: boolean;
  /** How it attaches the data, where it says: that may have been changed since the nodes were set up. */
  readonly registeredAttach?: AttachMode | undefined;
  /** It names no interface: each node's agent finds its own. */
  readonly findsOwnNic?: boolean;
  /** The node on which the group's virtual address is active. */
  readonly activeOn: string | undefined;
  /** The cluster has diskless SBD turned on. */
  readonly hasWatchdog?: boolean;
  /** The registration would add xcat-network, the arbiter or a further address. */
  readonly addsLaterResources: boolean;
  /** What the rules have found that does not stop the set-up. */
  readonly warnings: readonly string[];
  /** The virtual address in its place on this node. */
  readonly address: HeldAddress;
  /** The further virtual addresses, likewise: those that were given, and those that the pair has already. */
  readonly extraVips: readonly ExtraVip[];
  /** What is on the shared directory. */
  readonly manifest: Manifest | undefined;
  /** What the set was made of; undefined where an older xcatha has made it. */
  readonly origin: Origin | undefined;
  readonly owner: OwnerRecord | undefined;
  readonly records: readonly NodeRecord[];
  /** This host did not belong to the set before: a record of its name may be that of former hardware. */
  readonly isNew: boolean;
  /** Nodes with a record that have left the cluster, and whose place this new host takes. */
  readonly departed: readonly string[];
  /** Nodes that corosync no longer has, and Pacemaker does. They are not among `clusterNodes`. */
  readonly unlisted: readonly string[];
  /** Set where only the active node has the shared directory mounted: it reads and writes there for this node. */
  readonly relayed?: RelayedView | undefined;
  /** The type of the shared directory's file system, as mountinfo names it. */
  readonly fileSystem: string;
  /** That file system in words, where it is local to this node: the shared storage is probably not mounted. */
  readonly ownFileSystem: string | undefined;
  readonly mode: Mode;
  /** The engine that this node's xCAT is on before anything is done. */
  readonly engine: DatabaseEngine;
  /** For the account of xCAT in a database server that it moves to; only there. */
  readonly databasePassword: string | undefined;
  /** What this node's xCAT contains, where its data will become the shared data. */
  readonly inventory: Inventory | undefined;
  /** How many nodes the xCAT of a node that joins knows itself: that stays on its disk. */
  readonly unusedNodes: number | undefined;
  readonly versions: Versions;
  /** The accounts that this node keeps itself, and the addresses that stay with it. */
  readonly accounts: Accounts;
  readonly ownAddresses: readonly OwnAddress[];
}

/** The part of it that is known before the shared directory is mounted. */
export type DiskContext = Pick<SetupContext, 'options' | 'node' | 'directory' | 'journal' | 'hold' | 'drbd'>;

/** What the steps work with when a node that was set up leaves. */
export interface RemovalContext extends NodeContext {
  /** The virtual address. */
  readonly ip: string;
  readonly extraVips: readonly VirtualAddress[];
  /** This node's set on the shared directory; undefined when it was copied back to another node. */
  readonly manifest: Manifest | undefined;
  /** Paths that an administrator has added to the parameter `links`, and that the manifest does not list yet. */
  readonly linked: readonly string[];
  /** This node's set was copied back to another node. */
  readonly isElsewhere: boolean;
  /** The set that has replaced it there. */
  readonly replacedBy: string | undefined;
  /** The last claim on the shared directory; see OwnerRecord. */
  readonly claim: string | undefined;
  /** Whether the data is copied back to this node: it was the last management node. */
  readonly takesData: boolean;
  /** The storage is lost: nothing is read from the shared directory, or written there. */
  readonly withoutStorage?: boolean;
}

/** What any step has while it does something. */
export interface StepIo extends Pick<Reporter, 'progress' | 'say' | 'warn'> {
  /** The administrator wants to stop: a step that takes long ends early, by throwing. */
  readonly stop: AbortSignal;
}

export interface StepRun<Memo = unknown, Context = SetupContext> extends StepIo {
  readonly context: Context;
  /** What an earlier attempt of this step noted before it was killed; undefined at the first attempt. */
  readonly memo: Memo | undefined;
  /** Writes to the journal what undo will need. Called before the change that it describes. */
  note(memo: Memo): Promise<void>;
}

/**
 * One step of the set-up. `check` changes nothing and does not throw for what it finds; `run` can be killed at any instant and
 * run again; `undo` takes back what `run` did, as far as it got, and can be run again too. Both throw what went wrong.
 */
export interface Step<Memo = unknown, Context = SetupContext> {
  readonly id: StepId;
  /** A short name, used where there is no context for a title. */
  readonly name: string;
  /** What is true when the step is done. */
  title(context: Context): string;
  /** False leaves the step out of the plan: it belongs to an option that the site does not use. */
  applies?(context: Context): boolean;
  check(context: Context): Promise<StepPlan>;
  /** What the step cannot keep. Shown before the first change. */
  warnings?(context: Context): Promise<string[]>;
  run?(work: StepRun<Memo, Context>): Promise<void>;
  /**
   * Takes an unfinished run back, by the memo alone: the cluster or the storage may be gone by then. Called where `run` has noted
   * something: before that it has changed nothing. None where an earlier step takes back all that this one does.
   */
  undo?(work: Pick<StepIo, 'progress' | 'warn'> & { readonly memo: Memo }): Promise<void>;
}

/**
 * One step of the removal. There is no way back from it: `run` can be killed at any instant and run again, and nothing of the
 * administrator's is deleted.
 */
export interface RemovalStep {
  /** Its name for machines. */
  readonly id: string;
  title(context: RemovalContext): string;
  /** As for a step of the set-up. */
  applies?(): boolean;
  check(context: RemovalContext): Promise<StepPlan>;
  run(work: StepIo & { readonly context: RemovalContext }): Promise<void>;
}

/** Whether this node is the management node now: its services belong to the cluster. */
export function isActiveHere({ activeOn, node }: SetupContext): boolean {
  return activeOn === node;
}

/** Whether this host was the site's management node before the set-up, and another one keeps xCAT now. */
export function isSuperseded({ journal, takesData }: RemovalContext): boolean {
  return !takesData && journal.pastMemo('data') !== undefined;
}

/** Whether no set-up has been completed on this host yet. Unlike `isNew`, that holds throughout an interrupted run. */
export function isNewHost({ journal }: Pick<SetupContext, 'journal'>): boolean {
  return journal.pastMemo('join') === undefined;
}
