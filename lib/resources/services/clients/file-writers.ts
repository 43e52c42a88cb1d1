import { constants } from 'node:fs';
import { uptimeSeconds } from '../../../host/clock';
import { isBelow } from '../../../host/files/paths';
import { isHostFile } from '../../../host/programs/process-search';
import {
  allProcesses,
  isOfLogin,
  openFiles,
  openFileTarget,
  processStartTime,
  procText,
  programName,
} from '../../../host/programs/processes';
import { isWritable } from '../../../host/programs/writers';
import { isClusterProcess } from '../../../host/storage/disk-users';
import type { RunningRequest } from '../xcatd/requests';
import { xcatdProcesses } from '../xcatd/service';

// Commands such as cp, rsync and dnf that are writing to the shared data. An open file is no evidence of that, because shells, editors and
// daemons keep some open for ever. So only a process of a login counts, and only while it sends data to a disk.

/** So much in one look makes a writer at once. One that writes less has to do so again. */
const burstBytes = 32 * 1024;
/** A writer may pause for this many looks, as between two files, or while it waits for the network. */
const pauseLooks = 10;
const editorSwapFile = /\.sw[a-p]$/;
/** A package manager holds it throughout, and writes nothing while a package's script runs, which may take minutes. */
const packageLock = /\/(\.rpm\.lock|var\/lib\/dpkg\/lock)$/;

/** A path may be shared while the watch runs. */
type SharedPaths = () => readonly string[];

interface LoginProcess {
  readonly bytes: number;
  /** The looks since it wrote anywhere. */
  readonly idleLooks: number;
  /** The looks since it was seen at work in the shared data. */
  readonly unseenLooks: number;
  readonly writer: RunningRequest | undefined;
}

const newProcess: LoginProcess = { bytes: 0, idleLooks: pauseLooks, unseenLooks: 0, writer: undefined };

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

function lookAt(pid: number, paths: SharedPaths, former = newProcess): LoginProcess {
  const bytes = Number(/^write_bytes: (\d+)/m.exec(procText(`${pid}/io`))?.[1] ?? 0);
  const written = bytes - former.bytes;
  const isBurst = written >= burstBytes;
  const isWriting = isBurst || (written > 0 && former.idleLooks < pauseLooks);
  const seen = written > 0 || former.writer ? asWriter(pid, paths(), isWriting) : undefined;
  const unseenLooks = seen || isBurst ? 0 : former.unseenLooks + 1;
  const writer = unseenLooks <= pauseLooks ? (former.writer ?? seen) : undefined;
  return { bytes, idleLooks: written > 0 ? 0 : former.idleLooks + 1, unseenLooks, writer };
}

function asWriter(pid: number, paths: readonly string[], isWriting: boolean): RunningRequest | undefined {
  const file = openFiles(pid).find(
    ({ fd, target }) =>
      isBelow(target, paths) &&
      (isWriting ? isInWork(pid, fd, target) : packageLock.test(target)) &&
      isHostFile(pid, `fd/${fd}`),
  );
  // restartxcatd leaves xcatd in the login that ran it.
  if (!file || isClusterProcess(pid) || xcatdProcesses().includes(pid)) return undefined;
  const began = Math.round(Date.now() / 1000 - uptimeSeconds() + (processStartTime(pid) ?? 0));
  return { pid, title: `${programName(pid)} writing ${file.target}`, began, isWriter: true };
}

/** Whether an open file shows that the process is changing data there: it is locked, or open for writing and no log or swap file. */
function isInWork(pid: number, fd: string, path: string): boolean {
  const details = procText(`${pid}/fdinfo/${fd}`);
  if (/^lock:.* WRITE /m.test(details)) return true;
  const flags = Number.parseInt(/^flags:\s+(\d+)/m.exec(details)?.[1] ?? '0', 8);
  const isLog = (flags & constants.O_APPEND) !== 0 || path === openFileTarget(pid, '2');
  return isWritable(pid, fd) && !isLog && !editorSwapFile.test(path);
}
