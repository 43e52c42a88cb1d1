import { resolveHosts } from '../../host/names/resolver';
import { databaseContext } from '../../local-services';
import type { Deadline } from '../../ocf/deadline';
import type { ReasonId } from '../../ocf/exit-reasons';
import { errorText } from '../../ocf/failure';
import { corosyncNodes } from '../../pacemaker/corosync';
import { nextStartConfigError } from '../../resources/database/database-server';
import { databaseFor, serverKinds } from '../../resources/database/engines';
import type { FileLocation } from '../../resources/database/provision';
import { provisionerFor } from '../../resources/database/provisioners';
import { querySiteTable, riskySettings } from '../../resources/database/server-kind';
import { unsharedFiles } from '../../resources/database/unshared-files';
import { readXcatConnection } from '../../resources/database/xcat-connection';
import { parseCfgloc, readCfgloc } from '../../xcat/cfgloc';
import { serviceNodes } from '../../xcat/client';
import { type DatabaseEngine, standardPaths } from '../../xcat/layout';
import { readManagementHosts } from '../../xcat/records/management-hosts';
import { afterXcatd } from '../after-xcatd';
import { fact, requiredValue, valueIfKnown } from '../fact';
import type { Settings } from './settings';

/** The result of a test query to xCAT's database from this node. */
interface DatabaseAnswer {
  /** Why the query failed; undefined if it succeeded. */
  readonly problem: string | undefined;
  /** The exit reason that xcat-db would give for a server's problem. */
  readonly id?: ReasonId;
  /** Server settings with which a crash loses committed transactions, or why they could not be read. */
  readonly risks: readonly string[] | Error;
}

/**
 * Queries xCAT's database from this node, as cfgloc specifies. A server is queried over the network, which also proves that the passive
 * node has access. @throws Failure `storage-*`.
 */
export async function queryDatabase(
  engine: DatabaseEngine,
  directory: string | undefined,
  deadline: Deadline,
): Promise<DatabaseAnswer> {
  const context = databaseContext(deadline);
  if (engine === 'sqlite') {
    const problem = await databaseFor(engine).checkDeeply(context).catch(errorText);
    return { problem: typeof problem === 'string' ? problem : problem?.message, risks: [] };
  }
  const connection = await readXcatConnection(engine, deadline, directory);
  if (connection.problem) return { problem: connection.problem.message, id: connection.problem.id, risks: [] };
  const kind = serverKinds[engine];
  const failed = await querySiteTable(kind, connection, context);
  const mistake = failed?.id === 'db-waits' ? undefined : await nextStartConfigError(kind, connection, context);
  if (mistake) return { problem: mistake, id: 'db-config', risks: [] };
  if (failed) return { problem: failed.message, id: failed.id, risks: [] };
  return { problem: undefined, risks: await riskySettings(kind, connection, context).catch((error: Error) => error) };
}

/**
 * The clients of xCAT's database that have no access to its server on this node, or no address to test that for. None with SQLite.
 * @throws Failure `db-provision`, `storage-*`; as readTable if none was found, but the service nodes could not be listed.
 */
export async function clientsWithoutAccess(engine: DatabaseEngine, deadline: Deadline) {
  const provision = provisionerFor(engine);
  if (provision === undefined) return [];
  const hosts = await readManagementHosts(deadline);
  const services = await fact(() => serviceNodes(deadline))();
  const clients = await resolveClients(hosts, valueIfKnown(services) ?? [], afterXcatd(deadline));
  const all = clients.flatMap(({ addresses }) => addresses);
  const out = await provision.withoutAccess(all, afterXcatd(deadline));
  if (out.length === 0) requiredValue(services);
  return clients.filter(
    ({ addresses }) => addresses.length === 0 || addresses.some((address) => out.includes(address)),
  );
}

/** Why the server that is installed here cannot work on the shared data; undefined where it can. @throws Failure `storage-*`. */
export async function serverIncompatibility(
  engine: DatabaseEngine,
  directory: string,
  deadline: Deadline,
): Promise<string | undefined> {
  if (engine === 'sqlite') return undefined;
  const kind = serverKinds[engine];
  const context = databaseContext(deadline);
  for (const server of await kind.dataBelow(directory, deadline)) {
    const problem = await kind.requireFittingVersion(server, context).then(() => undefined, errorText);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/**
 * The files of xCAT's database that do not move with the management node. Before the set-up: those that would not.
 * `directory` is the shared one, once it holds the data. @throws Failure `db-*`, `storage-*`.
 */
export async function findUnsharedFiles(
  settings: Settings | undefined,
  directory: string | undefined,
  isActive: boolean,
  deadline: Deadline,
): Promise<FileLocation[]> {
  const engine = settings?.database ?? parseCfgloc(await readCfgloc(deadline)).engine;
  if (engine === 'other') return [];
  const sharedPaths = settings?.attachments.map(({ path }) => path) ?? standardPaths(engine);
  return unsharedFiles({ engine, sharedPaths, directory, isLocal: isActive || directory === undefined }, deadline);
}

export interface DatabaseClient {
  readonly name: string;
  readonly kind: 'node' | 'service';
  /** Empty if its name did not resolve. */
  readonly addresses: readonly string[];
}

/**
 * The hosts that need access to xCAT's database, from any of their addresses. Each `node` of `members` connects from its own address, even as the
 * management node: the kernel does not send from the virtual one. `service` nodes are known while xcatd answers.
 */
export async function databaseClients(members: readonly string[], deadline: Deadline): Promise<DatabaseClient[]> {
  const services = await serviceNodes(deadline).catch(() => []);
  return resolveClients(members, services, afterXcatd(deadline));
}

/** Finds the addresses of these members of the cluster, and of these service nodes. @throws Failure as resolveHosts. */
function resolveClients(
  members: readonly string[],
  services: readonly string[],
  deadline: Deadline,
): Promise<DatabaseClient[]> {
  const nodes = members.map(async (name): Promise<DatabaseClient> => {
    // corosync may have a network of its own.
    const ring = corosyncNodes().find((node) => node.name === name)?.address;
    return { name, kind: 'node', addresses: await resolveHosts(ring === undefined ? [name] : [name, ring], deadline) };
  });
  // No takeover depends on a service node, so its lookup must not hold up a set-up. `check` reports it as not tested.
  const others = services.map(async (name): Promise<DatabaseClient> => {
    return { name, kind: 'service', addresses: await resolveHosts([name], deadline).catch(() => []) };
  });
  return Promise.all([...nodes, ...others]);
}
