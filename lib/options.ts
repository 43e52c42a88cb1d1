import { formats } from './cluster/configuration/render';
import type { FileSystemRequest } from './cluster/configuration/storage';
import { fenceOptionSyntax } from './cluster/fencing/request';
import type { RetiredItems } from './cluster/state/retired';
import type { Finding } from './findings/finding';
import { absolutePathProblem, isBelow, trimSlash } from './host/files/paths';
import { hostNameProblem } from './host/names/hostname';
import { interfaceProblem } from './host/network/interfaces';
import { ipFamily, ipProblem, netmaskProblem } from './host/network/ip-address';
import { virtualAddressSyntax } from './host/network/virtual-address';
import type { AttachMode } from './host/storage/shared-path';
import { durationMs } from './ocf/duration';
import { wordsOf } from './ocf/parameters';
import { parseEngine } from './xcat/cfgloc';
import { installProblem } from './xcat/installation';
import { type DatabaseEngine, databaseEngines, standardPaths } from './xcat/layout';
import type { NodeRecord } from './xcat/records/node-record';
import type { FormerAddress } from './xcat/references/addressing';

/** A command, as the option table names it. `setup` and `failover` are the programs without a subcommand. */
export type CommandName =
  | 'setup'
  | 'generate'
  | 'rollback'
  | 'sync'
  | 'retire'
  | 'remove'
  | 'backup'
  | 'restore'
  | 'check'
  | 'status'
  | 'failover';

/** A row of the option table. Each command that accepts the option has a key with its help text. */
export interface OptionRow extends Partial<Record<CommandName, string>> {
  /**
   * The option's flags and the name of its value, which selects the bash completion (packaging/documents/completion.ts). The long flag is
   * also the key in /etc/xcatha.conf.
   */
  readonly flags: string;
  /** Another spelling of the flag, which no help or manual page shows. */
  readonly alias?: string;
  /** It may be given more than once. */
  readonly repeats?: true;
  /** The allowed values; the first is the default. */
  readonly choices?: readonly string[];
  /** The value that the set-up uses if the option is neither given nor inherited. */
  readonly default?: string | boolean;
  /** Marks the option as required by the set-up. The text is the advice shown if it is missing. */
  readonly required?: string;
  /** Returns the problem with a value, worded to follow that value. Must not examine the system. */
  readonly problem?: (text: string) => string | undefined;
  /** Parses the value. Without this, the text is used as it is. */
  readonly read?: (text: string) => unknown;
  /** It is needed before the shared directory can be read, so a later run takes it from the cluster or from this node's last run. */
  readonly remembered?: true;
  /** Each node's record stores it under the name of this row, and later nodes inherit it. Steps find the value in their context. */
  readonly recorded?: true;
  /** A node is refused if its value differs from that in another node's record. */
  readonly mustAgree?: true;
  /** It is stored in xCAT's tables and certificates, or on the compute nodes, so a restore cannot change it. */
  readonly inData?: true;
  /** An interrupted run can only be resumed with the same value. */
  readonly resumesWith?: 'same' | 'same in any order';
}

const tuningHelp =
  'set load-threshold, transition-delay and stonith-max-attempts for the whole cluster, for faster takeovers and more fencing attempts';
const jsonHelp = 'print the plan (with --dry-run) or the result as one JSON document; implies --yes';
const asInSetup = 'as given to xcatha-setup; accepted for compatibility';

/**
 * The options of xcatha-setup and xcatha-failover, in the order of their help. This is their only definition: help, manual pages,
 * completion and the example /etc/xcatha.conf are generated from it.
 */
export const optionTable = {
  format: { flags: '--format <format>', generate: 'the output format', choices: formats },
  activate: { flags: '-a, --activate', failover: 'make this node the active node' },
  deactivate: { flags: '-d, --deactivate', failover: 'move the management node to another node' },
  drill: {
    flags: '--drill',
    failover:
      'test the passive node: check its readiness, move there and back, send each service a request, and report',
  },
  acceptOlderData: {
    flags: '--accept-older-data',
    failover:
      'after a start has refused the data as older than what the pair last served: serve it anyway; run this where the storage is mounted',
  },
  isActive: {
    flags: '--is-active',
    failover:
      'print nothing, and exit with 0 on the active node and 1 on a passive node; for cron jobs. A node that is not set up gives an error',
  },
  directory: {
    flags: '-p, --shared-directory <directory>',
    setup: "the directory on shared storage for xCAT's data",
    generate: 'the shared directory',
    failover: `the shared directory, ${asInSetup}`,
    required: "give the directory on shared storage for xCAT's data, for example -p /shared",
    problem: (text) => absolutePathProblem(text) ?? directoryLocationProblem(text),
    read: trimSlash,
    remembered: true,
    recorded: true,
    mustAgree: true,
    resumesWith: 'same',
  },
  nic: {
    flags: '-i, --nic <interface>',
    setup: 'the interface for the virtual address',
    generate: 'the interface for the virtual address',
    failover: `the interface of the virtual address, ${asInSetup}`,
    required: 'give the interface of the virtual address, for example -i eth0',
    problem: interfaceProblem,
    remembered: true,
    resumesWith: 'same',
  },
  ip: {
    flags: '-v, --vip <address>',
    setup: 'the virtual IPv4 address of the management node',
    generate: 'the virtual IP address',
    failover: `the virtual address, ${asInSetup}`,
    required: 'give the virtual address of the management node, for example -v 10.0.0.100',
    problem: vipProblem,
    remembered: true,
    recorded: true,
    mustAgree: true,
    inData: true,
    resumesWith: 'same',
  },
  hostname: {
    flags: '-n, --hostname <name>',
    setup: 'the host name of the virtual address (default: its first name in /etc/hosts)',
    generate: 'the host name of the virtual address',
    failover: `the host name of the virtual address, ${asInSetup}`,
    problem: hostNameProblem,
    remembered: true,
    recorded: true,
    mustAgree: true,
    inData: true,
    resumesWith: 'same',
  },
  changeAddress: {
    flags: '--change-address',
    setup:
      'on the active node: give the management node the address of --vip and the name of --hostname; it restarts once',
  },
  netmask: {
    flags: '-m, --netmask <mask>',
    setup:
      "the prefix length or netmask of the virtual address (default: that of the interface's network); a change on a running pair restarts it once",
    generate: 'the prefix length or netmask of the virtual address',
    failover: `the prefix length or netmask, ${asInSetup}`,
    problem: (text) => netmaskProblem(text, 4),
    remembered: true,
    resumesWith: 'same',
  },
  extraVips: {
    flags: '--extra-vip <specification>',
    setup: `a further virtual IPv4 or IPv6 address, such as one in the BMC network: ${virtualAddressSyntax}; may be repeated, and added to a running pair`,
    generate: `a further virtual address: ${virtualAddressSyntax}`,
    retire:
      "a further virtual address: stop it, and take it out of xCAT's tables, boot files, DHCP and DNS (repeatable)",
    repeats: true,
    resumesWith: 'same in any order',
  },
  database: {
    flags: '-t, --database <engine>',
    setup: `xCAT's database: ${databaseEngines.join(', ')} (default: the one that xCAT uses)`,
    generate: `xCAT's database: ${databaseEngines.join(', ')}`,
    failover: `xCAT's database, ${asInSetup}`,
    default: 'sqlite',
    problem: (text) => oneOf(...databaseEngines)(engineNamed(text)),
    read: engineNamed,
    remembered: true,
    recorded: true,
    inData: true,
    resumesWith: 'same',
  },
  databasePasswordFile: {
    flags: '--database-password-file <file>',
    setup: "a file with the password for xCAT's database account, used when the tables are migrated from SQLite",
    problem: absolutePathProblem,
  },
  attach: {
    flags: '--attach <method>',
    setup: 'how paths are attached to the shared directory: bind (the default for a new data set) or symlink',
    generate: 'how paths are attached to the shared directory: symlink, bind',
    // A bind mount cannot be replaced by other content, as a link can.
    default: 'bind',
    problem: (text) => oneOf('symlink', 'bind')(text.toLowerCase()),
    read: (text: string) => text.toLowerCase(),
    recorded: true,
    mustAgree: true,
    resumesWith: 'same',
  },
  // The next two depend on other options, so extrasProblems validates them.
  shares: {
    flags: '--share <path>',
    setup:
      'a directory or file of your own that follows the management node, such as /var/spool/slurmctld (repeatable)',
    generate: 'a directory or file that xcatha-setup --share has copied to the shared directory (repeatable)',
    retire: 'a shared path: make it local again, with its current data (repeatable)',
    repeats: true,
    resumesWith: 'same',
  },
  units: {
    flags: '--unit <name>',
    setup:
      'a systemd service of your own that runs on the active node; its failure moves xCAT only with NAME:critical (repeatable)',
    generate:
      'a systemd service that runs on the active node; its failure moves xCAT only with NAME:critical (repeatable)',
    retire: 'a unit: hand it back to systemd on the host where it runs (repeatable)',
    repeats: true,
    resumesWith: 'same',
  },
  after: {
    flags: '--after <resource>',
    setup: 'the cluster resource that provides the shared directory',
    generate: 'the resource that provides the shared directory; ID:promoted for a promotable clone',
    problem: resourceProblem,
    remembered: true,
    recorded: true,
    mustAgree: true,
  },
  // The next five depend on each other, so drbdProblems and fileSystemProblems validate them.
  drbd: {
    flags: '--drbd <device>',
    setup: 'a blank disk of this node, to be replicated with DRBD and mounted on the shared directory',
    generate: 'also register DRBD and the file system on it, as xcatha-setup --drbd does',
    remembered: true,
    resumesWith: 'same',
  },
  drbdAddresses: {
    flags: '--drbd-address <node=address>',
    setup: "a node's address in the replication network; give one for each node (default: its first corosync address)",
    repeats: true,
  },
  device: {
    flags: '--device <device>',
    setup: 'the device that the cluster mounts on the shared directory (registers a Filesystem resource)',
    generate: 'the device that a Filesystem resource mounts on the shared directory',
    mustAgree: true,
  },
  fstype: {
    flags: '--fstype <type>',
    setup: 'required with --device: its file system type, such as xfs; with --drbd: ext4 (the default) or xfs',
    generate: 'the file system type of --device or --drbd',
  },
  mountOptions: {
    flags: '--mount-options <options>',
    setup: 'the mount options for --device or --drbd',
    generate: 'the mount options for --device or --drbd',
  },
  serveAtOnce: {
    flags: '--serve-at-once',
    setup:
      'with --device or --after: start the management node before the other nodes are set up; they join without mounting the storage',
  },
  nodes: {
    flags: '--nodes <names>',
    setup:
      'the cluster nodes that may run the management node; it is banned from all others (default: those that are set up); give it if the cluster has more than two',
    problem: nodesProblem,
    read: uniqueWords,
    remembered: true,
    recorded: true,
  },
  notOn: {
    flags: '--not-on <names>',
    generate: 'the cluster nodes that are not set up, where the group must never run',
    problem: nodesProblem,
    read: uniqueWords,
  },
  prefer: {
    flags: '--prefer <node>',
    setup: 'the node on which the management node starts if both can run it; a running one does not move there',
    generate: 'the preferred node of the group',
    problem: nodeProblem,
    recorded: true,
  },
  ping: {
    flags: '--ping <addresses>',
    setup:
      'addresses to ping, such as the gateway: the node that reaches more of them is preferred, and a node that reaches none does not fence',
    generate: 'addresses to ping: the node that reaches more of them is preferred',
    problem: pingProblem,
    read: uniqueWords,
    recorded: true,
  },
  // Not parsed here, so that secrets stay in their files.
  fences: {
    flags: '--fence <device>',
    setup: `a fencing device to register, for one node or for all: ${fenceOptionSyntax}; pass a secret as key=@/file (repeatable)`,
    generate: `a fencing device for a node: ${fenceOptionSyntax}`,
    repeats: true,
    remembered: true,
  },
  sbd: {
    flags: '--sbd',
    setup: "register this node's SBD disks as a fencing device for every node",
    remembered: true,
  },
  fencing: {
    flags: '--no-fencing',
    setup: 'turn fencing off (stonith-enabled=false): two nodes may then write the same data',
    generate: 'turn fencing off (two nodes may then write the same data)',
    default: true,
    remembered: true,
  },
  tuneCluster: {
    flags: '--tune-cluster',
    setup: `${tuningHelp} (recommended)`,
    generate: tuningHelp,
  },
  xcatInstall: {
    flags: '--xcat-install <command>',
    setup: 'install xCAT first if it is missing: a command to run, or auto to use go-xcat or the package manager',
    problem: installProblem,
  },
  checksum: {
    flags: '--checksum',
    setup: 'verify the copied data by content instead of by size and modification time',
  },
  giveUpOwnData: {
    flags: '--give-up-own-data',
    setup:
      'join even if the local xCAT defines more than twice as many nodes as the shared data began with; the local data stays on disk, unused',
  },
  templates: {
    flags: '--templates <directory>',
    setup: 'a directory with customized configuration templates',
    generate: 'a directory with customized configuration templates',
    problem: absolutePathProblem,
    remembered: true,
  },
  withInstall: { flags: '--with-install', backup: 'also save the installation media and packed images' },
  keep: {
    flags: '--keep <number>',
    backup:
      'then delete all but this many backups; those with --with-install are counted separately (default: keep all)',
    problem: (text: string) => (/^[1-9]\d*$/.test(text) ? undefined : 'must be a whole number, 1 or more'),
  },
  exclude: {
    flags: '--exclude <path>',
    backup:
      'leave out a directory or file, such as a package mirror in /install; in xcatha.conf, also for the timer (repeatable)',
    repeats: true,
    problem: (text: string) => (/^\/+[^/]/.test(text) ? undefined : 'must be an absolute path other than /'),
  },
  replace: {
    flags: '--replace',
    restore: 'stop the management node, set its present data aside on the same storage, restore, and start it again',
  },
  takeBack: {
    flags: '--take-back <path>',
    restore:
      "a path of --share, or a file or directory on the host's own disk, that goes back to the backup too; otherwise a registered pair keeps its own (repeatable)",
    repeats: true,
    resumesWith: 'same in any order',
  },
  tables: {
    flags: '--tables',
    restore: "on the active node of a running pair: replace only xCAT's tables, after saving the present ones",
  },
  onlyNodes: {
    flags: '--only-nodes <list>',
    restore:
      "with --tables: take back only the rows of these nodes; names, ranges such as cn[01-20], and the backup's groups, separated by commas",
    repeats: true,
  },
  onlyTables: {
    flags: '--only-tables <list>',
    restore: 'with --tables: take back only these tables, separated by commas',
    repeats: true,
  },
  ownerIsOff: {
    flags: '--owner-is-off <node>',
    failover: 'without Pacemaker: confirm that the given node, which owns the shared data, is powered off',
  },
  waitForRequests: {
    flags: '--wait-for-requests <time>',
    failover:
      'how long to wait for xCAT requests that change something, and for copies to the shared data (such as 90s; by default 10min), before the move is refused; also refuse it if the requests are unknown',
    problem: (text) => (durationMs(text) === undefined ? 'must be a time such as 90s or 10min' : undefined),
    read: durationMs,
  },
  force: {
    flags: '--force',
    failover:
      'move even if the target node lacks the package of a service, the shared disk is full, a degraded resource could not start again, the simulated move has no result or would be undone at once, templates or the sources of a synclist are in conflict, or xCAT requests or copies are running, even an rflash; drill even if the passive node is not ready',
  },
  keepAddress: {
    flags: '--keep-address',
    remove:
      "the host that gets the data keeps the virtual addresses and the host name, so that xCAT's tables, DNS, DHCP and the compute nodes need no change",
  },
  withoutStorage: {
    flags: '--without-storage',
    remove:
      'for shared storage that is lost: give up its data, and leave this node with its xCAT from before the set-up',
  },
  dryRun: {
    flags: '--dry-run',
    alias: '--dryrun', // as in xCAT's xcatha.py
    setup: 'print what would be done and change nothing',
    rollback: 'print what would be rolled back and change nothing',
    sync: 'print what would be done and change nothing',
    retire: 'print what would be done and change nothing',
    remove: 'print what would be done and change nothing',
    failover: 'print what would be done and change nothing',
  },
  yes: {
    flags: '-y, --yes',
    setup:
      'do not ask for confirmation; without a terminal, it is required for restore, retire, rollback, remove, and a set-up that stops services of a running pair',
    rollback: 'do not ask for confirmation',
    sync: 'do not ask for confirmation; required without a terminal',
    retire: 'do not ask for confirmation',
    remove: 'do not ask for confirmation',
  },
  json: {
    flags: '--json',
    setup: jsonHelp,
    rollback: 'print the result as one JSON document; implies --yes',
    sync: jsonHelp,
    retire: jsonHelp,
    remove: jsonHelp,
    check: 'print an array of {id, group, state, evidence, advice}',
    status: 'print the status as one JSON document',
    failover: 'with --drill: print the plan or the report as one JSON document',
  },
  statusFormat: {
    flags: '--format <format>',
    status: "the output format; prometheus is for node_exporter's textfile collector",
    choices: ['text', 'json', 'prometheus'],
  },
  fromSaved: {
    flags: '--from-saved',
    sync: "on the active node: replace its files that are in conflict by the management node's saved versions; needs no other host",
  },
  output: { flags: '--output <file>', status: 'replace this file atomically, instead of printing' },
  all: { flags: '--all', check: 'show every check, not only those that found a problem' },
  verbose: {
    flags: '--verbose',
    check: 'also show the evidence for passed checks and the reason for skipped ones',
  },
} as const satisfies Readonly<Record<string, OptionRow>>;

type Table = typeof optionTable;

type TextOf<Row> = Row extends { repeats: true }
  ? readonly string[]
  : Row extends { flags: `${string}<${string}` }
    ? string
    : boolean;

type ValueOf<Row> = Row extends { read: (text: string) => infer Value } ? Value : TextOf<Row>;

export type OptionName = keyof Table;

/** The options as given on the command line. */
export type OptionTexts = { readonly [Name in keyof Table]?: TextOf<Table[Name]> };

/** The parsed options. */
export type Options = { readonly [Name in keyof Table]?: ValueOf<Table[Name]> };

/** What the administrator asked for, completed from the cluster and this node's last set-up. */
export interface SetupOptions extends Options {
  readonly directory: string;
  readonly nic: string;
  readonly ip: string;
  readonly database: DatabaseEngine;
  readonly attach?: AttachMode;
  readonly fencing: boolean;
  /** The options that the administrator gave; the others were filled in. Undefined for a restore, and in earlier releases' journals. */
  readonly given?: readonly string[];
  /** Those of `given` that do not come from the configuration file, which may be older than the cluster's configuration. */
  readonly onCommandLine?: readonly string[];
  /** Set by `xcatha-setup restore`: where the data comes from. */
  readonly restore?: RestoreRequest;
  /** Set by `xcatha-setup retire`, which shares the journal. */
  readonly retire?: RetiredItems;
  /** The previous main virtual address and its name, if this run changes either. */
  readonly former?: FormerAddress | undefined;
}

/** What the set-up needs to know of a restore. The journal stores it so that the run can be resumed. */
export interface RestoreRequest {
  readonly path: string;
  /** The index of the backup. Undefined if the source is a directory written by dumpxCATdb. */
  readonly backup?: object | undefined;
  /** The id of the data set, if the nodes of an existing pair expect a particular one. */
  readonly set?: string | undefined;
  /** The data set's paths other than xCAT's standard ones. */
  readonly shares: readonly string[];
  /** The hosts have been the pair's, and keep their accounts and files. New hosts get those of the backup. */
  readonly hasSameHosts?: boolean | undefined;
  /** The paths on the shared directory that stay as they are. */
  readonly kept: readonly string[];
  /** The records of the nodes that are still set up. */
  readonly records: readonly NodeRecord[];
  /** What --replace moves out of the way. */
  readonly aside?: DataAside | undefined;
  /** Set if the source is what an earlier restore has set aside. */
  readonly earlier?: DataAside | undefined;
  /** Set if --device names a new disk for a registered pair. */
  readonly disk?: ReplacedDisk | undefined;
  /** The plan is for the time when the management node has stopped, and the storage has no data set. */
  readonly isPreview?: boolean | undefined;
  /** Only in a dry run: why the restore would be refused. */
  readonly obstacle?: Finding | undefined;
}

export interface ReplacedDisk {
  readonly old: FileSystemRequest;
  readonly wanted: FileSystemRequest;
}

export interface DataAside {
  /** A directory in the shared directory. */
  readonly place: string;
  /** Relative to either of them, with a leading slash. */
  readonly paths: readonly string[];
}

type RecordedOptions = {
  readonly [Name in keyof Table as Table[Name] extends { recorded: true } ? Name : never]?: Options[Name] | undefined;
};

/** The options of the pair: each `recorded` one as it was given, or else inherited, or else its default. */
export interface ResolvedOptions extends RecordedOptions {
  readonly directory: string;
  readonly ip: string;
  readonly hostname: string;
  readonly database: DatabaseEngine;
  readonly attach: AttachMode;
  /** --device, --fstype and --mount-options. */
  readonly filesystem: FileSystemRequest | undefined;
}

/** Directories that cannot be shared storage: those of the operating system, and those cleared at boot. */
const systemDirectories = /^\/(bin|boot|dev|etc|lib\d*|proc|run|sbin|sys|tmp|usr|var\/(lock|run|tmp))(?=\/|$)/;

/**
 * Returns why the shared directory cannot be at this location, if it cannot. Inside one of the shared paths, it would be copied into itself
 * and then linked to itself.
 */
export function directoryLocationProblem(directory: string): string | undefined {
  const path = databaseEngines.flatMap((engine) => standardPaths(engine)).find((own) => isBelow(directory, [own]));
  if (path) return `is inside ${path}, which will be moved to the shared directory: choose another directory`;
  const system = systemDirectories.exec(directory)?.[0];
  return system && `is inside the system directory ${system}: choose a directory on shared storage`;
}

/** The agent serves an IPv6 address too, but xCAT's own tables (site.master, networks) are set up with an IPv4 one. */
function vipProblem(text: string): string | undefined {
  const family = ipFamily(text);
  if (family === 6) return 'is an IPv6 address: xCAT needs an IPv4 address (site.master), such as 10.0.0.100';
  return family === 4 ? ipProblem(text) : 'must be an IPv4 address such as 10.0.0.100';
}

/** Returns the canonical name of a database engine. An unknown name is only converted to lower case. */
function engineNamed(text: string): string {
  const engine = parseEngine(text);
  return engine === 'other' ? text.toLowerCase() : engine;
}

function oneOf(...words: readonly string[]): (text: string) => string | undefined {
  return (text) => (words.includes(text) ? undefined : `must be ${words.join(' or ')}`);
}

function resourceProblem(text: string): string | undefined {
  const id = text.replace(/:promoted$/, '');
  return /^[A-Za-z_][\w.-]*$/.test(id) ? undefined : 'must be the id of a cluster resource';
}

function nodesProblem(text: string): string | undefined {
  const names = wordsOf(text);
  if (names.length === 0 || names.some(nodeProblem)) return 'must be names of cluster nodes, separated by commas';
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  return twice && `names ${twice} twice`;
}

function nodeProblem(text: string): string | undefined {
  return /^[A-Za-z0-9][\w.-]*$/.test(text) ? undefined : 'must be the name of a cluster node';
}

function pingProblem(text: string): string | undefined {
  const addresses = uniqueWords(text);
  const bad = addresses.length === 0 || addresses.some((address) => ipProblem(address) !== undefined);
  return bad ? 'must be IP addresses to ping, such as the gateway, separated by commas' : undefined;
}

/** Splits a list and removes duplicates. */
function uniqueWords(text: string): readonly string[] {
  return [...new Set(wordsOf(text))];
}
