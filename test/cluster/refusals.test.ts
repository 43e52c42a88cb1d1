import { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { clearSharedData } from './scenarios/removal';
import { Site } from './support/site';
import { wholeSnapshot } from './support/snapshots';

// What xcatha-setup must refuse. Each refusal has its own message and leaves the node unchanged.

let site: Site;
let node: LabNode;

test('two hosts boot with xCAT and without a set-up', async (t) => {
  site = await Site.fresh('refusals', (line) => t.comment(line));
  node = site.lab.node('mn1');
});

test('the set-up refuses an address that another host uses', async (t) => {
  const change = (verb: string) => site.lab.outside.run(['ip', 'address', verb, `${site.lab.vip}/24`, 'dev', 'eth0']);
  await change('add');
  await isRefused(t, site.setupCommand, /10\.88\.0\.100.*(in use|answers)/);
  await change('delete');
});

test('the set-up refuses a missing shared directory', async (t) => {
  await isRefused(t, withWords(['-p', '/shared/nowhere']), /\/shared\/nowhere/);
});

test('the set-up refuses a read-only shared directory', async (t) => {
  await node.run(['mount', '--bind', site.directory, site.directory]);
  await node.run(['mount', '-o', 'remount,bind,ro', site.directory]);
  await isRefused(t, site.setupCommand, /\/shared\/xcat.*(writ|read-only)/i);
  await node.run(['umount', site.directory]);
});

test('the set-up fails if xCAT is missing or cannot be installed', async (t) => {
  await node.run(['systemctl', 'stop', 'xcatd']);
  await node.run(['mv', '/opt/xcat', '/opt/xcat.away']);
  await isRefused(t, site.setupCommand, /xCAT.*install/i);
  await isRefused(t, [...withWords(['-v', '10.99.0.1']), '--xcat-install', 'auto'], /outside every network/);
  const planned = await node.run([...site.setupCommand, '--xcat-install', 'auto', '--dry-run']);
  t.match(planned, /^ 1\/1 xCAT is installed \[to do\]\n +apt-get --yes install xcat\nthe remaining steps are planned/);
  const failed = await node.exec([...site.setupCommand, '--xcat-install', 'ls /nowhere']);
  t.match(failed, {
    code: 1,
    stderr: /xCAT was not installed: ls \/nowhere ended with 2: .*nothing else was changed\n$/,
  });
  const idle = await node.exec([...site.setupCommand, '--xcat-install', 'true']);
  t.match(idle, { code: 1, stderr: /true succeeded, but xCAT is not installed/ });
  await node.run(['mv', '/opt/xcat.away', '/opt/xcat']);
  await node.run(['systemctl', 'start', 'xcatd']);
});

/** Invalid arguments, most of which can only be detected by inspecting the node or the cluster. */
const invalidArguments: readonly (readonly [words: readonly string[], why: RegExp])[] = [
  [['-i', 'eth7'], /eth7/],
  [['-v', '10.88.0.300'], /10\.88\.0\.300/],
  [['-v', '192.0.2.7'], /192\.0\.2\.7/],
  [['--frobnicate'], /--frobnicate/],
  [['--templates', '/nonexistent'], /\/nonexistent\/group\.crm/],
  [['-v', '10.88.0.0'], /10\.88\.0\.0/],
  [['-v', '10.88.0.255'], /10\.88\.0\.255/],
  [['-v', '10.88.0.1'], /10\.88\.0\.1/],
  [['-v', '10.88.0.2'], /10\.88\.0\.2/],
  [['-n', 'mn1'], /mn1/],
  [['-p', '/root/file'], /\/root\/file is not a directory/],
  [['-p', '/root/inside'], /\/root\/inside leads to \/install\/autoinst, which is inside \/install/],
  [['-p', '/root/linked'], /\/root\/linked is a symbolic link to \/shared\/xcat.*give -p \/shared\/xcat/],
  [['-p', '/root/dangling'], /\/root\/dangling/],
  [['-i', 'lo'], /\blo\b/],
  [['--after', 'nowhere'], /has no resource of that name/],
  [['--after', 'fence-mn1:promoted'], /fence-mn1 is a fencing device/],
  [['--nodes', 'mn1,mn9'], /the cluster has no node mn9/],
  [['--nodes', 'mn2'], /leaves out this node, mn1/],
  [['--prefer', 'mn9'], /--prefer mn9: no node of that name/],
  [['--fence', 'mn9=fence_lab'], /the cluster has no node mn9/],
  [['--fence', 'mn1=fence_lab:passwd=@/nowhere'], /\/nowhere does not exist/],
  [['--sbd'], /--sbd: there is no \/etc\/sysconfig\/sbd/],
  [
    ['--device', '/dev/sdz', '--fstype', 'xfs'],
    /nothing is mounted at \/shared\/xcat, and this node has no \/dev\/sdz/,
  ],
  [['--config', '/root/open.conf'], /is writable by group or others/],
  [['--config', '/root/odd.conf'], /\/root\/odd\.conf line 1: unknown key colour/],
];

test('invalid arguments are refused with one line and exit code 2, and nothing changes', async (t) => {
  await node.run(['ln', '-sfn', '/nowhere', '/root/dangling']);
  await node.run(['ln', '-sfn', site.directory, '/root/linked']);
  await node.run(['ln', '-sfn', '/install/autoinst', '/root/inside']);
  await node.run(['mkdir', '-p', '/install/autoinst']);
  await node.run(['touch', '/root/file']);
  await node.writeFile('/root/open.conf', 'nic = eth0\n', 0o666);
  await node.writeFile('/root/odd.conf', 'colour = red\n', 0o600);
  // One snapshot for all cases, because it takes longer than a refusal.
  const before = await wholeSnapshot(node);
  for (const [words, why] of invalidArguments) {
    await t.test(words.join(' ').slice(0, 60), (t) => assertFailsWithReason(t, withWords(words), why, 2));
  }
  t.equal(await wholeSnapshot(node), before, 'the node is as it was');
});

test('all missing required options are reported together', async (t) => {
  const { code, stderr } = await node.exec(['xcatha-setup']);
  t.equal(code, 2);
  t.same(stderr.match(/--[a-z-]+ is required/g), [
    '--shared-directory is required',
    '--nic is required',
    '--vip is required',
  ]);
});

test('on a terminal, the plan is shown first and nothing changes without confirmation', async (t) => {
  const before = await wholeSnapshot(node);
  for (const answer of ['n', '']) {
    // script(1) gives it a terminal.
    const command = ['script', '--quiet', '--return', '--command', site.setupCommand.join(' '), '/dev/null'];
    const { code, stdout } = await node.exec(command, { input: `${answer}\n`, timeoutMs: 120_000 });
    t.match(
      stdout,
      /\[to do\][\s\S]*Run the steps marked \[to do\]\? \[y\/N\][\s\S]*not confirmed: nothing was changed/,
    );
    t.equal(code, 2);
  }
  t.equal(await wholeSnapshot(node), before);
});

test('rollback previews and undoes a set-up that was killed after adding the address', async (t) => {
  const hasAddress = `ip -o address show eth0 | grep -q ' ${site.lab.vip}/'`;
  // The agent that added the address runs to completion.
  const agentEnds = `while pgrep -f '[x]cat-vip start'; do sleep 0.05; done`;
  const script = `"$@" & while ! ${hasAddress}; do sleep 0.02; done; kill -9 $!; ${agentEnds}`;
  await node.exec(['sh', '-c', script, 'sh', ...site.setupCommand], { timeoutMs: 60_000 });
  const killed = await wholeSnapshot(node);
  const rollback = ['xcatha-setup', 'rollback'];
  t.match(await node.run([...rollback, '--dry-run']), /^a run of .* to be rolled back: .*the virtual address.*\n$/);
  // script(1) gives it a terminal.
  const asked = ['script', '--quiet', '--return', '--command', rollback.join(' '), '/dev/null'];
  t.match(await node.exec(asked, { input: 'n\n' }), { code: 2, stdout: /Roll it back\? \[y\/N\][\s\S]*not confirmed/ });
  t.match(await node.exec(rollback, { input: 'y\n' }), { code: 2, stderr: /no terminal.*--yes/s });
  t.equal(await wholeSnapshot(node), killed);
  const plan = JSON.parse(await node.run([...rollback, '--dry-run', '--json']));
  t.match(plan, { changes: true, takesBack: /the virtual address/ });
  t.match(JSON.parse(await node.run([...rollback, '--json'])), {
    changed: true,
    error: null,
    takenBack: /the virtual address/,
  });
  t.strictSame(site.holders(), [], 'the address is gone');
  t.match(await node.run([...rollback, '--dry-run']), /^nothing to do/);
  const again = JSON.parse(await node.run([...rollback, '--json']));
  t.strictSame([again.changed, again.error, again.takenBack], [false, null, []]);
});

test('after a power cut, xCAT starts at boot and the set-up refuses to resume with the stale copy', async (t) => {
  const before = await site.xcat(node, 'tabdump', 'site');
  const run = node.exec(site.setupCommand).catch(() => undefined);
  const isCopied = async () => (await node.exec(['grep', '"links"', '/var/lib/xcatha/journal.json'])).code === 0;
  await waitUntil(isCopied, 60_000, 'the data is copied');
  const fencings = site.lab.fencings().length;
  await node.powerCut();
  await run;
  await waitUntil(() => site.lab.fencings().length > fencings, 60_000, 'the cluster has fenced it');
  await node.boot();
  await site.lab.cluster.waitQuorate();
  t.equal(await site.xcat(node, 'tabdump', 'site'), before, 'the site table is unchanged');
  await isRefused(
    t,
    site.setupCommand,
    /xCAT has been started on mn1 since its data was copied: run:\n +xcatha-setup rollback\n/,
    2,
  );
  await node.run(['xcatha-setup', 'rollback', '--yes']);
  t.equal((await node.exec(['test', '-e', `${site.directory}/etc/xcat`])).code, 1, 'the copy is put aside');
  t.match(await site.xcat(node, 'lsxcatd', '-d'), /dbengine=SQLite/);
});

test('--dry-run --json prints the plan and changes nothing', async (t) => {
  const before = await wholeSnapshot(node);
  const plan = JSON.parse(await node.run([...site.setupCommand, '--dry-run', '--json'])) as {
    readonly warnings: readonly string[];
    readonly steps: readonly { readonly id: string; readonly state: string; readonly plan: readonly string[] }[];
  };
  t.match(plan, { node: 'mn1', mode: 'create', changes: true, takes: { nodes: 1, rows: { mac: 1 } } });
  t.match(plan.warnings, [/^running nodes keep the old address until they boot/]);
  t.match(
    plan.steps.find(({ id }) => id === 'data'),
    { state: 'todo', plan: /^use the xCAT data of mn1/ },
  );
  t.equal(await wholeSnapshot(node), before);
});

test('a set-up on the host without data warns, and the host with the data refuses to join', async (t) => {
  const wrong = site.lab.node('mn2');
  const told = JSON.parse(await wrong.run([...site.setupCommand, '--dry-run', '--json']));
  t.match(told, {
    takes: { nodes: 0 },
    warnings: [/^xCAT on mn2 has no nodes defined, .* run xcatha-setup there first$/],
  });
  // script(1) gives it a terminal.
  const command = ['script', '--quiet', '--return', '--command', site.setupCommand.join(' '), '/dev/null'];
  const asked = await wrong.exec(command, { input: 'n\n', timeoutMs: 120_000 });
  t.match(asked.stdout, /mn2 has no nodes defined\. Use its data for the management node anyway\? .*\[y\/N\]/);
  t.match(await wrong.exec(site.setupCommand, { timeoutMs: 180_000 }), {
    code: 0,
    stdout: /mn1 cannot take over until it has been set up/,
    stderr: /has no nodes defined/,
  });
  await isRefused(
    t,
    site.setupCommand,
    /knows 1 node, .* mn2, none: .* on mn2:\n +xcatha-setup remove\n.*--give-up-own-data/,
    2,
  );
  const joining = await node.exec([...site.setupCommand, '--give-up-own-data', '--dry-run']);
  t.equal(joining.code, 0, '--give-up-own-data allows the join');
  await wrong.run(['xcatha-setup', 'remove', '--yes'], { timeoutMs: 180_000 });
  await clearSharedData(site, wrong);
});

test('the set-up is refused if another resource already runs xcatd', async (t) => {
  // A unit that no node has, so that the cluster finds and stops nothing.
  const other = '<primitive id="old-mn" class="systemd" type="xcatd@old"/>';
  await node.run(['cibadmin', '--create', '--scope', 'resources', '--xml-text', other]);
  await isRefused(
    t,
    site.setupCommand,
    /the cluster runs xcatd@old already, as its resource old-mn, .*\n +crm resource stop/,
  );
  await node.run(['cibadmin', '--delete', '--scope', 'resources', '--xml-text', other]);
});

test('the set-up is refused without a fencing device or --no-fencing', async (t) => {
  await node.run(['crm', 'configure', 'property', 'stonith-enabled=false']);
  await node.run(['crm', 'configure', 'delete', 'fence-mn1', 'fence-mn2', '--force']);
  await isRefused(t, site.setupCommand, /fenc/i);
  await node.run(['crm', 'configure', 'property', 'stonith-enabled=true']);
});

test('if both nodes run the set-up at once, one goes first and the other does not undo its work', async (t) => {
  for (const each of site.lab.nodes) await each.run(['sh', '-c', ownFileSystem]);
  // Either node may win, so both need data.
  await site.defineComputeNode(site.lab.node('mn2'), 'cn1', 11);
  const options = { timeoutMs: 180_000 };
  const fences = ['--fence', 'mn1=fence_lab', '--fence', 'mn2=fence_lab'];
  const command = [...site.setupCommand, ...fences, '--prefer', 'mn2'];
  let most = 0;
  const watch = setInterval(() => {
    most = Math.max(most, site.holders().length);
  }, 400);
  const runs = await Promise.all(
    site.lab.nodes.map(async (each, index) => {
      await new Promise((resolve) => setTimeout(resolve, 250 * index));
      return each.exec(command, options);
    }),
  );
  clearInterval(watch);
  t.equal(most, 1, 'the address is never on both');
  t.ok(
    runs.some(({ code }) => code === 0),
    runs.map(({ stderr }) => stderr).join(),
  );
  for (const [index, each] of site.lab.nodes.entries()) {
    if (runs[index]?.code === 0) continue;
    t.match(runs[index]?.stderr, /mn[12]/, 'the other one is named');
    await each.run(command, options);
  }
  const active = await site.waitActive(undefined, 300_000);
  t.match(await active.run(['cibadmin', '--query', '--scope', 'constraints']), /g-xcat-prefers[^>]*node="mn2"/);
  await site.waitServed();
  t.match(
    await site.xcat(active, 'tabdump', 'site'),
    `"master","${site.lab.vip}"`,
    'site.master is the virtual address',
  );
  // The cluster starts them once it is done with the group.
  const started = async (device: string, on: string) =>
    new RegExp(`${device}\\s.*Started ${on}`).test(await node.run(['crm_mon', '-1r']));
  await waitUntil(() => started('fence-mn1', 'mn2'), 60_000, 'the device for mn1 is on mn2');
  await waitUntil(() => started('fence-mn2', 'mn1'), 60_000, 'the device for mn2 is on mn1');
});

test('rollback does nothing if the set-up was killed just before completing its journal', async (t) => {
  const active = await site.waitActive();
  const file = '/var/lib/xcatha/journal.json';
  const { past, ...run } = JSON.parse(await active.readFile(file));
  const notNoted = JSON.stringify({ ...run, state: 'running', entries: past, past: [] });
  await active.writeFile(file, notNoted, 0o600);
  t.match(await active.run(['xcatha-setup', 'rollback', '--yes']), /^nothing to do/);
  t.same(JSON.parse(await active.readFile(file)), { ...run, state: 'complete', entries: [], past });

  await active.writeFile(file, notNoted, 0o600);
  const plan = async () => JSON.parse(await active.run([...site.setupCommand, '--dry-run', '--json']));
  t.match(await plan(), { changes: true }, 'the journal still has to be completed');
  t.match(await active.run(site.setupCommand), /^nothing to do/);
  t.match(await plan(), { changes: false });
  await site.waitServed();
});

test('after a removal on the original host, xCAT keeps running there', async (t) => {
  const took = async (each: LabNode) => (await each.readFile('/var/lib/xcatha/journal.json')).includes('"create"');
  const first = (await took(node)) ? node : site.lab.node('mn2');
  if ((await site.waitActive()).name !== first.name) await site.move(first.name);
  await site.waitServed();
  const onTop = async () => (await first.run(['findmnt', '--noheadings', '--output', 'SOURCE', '/install'])).trim();
  t.match(await onTop(), /^own-install\n.*install\]$/, 'the shared data is mounted over the local file system');
  const shared = await first.run(['ls', '/install']);
  await first.run(['xcatha-setup', 'remove', '--yes'], { timeoutMs: 300_000 });
  await site.runsByItself(t, first);
  t.equal(await onTop(), 'own-install');
  t.equal(await first.run(['ls', '-I', '*.xcatha-before*', '/install']), shared, 'the local file system has the data');
});

test('the lab is taken down', async () => {
  await site.lab.down();
});

/** Puts /install on its own file system, as many sites do. */
const ownFileSystem = `cp -a /install /root/kept && mount -t tmpfs -o mode=755 own-install /install &&
  cp -a /root/kept/. /install && rm -r /root/kept`;

/** The valid command, with this option replaced or appended. */
function withWords(words: readonly string[]): string[] {
  const [flag = '', value = ''] = words;
  const at = site.setupCommand.indexOf(flag);
  return at < 0 ? [...site.setupCommand, ...words] : site.setupCommand.toSpliced(at + 1, 1, value);
}

/** Asserts that the command is refused with this message and leaves the node unchanged. */
async function isRefused(t: Test, command: readonly string[], why: RegExp, code?: number): Promise<void> {
  const before = await wholeSnapshot(node);
  await assertFailsWithReason(t, command, why, code);
  t.equal(await wholeSnapshot(node), before, 'the node is as it was');
}

/** Asserts that the command exits with this code (by default, any but 0) and gives one reason. */
async function assertFailsWithReason(t: Test, command: readonly string[], why: RegExp, code?: number): Promise<void> {
  const result = await node.exec(command, { timeoutMs: 120_000 });
  if (code === undefined) t.not(result.code, 0, 'it is refused');
  else t.equal(result.code, code, 'the exit code');
  // A command of the advice has an indented line of its own.
  t.equal(result.stderr.match(/^\S/gm)?.length, 1, `one reason: ${result.stderr.trim()}`);
  t.match(result.stderr, why, 'it says what is wrong');
  t.notMatch(result.stdout + result.stderr, /\n\s+at .*:\d+/, 'no stack trace');
}
