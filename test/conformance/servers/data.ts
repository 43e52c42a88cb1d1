import type { Test } from 'tap';
import { waitUntil } from '../../lab/processes';
import { type AgentNode, ends, sharedDirectory, succeeds } from '../agent-node';
import { fault } from '../faults';
import { mounted } from '../shareddata/stage';
import { SickStorage, stuckProcesses } from '../sickstorage';
import { attach, call, detach, faulty, isGone, monitor, type ServerCases, type ServerUnderTest, shared } from './stage';

/** Faults of the server's data and storage. */
export const data: ServerCases = {
  'start fails on data of another server version': otherVersion,
  'start fails on an empty data directory': noData,
  "start corrects the owner of data that has the other node's uid": otherNumber,
  "start fails on damaged data and quotes the server's error": damaged,
  'on a full disk, start fails and stop succeeds': diskFull,
  'hung storage degrades the deep monitor': deadStorage,
};

async function otherVersion(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const file = `${server.data}/${server.versionFile}`;
  const { node } = agents;
  const was = await node.exec(['cat', file]);
  await node.run(['sh', '-c', 'printf "%s\\n" "$1" >"$2"', 'sh', server.otherVersion, file]);
  const situation = faulty(server, 'the data belongs to another version of the database server');
  fault(t, await call(agents, server, 'start'), {
    ...situation,
    action: 'start',
    code: 5,
    id: 'db-version',
  });
  if (was.code === 0) await node.run(['sh', '-c', 'cat >"$1"', 'sh', file], { input: was.stdout });
  else await node.run(['rm', file]);
}

async function noData(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const place = `${mounted}${server.data}`;
  await agents.node.run(['mv', place, `${place}.away`]);
  await agents.node.run(['mkdir', place]);
  const situation = faulty(server, 'the data of the database server is missing');
  fault(t, await call(agents, server, 'start'), {
    ...situation,
    action: 'start',
    code: 1,
    id: 'db-no-data',
  });
  await agents.node.run(['rmdir', place]);
  await agents.node.run(['mv', `${place}.away`, place]);
}

/** As after a failover on Debian, where each host has given the account the next free number. */
async function otherNumber(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { node } = agents;
  const owner = async (path: string) => (await node.run(['stat', '-L', '-c', '%U:%G', path])).trim();
  const places = [server.data, `${server.data}/${server.vital.file}`];
  const before = await Promise.all(places.map(owner));
  const trees = server.engine === 'postgresql' ? ['/var/lib/postgresql/', '/etc/postgresql/'] : ['/var/lib/mysql/'];
  await node.run(['chown', '-R', `--from=${before[0]}`, '4711:4712', ...trees]);
  succeeds(t, await call(agents, server, 'start'), 'start');
  succeeds(t, await monitor(agents, server, 10), 'monitor at depth 10');
  t.same(await Promise.all(places.map(owner)), before, 'the local account owns the data');
  t.equal(await node.run(['find', ...trees, '-uid', '4711', '-o', '-gid', '4712']), '', 'no file has the other ids');
  succeeds(t, await call(agents, server, 'stop'), 'stop');
}

async function damaged(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { node } = agents;
  const file = `${mounted}${server.data}/${server.vital.file}`;
  await node.run(['cp', '--archive', file, `${file}.well`]);
  await node.run(['shred', '--iterations=0', '--zero', '--exact', file]);
  const situation = faulty(server, 'the data of the database server is damaged');
  const refused = await call(agents, server, 'start');
  fault(t, refused, { ...situation, action: 'start', code: 1, id: 'db-down' });
  t.match(
    refused.reason?.slice(0, 128),
    server.vital.words,
    'the part of the reason that Pacemaker keeps gives the cause',
  );
  succeeds(t, await call(agents, server, 'stop'), 'stop');
  await node.run(['mv', `${file}.well`, file]);
}

/** The shared directory is a copy on a file system that is then filled to the last byte. */
async function diskFull(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { node } = agents;
  await detach(t, agents, server);
  await node.run(['mount', '-t', 'tmpfs', '-o', 'size=700m,mode=755', 'full', mounted]);
  await node.run(['cp', '--archive', '--sparse=always', `${sharedDirectory}/.`, mounted]);
  succeeds(t, await agents.call('xcat-shareddata', 'start', shared(server)), 'the copy is attached');
  await node.exec(['dd', 'if=/dev/zero', `of=${mounted}/filler`, 'bs=1M']);
  await node.exec(['dd', 'if=/dev/zero', `of=${mounted}/filler2`, 'bs=1']);
  const full = faulty(server, 'the disk of the database is full');
  const refused = await call(agents, server, 'start', 40_000);
  fault(t, refused, { ...full, action: 'start', code: 1, id: 'db-disk-full' });
  fault(t, await call(agents, server, 'stop'), { ...full, action: 'stop', code: 0 });
  await isGone(t, agents, server);
  await node.run(['rm', `${mounted}/filler`, `${mounted}/filler2`]);
  succeeds(t, await call(agents, server, 'start'), 'with room');
  succeeds(t, await call(agents, server, 'stop'));
  await detach(t, agents, server);
  // With its owner record, the original would be refused as older than the copy.
  await node.run(['rm', `${sharedDirectory}/.xcatha/owner.json`]);
  await attach(t, agents, server);
}

async function deadStorage(t: Test, agents: AgentNode, server: ServerUnderTest): Promise<void> {
  const { node } = agents;
  succeeds(t, await agents.call('xcat-shareddata', 'stop', shared(server)), 'the data is taken off');
  await node.run(['umount', mounted]);
  const storage = await SickStorage.at(node, sharedDirectory, mounted);
  succeeds(t, await agents.call('xcat-shareddata', 'start', shared(server)), 'the data is attached');
  const { idleSettings } = server;
  if (idleSettings) await node.writeFile(idleSettings.file, idleSettings.text);
  succeeds(t, await call(agents, server, 'start'));
  await storage.becomes('hangs');
  const dead = faulty(server, 'the shared directory does not answer (a dead NFS server)');
  fault(t, await monitor(agents, server), { ...dead, action: 'monitor', code: 0 });
  const hung = { ...dead, action: 'monitor 10', code: 190, id: 'storage-waits' } as const;
  for (const _time of ['first', 'second']) fault(t, await monitor(agents, server, 10), hung);
  const children = (await stuckProcesses(node)).filter((line) => !line.includes(server.program));
  t.ok(children.length <= 1, `at most one child is left behind: ${children.join('; ')}`);
  // The storage has already stood still for this long.
  const impatient = { database: server.engine, stall_timeout: '4s' };
  const stopped = await agents.call('xcat-db', 'stop', impatient, { timeoutMs: 120_000 });
  // A thread of the server may be blocked on the storage. It then cannot be killed, and the cluster fences the node.
  const caught = !idleSettings && stopped.code !== 0;
  if (caught) ends(t, stopped, 1, 'unit-stop', 'stop');
  else if (!idleSettings) succeeds(t, stopped, 'stop');
  else fault(t, stopped, { ...dead, action: 'stop', code: 0 });
  await storage.becomes('well');
  await waitUntil(async () => (await stuckProcesses(node)).length === 0, 120_000, 'nobody waits for the storage');
  if (caught) succeeds(t, await call(agents, server, 'stop'), 'stop, when it answers again');
  // The recovery flushes every file, which is slow through this file system.
  succeeds(t, await call(agents, server, 'start', 300_000), 'it answers again: start');
  succeeds(t, await monitor(agents, server, 10), 'monitor at depth 10');
  succeeds(t, await call(agents, server, 'stop'), 'stop');
  if (idleSettings) await node.run(['rm', idleSettings.file]);
  succeeds(t, await agents.call('xcat-shareddata', 'stop', shared(server)), 'the data is taken off');
  await storage.end();
  await attach(t, agents, server);
}
