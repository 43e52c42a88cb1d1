import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { openSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { configurationDirectory } from '../database/cfgloc';
import { readSite } from '../database/site';
import { pause } from '../system/pause';
import { schemaModules } from '../system/schema-modules';
import { startWorker } from './child';
import { InstallMonitor } from './install-monitor';
import { Requests } from './requests';
import { endOlderDaemon, takePort } from './takeover';
import { stopTftpd } from './tftpd';
import { titles } from './titles';

/** How long the real daemon takes to end after the last request (ms). */
const ENDING = 1200;
/** How many requests may be under way, unless site.xcatmaxconnections says it. */
const CONNECTIONS = 64;
/** The real UDP listener deletes it as soon as the daemon is told to stop. */
const UDP_PID_FILE = '/run/xcat/udpservice.pid';

/** `xcatd: SSL listener`: starts the workers, serves clients on site.xcatdport and ends in order on TERM. */
export async function runMainProcess(): Promise<void> {
  const pidFile = process.env.XCATD_PID_FILE ?? '/run/xcatd.pid';
  // The real daemon loads them once, when it starts, and has the files open that they keep open.
  const modules = schemaModules();
  for (const file of modules) openSync(file, 'r');
  process.env.XCATD_MODULES = JSON.stringify(modules);
  await endOlderDaemon();
  const site = await readSite();
  // Without a port for one of these two, the real daemon runs without it.
  const hasInstallPort = Number(site.get('xcatiport')) > 0;
  const hasLogPort = !Number.isNaN(Number(site.get('xcatlport') ?? 0));
  const installMonitor = new InstallMonitor();
  const [workers] = await Promise.all([
    Promise.all([
      startWorker(titles.database),
      startWorker(titles.udp),
      ...(hasLogPort ? [startWorker(titles.commandLog)] : []),
    ]),
    hasInstallPort && installMonitor.start(),
  ]);
  process.env.XCATD_CERTIFICATES = `${site.get('xcatconfdir') || configurationDirectory}/cert`;
  const requests = new Requests(Number(site.get('xcatmaxconnections')) || CONNECTIONS);
  const server = createServer({ allowHalfOpen: true }, (socket) => requests.accept(socket));
  await takePort(server, Number(site.get('xcatdport')));
  writeFileSync(pidFile, `${process.pid}\n`);
  writeFileSync(UDP_PID_FILE, `${workers[1].pid}\n`);
  const hurry = new AbortController();
  let signals = 0;
  process.on('SIGTERM', () => {
    signals++;
    if (signals === 1) {
      const all = [...workers, installMonitor.release() ?? []].flat();
      void endInOrder(server, requests, all, pidFile, hurry.signal);
    }
    // The second one is systemd's own, right after that of ExecStop. On a busy machine it comes during the last wait.
    if (signals > 2) hurry.abort();
  });
  process.stdout.write('SUCCESS\n');
}

async function endInOrder(
  server: Server,
  requests: Requests,
  workers: readonly ChildProcess[],
  pidFile: string,
  hurry: AbortSignal,
): Promise<void> {
  server.close();
  rmSync(UDP_PID_FILE, { force: true });
  // The ports for compute nodes close at once, however long the requests take.
  for (const worker of workers) if (worker.spawnargs[0] === titles.installMonitor) void end(worker);
  await requests.allDone();
  // A worker that does not end (stopped, say) holds everything up: systemd kills it all after its own time limit.
  await Promise.all(workers.map(end));
  stopTftpd();
  // It waits for its in.tftpd, for a fixed time, unless a further signal ends that.
  if (!hurry.aborted) await Promise.race([pause(ENDING), once(hurry, 'abort')]);
  rmSync(pidFile, { force: true });
  process.exit(0);
}

function end(worker: ChildProcess): Promise<void> {
  if (worker.exitCode !== null || worker.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    worker.once('exit', () => resolve());
    worker.kill('SIGTERM');
  });
}
