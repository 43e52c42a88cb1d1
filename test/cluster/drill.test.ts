import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import {
  collectMail,
  commandsOfGuide,
  drill,
  hasConstraint,
  isBackHome,
  mails,
  patienceMs,
  signalledDrill,
} from './support/drill';
import { Site } from './support/site';

// xcatha-failover --drill, with the mail alert and the metrics set up by the guide's own commands.

const metricsDirectory = '/var/lib/prometheus/node-exporter';

let site: Site;
let home: LabNode;
let passive: LabNode;

async function metrics(node: LabNode): Promise<string> {
  await node.exec(['sh', '-c', commandsOfGuide('operate.md', /--format prometheus/)]);
  return node.readFile(`${metricsDirectory}/xcatha.prom`);
}

function journal(node: LabNode): Promise<string> {
  return node.run(['journalctl', '--output=cat', '-t', 'xcatha-failover']);
}

test('a pair is set up with a mail alert and metrics', async (t) => {
  site = await Site.fresh('drill', (line) => t.comment(line));
  const { outside, nodes } = site.lab;
  await outside.run(['ssh-keygen', '-q', '-N', '', '-t', 'ed25519', '-f', '/root/key']);
  for (const node of nodes) {
    await node.writeFile('/root/.ssh/authorized_keys', await outside.run(['cat', '/root/key.pub']), 0o600);
    await node.writeFile('/etc/chrony/conf.d/serve.conf', 'allow\nlocal stratum 10\n');
    await node.run(['systemctl', '--quiet', 'enable', '--now', 'ssh', 'chrony']);
    await node.run(['mkdir', '-p', metricsDirectory]);
  }
  await collectMail(site);
  for (const { name } of nodes) await site.setUp(name);
  home = await site.waitActive();
  passive = site.other(home);
  t.equal((await site.lastMove(home)).why, 'first start after the set-up');
  await home.run(['sh', '-c', commandsOfGuide('pacemaker.md', /^crm configure alert/)]);
  const plan = await drill(passive, '--dry-run');
  t.match(plan, { code: 0, stdout: `\n1. move g-xcat from ${home.name} to ${passive.name}\n` });
  t.match(plan.stdout, '\nservices: xcatd, named, dhcpd, conserver, http, ntp, tftp\n');
  await isBackHome(t, site, home);
});

test('a drill outlives the ssh session to the virtual address', async (t) => {
  const login = ['ssh', '-tt', '-i', '/root/key', '-o', 'StrictHostKeyChecking=no', site.lab.vip];
  const session = await site.lab.outside.exec([...login, 'cd /install; xcatha-failover --drill'], {
    timeoutMs: patienceMs,
  });
  t.match(session, { code: 255, stdout: /the drill goes on if this session ends/ });
  await waitUntil(async () => /^drill \w+:/m.test(await journal(home)), patienceMs, 'the report is in the journal');
  const report = await journal(home);
  t.match(report, `\ndrill passed: ${home.name} is the active node\n`);
  t.match(report, /passed +dhcpd +DHCPINFORM to 10\.88\.0\.100: answered/);
  t.equal(report.match(/^ *passed +(xcatd|named|dhcpd|conserver|http|ntp|tftp) /gm)?.length, 14, 'on both nodes');
  await isBackHome(t, site, home);
  t.equal(await mails(home), [passive, home].map(({ name }) => `Subject: xCAT: ${name} is the active node\n`).join(''));
});

test('a passive node that is not ready is refused, mailed and shown in the metrics', async (t) => {
  await home.run([
    'sh',
    '-c',
    `pcs alert remove xcat-alert && ${commandsOfGuide('operate.md', /^(pcs alert|cibadmin)/)}`,
  ]);
  const since = (await site.lastMove(home)).at;
  await passive.run(['mv', '/opt/xcat', '/opt/xcat.away']);
  t.match(await drill(home), { code: 2, stdout: '', stderr: /nothing was moved: .*\[standby-not-ready\]\n$/s });
  t.equal((await site.lastMove(home)).at, since);
  const isMailed = async () => (await mails(home)).includes(`${passive.name} is not ready to take over: `);
  await waitUntil(isMailed, patienceMs, 'the mail is sent');
  t.match(await metrics(home), /^xcatha_failover_ready 0$[\s\S]*^xcatha_standby_problem\{node="mn\d",check="/m);
  await passive.run(['mv', '/opt/xcat.away', '/opt/xcat']);
});

test('a drill that is killed leaves no constraint, and the management node runs', async (t) => {
  t.match(await signalledDrill(home, 'KILL'), { code: 137 });
  const hasCleared = async () => (await journal(home)).includes('the drill did not finish: cleared cli-prefer-g-xcat');
  await waitUntil(hasCleared, patienceMs, 'the guard has cleared the constraint');
  t.equal(await hasConstraint(home), false);
  await home.run(['crm_resource', '--wait'], { timeoutMs: patienceMs });
  await site.waitServed();
  const guards = () => home.run(['systemctl', 'list-units', '--all', '--no-legend', 'xcatha-drill-*']);
  await waitUntil(async () => (await guards()).trim() === '', patienceMs, 'the guard has ended');
});

test('the metrics are written even if the cluster does not answer', async (t) => {
  const passive = site.other(await site.waitActive());
  t.match(await metrics(passive), /^xcatha_cluster_up 1$[\s\S]*^xcatha_management_node_up\{.*\} 1$/m);
  await passive.run(['systemctl', 'stop', 'pacemaker']);
  t.match(
    await metrics(passive),
    /^xcatha_cluster_up 0$[\s\S]*^xcatha_management_node_up\{address="10.88.0.100"\} 0$/m,
  );
  t.equal(await passive.run(['sh', '-c', `cd ${metricsDirectory} && stat -c '%a %n' $(ls -A)`]), '644 xcatha.prom\n');
});

test('the lab is taken down', async () => {
  await site.lab.down();
});
