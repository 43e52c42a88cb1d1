import { findNetworkOf, isIPv4 } from '../../host/network/ip-address';
import type { Deadline } from '../../ocf/deadline';
import { type Addressing, isManagementNode } from '../../xcat/references/addressing';
import { bootFilePaths, findBootFiles, nodesOfBootFiles } from '../../xcat/references/boot-files';
import { xcatNodes } from '../../xcat/references/noderes-defaults';
import { attributesToReplace, type TableRows } from '../../xcat/references/rows';
import { addressesIn } from './obsolete-addresses';

// Up to 0.13.0, xcatha replaced an address everywhere but in the scripts of iPXE, and did not record it. So an address that only those
// scripts still give to the management node's own nodes is a former one.

const skippedDirectory = '/xcat/ipxe';

/** Each match is the address of xcatd, or that of the server of an installer's answer file. */
const serverPattern = String.raw`\b(xcatd=|XCAT=)\K\d+(\.\d+){3}|//\K\d+(\.\d+){3}(?=(:\d+)?/\S*autoinst/)`;

/** Adds such addresses to those that are replaced. `shared`: the paths that move with the management node. @throws Error. */
export async function withFormerServers(
  addressing: Addressing,
  tables: TableRows,
  shared: readonly string[],
  deadline: Deadline,
): Promise<Addressing> {
  const places = bootFilePaths(tables, shared);
  const skipped = places.filter((place) => place.endsWith(skippedDirectory));
  const named = new Set(await addressesIn(skipped, serverPattern, deadline));
  const exchange = new Map(addressing.exchange);
  for (const ip of [...named].filter((one) => isIPv4(one) && !isManagementNode(one, addressing))) {
    const network = findNetworkOf(ip, addressing.networks);
    const successor = network?.server ?? network?.ip ?? addressing.master;
    const replacement = new Map([[ip, successor]]);
    if (attributesToReplace(tables, replacement).length > 0) continue;
    const files = await findBootFiles(places, replacement, deadline);
    const isOnlyThere = files.every((file) => file.includes(`${skippedDirectory}/`));
    if (isOnlyThere && !hasOtherServer(nodesOfBootFiles(files), tables, addressing)) exchange.set(ip, successor);
  }
  return { ...addressing, exchange };
}

/** Whether the tables send one of these nodes to another host, whose address may be known only to DNS. */
function hasOtherServer(names: readonly string[], tables: TableRows, addressing: Addressing): boolean {
  const wanted = new Set(names);
  const servers = xcatNodes(tables, addressing)
    .filter(({ name }) => wanted.has(name))
    .flatMap(({ attribute }) => ['servicenode', 'xcatmaster', 'tftpserver', 'nfsserver'].map(attribute));
  return servers.some((server) => !['', '<xcatmaster>'].includes(server) && !isManagementNode(server, addressing));
}
