import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { test } from 'tap';
import { flowControlReplyIp } from '../../../../lib/host/network/datagrams';

test('a flow control request detects that a server on the wildcard address replies from another address', async (t) => {
  const server = createSocket('udp4');
  await once(server.bind(0), 'listening');
  t.teardown(() => server.close());
  server.on('message', (request, client) => {
    if (request.toString() === 'resourcerequest: xcatd\n')
      server.send('ackresourcerequest\n', client.port, client.address);
  });
  t.equal(await flowControlReplyIp({ address: '127.0.0.2', port: server.address().port }, 60_000), '127.0.0.1');
});
