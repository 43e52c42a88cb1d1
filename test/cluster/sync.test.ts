import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import tap, { type Test, test } from 'tap';
import type { LabNode } from '../lab';
import { commandsMatching } from '../lab/command-lines';
import { freshSite, limit } from './support/backup-steps';
import { check, pretendClockIsSynchronised } from './support/check-results';
import { deviceChoices, setUpOnDevice } from './support/device-pair';
import { allowRootSsh } from './support/root-ssh';
import type { Site } from './support/site';

// xcatha-setup sync as the guide shows it, on a pair with --device that distributes files by synclist as OpenHPC's recipe does.

const guide = ['operate.md', 'emergencies.md']
  .map((page) => readFileSync(join(__dirname, '../../../../docs/guide', page), 'utf8'))
  .join('');
const slurmConf = '/etc/slurm/slurm.conf';
const mungeKey = '/etc/munge/munge.key';
const syslogConf = "/etc/rsyslog.d/the site's.conf";

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

async function shell(node: LabNode, line: string) {
  const result = await node.exec(['bash', '-c', `exec 2>&1; . /etc/profile.d/xcat.sh; ${line}`], limit);
  tap.comment(`${node.name}# ${line}\n${result.stdout}`);
  return result;
}

function asInGuide(t: Test, node: LabNode, command: string, options = '--yes') {
  t.match(guide, `\n    ${command}\n`, 'the guide shows the command');
  return shell(node, `${command} ${options}`);
}

/** The lab unwraps what a command prints, so its lines are counted in this file. */
const recorded = (command: string) => `set -o pipefail; ${command} 2>&1 | tee /root/output`;
const lineCount = async (range = '1,$') =>
  Number(await mn1.run(['sh', '-c', `sed -n '${range}p' /root/output | wc -l`]));
const kept = async (node: LabNode, path: string) => (await shell(node, `cat /root/xcat-before.*"${path}"`)).stdout;

test('a pair is set up whose hosts differ', async (t) => {
  site = await freshSite(tap, 'sync', deviceChoices);
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const node of [mn1, mn2]) {
    await pretendClockIsSynchronised(site, node);
    await node.run(['mkdir', '-p', '/etc/slurm', '/etc/munge']);
    // A job counts as xCAT's by the commands in /opt/xcat, and the stand-in lacks these.
    for (const name of ['sbin/tabprune', 'bin/updatenode'])
      await node.writeFile(`/opt/xcat/${name}`, '#!/bin/sh\n', 0o755);
    await node.writeFile(slurmConf, `SlurmctldHost=mn1\nMaxJobCount=${node === mn1 ? 1 : 2}\n`);
    await node.writeFile(mungeKey, `key of ${node.name}\n`, 0o400);
    await node.writeFile(syslogConf, `local1.* /var/log/${node === mn1 ? 'new' : 'old'}\n`);
  }
  await mn1.writeFile('/etc/rsyslog.d/added.conf', 'local2.* /var/log/added\n');
  await mn1.writeFile('/etc/rsyslog.d/ohpc.conf', 'local3.* /var/log/ohpc\n');
  await mn2.writeFile('/etc/rsyslog.d/stray.conf', 'local4.* /var/log/stray\n');
  await mn1.writeFile('/etc/cron.d/site', '0 3 * * * root tabprune auditlog -d 90\n0 4 * * * root updatenode all -F\n');
  await mn1.writeFile('/install/compute.synclist', `/etc/passwd /etc/group ${slurmConf} ${mungeKey} -> /etc/\n`);
  await shell(mn1, 'mkdef -t osimage compute imagetype=linux provmethod=netboot synclists=/install/compute.synclist');
  await setUpOnDevice(site);
  t.equal(await site.waitActive(), mn1);
});

test('the first check fits on one screen, and a refused move in ten lines', async (t) => {
  const { stdout } = await shell(mn1, recorded('xcatha-setup check'));
  // The lab has warnings of its own, such as that on fencing.
  const differences = /^differences between the nodes\n( .*\n)+/m.exec(stdout)?.[0] ?? '';
  t.match(differences, /munge\.key.*slurm\.conf.*stray\.conf.*tabprune.*\n +xcatha-setup sync\n/s);
  t.ok((await lineCount('/^differences/,/xcatha-setup check nodes/')) <= 21);
  const [details] = commandsMatching(stdout, /^ +xcatha-setup check nodes/);
  t.match((await shell(mn1, details)).stdout, '--is-active && tabprune auditlog -d 90\n');
  const refused = await shell(mn1, recorded('xcatha-failover -d'));
  t.match(refused, { code: 2, stdout: /xcatha-setup sync\n.*synclists-differ/s });
  t.ok((await lineCount()) <= 10);
  await mn1.run(['rm', '/etc/cron.d/site']);
});

test("sync refuses until root's ssh is set up", async (t) => {
  t.match(await shell(mn1, 'xcatha-setup sync --yes'), { code: 2, stdout: /needs\s+root's\s+ssh/ });
  await allowRootSsh(site);
});

test('it refuses without a confirmation, and for what must not be copied', async (t) => {
  t.match(await shell(mn1, 'xcatha-setup sync'), { code: 2, stdout: /must\s+be\s+confirmed/ });
  const refused = await shell(mn1, 'xcatha-setup sync --yes /etc/shadow /etc/fstab /etc/xcat/site.sqlite /etc/hosts');
  t.match(refused, { code: 2, stdout: /never copied whole.*belongs to one host.*sqlite moves.*hosts moves/s });
  t.equal(await mn2.readFile(mungeKey), 'key of mn2\n');
});

test('one command on the active node makes the pair ready', async (t) => {
  const plan = (await asInGuide(t, mn1, 'xcatha-setup sync', '--dry-run')).stdout;
  t.match(plan, /-MaxJobCount=2\n +\+MaxJobCount=1\n/);
  t.notMatch(plan, 'key of');
  t.match(await asInGuide(t, mn1, 'xcatha-setup sync'), {
    code: 0,
    stdout: /restart the syslog server on mn2.*\nmn2 is ready to take over/s,
  });
  for (const path of [slurmConf, mungeKey, syslogConf, '/etc/rsyslog.d/added.conf'])
    t.equal(await mn2.readFile(path), await mn1.readFile(path), path);
  t.equal(await mn2.run(['stat', '-c', '%a', mungeKey]).then((text) => text.trim()), '400');
  t.equal(await kept(mn2, mungeKey), 'key of mn2\n');
  t.equal(await kept(mn2, '/etc/rsyslog.d/stray.conf'), 'local4.* /var/log/stray\n');
  t.match(await asInGuide(t, mn1, 'xcatha-setup sync'), { code: 0, stdout: /^nothing to do.*\nmn2 is ready/ });
});

test("the passive node's file, and its writes to /install, reach the active node", async (t) => {
  await shell(mn2, "echo 'local6.* /var/log/six' >>/etc/rsyslog.conf");
  const result = await asInGuide(t, mn2, 'xcatha-setup sync /etc/rsyslog.conf', '--json 2>/dev/null');
  t.match(JSON.parse(result.stdout), { changed: true, error: null, steps: [{ id: 'sync-files', result: 'passed' }] });
  t.match(JSON.parse(result.stdout).remarks.slice(-2), ['restart the syslog server on mn1', /^mn2 .*\(tested /]);
  t.match(await mn1.readFile('/etc/rsyslog.conf'), /six\n$/);
  t.match(await shell(mn2, 'journalctl --sync; journalctl --output=cat -t xcatha-setup | tail'), {
    stdout: 'kept in /root/xcat-before',
  });

  await mn1.writeFile('/install/notes', 'shared\n');
  await shell(
    mn2,
    'mkdir -m 750 /install/new; head -c 300M /dev/urandom >/install/new/a.iso; echo own >/install/notes',
  );
  const [command] = commandsMatching(
    (await shell(mn1, 'xcatha-setup check nodes-own-copy')).stdout,
    /^ +xcatha-setup sync/,
  );
  t.equal(command.trim(), 'xcatha-setup sync /install');
  t.match(await shell(mn1, `${command} --yes`), { code: 2, stdout: /run\s+this\s+command\s+on\s+mn2/ });
  const killed = `${command} --yes & until ssh -n mn1 test -s /install/new/.*.xcatha-new; do kill -0 $! || exit; done; kill -9 $!`;
  t.match(await shell(mn2, killed), { code: 0 });
  t.match(await asInGuide(t, mn2, 'xcatha-setup sync /install'), { code: 0 });
  const show = 'stat -c %a /install/new; ls -A /install/new; cksum /install/new/a.iso /install/notes';
  t.equal((await shell(mn1, show)).stdout, (await shell(mn2, show)).stdout);
  t.equal(await kept(mn1, '/install/notes'), 'shared\n');
  t.match(await shell(mn1, 'xcatha-setup check nodes-own-copy'), { code: 0 });
  await mn2.run(['rm', '/install/notes']);
  t.match(await shell(mn2, 'xcatha-setup sync --yes /install/notes'), { code: 0, stdout: 'nothing to do' });
  t.equal(await mn1.readFile('/install/notes'), 'own\n', 'a shared file is never deleted');
});

test('after a takeover, conflicts are decided either way while the other host is off', async (t) => {
  for (const node of [mn1, mn2]) await shell(node, `echo '# on ${node.name}' | tee -a ${slurmConf} ${mungeKey}`);
  await check(mn1);
  await mn1.run(['sync']);
  await mn1.powerCut();
  await site.waitActive('mn2');
  t.match(await shell(mn2, 'xcatha-setup status'), { code: 1, stdout: '--from-saved' });
  t.match(await shell(mn2, 'xcatha-setup sync --yes /etc/rsyslog.conf'), { code: 2, stdout: 'offline' });
  t.match(await shell(mn2, `xcatha-setup sync --yes ${mungeKey}`), { code: 0 });
  t.match(await kept(mn2, `${mungeKey}.saved`), /on mn1\n$/);
  t.match(await asInGuide(t, mn2, 'xcatha-setup sync --from-saved', '--dry-run'), {
    stdout: /-# on mn2\n +\+# on mn1/,
  });
  t.match(await asInGuide(t, mn2, 'xcatha-setup sync --from-saved'), { code: 0 });
  t.match(await mn2.readFile(slurmConf), /on mn1\n$/);
  t.match(await mn2.readFile(mungeKey), /on mn2\n$/);
  t.notMatch((await shell(mn2, 'xcatha-setup status')).stdout, "management node's");
});
