import fs from 'node:fs';
import { type Test, test } from 'tap';
import { restartAdvice } from '../../../../lib/commands/sync/restarts';
import { limitBytes } from '../../../../lib/resources/host-files/file-state';
import { keptCopies, read, write } from '../../resources/host-files/pair';
import { backupsOf, shared, syncHosts } from './hosts';

const conf = '/etc/rsyslog.d/site.conf';
const awkward = `/srv/it's a "$(touch x)" *; \\ ! -ä\n`;
const modeOf = (path: string) => fs.statSync(path).mode & 0o7777;

for (const [from, to] of [
  ['mn1', 'mn2'],
  ['mn2', 'mn1'],
]) {
  test(`without a path, ${from} replaces, creates and deletes what keeps the pair from being ready`, async (t) => {
    const right = { [conf]: 'same\nnew\n', [awkward]: 'added', '/srv/keys/new/key': '', '/etc/other/a': 'one' };
    const wrong = { [conf]: 'same\nold\n', '/srv/gone/stray': 'stray\n', '/etc/other/a': 'two' };
    const hosts = from === 'mn1' ? syncHosts(t, right, wrong) : syncHosts(t, wrong, right);
    hosts.on(from);
    fs.chmodSync('/srv/keys', 0o750);
    const plan = await hosts.plan(from);
    t.match(plan.text, /replace \/etc\/rsyslog.d\/site.conf\n.*\n +same\n +-old\n +\+new\n/);
    t.match(plan.text, `restart the syslog server on ${to}`);
    t.equal(hosts.on(to) && read(conf), 'same\nold\n', 'the plan changes nothing');
    hosts.on(from);
    await plan.run();
    hosts.on(to);
    t.strictSame([conf, awkward, '/srv/keys/new/key'].map(read), ['same\nnew\n', 'added', '']);
    t.equal(modeOf('/srv/keys'), 0o750);
    t.notOk(fs.existsSync('/srv/gone'));
    t.equal(read('/etc/other/a'), 'two', 'a mere note is left alone');
    t.strictSame([conf, '/srv/gone/stray'].map(backupsOf), [['same\nold\n'], ['stray\n']]);
    t.equal(modeOf(`/root/${fs.readdirSync('/root')[0]}`), 0o700);
    t.equal((await hosts.plan(from)).text, '');
  });
}

test('a path selects a file, also one that is not compared, and a directory its differences', async (t) => {
  const hosts = syncHosts(t, { [conf]: '1', '/etc/other/a': '1', '/opt/site/b': '1' }, { [conf]: '2' });
  await hosts.sync('mn1', ['/etc/other', '/opt/site/b']);
  t.strictSame(hosts.on('mn2') && [conf, '/etc/other/a', '/opt/site/b'].map(read), ['2', '1', '1']);
  await t.rejects(hosts.plan('mn1', ['/opt/site']), /not compared between the hosts: name its files/);
  t.match(await hosts.plan('mn1', ['/opt/typo']), { text: /^$/, warnings: ['neither host has /opt/typo'] });
});

test('the plan shows no secret', async (t) => {
  const secrets = {
    '/srv/private': 'hunter2',
    '/srv/closed/file': 'hunter2',
    '/srv/binary': 'hunter2\0',
    '/srv/my.cnf': 'password = hunter2\nPasswordAuthentication no\n',
    '/srv/script':
      'mysqldump -uroot -phunter2\nipmitool -P hunter2\ncurl -u admin:hunter2\necho root:hunter2 | chpasswd\n',
    '/srv/settings': 'pwd="hunter2"\n*.* :ommysql:db,Syslog,rsyslog,hunter2\nPASSWORD_DB=hunter2\nbob:$apr1$hunter2\n',
    '/srv/pem': '-----BEGIN PRIVATE KEY-----\nhunter2\n',
  };
  const hosts = syncHosts(t, { ...secrets, '/srv/was-private': 'open' }, { '/srv/was-private': 'hunter2' });
  fs.chmodSync('/srv/private', 0o640);
  fs.chmodSync('/srv/closed', 0o700);
  hosts.on('mn2');
  fs.chmodSync('/srv/was-private', 0o600);
  const { text } = await hosts.plan('mn1');
  t.notMatch(text, 'hunter2');
  t.match(text, /was-private \(600 \S+ → 644 /);
  t.match(text, '+PasswordAuthentication no');
});

test('the plan shows a line in which "pass" is part of another word', async (t) => {
  const harmless = ['Passive=1', 'iommu.passthrough=1'];
  const hosts = syncHosts(t, { '/srv/settings': [...harmless, 'passive_pass hunter2', 'rootpass hunter2'].join('\n') });
  const { text } = await hosts.plan('mn1');
  for (const line of harmless) t.match(text, `+${line}\n`);
  t.notMatch(text, 'hunter2');
});

test('the plan shows no line of a crontab', async (t) => {
  const hosts = syncHosts(t, { '/etc/cron.d/site': '0 3 * * * root report hunter2\n' });
  const { text } = await hosts.plan('mn1', ['/etc/cron.d/site']);
  t.match(text, /create \/etc\/cron.d\/site.*\n +the content is not shown/);
});

test('a large file that has arrived is not copied again, unless it has changed', async (t) => {
  const image = `${shared}/a.iso`;
  const hosts = syncHosts(t, {}, { [image]: '' }).on('mn2');
  fs.truncateSync(image, limitBytes + 1);
  fs.utimesSync(image, 1000.5, 1000.5);
  hosts.written = [image];
  t.match((await hosts.sync('mn2', [shared])).text, `create ${image}`);
  t.match(await hosts.plan('mn2', [shared]), { text: /^(?!.*replace)/s, warnings: { length: 0 } });
  fs.utimesSync(image, 2000, 2000);
  t.match((await hosts.plan('mn2', [shared])).text, `replace ${image}`);
});

test('root does not get an empty password', async (t) => {
  const hosts = syncHosts(t, { '/etc/shadow': 'bob:x:1::::::\n' }, { '/etc/shadow': 'root:hash:1::::::\n' });
  await t.rejects(hosts.sync('mn1', ['user:root']), /root has no password/);
  t.equal(hosts.on('mn2') && read('/etc/shadow'), 'root:hash:1::::::\n');
});

test('what belongs to a host or moves is refused, also behind a link', async (t) => {
  const hosts = syncHosts(t, { '/etc/fstab': '' });
  fs.symlinkSync('../etc/shadow', '/srv/link');
  for (const [name, reason] of Object.entries({
    '/etc/passwd': /never copied whole/,
    '/srv/link': /never copied whole/,
    '/etc/fstab': /belongs to one host/,
    '/etc/hosts': /moves with the management node/,
    '/etc/xcat/site.sqlite': /moves with the management node/,
    '/etc/intended': /intended difference/,
    'user:bob': /accounts move by themselves/,
  }))
    await t.rejects(hosts.plan('mn1', [name]), reason, name);
});

test('a file that names a host is copied only if it is named', async (t) => {
  const hosts = syncHosts(t, { [conf]: 'mn1' }, { [conf]: 'mn2' });
  hosts.namingHosts = [conf];
  t.match(await hosts.sync('mn1'), { text: /^$/, warnings: [/is left out: .*own address/] });
  t.match((await hosts.sync('mn1', [conf])).warnings[0], 'only because it was named');
  t.equal(hosts.on('mn2') && read(conf), 'mn1');
});

test('a link arrives with its target, and nothing is written through a link of the other host', async (t) => {
  const hosts = syncHosts(t, { '/opt/available/a': 'one', '/opt/home/a': 'one' }, { '/opt/elsewhere/b': '' });
  fs.symlinkSync('../../opt/available/a', conf);
  hosts.on('mn2');
  fs.symlinkSync('elsewhere', '/opt/home');
  await hosts.sync('mn1');
  await t.rejects(hosts.plan('mn1', ['/opt/home/a']), /leads through a link on mn2/);
  t.strictSame(hosts.on('mn2') && [fs.readlinkSync(conf), read(conf)], ['../../opt/available/a', 'one']);
});

test('nothing is replaced that has changed since the plan, or after a move', async (t) => {
  const hosts = syncHosts(t, { [conf]: 'one' }, { [conf]: 'two' });
  for (const host of ['mn1', 'mn2']) {
    const plan = await hosts.plan('mn1');
    hosts.on(host);
    write(conf, `later on ${host}`);
    hosts.on('mn1');
    await t.rejects(plan.run(), /has changed since the plan/);
    t.equal(hosts.on('mn2') && read(conf), host === 'mn1' ? 'two' : 'later on mn2');
  }
  const plan = await hosts.plan('mn1');
  hosts.active = 'mn2';
  await t.rejects(plan.run(), /has moved or stopped meanwhile/);
  t.equal(hosts.on('mn2') && read(conf), 'later on mn2');
});

test('a failure of ssh, an older release and a transfer that is cut off change nothing', async (t) => {
  const hosts = syncHosts(t, { [conf]: 'one' }, { [conf]: 'two' });
  const plan = await hosts.plan('mn1');
  hosts.inTransit = (bytes) => bytes.subarray(0, -1);
  await t.rejects(plan.run(), /was cut off/);
  hosts.inTransit = () => ({ code: 255, stderr: 'Permission denied (publickey).' });
  await t.rejects(hosts.plan('mn1'), /Permission denied.*needs root's ssh.*ssh mn2 true/);
  hosts.inTransit = () => ({ code: 2 });
  await t.rejects(hosts.plan('mn1'), /install the same release/);
  t.equal(hosts.on('mn2') && read(conf), 'two');
});

test('writes on the passive node reach the shared data, except older ones, and nothing else there is touched', async (t) => {
  const [fresh, older, stale, lacking] = ['new/a', 'older', 'stale', 'lacking'].map((name) => `${shared}/${name}`);
  const hosts = syncHosts(
    t,
    { [older]: 'shared', [stale]: 'shared', [lacking]: 'shared' },
    { [fresh]: 'own', [older]: 'own', [stale]: 'own' },
  );
  hosts.on('mn2');
  fs.utimesSync(older, 1000, 1000);
  hosts.written = [fresh, older];
  t.equal((await hosts.plan('mn2')).text, '', 'they are not offered without a path');
  await t.rejects(hosts.plan('mn1', [shared]), /run this command on mn2/);
  t.match((await hosts.sync('mn2', [shared, stale, lacking])).warnings, [stale, lacking, 'older than the shared file']);
  t.strictSame(Object.keys(JSON.parse(read('/var/lib/xcatha/own-copy-equal.json'))), [fresh]);
  t.strictSame(hosts.on('mn1') && [fresh, older, stale, lacking].map(read), ['own', 'shared', 'shared', 'shared']);
  await hosts.sync('mn2', [older]);
  t.strictSame([hosts.on('mn1') && read(older), backupsOf(older)], ['own', ['shared']]);
});

test('while the management node is stopped, no shared path is copied, but other files are', async (t) => {
  const file = `${shared}/a`;
  const hosts = syncHosts(t, {}, { [file]: 'own', [conf]: 'right' });
  hosts.active = undefined;
  hosts.written = [file];
  for (const name of [shared, file])
    await t.rejects(hosts.sync('mn2', [name]), /is shared: start the management node on the other host first/);
  t.equal(read('/var/lib/xcatha/own-copy-equal.json'), undefined, 'the file is still reported');
  await hosts.sync('mn2', [conf]);
  t.strictSame(hosts.on('mn1') && [file, conf].map(read), [undefined, 'right']);
});

/** mn2 has taken over with its own version of /srv/a. */
async function afterTakeover(t: Test, first = {}, second = {}) {
  const hosts = syncHosts(t, { '/srv/a': 'saved\n', ...first }, { '/srv/a': 'own\n', ...second });
  await hosts.pair.activate('mn1');
  hosts.active = 'mn2';
  hosts.on('mn2');
  t.strictSame(await hosts.pair.activate('mn2'), ['/srv/a']);
  return hosts;
}

test("--from-saved takes the management node's version, and keeps the host's", async (t) => {
  const hosts = await afterTakeover(t);
  const plan = await hosts.plan('mn2', [], true);
  t.match(plan.text, /-own\n +\+saved/);
  await plan.run();
  t.strictSame([read('/srv/a'), keptCopies('/srv/a'), hosts.pair.report().unsettled], ['saved\n', ['own\n'], []]);
});

test('the active node decides its conflict without ssh, and keeps the saved version', async (t) => {
  const hosts = await afterTakeover(t);
  hosts.inTransit = () => ({ code: 255, stderr: 'No route to host' });
  await t.rejects(hosts.plan('mn2', ['/srv/a', conf]), /No route to host/);
  t.match((await hosts.sync('mn2', ['/srv/a'])).warnings, [/only this host's conflicts/]);
  t.strictSame([hosts.pair.report().unsettled, backupsOf('/srv/a.saved')], [[], ['saved\n']]);
  t.strictSame(await hosts.pair.activate('mn1'), []);
  t.equal(read('/srv/a'), 'own\n');
});

for (const host of ['mn1', 'mn2']) {
  test(`a run on ${host} that is killed at any change loses nothing, and the next one finishes it`, async (t) => {
    const written = `${shared}/a`;
    const ofHost = (name: string) => ({ [conf]: name, [written]: name, '/etc/shadow': `root:${name}:1::::::\n` });
    const paths = [conf, written, '/etc/shadow', '/srv/a'];
    let kills = 0;
    for (let isKilled = true; isKilled && t.passing(); kills++) {
      await t.test(`after ${kills} changes`, async (t) => {
        const hosts = await afterTakeover(t, ofHost('mn1'), ofHost('mn2'));
        hosts.on('mn1');
        write('/srv/a', 'third\n');
        hosts.written = [written];
        hosts.runsDiff = false;
        const textsOn = (node: string) => hosts.on(node) && paths.map(read);
        const other = host === 'mn1' ? 'mn2' : 'mn1';
        const [wanted, former] = [textsOn(host), textsOn(other)];
        const names = [conf, written, 'user:root', '/srv/a'];
        const plan = await hosts.plan(host, names);
        isKilled = await plan.run(kills).then(
          () => false,
          () => true,
        );
        t.ok(
          textsOn(other).every((text, at) => [wanted[at], former[at]].includes(text)),
          'each file is whole',
        );
        // The active node saves its files for the report with which each run begins.
        await hosts.on('mn2').pair.settle('save');
        await hosts.sync(host, names);
        t.strictSame([textsOn(host), textsOn(other)], [wanted, wanted]);
        t.ok(
          paths.every((path, at) => backupsOf(path).includes(former[at])),
          'each former file is kept',
        );
        t.ok(backupsOf('/srv/a.saved').includes('saved\n'));
        t.strictSame(hosts.on('mn2').pair.report().unsettled, []);
      });
    }
    t.ok(kills > 20);
  });
}

test('a service of the cluster needs a restart only on the active node', async (t) => {
  const paths = [
    '/etc/httpd/conf.d/a.conf',
    '/etc/ssh/sshd_config',
    '/opt/xcat/lib/perl/xCAT_plugin/a.pm',
    '/etc/motd',
  ];
  t.match(restartAdvice(paths, { node: 'mn2', isActive: false }, []), ['restart sshd on mn2']);
  t.match(restartAdvice(paths, { node: 'mn1', isActive: true }, []), ['xcatd', 'web server', 'sshd']);
});
