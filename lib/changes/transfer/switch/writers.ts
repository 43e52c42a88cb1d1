import { shortListText } from '../../../findings/finding';
import { loggerUnits } from '../../../host/programs/loggers';
import { findWriters, pipelinePids, type Writer } from '../../../host/programs/writers';
import { bootUnits, runningServices } from '../../../local-services';
import { Deadline, pollUntil } from '../../../ocf/deadline';
import type { SetupContext, StepIo } from '../../runner/step';

// A path is not switched while a process has a file open for writing in it, or its working directory there: it would go on writing to the
// side that is no longer used. The plan refuses such a process, and the run waits for one that has come since.

/** How long to wait: for a plan, while services are stopped, while they run, and before giving up a finished first copy. */
export const writerWaitMs = { plan: 3000, outage: 30_000, serving: 60_000, afterCopy: 600_000 };

export type UnitsAndDatabase = Pick<SetupContext, 'units' | 'database'>;
export type ProgressIo = Pick<StepIo, 'progress'> & Partial<Pick<StepIo, 'stop'>>;

/** The writers in these paths. The shell that has started this command cannot leave while we wait, so it does not count. */
export function listWriters(paths: readonly string[]): Writer[] {
  const own = pipelinePids();
  return findWriters(paths).filter(({ pid, link }) => !(link === 'cwd' && own.has(pid)));
}

/** Those of them that xcatha-setup does not stop by itself. xcatd and its TFTP server may have been started without systemd. */
export function unmanagedWriters(paths: readonly string[], { units, database }: UnitsAndDatabase): Writer[] {
  const own = [...units.map(({ name }) => name), ...loggerUnits, ...bootUnits(database), ...runningServices(database)];
  return listWriters(paths).filter(({ program, unit = '' }) => !own.includes(unit) && !/^xcatd|tftpd/.test(program));
}

/** Waits until `find` returns no writer, and names them meanwhile. Returns those that stay. */
export async function awaitWriters(find: () => Writer[], waitMs: number, io?: ProgressIo): Promise<Writer[]> {
  const isOver = (writers: Writer[]) => {
    if (writers.length === 0 || io?.stop?.aborted) return true;
    io?.progress(`waiting up to ${waitMs / 1000} s: ${writersText(writers)}`);
    return false;
  };
  return pollUntil(find, isOver, Deadline.in(waitMs), 250);
}

/** @throws Error that names the writers that stay. */
export async function requireNoWriters(find: () => Writer[], waitMs: number, io: ProgressIo): Promise<void> {
  const writers = await awaitWriters(find, waitMs, io);
  if (writers.length > 0) throw new Error(refusalText(writers));
}

/** The problem for a plan, if the writers that `find` returns stay. */
export async function writerProblems(find: () => Writer[]): Promise<string[]> {
  const writers = await awaitWriters(find, writerWaitMs.plan);
  return writers.length > 0 ? [refusalText(writers)] : [];
}

function refusalText(writers: readonly Writer[]): string {
  return `${writersText(writers)}, and its writes would be lost: let it finish, end it, or leave that directory`;
}

export function writersText(writers: readonly Writer[]): string {
  return shortListText(writers.map(({ program, pid, place }) => `${program} (${pid}) uses ${place}`));
}
