import { acceptsConnections } from '../../../host/network/service-requests';
import { commandLine, openFiles } from '../../../host/programs/processes';
import { sharedStorage } from '../../../host/storage/storage';
import type { Deadline } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { corosyncNodes } from '../../../pacemaker/corosync';
import { dataSetInUse, startedBeforeAttach } from '../../../xcat/attached-data';
import { parseEngine } from '../../../xcat/cfgloc';
import { type DatabaseInUse, databaseInUse, type SiteTable } from '../../../xcat/client';
import { configurationDirectory } from '../../../xcat/layout';
import { nodeRecordFile } from '../../../xcat/records/node-record';
import { pollWorkingSite } from '../../../xcat/working-site';
import type { StartedState } from '../started-services';
import { xcatdProcesses } from './service';

// Whether the right xcatd answers: on the attached data, with the expected database, and on this node alone.

interface ExpectedDatabase {
  readonly database: string;
  readonly databaseHost: string | undefined;
}

/** Asks xcatd over TLS. Returns its site table, and the problem that the answers show, if any. @throws as readWorkingSite; `wrong-data`. */
export async function queryXcatdHealth(
  { site: known, ...expected }: StartedState & ExpectedDatabase,
  deadline: Deadline,
): Promise<{ readonly site: SiteTable; readonly problem: Failure | undefined }> {
  await requireAttachedData(deadline);
  // In parallel: on a busy xcatd each request waits.
  const [inUse, site] = await Promise.all([databaseInUse(deadline), pollWorkingSite(deadline)]);
  const problem = databaseProblem(inUse, expected);
  if (problem || site.master === known.master) return { site, problem };
  const text = `site.master is ${site.master || 'not set'}, but the virtual address is ${known.master}`;
  return { site, problem: new Failure('master-changed', `${text}: chdef -t site master=${known.master}`) };
}

/** Returns a failure if xcatd reports a different database engine or host than expected. */
export function databaseProblem(
  inUse: DatabaseInUse,
  { database, databaseHost }: ExpectedDatabase,
): Failure | undefined {
  if (parseEngine(inUse.engine) !== database) {
    return new Failure('wrong-data', `xcatd works on ${inUse.engine}, expected ${database}; check /etc/xcat/cfgloc`);
  }
  if (databaseHost === undefined || inUse.host === databaseHost) return undefined;
  const text = `xcatd uses the database on host ${inUse.host}, /etc/xcat/cfgloc says ${databaseHost}`;
  return new Failure('wrong-data', text);
}

/**
 * Verifies that xcatd uses the data that is attached now. Its answers do not reveal that: it keeps its table files open from
 * its start, wherever /etc/xcat points now (docs/xcat.md, section 4). So its open files are compared with the current ones. @throws Failure
 * `wrong-data`, `storage-*`.
 */
async function requireAttachedData(deadline: Deadline): Promise<void> {
  const pids = xcatdProcesses().filter((pid) => commandLine(pid).startsWith('xcatd: '));
  if (pids.some(startedBeforeAttach)) {
    const text = 'xcatd was started before the shared data was attached, and still uses the local data';
    throw new Failure('wrong-data', text);
  }
  const open = new Map(pids.flatMap(openTables));
  const names = [...open.keys()];
  // Stat the directory too: if xcatd has no table open, hung storage would otherwise look like an unresponsive xcatd.
  const asked = [configurationDirectory, ...names, ...new Set(open.values())];
  const words = ['/usr/bin/stat', '-L', '--format=%d:%i %n', '--', ...asked];
  const { stdout } = await sharedStorage(configurationDirectory, deadline).run(words);
  const files = new Map(stdout.split('\n').map((line) => line.split(' ').reverse() as [string, string]));
  // A file that was closed meanwhile has no line; a missing table shows in xcatd's own answer.
  const isReplaced = (name: string) => {
    const own = files.get(name);
    const there = files.get(open.get(name) ?? '');
    return own !== undefined && there !== undefined && own !== there;
  };
  const other = names.find(isReplaced);
  if (other === undefined) return;
  const what = `${open.get(other)} has been replaced since it was opened`;
  throw new Failure('wrong-data', `xcatd is not using the tables in ${configurationDirectory}: ${what}`);
}

/** Whether xcatd works on SQLite's tables. It need not answer for that, as it may not with the ports and the policy that those have. */
export function hasSqliteSiteOpen(): boolean {
  return xcatdProcesses()
    .flatMap(openTables)
    .some(([, table]) => table.endsWith('/site.sqlite'));
}

/** Returns the table files that a process has open, each as its path in /proc and the table's path in /etc/xcat. */
function openTables(pid: number): [open: string, table: string][] {
  return openFiles(pid).flatMap(({ fd, target }) => {
    const file = /([^/]+\.sqlite)( \(deleted\))?$/.exec(target)?.[1];
    return file === undefined ? [] : [[`/proc/${pid}/fd/${fd}`, `${configurationDirectory}/${file}`]];
  });
}

const connectTimeoutMs = 1000;

/**
 * Returns a notice if xcatd also runs on another cluster node, where it uses that node's local tables. An upgrade of xCAT starts it on
 * every node (docs/xcat.md, section 8). No monitor runs on a passive node, so the active node checks over the network.
 */
export async function xcatdOnOtherNodeNotice(
  thisNode: string | undefined,
  { services, site }: StartedState,
  deadline: Deadline,
): Promise<string[]> {
  if (thisNode === undefined || !services.some(({ name }) => name === 'xcatd')) return [];
  const answers = corosyncNodes().map(async ({ name, address }) => {
    if (name === undefined || name === thisNode || address === undefined) return [];
    const listens = await acceptsConnections(address, site.xcatdPort, connectTimeoutMs);
    return listens && (await isSetUp(name, deadline)) ? [name] : [];
  });
  const answeringNodes = (await Promise.all(answers)).flat();
  if (answeringNodes.length === 0) return [];
  const cause = `xcatd's port ${site.xcatdPort} is open on passive node ${answeringNodes.join(', ')}`;
  return [`${cause}: stop xcatd there, or whatever else listens; an upgrade of xCAT starts it`];
}

/** A host keeps its own xcatd until its set-up. If the storage does not answer, it counts as set up. */
async function isSetUp(node: string, deadline: Deadline): Promise<boolean> {
  const directory = dataSetInUse()?.directory;
  return (
    directory === undefined ||
    nodeRecordFile(directory, node)
      .read(deadline)
      .then(Boolean, () => true)
  );
}
