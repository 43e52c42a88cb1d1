import type { Resolver } from 'node:dns/promises';
import type { NetConnectOpts } from 'node:net';
import { type Deadline, raceTimeout } from '../../ocf/deadline';
import { errnoName } from '../../ocf/failure';

const retryMs = 1000;
/** This host has run out of descriptors, memory or ports. */
const shortages = ['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM', 'EADDRNOTAVAIL'];

const dnsLimitMs = 2000;
/** After this time a query is sent again, to the next server if there are several. It is the default of the C library's resolver. */
const dnsResendMs = 5000;
/** The time to read an answer that has already arrived. */
const dnsReadMs = 500;

/** `refused`: an error came back, from the name server or because none runs. `silent`: nothing came back in time. */
export type NoDnsAnswer = 'refused' | 'silent';

export type PrimaryAnswer = { readonly primary: string } | NoDnsAnswer;

export type SocketAnswer = 'refused' | 'silent' | 'answers';

/** Whether a TCP port of an address accepts a connection within the time. */
export async function acceptsConnections(address: string, port: number, limitMs: number): Promise<boolean> {
  return (await probeSocket({ host: address, port }, undefined, limitMs)) === 'answers';
}

/**
 * Connects, sends `text` and waits for the first data. Returns `refused` if the connection fails, and `silent` if it is not accepted in
 * time or no data arrives, as with a hung daemon. Without `text`, a connection counts as an answer.
 */
export async function probeSocket(
  where: NetConnectOpts,
  text: string | Uint8Array | undefined,
  limitMs: number,
): Promise<SocketAnswer> {
  const { connect } = await import('node:net');
  return new Promise((resolve) => {
    const socket = connect(where);
    let isConnected = false;
    const end = (answer: SocketAnswer) => {
      socket.destroy();
      resolve(answer);
    };
    socket.setTimeout(limitMs, () => end('silent'));
    socket.once('connect', () => {
      isConnected = true;
      if (text === undefined) end('answers');
      else if (text !== '') socket.write(text);
    });
    socket.once('data', () => end('answers'));
    socket.once('error', (error) => {
      // EAGAIN: the queue of a Unix socket is full, because its server is not accepting connections.
      if (errnoName(error) !== 'EAGAIN') end(isConnected ? 'silent' : 'refused');
      else if (limitMs <= retryMs) end('silent');
      else setTimeout(() => resolve(probeSocket(where, text, limitMs - retryMs)), retryMs);
    });
  });
}

/** The status with which the web server at an address answers for a path; undefined when it does not answer. @throws a shortage. */
export async function askWebServer(
  address: string,
  port: number,
  path: string,
  deadline: Deadline,
  limitMs = 3000,
): Promise<number | undefined> {
  const { request } = await import('node:http');
  return new Promise((resolve, reject) => {
    const question = request({ host: address, port, path, method: 'HEAD', agent: false }, (answer) => {
      answer.resume();
      resolve(answer.statusCode);
    });
    question.setTimeout(deadline.limit(limitMs), () => question.destroy(new Error('too late')));
    question.on('error', (error) => (shortages.includes(errnoName(error) ?? '') ? reject(error) : resolve(undefined)));
    question.end();
  });
}

/**
 * Asks the name server at one address for the addresses of a fully qualified name, without the host's own resolver. An empty
 * list is an answer too: there is no such name.
 */
export async function askNameServer(
  server: string,
  name: string,
  deadline: Deadline,
  limitMs: number = dnsLimitMs,
): Promise<string[] | NoDnsAnswer> {
  try {
    return (await queryDns(server, (resolver) => resolver.resolve4(`${name}.`), limitMs, deadline)) ?? 'silent';
  } catch (error) {
    return ['ENOTFOUND', 'ENODATA'].includes(errnoName(error) ?? '') ? [] : noDnsAnswer(error);
  }
}

/** Asks a name server, or else those of /etc/resolv.conf, for the primary server in a zone's SOA record. `refused` if it has none. */
export async function askZonePrimary(
  zone: string,
  server: string | undefined,
  deadline: Deadline,
  limitMs: number = dnsLimitMs,
): Promise<PrimaryAnswer> {
  try {
    const record = await queryDns(server, (resolver) => resolver.resolveSoa(`${zone}.`), limitMs, deadline);
    return record ? { primary: record.nsname } : 'silent';
  } catch (error) {
    return noDnsAnswer(error);
  }
}

function noDnsAnswer(error: unknown): NoDnsAnswer {
  return errnoName(error) === 'ETIMEOUT' ? 'silent' : 'refused';
}

/** Returns the answer to `query`, or undefined if none arrives within the limit. @throws the resolver's error. */
async function queryDns<T>(
  server: string | undefined,
  query: (resolver: Resolver) => Promise<T>,
  limitMs: number,
  deadline: Deadline,
): Promise<T | undefined> {
  const dns = await import('node:dns/promises');
  const waitMs = deadline.limit(limitMs);
  const resolver = new dns.Resolver({ timeout: dnsResendMs, tries: Math.ceil(waitMs / dnsResendMs) });
  if (server !== undefined) resolver.setServers([server]);
  try {
    const answer = query(resolver);
    const inTime = await raceTimeout(answer, waitMs, undefined);
    // On a loaded host this process can be busy for seconds. An expired timer then runs before the socket is read.
    return inTime ?? (await raceTimeout(answer, deadline.limit(dnsReadMs), undefined));
  } finally {
    resolver.cancel();
  }
}
