import { type Test, teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { commandsMatching } from '../lab/command-lines';
import { waitUntil } from '../lab/processes';
import { check } from './support/check-results';
import { allowRootSsh } from './support/root-ssh';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// A week at a site that distributes its accounts and slurm.conf by synclist. The administrator works on the active host, and copies
// nothing. The stand-in has no updatenode, so only a run with LAB_XCAT has a node that receives the files.

const isRealXcat = Boolean(process.env.LAB_XCAT);
const timeoutMs = 240_000;
const slurmConf = '/etc/slurm/slurm.conf';
const partitionFile = '/opt/site/größe.disk';
const plugin = '/opt/xcat/lib/perl/xCAT_plugin/site.pm';
const sources = ['/etc/passwd', '/etc/group', '/etc/shadow', slurmConf];
/** What must be the same on whichever host is active. */
const showAll = `cat ${sources.join(' ')} /etc/gshadow ${partitionFile} ${plugin} /home/erin/.xcat/*
  stat -c '%n %U:%G %a' /etc/shadow /etc/slurm/* /home/erin/.xcat; getfacl -ps /etc/slurm/*`;

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

teardown(() => site?.lab.down());

const shell = (node: LabNode, line: string) =>
  node.exec(['bash', '-c', `exec 2>&1; . /etc/profile.d/xcat.sh; ${line}`], { timeoutMs });
const output = async (node: LabNode, line: string) => (await shell(node, line)).stdout;

async function run(node: LabNode, line: string): Promise<void> {
  const { code, stdout } = await shell(node, `set -e; ${line}`);
  if (code !== 0) throw new Error(`${line}: ${stdout}`);
}

function untilSaved(node: LabNode, text: string): Promise<void> {
  const search = ['grep', '-qF', text, `${site.directory}/.xcatha/luggage/host-files/index.json`];
  return waitUntil(async () => (await node.exec(search)).code === 0, timeoutMs, `${text} is saved`);
}

async function assertNoDifference(t: Test, node: LabNode): Promise<void> {
  const ids = /^(nodes-(synclists|plugins|credentials|files)|data-(outside|missing))$/;
  const found = (await check(node)).filter(({ id, state }) => ids.test(id) && !['ok', 'skipped'].includes(state));
  t.strictSame(found, [], `check on ${node.name} finds no difference`);
}

async function assertNodeHas(t: Test, active: LabNode): Promise<void> {
  if (!isRealXcat) return;
  t.match(await shell(active, 'updatenode outside -F'), { code: 0 });
  const received = await site.lab.outside.run(['sh', '-c', 'cd /srv/received; cat passwd group shadow slurm.conf']);
  t.equal(received, await active.run(['cat', ...sources]), 'the node has the files of the management node');
}

async function move(t: Test, from: LabNode, options = ''): Promise<LabNode> {
  t.match(await shell(from, `xcatha-failover --deactivate ${options}`), { code: 0 });
  return site.waitActive(site.other(from).name);
}

async function defineNode(): Promise<void> {
  const prepare = `rm -f /etc/xCATMN; mkdir -p /run/sshd /var/log/xcat /root/.ssh; cat >/root/.ssh/authorized_keys
    ssh-keygen -A; /usr/sbin/sshd`;
  const input = await mn1.readFile('/install/postscripts/_ssh/authorized_keys');
  await site.lab.outside.run(['sh', '-ec', prepare], { input });
  await run(mn1, 'mkdef outside groups=all ip=10.88.0.250 os=debian12 arch=x86_64 provmethod=compute; makehosts');
}

test('a pair is set up, and the plan of the second host names the account that it lacks', async (t) => {
  site = await Site.fresh('one-host', (line) => t.comment(line));
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const node of [mn1, mn2])
    await run(node, `useradd bob; useradd carol; mkdir /etc/slurm; echo ClusterName=lab >${slurmConf}`);
  await mn1.writeFile('/install/compute.synclist', `${sources.join(' ')} /etc/slurm/*.key -> /srv/received/\n`);
  await run(mn1, 'useradd dave; echo first >/etc/slurm/first.key');
  await run(mn1, 'mkdef -t osimage compute imagetype=linux provmethod=netboot synclists=/install/compute.synclist');
  if (isRealXcat) await defineNode();
  t.notMatch(await site.setUp('mn1'), 'stay on this host');
  await untilSaved(mn1, slurmConf);
  await check(mn1);
  t.match(await site.setUp('mn2'), /accounts,\s+which\s+will\s+add\s+group:dave\s+and\s+user:dave/);
  await site.waitActive('mn1');
});

test('a move goes ahead right after changes of accounts and sources, and takes them along', async (t) => {
  await run(
    mn1,
    `useradd -m erin; userdel carol; echo bob:New | chpasswd; usermod -aG adm bob; echo PartitionName=gpu >>${slurmConf}
    install -m 400 -o erin /etc/hostname /etc/slurm/munge.key; setfacl -m u:bob:r /etc/slurm/munge.key`,
  );
  const expected = await output(mn1, showAll);
  await move(t, mn1);
  t.equal(await output(mn2, showAll), expected);
  t.match(await output(mn2, 'pwck -rq; grpck -r; echo $?'), /^0\n$/);
  t.equal(await output(mn2, `cat /var/lib/xcatha/replaced-files/*${slurmConf}`), 'ClusterName=lab\n');
  t.match(await output(mn2, 'journalctl --sync; journalctl -t xcatha-files'), `${slurmConf} has been replaced`);
  t.match(await output(mn2, `runuser -u bob -- ls ${site.directory}/.xcatha/luggage/host-files`), 'Permission denied');
  await assertNodeHas(t, mn2);
  await assertNoDifference(t, mn2);
  await assertNoDifference(t, mn1);
});

test('after a power cut, the next node has the latest changes and the newly named files', async (t) => {
  await run(
    mn2,
    `useradd frank; userdel dave; echo bob:Newer | chpasswd; rm /etc/slurm/first.key; echo NodeName=cn1 >>${slurmConf}
    mkdir -p $(dirname ${plugin}); echo 'package xCAT_plugin::site; 1;' >${plugin}
    install -d -m 700 -o erin /home/erin/.xcat; echo credential >/home/erin/.xcat/client-cred.pem
    mkdir /opt/site; echo 'part /' >${partitionFile}; chtab imagename=compute linuximage.partitionfile=d:${partitionFile}`,
  );
  const expected = await output(mn2, showAll);
  const changed = performance.now();
  await untilSaved(mn2, partitionFile);
  t.comment(`saved after ${Math.round(performance.now() - changed)} ms`);
  await mn2.powerCut();
  await site.waitActive('mn1');
  t.equal(await output(mn1, showAll), expected);
  await assertNodeHas(t, mn1);
  t.notMatch((await statusOn(mn1)).stdout, "management node's");
});

test('the former host is ready when it returns, and an edit that only it has moves from then on', async (t) => {
  await run(mn1, 'userdel frank');
  await mn2.boot();
  await site.lab.cluster.waitQuorate({ timeoutMs });
  await run(mn2, `echo 'part swap' >>${partitionFile}`);
  await waitUntil(async () => /mn2 is ready/.test((await statusOn(mn1)).stdout), timeoutMs, 'mn2 is ready').catch(
    async (error) => t.error(error, (await statusOn(mn1)).stdout),
  );
  await move(t, mn1);
  t.match(await output(mn2, 'id frank'), 'no such user');
  await move(t, mn2);
  t.equal(await mn1.readFile(partitionFile), 'part /\npart swap\n');
});

test("root's password moves once it is changed on the active node", async (t) => {
  for (const node of [mn2, mn1]) await run(node, 'echo root:Same | chpasswd');
  await check(mn2);
  t.equal(await output(mn2, 'grep ^root: /etc/shadow'), await output(mn1, 'grep ^root: /etc/shadow'));
  await allowRootSsh(site);
  await assertNoDifference(t, mn2);
});

test('a file that was edited on both hosts refuses a move, and after a takeover the commands that need it', async (t) => {
  await run(mn1, `echo on-mn1 >>${slurmConf}`);
  await run(mn2, `echo on-mn2 >>${slurmConf}`);
  await check(mn2);
  t.match(await shell(mn1, 'xcatha-failover -d'), { code: 2, stdout: /slurm.conf\s+differs.*synclists-differ/s });
  await move(t, mn1, '--force');
  t.match(await mn2.readFile(slurmConf), /on-mn2\n$/);
  if (isRealXcat) {
    const refusal = { code: 1, stdout: /was not run, because \/etc\/slurm\/slurm.conf/ };
    for (const line of ['updatenode outside -F', 'xdcp outside -F /install/compute.synclist', 'packimage compute'])
      t.match(await shell(mn2, line), refusal, line);
    t.match(await shell(mn2, 'xdsh outside true && xdcp outside /etc/hostname /tmp/'), { code: 0 });
  }
  t.notMatch(await output(mn2, 'nodeset cn1 osimage=compute'), 'was not run');
  const { code, stdout } = await mn2.exec(['xcatha-setup', 'status']);
  t.comment(stdout);
  t.equal(code, 1);
  const [take] = commandsMatching(stdout, /--from-saved/);
  t.match(await output(mn2, `${take} --dry-run`), /-on-mn2\n +\+on-mn1$/m);
  await run(mn2, `${take} --yes`);
  t.match(await mn2.readFile(slurmConf), /on-mn1\n$/);
  await assertNodeHas(t, mn2);
  t.match(await output(mn2, `cat /var/lib/xcatha/replaced-files/*${slurmConf}`), 'on-mn2');
});

test('code with which xcatd does not start is put back', async (t) => {
  const broken = '/opt/xcat/lib/perl/xCAT_schema/site.pm';
  const file = isRealXcat ? '/opt/xcat/lib/perl/xCAT/xcatd.pm' : broken;
  const before = await output(mn1, `cat ${file}`);
  await run(mn2, `sed -i '1i this is not Perl {' ${file} || echo 'this is not Perl {' >${file}`);
  await move(t, mn2);
  t.equal(await output(mn1, `cat ${file}`), before);
  t.match(await output(mn1, 'nodels'), 'cn1');
  const { code, stdout } = await mn1.exec(['xcatha-setup', 'status']);
  t.equal(code, 1);
  t.match(stdout, /\.pm\s+was\s+put\s+back/);
  t.match(await shell(mn1, `${commandsMatching(stdout, /^ +xcatha-setup sync \//)[0]} --yes`), { code: 0 });
  await waitUntil(async () => !/put back/.test((await statusOn(mn1)).stdout), timeoutMs, 'the report ends');
  await move(t, mn1);
  t.equal(await output(mn2, `cat ${file}`), before);
  t.comment(await output(mn2, 'journalctl -t xcatha-files -t xcatha-clients -t xcatha-compare -o short-precise'));
});
