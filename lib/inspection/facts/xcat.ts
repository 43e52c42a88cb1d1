import { flowControlReplyIp } from '../../host/network/datagrams';
import { isIPv4 } from '../../host/network/ip-address';
import { unitProcesses } from '../../host/programs/unit-processes';
import type { Deadline } from '../../ocf/deadline';
import { type Row, siteMap, siteOf } from '../../xcat/client';
import { xcatdUnit } from '../../xcat/layout';
import { serverTableNames } from '../../xcat/references/corrections';
import type { TableRows } from '../../xcat/references/rows';
import type { TableCache } from '../../xcat/table-cache';
import { afterXcatd } from '../after-xcatd';

/** The rows of xCAT's tables, by the name of the table. These three are always present. */
export interface TableFacts extends TableRows {
  /** The global settings, one to a row. */
  readonly site: readonly Row[];
  /** The networks, with the servers that their nodes use. */
  readonly networks: readonly Row[];
  /** The rules that say who may send which request. */
  readonly policy: readonly Row[];
}

/** The tables that name the management node, as xcatd gives them. @throws Error where it does not run here; Failure as readTable. */
export async function tableFacts(readTables: TableCache, deadline: Deadline): Promise<TableFacts> {
  requireXcatd();
  // Each request gets its time, however long those before it took: an xcatd that keeps answering has not failed.
  const tables = await readTables(serverTableNames, () => afterXcatd(deadline));
  return { ...tables, site: tables.site ?? [], networks: tables.networks ?? [], policy: tables.policy ?? [] };
}

/** @throws Error unless xcatd runs on this node, since xCAT's commands would only wait for it. */
export function requireXcatd(): void {
  if (unitProcesses(xcatdUnit).length === 0) throw new Error('xcatd does not run on this node');
}

const flowControlMs = 3000;

/** The virtual IPv4 addresses at which xcatd answers flow control requests from another address. None unless site.useflowcontrol is on. */
export async function badFlowControlAddresses(site: readonly Row[], virtual: readonly string[]): Promise<string[]> {
  if (!/^(1|yes)$/i.test(siteMap(site).get('useflowcontrol') ?? '')) return [];
  const port = siteOf(site).xcatdPort;
  const addresses = virtual.filter(isIPv4);
  const sources = await Promise.all(addresses.map((address) => flowControlReplyIp({ address, port }, flowControlMs)));
  return addresses.filter((address, at) => (sources[at] ?? address) !== address);
}
