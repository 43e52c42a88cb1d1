import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  acceptedCount,
  atOwnAddresses,
  openConnections,
  type TcpConnection,
  tickle,
} from '../../host/network/connections';
import { endangeredProcesses } from '../../host/storage/disk-holders';
import { sharedStorage, storageLimitMs } from '../../host/storage/storage';
import { Deadline } from '../../ocf/deadline';
import { messageOf, succeeds } from '../../ocf/failure';
import { publishRecord } from '../../pacemaker/attribute-records';
import { pacemakerRuns } from '../../pacemaker/installation';
import { nodeAttributes } from '../../pacemaker/node-attributes';
import { roleStateDirectory } from '../../role-state/role-state';
import { attachedSet } from '../../xcat/attached';
import { nfsChangeSaver } from '../nfs/saved-clients';
import { noRequests, publishRequests, runningRequests } from '../xcatd/requests';

// The program of xcatha-clients.service. A monitor would be too slow for this: in a boot storm, nearly every open connection is
// younger than a monitor's interval.
//
// The stock portblock agent lists connections only in its monitor, which misses most downloads of a boot storm, and needs iptables rules
// for each port.

const connectionsEveryMs = 200;
const requestsEveryMs = 1000;
const nfsEveryMs = 500;
const holdersEveryMs = 10_000;
/** The pause after each round of tickles. A peer may miss one, or still send its answer to the previous node. */
const ticklePausesMs = [600, 1000, 2000, 4000, 0];

type LogLine = (line: string) => void;

/** Resets the previous active node's connections, and tracks this node's connections, requests and NFS clients until `stop`. */
export async function trackClients(stop: AbortSignal, say: LogLine): Promise<void> {
  const directory = attachedSet()?.directory;
  if (directory === undefined) return;
  const list = new ConnectionList(directory, say);
  let inherited = await list.read();
  const reset = resetConnections(inherited, stop, say).then(() => {
    if (!stop.aborted) inherited = [];
  });
  // Inherited connections stay listed until they are reset, in case the management node moves again at once.
  const others = [trackRequests(stop), trackDiskHolders(directory, stop), trackNfs(stop, say)];
  await Promise.all([reset, trackConnections(list, () => inherited, stop), ...others]);
}

async function resetConnections(connections: readonly TcpConnection[], stop: AbortSignal, say: LogLine): Promise<void> {
  const count = atOwnAddresses(connections).length;
  if (count > 0) say(`resetting up to ${count} connections of the previous active node`);
  try {
    for (const pauseMs of ticklePausesMs) {
      // A further virtual address may arrive between two rounds.
      const own = atOwnAddresses(connections);
      if (own.length > 0) await tickle(own);
      if (!(await pause(pauseMs, stop))) return;
    }
  } catch (error) {
    say(`connections were not reset, so their clients wait for a timeout: ${messageOf(error)}`);
  }
}

async function trackConnections(
  list: ConnectionList,
  inherited: () => TcpConnection[],
  stop: AbortSignal,
): Promise<void> {
  let seen = '';
  for (let isLast = false; ; ) {
    const now = `${acceptedCount()} ${inherited().length}`;
    let scanMs = 0;
    if (now !== seen || isLast) {
      const began = performance.now();
      const connections = [...new Set([...inherited(), ...openConnections()])];
      scanMs = performance.now() - began;
      if (await list.save(connections)) seen = now;
    }
    if (isLast) return;
    // With many thousands of connections, limit scanning to a tenth of the time.
    isLast = !(await pause(Math.max(connectionsEveryMs, 10 * scanMs), stop));
  }
}

/** Publishes each change of the running requests until `stop`. A publication that fails is repeated in the next round. */
export async function trackRequests(stop: AbortSignal): Promise<void> {
  let published: string | undefined;
  let requests = noRequests;
  let seen: number[] = [];
  do {
    // A request gets its title some time after its connection was accepted.
    seen = [...seen.slice(-10), acceptedCount()];
    if (published === undefined || requests.count > 0 || seen[0] !== seen.at(-1)) requests = runningRequests();
    const key = [requests.count, ...requests.oldest.map(({ pid }) => pid)].join();
    if (key !== published && pacemakerRuns()) published = (await publishRequests(requests)) ? key : undefined;
  } while (await pause(requestsEveryMs, stop));
  if (published !== '0' && pacemakerRuns()) await publishRequests(noRequests);
}

/** Publishes the processes that a move may end, for a move that is planned on the other node. */
export async function trackDiskHolders(directory: string, stop: AbortSignal): Promise<void> {
  let published: string | undefined;
  do {
    const names = await endangeredProcesses(directory).catch(() => []);
    if (names.join() === published || !pacemakerRuns()) continue;
    if (await succeeds(publishRecord(nodeAttributes.diskHolders, names, Deadline.in(5000)))) published = names.join();
  } while (await pause(holdersEveryMs, stop));
}

async function trackNfs(stop: AbortSignal, say: LogLine): Promise<void> {
  const saveChanges = nfsChangeSaver();
  let isFailing = false;
  do {
    try {
      await saveChanges();
      isFailing = false;
    } catch (error) {
      if (!isFailing) say(`NFS exports and clients are not saved for the next active node: ${messageOf(error)}`);
      isFailing = true;
    }
  } while (await pause(isFailing ? 10 * nfsEveryMs : nfsEveryMs, stop));
}

/** Returns false if it was ended by `stop`. */
function pause(ms: number, stop: AbortSignal): Promise<boolean> {
  return sleep(ms, true, { signal: stop }).catch(() => false);
}

/** The file with a connection on each line. It is overwritten in place, which is cheap, so an empty line marks its end. */
class ConnectionList {
  private readonly path: string;
  private saved: string | undefined;
  private isFailing = false;

  constructor(
    private readonly directory: string,
    private readonly say: LogLine,
  ) {
    this.path = join(roleStateDirectory(directory), 'connections');
  }

  async read(): Promise<TcpConnection[]> {
    const text = await sharedStorage(this.directory, Deadline.in(storageLimitMs))
      .read(this.path)
      .catch((error: unknown) =>
        this.say(`the connections of the previous active node are unknown: ${messageOf(error)}`),
      );
    const lines = `${text ?? ''}\n`.split('\n');
    return lines.slice(0, lines.indexOf(''));
  }

  /** Returns whether the list is on the disk. */
  async save(connections: readonly TcpConnection[]): Promise<boolean> {
    const { directory, path } = this;
    const text = [...connections, '', ''].join('\n');
    if (text === this.saved) return true;
    const deadline = Deadline.in(storageLimitMs);
    try {
      const found = await sharedStorage(directory, deadline).overwrite(path, text, { sync: true });
      if (!found) await sharedStorage(directory, deadline).write(path, text);
      this.saved = text;
      this.isFailing = false;
    } catch (error) {
      if (!this.isFailing) this.say(`open connections are not saved for the next active node: ${messageOf(error)}`);
      this.isFailing = true;
    }
    return !this.isFailing;
  }
}
