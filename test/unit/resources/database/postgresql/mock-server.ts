import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { Test } from 'tap';

/** A message of PostgreSQL's protocol, shorter than 252 bytes. */
export function message(type: string, body: string): Buffer {
  return Buffer.from(`${type}\0\0\0${String.fromCharCode(4 + body.length)}${body}`, 'latin1');
}

const tlsRequest = Buffer.from('0000000804d2162f', 'hex');

export const refusal = (sqlstate: string) => message('E', `SFATAL\0C${sqlstate}\0Mnein\0\0`);
export const welcome = Buffer.concat([message('R', '\0\0\0\0'), message('Z', 'I')]);

/** Listens on the loopback address, declines TLS, and passes every other message to `answer`. Returns the port. */
export async function mockServer(t: Test, answer: (socket: Socket, received: string) => void): Promise<number> {
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (received) =>
      received.equals(tlsRequest) ? socket.write('N') : answer(socket, received.toString('latin1')),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close());
  return (server.address() as AddressInfo).port;
}
