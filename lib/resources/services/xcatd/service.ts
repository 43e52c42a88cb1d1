import { uptimeSeconds } from '../../../host/clock';
import { type ListeningPorts, listenerPid, listenersOfPids, listeningPorts } from '../../../host/network/ports';
import {
  commandLine,
  isSuspended,
  parentPid,
  processStartTime,
  programName,
  topLevelPids,
} from '../../../host/programs/processes';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { Failure, type Problem } from '../../../ocf/failure';
import type { SiteTable } from '../../../xcat/client';
import { isXcatAtLeast, xcatdUnit } from '../../../xcat/layout';
import { findXcatProcesses } from '../../../xcat/processes';
import { type Service, unitFields } from '../service';

/** How long xcatd may take to stop before it is killed, ms. It lets a running command finish, and its unit allows 30 s. */
export const xcatdStopTimeoutMs = 40_000;

export const xcatd: Service = {
  ...unitFields([xcatdUnit]),
  family: 'xcatd',
  supervisor: 'cluster',
  critical: true,
  politeMs: xcatdStopTimeoutMs,
  processProblem: xcatdProblem,
  isStarting: isXcatdStarting,
};

/** What xcat-services asks about xcatd's database. The agent passes that on to lib/resources/database. Neither question throws. */
export interface DatabaseQuestions {
  /** Why the database keeps its clients waiting, if it does. */
  readonly whyWaiting: () => Promise<Problem | undefined>;
  /** The fault in xCAT's files or tables with which xcatd must not be started, if there is one. */
  readonly whyUnusable: () => Promise<Problem | undefined>;
}

/** The processes of a healthy xcatd, by the titles they give themselves (docs/xcat.md, section 1): the main one first. */
export const xcatdPsTitles = [
  'xcatd: SSL listener',
  'xcatd: DB Access',
  'xcatd: UDP listener',
  'xcatd: Discovery worker',
  'xcatd: install monitor',
  'xcatd: Command log writer',
] as const;

const installMonitorTitle = xcatdPsTitles[4];
const lastTitles = [xcatdPsTitles[0], xcatdPsTitles[1]];

export const tftpPort = 69;
/** The unit of the service tftp. After a failed start, systemd keeps trying it, and it gets the port when xcatd restarts. */
export const tftpUnit = 'xcatha-tftp';
/** How long a new xcatd may take to start all its processes, in.tftpd last, in seconds. */
const startupSeconds = 5;

/**
 * Checks xcatd's processes, by title, and its ports in /proc. systemd is not asked, because it reports the unit as active even if a child
 * has died or is stopped. The processes are normally in the unit, but xCAT's restartxcatd starts a new xcatd outside it, which takes over
 * the ports. `tftp` means that xcatd was seen running in.tftpd, as it does unless the service tftp has the port or the servicenode table
 * disables it.
 */
export function xcatdProblem(site: SiteTable, tftp: boolean, listening = listeningPorts()): Failure | undefined {
  const problem = problemAmong(unitProcesses(xcatdUnit), site, tftp, listening);
  return problem && problemAmong(xcatdProcesses(), site, tftp, listening) ? problem : undefined;
}

function problemAmong(
  pids: readonly number[],
  site: SiteTable,
  tftp: boolean,
  ports: ListeningPorts,
): Failure | undefined {
  if (pids.length === 0)
    return new Failure('service-down', `${xcatdUnit} has no process`).withDetails({ unit: xcatdUnit });
  const processes = pids.map((pid) => ({ pid, title: commandLine(pid) }));
  const titledProcesses = xcatdPsTitles.map((title) => processes.find((process) => process.title.startsWith(title)));
  // The remaining processes are ending.
  if (titledProcesses[0] === undefined)
    return new Failure('service-down', `xcatd: its main process "${xcatdPsTitles[0]}" is gone`);
  const missing = xcatdPsTitles.filter((_title, index) => titledProcesses[index] === undefined);
  const lost = missing.filter((title) => title !== installMonitorTitle || !replacesInstallMonitor());
  if (lost.length > 0) {
    const titles = lost.map((title) => `"${title}"`).join(' and ');
    return new Failure('xcatd-child', `xcatd has lost ${titles}, and does not replace it`);
  }
  const stopped = titledProcesses.find((process) => process && isSuspended(process.pid));
  if (stopped) {
    return new Failure('xcatd-hung', `xcatd hangs: its process ${stopped.pid} is stopped (SIGSTOP): ${stopped.title}`);
  }
  const portProblem =
    missingPort(site.xcatdPort, xcatdPsTitles[0], pids, ports) ??
    missingPort(site.installPort, installMonitorTitle, pids, ports);
  if (portProblem) return portProblem;
  if (missing.length > 0) return installMonitorGap();
  if (tftp && !ports.heldBy([...pids, ...unitProcesses(tftpUnit)], 'udp', tftpPort)) {
    const text = `xcatd has lost its in.tftpd (udp port ${tftpPort}), and does not replace it: no node can boot`;
    return new Failure('xcatd-tftp', text);
  }
  return undefined;
}

/** `owner` is the title of the process that is to listen. */
function missingPort(port: number, owner: string, pids: readonly number[], ports: ListeningPorts): Failure | undefined {
  if (ports.heldBy(pids, 'tcp', port)) return undefined;
  // xcatd reads its ports when it starts, which may have been before or after the site table was last read here.
  const owners = pids.filter((pid) => commandLine(pid).startsWith(owner));
  if (listenersOfPids(owners).some(({ protocol }) => protocol === 'tcp')) return undefined;
  const holder = portOwnerText('tcp', port);
  if (holder) return new Failure('port-taken', `tcp port ${port} of xcatd is held by ${holder}; stop it`);
  // The processes for its connections have the install monitor's title, and may outlive it.
  if (owner === installMonitorTitle && replacesInstallMonitor()) return installMonitorGap();
  return new Failure('xcatd-child', `xcatd does not hold tcp port ${port}`);
}

/** xcatd does so at once, or after 5 s or more if that process has run for less than a minute. No other process is replaced. */
function replacesInstallMonitor(): boolean {
  return isXcatAtLeast(2, 19);
}

function installMonitorGap(): Failure {
  const text = `xcatd has lost "${installMonitorTitle}", and has not replaced it yet`;
  return new Failure('xcatd-child', text).withDetails({ isBeingReplaced: true });
}

/** The process that listens on a port, for messages; undefined when none does. */
export function portOwnerText(protocol: 'tcp' | 'udp', port: number): string | undefined {
  const pid = listenerPid(protocol, port);
  return pid === undefined ? undefined : `process ${pid} (${programName(pid)})`;
}

/** Whether xcatd accepts requests, by what /proc shows. */
export function isXcatdUp(site: SiteTable): boolean {
  return xcatdProblem(site, false) === undefined;
}

/** Whether xcatd runs an in.tftpd of its own now. */
export function xcatdRunsTftp(): boolean {
  return listeningPorts().heldBy(unitProcesses(xcatdUnit), 'udp', tftpPort);
}

/**
 * The processes of an xcatd that is stopping, once it accepts no more requests and has answered all: they only wait, for a fixed time
 * each. "DB Access" waits for possible clients, and on Debian and Ubuntu the main one for its in.tftpd.
 */
export function lingeringXcatdPids(): number[] {
  const left = xcatdProcesses().filter((pid) => !isTftp(commandLine(pid)));
  const isLast = left.every((pid) => lastTitles.some((title) => commandLine(pid).startsWith(title)));
  if (!isLast || listenersOfPids(left).length > 0) return [];
  // A program that the main process is about to run has its title for a moment.
  return left.filter((pid) => !(isMain(commandLine(pid)) && left.includes(parentPid(pid) ?? 0)));
}

/** Matches the processes that start a new xcatd (through systemd or restartxcatd) until it listens, or that regenerate its certificates. */
const startupCommands = /^(\S*perl )?(\S*\/)?((xcatconfig|restartxcatd)( |$)|xcatd -p )|^xcatd: plugin init/;

/**
 * Whether xcatd is starting or has only just started, so that missing processes may still appear. systemd does not know of a start by
 * restartxcatd. A start also counts if it was recent `at` an earlier time, in seconds after boot.
 */
export function isXcatdStarting(at: number): boolean {
  const since = Math.min(at, uptimeSeconds()) - startupSeconds;
  const isNew = (pid: number) => (processStartTime(pid) ?? 0) > since;
  // The process of each connection has the main one's title until its handshake is complete.
  const main = topLevelPids(findXcatProcesses(isMain));
  return main.some(isNew) || findXcatProcesses((words) => startupCommands.test(words)).length > 0;
}

function isMain(words: string): boolean {
  return words.startsWith(xcatdPsTitles[0]);
}

/** Requests for the location of a node's console: only console servers send them, and they change nothing. */
export function xcatdConsoleRequests(): number[] {
  return findXcatProcesses((words) => /^xcatd SSL: get[a-z]*cons( |$)/.test(words));
}

/** The pids of all processes that call themselves xcatd, and of the in.tftpd that it starts, in its unit or not. */
export function xcatdProcesses(): number[] {
  return findXcatProcesses((words) => /^xcatd( SSL)?: /.test(words) || isTftp(words));
}

/** Returns the in.tftpd processes of xcatd's unit if nothing else is left in it. */
export function orphanedTftp(): number[] {
  const pids = unitProcesses(xcatdUnit);
  return pids.every((pid) => isTftp(commandLine(pid))) ? pids : [];
}

function isTftp(words: string): boolean {
  return /^\S*in\.tftpd .*xcat/.test(words);
}
