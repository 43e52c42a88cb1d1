import type { DatabaseContext } from '../database/database';
import { databaseFor } from '../database/engines';
import { unitProcesses } from '../host/programs/unit-processes';
import { startUnit, stopUnit } from '../host/programs/units';
import { Deadline } from '../ocf/deadline';
import { noLog } from '../ocf/log';
import { catalogue, roleUnits, serviceNames, unitsOf } from '../services/catalogue';
import { engineOf } from '../xcat/cfgloc';
import { databaseInUse } from '../xcat/client';
import type { DatabaseEngine } from '../xcat/layout';
import { xcatdUnit } from '../xcat/layout';

const stopLimitMs = 60_000;
const gracefulStopMs = 40_000;
/** xcatd is up within 3 s (docs/xcat.md, section 1); with a database that is slow to recover it takes longer. */
const xcatdLimitMs = 120_000;
/** A database may have a long log to replay, or many pages to write before it stops. */
const databaseLimitMs = 600_000;

/** The units that hold xCAT's data open. The NFS server also serves this node's own exports, and has no process to wait for. */
function unitsWithData(): string[] {
  return roleUnits().filter((unit) => !unitsOf('nfs').includes(unit));
}

/** Those of the management node's units that run now, the database's first, in starting order. */
export function runningServices(database: DatabaseEngine): string[] {
  const services = unitsWithData().filter((unit) => unitProcesses(unit).length > 0);
  return [...databaseFor(database).runningUnits(), ...services];
}

/** Units that any node may run and that do not run now: the management node starts them, and its stop leaves them running. */
export function idleUnits(): string[] {
  const everywhere = serviceNames.filter((name) => catalogue[name].supervisor === 'node');
  return everywhere.flatMap(unitsOf).filter((unit) => unitProcesses(unit).length === 0);
}

/** All units that would bring the management node up at boot. */
export function bootUnits(database: DatabaseEngine): string[] {
  return [...databaseFor(database).bootUnits(), ...roleUnits()];
}

/** Stops the services in reverse order, then the database, and verifies each stop. @throws Failure `unit-stop`, `db-stays`. */
export async function stopServices(database: DatabaseEngine, progress: (text: string) => void): Promise<void> {
  for (const unit of unitsWithData().reverse()) {
    if (unitProcesses(unit).length > 0) progress(`stopping ${unit}`);
    await stopUnit(unit, Deadline.in(stopLimitMs), gracefulStopMs);
  }
  const engine = databaseFor(database);
  for (const unit of engine.runningUnits()) {
    progress(`stopping ${unit}`);
    await stopUnit(unit, Deadline.in(databaseLimitMs), databaseLimitMs / 2);
  }
  await engine.stop(databaseContext());
}

/** Starts the database, then xcatd. @throws Failure `unit-start`, `xcatd-silent`, `db-*`; Error if xcatd uses another database. */
export async function startXcatd(database: DatabaseEngine): Promise<void> {
  await databaseFor(database).start(databaseContext());
  const deadline = Deadline.in(xcatdLimitMs);
  await startUnit(xcatdUnit, deadline);
  const { engine } = await databaseInUse(deadline);
  if (engineOf(engine) !== database) throw new Error(`xcatd uses the database ${engine}, expected ${database}`);
}

/** @throws Failure `unit-stop`. */
export async function stopXcatd(): Promise<void> {
  await stopUnit(xcatdUnit, Deadline.in(xcatdLimitMs), gracefulStopMs);
}

/** The context in which the set-up starts or stops a database. */
export function databaseContext(): DatabaseContext {
  return { deadline: Deadline.in(databaseLimitMs), log: noLog, statementTimeoutMs: 5000, keepsBoot: true };
}
