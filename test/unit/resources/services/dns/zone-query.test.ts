import { createSocket } from 'node:dgram';
import { EventEmitter, once } from 'node:events';
import { test } from 'tap';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { named } from '../../../../../lib/resources/services/dns/named';
import { queryZoneSoa } from '../../../../../lib/resources/services/dns/zone-query';

for (const [what, flags, expected] of [
  ['an authoritative answer', [0x84, 0], 'served'],
  ['a referral', [0x80, 0x80], 'foreign'],
  ['a refusal', [0x80, 5], 'foreign'],
  ['a server failure', [0x80, 0x82], 'SERVFAIL'],
] as const) {
  test(`${what} to a query without recursion means ${expected}`, async (t) => {
    const server = createSocket('udp4', (query, { port, address }) => {
      t.equal(query.subarray(2).toString('latin1'), '\0\0\0\x01\0\0\0\0\0\0\x03new\x04test\0\0\x06\0\x01');
      server.send(Buffer.from([...query.subarray(0, 2), ...flags, ...query.subarray(4)]), port, address);
    });
    t.teardown(() => void server.close());
    await once(server.bind(0, '127.0.0.1'), 'listening');
    t.equal(await queryZoneSoa('127.0.0.1', 'new.test.', 120_000, server.address().port), expected);
  });
}

test('a query is repeated, and a late answer to the first one counts', async (t) => {
  const ports: number[] = [];
  const server = createSocket('udp4', (query, { port, address }) => {
    if (ports.push(port) === 2) server.send(Buffer.from([...query.subarray(0, 2), 0x84, 0]), ports[0], address);
  });
  t.teardown(() => void server.close());
  await once(server.bind(0, '127.0.0.1'), 'listening');
  t.equal(await queryZoneSoa('127.0.0.1', 'new.test.', 60_000, server.address().port), 'served');
});

for (const [code, expected] of [
  ['ECONNREFUSED', { id: 'dns-silent', message: /^named does not listen/ }],
  ['EHOSTUNREACH', { id: 'dns-silent', message: /^named does not listen/ }],
  ['EMFILE', { id: 'service-unchecked', message: /^named .*EMFILE/ }],
  ['ENOBUFS', { id: 'service-unchecked', message: /^named .*ENOBUFS/ }],
] as const) {
  test(`the socket error ${code} is reported as ${expected.id}`, async (t) => {
    const failingSocket = () => {
      const socket = new EventEmitter();
      const connect = () => socket.emit('error', Object.assign(new Error(`socket ${code}`), { code }));
      return Object.assign(socket, { connect, close: () => {} });
    };
    t.intercept(require('node:dgram'), 'createSocket', { value: failingSocket });
    t.match(await named.ask({ master: '127.0.0.1' }, Deadline.in(200)), expected);
  });
}
