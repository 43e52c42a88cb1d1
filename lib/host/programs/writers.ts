import { lstatSync, readlinkSync } from 'node:fs';
import { attempt } from '../../ocf/failure';
import { readLocalFile } from '../files/local-file';
import { isBelow } from '../files/paths';
import { allProcesses, openFiles, programName } from './processes';

/** A process that would go on writing to a path's old content after something is mounted over the path. */
export interface Writer {
  readonly pid: number;
  readonly program: string;
  /** Its service unit, without `.service`. */
  readonly unit: string | undefined;
  /** The file that it has open for writing, or its current directory. */
  readonly place: string;
}

/** The processes that have a file in these paths open for writing, or their current directory there. No storage is touched. */
export function writersOf(paths: readonly string[]): Writer[] {
  return allProcesses().flatMap((pid) => {
    const file = openFiles(pid).find(({ fd, target }) => isBelow(target, paths) && isWritable(pid, fd));
    const place = file?.target ?? attempt(() => readlinkSync(`/proc/${pid}/cwd`));
    if (place === undefined || !isBelow(place, paths)) return [];
    return [{ pid, program: programName(pid), unit: unitOf(pid), place }];
  });
}

/** The link of a file descriptor has the mode in which the file was opened. */
function isWritable(pid: number, fd: string): boolean {
  return ((attempt(() => lstatSync(`/proc/${pid}/fd/${fd}`).mode) ?? 0) & 0o200) !== 0;
}

function unitOf(pid: number): string | undefined {
  const groups = attempt(() => readLocalFile(`/proc/${pid}/cgroup`)) ?? '';
  return /:\/system\.slice\/(?:[^/\n]+\.slice\/)*([^/\n]+)\.service(?:\/|$)/m.exec(groups)?.[1];
}
