import type { Test } from 'tap';
import { buildModel, type ClusterModel } from '../../lib/cluster/configuration/model';
import { formats, render } from '../../lib/cluster/configuration/render';
import { drbdClone } from '../../lib/features/drbd/resources';
import type { Lab, LabNode } from '../lab';
import { fullModel, templates, usual } from '../unit/cluster/sources';
import { difference, freshCib, load, newDrbd, oldDrbd, onFile, registrar, type Shells, verify } from './cluster-node';
import { drbdAgent } from './drbd-agent';

/** The crm, pcs and CIB XML formats give the same configuration, and the scheduler handles it as intended. */
export async function testFormats(t: Test, lab: Lab, { crmTakesOldRoles }: Shells): Promise<void> {
  const node = lab.node('mn1');
  await node.writeFile('/usr/lib/ocf/resource.d/linbit/drbd', drbdAgent, 0o755);
  const onDrbd = (oldRoles: boolean) =>
    buildModel(usual, {
      filesystem: { device: '/dev/drbd0', type: 'ext4', options: 'noatime,nodev' },
      further: [drbdClone(oldRoles)],
    });

  // pcs takes a second for each of its twenty commands, so newer shells repeat only selected cases.
  const byOlderShells: [string, ClusterModel][] = [
    [
      'a clone, and banned nodes',
      buildModel(usual, { storage: { id: 'gpfs-clone', promoted: false }, notOn: ['mn2', 'mn3.example.com'] }),
    ],
    ['a file system to mount, on DRBD', onDrbd(true)],
  ];
  const cases: [string, ClusterModel][] = [
    ...(crmTakesOldRoles ? byOlderShells : []),
    [
      'fencing, a preferred node and --ping',
      buildModel(usual, {
        storage: { id: 'fs', promoted: false },
        prefer: 'mn2',
        ping: ['10.88.0.250', '10.88.0.251'],
        fences: [
          { node: 'mn3', agent: 'fence_lab', params: { plug: 'mn3', pcmk_delay_max: '2s' } },
          { node: 'all', agent: 'fence_lab', params: { pcmk_host_map: 'mn1:1;mn2:2' } },
          { node: 'mn4', agent: 'fence_lab', params: {}, traits: { cutsStorage: true, needsUnfencing: true } },
        ],
      }),
    ],
    ['a shared disk', buildModel(usual, { filesystem: { device: '/dev/sdb', type: 'xfs' }, notOn: ['mn2'] })],
    ['DRBD in an upgraded cluster', onDrbd(false)],
    ['all options', fullModel(oldDrbd)],
    ['all options, in an upgraded cluster', fullModel(newDrbd)],
  ];
  for (const [number, [title, model]] of cases.entries()) {
    await t.test(`crm, pcs and XML give the same CIB: ${title}`, async (t) => {
      const fresh = async (format: string) => {
        const file = await freshCib(node, `format-${number}-${format}`);
        if (title.endsWith('upgraded cluster')) await onFile(node, file, ['cibadmin', '--upgrade', '--force']);
        return file;
      };
      const files: string[] = [];
      for (const format of formats) {
        const file = await fresh(format);
        if (format === 'crm' && title === 'all options' && !crmTakesOldRoles) {
          await t.rejects(load(node, format, render(model, format, templates), file), /schema version is old/);
          continue;
        }
        await load(node, format, render(model, format, templates), file);
        await verify(node, file);
        files.push(file);
      }
      const [one = '', ...others] = files;
      for (const other of others) t.equal(await difference(node, one, other), '', other);
      t.not(await difference(node, one, await fresh('none')), '', 'something was loaded');
    });
  }

  await t.test('the group runs on one node, and on the other when that fails', async (t) => {
    const cibFile = await freshCib(node, 'simulated');
    await load(node, 'cib', render(buildModel(usual, { storage: oldDrbd }), 'cib', templates), cibFile);
    const simulate = (...args: string[]) =>
      node.run(['crm_simulate', '--simulate', ...args], { env: { CIB_shadow_dir: '/root/cib' } });
    // Stateful is promoted where its score says so; the simulator runs no agent that would set it.
    for (const [name, score] of [
      ['mn1', '10'],
      ['mn2', '5'],
    ]) {
      const where = ['--node', name ?? '', '--lifetime', 'forever'];
      await onFile(node, cibFile, ['crm_attribute', ...where, '--name', 'master-drbd', '--update', score ?? '']);
    }
    await simulate('--xml-file', cibFile, '--save-output', '/root/cib/first.xml');
    await simulate('--xml-file', '/root/cib/first.xml', '--save-output', '/root/cib/second.xml');
    const before = await registrar(node, { action: 'status', cibFile: '/root/cib/second.xml' });
    t.equal(before.activeNode, 'mn1', 'where the storage is promoted');
    const running = await registrar(node, { action: 'unregister', cibFile: '/root/cib/second.xml' });
    t.equal(running.failure, 'group-running', running.message ?? 'it was unregistered while it ran');
    const log = await simulate(
      '--xml-file',
      '/root/cib/second.xml',
      '--node-fail',
      'mn1',
      '--save-output',
      '/root/cib/third.xml',
    );
    await simulate('--xml-file', '/root/cib/third.xml', '--save-output', '/root/cib/fourth.xml');
    const after = await registrar(node, { action: 'status', cibFile: '/root/cib/fourth.xml' });
    t.equal(after.activeNode, 'mn2');
    const started = [...log.matchAll(/Resource action: (drbd|xcat-\w+)\s+(?:promote|start) on mn2/g)].map(
      (match) => match[1],
    );
    t.same(
      started.filter((id) => id !== 'xcat-network'),
      ['drbd', 'xcat-vip', 'xcat-shareddata', 'xcat-db', 'xcat-services'],
      'storage first, then in order',
    );
    t.ok(started.indexOf('xcat-network') > started.indexOf('xcat-shareddata'), 'DNS and DHCP behind the data');
  });

  await t.test(
    'a failed member restarts with its dependents; at its threshold it moves the group, or stays stopped',
    async (t) => {
      const running = '/root/cib/running.xml';
      const cibFile = await freshCib(node, 'failing');
      await load(node, 'cib', render(buildModel(usual, { prefer: 'mn1' }), 'cib', templates), cibFile);
      await simulateAll(node, cibFile, running);
      t.same((await registrar(node, { action: 'status', cibFile: running })).activeNode, 'mn1');

      const whole = ['vip', 'shareddata', 'network', 'db', 'services'];
      for (const [member, restarted] of [
        ['network', ['network']],
        ['services', ['services']],
        ['db', ['db', 'services']],
        ['shareddata', ['shareddata', 'network', 'db', 'services']],
      ] as const) {
        const interval = { network: 5, services: 5, db: 5, shareddata: 10 }[member];
        const died = ['--op-inject', `xcat-${member}_monitor_${interval}000@mn1=7`];
        const { stopped, started } = await simulateAll(node, running, '/root/cib/died.xml', died);
        t.same([stopped, started].map(sorted), [restarted, restarted].map(sorted), `${member} has died`);
      }
      for (const member of ['network', 'services', 'db']) {
        await node.writeFile('/root/cib/failed.xml', withFailures(await node.readFile(running), member, ['mn1']));
        const moved = await simulateAll(node, '/root/cib/failed.xml', '/root/cib/moved.xml');
        t.same(
          [moved.stopped, moved.started].map(sorted),
          [whole, whole].map(sorted),
          `${member} fails on mn1: all move`,
        );
        t.same((await registrar(node, { action: 'status', cibFile: '/root/cib/moved.xml' })).activeNode, 'mn2');
        const everywhere = withFailures(await node.readFile(running), member, ['mn1', 'mn2']);
        await node.writeFile('/root/cib/failed.xml', everywhere);
        const stayed = await simulateAll(node, '/root/cib/failed.xml', '/root/cib/stayed.xml');
        const needing = member === 'db' ? ['db', 'services'] : [member];
        t.same(
          [sorted(stayed.stopped), stayed.started],
          [sorted(needing), []],
          `${member} fails everywhere: the rest stays`,
        );
      }
    },
  );

  await t.test('DNS and DHCP stop last, and do not wait for the database or xcatd to start', async (t) => {
    const cibFile = await freshCib(node, 'ordered');
    await load(node, 'cib', render(buildModel(usual), 'cib', templates), cibFile);
    await simulateAll(node, cibFile, '/root/cib/up.xml');
    const there = (await registrar(node, { action: 'status', cibFile: '/root/cib/up.xml' })).activeNode ?? '';
    await onFile(node, '/root/cib/up.xml', ['crm_resource', '--ban', '--resource', 'g-xcat', '--node', there]);
    const dot = '/root/cib/move.dot';
    await simulate(node, ['--xml-file', '/root/cib/up.xml', '--save-dotfile', dot]);
    const arrows = [...(await node.readFile(dot)).matchAll(/"xcat-(\w+)_0 \w+" -> "xcat-network_(\w+)_0/g)];
    const waits = arrows.map(([, first, then]) => `${first} before network_${then}`);
    t.same(sorted(waits.filter((text) => !text.startsWith('network'))), [
      'db_stop before network_stop',
      'shareddata_start before network_start',
    ]);
  });
}

function simulate(node: LabNode, args: readonly string[]): Promise<string> {
  return node.run(['crm_simulate', '--simulate', ...args], { env: { CIB_shadow_dir: '/root/cib' } });
}

/** Runs the scheduler on a CIB file until it is idle. Returns the short names of xcatha's resources that it stopped and started. */
async function simulateAll(
  node: LabNode,
  from: string,
  to: string,
  args: readonly string[] = [],
): Promise<{ stopped: string[]; started: string[] }> {
  const logs = [await simulate(node, ['--xml-file', from, '--save-output', to, ...args])];
  for (let round = 0; round < 2; round++) logs.push(await simulate(node, ['--xml-file', to, '--save-output', to]));
  const acted = (task: string) =>
    [...logs.join('').matchAll(new RegExp(`Resource action: xcat-(\\w+)\\s+${task} on`, 'g'))].map(([, id = '']) => id);
  return { stopped: acted('stop'), started: acted('start') };
}

/** A member has reached its threshold on these nodes. */
function withFailures(cib: string, member: string, nodes: readonly string[]): string {
  return nodes.reduce((text, name) => {
    const operation = `xcat-${member}#start_0`;
    const pairs = [`fail-count-${operation}" value="INFINITY`, `last-failure-${operation}" value="9999999999`];
    const settings = pairs.map((pair, at) => `<nvpair id="failed-${name}-${at}" name="${pair}"/>`).join('');
    const set = `<instance_attributes id="failed-${name}">${settings}</instance_attributes>`;
    return text.replace(
      new RegExp(`(<node_state [^>]*uname="${name}"[^>]*>)(.*?)(</transient_attributes>|</node_state>)`, 's'),
      (_all, start: string, inside: string, end: string) =>
        end === '</node_state>'
          ? `${start}${inside}<transient_attributes id="failed-${name}-all">${set}</transient_attributes>${end}`
          : `${start}${inside}${set}${end}`,
    );
  }, cib);
}

function sorted(texts: readonly string[]): string[] {
  return [...texts].sort();
}
