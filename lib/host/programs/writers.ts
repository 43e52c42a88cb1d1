import { lstatSync, statSync } from 'node:fs';
import { tryCall } from '../../ocf/failure';
import { isBelow } from '../files/paths';
import { isHostFile } from './process-search';
import { allProcesses, ancestors, openFiles, openFileTarget, procLink, procText, programName } from './processes';

/** A process that would go on writing to a path's old content after something is mounted over the path. */
export interface Writer {
  readonly pid: number;
  readonly program: string;
  /** Its service unit, without `.service`. */
  readonly unit: string | undefined;
  /** The file that it has open for writing, or its current directory. */
  readonly place: string;
  /** The link in /proc/PID that leads there. */
  readonly link: string;
}

/** The processes that have a file in these paths open for writing, or their current directory there. No storage is touched. */
export function findWriters(paths: readonly string[]): Writer[] {
  return allProcesses().flatMap((pid) => {
    const file = openFiles(pid).find(
      ({ fd, target }) => isBelow(target, paths) && isWritable(pid, fd) && isHostFile(pid, `fd/${fd}`),
    );
    const place = file?.target ?? procLink(`${pid}/cwd`);
    if (place === undefined || !isBelow(place, paths)) return [];
    if (!file && !isHostFile(pid, 'cwd')) return [];
    return [{ pid, program: programName(pid), unit: processUnit(pid), place, link: file ? `fd/${file.fd}` : 'cwd' }];
  });
}

/** This process, those that have started it, and those that read their output from a pipe, such as tee. All end only after it. */
export function pipelinePids(): Set<number> {
  const found = new Set(ancestors());
  const inputs = allProcesses().map((pid) => ({ pid, input: openFileTarget(pid, '0') }));
  for (const caller of found) {
    const outputs = ['1', '2'].map((fd) => openFileTarget(caller, fd));
    for (const { pid, input } of inputs) if (input?.startsWith('pipe:') && outputs.includes(input)) found.add(pid);
  }
  return found;
}

/** Whether the name of a writer's place now leads elsewhere, because something was mounted over it. */
export function isHiddenByMount({ pid, link, place }: Writer): boolean {
  const held = tryCall(() => statSync(`/proc/${pid}/${link}`));
  const named = tryCall(() => statSync(place));
  return held !== undefined && held.nlink > 0 && (held.dev !== named?.dev || held.ino !== named.ino);
}

/** The link of a file descriptor has the mode in which the file was opened. */
export function isWritable(pid: number, fd: string): boolean {
  return ((tryCall(() => lstatSync(`/proc/${pid}/fd/${fd}`).mode) ?? 0) & 0o200) !== 0;
}

/** The service unit of a process, without `.service`. */
export function processUnit(pid: number): string | undefined {
  const groups = procText(`${pid}/cgroup`);
  return /:\/system\.slice\/(?:[^/\n]+\.slice\/)*([^/\n]+)\.service(?:\/|$)/m.exec(groups)?.[1];
}
