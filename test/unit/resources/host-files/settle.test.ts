import fs from 'node:fs';
import { test } from 'tap';
import { agreedPair, directory, hostPair, keptCopies, read, versionFile, write } from './pair';

const file = '/srv/slurm.conf';
const plugin = '/opt/xcat/lib/perl/xCAT_plugin/site.pm';
const library = '/opt/xcat/lib/perl/xCAT/Utils.pm';
const store = `${directory}/.xcatha/luggage/host-files`;

test('an edit, a new file and a deletion move, and what they replace is kept and logged', async (t) => {
  const pair = await agreedPair(t, { [file]: 'one', '/srv/old': 'old' });
  write(file, 'two');
  write('/srv/new/größe\n.disk', 'new');
  write('/srv/old', undefined);
  fs.chmodSync('/srv/new', 0o750);
  fs.chmodSync(file, 0o400);
  fs.symlinkSync('slurm.conf', '/srv/link');
  await pair.settle('save');
  t.strictSame((await pair.compare()).conflicts, []);
  t.strictSame(await pair.on('mn2').settle('start'), []);
  t.strictSame([read(file), read('/srv/new/größe\n.disk'), read('/srv/old')], ['two', 'new', undefined]);
  t.strictSame([fs.statSync(file).mode & 0o777, fs.statSync('/srv/new').mode & 0o777], [0o400, 0o750]);
  t.equal(fs.readlinkSync('/srv/link'), 'slurm.conf');
  t.strictSame([keptCopies(file), keptCopies('/srv/old')], [['one'], ['old']]);
  t.match(pair.lines.join('\n'), /slurm.conf has been replaced.*kept as \/var\/lib\/xcatha\/replaced-files/);
  t.strictSame([fs.statSync(store).mode & 0o777, fs.statSync(`${store}/index.json`).mode & 0o777], [0o700, 0o600]);
});

test('a version that the management node has had is replaced, also on a host that was never compared', async (t) => {
  const pair = hostPair(t, { [file]: 'one' });
  await pair.activate('mn1');
  write(file, 'two');
  await pair.settle('save');
  t.strictSame(await pair.activate('mn2'), []);
  t.equal(read(file), 'two');
});

test('a file that belongs to each host stays through any number of moves', async (t) => {
  const pair = hostPair(t);
  for (const host of ['mn2', 'mn1']) write(pair.on(host) && '/srv/keytab', host);
  await pair.activate('mn1');
  t.match((await pair.compare()).conflicts, [{ name: '/srv/keytab' }]);
  for (const host of ['mn2', 'mn1', 'mn2', 'mn1']) {
    t.strictSame(await pair.activate(host), host === 'mn2' ? ['/srv/keytab'] : []);
    t.equal(read('/srv/keytab'), host);
  }
});

test('an edit that only the passive host has moves from then on, unless the other has changed too', async (t) => {
  const pair = await agreedPair(t, { [file]: 'one', '/srv/both': 'one' });
  write('/srv/both', 'on mn1');
  await pair.settle('save');
  for (const path of [file, '/srv/both']) write(pair.on('mn2') && path, 'on mn2');
  t.strictSame(await pair.activate('mn2'), ['/srv/both']);
  t.strictSame(await pair.activate('mn1'), []);
  t.strictSame([file, '/srv/both'].map(read), ['on mn2', 'on mn1']);
});

test('a host that was installed again has agreed on nothing', async (t) => {
  const pair = await agreedPair(t, { [file]: 'site' });
  pair.on('mn2').reboot();
  fs.rmSync('/var/lib/xcatha', { recursive: true });
  write(file, 'default');
  t.strictSame(await pair.activate('mn2'), [file]);
  await pair.activate('mn1');
  t.equal(read(file), 'site');
});

test('the administrator settles a conflict either way, and a stale choice decides nothing', async (t) => {
  const pair = await agreedPair(t, { '/srv/a': 'one', '/srv/b': 'one' });
  for (const host of ['mn2', 'mn1']) for (const path of ['/srv/a', '/srv/b']) write(pair.on(host) && path, host);
  await pair.settle('save');
  write(`${process.env.HA_RSCTMP}/xcatha/keep-own-files`, pair.on('mn2') && '/srv/a\n');
  t.strictSame(await pair.activate('mn2'), ['/srv/a', '/srv/b']);
  t.equal(read(pair.report().unsettled[0].savedCopy), 'mn1');
  t.strictSame(await pair.choose('take', '/srv/a'), ['/srv/b']);
  t.strictSame([read('/srv/a'), keptCopies('/srv/a')], ['mn1', ['mn2']]);
  t.strictSame(await pair.choose('keep', '/srv/b'), []);
  t.strictSame(await pair.activate('mn1'), []);
  t.strictSame([read('/srv/a'), read('/srv/b')], ['mn1', 'mn2']);
});

test('a conflict that xCAT no longer reads is not reported, and is back when it reads the file again', async (t) => {
  const pair = await agreedPair(t, { [file]: 'one' });
  for (const host of ['mn2', 'mn1']) write(pair.on(host) && file, host);
  await pair.settle('save');
  await pair.activate('mn2');
  const source = pair.used.shift();
  t.strictSame(await pair.settle('save'), []);
  pair.used.unshift(source);
  t.strictSame(await pair.settle('save'), [file]);
});

test('a file that xCAT no longer reads is not deleted on the other host', async (t) => {
  const pair = await agreedPair(t, { [file]: 'one' });
  pair.used.shift();
  await pair.settle('save');
  write(file, undefined);
  await pair.settle('save');
  await pair.activate('mn2');
  t.equal(read(file), 'one');
  t.strictSame(fs.readdirSync(`${store}/contents`), []);
});

test('a host gets back what its reboot has lost, but not what was changed while xcatd was stopped', async (t) => {
  const pair = await agreedPair(t, { [file]: 'one', '/srv/gone': 'one' });
  write(file, 'two');
  await pair.settle('save');
  write(file, 'one');
  write('/srv/gone', undefined);
  await pair.activate('mn1');
  t.strictSame([read(file), read('/srv/gone')], ['one', undefined]);
  write(file, undefined);
  t.strictSame(await pair.reboot().activate('mn1'), []);
  t.equal(read(file), 'one');
});

test("an ignored file, a server's configuration and network storage do not move", async (t) => {
  const paths = ['/srv/ignored', '/srv/sshd_config', '/srv/nfs/file'];
  const pair = await agreedPair(t, Object.fromEntries(paths.map((path) => [path, 'one'])));
  for (const path of paths) write(path, 'two');
  await pair.settle('save');
  pair.ignored.push('/srv/ignored');
  t.strictSame(await pair.activate('mn2'), ['/srv/sshd_config']);
  t.strictSame(await pair.choose('take', '/srv/sshd_config'), ['/srv/sshd_config']);
  t.strictSame(paths.map(read), ['one', 'one', 'one']);
});

test('above the limit, the largest file is not saved', async (t) => {
  const pair = await agreedPair(t);
  write(file, 'small');
  write('/srv/large', '');
  fs.closeSync(fs.openSync('/srv/large', 'w'));
  fs.truncateSync('/srv/large', 100 * 1024 * 1024 - 1);
  await pair.settle('save');
  t.equal((await pair.compare()).outlook('/srv/large', ['digest', 0], undefined), 'stays');
  await pair.activate('mn2');
  t.strictSame([read(file), fs.existsSync('/srv/large')], ['small', false]);
});

test('a file that cannot be installed is reported, is not taken for deleted, and arrives later', async (t) => {
  const pair = await agreedPair(t);
  write('/srv/home/file', 'new');
  await pair.settle('save');
  pair.on('mn2');
  fs.mkdirSync('/opt/elsewhere', { recursive: true });
  fs.mkdirSync('/srv', { recursive: true });
  fs.symlinkSync('../opt/elsewhere', '/srv/home');
  t.strictSame(await pair.activate('mn2'), ['/srv/home', '/srv/home/file', '/opt/elsewhere']);
  t.strictSame(fs.readdirSync('/opt/elsewhere'), [], 'nothing is written through the link');
  fs.unlinkSync('/srv/home');
  t.strictSame(await pair.settle('save'), []);
  t.equal(read('/srv/home/file'), 'new');
});

test('only the latest replaced files are kept, and retries push none out', async (t) => {
  const pair = await agreedPair(t, { [file]: 'one', '/srv/dir/file': 'one' });
  const runs = '/var/lib/xcatha/replaced-files';
  write(file, 'two');
  await pair.settle('save');
  for (let run = 100; run < 205; run++) write(`${pair.on('mn2') && runs}/2001-${run}/file`, 'old');
  const { renameSync } = fs;
  fs.renameSync = (from, to) => renameSync(from, String(to).endsWith('slurm.conf') ? '/proc/refused' : to);
  t.strictSame(await pair.activate('mn2').finally(() => Object.assign(fs, { renameSync })), [file]);
  t.equal(fs.readdirSync(runs).length, 105);
  await pair.settle('save');
  t.strictSame([fs.readdirSync(runs).length, fs.readdirSync(runs)[0], keptCopies(file)], [100, '2001-106', ['one']]);
});

test('a damaged copy is not installed', async (t) => {
  const pair = await agreedPair(t, { [file]: 'one' });
  write(file, 'two');
  await pair.settle('save');
  for (const name of fs.readdirSync(`${store}/contents`)) write(`${store}/contents/${name}`, 'tw');
  t.strictSame(await pair.activate('mn2'), [file]);
  t.equal(read(file), 'one');
});

test('a directory may become a link, and the reverse', async (t) => {
  const pair = await agreedPair(t, { '/srv/current/file': 'one', '/srv/v2/file': 'two' });
  fs.rmSync('/srv/current', { recursive: true });
  fs.symlinkSync('v2', '/srv/current');
  await pair.settle('save');
  t.strictSame(await pair.activate('mn2'), []);
  t.strictSame([fs.readlinkSync('/srv/current'), read('/srv/v2/file')], ['v2', 'two']);
  fs.unlinkSync('/srv/current');
  write('/srv/current/file', 'three');
  await pair.settle('save');
  t.strictSame(await pair.activate('mn1'), []);
  t.strictSame([read('/srv/current/file'), read('/srv/v2/file')], ['three', 'two']);
});

async function pairWithEditedXcat(t) {
  const pair = hostPair(t);
  for (const host of ['mn2', 'mn1']) pair.on(host).install({ [library]: 'packaged' });
  await pair.activate('mn1');
  t.strictSame(fs.readdirSync(`${store}/contents`), [], 'what the packages have installed is not saved');
  write(library, 'edited');
  write(plugin, 'own');
  await pair.settle('save');
  return pair;
}

test('an edit of a packaged file moves between equal releases, and so does its undoing', async (t) => {
  const pair = await pairWithEditedXcat(t);
  await pair.activate('mn2');
  t.strictSame([read(library), read(plugin)], ['edited', 'own']);
  write(library, 'packaged');
  await pair.settle('save');
  await pair.activate('mn1');
  t.equal(read(library), 'packaged');
});

test("between different releases, only the site's own files move", async (t) => {
  const pair = await pairWithEditedXcat(t);
  pair.on('mn2').install({ [versionFile]: '2.19', '/opt/xcat/new': 'new' });
  t.strictSame(await pair.activate('mn2'), []);
  t.strictSame([read(library), read(plugin)], ['packaged', 'own']);
  await pair.activate('mn1');
  t.strictSame([read(versionFile), read(library), read('/opt/xcat/new')], ['2.18', 'edited', undefined]);
});

test('a file for which its package has no digest, as rpm has none for munge.key, is not taken for unedited', async (t) => {
  const pair = hostPair(t);
  for (const host of ['mn2', 'mn1']) pair.on(host).install({ '/srv/munge.key': host }, () => '');
  await pair.activate('mn1');
  t.strictSame(await pair.activate('mn2'), ['/srv/munge.key']);
  t.equal(read('/srv/munge.key'), 'mn2');
});

test("xCAT's packaged files do not use up the limit", async (t) => {
  const pair = hostPair(t).install({ [library]: '' });
  fs.truncateSync(library, 50 * 1024 * 1024 - 1);
  write(file, '');
  fs.truncateSync(file, 51 * 1024 * 1024);
  await pair.activate('mn1');
  t.ok(file in pair.savedListing().files);
});

test('the files of an unfinished upgrade are not saved as edits', async (t) => {
  const pair = await agreedPair(t);
  pair.isInstallingPackages = true;
  write(plugin, 'of the next release');
  await pair.settle('save');
  await pair.on('mn2').settle('start');
  t.equal(read(plugin), undefined);
});

test('code with which xcatd does not start is put back, also after a reboot, until it is repaired', async (t) => {
  const pair = await pairWithEditedXcat(t);
  write(file, 'unrelated');
  await pair.settle('save');
  await pair.on('mn2').settle('start');
  await pair.reboot().settle('start');
  t.strictSame((await pair.settle('put-back')).sort(), [library, '/opt/xcat/lib/perl/xCAT_plugin', plugin]);
  t.equal((await pair.settle('save')).length, 3);
  t.strictSame([read(library), read(plugin), read(file)], ['packaged', undefined, 'unrelated']);
  write(library, 'repaired');
  t.notOk((await pair.settle('save')).includes(library));
  await pair.activate('mn1');
  t.equal(read(library), 'repaired');
});

test('code with which xcatd has started is never put back', async (t) => {
  const pair = await pairWithEditedXcat(t);
  await pair.on('mn2').settle('start');
  await pair.settle('accept');
  t.strictSame(await pair.settle('put-back'), []);
  t.equal(read(library), 'edited');
});

test('an account that is deleted between the start and the first save stays deleted', async (t) => {
  const pair = hostPair(t);
  pair.ignored = [];
  const withBob = () => {
    fs.appendFileSync('/etc/passwd', 'bob:x:1001:0::/home/bob:/bin/sh\n');
    fs.appendFileSync('/etc/shadow', 'bob:hash:1::::::\n');
  };
  const without = ['/etc/passwd', '/etc/shadow'].map((path) => [path, read(path)]);
  for (const host of ['mn2', 'mn1']) withBob(pair.on(host));
  await pair.activate('mn1');
  await pair.on('mn2').settle('start');
  for (const [path, text] of without) write(path, text);
  await pair.settle('save');
  t.notMatch(read('/etc/passwd'), 'bob');
  t.strictSame((await pair.compare()).accounts.deleted, ['user:bob']);
});

test('the files of a deleted account are still known, although their owner has lost its name', async (t) => {
  const [deleted, edited, unknown] = ['/srv/client-cred.pem', file, '/srv/unknown'];
  const pair = await agreedPair(t, {
    '/etc/passwd': `carol:x:${process.getuid()}:0::/srv:/bin/sh\n`,
    [deleted]: 'one',
    [edited]: 'one',
    [unknown]: 'one',
  });
  // A start merges the accounts before it looks at the files.
  for (const host of ['mn2', 'mn1']) write(pair.on(host) && '/etc/passwd', '');
  write(deleted, undefined);
  write(edited, 'two');
  write(unknown, undefined);
  await pair.settle('save');
  write(pair.on('mn2') && unknown, 'of mn2');
  t.strictSame(await pair.activate('mn2'), [unknown]);
  t.strictSame([deleted, edited, unknown].map(read), [undefined, 'two', 'of mn2']);
  t.strictSame(keptCopies(deleted), ['one']);
});

test('a file that still has the former id of its owner is installed again, unless it was edited here', async (t) => {
  const carol = (uid: number) => `carol:x:${uid}:0::/srv:/bin/sh\n`;
  const edited = '/srv/edited';
  const pair = hostPair(t, { '/etc/passwd': carol(process.getuid()), [file]: 'one', [edited]: 'one' });
  pair.used = [file, edited].map((path) => ({ path, use: 'source' }));
  await pair.activate('mn1');
  await pair.compare();
  const chown = t.capture(fs, 'fchownSync');
  write(pair.on('mn2') && '/etc/passwd', carol(2001));
  write(edited, 'of mn2');
  t.strictSame(await pair.settle('start'), []);
  t.ok(chown.calls.some(({ args }) => args[1] === 2001));
  t.strictSame([keptCopies(file), read(edited)], [['one'], 'of mn2']);
});

test('a file whose owner this host lacks is no conflict, as the readiness test has said', async (t) => {
  const pair = hostPair(t, { '/etc/passwd': `carol:x:${process.getuid()}:0::/srv:/bin/sh\n`, [file]: 'one' });
  pair.used = [{ path: file, use: 'source' }];
  await pair.activate('mn1');
  await pair.compare();
  write(pair.on('mn2') && '/etc/passwd', '');
  t.strictSame(await pair.settle('start'), []);
  t.equal(read(file), 'one');
});

test('a mode that only the passive host has changed moves from then on', async (t) => {
  const pair = await agreedPair(t, { [file]: 'one' });
  fs.chmodSync(pair.on('mn2') && file, 0o400);
  await pair.activate('mn2');
  await pair.activate('mn1');
  t.equal(fs.statSync(file).mode & 0o777, 0o400);
});

test('a host with 0.12.0 that was active with an older file does not bring that back', async (t) => {
  const pair = await agreedPair(t, { [file]: 'one' });
  write(file, 'two');
  await pair.settle('save');
  write(`${directory}/.xcatha/synclist-sources/boot${file}`, 'one');
  const record = { boot: { node: 'mn2', digests: { [file]: 'digest' } } };
  write(`${directory}/.xcatha/luggage/synclist-sources.json`, JSON.stringify(record));
  t.strictSame(await pair.reboot().activate('mn1'), []);
  t.equal(read(file), 'two');
});

test('the copies that release 0.12.0 has stored are taken over', async (t) => {
  const pair = hostPair(t, { [file]: 'one', '/srv/same': 'same' });
  const copies = `${directory}/.xcatha/synclist-sources`;
  const saved = { [file]: 'two', '/srv/same': 'same', '/srv/new': 'new', '/etc/passwd': 'other' };
  for (const [path, text] of Object.entries(saved)) write(`${copies}/boot${path}`, text);
  write(`${copies}/earlier/srv/same`, 'earlier');
  const digests = Object.fromEntries(Object.keys(saved).map((path) => [path, 'digest']));
  const record = { earlier: { node: 'mn2', digests: { '/srv/same': 'digest' } }, boot: { node: 'mn1', digests } };
  write(`${directory}/.xcatha/luggage/synclist-sources.json`, JSON.stringify(record));
  pair.ignored = [];
  pair.used.push({ path: '/etc/passwd', use: 'source' });
  t.strictSame((await pair.activate('mn2')).sort(), ['/etc/passwd', file]);
  t.strictSame([read(file), read('/srv/new'), fs.existsSync(copies)], ['one', 'new', false]);
  t.strictSame(
    pair
      .report()
      .unsettled.map(({ savedCopy }) => read(savedCopy))
      .sort(),
    ['other', 'two'],
  );
});

test('an account with two ids is reported whichever host is active', async (t) => {
  const pair = hostPair(t);
  pair.ignored = [];
  for (const [host, id] of Object.entries({ mn2: 2002, mn1: 2001 })) {
    pair.on(host);
    fs.appendFileSync('/etc/passwd', `eve:x:${id}:0::/home/eve:/bin/sh\n`);
    fs.appendFileSync('/etc/shadow', 'eve:hash:1::::::\n');
  }
  for (const host of ['mn1', 'mn2']) {
    await pair.activate(host);
    t.match((await pair.compare()).conflicts, [{ name: 'user:eve', reason: 'UID 2002 on mn2' }], `${host} is active`);
  }
});

test('accounts that the active node has lost are one report, stop their distribution, and wait for a choice', async (t) => {
  const pair = hostPair(t);
  pair.ignored = [];
  pair.used.push({ path: '/etc/passwd', use: 'source' });
  const whole = `${read('/etc/passwd')}ann:x:1001:0::/home/ann:/bin/sh\nben:x:1002:0::/home/ben:/bin/sh\n`;
  const cut = read('/etc/passwd');
  write('/etc/passwd', whole);
  fs.appendFileSync('/etc/shadow', 'ann:$6$ann:1::::::\nben:$6$ben:1::::::\n');
  await pair.activate('mn1');
  const { current } = pair.savedListing().accountVersions;
  write('/etc/passwd', cut);
  t.strictSame(await pair.settle('save'), ['/etc/passwd']);
  t.match(pair.report().unsettled, [{ reason: /lost user:ann and user:ben.*stay open/, uses: ['source'] }]);
  t.equal(pair.savedListing().accountVersions.current, current);
  t.strictSame(await pair.choose('take', '/etc/passwd'), []);
  t.equal(read('/etc/passwd'), whole);

  write('/etc/passwd', cut);
  await pair.settle('save');
  t.strictSame(await pair.choose('keep', '/etc/passwd'), []);
  t.not(pair.savedListing().accountVersions.current, current);
  t.notMatch(pair.lines.join(), '$6$');
});

test("the joining host's own account is a conflict for the synclist that distributes the accounts", async (t) => {
  const pair = hostPair(t);
  pair.ignored = [];
  pair.used.push({ path: '/etc/shadow', use: 'source' });
  pair.on('mn2');
  fs.appendFileSync('/etc/passwd', 'installer:x:1000:0::/home/installer:/bin/sh\n');
  fs.appendFileSync('/etc/shadow', 'installer:*:1::::::\n');
  await pair.activate('mn1');
  t.match((await pair.compare()).conflicts, [{ name: 'user:installer', kind: 'own', uses: ['source'] }]);
  t.strictSame(await pair.activate('mn2'), ['user:installer']);
});

test('a summary of release 0.13.0 shows no locks, so the passive host is not said to have one of its own', async (t) => {
  const { Forecast } = require('../../../../lib/readiness/comparison/forecast');
  const ann = { name: 'user:ann', id: '1001', content: 'old', group: '0' };
  const accounts = { entries: [{ ...ann, stamp: 'a' }], unsettled: [] };
  const own = { entries: [{ ...ann, content: 'new', locks: 'nopass' }], agreed: { 'user:ann': 'a' } };
  const locked = (accountVersions) => {
    const active = { isActive: true, savedFiles: { used: [], files: {}, distributed: [], accounts, accountVersions } };
    return Forecast.of([active, { movesFiles: true, ownFiles: { accounts: own } }], () => false).accounts.locked;
  };
  t.strictSame([locked(undefined), locked({ current: 'v' })], [[], ['user:ann']]);
});
