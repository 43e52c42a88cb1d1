import { sameIp } from '../../host/network/ip-address';
import { listenersOfPids } from '../../host/network/ports';
import { unitProcesses } from '../../host/programs/unit-processes';
import type { Deadline } from '../../ocf/deadline';
import type { Problem } from '../../ocf/failure';
import {
  cfglocFile,
  cfglocProblem,
  type DatabaseConnection,
  parseCfgloc,
  parseConnection,
  readCfgloc,
} from '../../xcat/cfgloc';
import { databaseServers, type ServerEngine } from '../../xcat/database-servers';
import type { DatabaseFacts } from './diagnosis';
import type { StartedServer } from './server-kind';

// Tells a server that does not answer from a cfgloc that does not lead to it.

/** The connection in cfgloc. */
export interface XcatConnection extends DatabaseConnection {
  /** Why the file is of no use. The other fields are then only good for a login that the server refuses, which is an answer too. */
  readonly problem?: Problem;
}

type Answer = Pick<DatabaseFacts, 'problem' | 'lock'>;

const usualDatabase = 'xcatdb';

/** @throws Failure `storage-*`. */
export async function readXcatConnection(
  engine: ServerEngine,
  deadline: Deadline,
  directory?: string,
): Promise<XcatConnection> {
  const text = await readCfgloc(deadline, directory);
  const location = parseCfgloc(text);
  const connection = parseConnection(text ?? '');
  const problem = cfglocProblem(location, engine);
  if (!problem) return connection;
  const port = (location.engine === engine && connection.port) || databaseServers[engine].port;
  return { host: '127.0.0.1', port, database: usualDatabase, user: 'xcatha', password: '', problem };
}

/** Sends `query` over xCAT's connection. If that has no answer, the server is judged by the same query at its own address and port. */
export async function queryAsXcat(
  connection: XcatConnection,
  server: StartedServer,
  query: (connection: DatabaseConnection) => Promise<Answer>,
): Promise<Answer> {
  if (connection.problem) {
    const answer = await query(await ownConnection(connection, server));
    return isAnswered(answer) && answer.problem?.id !== 'db-starting' ? { problem: connection.problem } : answer;
  }
  const first = await query(connection);
  if (isAnswered(first)) return first;

  const own = await ownConnection(connection, server);
  const difference = differenceText(connection, own);
  if (difference === undefined) return first;
  const atOwn = await query(own);
  if (!isAnswered(atOwn) || atOwn.problem?.id === 'db-starting') return atOwn;

  // The server may have come up between the two queries.
  const second = await query(connection);
  return isAnswered(second) ? second : { problem: { id: 'bad-cfgloc', message: `${cfglocFile} ${difference}` } };
}

function isAnswered({ problem, lock }: Answer): boolean {
  return lock !== undefined || (problem?.id !== 'db-silent' && problem?.id !== 'db-waits');
}

/** The connection with the virtual address, the port on which the server listens, and a database name that its client accepts. */
async function ownConnection(connection: XcatConnection, server: StartedServer): Promise<DatabaseConnection> {
  const { virtualAddressesHere } = await import('../vip/state.js');
  const host = virtualAddressesHere()[0]?.ip ?? connection.host;
  const listeners = listenersOfPids(unitProcesses(server.unit)).filter(({ protocol }) => protocol === 'tcp');
  const ports = listeners.map(({ port }) => port);
  // If this port has worked at the start, it is the server that has changed.
  const isPortRight = ports.includes(connection.port) || server.port === connection.port;
  const port = isPortRight || ports.length === 0 ? connection.port : Math.min(...ports);
  const database = /^\w[\w$.-]*$/.test(connection.database) ? connection.database : usualDatabase;
  return { ...connection, host, port, database };
}

/** Quotes only addresses and ports: where a separator is missing, any other part of the line may be the password. */
function differenceText(named: DatabaseConnection, own: DatabaseConnection): string | undefined {
  if (named.database !== own.database) return 'has a dbname that is no name: check the separators';
  if (named.port !== own.port) return `names port ${named.port}, but the server answers on port ${own.port}`;
  if (named.host === own.host || sameIp(named.host, own.host)) return undefined;
  return `names a host that does not answer; the server answers at ${own.host}`;
}
