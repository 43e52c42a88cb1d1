import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import type { AddressInfo, Server } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { type Test, test } from 'tap';
import {
  type ServedUrl,
  servedPorts,
  servedUrls,
  testService,
} from '../../../../../lib/commands/failover/drill/service-tests';
import { askTftpServer, askTimeServer } from '../../../../../lib/host/network/datagrams';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { type SiteTable, unknownSite } from '../../../../../lib/xcat/client';
import { machine } from '../../../agents/machine';

const ip = '127.0.0.1';

async function portOf(t: Test, server: Server): Promise<number> {
  await once(server.listen(0, ip), 'listening');
  t.teardown(() => server.close());
  return (server.address() as AddressInfo).port;
}

function askOnce(service: 'xcatd' | 'http', site: Partial<SiteTable>, urls: ServedUrl[] = [], webPorts: number[] = []) {
  const target = { ip, extraIps: [], site: { ...unknownSite, ...site }, urls, webPorts, isHere: true };
  return testService(service, target, new AbortController().signal, Deadline.in(0));
}

test('xcatd passes the drill only if it reports its database on the port from the site table', async (t) => {
  const words = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mn -keyout -'.split(' ');
  const pem = execFileSync('openssl', words, { stdio: 'pipe' });
  let reply = '<data>dbengine=Pg</data>';
  const server = createTlsServer({ key: pem, cert: pem }, (socket) => {
    socket.on('error', () => {});
    socket.once('data', () => socket.write(`<xcatresponse>${reply}<serverdone></serverdone></xcatresponse>`));
  });
  const xcatdPort = await portOf(t, server);
  t.match(await askOnce('xcatd', { xcatdPort }), { result: 'passed', detail: 'lsxcatd -d: database Pg' });
  reply = '<error>Permission denied for request</error>';
  t.match(await askOnce('xcatd', { xcatdPort }), { result: 'failed', detail: /: Permission denied for request$/ });
});

test('the web server passes the drill only if it serves /install', async (t) => {
  let status = 200;
  const httpPort = await portOf(
    t,
    createHttpServer((_request, response) => response.writeHead(status).end()),
  );
  for (const [code, result] of Object.entries({ 200: 'passed', 404: 'failed', 503: 'failed' })) {
    status = Number(code);
    t.match(await askOnce('http', { httpPort }), { result, detail: `HEAD /install/: status ${code}` });
  }
});

test('without directory listings, the web server must serve a postscript', async (t) => {
  let status = 200;
  const server = createHttpServer(({ url }, response) => response.writeHead(url === '/install/' ? 403 : status).end());
  const httpPort = await portOf(t, server);
  for (const [code, result] of Object.entries({ 200: 'passed', 403: 'failed', 404: 'failed' })) {
    status = Number(code);
    const detail = `HEAD /install/postscripts/xcatdsklspost: status ${code}`;
    t.match(await askOnce('http', { httpPort }), { result, detail });
  }
});

test('a TFTP or NTP server passes the drill only if it replies in its own protocol', async (t) => {
  const socket = createSocket('udp4');
  await once(socket.bind(0, ip), 'listening');
  t.teardown(() => socket.close());
  const server = { address: ip, port: socket.address().port };
  let reply = [0, 5, 0, 1, 0];
  socket.on('message', (_request, client) => socket.send(Buffer.from(reply), client.port, client.address));
  t.equal(await askTftpServer(server, 'file', 60_000), true);
  t.equal(await askTimeServer(server, 200), false);
  reply = [0x24, 2];
  t.equal(await askTimeServer(server, 60_000), true);
  t.equal(await askTftpServer(server, 'file', 200), false);
});

test('the TFTP test adds a temporary nftables rule for the reply, and continues if nft fails', async (t) => {
  const socket = createSocket('udp4');
  await once(socket.bind(0, '127.0.0.2'), 'listening');
  t.teardown(() => socket.close());
  const server = { address: '127.0.0.2', port: socket.address().port };
  let clientPort = 0;
  socket.on('message', (_request, client) => {
    clientPort = client.port;
    socket.send(Buffer.from([0, 5, 0, 1, 0]), client.port, client.address);
  });
  const scripts: string[] = [];
  const nft = ([script = '']: readonly string[]) => {
    scripts.push(script);
    return { code: 1, stderr: 'Error: Operation not supported' };
  };
  machine(t, { files: { '/usr/sbin/nft': '' }, programs: { nft } });
  t.equal(await askTftpServer(server, 'file', 60_000), true);
  t.match(scripts, [`{ ${clientPort} timeout `, /delete table ip xcatha_reply_\d+$/]);
  t.match(scripts[0], `ip saddr set 127.0.0.2 udp sport set ${server.port}`);
});

test('the web server has to provide the URLs that it provided before the move', async (t) => {
  const statuses: Record<string, number> = { '/install/': 200, '/my%20repos/': 403 };
  const server = createHttpServer(({ url = '' }, response) => response.writeHead(statuses[url] ?? 404).end());
  const httpPort = await portOf(t, server);
  const urls = await servedUrls(ip, {
    port: httpPort,
    addresses: [],
    urls: [{ path: '/my repos/' }, { path: '/never/' }],
  });
  t.match(await askOnce('http', { httpPort }, urls), { result: 'passed' });
  delete statuses['/my%20repos/'];
  t.match(await askOnce('http', { httpPort }, urls), { result: 'failed', detail: 'HEAD /my%20repos/: status 404' });
});

test('the web server fails the drill if it has lost one of its other ports', async (t) => {
  const httpPort = await portOf(
    t,
    createHttpServer((_request, response) => response.end()),
  );
  const restApi = createHttpServer();
  const port = await portOf(t, restApi);
  const web = { port: httpPort, addresses: [], urls: [], otherPorts: [{ port, addresses: [] }] };
  t.strictSame(await servedPorts(ip, web, [port]), [], 'a port that both firewalls block is left out');
  const ports = await servedPorts(ip, web);
  t.match(await askOnce('http', { httpPort }, [], ports), { result: 'passed' });
  restApi.close();
  t.match(await askOnce('http', { httpPort }, [], ports), { result: 'failed', detail: `connection to port ${port}` });
});
