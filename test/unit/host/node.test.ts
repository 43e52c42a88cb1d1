import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { closeSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'tap';
import { uptimeSeconds } from '../../../lib/host/clock';
import { readLocalFile } from '../../../lib/host/files/local-file';
import { openScratchFile, readOpenFile } from '../../../lib/host/files/scratch-file';
import { listenerPid, listenersOfPids, listeningPorts } from '../../../lib/host/network/ports';
import { findProcesses } from '../../../lib/host/programs/process-search';
import { commandLine, identityOf, isAlive } from '../../../lib/host/programs/processes';
import { bootId, dropState, loadState, storeState } from '../../../lib/host/run-state';
import { parseClusterState } from '../../../lib/pacemaker/crm-mon';
import { hasNodeGuarantee } from '../../../lib/pacemaker/fencing/node-state';
import { waitUntil } from '../../lab/processes';

test('run state is kept in a private file until it is forgotten', async (t) => {
  process.env.HA_RSCTMP = t.testdir({});
  t.equal(loadState('thing'), undefined);
  storeState('thing', { one: [1, 'a'] });
  t.strictSame(loadState('thing'), { one: [1, 'a'] });
  storeState('thing', 'other');
  t.equal(loadState('thing'), 'other');
  const directory = join(process.env.HA_RSCTMP, 'xcatha');
  t.strictSame(readdirSync(directory), ['thing.json']);
  t.equal(statSync(join(directory, 'thing.json')).mode & 0o777, 0o600);
  t.equal(statSync(directory).mode & 0o777, 0o700);
  dropState('thing');
  dropState('thing');
  t.equal(loadState('thing'), undefined);
});

test('a scratch file is unlinked, and a leftover of the same name does not interfere', async (t) => {
  process.env.HA_RSCTMP = t.testdir({ xcatha: { [`.scratch.${process.pid}`]: 'left' } });
  const file = openScratchFile('節 text');
  t.equal(readOpenFile(file), '節 text');
  t.equal(readOpenFile(file), '節 text', 'regardless of the file offset');
  t.strictSame(readdirSync(join(process.env.HA_RSCTMP, 'xcatha')), []);
  closeSync(file);
});

test('forget() also removes the temporary files of killed actions', async (t) => {
  const dead = spawn('true');
  await once(dead, 'exit');
  const left = { [`.thing.${dead.pid}`]: '{"one":', [`.scratch.${dead.pid}`]: '' };
  process.env.HA_RSCTMP = t.testdir({ xcatha: { ...left, '.thing.1': 'at work', 'other.json': '1' } });
  dropState('thing');
  t.strictSame(readdirSync(join(process.env.HA_RSCTMP, 'xcatha')).sort(), ['.thing.1', 'other.json']);
  process.env.HA_RSCTMP = t.testdir({});
  t.doesNotThrow(() => dropState('thing'), 'nothing was ever remembered');
});

test('a truncated record is treated as absent', async (t) => {
  process.env.HA_RSCTMP = t.testdir({ xcatha: {} });
  writeFileSync(join(process.env.HA_RSCTMP, 'xcatha', 'thing.json'), '{"one":');
  t.equal(loadState('thing'), undefined);
});

test('readLocalFile returns undefined for a missing file, and throws on other errors', async (t) => {
  const directory = t.testdir({ file: 'text' });
  t.equal(readLocalFile(join(directory, 'file')), 'text');
  t.equal(readLocalFile(join(directory, 'absent')), undefined);
  t.equal(readLocalFile(join(directory, 'file', 'below')), undefined);
  t.throws(() => readLocalFile(directory), { code: 'EISDIR' });
});

test('the boot id and the uptime are read', async (t) => {
  t.match(bootId(), /^[0-9a-f-]{36}$/);
  t.equal(bootId(), bootId());
  t.ok(uptimeSeconds() > 0);
});

/** spawn returns in the middle of the child's exec, when the kernel may not show its arguments yet. */
function hasBegun(pid = 0): Promise<void> {
  return waitUntil(async () => commandLine(pid) !== '', 60_000, 'the child shows its arguments');
}

test('a process is distinguished from a later one with the same pid', async (t) => {
  const child = spawn('sleep', ['60'], { stdio: 'ignore' });
  const pid = child.pid ?? 0;
  await hasBegun(pid);
  const known = identityOf(pid);
  t.ok(known);
  t.equal(isAlive(known ?? { pid, startTime: '' }), true);
  t.equal(isAlive({ pid, startTime: '1' }), false);
  t.equal(commandLine(pid), 'sleep 60');
  t.ok(findProcesses((words) => words === 'sleep 60').includes(pid));
  child.kill('SIGKILL');
  await once(child, 'exit');
  t.equal(isAlive(known ?? { pid, startTime: '' }), false);
  t.equal(identityOf(pid), undefined);
  t.equal(commandLine(pid), '');
});

test("findProcesses ignores another user's process, whatever its title", {
  skip: process.getuid?.() !== 0 && 'only root can start one',
}, async (t) => {
  const child = spawn('sleep', ['61'], { uid: 65534, argv0: 'xcatd: SSL listener' });
  await hasBegun(child.pid);
  t.match(commandLine(child.pid ?? 0), /^xcatd: SSL listener/);
  t.same(
    findProcesses((words) => words.startsWith('xcatd: ')).filter((pid) => pid === child.pid),
    [],
  );
  child.kill('SIGKILL');
});

test('listening TCP and UDP ports are detected until they close', async (t) => {
  const tcp = createServer().listen(0, '127.0.0.1');
  const udp = createSocket('udp4').bind(0, '127.0.0.1');
  await Promise.all([once(tcp, 'listening'), once(udp, 'listening')]);
  const tcpPort = (tcp.address() as { port: number }).port;
  const udpPort = udp.address().port;
  const listening = listeningPorts();
  t.equal(listening.has('tcp', tcpPort), true);
  t.equal(listening.has('udp', udpPort), true);
  tcp.close();
  udp.close();
  await Promise.all([once(tcp, 'close'), once(udp, 'close')]);
  t.equal(listeningPorts().has('tcp', tcpPort), false);
  t.equal(listeningPorts().has('udp', udpPort), false);
});

test('the process that listens on a port is identified', async (t) => {
  const tcp = createServer().listen(0, '::');
  await once(tcp, 'listening');
  const { port } = tcp.address() as { port: number };
  t.equal(listeningPorts().heldBy([1, process.pid], 'tcp', port), true);
  t.equal(listeningPorts(listenersOfPids([process.pid])).heldBy([process.pid], 'tcp', port), true);
  const stranger = spawn('sleep', ['60']);
  t.equal(listeningPorts().heldBy([stranger.pid ?? 0], 'tcp', port), false, 'another process does not hold the port');
  t.equal(listeningPorts().heldBy([process.pid], 'udp', port), false, 'this process does not hold the UDP port');
  t.equal(listenerPid('tcp', port), process.pid);
  stranger.kill();
  tcp.close();
  await once(tcp, 'close');
  t.equal(listenerPid('tcp', port), undefined);
});

test('a remembered listener is valid only while its socket is open', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  const known = listenersOfPids([process.pid, 0]).filter((listener) => listener.port === port);
  t.match(known, [{ protocol: 'tcp', port, pid: process.pid, inode: /^socket:/ }]);
  t.equal(listeningPorts(known).has('tcp', port), true);
  t.equal(listeningPorts(known).has('udp', port), false);
  server.close();
  await once(server, 'close');
  t.equal(listeningPorts(known).has('tcp', port), false);
});

/** What crm_mon 2.1.5 says of two nodes. */
function crmMon(fencing: string, online: string, unclean: string, root = 'pacemaker-result') {
  const option = root === 'crm_mon' ? 'fencing-enabled' : 'stonith-enabled';
  return parseClusterState(`<${root}><summary><cluster_options ${option}="${fencing}"/></summary><nodes>
    <node name="mn1" online="true" unclean="false"/>
    <node name="mn2" online="${online}" unclean="${unclean}"/></nodes></${root}>`);
}

test('a node is guaranteed to be dead only if it is offline and clean, and fencing is enabled', async (t) => {
  t.equal(hasNodeGuarantee(await crmMon('true', 'false', 'false'), 'mn2', 'dead'), true);
  t.equal(
    hasNodeGuarantee(await crmMon('true', 'false', 'false', 'crm_mon'), 'mn2', 'dead'),
    true,
    'Pacemaker 3.0.2 and later',
  );
  t.equal(hasNodeGuarantee(await crmMon('true', 'true', 'false'), 'mn2', 'dead'), false, 'online');
  t.equal(hasNodeGuarantee(await crmMon('true', 'false', 'true'), 'mn2', 'dead'), false, 'still to be fenced');
  t.equal(hasNodeGuarantee(await crmMon('false', 'false', 'false'), 'mn2', 'dead'), false, 'no fencing');
  t.equal(hasNodeGuarantee(await crmMon('true', 'false', 'false'), 'mn3', 'dead'), false, 'not of this cluster');
  t.equal(hasNodeGuarantee(await parseClusterState('<pacemaker-result/>'), 'mn2', 'dead'), false);
});

test('a node is guaranteed not to run the resource only if it is a clean cluster node and fencing is enabled', async (t) => {
  t.equal(hasNodeGuarantee(await crmMon('true', 'true', 'false'), 'mn2', 'clear'), true, 'online');
  t.equal(hasNodeGuarantee(await crmMon('true', 'false', 'false'), 'mn2', 'clear'), true, 'dead');
  t.equal(hasNodeGuarantee(await crmMon('true', 'true', 'true'), 'mn2', 'clear'), false, 'still to be fenced');
  t.equal(hasNodeGuarantee(await crmMon('false', 'true', 'false'), 'mn2', 'clear'), false, 'no fencing');
  t.equal(hasNodeGuarantee(await crmMon('true', 'true', 'false'), 'mn3', 'clear'), false, 'not of this cluster');
});
