import { test } from 'tap';
import { filterByLocalIp, parseConnections } from '../../../../lib/host/network/connections';

test("connections with other hosts are read from the kernel's tables", async (t) => {
  const table = `  sl  local_address rem_address   st tx_queue rx_queue
   0: 00000000:0050 00000000:0000 0A 00000000:00000000
   1: 6400580A:0050 0B00580A:C350 01 00000000:00000000
   2: 6400580A:0050 0C00580A:C351 04 0000FFFF:00000000
   3: 6400580A:0050 0D00580A:C352 06 00000000:00000000
   4: 6400580A:1538 6400580A:C353 01 00000000:00000000
   5: 0000000000000000FFFF00006400580A:0BBA 0000000000000000FFFF00000E00580A:C354 01 00000000:00000000
10000: 000000FD000000000000000000010000:0050 000000FD000000000000000011000000:C355 01 00000000:00000000
`;
  t.strictSame(parseConnections(table), [
    '10.88.0.100:80 10.88.0.11:50000',
    '10.88.0.100:80 10.88.0.12:50001',
    '10.88.0.100:3002 10.88.0.14:50004',
    'fd00::100:80 fd00::11:50005',
  ]);
});

test('only complete connection records for an address of this node get a tickle ACK', async (t) => {
  const own = '127.0.0.1:80 10.88.0.11:50000';
  const torn = ['127.0.0.1:80 10.88.0', '127.0.0.1:80 10.88.0.1127.0.0.1:80', '0.1:80 10.88.0.11:50000', '\0\0'];
  t.strictSame(filterByLocalIp([own, '192.0.2.1:80 10.88.0.11:50000', ...torn]), [own]);
});
