import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { mainPid } from './support/main-pid';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// A site's own paths and units: --share and --unit.

let site: Site;
let mn1: LabNode;
let mn2: LabNode;
const spool = '/var/spool/jobd';
const key = '/etc/jobd.key';
const own = ['--share', spool, '--share', key, '--unit', 'jobd', '--unit', 'web'];
const unitFiles = '/etc/systemd/system';
const log = '/var/log/xcat/cluster.log';
const patient = { timeoutMs: 600_000 };

const sh = (node: LabNode, script: string) => node.run(['sh', '-ec', script], patient);
const setUp = (node: LabNode, ...words: string[]) => node.exec([...site.setupCommand, ...words, '--yes'], patient);
const state = async (node: LabNode, question: string, unit: string) =>
  (await node.exec(['systemctl', question, unit])).stdout.trim();
const states = (node: LabNode, unit: string) =>
  Promise.all([state(node, 'is-enabled', unit), state(node, 'is-active', unit)]);
const idle = (node: LabNode) => node.run(['crm_resource', '--wait'], patient);
const lines = async (node: LabNode, file: string) => (await node.run(['cat', file])).trim().split('\n');

async function mustSetUp(node: LabNode, ...words: string[]): Promise<string> {
  const output = await node.run([...site.setupCommand, ...words, '--yes'], patient);
  await idle(node);
  return output;
}

async function activate(node: LabNode): Promise<string> {
  const { code, stdout, stderr } = await node.exec(['xcatha-failover', '--activate'], patient);
  if (code !== 0) throw new Error(`${stdout}${stderr}`);
  await idle(node);
  return stdout + stderr;
}

async function addUnit(node: LabNode, name: string, service: string): Promise<void> {
  const text = `[Service]\n${service}\n[Install]\nWantedBy=multi-user.target\n`;
  await node.writeFile(`${unitFiles}/${name}.service`, text, 0o644);
  await node.run(['systemctl', 'daemon-reload']);
}

/** A service that is started by its socket alone, and a client that connects to the virtual address three times a second. */
async function addWebService(node: LabNode): Promise<void> {
  const server = `#!/usr/bin/perl\nopen my $s, '+<&=3' or die; while (accept my $c, $s) { close $c }\n`;
  const client = `while sleep 0.33; do timeout 1 cat </dev/tcp/${site.lab.vip}/8088; done`;
  await node.writeFile('/usr/local/bin/web', server, 0o755);
  await node.writeFile(`${unitFiles}/web.socket`, '[Socket]\nListenStream=8088\n[Install]\nWantedBy=sockets.target\n');
  await addUnit(node, 'web', 'ExecStart=/usr/local/bin/web\n[Unit]\nRequires=web.socket');
  await node.run(['systemctl', 'enable', '--now', 'web.socket']);
  await node.run(['systemd-run', '--property=StandardError=null', 'bash', '-c', client]);
}

async function finding(node: LabNode, id: string): Promise<object> {
  const results = JSON.parse((await node.exec(['xcatha-setup', 'check', '--json'], patient)).stdout);
  return results.find((result: { id: string }) => result.id === id);
}

test('invalid --share and --unit options change nothing on a site with its own service', async (t) => {
  site = await Site.fresh('own-services', (line) => t.comment(line));
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  const script = `cat ${key} >> ${spool}/events; trap "echo stopped >> ${spool}/events; exit 0" TERM; sleep infinity & wait`;
  const linger = 'while test -e /run/linger; do sleep 0.1; done';
  for (const [index, node] of [mn1, mn2].entries()) {
    await sh(node, `groupadd -g 450 jobd; useradd -u ${450 + index} -g jobd jobd`);
    await addUnit(node, 'jobd', `User=jobd\nExecStart=/bin/sh -c '${script}'\nExecStop=/bin/sh -c '${linger}'`);
    await node.run(['systemctl', 'enable', 'jobd']);
    await addWebService(node);
  }
  await sh(mn1, `install -d -o jobd ${spool}; echo started > ${key}; chown jobd ${key}; chmod 400 ${key}`);
  await sh(
    mn1,
    'systemctl start jobd; mkdir -p /srv/disk /srv/busy; mount -t tmpfs none /srv/disk; ln -s /etc /srv/link',
  );
  await sh(mn1, 'systemd-run --unit=stranger -p WorkingDirectory=/srv/busy sleep infinity');
  await sh(mn1, 'systemd-run --unit=nightly --on-active=1d true');
  for (const [option, value, why] of [
    ['--share', '/srv/disk', /is a mount point/],
    ['--share', '/srv/link', /leads to \/etc/],
    ['--share', '/srv/typo', /does not exist/],
    ['--share', '/srv/busy', /uses \/srv\/busy.*add --unit stranger/],
    ['--unit', 'typo', /not installed/],
    ['--unit', 'nightly', /nightly can be started outside the cluster by nightly.timer/],
    ['--unit', 'bind9', /managed by xcatha/],
  ] as const) {
    t.match(await setUp(mn1, ...own, option, value), { code: 2, stderr: why }, `${option} ${value}`);
  }
  t.match(await setUp(mn1, ...own, '--dry-run'), {
    code: 0,
    stdout: /systemctl stop jobd[\s\S]*systemctl disable jobd/,
  });
  t.equal(await state(mn1, 'is-active', 'jobd'), 'active');
  t.equal(await mn1.run(['ls', '-A', site.directory]), '');
});

test('units are disabled however they were enabled, and a rollback restores each link', async (t) => {
  const header =
    '### BEGIN INIT INFO\n# Provides: script\n# Default-Start: 2 3 4 5\n# Default-Stop: 0\n### END INIT INFO';
  const sleeps = 'ExecStart=/bin/sleep infinity';
  await mn1.writeFile('/etc/init.d/script', `#!/bin/sh\n${header}\n`, 0o755);
  await addUnit(mn1, 'linked', `${sleeps}\n[Install]\nAlias=nick.service\nAlso=queue@b.service`);
  for (const name of ['queue@', 'runtime']) await addUnit(mn1, name, sleeps);
  await sh(mn1, `mv ${unitFiles}/linked.service /opt; update-rc.d script defaults`);
  await sh(mn1, 'systemctl enable /opt/linked.service queue@a; systemctl enable --runtime runtime');
  const links = () => sh(mn1, `find ${unitFiles} /run/systemd/system/*.wants /etc/rc?.d -printf '%p %l\\n' | sort`);
  const before = await links();
  const expected = { script: 'disabled', linked: 'linked', 'queue@a': 'disabled', runtime: 'disabled' };
  const words = [...site.setupCommand, '--yes', ...own, ...Object.keys(expected).flatMap((name) => ['--unit', name])];
  const ended = `grep -qE 'only the cluster.*(Passed|Failed)' /run/output || ! kill -0 $!`;
  const script = `"$@" >/run/output 2>&1 & until ${ended}; do sleep 0.1; done; kill -9 $!; cat /run/output`;
  t.match(await mn1.run(['sh', '-c', script, 'sh', ...words], patient), /only the cluster.*Passed/);
  for (const [unit, wanted] of Object.entries({ ...expected, 'queue@b': 'enabled' })) {
    t.equal(await state(mn1, 'is-enabled', unit), wanted, unit);
  }
  await mn1.run(['xcatha-setup', 'rollback', '--yes'], patient);
  t.equal(await links(), before);
  t.strictSame(await states(mn1, 'web.socket'), ['enabled', 'active']);
});

test('the second node is refused until the service account has the same uid, and needs no options', async (t) => {
  await mustSetUp(mn1, ...own);
  t.match(await setUp(mn2), {
    code: 2,
    stderr: /\/var\/spool\/jobd: user 450.*: on mn2:\n +if .*\n +then usermod -u 450 jobd/,
  });
  await mn2.run(['usermod', '-u', '450', 'jobd']);
  await mustSetUp(mn2);
  await site.waitActive();
  await activate(mn1);
  await activate(mn2);
  await waitUntil(async () => (await lines(mn2, `${spool}/events`)).at(-1) === 'started', 120_000, 'jobd writes');
  t.match((await lines(mn2, `${spool}/events`)).join(' '), /^(started stopped ){2,}started$/, 'no event is lost');
  for (const node of [mn1, mn2]) {
    t.equal(await state(node, 'is-enabled', 'jobd'), 'disabled');
    t.match(await finding(node, 'site-units'), { state: 'ok' });
    t.match(await setUp(node, ...own), { code: 0, stdout: /^nothing to do/ });
  }
  for (const unit of ['jobd', 'web', 'web.socket']) {
    t.strictSame([await state(mn1, 'is-active', unit), await state(mn2, 'is-active', unit)], ['inactive', 'active']);
  }
  t.match(await statusOn(mn1), { code: 0, stdout: /site units +started on mn2: .*jobd/ });
});

test('a socket that is enabled again is reported, and the set-up repairs that', async (t) => {
  await mn1.run(['systemctl', 'enable', '--now', 'web.socket']);
  t.match(await finding(mn1, 'site-units'), { state: 'problem', evidence: /^web can be started .* by web.socket/ });
  await mustSetUp(mn1);
  t.strictSame(await states(mn1, 'web.socket'), ['disabled', 'inactive']);
});

test('a run that is killed while the units are stopped can be rolled back, or continued', async (t) => {
  const words = [...site.setupCommand, '--share', '/srv/later', '--yes'];
  const killWhenPaused = async () => {
    const paused = 'cibadmin -Q -o resources | grep -q Stopped';
    // The set-up waits in the unit's stop until it is killed.
    await mn2.run(['touch', '/run/linger']);
    const script = `"$@" & until ${paused}; do sleep 0.2; done; kill -9 $!; rm /run/linger`;
    await mn2.run(['sh', '-c', script, 'sh', ...words], patient);
    await idle(mn2);
    t.equal(await state(mn2, 'is-active', 'jobd'), 'inactive');
  };
  await sh(mn2, 'mkdir /srv/later; echo data > /srv/later/file');
  await killWhenPaused();
  await mn2.run(['xcatha-setup', 'rollback', '--yes'], patient);
  await idle(mn2);
  t.equal(await state(mn2, 'is-active', 'jobd'), 'active');
  t.equal((await mn2.exec(['mountpoint', '/srv/later'])).code === 0, false);
  await killWhenPaused();
  await mustSetUp(mn2, '--share', '/srv/later');
  t.equal(await state(mn2, 'is-active', 'jobd'), 'active');
  t.equal(await mn1.run(['cat', `${site.directory}/srv/later/file`]), 'data\n');
});

test('adding a path and a unit to the running pair loses no write, and xcatd keeps running', async (t) => {
  const writer =
    'n=0; while [ ! -e /run/enough ]; do n=$((n+1)); echo $n > /srv/notes/$n; echo $n > /run/count; sleep 0.02; done';
  await addUnit(mn2, 'report', 'ExecStart=/bin/sleep infinity');
  await mn2.writeFile('/root/writer', writer);
  await sh(mn2, 'mkdir /srv/notes; systemctl enable --now report; systemd-run --unit=writer sh /root/writer');
  const before = await mainPid(mn2, 'xcatd');
  t.match(await setUp(mn1, '--share', '/srv/notes'), {
    code: 0,
    stderr: /not added yet: \/srv\/notes: .*active node, mn2/,
  });
  await mustSetUp(mn2, '--share', '/srv/notes', '--unit', 'report');
  await mn2.run(['touch', '/run/enough']);
  await waitUntil(async () => (await state(mn2, 'is-active', 'writer')) !== 'active', 120_000, 'the writer ends');
  t.equal(
    (await sh(mn1, `cat ${site.directory}/srv/notes/* | wc -l`)).trim(),
    (await mn2.readFile('/run/count')).trim(),
  );
  t.equal(await mainPid(mn2, 'xcatd'), before);
  for (const unit of ['jobd', 'report']) t.equal(await state(mn2, 'is-active', unit), 'active');
  // The exit code depends on whether mn1 has already found that it lacks the unit.
  const {
    state: group,
    failures,
    degraded,
    notes,
  } = JSON.parse((await mn2.exec(['xcatha-setup', 'status', '--json'])).stdout);
  t.same([group, failures, degraded, notes], ['running', [], [], []]);
});

test('logs that rsyslog keeps open are shared, and a unit that one node lacks does not block xCAT', async (t) => {
  for (const node of [mn1, mn2]) {
    await node.writeFile('/etc/rsyslog.d/xcat-cluster.conf', `local4.* ${log}\n`, 0o644);
    await sh(node, 'mkdir -p /var/log/xcat /var/log/consoles; systemctl enable rsyslog; systemctl restart rsyslog');
  }
  const logs = async (node: LabNode, word: string, file: string) => {
    const arrives = async () =>
      (await node.exec(['sh', '-c', `logger -p local4.info ${word}; grep -q ${word} ${file}`])).code === 0;
    await waitUntil(arrives, 120_000, `${word} is in ${file}`);
  };
  await logs(mn2, 'before', log);
  await mustSetUp(mn2, '--share', '/var/log/xcat', '--share', '/var/log/consoles');
  await logs(mn2, 'shared', site.directory + log);
  t.match(await finding(mn1, 'site-units'), { state: 'problem', evidence: /report is not installed/ });
  await logs(mn1, 'passive', log);

  t.match(await activate(mn1), /report does not run on mn1/);
  await logs(mn1, 'moved', site.directory + log);
  await logs(mn2, 'local', log);
  t.match(await mn1.readFile(site.directory + log), /before[\s\S]*shared[\s\S]*moved/);
  t.notMatch(await mn1.readFile(site.directory + log), /passive|local$/m);
  t.equal(await state(mn1, 'is-active', 'jobd'), 'active');
  t.match(await statusOn(mn1), { code: 1, stdout: /runs on mn1[\s\S]*report does not run/ });
  await mn1.run(['crm_resource', '--restart', '--resource', 'xcat-services'], patient);
  await idle(mn1);
  t.strictSame(site.holders(), ['mn1'], 'not even when xcatd restarts');
});

test('xCAT moves to the node on which a critical unit can run', async (t) => {
  t.match(await mustSetUp(mn1, '--unit', 'report:critical'), /registered/);
  await site.waitActive('mn2');
  await idle(mn2);
  t.equal(await state(mn2, 'is-active', 'report'), 'active');
});

test('without Pacemaker, xcatha-failover starts and stops the units and attaches the paths', async (t) => {
  for (const node of [mn1, mn2]) await node.run(['systemctl', 'stop', 'pacemaker'], patient);
  await mn2.run(['xcatha-failover', '--activate'], patient);
  t.equal(await state(mn2, 'is-active', 'jobd'), 'active');
  t.equal((await mn2.exec(['test', key, '-ef', site.directory + key])).code, 0);
  await mn2.run(['xcatha-failover', '--deactivate'], patient);
  t.equal(await state(mn2, 'is-active', 'jobd'), 'inactive');
  t.equal((await lines(mn2, `${site.directory}${spool}/events`)).at(-1), 'stopped');
  for (const node of [mn1, mn2]) await node.run(['systemctl', 'start', 'pacemaker'], patient);
  await site.waitActive('mn2');
  await idle(mn2);
});

test('a removal copies the paths back, and the units keep running on the node with the data', async (t) => {
  const events = await lines(mn2, `${spool}/events`);
  for (const node of [mn2, mn1]) await node.run(['xcatha-setup', 'remove', '--yes'], patient);
  await mn2.run(['rm', '-r', site.directory]);
  t.strictSame((await lines(mn2, `${spool}/events`)).slice(0, events.length), events);
  t.equal(await mn2.run(['stat', '-c', '%U %a %s', key]), 'jobd 400 8\n');
  t.match(await mn2.readFile(log), /moved/);
  for (const unit of ['jobd', 'report', 'web.socket']) t.strictSame(await states(mn2, unit), ['enabled', 'active']);
  t.strictSame(await states(mn2, 'web'), ['disabled', 'active']);
  for (const unit of ['jobd', 'web', 'web.socket']) t.strictSame(await states(mn1, unit), ['disabled', 'inactive']);
  for (const node of [mn1, mn2]) t.equal(await node.run(['find', unitFiles, '-name', 'web.*.d']), '');
  t.notMatch(await mn2.run(['cibadmin', '--query', '--scope', 'configuration']), /xcat-unit/);
  await site.lab.down();
});
