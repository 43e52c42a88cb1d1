import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { attempt } from '../../ocf/failure';
import { withFields } from '../files/json';
import { isBelow } from '../files/paths';

/** A process as /proc shows it. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Clock ticks after boot: together with the pid it identifies a process, since pids are reused. */
  readonly startTime: string;
}

/** What was remembered of a process. */
export function asIdentity(value: unknown): ProcessIdentity | undefined {
  return withFields(value, { pid: 'number', startTime: 'string' });
}

/** The command line of a process, its words joined by blanks; empty for one that is gone or a kernel thread. */
export function commandLine(pid: number): string {
  return textOf(`${pid}/cmdline`).replace(/\0+$/, '').replace(/\0/g, ' ').trim();
}

/** The name of the program that a process runs, for messages: its arguments may hold what is not for everybody. */
export function programName(pid: number): string {
  return textOf(`${pid}/comm`).trim();
}

/** Who a pid is now, or undefined when there is no such process or only its remains (a zombie). */
export function identify(pid: number): ProcessIdentity | undefined {
  const fields = statFields(pid);
  if (!fields || fields[0] === 'Z' || fields[0] === 'X') return undefined;
  return { pid, startTime: fields[19] ?? '' };
}

/** Whether a process is stopped (SIGSTOP, or a debugger): it exists, and will not answer. */
export function isSuspended(pid: number): boolean {
  return ['T', 't'].includes(statFields(pid)?.[0] ?? '');
}

/** PF_EXITING of the kernel's linux/sched.h, as /proc/PID/stat shows it: the thread will never run its program again. */
const exiting = 0x4;

/** Whether a process runs its program no more: it is gone, or the kernel is closing its files, which may wait for dead storage. */
export function hasEnded(pid: number): boolean {
  return namesIn(`${pid}/task`).every((thread) => {
    const fields = statFields(`${pid}/task/${thread}`);
    return !fields || fields[0] === 'Z' || fields[0] === 'X' || (Number(fields[6]) & exiting) !== 0;
  });
}

/** The pid of a process's parent, undefined when the process is gone. */
export function parentOf(pid: number): number | undefined {
  const parent = statFields(pid)?.[1];
  return parent === undefined ? undefined : Number(parent);
}

/** The fields of /proc/PID/stat (or PID/task/TID) behind the program's name (proc(5)): state, parent, ... */
function statFields(pid: number | string): string[] | undefined {
  const stat = textOf(`${pid}/stat`);
  return stat === '' ? undefined : stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** A file of a process; empty when that has ended. */
function textOf(file: string): string {
  return attempt(() => readFileSync(`/proc/${file}`, 'utf8')) ?? '';
}

function namesIn(directory: string): string[] {
  return attempt(() => readdirSync(`/proc/${directory}`)) ?? [];
}

/** Where a link of a process leads; undefined when that has ended, or is a thread of the kernel. */
function targetOf(link: string): string | undefined {
  return attempt(() => readlinkSync(`/proc/${link}`));
}

/** USER_HZ, in which /proc counts time; 100 on every architecture that Linux knows in use. */
const ticksPerSecond = 100;

/** When a process began, in seconds after boot; undefined when it is gone. */
export function processStartTime(pid: number): number | undefined {
  const identity = identify(pid);
  return identity && Number(identity.startTime) / ticksPerSecond;
}

/** The open files of a process, and what their links in /proc lead to; none when it has ended. No storage is touched. */
export function openFiles(pid: number): { readonly fd: string; readonly target: string }[] {
  return namesIn(`${pid}/fd`).map((fd) => ({ fd, target: openFileTarget(pid, fd) ?? '' }));
}

/** What one open file of a process leads to; undefined when it is closed. */
export function openFileTarget(pid: number, fd: string): string | undefined {
  return targetOf(`${pid}/fd/${fd}`);
}

/** Whether the identified process still runs. */
export function stillRuns(known: ProcessIdentity): boolean {
  return identify(known.pid)?.startTime === known.startTime;
}

/**
 * The pids of root's processes (root is this account) whose command line satisfies `matches`. Those of other users do not count: anybody can
 * give a process any command line.
 */
export function findProcesses(matches: (commandLine: string) => boolean): number[] {
  return allProcesses().filter((pid) => pid !== process.pid && matches(commandLine(pid)) && isOwn(pid));
}

/** By the real account: the owner of /proc/PID may be root without it (proc(5)). */
function isOwn(pid: number): boolean {
  return /^Uid:\s+(\d+)/m.exec(textOf(`${pid}/status`))?.[1] === String(process.getuid?.());
}

/** The pids of processes whose current directory is in one of these, by the kernel's answer alone: dead storage does not block it. */
export function processesBelow(directories: readonly string[]): number[] {
  return allProcesses().filter((pid) => isBelow(targetOf(`${pid}/cwd`), directories));
}

/** The same for all that have anything there: a directory, a file that is open, their program. */
export function processesUsing(directories: readonly string[]): number[] {
  const isThere = (path: string | undefined) => isBelow(path, directories);
  return allProcesses().filter(
    (pid) =>
      ['cwd', 'root', 'exe'].some((link) => isThere(targetOf(`${pid}/${link}`))) ||
      openFiles(pid).some(({ target }) => isThere(target)),
  );
}

/** Throws when /proc cannot be listed: no answer is no proof that nothing runs. */
export function allProcesses(): number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
}

/** This process, its parent, that one's parent and so on. */
export function ancestors(): number[] {
  const line: number[] = [];
  for (let pid: number | undefined = process.pid; pid; pid = parentOf(pid)) line.push(pid);
  return line;
}

/** Sends a signal to a process, or to a group by its negative number; one that is gone has ended already. Throws other system errors. */
export function killProcess(pid: number, signal: NodeJS.Signals = 'SIGKILL'): void {
  attempt(() => process.kill(pid, signal), 'ESRCH');
}
