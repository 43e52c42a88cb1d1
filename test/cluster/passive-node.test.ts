import tap, { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { xcatEnvironment } from '../lab/xcat';
import { freshSite, limit } from './support/backup-steps';
import { check } from './support/check-results';
import type { Site } from './support/site';

// Work that would vanish fails, or is reported until it is settled.

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

const attempt = (node: LabNode, text: string) =>
  node.exec(['sh', '-c', `${text} 2>&1`], { env: xcatEnvironment, ...limit });
const ownCopy = async (node: LabNode) => (await check(node)).find(({ id }) => id === 'nodes-own-copy');
const statusOn = (node: LabNode) => node.exec(['xcatha-setup', 'status']);
const isRealXcat = Boolean(process.env.LAB_XCAT);
const chtab = 'chtab key=timezone site.value=Europe/Oslo';

async function refusesCommands(t: Test, node: LabNode, active: string): Promise<void> {
  // The stand-in has no restartxcatd, and its ordinary clients load no Perl.
  const ofRealXcat = isRealXcat ? ['restartxcatd', 'nodels', 'tabdump site', 'mkdef -t node cn9 groups=all'] : [];
  for (const command of [chtab, 'XCATBYPASS=1 tabdump site', ...ofRealXcat])
    t.match(await attempt(node, command), { code: 1, stdout: `the active node is ${active}` }, command);
}

test('the set-up refuses the job that copies /install to the standby', async (t) => {
  site = await freshSite(tap, 'passive-node');
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  await mn1.writeFile('/etc/cron.d/standby', '0 2 * * * root /usr/bin/rsync -Lprogtz /install mn2:/\n');
  const refused = await mn1.exec(site.setupCommand, limit);
  t.match(refused, { code: 2, stderr: /\/etc\/cron\.d\/standby.*copies\s+\/install/s });
  await mn1.run(['rm', '/etc/cron.d/standby']);
  await site.setUp('mn1');
  await site.waitActive('mn1');
  await site.setUp('mn2');
});

test("xCAT's commands fail on the passive node, and name the active one", async (t) => {
  await refusesCommands(t, mn2, 'mn1');
  t.not((await mn2.exec(['systemctl', 'start', 'xcatd'], limit)).code, 0);
  t.match(await mn2.run(['journalctl', '--unit=xcatd']), 'the active node is mn1');
  await mn2.run(['systemctl', 'reset-failed', 'xcatd']);
  t.match(await attempt(mn1, `${chtab} && tabdump site`), { code: 0, stdout: 'Europe/Oslo' });
  t.equal((await mn2.exec([...site.setupCommand, '--dry-run'], limit)).code, 0);
});

test("xCAT's packages can be upgraded there, and the xcatd that they leave running refuses requests", async (t) => {
  await site.asPackageScript(mn2, 'xcatconfig -u; systemctl restart xcatd; tabdump site');
  await mn2.writeFile('/root/go-xcat', '#!/bin/bash\ntabdump site\nexit\n', 0o755);
  t.match(await attempt(mn2, '/root/go-xcat'), { code: 0 }, "the installer's test after the upgrade");
  t.match(await attempt(mn2, 'XCATHOST=localhost:3001 mkdef -t node cn9 groups=all'), {
    code: 1,
    stdout: 'the active node is mn1',
  });
  await mn2.run(['systemctl', 'stop', 'xcatd', site.names.http], limit);
  t.match(await ownCopy(mn2), { state: 'ok' });
});

test('makedns and makedhcp fail while xcat-network is stopped', async (t) => {
  await mn1.run(['crm', '--wait', 'resource', 'stop', 'xcat-network'], limit);
  for (const command of ['makedns -n', 'makedhcp -n', 'XCATBYPASS=1 makedns -n'])
    t.match(await attempt(mn1, command), { code: 1, stdout: 'xcat-network is stopped' }, command);
  await mn1.run(['crm', '--wait', 'resource', 'start', 'xcat-network'], limit);
  t.match(await attempt(mn1, 'makedns -n'), { code: 0 });
});

test('a file that is written on the passive node keeps the status unhealthy, also after a takeover', async (t) => {
  const isReported = async () => /written to \/install or \/tftpboot on mn2/.test((await statusOn(mn1)).stdout);
  await mn2.writeFile('/install/postscripts/mine', 'echo mine\n');
  await mn1.run(['crm', '--wait', 'resource', 'move', 'g-xcat', 'mn2', 'force'], limit);
  await site.waitActive('mn2');
  t.match(await ownCopy(mn2), { evidence: 'on mn2: /install/postscripts/mine', advice: 'hides these files' });
  await waitUntil(isReported, 240_000, 'status reports the file');
  t.equal((await statusOn(mn1)).code, 1);
  await refusesCommands(t, mn1, 'mn2');

  await site.move('mn1');
  t.equal(await mn2.readFile('/install/postscripts/mine'), 'echo mine\n');
  await mn2.run(['rm', '/install/postscripts/mine']);
  t.match(await ownCopy(mn2), { state: 'ok' });
  t.notOk(await isReported());
});

test('a job that copies /install does not keep the set-up from repairing a pair that is down', async (t) => {
  await mn1.writeFile('/etc/cron.d/standby', '0 2 * * * root /usr/bin/rsync -Lprogtz /install mn2:/\n');
  t.match(await attempt(mn1, 'xcatha-setup --dry-run'), { code: 2, stdout: /copies\s+\/install/ });
  await mn1.run(['crm', '--wait', 'resource', 'stop', 'g-xcat'], limit);
  t.notMatch((await attempt(mn1, 'xcatha-setup --dry-run')).stdout, /copies\s+\/install/);
  await mn1.run(['sh', '-c', 'rm /etc/cron.d/standby; crm --wait resource start g-xcat'], limit);
  await site.waitActive('mn1');
});

test('after the removal, the commands work on both hosts', async (t) => {
  for (const node of [mn1, mn2]) {
    await node.run(['xcatha-setup', 'remove', '--yes'], limit);
    t.match(await attempt(node, chtab), { code: 0 }, node.name);
    t.equal(await node.run(['find', '/opt/xcat/lib', '-name', 'xcatha*', '-o', '-name', '*.pmc']), '');
  }
});
