import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { check } from './support/check-results';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// A cluster with a third member for quorum, and a resource of the site's own.

const limit = { timeoutMs: 600_000 };

let site: Site;
let mn1: LabNode;
let mn2: LabNode;
let q3: LabNode;

teardown(() => site?.lab.down());

/** Runs a command. Its output is returned in one line, because long messages are wrapped. */
async function attempt(node: LabNode, ...command: string[]): Promise<{ code: number; text: string }> {
  const { code, stdout, stderr } = await node.exec(command, limit);
  return { code, text: `${stdout} ${stderr}`.replace(/\s+/g, ' ') };
}

async function nfsServerOf(node: string): Promise<string> {
  return (await site.xcat(mn1, 'nodels', node, 'noderes.nfsserver')).replace(/^\S+:/, '').trim();
}

async function trustedMembers(): Promise<string[]> {
  const policy = await site.xcat(mn1, 'tabdump', 'policy');
  return ['mn1', 'mn2', 'q3'].filter((name) => new RegExp(`"${name}",.*"trusted"`).test(policy));
}

async function membersWithDatabaseAccess(): Promise<string[]> {
  const rules = await mn1.run(['sh', '-c', 'cat /etc/postgresql/*/main/pg_hba.conf']);
  return [mn1, mn2, q3].filter(({ address }) => rules.includes(` ${address}/32`)).map(({ name }) => name);
}

async function awaitsFencing(): Promise<boolean> {
  return (await site.lab.cluster.status())?.nodes.some(({ unclean }) => unclean) ?? false;
}

function xcatdInvocation(node: LabNode): Promise<string> {
  return node.run(['systemctl', 'show', '--property=InvocationID,ActiveState', 'xcatd']);
}

test('without --nodes, the first set-up leaves the other members alone', async (t) => {
  const choices = { nodes: ['mn1', 'mn2', 'q3'], engine: 'postgresql', movedBy: 'setup' } as const;
  site = await Site.fresh('third-member', (line) => t.comment(line), choices);
  [mn1, mn2, q3] = [site.lab.node('mn1'), site.lab.node('mn2'), site.lab.node('q3')];
  await site.defineComputeNode(mn1, 'cn2', 12);
  await site.xcat(mn1, 'chdef', '-t', 'site', `ntpservers=${q3.address}`);
  await site.xcat(mn1, 'chdef', 'cn1', 'nfsserver=q3');
  await site.xcat(mn1, 'chdef', 'cn2', `nfsserver=${mn2.address}`);

  const { code, text } = await attempt(mn1, ...site.setupCommand, ...(await site.passwordWords(mn1)));
  t.equal(code, 0, text);
  t.match(text, /references to mn2 and q3 stay unchanged.* with --nodes/);
  t.match(await site.xcat(mn1, 'tabdump', 'site'), `"ntpservers","${q3.address}"`);
  t.strictSame([await nfsServerOf('cn1'), await nfsServerOf('cn2')], ['q3', mn2.address]);
  t.strictSame(await trustedMembers(), ['mn1']);
  t.strictSame(await membersWithDatabaseAccess(), ['mn1']);
});

test('a member that joins is admitted, and has its references corrected', async (t) => {
  const { code, text } = await attempt(mn2, ...site.setupCommand);
  t.equal(code, 0, text);
  t.notMatch(text, /q3 cannot take over/);
  t.strictSame([await nfsServerOf('cn1'), await nfsServerOf('cn2')], ['q3', site.lab.vip]);
  t.strictSame(await trustedMembers(), ['mn1', 'mn2']);
  t.strictSame(await membersWithDatabaseAccess(), ['mn1', 'mn2']);
  const complaints = (await check(mn1)).filter(({ state }) => state === 'warning' || state === 'problem');
  t.strictSame(
    complaints.filter(({ evidence, advice }) => /\bq3\b/.test(`${evidence} ${advice}`)),
    [],
  );
});

test('--nodes is accepted later, and a member without a fencing device causes a warning', async (t) => {
  await mn1.run([
    'crm_resource',
    '--resource',
    'fence-q3',
    '--meta',
    '--set-parameter',
    'target-role',
    '--parameter-value',
    'Stopped',
  ]);
  await mn1.run(['crm_resource', '--wait'], limit);
  await mn1.run(['cibadmin', '--delete-all', '--force', '--xpath', '//fencing-level[@target="q3"]']);
  await mn1.run(['crm', '--force', 'configure', 'delete', 'fence-q3']);

  t.match(await attempt(mn1, 'xcatha-setup', '--nodes', 'mn1'), { code: 2, text: /leaves out mn2/ });
  t.match(await attempt(mn1, 'xcatha-setup', '--nodes', 'mn1,mn2'), {
    code: 0,
    text: /no device fences q3, so while q3 is lost/,
  });
  t.match(await site.xcat(mn1, 'tabdump', 'site'), `"ntpservers","${q3.address}"`);
});

test('--activate and --drill move a group that infinite stickiness holds', async (t) => {
  await mn1.run(['crm', 'configure', 'rsc_defaults', 'resource-stickiness=INFINITY']);
  await site.lab.cluster.load(`<configuration>
    <resources><primitive id="own" class="ocf" provider="pacemaker" type="Dummy"/></resources>
    <constraints><rsc_colocation id="own-with-xcat" rsc="own" with-rsc="g-xcat" score="INFINITY"/></constraints>
  </configuration>`);
  await site.lab.cluster.waitActive('own', { node: 'mn1' });
  t.notMatch((await statusOn(mn1)).stdout, /fail over/);

  t.match(await attempt(mn2, 'xcatha-failover', '--activate'), { code: 0, text: /done: mn2 is the management node/ });
  t.equal(await site.lab.cluster.activeNode('own'), 'mn2');
  // The readiness test is not the subject here.
  const { text } = await attempt(mn1, 'xcatha-failover', '--drill', '--force');
  t.match(text, /passed move g-xcat from mn2 to mn1 .* passed move g-xcat back to mn2 /);
  t.notMatch(await mn1.run(['cibadmin', '--query', '--scope', 'constraints']), /cli-/);
});

test('while the third member awaits fencing, nothing stops the management node', async (t) => {
  const active = await site.waitActive();
  const before = await xcatdInvocation(active);
  await active.run(['mkdir', '-p', '/srv/own']);
  await q3.powerCut();
  await waitUntil(awaitsFencing, limit.timeoutMs, 'q3 is unclean');

  const commands: [LabNode, ...string[]][] = [
    [active, 'xcatha-setup', '--change-address', '--vip', '10.88.0.101', '--yes'],
    [active, 'xcatha-setup', '--share', '/srv/own', '--yes'],
    [active, 'xcatha-setup', 'remove', '--yes'],
    [active, 'xcatha-failover', '--drill', '--force'],
    [site.other(active), 'xcatha-failover', '--activate'],
    [active, 'xcatha-failover', '--deactivate'],
  ];
  for (const command of commands)
    t.match(
      await attempt(...command),
      { code: 2, text: /q3 has failed and is not yet fenced/ },
      command.slice(1).join(' '),
    );
  t.equal(await xcatdInvocation(active), before);
  t.match((await statusOn(active)).stdout, /cannot fail over/);
});

test('the set-up adds the missing device meanwhile, and the cluster then fences the member', async (t) => {
  const { code, text } = await attempt(mn1, 'xcatha-setup', '--fence', 'q3=fence_lab:pcmk_reboot_action=off');
  t.equal(code, 0, text);
  await waitUntil(async () => !(await awaitsFencing()), limit.timeoutMs, 'q3 is fenced');
});

test('remove leaves the third member alone', async (t) => {
  const active = await site.waitActive();
  const { code, text } = await attempt(active, 'xcatha-setup', 'remove', '--yes');
  t.equal(code, 0, text);
  t.notMatch(text, /trusts q3/);
  t.match(await site.xcat(active, 'tabdump', 'site'), `"ntpservers","${q3.address}"`);
});
