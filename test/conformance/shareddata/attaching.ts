import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitFor } from '../../lab/processes';
import { ends, type Parameters, succeeds } from '../agent-node';
import {
  agent,
  data,
  localSnapshot,
  mountData,
  mounted,
  owner,
  paths,
  type Scene,
  sign,
  unmountData,
  ways,
} from './stage';

// Attaching and detaching the paths: in both modes, all or none, and never to another data set.

export async function startAndStop(t: Test, { agents, node }: Scene): Promise<void> {
  ends(t, await agents.call(agent, 'monitor', data), 7, undefined, 'probe');
  succeeds(t, await agents.call(agent, 'stop', data), 'stop with nothing started');
  const local = await localSnapshot(node);
  for (const attach of ways) {
    const parameters = { ...data, attach };
    for (const turn of ['start', 'start again']) {
      succeeds(t, await agents.call(agent, 'start', parameters), `${attach}: ${turn}`);
      succeeds(t, await agents.monitor(agent, parameters), 'monitor');
      succeeds(t, await agents.monitor(agent, parameters, 10), 'monitor at depth 10');
      succeeds(t, await agents.call(agent, 'monitor', parameters), 'probe');
    }
    for (const path of paths) {
      const same = await node.exec(['test', path, '-ef', `${mounted}${path}`]);
      t.equal(same.code, 0, `${path} shows the shared data`);
    }
    const record = JSON.parse(await node.readFile(owner));
    t.match(record, { node: 'mn1', state: 'held' });
    succeeds(t, await agents.monitor(agent, parameters), 'monitor');
    const first = await node.readFile(sign('mn1'));
    succeeds(t, await agents.monitor(agent, parameters), 'monitor again');
    t.not(await node.readFile(sign('mn1')), first, 'the monitor advances the heartbeat');
    t.same(JSON.parse(await node.readFile(owner)), record);
    t.strictSame((await node.run(['ls', '-A', `${mounted}/.xcatha`])).match(/\.(probe|new)\S*/), null);
    for (const turn of ['stop', 'stop again']) {
      succeeds(t, await agents.call(agent, 'stop', parameters), `${attach}: ${turn}`);
      t.equal(await localSnapshot(node), local, 'the originals are back');
      ends(t, await agents.call(agent, 'monitor', parameters), 7, undefined, 'probe');
    }
    t.match(JSON.parse(await node.readFile(owner)), { node: 'mn1', state: 'released' });
  }
}

export async function bindLeavesDisk(t: Test, { agents, node }: Scene): Promise<void> {
  const before = await localSnapshot(node);
  succeeds(t, await agents.call(agent, 'start', { ...data, attach: 'bind' }));
  t.equal(await localSnapshot(node), before);
  t.equal((await node.exec(['test', '/etc/xcat', '-ef', `${mounted}/etc/xcat`])).code, 0);
  succeeds(t, await agents.call(agent, 'stop', { ...data, attach: 'bind' }));
}

export async function chosenPaths(t: Test, { agents, node }: Scene): Promise<void> {
  await node.run(['mkdir', '-p', `${mounted}/srv/xcat/deep`, '/srv/own']);
  for (const attach of ways) {
    const parameters = { ...data, attach, links: '/etc/xcat/ , /srv/xcat/deep' };
    succeeds(t, await agents.call(agent, 'start', parameters), attach);
    succeeds(t, await agents.monitor(agent, parameters), attach);
    t.equal((await node.exec(['test', '/srv/xcat/deep', '-ef', `${mounted}/srv/xcat/deep`])).code, 0);
    succeeds(t, await agents.call(agent, 'stop', parameters), attach);
    t.equal((await node.exec(['test', '-L', '/srv/xcat/deep'])).code, 1);
  }
  await node.run(['rm', '-rf', '/srv/xcat', '/srv/own', `${mounted}/srv`]);
}

/** Two data sets on one node, each attached by its own resource. */
export async function twoSets(t: Test, { agents, node }: Scene): Promise<void> {
  await node.run(['mkdir', '-p', '/srv/more/.xcatha', '/srv/more/srv/extra']);
  await node.run(['cp', `${mounted}/.xcatha/manifest.json`, '/srv/more/.xcatha']);
  const main = { id: agent, parameters: data, path: '/etc/xcat', source: `${mounted}/etc/xcat` };
  const more = {
    id: 'more-data',
    parameters: { directory: '/srv/more', links: '/srv/extra' },
    path: '/srv/extra',
    source: '/srv/more/srv/extra',
  };
  type Resource = typeof main | typeof more;
  const act = ({ id, parameters }: Resource, action: string, interval?: number) =>
    agents.call(agent, action, parameters, {
      env: { OCF_RESOURCE_INSTANCE: id },
      ...(interval !== undefined && { interval, depth: 10 }),
    });
  const alone = async (one: Resource, gone: Resource, message: string) => {
    succeeds(t, await act(one, 'monitor', 60_000), `${message}: monitor of ${one.id}`);
    t.equal((await node.exec(['test', one.path, '-ef', one.source])).code, 0, `${message}: ${one.path} is attached`);
    ends(t, await act(gone, 'monitor'), 7, undefined, `${message}: probe of ${gone.id}`);
    t.equal((await node.exec(['test', gone.path, '-ef', gone.source])).code, 1, `${message}: ${gone.path} is not`);
  };
  for (const [first, second] of [
    [main, more],
    [more, main],
  ] as const) {
    succeeds(t, await act(first, 'start'));
    succeeds(t, await act(second, 'stop'), 'stop of one that never ran here');
    await alone(first, second, `${first.id} came first`);
    succeeds(t, await act(second, 'start'));
    for (const each of [first, second]) succeeds(t, await act(each, 'monitor', 60_000), `both: ${each.id}`);
    succeeds(t, await act(first, 'stop'));
    await alone(second, first, `${first.id} went first`);
    succeeds(t, await act(second, 'stop'));
  }
  // Stopping a resource that never ran here must not detach another resource's identical paths.
  succeeds(t, await act(main, 'start'));
  succeeds(t, await agents.call(agent, 'stop', data, { env: { OCF_RESOURCE_INSTANCE: 'its-double' } }));
  succeeds(t, await act(main, 'monitor', 60_000), 'it goes on, and the data is still its own');
  succeeds(t, await act(main, 'stop'));
  await node.run(['rm', '-rf', '/srv/more', '/srv/extra']);
}

export async function allOrNone(t: Test, { agents, node }: Scene): Promise<void> {
  // The last path is one at which no directory can be created.
  await node.run(['mkdir', '-p', `${mounted}/proc/xcat`]);
  const before = await localSnapshot(node);
  for (const attach of ways) {
    const parameters = { ...data, attach, links: '/install /etc/xcat /proc/xcat' };
    ends(t, await agents.call(agent, 'start', parameters), 1, 'unexpected', attach);
    t.equal(await localSnapshot(node), before, 'nothing is attached');
    t.equal((await node.exec(['test', '/etc/xcat', '-ef', `${mounted}/etc/xcat`])).code, 1);
    succeeds(t, await agents.call(agent, 'stop', parameters));
  }
  await node.run(['rm', '-r', `${mounted}/proc`]);
}

export async function wrongData(t: Test, { agents, node }: Scene): Promise<void> {
  const refused = async (id: string, parameters: Parameters = data) => {
    ends(t, await agents.call(agent, 'start', parameters), 1, id);
    ends(t, await agents.call(agent, 'monitor', parameters), 7, undefined, 'probe');
    succeeds(t, await agents.call(agent, 'stop', parameters));
  };
  const manifest = `${mounted}/.xcatha/manifest.json`;
  const text = await node.readFile(manifest);
  await refused('no-manifest', { directory: '/srv' });
  await refused('no-manifest', { directory: '/srv/nowhere' });
  await node.writeFile(manifest, text.replace(/"set": "[^"]*"/, '"set": "another-set"'));
  await refused('wrong-set');
  await node.writeFile(manifest, text.replace('"sqlite"', '"postgresql"'));
  await refused('wrong-database');
  await node.writeFile(manifest, '{"layout": 99}');
  await refused('bad-manifest');
  await node.writeFile(manifest, text, 0o600);
  await node.run(['mv', `${mounted}/tftpboot`, `${mounted}/elsewhere`]);
  await refused('data-missing');
  await node.run(['mv', `${mounted}/elsewhere`, `${mounted}/tftpboot`]);
}

export async function detachedPath(t: Test, { agents, node }: Scene): Promise<void> {
  for (const [attach, change] of [
    ['symlink', ['ln', '-sfn', '/srv', '/tftpboot']],
    ['bind', ['umount', '/tftpboot']],
  ] as const) {
    const parameters = { ...data, attach };
    succeeds(t, await agents.call(agent, 'start', parameters));
    await node.run(change);
    const failed = await agents.monitor(agent, parameters);
    ends(t, failed, 1, 'path-detached', change.join(' '));
    t.match(failed.reason, '/tftpboot');
    if (change[0] === 'ln') await node.run(['rm', '/tftpboot']);
    succeeds(t, await agents.call(agent, 'stop', parameters));
  }
}

/** As `xcatconfig -c` does it with root's certificate. */
async function replaceClient(node: LabNode, text: string): Promise<void> {
  const script = 'rm -rf /root/.xcat && mkdir /root/.xcat && echo "$1" >/root/.xcat/client-cred.pem';
  await node.run(['sh', '-c', script, 'sh', text]);
}

export async function replacedPath(t: Test, { agents, node }: Scene): Promise<void> {
  const client = `${mounted}/root/.xcat`;
  const original = await node.readFile(`${client}/client-cred.pem`);
  succeeds(t, await agents.call(agent, 'start', data));
  await replaceClient(node, 'first');
  ends(t, await agents.monitor(agent, data), 190, 'path-replaced', 'the directory may still be changing');
  succeeds(t, await agents.call(agent, 'stop', data), 'a move in this very moment');
  t.equal(await node.readFile(`${client}/client-cred.pem`), 'first\n', 'the stop copies the new content');
  t.equal(await node.readFile(`${client}.xcatha-before/client-cred.pem`), original, 'the former content is kept');

  succeeds(t, await agents.call(agent, 'start', data));
  await replaceClient(node, 'second');
  const monitor = () => agents.monitor(agent, data);
  const ready = await waitFor(monitor, ({ code }) => code !== 190, 'the directory has stopped changing');
  ends(t, ready, 1, 'path-replaced', 'the directory has stopped changing');
  t.match(ready.reason, /\/root\/\.xcat: .* this restart copies it into the shared data$/);
  const deep = await agents.call(agent, 'monitor', data, { interval: 60_000, depth: 10 });
  ends(t, deep, 0, 'path-replaced', 'the deep monitor neither adds a failure nor overwrites that one');
  await unmountData(node);
  succeeds(t, await agents.call(agent, 'stop', data), 'without the storage');
  t.equal(await node.readFile('/root/.xcat.xcatha-newer/client-cred.pem'), 'second\n', 'it is kept on this node');
  await mountData(node);
  t.equal(await node.readFile(`${client}/client-cred.pem`), 'first\n');
  await node.run(['sh', '-c', `rm -r /root/.xcat.xcatha-* ${client} && mv ${client}.xcatha-before ${client}`]);
}

export async function busyPath(t: Test, { agents, node }: Scene): Promise<void> {
  for (const attach of ways) {
    const parameters = { ...data, attach };
    succeeds(t, await agents.call(agent, 'start', parameters));
    await node.run(['sh', '-c', 'cd /etc/xcat && exec setsid sleep 600 </dev/null >/dev/null 2>&1 &']);
    succeeds(t, await agents.call(agent, 'stop', parameters), attach);
    // No process may keep using a disk that the other node mounts next.
    t.equal((await node.exec(['pkill', '--full', 'sleep 600'])).code, attach === 'bind' ? 1 : 0);
  }
}

export async function mountedImage(t: Test, { agents, node }: Scene): Promise<void> {
  const place = '/run/image';
  await node.run(['mkdir', '-p', place]);
  // Containers have no loop device nodes.
  await node.run(['mknod', '/dev/loop-control', 'c', '10', '237']);
  for (let number = 0; number < 8; number++) await node.run(['mknod', `/dev/loop${number}`, 'b', '7', `${number}`]);
  for (const attach of ways) {
    succeeds(t, await agents.call(agent, 'start', { ...data, attach }));
    await node.run(['truncate', '--size=4M', '/install/image']);
    await node.run(['mkfs.ext4', '-q', '/install/image']);
    await node.run(['mount', '-o', 'loop', '/install/image', place]);
    succeeds(t, await agents.call(agent, 'stop', { ...data, attach }), attach);
    t.equal((await node.exec(['mountpoint', '--quiet', place])).code, 32, 'the image is unmounted');
    await node.run(['rm', `${mounted}/install/image`]);
  }
  await node.run(['sh', '-c', 'rm /dev/loop*']);
}

export async function stopRegardless(t: Test, { agents }: Scene): Promise<void> {
  for (const parameters of [
    {},
    { directory: 'relative' },
    { ...data, links: 'x', attach: 'glue', database: 'oracle' },
  ]) {
    succeeds(t, await agents.call(agent, 'start', data));
    succeeds(t, await agents.call(agent, 'stop', parameters), JSON.stringify(parameters));
  }
  succeeds(t, await agents.call(agent, 'stop', {}), 'stop without parameters or saved state');
}
