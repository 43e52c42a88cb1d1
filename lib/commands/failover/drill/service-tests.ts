import { askDhcpServer, askTftpServer, askTimeServer } from '../../../host/network/datagrams';
import { acceptsConnections, askNameServer, askWebServer, probeSocket } from '../../../host/network/service-requests';
import { askServiceNode, type ServiceNode } from '../../../inspection/facts/service-nodes';
import { Deadline, pollUntil } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import type { WebRequirements } from '../../../readiness/web-server';
import type { ServiceName } from '../../../resources/services/catalogue';
import { probeControlPorts } from '../../../resources/services/dhcp/dhcpd';
import { bootScriptPath } from '../../../resources/services/http';
import type { SiteTable } from '../../../xcat/client';
import { xcatDirectories } from '../../../xcat/directories';
import { askRemoteXcatd } from '../../../xcat/remote-xcatd';

// The requests with which a drill tests each service. None needs credentials, so a passive node can send them all.

/** The addresses and settings with which the services are tested. */
export interface TestTarget {
  readonly ip: string;
  /** The further virtual IPv4 addresses. */
  readonly extraIps: readonly string[];
  readonly site: SiteTable;
  /** What the web server provided before the drill. */
  readonly urls: readonly ServedUrl[];
  readonly webPorts: readonly number[];
  /** Whether the addresses are on this node. */
  readonly isHere: boolean;
}

export interface ServedUrl {
  readonly path: string;
  readonly status: number;
}

/** The result of a request. `skipped` means that the service cannot be tested. */
export interface TestResult {
  readonly service: string;
  readonly result: 'passed' | 'failed' | 'skipped';
  readonly detail: string;
}

type Answer = Omit<TestResult, 'service'>;

/** How long to retry: a service may still be loading its data after its resource has started. */
const patienceMs = 30_000;
const replyMs = 2000;
/** The ports and URLs to test are found with a single request each, and one that is missed would not be tested. */
const surveyMs = 10_000;

const requests: Readonly<Record<ServiceName, (target: TestTarget, deadline: Deadline) => Promise<Answer>>> = {
  xcatd: askXcatd,
  named: async ({ ip, site: { domain = 'localhost' } }, deadline) =>
    answer(`DNS query for ${domain}`, Array.isArray(await askNameServer(ip, domain, deadline))),
  dhcpd: askDhcp,
  conserver: async ({ ip }) => answer('connection to port 782', await answersAt(ip, 782, '')),
  // Without a client certificate its API only refuses the request, which counts as an answer.
  goconserver: async ({ ip }) => answer('request to port 12429', await answersAt(ip, 12_429, 'GET / HTTP/1.0\r\n\r\n')),
  http: askHttp,
  nfs: async ({ ip }) => answer('NFS NULL call', await answersAt(ip, 2049, nfsNullCall())),
  ntp: async ({ ip }) => answer('NTP request', await answersNtp(ip)),
  tftp: async ({ ip }) =>
    answer('TFTP read request', await askTftpServer({ address: ip, port: 69 }, 'xcatha-drill', replyMs)),
};

/** Retries the request until the service answers, the deadline passes, or `stop` is aborted. Never throws. */
export function testService(
  service: ServiceName,
  target: TestTarget,
  stop: AbortSignal,
  deadline: Deadline = Deadline.in(patienceMs),
): Promise<TestResult> {
  return retried(service, (limit) => requests[service](target, limit), stop, deadline);
}

/** Like `testService`, for the xcatd of each service node, which has to reconnect to the database after a move. */
export async function testServiceNodes(
  nodes: readonly ServiceNode[] | undefined,
  { ip, extraIps, site }: Pick<TestTarget, 'ip' | 'extraIps' | 'site'>,
  stop: AbortSignal,
  deadline: Deadline = Deadline.in(patienceMs),
): Promise<TestResult[]> {
  if (!nodes)
    return [
      { service: 'service nodes', result: 'skipped', detail: 'the active node has not reported whether there are any' },
    ];
  const ask = async (node: ServiceNode): Promise<Answer> => {
    const { fault, unanswered } = await askServiceNode(node, site.xcatdPort, [ip, ...extraIps]);
    if (fault !== undefined && unanswered === 'lookup') return { result: 'skipped', detail: fault };
    return answer('lsxcatd -d on the service node', fault === undefined, fault);
  };
  return Promise.all(nodes.map((node) => retried(node.name, () => ask(node), stop, deadline)));
}

async function retried(
  service: string,
  ask: (deadline: Deadline) => Promise<Answer>,
  stop: AbortSignal,
  deadline: Deadline,
): Promise<TestResult> {
  // Each attempt has its own deadline, so that the last one is not cut short with a misleading error.
  const askOnce = () =>
    ask(Deadline.in(patienceMs)).catch((error: unknown): Answer => ({ result: 'failed', detail: errorText(error) }));
  const last = await pollUntil(askOnce, ({ result }) => result !== 'failed' || stop.aborted, deadline, 1000);
  return { service, ...last };
}

export function answersNtp(ip: string): Promise<boolean> {
  return askTimeServer({ address: ip, port: 123 }, replyMs);
}

function answer(request: string, isGood: boolean, reply: string = isGood ? 'answered' : 'no answer'): Answer {
  return { result: isGood ? 'passed' : 'failed', detail: `${request}: ${reply}` };
}

async function answersAt(host: string, port: number, request: string | Uint8Array): Promise<boolean> {
  return (await probeSocket({ host, port }, request, replyMs)) === 'answers';
}

async function askXcatd({ ip, site }: TestTarget, deadline: Deadline): Promise<Answer> {
  const reply = await askRemoteXcatd(ip, site.xcatdPort, deadline);
  return 'error' in reply
    ? answer('lsxcatd -d', false, reply.error)
    : answer('lsxcatd -d', true, `database ${reply.engine}`);
}

async function askHttp(
  { ip, site: { httpPort = 80 }, urls, webPorts }: TestTarget,
  deadline: Deadline,
): Promise<Answer> {
  const ask = async (path: string) => ({ path, status: await askWebServer(ip, httpPort, path, deadline) });
  const listing = await ask(`${xcatDirectories.install.path}/`);
  // Directory listings may be turned off. Then ask for a file that every compute node needs.
  const { path, status } = listing.status === 403 ? await ask(bootScriptPath) : listing;
  if (status === undefined) return answer(`HEAD ${path}`, false);
  if (status >= 400) return answer(`HEAD ${path}`, false, `status ${status}`);
  const now = await Promise.all(urls.map(async (url) => ({ ...(await ask(url.path)), before: url.status })));
  const lost = now.find((url) => url.status === undefined || (url.status >= 400 && url.status !== url.before));
  if (lost) return answer(`HEAD ${lost.path}`, false, lost.status ? `status ${lost.status}` : undefined);
  for (const port of webPorts) {
    if (!(await acceptsConnections(ip, port, replyMs))) return answer(`connection to port ${port}`, false);
  }
  return answer(`HEAD ${path}`, true, `status ${status}`);
}

/**
 * Returns the web server's other ports that accept connections now. The `closed` ports are left out: a firewall blocks them for clients,
 * but not for a connection from the active node itself.
 */
export async function servedPorts(
  ip: string,
  web: WebRequirements | undefined,
  closed: readonly number[] = [],
): Promise<number[]> {
  const asked = (web?.otherPorts ?? []).map(async ({ port }) =>
    !closed.includes(port) && (await acceptsConnections(ip, port, surveyMs)) ? [port] : [],
  );
  return (await Promise.all(asked)).flat();
}

/** Those of the URLs that the web server has now. A directory that may not be listed answers with 403, and a missing one with 404. */
export async function servedUrls(ip: string, web: WebRequirements | undefined): Promise<ServedUrl[]> {
  if (!web) return [];
  const asked = web.urls.map(async (url) => {
    const path = url.path.replace(/[^!-~]+/gu, encodeURI);
    const status = await askWebServer(ip, web.port, path, Deadline.in(patienceMs), surveyMs);
    return status !== undefined && status < 404 ? [{ path, status }] : [];
  });
  return (await Promise.all(asked)).flat();
}

/** DHCP servers read raw packets from their interfaces, and so never see a request from their own host. */
async function askDhcp({ ip, extraIps, isHere }: TestTarget): Promise<Answer> {
  if (isHere) {
    const answers = await probeControlPorts(replyMs);
    const isClosed = answers.every((one) => one === undefined || one === 'refused');
    if (isClosed) return { result: 'skipped', detail: 'no control port, and DHCP cannot be queried from its own host' };
    return answer('request to its control port', answers.includes('answers'));
  }
  // site.dhcpinterfaces may leave out the network of the main address.
  for (const address of [ip, ...extraIps]) {
    if (await askDhcpServer({ address, port: 67 }, replyMs)) return answer(`DHCPINFORM to ${address}`, true);
  }
  return answer('DHCPINFORM', false);
}

/** Procedure 0 of NFS version 3, without credentials (RFC 5531). A server of another version answers too. */
function nfsNullCall(): Uint8Array {
  const xid = 1;
  const call = 0;
  const rpcVersion = 2;
  const program = 100_003;
  const version = 3;
  const lastFragment = 0x8000_0000;
  const message = Buffer.alloc(44);
  for (const [at, word] of [lastFragment + 40, xid, call, rpcVersion, program, version].entries())
    message.writeUInt32BE(word, 4 * at);
  return message;
}
