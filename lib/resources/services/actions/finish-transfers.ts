import { connectionsAtPort } from '../../../host/network/connections';
import { hasEnded, topLevelPids } from '../../../host/programs/processes';
import { signalProcesses } from '../../../host/programs/signals';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { hasStalled } from '../../../host/stall';
import { type Deadline, waitUntil } from '../../../ocf/deadline';
import type { SiteTable } from '../../../xcat/client';
import { usualPort } from '../http';
import type { ServiceInstance } from '../selection';

// Firmware does not repeat a download that is cut off, so a stop gives those under way a moment. Meanwhile the servers do not listen.
// The virtual address suppresses the refusals, so new clients keep asking until the next node answers.

const graceMs = 2000;

/** Throws system errors. */
export async function finishTftpTransfers(
  service: ServiceInstance,
  _site: SiteTable,
  deadline: Deadline,
): Promise<void> {
  const server = runningServer(service);
  // in.tftpd has a child for each transfer, which ignores the signal.
  if (server && server.workers().length > 0)
    await stopGracefully(server, 'SIGTERM', () => server.workers().length > 0, deadline);
}

/** Throws system errors. */
export async function finishHttpTransfers(
  service: ServiceInstance,
  { httpPort = usualPort }: SiteTable,
  deadline: Deadline,
): Promise<void> {
  const server = runningServer(service);
  // A connection without data is idle. The kernel may still be sending a file that Apache has finished with.
  if (!server || !connectionsAtPort(httpPort).some(({ hasData }) => hasData)) return;
  const isBusy = (): boolean => connectionsAtPort(httpPort).some(({ hasData, hasProcess }) => hasData || hasProcess);
  await stopGracefully(server, 'SIGWINCH', isBusy, deadline);
}

interface Server {
  readonly name: string;
  readonly listeners: readonly number[];
  readonly workers: () => number[];
}

/** Undefined if it does not run, or hangs. */
function runningServer({ name, units: [unit = ''] }: ServiceInstance): Server | undefined {
  const listeners = topLevelPids(unitProcesses(unit));
  if (listeners.length === 0 || hasStalled(name)) return undefined;
  const workers = (): number[] => unitProcesses(unit).filter((pid) => !listeners.includes(pid) && !hasEnded(pid));
  return { name, listeners, workers };
}

/** The unit still has to be stopped afterwards. */
async function stopGracefully(
  { name, listeners, workers }: Server,
  signal: NodeJS.Signals,
  isBusy: () => boolean,
  deadline: Deadline,
): Promise<void> {
  signalProcesses(listeners, signal, `${name} gets up to ${graceMs / 1000} s to finish its transfers`);
  const hasFinished = await waitUntil(() => !isBusy(), deadline.within(graceMs), 50);
  // Apache's workers now ignore SIGTERM, so one with a request on another port would delay the stop by 9 s.
  const reason = hasFinished ? 'has finished its transfers, and is stopping' : 'has not finished its transfers in time';
  signalProcesses(workers(), 'SIGKILL', `${name} ${reason}`);
}
