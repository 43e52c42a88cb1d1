import { isBelow } from '../../host/files/paths';
import { findNetworkOf } from '../../host/network/ip-address';
import { failureCause, requireOutput, run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { isBootScript } from '../../xcat/boot-scripts';
import { type Addressing, isManagementNode } from '../../xcat/references/addressing';
import { bootFilePaths, findBootFiles, grepOutputParser, nodesOfBootFiles } from '../../xcat/references/boot-files';
import { xcatNodes } from '../../xcat/references/noderes-defaults';
import { attributesToReplace, type TableRows } from '../../xcat/references/rows';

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
  const named = [...(await filesByServer(skipped, deadline))].filter(([ip]) => !isManagementNode(ip, addressing));
  if (named.length === 0) return addressing;

  const ofOthers = nodesOfOtherServers(tables, addressing);
  const exchange = new Map(addressing.exchange);
  for (const [ip, scripts] of named) {
    if (nodesOfBootFiles(scripts).some((node) => ofOthers.has(node))) continue;
    const network = findNetworkOf(ip, addressing.networks);
    const successor = network?.server ?? network?.ip ?? addressing.master;
    const replacement = new Map([[ip, successor]]);
    if (!scripts.every(isBootScript) || attributesToReplace(tables, replacement).length > 0) continue;
    const files = await findBootFiles(places, replacement, deadline);
    if (files.every((file) => isBelow(file, skipped) && isBootScript(file))) exchange.set(ip, successor);
  }
  return { ...addressing, exchange };
}

async function filesByServer(directories: readonly string[], deadline: Deadline): Promise<Map<string, string[]>> {
  const files = new Map<string, string[]>();
  if (directories.length === 0) return files;
  const onOutput = grepOutputParser((path, ip) => {
    const paths = files.get(ip) ?? [];
    paths.push(path);
    files.set(ip, paths);
  });
  const flags = ['--recursive', '--with-filename', '--null', '-I', '--only-matching', '--perl-regexp', '--no-messages'];
  const options = { deadline, timeoutMs: deadline.remaining(), onOutput };
  const result = await run('grep', [...flags, '-e', serverPattern, '--', ...directories], options);
  if (result.code === undefined)
    throw new Error(`cannot search the boot files: ${failureCause({ ...result, stdout: '' })}`);
  requireOutput(result);
  return files;
}

/** The nodes that the tables send to another host, whose address may be known only to DNS. */
function nodesOfOtherServers(tables: TableRows, addressing: Addressing): Set<string> {
  const columns = ['servicenode', 'xcatmaster', 'tftpserver', 'nfsserver'];
  const isOther = (server: string) => !['', '<xcatmaster>'].includes(server) && !isManagementNode(server, addressing);
  const nodes = xcatNodes(tables, addressing).filter(({ attribute }) => columns.map(attribute).some(isOther));
  return new Set(nodes.map(({ name }) => name));
}
