import { serverKinds } from '../../database/engines';
import { isInstalled } from '../../host/programs/run';
import { type DatabaseEngine, databaseEngines } from '../../xcat/layout';

/** A program of the system that xcatha calls. Of several names one is enough. */
export interface Tool {
  readonly names: readonly string[];
  /** What it is needed for. */
  readonly purpose: string;
  /** The package that usually has it. */
  readonly from: string;
}

/** Without these an agent cannot do its work on this node. */
export const requiredTools: readonly Tool[] = [
  { names: ['ip'], purpose: 'the virtual address', from: 'iproute2 (iproute)' },
  { names: ['hostname', 'hostnamectl'], purpose: 'the host name', from: 'hostname' },
  { names: ['mount'], purpose: 'attach=bind', from: 'util-linux' },
];

/** Without these, some faults go undetected or some steps take longer. */
export const usefulTools: readonly Tool[] = [
  {
    names: ['arping'],
    purpose: 'finding another host with the virtual address, and announcing the address',
    from: 'iputils-arping (iputils)',
  },
  { names: ['ping'], purpose: 'finding that host where arping cannot', from: 'iputils-ping (iputils)' },
  { names: ['rsync'], purpose: "copying xCAT's data", from: 'rsync' },
  { names: ['openssl'], purpose: "xCAT's certificates", from: 'openssl' },
];

/** The client program for a database engine. Without it xcat-db does not start, or with SQLite cannot detect damage. */
export function databaseTool(engine: DatabaseEngine): Tool {
  if (engine === 'sqlite')
    return { names: ['sqlite3'], purpose: 'backups, and finding damaged tables', from: 'sqlite3 (sqlite)' };
  return { ...serverKinds[engine].client, purpose: "asking xCAT's database" };
}

/** Whether each of these tools is installed, and whether the optional cluster shells crm and pcs are. */
export function toolFacts(): Record<string, boolean> {
  const tools = [...requiredTools, ...usefulTools, ...databaseEngines.map(databaseTool)];
  const names = [...tools.flatMap((tool) => tool.names), 'crm', 'pcs'];
  return Object.fromEntries(names.map((name) => [name, isInstalled(name)]));
}
