import fs from 'node:fs';

// Special processes on a simulated machine. Call these only after `machine`, which redirects them and undoes them at the end of the test.

/** Gives a process a mount namespace of its own, in which no path leads to the host's files. */
export function moveToContainer(pid: number): number {
  fs.mkdirSync(`/proc/${pid}/ns`);
  fs.symlinkSync('mnt:[2]', `/proc/${pid}/ns/mnt`);
  return pid;
}

/** From now on no signal ends a process, as if it were blocked on dead storage. Returns the set that collects them as `SIGNAL PID`. */
export function surviveSignals(): Set<string> {
  const sent = new Set<string>();
  Object.assign(process, { kill: (pid: number, signal: string) => sent.add(`${signal} ${pid}`) });
  return sent;
}
