import { type Test, test } from 'tap';
import { setSelfCommand } from '../../../../../lib/host/programs/self';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { noLog } from '../../../../../lib/ocf/log';
import { classifyError } from '../../../../../lib/resources/database/postgresql/errors';
import { compiledProgram } from '../../../support';
import { message, mockServer, refusal, welcome } from './mock-server';

setSelfCommand(compiledProgram);

const translated = 'psql: FATAL:  zu viele Verbindungen von Rolle »xcatadm«';

async function classify(t: Test, stderr: string, answer, statementTimeoutMs = 60_000) {
  const port = await mockServer(t, answer);
  const connection = { host: '127.0.0.1', port, database: 'xcatdb', user: 'xcatadm', password: 'secret' };
  return classifyError(stderr, connection, { deadline: Deadline.in(60_000), log: noLog, statementTimeoutMs });
}

test('a translated refusal is judged by how a second login ends', async (t) => {
  t.equal(await classify(t, translated, (socket) => socket.end(refusal('53300'))), 'db-connections');
  t.equal(await classify(t, translated, (socket) => socket.end(refusal('58030'))), undefined, 'an I/O error');
  t.equal(await classify(t, translated, (socket) => socket.write(welcome)), 'db-busy');
  t.equal(await classify(t, translated, (socket) => socket.end()), undefined, 'a closed connection');
  t.equal(await classify(t, translated, (socket) => socket.resetAndDestroy()), undefined, 'a reset');
  t.equal(await classify(t, translated, (socket) => socket.write(message('R', '\0\0\0\x07'))), undefined, 'GSSAPI');
  t.equal(await classify(t, translated, () => undefined, 50), 'db-waits');
});

test('a login that works excuses no other error', async (t) => {
  for (const stderr of [
    'FEHLER:  58030: konnte Block 0 nicht lesen',
    'ERROR:  58030: could not read block 0: Connection timed out',
    'WARNUNG:  Version der Sortierfolge stimmt nicht\nserver closed the connection unexpectedly',
    'psql: could not connect to server: Connection refused',
  ]) {
    t.equal(await classify(t, stderr, (socket) => socket.write(welcome)), undefined, stderr);
  }
});

for (const [method, request, reply] of [
  ['password', '\0\0\0\x03', 'secret\0'],
  ['md5', '\0\0\0\x05salt', 'md529b05032c14156652d82aafc28d5f5e9\0'],
]) {
  test(`a limit is found behind the method ${method}`, async (t) => {
    const answer = (socket, received: string) => {
      if (received.includes('user\0xcatadm\0database\0xcatdb\0')) socket.write(message('R', request));
      else socket.end(refusal(received === message('p', reply).toString('latin1') ? '53300' : '28P01'));
    };
    t.equal(await classify(t, translated, answer), 'db-connections');
  });
}
