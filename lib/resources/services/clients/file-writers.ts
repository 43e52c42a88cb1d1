import { constants } from 'node:fs';
import { uptimeSeconds } from '../../../host/clock';
import { isBelow } from '../../../host/files/paths';
import { isHostFile } from '../../../host/programs/process-search';
import {
  allProcesses,
  isOfLogin,
  openFiles,
  processStartTime,
  procText,
  programName,
} from '../../../host/programs/processes';
import { isWritable } from '../../../host/programs/writers';
import { isClusterProcess } from '../../../host/storage/disk-users';
import type { RunningRequest } from '../xcatd/requests';
import { xcatdProcesses } from '../xcatd/service';

// Commands such as cp and rsync that are writing to the shared data. An open file is no evidence of that, because shells, editors and
// daemons keep some open for ever. So only a process of a login counts, and only while it sends data to a disk.

/** In one look. That is more than an editor or a log writes. */
const leastBytes = 32 * 1024;
/** A writer may pause for this many looks, as between two files, or while it waits for the network. */
const pauseLooks = 5;

/** A path may be shared while the watch runs. */
type SharedPaths = () => readonly string[];

interface LoginProcess {
  readonly bytes: number;
  readonly idleLooks: number;
  readonly writer: RunningRequest | undefined;
}

/** Returns a function that lists the writers, and is to be called every second. It sends no request to the storage. */
export function fileWriterWatch(paths: SharedPaths): () => RunningRequest[] {
  // The other processes are remembered too, so that each is examined only once.
  let known = new Map<number, LoginProcess | undefined>();
  return () => {
    const look = (pid: number) => {
      const former = known.get(pid);
      return former || (!known.has(pid) && isOfLogin(pid)) ? lookAt(pid, paths, former) : undefined;
    };
    known = new Map(allProcesses().map((pid) => [pid, look(pid)]));
    return [...known.values()].flatMap((one) => one?.writer ?? []);
  };
}

function lookAt(pid: number, paths: SharedPaths, former: LoginProcess | undefined): LoginProcess {
  const bytes = Number(/^write_bytes: (\d+)/m.exec(procText(`${pid}/io`))?.[1] ?? 0);
  if (bytes - (former?.bytes ?? 0) >= leastBytes)
    return { bytes, idleLooks: 0, writer: former?.writer ?? asWriter(pid, paths()) };
  const idleLooks = (former?.idleLooks ?? 0) + 1;
  return { bytes, idleLooks, writer: idleLooks <= pauseLooks ? former?.writer : undefined };
}

function asWriter(pid: number, paths: readonly string[]): RunningRequest | undefined {
  const file = openFiles(pid).find(
    ({ fd, target }) => isBelow(target, paths) && isWritable(pid, fd) && !isLog(pid, fd) && isHostFile(pid, `fd/${fd}`),
  );
  // restartxcatd leaves xcatd in the login that ran it.
  if (!file || isClusterProcess(pid) || xcatdProcesses().includes(pid)) return undefined;
  const began = Math.round(Date.now() / 1000 - uptimeSeconds() + (processStartTime(pid) ?? 0));
  return { pid, title: `${programName(pid)} writing ${file.target}`, began, isWriter: true };
}

function isLog(pid: number, fd: string): boolean {
  const flags = /^flags:\s+(\d+)/m.exec(procText(`${pid}/fdinfo/${fd}`))?.[1] ?? '0';
  return (Number.parseInt(flags, 8) & constants.O_APPEND) !== 0;
}
