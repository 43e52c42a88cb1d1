import { shortName } from '../../host/names/hosts-file';
import { resolveHosts } from '../../host/names/resolver';
import { ipFamily, sameIp } from '../../host/network/ip-address';
import { Deadline } from '../../ocf/deadline';
import { parseEngine } from '../../xcat/cfgloc';
import { serviceNodes } from '../../xcat/client';
import { readManagementHosts } from '../../xcat/records/management-hosts';
import { askRemoteXcatd } from '../../xcat/remote-xcatd';
import { afterXcatd } from '../after-xcatd';

export interface ServiceNode {
  readonly name: string;
  /** Undefined if its name does not resolve. */
  readonly ip?: string | undefined;
}

const answerMs = 20_000;

/** xCAT's service nodes, without the management node and its hosts, which the table may list too. @throws as readTable and readManagementHosts. */
export async function locateServiceNodes(virtual: readonly string[], deadline: Deadline): Promise<ServiceNode[]> {
  const hosts = (await readManagementHosts(deadline)).map(shortName);
  const names = (await serviceNodes(deadline)).filter((name) => !hosts.includes(shortName(name)));
  const limit = afterXcatd(deadline);
  const nodes = await Promise.all(names.map(async (name) => ({ name, ip: (await resolveHosts([name], limit))[0] })));
  return nodes.filter(({ ip = '' }) => !virtual.includes(ip));
}

/** Asks a service node's xcatd, with a time limit, whether it works with the database at one of the `virtual` addresses. */
export async function askServiceNode({ name, ip }: ServiceNode, port: number, virtual: readonly string[]) {
  return { name, fault: ip === undefined ? 'the name does not resolve' : await faultAt(ip, port, virtual) };
}

/** Why the xcatd at `ip` does not work with the management node's database; undefined if it does. */
async function faultAt(ip: string, port: number, virtual: readonly string[]): Promise<string | undefined> {
  const deadline = Deadline.in(answerMs);
  const answer = await askRemoteXcatd(ip, port, deadline);
  if ('error' in answer)
    return /^Permission denied/.test(answer.error)
      ? 'xcatd denies requests, as it does without its database'
      : answer.error;
  const { engine, host = '' } = answer;
  if (parseEngine(engine) === 'sqlite') return 'xcatd uses a local SQLite database';
  const addresses = ipFamily(host) ? [host] : await resolveHosts([host], deadline);
  // A name may be known on the service node only.
  const follows = addresses.length === 0 || addresses.some((one) => virtual.some((other) => sameIp(one, other)));
  return follows ? undefined : `xcatd uses the database at ${host}, which is not a virtual address`;
}
