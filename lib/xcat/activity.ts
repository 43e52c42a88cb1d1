import { hasUnixClients } from '../host/network/ports';
import { hasOurDirectory } from '../host/programs/process-search';
import {
  allProcesses,
  cpuAndIo,
  mappedFiles,
  programName,
  topLevelPids,
  voluntarySwitches,
} from '../host/programs/processes';
import { busyProcessDetector, type DaemonActivity } from './await-answer';
import { parseEngine } from './cfgloc';
import { databaseServers, dbServerPaths, serverEngines } from './database-servers';
import { findXcatProcesses } from './processes';

// What xcatd does while a request waits for it. Every request passes two processes that do one thing at a time: the main one, and
// "DB Access" (docs/xcat.md, section 1).

const mainTitle = 'xcatd: SSL listener';
const requestTitle = 'xcatd SSL: ';
/** The requests that xcatha sends, and a connection that has sent none. They also end when we give them up, which is no progress. */
const ownRequest = /^xcatd SSL: (Instance|lsxcatd|lsdef|tabdump)\b/;
/** While all slots are taken, the main process looks for a free one ten times a second. A connection of ours wakes it less often than this. */
const pollsPerSample = 5;

/** The main process of each xcatd. Its children have the same title until their handshake is complete. */
export function xcatdMainPids(): number[] {
  return topLevelPids(findXcatProcesses((words) => words.startsWith(mainTitle)));
}

/** Returns a function that samples xcatd while our client `command` waits. */
export function xcatdActivity(command: string): () => DaemonActivity {
  const isComputing = busyProcessDetector(cpuAndIo);
  const isPolling = busyProcessDetector(voluntarySwitches, pollsPerSample);
  const isStarved = busyProcessDetector();
  let last = { siteRequests: [] as number[], isInCall: false };
  return () => {
    const main = xcatdMainPids();
    const workers = findXcatProcesses((words) => words.startsWith('xcatd: DB Access'));
    const requests = findXcatProcesses((words) => words.startsWith(requestTitle));
    const siteRequests = findXcatProcesses((words) => words.startsWith(requestTitle) && !ownRequest.test(words));
    const isInCall = hasUnixClients(workers);
    const before = last;
    last = { siteRequests, isInCall };
    const pids = [...main, ...workers].join();
    const backlog = `requests: ${requests.length}`;

    // While a database call is outstanding, no request advances without the database process. That has no housekeeping, so all its work
    // counts, except for the brief calls with which each of our own connections begins.
    if (isInCall) {
      const mayBeOurs = !before.isInCall && siteRequests.length === 0;
      return {
        progress: mayBeOurs ? undefined : `${pids} ${workers.map(cpuAndIo)}`,
        isWorking: isComputing([...workers, ...serverProcesses(workers)]),
        backlog: `${backlog}, in a database call`,
      };
    }

    const hasEndedRequest = before.siteRequests.some((pid) => !requests.includes(pid));
    const areSlotsTaken = isPolling(main) && requests.length > 1;
    const lacksProcessor = isStarved(
      findXcatProcesses((words) => words.startsWith(mainTitle) || words.includes(command)),
    );
    return { progress: pids, isWorking: hasEndedRequest || areSlotsTaken || lacksProcessor, backlog };
  };
}

/** The servers for which the database process has loaded a driver, or all if it shows none. Others, such as Slurm's, explain no wait. */
function serverProcesses(workers: readonly number[]): number[] {
  const drivers = workers.flatMap(mappedFiles).flatMap((path) => /\/auto\/DBD\/(\w+)\//.exec(path)?.[1] ?? []);
  const engines = serverEngines.filter((engine) => drivers.length === 0 || drivers.map(parseEngine).includes(engine));
  return engines.flatMap((engine) => {
    const programs: readonly string[] = databaseServers[engine].programs;
    const [home = '/'] = dbServerPaths(engine).shared;
    return allProcesses().filter((pid) => programs.includes(programName(pid)) && hasOurDirectory(pid, home));
  });
}
