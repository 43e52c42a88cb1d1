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

/** The main process of each xcatd. Its children have the same title until their handshake is complete. */
export function xcatdMainPids(): number[] {
  return topLevelPids(findXcatProcesses((words) => words.startsWith(mainTitle)));
}

/** Returns a function that samples xcatd while our client `command` waits. */
export function xcatdActivity(command: string): () => DaemonActivity {
  // While all slots are taken, the main process looks for a free one ten times a second. Otherwise it sleeps until a client connects.
  const [isComputing, isPolling, isStarved] = [
    busyProcessDetector(cpuAndIo),
    busyProcessDetector(voluntarySwitches),
    busyProcessDetector(),
  ];
  let requests: number[] = [];
  return () => {
    const [main, workers] = [xcatdMainPids(), findXcatProcesses((words) => words.startsWith('xcatd: DB Access'))];
    const before = requests;
    requests = findXcatProcesses((words) => words.startsWith('xcatd SSL: '));
    const [pids, backlog] = [[...main, ...workers].join(), `requests: ${requests.length}`];
    // While a database call is outstanding, no request advances without the database process. That has no housekeeping: all its work counts.
    if (hasUnixClients(workers)) {
      const isWorking = isComputing([...workers, ...serverProcesses(workers)]);
      return { progress: `${pids} ${workers.map(cpuAndIo)}`, isWorking, backlog: `${backlog}, in a database call` };
    }
    const onItsWay = findXcatProcesses((words) => words.startsWith(mainTitle) || words.includes(command));
    const signs = [
      before.some((pid) => !requests.includes(pid)),
      isPolling(main) && requests.length > 1,
      isStarved(onItsWay),
    ];
    return { progress: pids, isWorking: signs.includes(true), backlog };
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
