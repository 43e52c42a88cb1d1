import { join } from 'node:path';
import {
  acceptedConnectionCount,
  filterByLocalIp,
  remoteConnections,
  sendTickleAcks,
  type TcpConnection,
} from '../../../host/network/connections';
import { sharedStorage, storageTimeoutMs } from '../../../host/storage/storage';
import { Deadline, sleep } from '../../../ocf/deadline';
import { errorText, succeeds } from '../../../ocf/failure';
import { thisNode } from '../../../pacemaker/access';
import { publishRecord } from '../../../pacemaker/attribute-records';
import { pacemakerRuns } from '../../../pacemaker/installation';
import { attributeOf, nodeAttributes } from '../../../pacemaker/node-attributes';
import { attachedPaths, dataSetInUse } from '../../../xcat/attached-data';
import { savedStateDirectory } from '../../saved-state/saved-state';
import { processesEndedByMove } from '../../shared-data/disk-users';
import { nfsChangeSaver } from '../nfs/saved-clients';
import { renewHold } from '../xcatd/request-hold';
import { noRequests, publishRequests, runningRequests, withWriters } from '../xcatd/requests';
import { fileWriterWatch } from './file-writers';

// The program of xcatha-clients.service. A monitor would be too slow for this: in a boot storm, nearly every open connection is
// younger than a monitor's interval.
//
// The stock portblock agent lists connections only in its monitor, which misses most downloads of a boot storm, and needs iptables rules
// for each port.

const connectionsEveryMs = 200;
const requestsEveryMs = 1000;
/** For how many rounds after a request a move may still ask for a hold. */
const holdRounds = 15;
const nfsEveryMs = 500;
const holdersEveryMs = 10_000;
/** The pause after each round of tickles. A peer may miss one, or still send its answer to the previous node. */
const ticklePausesMs = [600, 1000, 2000, 4000, 0];

type LogLine = (line: string) => void;

/** Resets the previous active node's connections, and tracks this node's connections, requests and NFS clients until `stop`. */
export async function trackClients(stop: AbortSignal, say: LogLine): Promise<void> {
  const directory = dataSetInUse()?.directory;
  if (directory === undefined) return;
  let inherited = await readConnections(directory, say);
  const reset = resetConnections(inherited, stop, say).then(() => {
    if (!stop.aborted) inherited = [];
  });
  // Inherited connections stay listed until they are reset, in case the management node moves again at once.
  const others = [trackXcatdRequests(directory, stop), trackDiskHolders(directory, stop), trackNfs(stop, say)];
  await Promise.all([reset, trackConnections(directory, () => inherited, stop, say), ...others]);
}

async function resetConnections(connections: readonly TcpConnection[], stop: AbortSignal, say: LogLine): Promise<void> {
  const count = filterByLocalIp(connections).length;
  if (count > 0) say(`resetting up to ${count} connections of the previous active node`);
  try {
    for (const pauseMs of ticklePausesMs) {
      // A further virtual address may arrive between two rounds.
      const own = filterByLocalIp(connections);
      if (own.length > 0) await sendTickleAcks(own);
      if (!(await sleep(pauseMs, stop))) return;
    }
  } catch (error) {
    say(`connections were not reset, so their clients wait for a timeout: ${errorText(error)}`);
  }
}

async function trackConnections(
  directory: string,
  inherited: () => TcpConnection[],
  stop: AbortSignal,
  say: LogLine,
): Promise<void> {
  const isSaved = saveReporter('open connections', say);
  let saved: string | undefined;
  let savedCounts = '';
  for (let isLast = false; ;) {
    const counts = `${acceptedConnectionCount()} ${inherited().length}`;
    let scanMs = 0;
    if (counts !== savedCounts || isLast) {
      const began = performance.now();
      const connections = [...new Set([...inherited(), ...remoteConnections()])];
      scanMs = performance.now() - began;
      const text = [...connections, '', ''].join('\n');
      if (text !== saved && (await isSaved(writeConnections(directory, text)))) saved = text;
      if (text === saved) savedCounts = counts;
    }
    if (isLast) return;
    // With many thousands of connections, limit scanning to a tenth of the time.
    isLast = !(await sleep(Math.max(connectionsEveryMs, 10 * scanMs), stop));
  }
}

/** Publishes each change of the running requests and writers until `stop`. A publication that fails is repeated in the next round. */
export async function trackXcatdRequests(directory: string, stop: AbortSignal): Promise<void> {
  const findWriters = fileWriterWatch(() => [directory, ...attachedPaths().map(({ path }) => path)]);
  let published: string | undefined;
  let requests = noRequests;
  let seen: number[] = [];
  const relayHold = holdRelay();
  do {
    await relayHold(requests.count > 0);
    // A request gets its title some time after its connection was accepted.
    seen = [...seen.slice(-10), acceptedConnectionCount()];
    if (published === undefined || requests.count > 0 || seen[0] !== seen.at(-1)) requests = runningRequests();
    const all = withWriters(requests, findWriters());
    const key = [all.count, ...all.oldest.map(({ pid }) => pid)].join();
    if (key !== published && pacemakerRuns()) published = (await publishRequests(all)) ? key : undefined;
  } while (await sleep(requestsEveryMs, stop));
  if (published !== '0' && pacemakerRuns()) await publishRequests(noRequests);
}

/** Returns a function that renews the hold on new requests for a move on another node. An idle node does not ask the cluster. */
function holdRelay(): (isBusy: boolean) => Promise<void> {
  let node: string | undefined;
  let former: string | undefined;
  let roundsLeft = 0;
  const readDemand = async () => {
    node ??= await thisNode();
    return (await attributeOf(node, nodeAttributes.requestHold, Deadline.in(5000))) ?? '';
  };
  return async (isBusy) => {
    roundsLeft = isBusy ? holdRounds : roundsLeft - 1;
    const demand = roundsLeft > 0 && pacemakerRuns() ? await readDemand().catch(() => undefined) : undefined;
    // The first value may be that of an earlier move.
    if (demand && former !== undefined && demand !== former) {
      renewHold();
      roundsLeft = holdRounds;
    }
    former = demand;
  };
}

/** Publishes the processes that a move may end, for a move that is planned on the other node. */
export async function trackDiskHolders(directory: string, stop: AbortSignal): Promise<void> {
  let published: string | undefined;
  do {
    const names = await processesEndedByMove(directory).catch(() => undefined);
    if (!names || names.join() === published || !pacemakerRuns()) continue;
    if (await succeeds(publishRecord(nodeAttributes.diskHolders, names, Deadline.in(5000)))) published = names.join();
  } while (await sleep(holdersEveryMs, stop));
}

async function trackNfs(stop: AbortSignal, say: LogLine): Promise<void> {
  const saveChanges = nfsChangeSaver();
  const isSaved = saveReporter('NFS exports and clients', say);
  let pauseMs: number;
  do {
    pauseMs = (await isSaved(saveChanges())) ? nfsEveryMs : 10 * nfsEveryMs;
  } while (await sleep(pauseMs, stop));
}

/** Returns a function that waits for a save, and returns whether it succeeded. It logs only the first of a series of failures. */
function saveReporter(what: string, say: LogLine): (save: Promise<void>) => Promise<boolean> {
  let isFailing = false;
  return async (save) => {
    try {
      await save;
      isFailing = false;
    } catch (error) {
      if (!isFailing) say(`${what} are not saved for the next active node: ${errorText(error)}`);
      isFailing = true;
    }
    return !isFailing;
  };
}

/** The file with a connection on each line. It is overwritten in place, which is cheap, so an empty line marks its end. */
function connectionsFile(directory: string): string {
  return join(savedStateDirectory(directory), 'connections');
}

async function readConnections(directory: string, say: LogLine): Promise<TcpConnection[]> {
  const text = await sharedStorage(directory, Deadline.in(storageTimeoutMs))
    .read(connectionsFile(directory))
    .catch((error: unknown) => say(`the connections of the previous active node are unknown: ${errorText(error)}`));
  const lines = `${text ?? ''}\n`.split('\n');
  return lines.slice(0, lines.indexOf(''));
}

async function writeConnections(directory: string, text: string): Promise<void> {
  const storage = sharedStorage(directory, Deadline.in(storageTimeoutMs));
  const found = await storage.overwrite(connectionsFile(directory), text, { sync: true });
  if (!found) await storage.write(connectionsFile(directory), text);
}
