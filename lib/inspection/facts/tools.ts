import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { agentDefinitions } from '../../cluster/configuration/resources';
import { isInstalled } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { serverKinds } from '../../resources/database/engines';
import { databaseServers, type ServerEngine } from '../../xcat/database-servers';
import type { PackageNames } from '../../xcat/distribution';
import { type DatabaseEngine, databaseEngines } from '../../xcat/layout';
import { loadXcatdModules } from '../../xcat/perl-modules';

/** A program or Perl module of the system that xcatha uses. Of several names one is enough. */
export interface Tool {
  readonly names: readonly string[];
  /** What it is needed for. */
  readonly purpose: string;
  /** The package that has it. */
  readonly from: PackageNames | string;
}

export const rsync: Tool = { names: ['rsync'], purpose: "copying xCAT's data", from: 'rsync' };
export const tar: Tool = { names: ['tar'], purpose: 'backups', from: 'tar' };

/** Without these an agent cannot do its work on this node. */
export const requiredTools: readonly Tool[] = [
  { names: ['ip'], purpose: 'the virtual address', from: { deb: 'iproute2', rpm: 'iproute', suse: 'iproute2' } },
  { names: ['hostname', 'hostnamectl'], purpose: 'the host name', from: 'hostname' },
  { names: ['mount'], purpose: 'attach=bind', from: { deb: 'mount', rpm: 'util-linux' } },
];

/** Without these the management node runs, but some faults go undetected, or a command refuses. */
export const optionalTools: readonly Tool[] = [
  {
    names: ['arping'],
    purpose: 'finding another host with the virtual address, and announcing the address',
    from: { deb: 'iputils-arping', rpm: 'iputils' },
  },
  { names: ['ping'], purpose: 'finding that host if arping fails', from: { deb: 'iputils-ping', rpm: 'iputils' } },
  rsync,
  tar,
  { names: ['openssl'], purpose: "xCAT's certificates", from: 'openssl' },
  {
    names: ['nsupdate'],
    purpose: "the management node's own DNS records",
    from: { deb: 'bind9-dnsutils', rpm: 'bind-utils' },
  },
];

/** The client program for a database engine. Without it xcat-db does not start, or with SQLite cannot detect damage. */
export function databaseTool(engine: DatabaseEngine): Tool {
  if (engine !== 'sqlite') return { ...serverKinds[engine].client, purpose: "asking xCAT's database" };
  return {
    names: ['sqlite3'],
    purpose: "backing up, migrating and checking xCAT's tables",
    from: { deb: 'sqlite3', rpm: 'sqlite', suse: 'sqlite3' },
  };
}

/** Whether each of these programs is installed, and whether the optional cluster shells crm and pcs are. */
export function toolFacts(): Record<string, boolean> {
  const tools = [...requiredTools, ...optionalTools, ...databaseEngines.map(databaseTool)];
  const names = [...tools.flatMap((tool) => tool.names), 'crm', 'pcs'];
  return Object.fromEntries(names.map((name) => [name, isInstalled(name)]));
}

const driverPackages = {
  Pg: { deb: 'libdbd-pg-perl', rpm: 'perl-DBD-Pg' },
  mysql: { deb: 'libdbd-mysql-perl', rpm: 'perl-DBD-MySQL', suse: 'perl-DBD-mysql' },
  MariaDB: { deb: 'libdbd-mariadb-perl', rpm: 'perl-DBD-MariaDB' },
} as const;

/**
 * Perl's driver for a database server; xCAT's packages bring only SQLite's. DBI loads the one that the first `word` of cfgloc names, so
 * DBD::MariaDB does not replace DBD::mysql.
 */
export function dbiDriver(engine: ServerEngine, word: string | undefined): Tool {
  const ofMariadb = word === 'MariaDB' ? word : 'mysql';
  const driver = engine === 'postgresql' ? 'Pg' : ofMariadb;
  const purpose = `xCAT's connection to ${databaseServers[engine].title}`;
  return { names: [`DBD::${driver}`], purpose, from: driverPackages[driver] };
}

/** Like toolFacts, for a Perl module. @throws Error if Perl does not run. */
export async function moduleFacts({ names }: Tool, deadline: Deadline): Promise<Record<string, boolean>> {
  const { loaded } = await loadXcatdModules(names, deadline);
  return Object.fromEntries(names.map((name) => [name, loaded.includes(name)]));
}

/** The agents that are not installed on this node. */
export function missingAgents(): string[] {
  return agentDefinitions
    .map(({ name }) => name)
    .filter((name) => !existsSync(join('/usr/lib/ocf/resource.d/xcat', name)));
}
