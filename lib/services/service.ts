import { isInstalled } from '../host/programs/run';
import { selfCommand } from '../host/programs/self';
import { hasUnitFile, installedUnit } from '../host/programs/units';
import type { Deadline } from '../ocf/deadline';
import type { Failure } from '../ocf/failure';
import type { SiteTable } from '../xcat/client';
import { type Distribution, type UnitNames, unitNames } from '../xcat/distribution';
import { programOf } from './packages';

/**
 * One service of the management node: all that is particular about it. Its name stands in the catalogue. How services are chosen,
 * started, watched and stopped is said once for all of them.
 */
export interface Service {
  /**
   * What it needs, and the word of the parameter `except` that leaves it out. `network`: only the data and the address; it runs in
   * xcat-network. `xcatd`: xcatd or its database; it runs in xcat-services. `consoles`: the same for a console server.
   */
  readonly family: 'network' | 'xcatd' | 'consoles';
  /**
   * Who acts when it dies. `systemd`: starts it again at once; the cluster acts where that does not help. `cluster`: restarts the
   * resource, or reports "degraded" where the service is not critical. `node`: the same, but every node wants the service, management
   * node or not, so it is neither stopped nor kept from starting at boot.
   */
  readonly supervisor: 'systemd' | 'cluster' | 'node';
  /** Its loss is a failure, unless the parameter `critical` says otherwise. */
  readonly critical?: boolean;
  /** The units of this node that may run it, the one that does its work first; none where it is not installed. */
  readonly units: () => string[];
  /** The units that may run it on a distribution, this node's unless given. */
  readonly candidates: (on?: Distribution) => readonly string[];
  /** Ports that it holds when it is up; of each list, one is enough. */
  readonly tcp?: readonly number[];
  readonly udp?: readonly number[];
  /** The TCP port that the site table names instead, if it does. */
  readonly portOf?: (site: SiteTable) => number | undefined;
  /** The kernel does its work: its unit has no process, and no process holds its port. */
  readonly inKernel?: boolean;
  /** Lines for the unit's [Service] section while the cluster owns it, by unit name. */
  readonly settings?: Readonly<Record<string, readonly string[]>>;
  /** More such lines, which run xcatha itself: unlike `settings`, they do not stay after a removal. */
  readonly hooks?: (unit: string) => readonly string[];
  /** While the cluster owns its unit, a stop does not wait for its clients. */
  readonly stopsAtOnce?: boolean;
  /** A DHCP offer sends nodes to it: it starts before the DHCP server and stops after it. It has no `data`. */
  readonly servesBootFiles?: boolean;
  /** Without the cluster, xcatd provides it. It is therefore never required of a node, and not left running by a removal. */
  readonly replacesXcatdBuiltin?: boolean;
  /** How long each of its units may take to end by itself, ms; 20 s unless given. */
  readonly politeMs?: number;
  /** Its data, which moves with the management node. */
  readonly data?: ServiceData;
  /** What the site table changes in that. */
  readonly dataAt?: (site: SiteTable) => Partial<Omit<ServiceData, 'directories'>>;
  /** How xCAT makes its configuration from its tables. */
  readonly generator?: ConfigGenerator;
  /** What says that other hosts provide it, if so: it is not started, whatever configuration there is. */
  readonly externalReason?: (site: SiteTable) => string | undefined;
  /** Why there is nothing for it to do on this node, if so. */
  readonly idleReason?: () => string | undefined;
  /** What has to be done before its unit starts. Returns why there is nothing for it to do, if so. */
  readonly prepare?: (site: SiteTable, deadline: Deadline) => Promise<string | undefined>;
  /** Units beside the first that are to run when xCAT's commands do not start them. */
  readonly companionUnits?: () => string[];
  /** What else has to be done once it runs. */
  readonly afterStart?: (deadline: Deadline, site: SiteTable) => Promise<void>;
  /** What is wrong with it beside its processes and ports, by local files alone. */
  readonly problem?: () => Failure | undefined;
  /** Asks one that looks well by its processes and ports: what is wrong with it, if so. Patient for `limitMs`. */
  readonly ask?: (site: SiteTable, deadline: Deadline, limitMs?: number) => Promise<Failure | undefined>;
}

/** Where a service keeps its data; a node has those of these paths that its distribution uses. */
export interface ServiceData {
  /** Directories in which it may write at any time. They lie on the shared data while it runs, under their own names. */
  readonly directories: readonly string[];
  /** Further directories, which the site table names. The set-up shares them, and xcat-shareddata attaches them. */
  readonly siteDirectories?: readonly string[];
  /** Those of `directories` whose files nobody flushes to the disk. So the kernel does, at each write. */
  readonly unflushed?: readonly string[];
  /** Those of them that systemd makes when it first starts a unit (StateDirectory), by the unit. */
  readonly stateDirectories?: Readonly<Record<string, string>>;
  /** Files that xCAT's commands write into directories which are not the service's: their text is saved in the role state. */
  readonly files?: readonly string[];
  /** Its configuration, where that names interfaces and addresses of the node. */
  readonly namesNode?: readonly string[];
  /** The parts of it where addresses are servers of nodes; the whole unless given. */
  readonly serversIn?: RegExp;
  /** The parts of them that list where the service listens: each host has its own address there. */
  readonly listenersIn?: RegExp;
  /** Directories of what new nodes boot for their discovery: `mknb` names there the address of its own node in each network. */
  readonly discovery?: readonly string[];
  /** The accounts whose files there are. */
  readonly accounts: readonly string[];
}

/** xCAT's commands for the configuration of a service. They need xcatd, and take longer the more nodes there are (docs/xcat.md, section 7). */
export interface ConfigGenerator {
  /** The files that they write, wherever a distribution has them (docs/xcat.md, section 5). */
  readonly writes: readonly string[];
  /** Those that write the configuration, before the unit runs. They start or restart the unit themselves. */
  readonly before: readonly (readonly string[])[];
  /** The command with which the program of a unit tests its configuration. */
  readonly test?: (unit: string, site: SiteTable) => readonly string[];
  /** Those that need the running unit. */
  readonly after?: readonly (readonly string[])[];
  /** Why it cannot be made, so that there is nothing for the service to do. */
  readonly impossibleReason?: (site: SiteTable) => string | undefined;
  /** What xCAT's commands say when there is nothing for it to do. */
  readonly idleMessage?: RegExp;
  /** It is of use, and runs, also where its configuration could not be made anew. */
  readonly runsOnOldConfig?: boolean;
}

/** The units of a service: the one that does its work, then those beside it. */
export function runBy(main: UnitNames, ...beside: readonly UnitNames[]): Pick<Service, 'units' | 'candidates'> {
  return { units: () => installedUnits([main, ...beside]), candidates: (on) => unitNames(main, on) };
}

/** Those of this node; none where the first is not installed. */
export function installedUnits(names: readonly UnitNames[]): string[] {
  const units = names.map((each) => installedUnit(unitNames(each).filter(hasSoftware)));
  return units[0] === undefined ? [] : units.filter((unit) => unit !== undefined);
}

/** A removed Debian package can leave a mask behind, or its System V script, from which systemd generates a unit. */
function hasSoftware(unit: string): boolean {
  const program = programOf(unit);
  return program === undefined || hasUnitFile(`${unit}.service`) || isInstalled(program);
}

/** For `hooks`: the command that runs xcatha as root in one of its internal roles. */
export function hookCommand(...args: readonly string[]): string {
  const words = selfCommand(args).map((word) => JSON.stringify(word).replace(/[%$]/g, '$&$&'));
  // Through env: under SELinux, systemd may not execute a file in a library directory.
  return `+/usr/bin/env ${words.join(' ')}`;
}

/** Whether xCAT has made a configuration: its first line says so. */
export function isGeneratedByXcat(text = ''): boolean {
  return /^#generated by xcat/i.test(text);
}
