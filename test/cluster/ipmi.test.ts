import tap, { test } from 'tap';
import { waitIdle } from '../bench/idle';
import { type Bmcs, bmcPassword, type LabNode } from '../lab';
import { commandsMatching } from '../lab/command-lines';
import { waitFor } from '../lab/processes';
import { freshSite, limit, type } from './support/backup-steps';
import { check } from './support/check-results';
import { guideBlocks, installStep } from './support/guide-commands';
import { follow, prepareFencing, setUpPair } from './support/quick-start-steps';
import type { Site } from './support/site';
import { statusOn } from './support/status-text';

// A pair as the quick start sets it up, with the real fence_ipmilan. fence_lab stands in for a PDU.

let site: Site;
let bmcs: Bmcs;
let active: LabNode;
let passive: LabNode;

test('with BMCs alone, check notes that a power loss is not covered', async (t) => {
  site = await freshSite(tap, 'ipmi', { fencedBy: 'setup' });
  [active, passive] = [site.lab.node('mn1'), site.lab.node('mn2')];
  bmcs = await prepareFencing(site.lab);
  await setUpPair(site.lab);
  t.match(await devicesFinding(), { state: 'ok', evidence: 'only a BMC fences mn1 and mn2' });
});

test("the set-up adds a PDU and a missing failure-timeout, and keeps an administrator's value", async (t) => {
  await type(active, 'crm_resource -r fence-mn1 --meta -d failure-timeout');
  await type(active, 'crm_resource -r fence-mn2 --meta -p failure-timeout -v 30s');
  await type(active, 'xcatha-setup --fence all=fence_lab');
  t.equal(await type(active, 'crm_resource -r fence-mn1 --meta -g failure-timeout'), '5min\n');
  t.equal(await type(active, 'crm_resource -r fence-mn2 --meta -g failure-timeout'), '30s\n');
  t.has(await devicesFinding(), { state: 'ok', advice: '' });
});

test('a host that loses power with its BMC is fenced by the PDU, without a wait for the BMC', async (t) => {
  const log = await takeover(async () => {
    await bmcs.setReachable(active, false);
    await active.powerCut();
    await waitFor(fencerLog, (text) => text.includes('using fence-all returned 0'), 'the PDU has acted');
    await bmcs.setReachable(active, true);
  });
  t.match(log, 'fence-mn1 is skipped');
  t.notMatch(log, 'using fence-mn1');
});

test("an owner whose state Pacemaker has lost is fenced through the arbiter, also with Pacemaker 2.1.2's timestamps", async (t) => {
  const undated = `#!/bin/bash\nset -o pipefail\n/usr/sbin/stonith_admin.real "$@" | sed 's/completed="..../completed="1970/'\n`;
  await type(passive, 'mv /usr/sbin/stonith_admin /usr/sbin/stonith_admin.real');
  await passive.writeFile('/usr/sbin/stonith_admin', undated, 0o755);
  const log = await takeover(() => active.powerCut().then(() => type(passive, 'kill -9 $(pidof pacemaker-based)')));
  t.comment(log.match(/Operation 'reboot' targeting mn2.*/)?.[0]);
  await type(active, 'mv /usr/sbin/stonith_admin.real /usr/sbin/stonith_admin');
  t.match(log, /using fence-xcatha returned 0.*targeting mn2 by mn1 for \S+: OK/s);
});

test('a device that has failed is reported, and starts again by itself', async (t) => {
  await breakDevice('another-secret');
  await bmcs.setPassword(passive, bmcPassword);
  await site.lab.cluster.waitActive('fence-mn2', limit);
  t.notMatch(await status(active), 'may fail');
});

test('a changed password is entered with the command that status names', async (t) => {
  const [, command] = /enter the new one with:\n +(.*)/.exec(await breakDevice('second-secret')) ?? [];
  // crmsh edits only on a terminal, and notices a change by the file's time.
  await active.writeFile('/root/editor', `#!/bin/sh\nsleep 1\nsed -i s/${bmcPassword}/second-secret/ "$1"\n`, 0o700);
  await type(active, `EDITOR=/root/editor script -qec '${command}' /dev/null`);
  await t.resolves(site.lab.cluster.waitActive('fence-mn2', limit));
});

test('what the manual asks for in a bug report has no password', async (t) => {
  const [commands] = guideBlocks('emergencies.md', 'Reporting a bug');
  for (const node of [active, passive]) {
    await node.exec(['sh', '-c', commands.join('\n')], limit);
    const report = await type(node, 'cat /root/report/*');
    for (const part of [/^xcatha-setup \d/m, /^management node/m, /fencing-devices/, / xcat-vip\(/])
      t.match(report, part);
    for (const secret of [bmcPassword, 'second-secret']) t.notMatch(report, secret, node.name);
  }
  t.match(await type(active, 'cibadmin --query'), 'second-secret', 'the cluster has the password');
});

test('a BMC that is slow to power off is waited for, and each reboot is listed once', async (t) => {
  await type(passive, "stonith_admin --cleanup --history '*' --broadcast");
  await bmcs.setDelay(active, 12);
  const log = await takeover(() => follow(passive, installStep('Test fencing')[1]));
  // The controller asks to fence the lost node at about the moment when the first request ends. If it is later, the BMC acts again.
  const powerOffs = log.match(/'off' .* using fence-mn1 returned 0/g)?.length;
  t.ok(powerOffs === 1 || powerOffs === 2, 'the fencer has used the BMC', { log });
  t.notMatch(log, 'using fence-all');
  const listed = (await status(active)).match(/reboot of mn1: success/g)?.length;
  t.equal(listed, powerOffs, "status agrees with the fencer's log", { log });
});

test('if the PDU fails too, nothing starts until an administrator confirms the power loss', async (t) => {
  site.lab.setFencing('refuse');
  await bmcs.setReachable(active, false);
  await active.powerCut();
  const waiting = await statusWith(passive, 'reboot of mn2: failed');
  t.match(waiting, 'stonith_admin --confirm mn2');
  t.notMatch(waiting, /ready to take over|run this command on/);
  t.match(await type(passive, 'xcatha-failover --activate --dry-run'), 'mn2 has failed and is not yet fenced');
  t.strictSame(site.holders(), []);
  await type(passive, commandsMatching(waiting, /stonith_admin --confirm mn2/)[0] ?? 'false');
  await site.waitActive(passive.name);
  t.match((await site.lastMove(passive)).why, /^mn2 was confirmed to be off .*: contact with it was lost$/);
});

/** Waits until the nodes have swapped roles after a fault, and returns what the survivor's fencer has logged since its boot. */
async function takeover(fault: () => Promise<unknown>): Promise<string> {
  await waitIdle(site);
  await fault();
  await site.waitActive(passive.name).catch(async (error: Error) => {
    const journal = await passive.run(['journalctl', '--boot', '--unit=pacemaker', '--lines=100']);
    throw new Error(`${error.message}\n${journal}`, { cause: error });
  });
  const log = await fencerLog();
  [active, passive] = [passive, active];
  await passive.waitBooted();
  await site.lab.cluster.waitActive(`fence-${active.name}`, limit);
  await waitIdle(site);
  return log;
}

/** Changes the password in the passive node's BMC, and restarts its device. Returns the status that reports the failure. */
async function breakDevice(password: string): Promise<string> {
  await bmcs.setPassword(passive, password);
  await type(active, `crm_resource --fail -r fence-${passive.name} -N ${active.name}`);
  return statusWith(active, `fencing of ${passive.name} may fail (start`);
}

function fencerLog(): Promise<string> {
  return passive.run(['journalctl', '--boot', '--identifier=pacemaker-fenced']);
}

async function status(node: LabNode): Promise<string> {
  return (await statusOn(node)).stdout;
}

function statusWith(node: LabNode, words: string): Promise<string> {
  return waitFor(
    () => status(node),
    (text) => text.includes(words),
    `status says "${words}"`,
  );
}

async function devicesFinding() {
  return (await check(active)).find(({ id }) => id === 'fencing-devices');
}
