import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { type Test, test } from 'tap';
import { lockdRuns } from '../../../lib/host/nfs/ports';
import { isActive } from '../../../lib/host/programs/units';
import { Deadline } from '../../../lib/ocf/deadline';
import { http } from '../../../lib/resources/services/http';
import { nfsRuns } from '../../../lib/resources/services/nfs/service';
import { sshState } from '../../../lib/resources/services/ssh';
import { machine } from '../agents/machine';

// A question that gets no answer is not answered with "no".

const inactive = { code: 3, stdout: 'inactive' };
/** For a program that never answers. */
const soon = () => Deadline.in(50);
const inTime = () => Deadline.in(60_000);

/** A host on which `program` hangs until the returned function gives it an answer. */
function hostWithSilent(t: Test, program: string) {
  let answer = null;
  machine(t, { programs: { [program]: () => answer }, units: { 'nfs-server': { processes: [] } } });
  return (given: object) => {
    answer = given;
  };
}

test('the state of a unit is unknown while systemd is silent', async (t) => {
  const answerWith = hostWithSilent(t, 'systemctl');
  t.equal(await isActive('xcatha-compare.timer', soon()), undefined);
  answerWith(inactive);
  t.equal(await isActive('xcatha-compare.timer', inTime()), false);
});

test('the NFS server may be running while systemd is silent', async (t) => {
  const answerWith = hostWithSilent(t, 'systemctl');
  t.equal(await nfsRuns(soon()), true);
  answerWith(inactive);
  t.equal(await nfsRuns(inTime()), false);
});

test('sshd is not reported as stopped while systemd is silent', async (t) => {
  const answerWith = hostWithSilent(t, 'systemctl');
  await t.rejects(sshState(soon()), /^systemctl is-active .* timed out/);
  answerWith(inactive);
  t.strictSame(await sshState(inTime()), { state: 'no-sshd' });
});

test('lockd may hold locks while rpcbind is silent, but not on a host without rpcbind', async (t) => {
  const answerWith = hostWithSilent(t, 'rpcinfo');
  t.equal(await lockdRuns(soon()), true);
  answerWith({ code: 1, stderr: "rpcinfo: can't contact rpcbind" });
  t.equal(await lockdRuns(inTime()), false);
});

for (const [code, id] of [
  ['ECONNREFUSED', 'http-install'],
  ['ECONNRESET', 'http-install'],
  ['EMFILE', 'service-unchecked'],
  ['EADDRNOTAVAIL', 'service-unchecked'],
]) {
  test(`the error ${code} of a request to the web server is reported as ${id}`, async (t) => {
    machine(t, { files: { '/etc/httpd/conf.d/xcat.conf': '' } });
    const request = new EventEmitter();
    const end = () => request.emit('error', Object.assign(new Error(`connect ${code}`), { code }));
    t.intercept(require('node:http'), 'request', { value: () => Object.assign(request, { end, setTimeout() {} }) });
    syncBuiltinESMExports();
    t.match(await http.ask({ master: '127.0.0.1' }, inTime()), { id });
  });
}
