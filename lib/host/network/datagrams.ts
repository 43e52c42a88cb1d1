import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { Deadline, raceTimeout } from '../../ocf/deadline';
import { sameNetwork } from './ip-address';
import { localIpDetails, localIps } from './local-ips';
import { removeTable, replaceTable } from './nftables';

// One request each to servers that speak UDP, over IPv4. None of them changes anything on the server.

const dhcpClientPort = 68;
const nftMs = 10_000;

interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** Whether a TFTP server answers a read request (RFC 1350). "File not found" is an answer too. */
export function askTftpServer(server: Endpoint, file: string, limitMs: number): Promise<boolean> {
  const read = 1;
  const data = 3;
  const error = 5;
  const request = Buffer.concat([Buffer.from([0, read]), Buffer.from(`${file}\0octet\0`)]);
  return exchange(server, request, (reply) => reply[1] === data || reply[1] === error, limitMs, {
    repliesFromElsewhere: true,
  });
}

/** Whether an NTP server answers a client's request (RFC 5905). */
export function askTimeServer(server: Endpoint, limitMs: number): Promise<boolean> {
  const version4 = 4 << 3;
  const clientMode = 3;
  const serverMode = 4;
  const request = Buffer.alloc(48);
  request[0] = version4 | clientMode;
  // The transmit timestamp must not be zero.
  request.writeUInt32BE(process.pid, 44);
  return exchange(server, request, ([first = 0]) => (first & 7) === serverMode, limitMs);
}

/** Whether a name server answers for a name from a zone of its own (RFC 1035). Undefined if it is silent. */
export async function isAuthoritative(server: Endpoint, name: string, limitMs: number): Promise<boolean | undefined> {
  const header = [0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
  const labels = name.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]);
  const addressInInternet = [0, 1, 0, 1];
  const authoritativeAnswer = 4;
  let answer: boolean | undefined;
  const isReply = ([, , flags = 0]: Buffer): boolean => {
    answer = (flags & authoritativeAnswer) !== 0;
    return true;
  };
  await exchange(server, Buffer.from([...header, ...labels, 0, ...addressInInternet]), isReply, limitMs);
  return answer;
}

/** The address from which xcatd acknowledges a flow control request; undefined if it does not. */
export async function flowControlReplyIp(server: Endpoint, limitMs: number): Promise<string | undefined> {
  let source: string | undefined;
  const isReply = (reply: Buffer, sender: Endpoint): boolean => {
    if (reply.includes('resourcerequest')) source = sender.address;
    return source !== undefined;
  };
  await exchange(server, Buffer.from('resourcerequest: xcatd\n'), isReply, limitMs);
  return source;
}

/** Whether a BMC answers "Get Channel Authentication Capabilities", which begins every IPMI session and needs no password. */
export function askBmc(server: Endpoint, limitMs: number): Promise<boolean> {
  const rmcp = [0x06, 0x00, 0xff, 0x07];
  const noSession = new Array<number>(9).fill(0);
  // The request asks about the current channel at the privilege level Administrator. It includes its two checksums.
  const message = [0x20, 0x18, 0xc8, 0x81, 0x00, 0x38, 0x8e, 0x04, 0xb5];
  return exchange(server, Buffer.from([...rmcp, ...noSession, message.length, ...message]), () => true, limitMs);
}

/** Whether a DHCP server on another host answers a DHCPINFORM (RFC 2131), which asks for no lease. Throws if the client port is taken. */
export function askDhcpServer(server: Endpoint, limitMs: number): Promise<boolean> {
  const own = localIpDetails().find(({ family, address, cidr }) => {
    return family === 'IPv4' && sameNetwork(address, server.address, Number(cidr?.split('/')[1]));
  });
  const { address = '0.0.0.0', mac = '' } = own ?? {};
  const bootRequest = 1;
  const bootReply = 2;
  const ethernet = 1;
  const messageType = 53;
  const inform = 8;
  const end = 255;
  const request = Buffer.alloc(300);
  request.set([bootRequest, ethernet, 6]);
  request.writeUInt32BE(process.pid, 4);
  request.set(address.split('.').map(Number), 12);
  request.write(mac.replaceAll(':', ''), 28, 6, 'hex');
  request.set([99, 130, 83, 99, messageType, 1, inform, end], 236);
  const isReply = (reply: Buffer): boolean =>
    reply[0] === bootReply && reply.subarray(4, 8).equals(request.subarray(4, 8));
  return exchange(server, request, isReply, limitMs, {
    from: { address, port: dhcpClientPort },
    repliesFromElsewhere: true,
  });
}

interface ExchangeOptions {
  readonly from?: Endpoint;
  /** TFTP answers from a new port, and DHCP from its host's own address. */
  readonly repliesFromElsewhere?: boolean;
}

async function exchange(
  server: Endpoint,
  request: Buffer,
  isReply: (reply: Buffer, sender: Endpoint) => boolean,
  limitMs: number,
  { from = { address: '0.0.0.0', port: 0 }, repliesFromElsewhere }: ExchangeOptions = {},
): Promise<boolean> {
  const socket = createSocket({ type: 'udp4', reuseAddr: from.port !== 0 });
  const needsRule = repliesFromElsewhere && !localIps().includes(server.address);
  const table = `ip xcatha_reply_${server.port}`;
  try {
    await once(socket.bind(from.port, from.address), 'listening');
    // Without the rule, the reply still arrives on a host that has no firewall.
    if (needsRule)
      await replaceTable(table, replyRule(server, socket.address().port, limitMs), Deadline.in(nftMs)).catch(
        () => undefined,
      );
    const answered = new Promise<boolean>((resolve) => {
      socket.on('message', (reply, sender) => isReply(reply, sender) && resolve(true));
      socket.on('error', () => resolve(false));
      socket.send(request, server.port, server.address);
    });
    return await raceTimeout(answered, limitMs, false);
  } finally {
    socket.close();
    if (needsRule) await removeTable(table, Deadline.in(nftMs)).catch(() => undefined);
  }
}

/**
 * This host's firewall takes a packet for a reply only if it comes from where the request went. The rule gives it that source before
 * connection tracking sees it. It expires by itself, in case this process is killed.
 */
function replyRule(server: Endpoint, ownPort: number, limitMs: number): string {
  return `
    set waiting { type inet_service; flags timeout; elements = { ${ownPort} timeout ${Math.ceil((nftMs + limitMs) / 1000)}s }; }
    chain replies {
      type filter hook prerouting priority -300; policy accept;
      udp dport @waiting fib daddr type local ip saddr set ${server.address} udp sport set ${server.port}
    }
  `;
}
