import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { tryCall } from '../../ocf/failure';
import { anyText, ifValid, number } from '../files/json';

/** A process as /proc shows it. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Clock ticks after boot: together with the pid it identifies a process, since pids are reused. */
  readonly startTime: string;
}

/** Validates a stored process identity. */
export function asIdentity(value: unknown): ProcessIdentity | undefined {
  return ifValid(value, { pid: number, startTime: anyText });
}

/** The command line of a process, its words joined by blanks; empty for one that is gone or a kernel thread. */
export function commandLine(pid: number): string {
  return procText(`${pid}/cmdline`).replace(/\0+$/, '').replace(/\0/g, ' ').trim();
}

/** Returns a process's program name. Use it in messages, because the arguments may contain secrets. */
export function programName(pid: number): string {
  return procText(`${pid}/comm`).trim();
}

/** Returns the identity of a PID, or undefined if the process is gone or a zombie. */
export function identityOf(pid: number): ProcessIdentity | undefined {
  const fields = statFields(pid);
  if (!fields || fields[0] === 'Z' || fields[0] === 'X') return undefined;
  return { pid, startTime: fields[19] ?? '' };
}

/** Whether a process is stopped (SIGSTOP, or a debugger): it exists, and will not answer. */
export function isSuspended(pid: number): boolean {
  return ['T', 't'].includes(statFields(pid)?.[0] ?? '');
}

/** Whether a process has a controlling terminal. */
function hasTerminal(pid: number): boolean {
  return (statFields(pid)?.[4] ?? '0') !== '0';
}

/** Whether a process has a terminal, but is not in its foreground process group. */
export function isInBackground(pid: number): boolean {
  const fields = statFields(pid);
  return hasTerminal(pid) && fields?.[2] !== fields?.[5];
}

/** Whether sudo has given a process its terminal. It keeps a pipeline's command in the background until that uses the terminal. */
export function hasTerminalOfSudo(pid: number): boolean {
  return programName(Number(statFields(pid)?.[3])) === 'sudo';
}

/** The descendants of these processes that the kernel hangs up when their shell ends: foreground jobs, and suspended ones. */
export function jobsEndingWith(pids: readonly number[]): number[] {
  const isHungUp = (pid: number) => hasTerminal(pid) && (!isInBackground(pid) || isSuspended(pid));
  const isDescendant = (pid: number) => !pids.includes(pid) && ancestors(pid).some((one) => pids.includes(one));
  return topLevelPids(allProcesses().filter((pid) => isHungUp(pid) && isDescendant(pid)));
}

/** SIGTSTP, SIGTTIN and SIGTTOU, in a signal mask of /proc/PID/stat. */
const jobControlSignals = 0x380000;

/** Whether a process is a shell on a terminal. Such a shell ignores the signals with which its jobs are suspended. */
export function isInteractiveShell(pid: number): boolean {
  const ignored = Number(statFields(pid)?.[30]);
  return hasTerminal(pid) && (ignored & jobControlSignals) === jobControlSignals;
}

/** The login UID of what systemd has started. su and runuser do not change it. */
const noLoginUid = '4294967295';

/** Whether a process is on a terminal, or descends from a login, even if it has left that session as tmux does. */
export function isOfLogin(pid: number): boolean {
  return hasTerminal(pid) || !['', noLoginUid].includes(procText(`${pid}/loginuid`));
}

/** Whether a thread of a process is in one of these states: R runs or waits for a processor, and D waits for I/O. */
export function anyThreadIs(pid: number, ...states: readonly ('R' | 'D')[]): boolean {
  return namesIn(`${pid}/task`).some((thread) =>
    states.some((one) => one === statFields(`${pid}/task/${thread}`)?.[0]),
  );
}

/** A number that grows whenever a process computes, reads or writes: the sum of its processor time and its counters of I/O. */
export function cpuAndIo(pid: number): number {
  const counters = [...(statFields(pid)?.slice(11, 13) ?? []), ...(procText(`${pid}/io`).match(/\d+/g) ?? [])];
  return counters.reduce((sum, counter) => sum + Number(counter), 0);
}

/** How often the main thread of a process has gone to sleep. */
export function voluntarySwitches(pid: number): number {
  return Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(procText(`${pid}/status`))?.[1] ?? 0);
}

/** PF_EXITING of the kernel's linux/sched.h, as /proc/PID/stat shows it: the thread will never run its program again. */
const exiting = 0x4;

/** Whether a process is gone or exiting. An exiting process may block on hung storage while the kernel closes its files. */
export function hasEnded(pid: number): boolean {
  return namesIn(`${pid}/task`).every((thread) => {
    const fields = statFields(`${pid}/task/${thread}`);
    return !fields || fields[0] === 'Z' || fields[0] === 'X' || (Number(fields[6]) & exiting) !== 0;
  });
}

/** The pid of a process's parent, undefined when the process is gone. */
export function parentPid(pid: number): number | undefined {
  const parent = statFields(pid)?.[1];
  return parent === undefined ? undefined : Number(parent);
}

/** Leaves out the processes whose parent is in the list too. */
export function topLevelPids(pids: readonly number[]): number[] {
  return pids.filter((pid) => !pids.includes(parentPid(pid) ?? 0));
}

/** The fields of /proc/PID/stat (or PID/task/TID) behind the program's name (proc(5)): state, parent, ... */
function statFields(pid: number | string): string[] | undefined {
  const stat = procText(`${pid}/stat`);
  return stat === '' ? undefined : stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** Reads a file in /proc. Returns an empty string if it is missing, as when the process is gone. */
export function procText(file: string): string {
  return tryCall(() => readFileSync(`/proc/${file}`, 'utf8')) ?? '';
}

function namesIn(directory: string): string[] {
  return tryCall(() => readdirSync(`/proc/${directory}`)) ?? [];
}

/** Reads a link in /proc. Returns undefined if the process is gone or is a kernel thread. */
export function procLink(link: string): string | undefined {
  return tryCall(() => readlinkSync(`/proc/${link}`));
}

/** USER_HZ, the unit of times in /proc. It is 100 on all current architectures. */
const ticksPerSecond = 100;

/** When a process began, in seconds after boot; undefined when it is gone. */
export function processStartTime(pid: number): number | undefined {
  const identity = identityOf(pid);
  return identity && Number(identity.startTime) / ticksPerSecond;
}

/** Returns the file descriptors of a process and their link targets, without accessing any storage. Empty if the process is gone. */
export function openFiles(pid: number): { readonly fd: string; readonly target: string }[] {
  return namesIn(`${pid}/fd`).map((fd) => ({ fd, target: openFileTarget(pid, fd) ?? '' }));
}

/** The paths of the program and the libraries that a process has loaded, and of other files that it has mapped. */
export function mappedFiles(pid: number): string[] {
  return [...new Set(procText(`${pid}/maps`).match(/\/.*/g))];
}

/** The same files, each with the major:minor of its file system. */
export function mappedFileDevices(pid: number): { readonly path: string; readonly device: string }[] {
  return [...procText(`${pid}/maps`).matchAll(/ (\w+):(\w+) \d+ +(\/.*)/g)].map(([, major, minor, path = '']) => ({
    path,
    device: `${Number(`0x${major}`)}:${Number(`0x${minor}`)}`,
  }));
}

/** Returns the link target of a file descriptor, or undefined if it is closed. */
export function openFileTarget(pid: number, fd: string): string | undefined {
  return procLink(`${pid}/fd/${fd}`);
}

/** Whether the identified process still runs. */
export function isAlive(known: ProcessIdentity): boolean {
  return identityOf(known.pid)?.startTime === known.startTime;
}

/** Lists all PIDs. Throws if /proc cannot be read, because an empty list would wrongly prove that nothing runs. */
export function allProcesses(): number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
}

/** A process, its parent, that one's parent and so on. */
export function ancestors(first = process.pid): number[] {
  const line: number[] = [];
  for (let pid: number | undefined = first; pid; pid = parentPid(pid)) line.push(pid);
  return line;
}

/**
 * Signals a process, or a process group if `pid` is negative. Ignores one that is gone. Throws other system errors. It logs nothing, so use
 * signalProcesses for any process that is not our own child.
 */
export function killProcess(pid: number, signal: NodeJS.Signals = 'SIGKILL'): void {
  tryCall(() => process.kill(pid, signal), 'ESRCH');
}
