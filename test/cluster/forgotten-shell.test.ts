import { type Test, teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { deviceChoices, setUpOnDevice } from './support/device-pair';
import { Site } from './support/site';
import { openShell } from './support/terminal-shell';

// Processes that use a disk which the cluster mounts. The Filesystem agent would send them only SIGTERM for half of its stop timeout, so
// no move may leave one to it. conformance/disk-release has more kinds of processes.

const limit = { timeoutMs: 300_000 };
const { directory } = deviceChoices;
let site: Site;
let mn1: LabNode;
let mn2: LabNode;
let shell: number;

teardown(() => site?.lab.down());

const runs = async (node: LabNode, pid: number) => (await node.exec(['test', '-e', `/proc/${pid}/cwd`])).code === 0;
const checkOn = async (node: LabNode) => (await node.exec(['xcatha-setup', 'check'], limit)).stdout;
const settled = () => mn1.run(['crm_resource', '--wait', '--timeout=240s'], limit);
const journalOf = (node: LabNode) => node.run(['journalctl', '--boot', '--output=short-precise']);

/** Starts a process without a terminal that only SIGKILL ends. */
async function startStubborn(node: LabNode, unit: string, preparation: string): Promise<number> {
  const script = `trap '' TERM HUP; ${preparation}; exec sleep infinity`;
  await node.run(['systemd-run', '--collect', `--unit=${unit}`, 'sh', '-ec', script]);
  return Number(await node.run(['systemctl', 'show', '--value', '--property=MainPID', unit]));
}

async function assertUnhinderedMove(t: Test, from: LabNode, users: readonly number[]): Promise<void> {
  await site.waitActive(site.other(from).name, limit.timeoutMs);
  for (const pid of users) t.notOk(await runs(from, pid), `process ${pid} has ended`);
  const lines = (await journalOf(from)).split('\n');
  const retry = lines.find((line) => line.includes("Couldn't unmount"));
  t.equal(retry, undefined, 'the Filesystem agent unmounts the disk at its first attempt');
  t.equal(site.lab.fencings().length, 0);
}

test('on a new pair with --device, neither check nor the plan of a move names a process', async (t) => {
  site = await Site.fresh('shell', (line) => t.comment(line), deviceChoices);
  [mn1, mn2] = site.lab.nodes;
  await setUpOnDevice(site);
  await site.waitActive('mn1', limit.timeoutMs);
  t.notMatch((await mn2.exec(['xcatha-failover', '--activate', '--dry-run'], limit)).stderr, /a move may end/);
  const check = await mn1.exec(['sh', '-c', 'cd /install; xcatha-setup check | cat'], limit);
  t.notMatch(check.stdout, /a move may end/, 'not even the shell that runs the check');
});

test("check and a move's plan on either node name a shell in the shared directory", async (t) => {
  shell = await openShell(mn1, 'forgotten', directory);
  const named = new RegExp(`a move may end bash \\(${shell}\\)`);
  const plan = async (node: LabNode, option: string) =>
    (await node.exec(['xcatha-failover', option, '--dry-run'], limit)).stderr;
  t.match(await checkOn(mn1), named);
  t.match(await plan(mn1, '--deactivate'), named);
  await waitUntil(async () => named.test(await plan(mn2, '--activate')), 60_000, 'the plan on mn2 names it');
});

test('a restart in place leaves that shell alone', async (t) => {
  await mn1.run(['crm_resource', '--restart', '--resource', 'xcat-shareddata'], limit);
  await settled();
  t.ok(await runs(mn1, shell));
});

test('a move ends all users of the disk before the unmount, and no other process', async (t) => {
  const users = [
    shell,
    await openShell(mn1, 'editor', '/install', `vi ${directory}/notes`),
    await openShell(mn1, 'suspended', `${directory}/etc`, 'sleep 1000 & kill -STOP $! $$'),
    await startStubborn(mn1, 'writer', `exec 3>${directory}/log`),
    await startStubborn(mn1, 'in-tftpboot', 'cd /tftpboot'),
  ];
  const bystander = await openShell(mn1, 'bystander', '/srv');
  await mn2.run(['xcatha-failover', '--activate'], limit);
  await assertUnhinderedMove(t, mn1, users);
  t.ok(await runs(mn1, bystander));
});

test('a move that is started in the shared directory outlives its shell and session, and clears its constraint', async (t) => {
  const caller = await openShell(mn2, 'caller', directory, 'xcatha-failover --deactivate');
  await assertUnhinderedMove(t, mn2, [caller]);
  const hasEnded = async () => (await mn2.exec(['pgrep', '--full', 'xcatha-failover'])).code === 1;
  await waitUntil(hasEnded, limit.timeoutMs, 'the command has ended');
  t.match(await journalOf(mn2), /xcatha-failover.*done: mn1 is the management node/);
  t.notMatch(await mn1.run(['cibadmin', '--query', '--scope', 'constraints']), 'cli-');
});

/** An agent whose daemon works on the disk, outside Pacemaker's cgroup as after `su -`. Its stop is slow, and logs whether it found it. */
const siteAgent = `#!/bin/sh
unit=$OCF_RESOURCE_INSTANCE
case $1 in
  start) systemd-run --collect --unit=$unit --working-directory=${directory} sleep infinity ;;
  monitor) systemctl is-active --quiet $unit || exit 7 ;;
  stop) sleep 12; systemctl is-active --quiet $unit && systemctl stop $unit && echo $unit >>/run/orderly-stops; exit 0 ;;
  meta-data) echo '<resource-agent name="Daemon"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
esac
`;

async function addSiteResource(id: string, moreConstraints = ''): Promise<void> {
  for (const node of site.lab.nodes) {
    await node.run(['mkdir', '-p', '/usr/lib/ocf/resource.d/site']);
    await node.writeFile('/usr/lib/ocf/resource.d/site/Daemon', siteAgent);
    await node.run(['chmod', '755', '/usr/lib/ocf/resource.d/site/Daemon']);
  }
  await site.lab.cluster.load(`<configuration>
    <resources>
      <primitive id="${id}" class="ocf" provider="site" type="Daemon">
        <operations><op id="${id}-stop" name="stop" interval="0" timeout="120s"/></operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_colocation id="${id}-with-fs" rsc="${id}" with-rsc="fs-xcat" score="INFINITY"/>
      <rsc_order id="${id}-after-fs" first="fs-xcat" then="${id}"/>
      ${moreConstraints}
    </constraints>
  </configuration>`);
  await settled();
}

test("a standby lets a site's resource on the disk finish its stop, and then ends the other users", async (t) => {
  await addSiteResource('beside');
  const users = [await openShell(mn1, 'forgotten', directory), await startStubborn(mn1, 'writer', `cd ${directory}`)];
  await site.setStandby(mn1, 'on');
  await assertUnhinderedMove(t, mn1, users);
  t.equal((await mn1.readFile('/run/orderly-stops')).trim(), 'beside');
  await site.setStandby(mn1, 'off');
});

test("a move by crm_resource ends a shell, but not the daemon of a site's resource that stops after the group", async (t) => {
  await addSiteResource('between', '<rsc_order id="group-after-between" first="between" then="g-xcat"/>');
  const users = [await openShell(mn2, 'forgotten', directory)];
  await mn2.run(['crm_resource', '--move', '--resource', 'g-xcat', '--node', 'mn1']);
  await assertUnhinderedMove(t, mn2, users);
  t.strictSame((await mn2.readFile('/run/orderly-stops')).trim().split('\n').sort(), ['beside', 'between']);
});
