import { statSync } from 'node:fs';
import { resolveLinks } from './host/files/atomic-file';
import { isBelow } from './host/files/paths';
import { unitProcesses } from './host/programs/unit-processes';
import { restartUnit, startUnit, stopUnit } from './host/programs/units';
import { findWriters } from './host/programs/writers';
import { Deadline } from './ocf/deadline';
import { noLog } from './ocf/log';
import type { DatabaseContext } from './resources/database/database';
import { databaseFor } from './resources/database/engines';
import { startService } from './resources/services/actions/start-service';
import {
  catalogue,
  groupUnits,
  isClusterManaged,
  type ServiceName,
  serviceNames,
  unitsOf,
} from './resources/services/catalogue';
import { daemonConfigs } from './resources/services/data/daemon-configs';
import { parseEngine } from './xcat/cfgloc';
import { databaseInUse, type SiteTable } from './xcat/client';
import { type DatabaseEngine, xcatdUnit } from './xcat/layout';

const stopLimitMs = 60_000;
const gracefulStopMs = 40_000;
/** xcatd is up within 3 s (docs/xcat.md, section 1); with a database that is slow to recover it takes longer. */
const xcatdLimitMs = 120_000;
/** A database may have a long log to replay, or many pages to write before it stops. */
const databaseLimitMs = 600_000;

/** The services that hold xCAT's data open. The NFS server also serves this node's own exports, and has no process to wait for. */
function servicesWithData(): ServiceName[] {
  return serviceNames.filter((name) => name !== 'nfs' && isClusterManaged(name));
}

/** DNS, DHCP, TFTP and HTTP, which need neither xcatd nor its database. */
export function networkServices(): ServiceName[] {
  return servicesWithData().filter((name) => catalogue[name].family === 'network');
}

/** The network services that have a file open for writing in these paths, or keep zones, leases or uploads there. */
export function servicesWritingTo(paths: readonly string[], site: SiteTable): ServiceName[] {
  const overlaps = (directory: string) => isBelow(directory, paths) || paths.some((path) => isBelow(path, [directory]));
  const isDirectory = (path: string) => statSync(path, { throwIfNoEntry: false })?.isDirectory();
  // The places are the files that a server reads, and the directories that it writes to.
  const configured = daemonConfigs(site)
    .filter(({ places }) => places.filter(isDirectory).map(resolveLinks).some(overlaps))
    .map(({ service }) => service.name);
  const writers = findWriters(paths);
  const writes = (name: ServiceName) =>
    name === 'tftp'
      ? /(^|\s)(-[A-Za-z]*c|--create)/.test(site.tftpFlags ?? '')
      : configured.includes(name) || writers.some(({ unit = '' }) => unitsOf(name).includes(unit));
  return networkServices().filter(writes);
}

function runs(unit: string): boolean {
  return unitProcesses(unit).length > 0;
}

/** Those of the management node's units that run now, the database's first, in starting order. */
export function runningServices(database: DatabaseEngine): string[] {
  return [...databaseFor(database).runningUnits(), ...servicesWithData().flatMap(unitsOf).filter(runs)];
}

/** Units that any node may run and that do not run now: the management node starts them, and its stop leaves them running. */
export function stoppedPerNodeUnits(): string[] {
  const everywhere = serviceNames.filter((name) => catalogue[name].supervisor === 'node');
  return everywhere.flatMap(unitsOf).filter((unit) => !runs(unit));
}

/** All units that would bring the management node up at boot. */
export function bootUnits(database: DatabaseEngine): string[] {
  return [...databaseFor(database).bootUnits(), ...groupUnits()];
}

/**
 * Stops the database and all services but those that are `kept`, and verifies each stop. The network services answer until the rest has
 * stopped, and DHCP ends before the servers that its offers name. @throws Failure `unit-stop`, `db-stays`.
 */
export async function stopServices(database: DatabaseEngine, kept: readonly ServiceName[] = []): Promise<void> {
  const stopOne = async (name: ServiceName) => {
    for (const unit of unitsOf(name).toReversed()) await stopUnit(unit, Deadline.in(stopLimitMs), gracefulStopMs);
  };
  const stop = (names: ServiceName[]) => Promise.all(names.filter((name) => !kept.includes(name)).map(stopOne));
  const network = networkServices();
  await stop(servicesWithData().filter((name) => name !== 'xcatd' && !network.includes(name)));
  await stop(['xcatd']);
  const engine = databaseFor(database);
  for (const unit of engine.runningUnits()) await stopUnit(unit, Deadline.in(databaseLimitMs), databaseLimitMs / 2);
  await engine.stop(databaseContext());
  await stop(network.filter((name) => !catalogue[name].servesBootFiles));
  await stop(network.filter((name) => catalogue[name].servesBootFiles));
}

/** Starts xcatha's TFTP server in place of the one that has ended with xcatd. @throws Failure as startService. */
export async function startTftp(site: SiteTable): Promise<void> {
  const units = unitsOf('tftp');
  const context = { deadline: Deadline.in(stopLimitMs), log: noLog, retries: 1, retryDelayMs: 0 };
  if (units.length > 0) await startService({ name: 'tftp', units }, site, 'asItIs', context);
}

/** A running TFTP server keeps the directory that it was started on, until it is restarted. @throws Failure `unit-start`. */
export async function restartTftp(): Promise<void> {
  for (const unit of unitsOf('tftp').filter(runs)) await restartUnit(unit, Deadline.in(stopLimitMs));
}

/** Frees the port for xcatd's own TFTP server. @throws Failure `unit-stop`. */
export async function stopTftp(): Promise<void> {
  for (const unit of unitsOf('tftp')) await stopUnit(unit, Deadline.in(stopLimitMs), gracefulStopMs);
}

/** Starts the database, then xcatd. @throws Failure `unit-start`, `xcatd-silent`, `db-*`; Error if xcatd uses another database. */
export async function startXcatd(database: DatabaseEngine): Promise<void> {
  await databaseFor(database).start(databaseContext());
  const deadline = Deadline.in(xcatdLimitMs);
  await startUnit(xcatdUnit, deadline);
  const { engine } = await databaseInUse(deadline);
  if (parseEngine(engine) !== database) throw new Error(`xcatd uses the database ${engine}, expected ${database}`);
}

/** @throws Failure `unit-stop`. */
export async function stopXcatd(): Promise<void> {
  await stopUnit(xcatdUnit, Deadline.in(xcatdLimitMs), gracefulStopMs);
}

/** The context in which a command starts, stops or queries a database. */
export function databaseContext(deadline = Deadline.in(databaseLimitMs)): DatabaseContext {
  return { deadline, log: noLog, statementTimeoutMs: 5000, keepsBoot: true };
}
