import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { listDir } from '../../../host/files/local-file';
import { trimSlash } from '../../../host/files/paths';
import { isInstalled, requireOutput, runToEnd } from '../../../host/programs/run';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { runningStartOrStop, stallTimeoutMs } from '../../../host/stall';
import { sharedStorage } from '../../../host/storage/storage';
import type { Deadline } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { databaseServers, dbServerPaths } from '../../../xcat/database-servers';
import type { Server } from '../server-kind';

// PostgreSQL on distributions with RPM: the distribution's own package, and those of the PostgreSQL project (PGDG). Several versions of
// the latter can be installed side by side, each with its own unit, programs and data directory (docs/xcat.md, section 3).

export const distributionUnit = 'postgresql';

/** The installed PGDG versions that have this program, the newest first. */
export function pgdgVersions(program = 'postgres'): string[] {
  return listDir('/usr')
    .flatMap((name) => /^pgsql-(\d[\d.]*)$/.exec(name)?.[1] ?? [])
    .filter((version) => existsSync(pgdgProgram(version, program)))
    .sort((one, other) => Number(other) - Number(one));
}

export function pgdgProgram(version: string, program: string): string {
  return `/usr/pgsql-${version}/bin/${program}`;
}

/** The version of a PGDG unit; undefined for any other. */
export function pgdgVersionOf(unit: string): string | undefined {
  return /^postgresql-(\d[\d.]*)$/.exec(unit)?.[1];
}

/** The units of all installed servers, the newest PGDG version first. Without any, that of the distribution. */
export function serverUnits(): string[] {
  const pgdg = pgdgVersions().map((version) => `${distributionUnit}-${version}`);
  return pgdg.length === 0 || isInstalled('postgres') ? [...pgdg, distributionUnit] : pgdg;
}

/** The client program. PGDG links it into /usr/bin through `alternatives`, which an administrator may have undone. */
export function psqlProgram(): string {
  const [newest] = isInstalled('psql') ? [] : pgdgVersions('psql');
  return newest === undefined ? 'psql' : pgdgProgram(newest, 'psql');
}

/** Returns a unit's server. The unit may override the default data directory with PGDATA. @throws Failure as runToEnd. */
export async function serverOfUnit(unit: string, deadline: Deadline): Promise<Server> {
  const words = ['show', '--property=Environment', `${unit}.service`];
  // A busy systemd must not fail a start.
  const timeoutMs = runningStartOrStop() ? stallTimeoutMs() : 5000;
  const { stdout } = requireOutput(await runToEnd('systemctl', words, { deadline, timeoutMs }));
  const { data, shared } = dbServerPaths('postgresql');
  const version = pgdgVersionOf(unit);
  const usual = version === undefined ? data : join(shared[0] ?? '', version, 'data');
  return { unit, data: trimSlash(/(?:^|[= ])PGDATA=(\S+)/.exec(stdout)?.[1] ?? usual) };
}

/** A server with a data directory. */
interface Initialized extends Server {
  readonly port: number;
  /** Unix time at which it last wrote its control file, as it does at each checkpoint and shutdown. */
  readonly written: number;
  /** True if it is running, or was not shut down cleanly. */
  readonly hasPidFile: boolean;
}

/**
 * Returns the server that xCAT reaches at `port`. After an upgrade the old data directory remains, with the same port; then the running
 * server is chosen, or else the one that ran last. The choice depends on the data, so both nodes agree whichever versions they have
 * installed. If `directory` is given, the data is read below that shared directory instead of at the local paths.
 * @throws Failure `db-no-server`, `storage-*`.
 */
export async function chooseServer(port: number | undefined, deadline: Deadline, directory = ''): Promise<Server> {
  const installed = serverUnits();
  const [newest = distributionUnit] = installed;
  if (newest === distributionUnit) return serverOfUnit(newest, deadline);
  const units = new Set([...installed, distributionUnit, ...(await unitsWithData(directory, deadline))]);
  const found: Initialized[] = [];
  for (const unit of units) found.push(...(await initialized(await serverOfUnit(unit, deadline), directory, deadline)));
  const atPort = found.filter((server) => server.port === port);
  // The port may also be set in an included file, or by the unit.
  const candidates = (atPort.length > 0 ? atPort : found).sort((one, other) => other.written - one.written);
  const running = directory === '' ? candidates.find(({ unit }) => unitProcesses(unit).length > 0) : undefined;
  const chosen = running ?? lastUsed(candidates);
  return chosen ? { unit: chosen.unit, data: chosen.data } : serverOfUnit(newest, deadline);
}

/**
 * Returns the server that ran last. Refuses to choose if another one crashed earlier: that one may have the newer tables, if the last was
 * only a trial upgrade.
 */
function lastUsed([last, ...older]: readonly Initialized[]): Initialized | undefined {
  const crashed = older.find(({ hasPidFile }) => hasPidFile);
  if (!last || !crashed || last.hasPidFile) return last;
  const advice = `set the parameter unit of xcat-db to ${crashed.unit} or ${last.unit}`;
  throw new Failure('db-no-server', `${advice}: the first was not shut down, the second was used later`);
}

/** The PGDG units whose usual data directory exists, installed on this node or not. */
async function unitsWithData(directory: string, deadline: Deadline): Promise<string[]> {
  const home = `${directory}${dbServerPaths('postgresql').shared[0]}`;
  const { stdout } = await sharedStorage(home, deadline).run(['/bin/ls', '-1', '--', `${home}/`]);
  return stdout.split('\n').flatMap((name) => (/^\d[\d.]*$/.test(name) ? [`${distributionUnit}-${name}`] : []));
}

async function initialized(server: Server, directory: string, deadline: Deadline): Promise<Initialized[]> {
  const data = `${directory}${server.data}`;
  const outputOf = async (words: readonly string[], ...files: string[]) => {
    const paths = files.map((file) => join(data, file));
    return (await sharedStorage(data, deadline).run([...words, '--', ...paths])).stdout;
  };
  const times = await outputOf(['/usr/bin/stat', '--format=%.3Y %n'], 'global/pg_control', 'postmaster.pid');
  const written = /^([\d.]+) .*pg_control$/m.exec(times)?.[1];
  if (written === undefined) return [];
  const settings = await outputOf(['/bin/cat'], 'postgresql.conf', 'postgresql.auto.conf');
  // The last setting counts.
  const port = [...settings.matchAll(/^[ \t]*port[ \t]*=?[ \t]*'?(\d+)/gim)].at(-1)?.[1];
  const hasPidFile = /postmaster\.pid$/m.test(times);
  return [{ ...server, port: Number(port ?? databaseServers.postgresql.port), written: Number(written), hasPidFile }];
}
