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

/** Without these something is not noticed, or takes longer. */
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

/** What the engine needs of client programs: without it xcat-db does not start, or with SQLite does not see damage. */
export function databaseTool(engine: DatabaseEngine): Tool {
  if (engine === 'sqlite')
    return { names: ['sqlite3'], purpose: 'backups, and finding damaged tables', from: 'sqlite3 (sqlite)' };
  return { ...serverKinds[engine].client, purpose: "asking xCAT's database" };
}

/** Which of all these are there, and which shell over Pacemaker's tools; none of those is needed. */
export function toolFacts(): Record<string, boolean> {
  const tools = [...requiredTools, ...usefulTools, ...databaseEngines.map(databaseTool)];
  const names = [...tools.flatMap((tool) => tool.names), 'crm', 'pcs'];
  return Object.fromEntries(names.map((name) => [name, isInstalled(name)]));
}
