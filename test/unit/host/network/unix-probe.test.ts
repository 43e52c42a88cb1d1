import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'tap';
import { unixListenerOf } from '../../../../lib/host/network/ports';
import { closesConnection } from '../../../../lib/host/network/service-requests';

test("a process's Unix socket is found, and responds only once the server closes the connection", async (t) => {
  // A socket's path has at most 107 bytes, which the test's own directory may exceed.
  const directory = mkdtempSync(join(tmpdir(), 'probe-'));
  const path = join(directory, 'worker.sock');
  const server = createServer({ allowHalfOpen: true }).listen(path);
  t.teardown(() => server.close(() => rmSync(directory, { recursive: true })));
  await once(server, 'listening');
  t.strictSame([unixListenerOf([process.pid]), unixListenerOf([])], [path, undefined]);

  for (const responds of [true, false]) {
    const stop = new AbortController();
    const probe = closesConnection(path, stop.signal);
    const [connection] = await once(server, 'connection');
    await once(connection.resume(), 'end');
    if (!responds) stop.abort();
    connection.end();
    t.equal(await probe, responds);
  }
  t.equal(await closesConnection(`${path}.gone`, new AbortController().signal), false);
});
