import { existsSync } from 'node:fs';
import { putFile, removeDropIn } from '../files/atomic-file';

// Two drop-ins make a socket start and stop with its service. From the moment that systemd is asked to stop the service, the socket
// activates nothing, so clients cannot cancel the stop. Changes take effect when systemd reloads.

/** Both names have their suffix. */
export interface SocketTie {
  readonly socket: string;
  readonly service: string;
}

function dropIns({ socket, service }: SocketTie): [file: string, setting: string][] {
  return [
    [`/etc/systemd/system/${service}.d/xcatha-${socket}.conf`, `Wants=${socket}`],
    [`/etc/systemd/system/${socket}.d/xcatha-${service}.conf`, `PartOf=${service}`],
  ];
}

export function isTied(tie: SocketTie): boolean {
  return dropIns(tie).every(([file]) => existsSync(file));
}

/** Throws system errors. */
export async function tieSocket(tie: SocketTie): Promise<void> {
  for (const [file, setting] of dropIns(tie)) {
    await putFile(file, `# Written by xcatha-setup: the socket runs only with its service.\n[Unit]\n${setting}\n`);
  }
}

/** Throws system errors. */
export function untieSocket(tie: SocketTie): void {
  for (const [file] of dropIns(tie)) removeDropIn(file);
}
