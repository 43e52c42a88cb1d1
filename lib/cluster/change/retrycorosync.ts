import { createSocket } from 'node:dgram';
import { corosyncConf, corosyncNodes, corosyncValues } from '../../host/corosync';
import { readLocalFile } from '../../host/files/localfile';
import { run } from '../../host/programs/run';
import { startUnit } from '../../host/programs/units';
import { Deadline } from '../../ocf/deadline';

// systemd does not restart a corosync that has crashed, and Pacemaker waits for it. As a rule the other node fences this one then. Where that
// node was off itself, both are healthy afterwards, and neither has quorum.

/** Corosync calls the nodes that it misses several times a second. */
const listenMs = 3000;
const startMs = 60_000;

/**
 * Starts corosync again after a crash, as soon as another node calls. Alone this node would have no quorum, and Pacemaker would stop the
 * management node, which runs on without it. @throws Failure `unit-start`.
 */
export async function retryCorosync(say: (text: string) => void): Promise<void> {
  if ((await run('systemctl', ['is-failed', '--quiet', 'corosync'], { timeoutMs: 5000 })).code !== 0) return;
  if (!(await isCalled(readLocalFile(corosyncConf) ?? ''))) return;
  say('corosync has crashed, and another node of the cluster calls: it is started again');
  await startUnit('corosync', Deadline.in(startMs));
}

/** Whether a datagram comes in where corosync would listen, by this configuration. */
export function isCalled(conf: string, limitMs = listenMs): Promise<boolean> {
  const port = Number(corosyncValues(conf, 'totem.interface.mcastport')[0] ?? 5405);
  const isIPv6 = corosyncNodes(conf).some(({ address }) => address?.includes(':'));
  return new Promise((resolve) => {
    const socket = createSocket(isIPv6 ? 'udp6' : 'udp4');
    const end = (called: boolean) => {
      clearTimeout(timer);
      socket.close();
      resolve(called);
    };
    const timer = setTimeout(() => end(false), limitMs);
    socket.once('message', () => end(true));
    // Somebody else has the port, such as a corosync that is just being started.
    socket.once('error', () => end(false));
    socket.bind(port);
  });
}
