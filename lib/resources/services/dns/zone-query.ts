import { createSocket } from 'node:dgram';
import { raceTimeout } from '../../../ocf/deadline';
import { errnoName } from '../../../ocf/failure';

/** `closed`: nothing listens at the address. `foreign`: the server answers, but has no such zone. An Error: it could not be asked. */
export type ZoneAnswer = 'served' | 'foreign' | 'SERVFAIL' | 'closed' | 'silent' | Error;

/** No server has the port, or a firewall rejects the query. */
const refusals = ['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH'];

/** Long enough that our own queries do not look like sustained work of the server. */
const resendMs = 3000;

/** Asks a name server about a domain without recursion, which Node's resolver cannot. The answer then depends on no forwarder. */
export async function queryZoneSoa(server: string, domain: string, limitMs: number, port = 53): Promise<ZoneAnswer> {
  const socket = createSocket(server.includes(':') ? 'udp6' : 'udp4');
  const answer = new Promise<ZoneAnswer>((resolve) => {
    socket.on('error', (error) => resolve(refusals.includes(errnoName(error) ?? '') ? 'closed' : error));
    socket.on('message', (reply) => resolve(meaningOf(reply)));
    socket.connect(port, server);
  });
  const send = () => socket.send(soaQuery(domain));
  // A query can be lost. The socket stays the same, so that a late answer to an earlier one counts.
  socket.on('connect', () => {
    const again = setInterval(send, resendMs);
    socket.on('close', () => clearInterval(again));
    send();
  });
  return raceTimeout(answer, limitMs, 'silent').finally(() => socket.close());
}

/** RFC 1035, section 4.1: an id, no flags, and one question of type SOA and class IN. */
function soaQuery(domain: string): Buffer {
  const labels = domain
    .split('.')
    .filter(Boolean)
    .map((label) => Buffer.from(label));
  const header = [0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
  return Buffer.from([...header, ...labels.flatMap((label) => [label.length, ...label]), 0, 0, 6, 0, 1]);
}

function meaningOf([, , flags = 0, status = 0]: Buffer): ZoneAnswer {
  const authoritative = 0x04;
  const serverFailure = 2;
  if ((status & 0x0f) === serverFailure) return 'SERVFAIL';
  return flags & authoritative ? 'served' : 'foreign';
}
