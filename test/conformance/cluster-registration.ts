import type { Test } from 'tap';
import type { CibTool, RegistrationRequest } from '../../lib/cluster/change/register';
import { buildModel } from '../../lib/cluster/configuration/model';
import { render } from '../../lib/cluster/configuration/render';
import type { Lab, LabNode } from '../lab';
import { templates, usual } from '../unit/cluster/sources';
import { recorded } from '../unit/commands/check/samples';
import { difference, freshCib, load, nodeTemplates, oldDrbd, onFile, registrar, type Shells } from './cluster-node';

const request: RegistrationRequest = { options: usual, templates: nodeTemplates };
const tuning = ['load-threshold', 'stonith-max-attempts', 'transition-delay'].map(
  (name) => `cib-bootstrap-options-${name}`,
);
/** What is registered beside the group, by id. */
const besides = ['xcat-network', 'xcat-network-after-data', 'xcat-network-stops-last', 'xcat-network-with-data'];
const shells: readonly CibTool[] = ['crm', 'pcs', 'cibadmin'];

/** The version that changes with every change of the configuration. */
async function epoch(node: LabNode, file: string): Promise<string> {
  return /<cib [^>]*\bepoch="(\d+)"/.exec(await node.readFile(file))?.[1] ?? '';
}

/** Tests of the registration: with each shell, by hand and from both nodes, with settings that must survive and refusals. */
export async function testRegistration(t: Test, lab: Lab, { crmTakesOldRoles }: Shells): Promise<void> {
  const node = lab.node('mn1');

  for (const shell of shells) {
    await t.test(`registration by ${shell}`, async (t) => {
      const cibFile = await freshCib(node, `register-${shell}`);
      const storage = shell === 'crm' && !crmTakesOldRoles ? { id: 'fs', promoted: false } : oldDrbd;
      const after = storage.id.replace('-clone', '');
      const job = { request: { ...request, after, shell }, cibFile, backups: '/root/backups' };
      const before = await node.readFile(cibFile);
      const plan = await registrar(node, { action: 'plan', ...job });
      t.equal(plan.shell, shell);
      t.equal(await node.readFile(cibFile), before, 'planning changes nothing');
      const { changed, backup = '', failure, message } = await registrar(node, { action: 'register', ...job });
      t.same([changed, failure, message], [true, undefined, undefined]);
      t.equal((await node.run(['stat', '--format=%a %U', backup])).trim(), '600 root');
      await node.writeFile('/root/cib/backup.xml', await node.readFile(backup));
      t.equal(
        await difference(node, '/root/cib/backup.xml', await freshCib(node, 'untouched')),
        '',
        'the backup is as it was',
      );
      const wanted = await freshCib(node, 'wanted');
      await load(node, 'cib', render(buildModel(usual, { storage }), 'cib', templates), wanted);
      t.equal(await difference(node, cibFile, wanted), '');
      const written = await node.readFile(cibFile);
      const again = await registrar(node, { action: 'register', ...job });
      t.same([again.changed, again.failure], [false, undefined]);
      t.equal(await node.readFile(cibFile), written, 'the second time nothing is written');
    });
  }

  await t.test('storage with legacy role names is registered with cibadmin', async (t) => {
    const cibFile = await freshCib(node, 'old-roles');
    const job = { request: { ...request, after: 'drbd' }, cibFile, backups: '/root/backups' };
    const { changed, failure, message, plan } = await registrar(node, { action: 'register', ...job });
    t.same([changed, failure, plan?.shell], [true, undefined, 'cibadmin'], message ?? '');
  });

  await t.test('registration with a fencing device, a preferred node and --ping is idempotent', async (t) => {
    const cibFile = await freshCib(node, 'surrounded');
    const fences = [
      { node: 'mn1', agent: 'fence_lab', params: { plug: 'other' } },
      { node: 'all', agent: 'fence_lab', params: { plug: 'not-to-be-told' } },
    ];
    const more = { fences, prefer: 'mn2', ping: ['10.88.0.250'], tuneCluster: true };
    const job = { request: { ...request, ...more }, cibFile, backups: '/root/backups' };
    const before = await node.readFile(cibFile);
    const { changed, failure, message, plan } = await registrar(node, { action: 'register', ...job });
    t.same([changed, failure, message], [true, undefined, undefined]);
    t.match(plan?.changes, [
      'change plug of fencing device fence-mn1',
      /^add group/,
      /^add resource xcat-network/,
      'add location: g-xcat prefers mn2 (score 50)',
      'add fencing device fence-all (fence_lab) for every node',
      'add fence-xcatha (fence_xcatha), which decides whether a node may fence another one',
      'add fence-xcatha-2 (fence_xcatha), the arbiter for another fencing level',
      'add fencing level for mn1: fence-xcatha,fence-mn1',
      'add fencing level for mn1: fence-xcatha-2,fence-all',
      'add fencing level for mn2: fence-xcatha,fence-mn2',
      'add fencing level for mn2: fence-xcatha-2,fence-all',
      'add fencing level for every node: fence-xcatha,fence-all',
      'add clone xcat-ping-clone of xcat-ping',
      'add location: g-xcat prefers nodes with a higher xcat-ping',
      'set the cluster property load-threshold=1000%',
      'set the cluster property transition-delay=50ms',
      'set the cluster property stonith-max-attempts=1000',
    ]);
    t.notMatch(JSON.stringify(plan?.changes), 'not-to-be-told');
    t.strictSame(plan?.kept, []);
    await onFile(node, cibFile, ['crm_verify', '--xml-file', cibFile]);
    const written = await node.readFile(cibFile);
    t.same((await registrar(node, { action: 'register', ...job })).changed, false);
    t.equal(await node.readFile(cibFile), written, 'the second time nothing is written');
    const moved = { ...job, request: { ...job.request, prefer: 'mn1', ping: ['10.88.0.251'] } };
    const { plan: next } = await registrar(node, { action: 'register', ...moved });
    t.same(next?.changes, [
      'change: location: g-xcat prefers mn2 (score 50) becomes location: g-xcat prefers mn1 (score 50)',
      'change fence-xcatha ping from 10.88.0.250 to 10.88.0.251',
      'change fence-xcatha-2 ping from 10.88.0.250 to 10.88.0.251',
      'change xcat-ping host_list from 10.88.0.250 to 10.88.0.251',
    ]);
    const unknown = {
      ...job,
      request: { ...request, fences: [{ node: 'mn4', agent: 'fence_nowhere', params: {} }] },
    };
    const refused = await registrar(node, { action: 'plan', ...unknown });
    t.match(refused, {
      failure: 'fence-unknown',
      message: /--fence mn4=fence_nowhere: this node has no fence agent/,
    });
    const { removed, failure: stays } = await registrar(node, {
      action: 'unregister',
      cibFile,
      backups: '/root/backups',
    });
    t.equal(stays, undefined);
    t.same(
      removed?.toSorted(),
      [
        ...tuning,
        'xcatha-tuning',
        'g-xcat',
        'g-xcat-prefers',
        'g-xcat-with-network',
        ...besides,
        'xcat-ping-clone',
        'fence-xcatha',
        'fence-xcatha-2',
      ].sort(),
    );
    t.match(
      await node.readFile(cibFile),
      /devices="fence-mn1".*devices="fence-all"/s,
      'the order of the devices stays',
    );
    await node.writeFile('/root/cib/before.xml', before);
    t.match(await difference(node, '/root/cib/before.xml', cibFile), /fence-all/, 'the device stays in the cluster');
  });

  await t.test('settings made with crm or pcs survive a new registration', async (t) => {
    const cibFile = await freshCib(node, 'administered');
    const job = { request: { ...request, after: 'fs' }, cibFile, backups: '/root/backups' };
    await registrar(node, { action: 'register', ...job });
    const admin: string[][] = [
      [
        'crm_resource',
        '--resource',
        'g-xcat',
        '--meta',
        '--set-parameter',
        'target-role',
        '--parameter-value',
        'Stopped',
      ],
      ['crm', 'resource', 'meta', 'xcat-db', 'set', 'is-managed', 'false'],
      ['pcs', '-f', cibFile, 'resource', 'meta', 'g-xcat', 'resource-stickiness=INFINITY', 'priority=5'],
      ['pcs', '-f', cibFile, 'resource', 'update', 'xcat-vip', 'announce_count=9'],
      ['pcs', '-f', cibFile, 'resource', 'update', 'xcat-db', 'op', 'start', 'timeout=900s'],
      ['pcs', '-f', cibFile, 'constraint', 'location', 'g-xcat', 'prefers', 'mn1=50'],
      ['crm', 'resource', 'utilization', 'xcat-db', 'set', 'memory', '512'],
    ];
    for (const command of admin) await onFile(node, cibFile, command);
    await node.run(['cp', cibFile, '/root/cib/before-change.xml']);
    const same = await registrar(node, { action: 'register', ...job });
    t.same([same.changed, same.failure], [false, undefined]);
    const options = { ...usual, nic: 'eth0' };
    const other = await registrar(node, { action: 'register', ...job, request: { ...request, options } });
    t.same([other.changed, other.failure, other.plan?.changes], [true, undefined, ['set xcat-vip nic=eth0']]);
    await onFile(node, cibFile, ['crm_resource', '--resource', 'xcat-vip', '--delete-parameter', 'nic']);
    t.equal(await difference(node, '/root/cib/before-change.xml', cibFile), '', 'only that parameter has changed');
  });

  await t.test('xcat-network is added to a running group of an earlier release, and nothing stops', async (t) => {
    const cibFile = '/root/cib/former.xml';
    await node.writeFile(cibFile, recorded('cib-fenced.xml'));
    const options = { ...usual, ip: '10.88.0.100', directory: '/shared/xcat' };
    const job = { request: { ...request, options }, cibFile, backups: '/root/backups' };
    const { failure, message, plan } = await registrar(node, { action: 'register', ...job });
    t.equal(failure, undefined, message ?? '');
    t.same(plan?.changes, [
      'set xcat-vip stall_timeout=120s',
      'set xcat-shareddata stall_timeout=120s',
      'set xcat-shareddata start timeout=180s',
      'set xcat-shareddata stop timeout=180s',
      'set xcat-db stall_timeout=120s',
      'set xcat-services except=network',
      'set xcat-services stall_timeout=120s',
      'change xcat-services monitor (depth 0) interval from 20s to 5s',
      'add resource xcat-network beside the group, where xcat-shareddata is',
    ]);
    // The CIB records that, with the former agent, a change of the parameter services restarts xcatd.
    t.match(recorded('cib-fenced.xml'), /id="xcat-services_last_0" .* op-force-restart="[^"]* services /);
    const log = await node.run(['crm_simulate', '--simulate', '--xml-file', cibFile]);
    const actions = [...log.matchAll(/Resource action: (\S+)\s+(\S+) on/g)].map(([, id, task]) => `${task} ${id}`);
    t.same(actions.filter((text) => !text.startsWith('monitor')).sort(), [
      'cancel=20000 xcat-services',
      'reload-agent xcat-db',
      'reload-agent xcat-services',
      'reload-agent xcat-shareddata',
      'reload-agent xcat-vip',
      'start xcat-network',
    ]);
  });

  await t.test('an invalid registration is refused, and nothing changes', async (t) => {
    const cibFile = await freshCib(node, 'refused');
    const refused = async (job: Partial<RegistrationRequest>, failure: string) => {
      const before = await node.readFile(cibFile);
      const answer = await registrar(node, {
        action: 'register',
        cibFile,
        backups: '/root/none',
        request: { ...request, ...job },
      });
      t.equal(answer.failure, failure, answer.message ?? 'no failure');
      t.equal(await node.readFile(cibFile), before);
    };
    await refused({ after: 'nothing' }, 'after-unknown');
    await refused({ after: 'fs:promoted' }, 'after-not-promotable');
    await refused({ templates: '/root' }, 'bad-template');
    await refused({ options: { ...usual, ip: 'ten' } }, 'bad-option');
    await onFile(node, cibFile, ['pcs', '-f', cibFile, 'property', 'set', 'stonith-enabled=false']);
    await refused({}, 'no-fencing');
    await onFile(node, cibFile, ['pcs', '-f', cibFile, 'property', 'set', 'stonith-enabled=true']);
    await onFile(node, cibFile, [
      'cibadmin',
      '--modify',
      '--allow-create',
      '--xml-text',
      '<resources><primitive id="xcat-vip" class="ocf" provider="pacemaker" type="Dummy"/></resources>',
    ]);
    await refused({}, 'id-taken');
    t.equal((await node.exec(['ls', '/root/none'])).code, 2, 'no backup was needed');
  });

  await t.test('registration in a live cluster is idempotent and reversible', async (t) => {
    // The group must not start, because these nodes have no xCAT.
    await node.run(['crm_attribute', '--type', 'crm_config', '--name', 'maintenance-mode', '--update', 'true']);
    await node.run(['cibadmin', '--query']).then((text) => node.writeFile('/root/cib/live-before.xml', text));
    const first = await registrar(node, { action: 'register', request });
    t.same([first.changed, first.failure, first.plan?.shell], [true, undefined, 'crm'], first.message ?? '');
    t.match(first.backup, /^\/var\/lib\/xcatha\/cib-.*\.xml$/);
    const live = async () => {
      await node.writeFile('/root/cib/live.xml', await node.run(['cibadmin', '--query']));
      return epoch(node, '/root/cib/live.xml');
    };
    const registeredEpoch = await live();
    for (const name of ['mn1', 'mn2']) {
      const again = await registrar(lab.node(name), { action: 'register', request });
      t.same([again.changed, again.failure], [false, undefined], name);
    }
    t.equal(await live(), registeredEpoch);
    const status = await registrar(node, { action: 'status' });
    t.same(
      status.resources?.map((member) => member.id),
      ['xcat-vip', 'xcat-shareddata', 'xcat-network', 'xcat-db', 'xcat-services'],
    );
    t.same(
      status.nodes?.map(({ name, online }) => [name, online]),
      [
        ['mn1', true],
        ['mn2', true],
      ],
    );
    const gone = await registrar(node, { action: 'unregister' });
    t.same(gone.removed?.toSorted(), ['g-xcat', ...besides], gone.message ?? '');
    await node.writeFile('/root/cib/live-after.xml', await node.run(['cibadmin', '--query']));
    const configuration = async (file: string) =>
      /<configuration>.*<\/configuration>/s.exec(await node.readFile(file))?.[0];
    t.equal(await configuration('/root/cib/live-after.xml'), await configuration('/root/cib/live-before.xml'));
  });

  await t.test('loading the generated configuration by hand is equivalent to registering', async (t) => {
    await node.writeFile('/root/group.crm', render(buildModel(usual), 'crm', templates));
    await node.writeFile('/root/group.pcs', render(buildModel(usual), 'pcs', templates));
    for (const command of [
      ['crm', 'configure', 'load', 'update', '/root/group.crm'],
      ['sh', '/root/group.pcs'],
    ]) {
      await node.run(command, { timeoutMs: 600_000 });
      const { changed, failure, plan } = await registrar(node, { action: 'register', request });
      t.same([changed, failure, plan?.changes, plan?.kept], [false, undefined, [], []], command.join(' '));
      t.same((await registrar(node, { action: 'unregister' })).removed?.toSorted(), ['g-xcat', ...besides]);
    }
  });

  await t.test('simultaneous registration from both nodes creates one group', async (t) => {
    const answers = await Promise.all(lab.nodes.map((each) => registrar(each, { action: 'register', request })));
    t.same(
      answers.map(({ failure, message }) => [failure, message]),
      answers.map(() => [undefined, undefined]),
    );
    t.ok(answers.some(({ changed }) => changed));
    const groups = (await node.run(['cibadmin', '--query'])).match(/<group id="g-xcat"/g);
    t.equal(groups?.length, 1);
    t.equal((await registrar(node, { action: 'register', request })).changed, false);
  });

  await t.test("registration is refused if corosync's nodelist lacks a node name", async (t) => {
    const conf = await node.readFile('/etc/corosync/corosync.conf');
    await node.writeFile('/etc/corosync/corosync.conf', conf.replace(/^\s*name: mn2$/m, ''));
    t.equal((await registrar(node, { action: 'plan', request })).failure, 'nodes-unnamed');
    await node.writeFile('/etc/corosync/corosync.conf', conf);
    t.equal((await registrar(node, { action: 'plan', request })).failure, undefined);
  });
}
