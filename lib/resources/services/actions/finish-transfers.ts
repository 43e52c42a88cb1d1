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

/** Lets the TFTP or the web server finish its transfers, unless it hangs. It still has to be stopped afterwards. Throws system errors. */
export async function finishTransfers(
  { name, units: [unit = ''] }: ServiceInstance,
  { httpPort = usualPort }: SiteTable,
  deadline: Deadline,
): Promise<void> {
  const listeners = topLevelPids(unitProcesses(unit));
  if (listeners.length === 0 || hasStalled(name)) return;
  const workers = (): number[] => unitProcesses(unit).filter((pid) => !listeners.includes(pid) && !hasEnded(pid));

  const stopGracefully = async (signal: NodeJS.Signals, isBusy: () => boolean): Promise<void> => {
    signalProcesses(listeners, signal, `${name} gets up to ${graceMs / 1000} s to finish its transfers`);
    const hasFinished = await waitUntil(() => !isBusy(), deadline.within(graceMs), 50);
    // Apache's workers now ignore SIGTERM, so one with a request on another port would delay the stop by 9 s.
    const reason = hasFinished
      ? 'has finished its transfers, and is stopping'
      : 'has not finished its transfers in time';
    signalProcesses(workers(), 'SIGKILL', `${name} ${reason}`);
  };

  // in.tftpd has a child for each transfer, which ignores the signal.
  if (name === 'tftp' && workers().length > 0) await stopGracefully('SIGTERM', () => workers().length > 0);

  // A connection without data is idle. The kernel may still be sending a file that Apache has finished with.
  if (name === 'http' && connectionsAtPort(httpPort).some(({ hasData }) => hasData)) {
    const isBusy = (): boolean => connectionsAtPort(httpPort).some(({ hasData, hasProcess }) => hasData || hasProcess);
    await stopGracefully('SIGWINCH', isBusy);
  }
}
