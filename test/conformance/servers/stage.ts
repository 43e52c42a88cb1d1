import type { Test } from 'tap';
import { type AgentNode, type CallResult, ends, succeeds } from '../agent-node';
import { mountData, mounted } from '../shareddata/stage';

/** The description of a database server on Debian, for the test cases. */
export interface ServerUnderTest {
  readonly engine: 'postgresql' | 'mariadb';
  /** The product's name. */
  readonly name: string;
  readonly unit: string;
  readonly program: string;
  /** The data directory by its local name. */
  readonly data: string;
  /** The file in it whose first line says the version. */
  readonly versionFile: string;
  /** A version that no server here can work on. */
  readonly otherVersion: string;
  /** A data file that the server needs to start, and the error that the exit reason quotes if it is damaged. */
  readonly vital: { readonly file: string; readonly words: RegExp };
  /** The command that runs SQL as the superuser. */
  sql(text: string, database?: string): string[];
  /** SQL that lowers the connection limit, and SQL that resets it. Both may need a restart. */
  readonly fewConnections: readonly string[];
  readonly manyConnections: readonly string[];
  readonly needsRestart: boolean;
  /** A configuration file that keeps an idle server from reading and writing. Without one it may do so at any time. */
  readonly idleSettings?: { readonly file: string; readonly text: string };
  /** A command that prints "held" and holds a connection for a minute, and the number of them that exhausts the connections. */
  readonly holdConnection: readonly string[];
  readonly connections: number;
  /** The superuser's client, which reads statements for xCAT's database from its input. */
  readonly client: readonly string[];
  /** For each way of locking the table site, the statements of the sessions. Each one waits for the one before it. */
  readonly lockChains: readonly (readonly string[])[];
  /** SQL that counts the superuser's sessions in xCAT's database that have run their statements or wait for a lock. */
  readonly settledSessions: string;
  /** Lines to append to a file, of which the last keeps the server from starting on any host; and on this host only. */
  readonly mistakes: readonly (readonly [file: string, lines: string])[];
  readonly lackOfHost: readonly [file: string, lines: string];
  /** More cases of this server alone. */
  readonly cases: ServerCases;
}

export const agent = 'xcat-db';

/** The cases by title. */
export type ServerCases = Readonly<
  Record<string, (t: Test, agents: AgentNode, server: ServerUnderTest) => Promise<void>>
>;

export function vip({ lab }: AgentNode) {
  return { ip: lab.vip, nic: 'eth0', hostname: lab.vipHostname };
}

export function shared(server: ServerUnderTest) {
  return { directory: mounted, database: server.engine, owner_timeout: '2s' };
}

export function call(
  agents: AgentNode,
  server: ServerUnderTest,
  action: string,
  timeoutMs = 60_000,
): Promise<CallResult> {
  return agents.call(agent, action, { database: server.engine, statement_timeout: '3s' }, { timeoutMs });
}

export function monitor(agents: AgentNode, server: ServerUnderTest, depth = 0): Promise<CallResult> {
  return agents.monitor(agent, { database: server.engine, statement_timeout: '3s' }, depth);
}

/** The fields that all fault records of one situation share for this server. */
export function faulty(server: ServerUnderTest, situation: string) {
  return { agent: `${agent} on ${server.name}`, situation };
}

export async function attach(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  await mountData(agents.node);
  succeeds(t, await agents.call('xcat-shareddata', 'start', shared(server)), 'the data is attached');
}

export async function detach(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  succeeds(t, await agents.call('xcat-shareddata', 'stop', shared(server)), 'the data is detached');
  await agents.node.run(['umount', mounted]);
}

export async function isGone(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  ends(t, await call(agents, server, 'monitor'), 7, undefined, 'probe');
  t.equal((await agents.node.exec(['pgrep', '-x', server.program])).code, 1, 'no process of the server is left');
  const enabled = await agents.node.exec(['systemctl', 'is-enabled', server.unit]);
  t.not(enabled.stdout.trim(), 'enabled', 'it does not start at boot');
}

export async function mainPid(agents: AgentNode, server: ServerUnderTest): Promise<string> {
  return (await agents.node.run(['pgrep', '-o', '-x', server.program])).trim();
}
