import { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { generousMs } from './clients/client';
import { stalledDownload } from './clients/stalled-download';
import { blockedScenarios } from './scenarios/blocked-failover';
import { checkScenarios, isFresh } from './scenarios/check-and-status';
import { Roles } from './support/node-roles';
import { serviceUnits } from './support/profile-names';
import { members, Site } from './support/site';

// check, status and xcatha-failover on a running pair, including interrupted and failed moves, and moves without Pacemaker.

let site: Site;
let roles: Roles;
let active: LabNode;

test('a pair is set up', async (t) => {
  site = await Site.fresh('failover', (line) => t.comment(line));
  roles = new Roles(site);
  await roles.rememberNames();
  await isFresh(t, site.lab.node('mn1'));
  const early = await failover(site.lab.node('mn1'), '-a');
  t.match(early, { code: 2, stderr: /no group g-xcat: run xcatha-setup.* \[not-set-up\]\n$/ }, 'before the set-up');
  await roles.setUpFirst();
  await site.setUp('mn2');
  active = await site.waitActive();
});

for (const [title, scenario] of Object.entries({ ...checkScenarios, ...blockedScenarios }))
  test(title, (t) => scenario(t, site));

test('--deactivate moves the group to the other node, and --activate moves it back', async (t) => {
  active = await site.waitActive();
  const home = active;
  const plan = `crm_resource --ban --resource g-xcat --node ${home.name} --lifetime PT1H\ncrm_resource --clear --resource g-xcat --node ${home.name}\n`;
  t.match(await failover(home, '-d', '--dry-run'), { code: 0, stdout: plan }, 'a dry run prints the commands');
  t.same(await moveConstraints(), []);
  const given = await failover(home, '--deactivate');
  t.equal(given.code, 0, given.stderr);
  active = await site.waitActive(site.other(home).name, 1000);
  const story = `last move: .* from ${home.name} to ${active.name}: .*\\n.* stopped [\\d.]+ .*xcatd [\\d.]+`;
  t.match(given.stdout, new RegExp(story));
  t.match(given.stdout, new RegExp(`done: ${active.name} is the management node, ${home.name} is not`));
  t.same(await moveConstraints(), [], 'no constraint is left');
  t.equal(await site.client.xcatAnswers(generousMs), true, 'xCAT answers as soon as it has ended');
  const taken = await failover(home, '-a', '-p', site.directory, '-i', 'eth0', '-v', site.lab.vip);
  t.equal(taken.code, 0, taken.stderr);
  active = await site.waitActive(home.name, 1000);
  t.same(await moveConstraints(), []);
  t.match(await failover(home, '-a'), { code: 0, stdout: `nothing to do: ${home.name} is the management node\n` });
});

test('running requests are named and waited for; a download is reset by the move', async (t) => {
  const [home, next] = [active, site.other(active)];
  const download = await stalledDownload(site, home);
  // A request that stays in progress until the test resumes it.
  const signal = (name: string) => `pkill -${name} -f '^xcatd SSL: rpower'`;
  const held = home.run(['timeout', '120', 'sh', '-c', `until ${signal('STOP')}; do sleep 0.1; done`], {
    timeoutMs: 130_000,
  });
  const request = site.xcat(home, 'rpower', 'cn1', 'off').catch(String);
  await held;
  const named = `${home.name} is running .*rpower .*for root@`;
  const isPublished = async () => new RegExp(named).test((await failover(next, '-a', '--dry-run')).stderr);
  await waitUntil(isPublished, 120_000, 'the passive node names the request');
  t.match(await failover(home, '-d', '--dry-run'), { code: 0, stdout: /^crm_resource/, stderr: new RegExp(named) });
  t.match(await failover(next, '-a', '--wait-for-requests', '1s'), {
    code: 2,
    stderr: /is still running .*rpower .* \[requests-running\]\n$/,
  });
  t.same(await moveConstraints(), []);
  let output = '';
  const onOutput = (piece: string) => {
    output += piece;
  };
  const moved = next.run(['xcatha-failover', '-a'], { timeoutMs: 600_000, onOutput });
  await waitUntil(async () => output.includes('waiting up to 600 s'), 120_000, 'the move waits');
  await home.run(['sh', '-c', signal('CONT')]);
  t.match(await request, /cn1: .*timeout/, 'the request ran to its end');
  t.match(await moved, `done: ${next.name} is the management node`);
  active = await site.waitActive(next.name);
  await t.resolves(download.untilReset());
});

test('a move from a degraded node returns only when the services answer', async (t) => {
  const home = active;
  await home.run(['systemctl', 'stop', site.names.conserver]);
  // A degraded monitor stays recorded as pending after the group has moved. crm_mon then shows a starting resource as "Started".
  const degraded = async () =>
    /"xcat-services_monitor_60000"[^>]* rc-code="190"/.test(await home.run(['cibadmin', '-Q']));
  await waitUntil(degraded, 120_000, 'the deep monitor has said it');
  const taken = await failover(site.other(home), '-a');
  t.equal(await site.client.xcatAnswers(generousMs), true, 'xCAT answers as soon as it has ended');
  t.equal(taken.code, 0, taken.stderr);
  active = await site.waitActive(site.other(home).name, 1000);
});

test('a second move is refused while the first is in progress', async (t) => {
  const home = active;
  const first = failover(site.other(home), '-a');
  // The move waits at its first stop. Once this node runs nothing, -d would have nothing to do.
  const signal = (name: string) => `pkill -${name} -f '/xcat-services stop$'`;
  await home.run(['sh', '-c', `until ${signal('STOP')}; do sleep 0.05; done`], { timeoutMs: 120_000 });
  for (const action of ['-a', '-d']) {
    const second = await failover(home, action);
    const why = new RegExp(
      `^xcatha-failover: another move of g-xcat to ${site.other(home).name} [^]*\\[move-under-way\\]\n$`,
    );
    t.match(second, { code: 2, stdout: '', stderr: why }, action);
  }
  await home.run(['sh', '-c', signal('CONT')]);
  const { code, stderr } = await first;
  t.equal(code, 0, stderr);
  active = await site.waitActive(site.other(home).name, 1000);
  t.same(await moveConstraints(), []);
});

test("an administrator's move constraint is not removed", async (t) => {
  const ban = ['--resource', 'g-xcat', '--node', site.other(active).name];
  await active.run(['crm_resource', '--ban', ...ban]);
  const refused = await failover(active, '-d');
  t.match(refused, {
    code: 2,
    stderr: /another move of g-xcat away from .*\n +crm resource clear g-xcat\n.*\[move-under-way\]\n$/,
  });
  t.equal((await moveConstraints()).length, 1, 'the ban is kept');
  await active.run(['crm_resource', '--clear', ...ban]);
});

test('a killed move completes when the command is repeated', async (t) => {
  const leaving = active;
  const killed = failover(leaving, '-d');
  await waitUntil(async () => (await moveConstraints()).length > 0, 60_000, 'the cluster has been asked');
  await leaving.run(['pkill', '-9', '-x', 'xcatha-failover']);
  t.not((await killed).code, 0, 'it was killed');
  t.strictSame((await moveConstraints()).length, 1, 'its constraint remains');
  const again = await failover(leaving, '-d');
  t.equal(again.code, 0, again.stderr);
  active = await site.waitActive(site.other(leaving).name);
  t.same(await moveConstraints(), []);
});

test('Ctrl-C clears the constraint', async (t) => {
  const leaving = active;
  const interrupted = failover(leaving, '-d');
  await waitUntil(async () => (await moveConstraints()).length > 0, 60_000, 'the cluster has been asked');
  await leaving.run(['pkill', '-INT', '-x', 'xcatha-failover']);
  t.match(await interrupted, { code: 1, stderr: /\[failover-interrupted\]\n$/ });
  t.same(await moveConstraints(), []);
  active = await site.waitActive();
});

test('an impossible move is refused with one line, and nothing changes', async (t) => {
  await isRefused(t, ['-d', '-v', '10.88.0.9'], /10\.88\.0\.9 was given.*\[bad-option\]/);
  await active.run(['crm_standby', '--node', site.other(active).name, '--update', 'on']);
  await isRefused(t, ['-d'], /is in standby: .*\[no-other-node\]/s);
  await active.run(['crm_standby', '--node', site.other(active).name, '--update', 'off']);
  await active.run(['crm_attribute', '--name', 'maintenance-mode', '--update', 'true']);
  await isRefused(t, ['-d'], /maintenance mode.*\[group-unmanaged\]/s);
  await active.run(['crm_attribute', '--name', 'maintenance-mode', '--delete']);
});

test('if the start fails on the target, the reason is reported and the group returns', async (t) => {
  const other = site.other(active);
  await other.run(['mv', '/opt/xcat', '/opt/xcat.away']);
  const result = await failover(active, '-d');
  const back = `start of xcat-[a-z]+ on ${other.name}: .*; ${active.name} is the management node \\[failover-failed\\]\n$`;
  t.match(result, { code: 1, stderr: new RegExp(back) });
  t.same(await moveConstraints(), [], 'no constraint is left');
  await other.run(['mv', '/opt/xcat.away', '/opt/xcat']);
  await active.run(['crm_resource', '--cleanup', '--resource', 'g-xcat']);
  active = await site.waitActive(active.name);
});

test('without Pacemaker the agents are started in order and stopped in reverse', async (t) => {
  const [first, second] = [site.lab.node('mn1'), site.lab.node('mn2')];
  const since = `--since=@${Math.floor(Date.now() / 1000)}`;
  for (const node of [site.other(active), active]) await node.run(['systemctl', 'stop', 'pacemaker', 'corosync']);
  // Units that are ordered to stop after pacemaker must not wait for it when it is pacemaker that stops them.
  const units = serviceUnits(site.names).flatMap((unit) => ['-u', unit]);
  const journal = await active.run(['journalctl', since, '--output=cat', '--no-pager', ...units]);
  t.notMatch(journal, /status=9\/KILL/, 'services end in order while Pacemaker is stopped');
  const started = await failover(first, '-a');
  t.equal(started.code, 0, started.stderr);
  t.same(passed(started.stdout, 'start'), members);
  await roles.isManagementNode(t, first);
  t.match(await failover(first, '-a'), { code: 0, stdout: 'nothing to do: this node is the management node\n' });

  // Without monitors, the owner's heartbeat does not advance.
  for (const words of [[], ['--owner-is-off', 'mn3']]) {
    const held = await failover(second, '-a', ...words);
    t.match(held, { code: 2, stderr: /is owned by mn1.* --owner-is-off mn1 here\n.*\[owner-held\]\n$/s });
  }
  const refused = await failover(second, '-a', '--owner-is-off', 'mn1');
  t.match(
    refused,
    { code: 1, stderr: /\[vip-taken\] .* \[agent-failed\]\n$/ },
    'the address is not started on a second node',
  );
  await roles.isPassive(t, second);

  const stopped = await failover(first, '-d');
  t.equal(stopped.code, 0, stopped.stderr);
  t.same(passed(stopped.stdout, 'stop'), [...members].reverse());
  await roles.isPassive(t, first);
});

test('the lab is taken down', async () => {
  await site.lab.down();
});

function failover(node: LabNode, ...args: string[]) {
  return node.exec(['xcatha-failover', ...args], { timeoutMs: 300_000 });
}

/** The members for which the output reports the action as passed, in order. */
function passed(stdout: string, action: string): string[] {
  const lines = stdout.matchAll(new RegExp(` ${action} of (\\S+) \\[Passed\\]`, 'g'));
  return [...lines].map(([, member = '']) => member);
}

/** The constraints that moves have left. */
async function moveConstraints(): Promise<string[]> {
  const xml = await active.run(['cibadmin', '-Q', '-o', 'constraints']);
  return [...xml.matchAll(/<rsc_location id="(cli-[^"]+)"/g)].map(([, id = '']) => id);
}

async function isRefused(t: Test, args: readonly string[], why: RegExp): Promise<void> {
  const result = await failover(active, ...args);
  t.equal(result.code, 2, args.join(' '));
  // A command of the advice has an indented line of its own, and the id then follows in the last line.
  t.equal(
    result.stderr.match(/^xcatha-failover: (?!\S+\/exit-reasons\.md explains )|^(?!xcatha-failover)\S/gm)?.length,
    1,
    'one reason',
  );
  t.match(result.stderr, why);
  t.equal((await site.waitActive()).name, active.name, 'nothing has moved');
  t.same(await moveConstraints(), []);
}
