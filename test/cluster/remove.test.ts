import { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { Site } from './support/site';
import { ownSnapshot, wholeSnapshot } from './support/snapshots';

let site: Site;
let before: Map<string, string>;
const remove = ['xcatha-setup', 'remove', '--yes'];

test('a site is set up, and the first node has crashed as the management node and come back', async (t) => {
  site = await Site.fresh('remove', (line) => t.comment(line), { attach: 'symlink' });
  before = new Map(
    await Promise.all(site.lab.nodes.map(async (node) => [node.name, await ownSnapshot(node)] as const)),
  );
  // Enabled after the snapshot: the removal must not enable this server again, since mn2 will keep xCAT.
  await site.lab.node('mn1').run(['systemctl', '--quiet', 'enable', site.names.dhcpd]);
  for (const node of ['mn1', 'mn2']) await site.setUp(node);
  const dead = await site.move('mn1');
  await site.waitServed();
  await dead.powerCut();
  const active = await site.waitActive('mn2');
  await site.waitServed();
  await dead.boot();
  await site.lab.cluster.waitQuorate();
  t.not((await dead.exec(['test', '-L', '/etc/xcat'])).code, 0, 'it has taken its links to the shared directory away');
  await site.xcat(active, 'chtab', 'key=story', 'site.value=written-while-it-was-there');
});

test('a removal is refused on the passive node, and a dry run changes nothing', async (t) => {
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  const now = await wholeSnapshot(mn1);
  const refused = await mn1.exec(remove);
  t.equal(refused.code, 2);
  t.match(refused.stderr, /^xcatha-setup: the management node runs on mn2: begin there/);
  t.match(await mn2.run([...remove, '--dry-run']), /stop g-xcat[\s\S]*rsync \/shared\/xcat\/install/);
  const plan = JSON.parse(await mn2.run([...remove, '--dry-run', '--json'])) as Plan;
  t.match(plan, { node: 'mn2', changes: true });
  t.strictSame(plan.takesBack, []);
  t.strictSame(
    plan.steps.map(({ id }) => id),
    [
      'pre-copy',
      'unregister',
      'role-over',
      'bring-home',
      'own-xcat',
      'own-files',
      'own-services',
      'own-units',
      'remove-ssh',
      'other-disk-guards',
      'leave',
    ],
  );
  const silent = plan.steps.filter(({ state, plan: lines }) => state !== 'todo' || lines.length === 0);
  t.strictSame(
    silent.map(({ id }) => id),
    ['own-files', 'remove-ssh', 'other-disk-guards'],
    'all other steps have a plan, and xCAT keeps its generated files',
  );
  t.equal(await wholeSnapshot(mn1), now);
  await site.waitServed();
});

test("a removal is refused while the group contains a site's own resource", async (t) => {
  const mn2 = site.lab.node('mn2');
  await mn2.run(['crm', 'configure', 'primitive', 'my-dummy', 'ocf:pacemaker:Dummy']);
  await mn2.run(['crm', 'configure', 'modgroup', 'g-xcat', 'add', 'my-dummy']);
  const now = await wholeSnapshot(mn2);
  for (const args of [[], ['--dry-run']]) {
    const refused = await mn2.exec([...remove, ...args]);
    t.equal(refused.code, 2);
    t.match(
      refused.stderr,
      /^xcatha-setup: my-dummy is in the group g-xcat .* first:\n +crm configure modgroup g-xcat remove my-dummy\n$/,
    );
  }
  t.equal(await wholeSnapshot(mn2), now);
  await mn2.run(['crm', 'configure', 'modgroup', 'g-xcat', 'remove', 'my-dummy']);
  await mn2.run(['crm', 'resource', 'stop', 'my-dummy']);
  await mn2.run(['crm_resource', '--wait', '--timeout=60s'], { timeoutMs: 70_000 });
  await mn2.run(['crm', 'configure', 'delete', 'my-dummy']);
  await site.waitServed();
});

test('a path that was added to links by hand is in the plan', async (t) => {
  const mn2 = site.lab.node('mn2');
  const manifest = `${site.directory}/.xcatha/manifest.json`;
  const unaware = await mn2.readFile(manifest);
  const idle = () => mn2.run(['crm_resource', '--wait'], { timeoutMs: 240_000 });
  const links = '/install,/etc/xcat,/root/.xcat,/tftpboot,/srv/by-hand';
  await mn2.run(['mkdir', '-p', `${site.directory}/srv/by-hand`]);
  await idle();
  await mn2.run(['crm_resource', '-r', 'xcat-shareddata', '--set-parameter', 'links', '--parameter-value', links]);
  await idle();
  await site.waitActive('mn2');
  await mn2.run(['touch', '/srv/by-hand/work']);
  // As under an earlier release, whose agent does not enter it.
  await mn2.writeFile(manifest, unaware, 0o600);
  t.match(await mn2.run([...remove, '--dry-run']), /rsync \S+\/srv\/by-hand\/ \/srv\/by-hand\//);
});

test('a removal that is killed during the copy resumes and copies all data back', async (t) => {
  const mn2 = site.lab.node('mn2');
  const killedAt = async (path: string) => {
    const script = `"$@" & while ! test -e ${path}; do sleep 0.02; done; kill -9 $!; pkill -9 rsync`;
    await mn2.exec(['sh', '-c', script, 'sh', ...remove], { timeoutMs: 120_000 });
  };
  await killedAt('/install.xcatha-incoming');
  t.strictSame(site.holders(), ['mn2'], 'the first copy leaves the group running');
  await killedAt('/install.xcatha-before');
  const refused = await mn2.exec(site.setupCommand);
  t.equal(refused.code, 2, 'no set-up in between');
  t.match(
    refused.stderr,
    /^xcatha-setup: a removal on this node was interrupted: .* then finish the removal:\n +xcatha-setup remove\n/,
  );
  t.match((await mn2.exec(['xcatha-setup', 'check'])).stdout, /a removal on this node was interrupted/);
  // Simulates that the group has run again from a restored CIB, which makes the local copy stale.
  const shared = `${site.directory}/.xcatha/owner.json`;
  await mn2.run(['sed', '-i', 's/"claim":"[^"]*"/"claim":"of-another-term"/', shared]);
  await mn2.run(['touch', `${site.directory}/install/written-since`]);
  const result = await mn2.exec(remove, { timeoutMs: 300_000 });
  t.equal(result.code, 0, 'the second run succeeds');
  t.match(result.stdout, /the site will have no backup[\s\S]*still trusts mn1/);
  t.equal((await mn2.exec(['test', '-e', '/install/written-since'])).code, 0, 'what was written since is here');
  t.equal((await mn2.exec(['test', '-e', '/srv/by-hand/work'])).code, 0, 'and the path that was added by hand');
  const table = await site.xcat(mn2, 'tabdump', 'site');
  t.match(table, /written-while-it-was-there/, 'what was written on the shared data is here');
  t.match(table, new RegExp(`"master","${mn2.address}"`), 'under its own address');
  t.notMatch(table, site.lab.vip);
  t.equal((await mn2.exec(['systemctl', 'is-enabled', 'xcatd'])).stdout.trim(), 'enabled');
  t.strictSame(site.holders(), [], 'no node has the virtual address');
  await assertServesAlone(t, mn2);
  await assertOriginalsKept(t, mn2);
  t.match(await mn2.run(remove), /nothing to do/, 'a further run does nothing');
  const again = JSON.parse(await mn2.run([...remove, '--json']));
  t.strictSame(again, { node: null, changed: false, error: null, ...nothingDone });
});

test('a node of a former data set cannot join the new one, and a removal restores its original state', async (t) => {
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  const full = await mn2.exec(site.setupCommand);
  t.match(full, {
    code: 2,
    stderr: /install, .*: left over from a data set that xcatha-setup remove copied back/,
  });
  await mn2.run(['sh', '-c', 'mkdir /shared/old && mv "$1"/* /shared/old', 'sh', site.directory]);
  await site.setUp('mn2');
  await mn2.run(['crm_resource', '--wait', '--timeout=120s'], { timeoutMs: 130_000 });
  const refused = await mn1.exec(site.setupCommand);
  t.equal(refused.code, 2);
  t.match(
    refused.stderr,
    /this node was set up for data set .* holds data set .* first run:\n +xcatha-setup remove\n$/,
  );
  const now = await wholeSnapshot(mn2);
  const told = JSON.parse(await mn1.run([...remove, '--json'], { timeoutMs: 120_000 }));
  t.match(told, { node: 'mn1', changed: true, error: null });
  t.strictSame([told.takenBack, told.notTakenBack], [[], []]);
  t.strictSame(
    told.steps.map(({ id, result }: { id: string; result: string }) => `${id} ${result}`),
    [
      'pre-copy unneeded',
      'unregister unneeded',
      'role-over passed',
      'bring-home unneeded',
      'own-xcat unneeded',
      'own-files passed',
      'own-services unneeded',
      'own-units passed',
      'remove-ssh unneeded',
      'leave passed',
    ],
  );
  const leftOff = /left stopped and disabled, because xCAT stays on another host: (.*)/.exec(told.remarks.join('\n'));
  for (const unit of ['xcatd', site.names.dhcpd]) t.match(leftOff?.[1], unit);
  t.equal((await mn1.exec(['systemctl', 'is-active', 'xcatd'])).stdout, 'inactive\n', 'its tables are outdated');
  await mn1.run(['systemctl', '--quiet', 'enable', '--now', 'xcatd']);
  t.equal(await ownSnapshot(mn1), before.get('mn1'));
  t.equal(await wholeSnapshot(mn2), now, 'the new set and its node are left alone');
  t.equal((await site.waitActive()).name, 'mn2', 'and so is its group');
  await site.lab.down();
});

interface Plan {
  readonly steps: readonly { readonly id: string; readonly state: string; readonly plan: readonly string[] }[];
}

const nothingDone = { takenBack: [], notTakenBack: [], steps: [], remarks: [], warnings: [] };

/** Asserts that the second node serves the site at its own address, although xCAT was first configured on the other one. */
async function assertServesAlone(t: Test, node: LabNode): Promise<void> {
  await site.runsByItself(t, node);
  const asked = ['dig', '+short', '+time=1', '+tries=2', `@${node.address}`, `cn1.${site.lab.domain}`];
  t.equal((await site.lab.outside.exec(asked)).stdout.trim(), '10.88.0.11', 'it knows the nodes');
  t.notMatch(await node.readFile('/etc/dhcp/dhcpd.conf'), site.lab.vip);
  await site.letsRootIn(t, node);
  t.equal((await node.exec(['test', '-f', '/root/.ssh/id_rsa.xcatha-before'])).code, 0, 'its original key is kept');
}

/** Asserts that the original directories are kept beside the copied data. */
async function assertOriginalsKept(t: Test, node: LabNode): Promise<void> {
  const beside = await node.run(['sh', '-c', 'ls -d /install.* /etc/xcat.* /root/.xcat.* /tftpboot.*']);
  t.strictSame(beside.trim().split('\n').sort(), [
    '/etc/xcat.xcatha-before',
    '/install.xcatha-before',
    '/install.xcatha-before-2',
    '/root/.xcat.xcatha-before',
    '/tftpboot.xcatha-before',
  ]);
}
