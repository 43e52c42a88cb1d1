import { existsSync } from 'node:fs';
import type { ListeningPorts } from '../../host/network/ports';
import { isInstalled } from '../../host/programs/run';
import { selfCommand } from '../../host/programs/self';
import type { UnitDefinition } from '../../host/programs/unit-definition';
import { hasUnitFile, installedUnit } from '../../host/programs/unit-files';
import type { Deadline } from '../../ocf/deadline';
import type { ReasonId } from '../../ocf/exit-reasons';
import { errorText, Failure } from '../../ocf/failure';
import type { SiteTable } from '../../xcat/client';
import { type Distribution, type UnitNames, unitNames } from '../../xcat/distribution';
import type { MainConfig } from './data/checkers';
import { unitProgram } from './packages';

/**
 * Describes one service of the management node, listed by name in the catalogue. The code that chooses, starts, monitors and stops services
 * is common to all of them. Steps that only a start or a stop needs are in actions/own-steps.ts.
 */
export interface Service {
  /**
   * The service's dependencies, and the word that excludes it in the parameter `except`. `network` needs only the data and the address, and
   * runs in xcat-network. `xcatd` and `consoles` (the console servers) need xcatd or its database, and run in xcat-services.
   */
  readonly family: 'network' | 'xcatd' | 'consoles';
  /**
   * Who recovers the service when it dies. `systemd` restarts it at once, and the cluster acts if that does not help. `cluster` restarts
   * the resource, or reports degraded if the service is not critical. `node` is like `cluster`, but every node needs the service, so it is
   * neither stopped nor disabled at boot.
   */
  readonly supervisor: 'systemd' | 'cluster' | 'node';
  /** Its loss is a failure, unless the parameter `critical` says otherwise. */
  readonly critical?: boolean;
  /** Returns its installed units, the main one first. Empty if it is not installed. */
  readonly units: () => string[];
  /** Returns the possible names of its main unit on a distribution, by default this node's. */
  readonly candidates: (on?: Distribution) => readonly string[];
  /** Where several servers can provide it: returns the units of the one that the site table selects, and any warning about that choice. */
  readonly chosenUnits?: (site: SiteTable) => { readonly units: string[]; readonly note?: string | undefined };
  /** Ports that it holds when it is up; of each list, one is enough. */
  readonly tcp?: readonly number[];
  readonly udp?: readonly number[];
  /** Returns the TCP port from the site table, if that overrides `tcp`. */
  readonly portOf?: (site: SiteTable) => number | undefined;
  /** The kernel does its work: its unit has no process, and no process holds its port. */
  readonly inKernel?: boolean;
  /** Returns lines for the [Service] section of one of its units, while the cluster owns it. */
  readonly settings?: (unit: UnitDefinition) => readonly string[];
  /** Further [Service] lines, such as those that run xcatha itself. Unlike `settings`, they do not stay after a removal. */
  readonly hooks?: (unit: UnitDefinition) => readonly string[];
  /** A DHCP offer sends nodes to it: it starts before the DHCP server and stops after it. It has no `data`. */
  readonly servesBootFiles?: boolean;
  /** It sends nodes to the services that have `servesBootFiles`. */
  readonly offersBootFiles?: boolean;
  /** It answers for site.domain. The services that have `needsNames` start after it. */
  readonly resolvesNames?: boolean;
  readonly needsNames?: boolean;
  /** Its clients lose their state unless it is up when the start ends. So a start waits for it in full, even if it is not critical. */
  readonly isAwaitedInFull?: boolean;
  /** It may also serve the host's own clients, and then runs again after a stop. */
  readonly mayServeHost?: boolean;
  /** A request would block it on hung storage, perhaps unkillably, and its stop would then fail. So the storage is tested first. */
  readonly hangsWithStorage?: boolean;
  /** Without the cluster, xcatd provides it. It is therefore never required of a node, and not left running by a removal. */
  readonly replacesXcatdBuiltin?: boolean;
  /** How long each of its units may take to stop before it is killed, ms. The default is 20 s. */
  readonly politeMs?: number;
  /** Its data, which moves with the management node. */
  readonly data?: ServiceData;
  /** Returns the parts of `data` that the site table overrides. */
  readonly dataAt?: (site: SiteTable) => Partial<Omit<ServiceData, 'directories'>>;
  /** How xCAT generates its configuration from the tables. */
  readonly generator?: ConfigGenerator;
  /** Returns the setting that leaves the service to other hosts or software, if any. It is then not started, even if it is configured. */
  readonly externalReason?: (site: SiteTable) => string | undefined;
  /** Returns why it has nothing to do on this node, if so. */
  readonly idleReason?: () => string | undefined;
  /** Runs before its unit starts. Returns why it has nothing to do, if so. */
  readonly prepare?: (site: SiteTable, deadline: Deadline) => Promise<string | undefined>;
  /** Returns the other units to start when xCAT's commands do not start them. */
  readonly companionUnits?: () => string[];
  /** Runs after its unit has started. */
  readonly afterStart?: (deadline: Deadline, site: SiteTable) => Promise<void>;
  /** Adapts it to the site table and the node's addresses, if it runs: after xcatd's start, and at each healthy deep monitor. */
  readonly update?: (site: SiteTable, deadline: Deadline) => Promise<void>;
  /** Whether xcatd runs a server of its own in its place now. */
  readonly isRunByXcatd?: () => boolean;
  /** Asks it when it last read its configuration. Returns the latest time that it may mean, in ms, or NaN. */
  readonly loadedAt?: (deadline: Deadline) => Promise<number>;
  /** Returns the units that must not run beside it: they would hold its ports, or xCAT would refuse to configure it. */
  readonly rivals?: () => string[];
  /** Replaces the usual check of its units' processes and ports. `tftp` is as in StartedState. */
  readonly processProblem?: (site: SiteTable, tftp: boolean, listening: ListeningPorts) => Failure | undefined;
  /** Whether a start that systemd does not know of is under way, or was at this time, in seconds after boot. */
  readonly isStarting?: (at: number) => boolean;
  /** An additional health check that reads only local files. */
  readonly problem?: () => Failure | undefined;
  /** Sends a request to a service whose processes and ports look healthy, and waits until the deadline. Returns the problem, if any. */
  readonly ask?: (site: SiteTable, deadline: Deadline) => Promise<Failure | undefined>;
  /** The exit reason if it has stood still for too long without answering. The default is `service-hung`. */
  readonly hungReason?: ReasonId;
}

/** Where a service keeps its data; a node has those of these paths that its distribution uses. */
export interface ServiceData {
  /** Directories that it may write to at any time. While it runs, they are bind mounts from the shared data. */
  readonly directories: readonly string[];
  /** Further directories, which the site table names. The set-up shares them, and xcat-shareddata attaches them. */
  readonly siteDirectories?: readonly string[];
  /** Those of `directories` whose files the service does not flush. They get synchronous writes (chattr +S). */
  readonly unflushed?: readonly string[];
  /** Those of `directories` that systemd creates when it first starts a unit (StateDirectory), by unit. */
  readonly stateDirectories?: Readonly<Record<string, string>>;
  /** Files that xCAT's commands write outside the service's directories. Their text is saved in the saved state. */
  readonly files?: readonly string[];
  /** The configuration files that name the host's interfaces and addresses. */
  readonly namesNode?: readonly string[];
  /** It sends unknown machines to the boot files of their network, into which `mknb` writes the host's own address. */
  readonly offersDiscovery?: boolean;
  /** The users and groups that own its files. */
  readonly accounts: readonly string[];
}

/**
 * xCAT's commands that generate a service's configuration. They need xcatd, and take longer the more nodes there are (docs/xcat.md, section
 * 7).
 */
export interface ConfigGenerator {
  /** The files that they write, wherever a distribution has them (docs/xcat.md, section 5). */
  readonly writes: readonly string[];
  /** Returns the main file of each daemon of these units that has a checker. Its includes are followed. */
  readonly mainFiles?: (units: readonly string[], site: SiteTable) => MainConfig[];
  /** Returns the other files that configure these units. */
  readonly otherFiles?: (units: readonly string[]) => readonly string[];
  /** A file on the shared directory that exists from the start of the commands until they have finished. Empty until a start has repeated them. */
  readonly unfinishedMark?: string;
  /** The commands that write the configuration before the unit runs. They start or restart the unit themselves. */
  readonly before: readonly (readonly string[])[];
  /** The commands that need the running unit. */
  readonly after?: readonly (readonly string[])[];
  /** Returns why the configuration cannot be generated, in which case the service has nothing to do. */
  readonly impossibleReason?: (site: SiteTable) => string | undefined;
  /** Matches the error that xCAT's commands print when the service has nothing to do. */
  readonly idleMessage?: RegExp;
  /** If generation fails, the service is still useful, and is started on its existing configuration. */
  readonly runsOnOldConfig?: boolean;
}

/** Builds `units` and `candidates` from the names of a service's main unit and its companions. */
export function unitFields(main: UnitNames, ...beside: readonly UnitNames[]): Pick<Service, 'units' | 'candidates'> {
  return { units: () => installedUnits([main, ...beside]), candidates: (on) => unitNames(main, on) };
}

/** Returns the installed unit for each of `names`. Empty if the first is not installed. */
export function installedUnits(names: readonly UnitNames[]): string[] {
  const units = names.map((each) => installedUnit(unitNames(each).filter(hasSoftware)));
  return units[0] === undefined ? [] : units.filter((unit) => unit !== undefined);
}

/** A removed Debian package can leave a mask behind, or its System V script, from which systemd generates a unit. */
function hasSoftware(unit: string): boolean {
  const program = unitProgram(unit);
  return program === undefined || hasUnitFile(`${unit}.service`) || isInstalled(program);
}

/** For `hooks`: the command that runs xcatha as root in one of its internal roles. */
export function hookCommand(...args: readonly string[]): string {
  const words = selfCommand(args).map((word) => JSON.stringify(word).replace(/[%$]/g, '$&$&'));
  // Through env: under SELinux, systemd may not execute a file in a library directory.
  return `+/usr/bin/env ${words.join(' ')}`;
}

/** For `mainFiles`: a server that reads the first of `paths` that exists. */
export function firstExistingConfig(server: MainConfig['server'], paths: readonly string[]): MainConfig[] {
  return [{ server, path: paths.find((path) => existsSync(path)) ?? paths[0] ?? '' }];
}

/** Whether xCAT generated a configuration, judging by its first line. */
export function isGeneratedByXcat(text = ''): boolean {
  return /^#generated by xcat/i.test(text);
}

/** An error of our own, such as a lack of file descriptors, says nothing about the service. */
export function uncheckedService(name: string, error: unknown): Failure {
  return new Failure('service-unchecked', `${name} runs, but could not be sent a request: ${errorText(error)}`);
}
