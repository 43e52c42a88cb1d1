import { existsSync } from 'node:fs';
import { installFile, removeDropIn } from '../files/atomic-file';

// Two drop-ins make a socket start and stop with its service. From the moment that systemd is asked to stop the service, the socket
// activates nothing, so clients cannot cancel the stop. Changes take effect when systemd reloads.

/** Both names have their suffix. */
export interface SocketBinding {
  readonly socket: string;
  readonly service: string;
}

function dropIns({ socket, service }: SocketBinding): [file: string, setting: string][] {
  return [
    [`/etc/systemd/system/${service}.d/xcatha-${socket}.conf`, `Wants=${socket}`],
    [`/etc/systemd/system/${socket}.d/xcatha-${service}.conf`, `PartOf=${service}\nIgnoreOnIsolate=yes`],
  ];
}

export function isSocketBound(tie: SocketBinding): boolean {
  return dropIns(tie).every(([file]) => existsSync(file));
}

/** Throws system errors. */
export async function bindSocketToService(tie: SocketBinding): Promise<void> {
  for (const [file, setting] of dropIns(tie)) {
    await installFile(file, `# Written by xcatha-setup: the socket runs only with its service.\n[Unit]\n${setting}\n`);
  }
}

/** Throws system errors. */
export function unbindSocket(tie: SocketBinding): void {
  for (const [file] of dropIns(tie)) removeDropIn(file);
}
