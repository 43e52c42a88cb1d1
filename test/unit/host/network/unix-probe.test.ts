import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { hasUnixClients } from '../../../../lib/host/network/ports';
import { probeSocket } from '../../../../lib/host/network/service-requests';
import { Deadline, waitUntil } from '../../../../lib/ocf/deadline';

/** A server with a short queue, which answers and closes each connection once its standard input has ended. */
async function stuckServer(t: Test) {
  // A socket's path has at most 107 bytes, which the test's own directory may exceed.
  const directory = mkdtempSync(join(tmpdir(), 'probe-'));
  const path = join(directory, 'worker.sock');
  const script = `net.createServer((client) => client.on('error', () => {}).resume().end('ok'))
    .listen({ path: process.argv[1], backlog: 1 }, () => { fs.writeSync(1, 'up'); fs.readFileSync(0); })`;
  const server = spawn(process.execPath, ['-e', script, path]);
  t.teardown(() => {
    server.kill('SIGKILL');
    rmSync(directory, { recursive: true });
  });
  await once(server.stdout, 'data');
  return { path, pids: [server.pid], resume: () => server.stdin.end() };
}

test('a Unix socket counts as having clients until its server has accepted them, even if they have disconnected', async (t) => {
  const { path, pids, resume } = await stuckServer(t);
  t.equal(hasUnixClients(pids), false);
  const client = connect(path);
  await once(client, 'connect');
  t.strictSame([hasUnixClients(pids), hasUnixClients([])], [true, false]);
  await once(client.destroy(), 'close');
  t.equal(hasUnixClients(pids), true);
  resume();
  t.ok(await waitUntil(() => !hasUnixClients(pids), Deadline.in(120_000)));
});

test('a server with a full backlog is reported as silent, unless it answers within the timeout', async (t) => {
  const { path, resume } = await stuckServer(t);
  for (let probe = 0; probe < 4; probe++) t.equal(await probeSocket({ path }, '', 300), 'silent');
  const patient = probeSocket({ path }, '', 120_000);
  setTimeout(resume, 100);
  t.equal(await patient, 'answers');
  t.equal(await probeSocket({ path: `${path}.gone` }, '', 120_000), 'refused');
});
