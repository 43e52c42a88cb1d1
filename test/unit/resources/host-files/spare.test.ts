import fs from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { test } from 'tap';
import { remedyText } from '../../../../lib/findings/remedy';
import { unsettledFindings } from '../../../../lib/readiness/comparison/unsettled-findings';
import { fileRefusal } from '../../../../lib/resources/host-files/commands';
import { agreedPair, directory, hostPair, keptCopies, read, write } from './pair';

// What a mistake on the active host must not take from the other one, and what that one must not give to the pair.

const indexFile = `${directory}/.xcatha/luggage/host-files/index.json`;
const plugin = '/opt/xcat/lib/perl/xCAT_plugin/hosts.pm';
const credentials = '/srv/erin/.xcat';
const sources = (...paths: string[]) => paths.map((path) => ({ path, use: 'source' }));

function editIndex(edit: (index) => void): void {
  const index = JSON.parse(read(indexFile));
  edit(index);
  write(indexFile, JSON.stringify(index));
}

/** As release 0.13.0 has written it. */
function outdateIndex(): void {
  editIndex((index) => {
    delete index.searched;
    for (const file of Object.values(index.files)) delete file.stays;
  });
}

/** Writes files on the passive host mn2, clearly before its takeover. */
async function leaveOnSecond(pair, ...paths: string[]): Promise<void> {
  for (const path of paths) write(pair.on('mn2') && path, 'stale');
  pair.on('mn1');
  await setTimeout(5);
}

for (const release of ['this release', '0.13.0']) {
  test(`the files that decide on logins stay and are reported, with an index of ${release}`, async (t) => {
    const [sudoers, profile, revoked, added] = [
      '/etc/sudoers',
      '/etc/profile',
      '/etc/sudoers.d/old',
      '/etc/sudoers.d/new',
    ];
    const pair = hostPair(t, { [sudoers]: 'good', [profile]: 'good', [revoked]: 'good', '/etc/motd': 'one' });
    pair.used = sources(sudoers, profile, '/etc/sudoers.d', '/etc/motd');
    await pair.activate('mn1');
    await pair.compare();
    for (const path of [sudoers, profile, added, '/etc/motd']) write(path, 'bad');
    write(revoked, undefined);
    await pair.settle('save');
    const all = [profile, sudoers, added, revoked];
    t.strictSame((await pair.compare()).conflicts.map(({ name }) => name).sort(), all);
    if (release === '0.13.0') outdateIndex();
    t.strictSame((await pair.activate('mn2')).sort(), all);
    t.strictSame([...all, '/etc/motd'].map(read), ['good', 'good', undefined, 'good', 'bad']);
    t.match(fileRefusal('updatenode', ['-F'], pair.report()), 'sudoers');
    t.match(pair.lines.join('\n'), `${revoked} was deleted on the management node, but not here`);
    const advice = remedyText(unsettledFindings(pair.report())[0].remedy);
    t.equal(read(/diff \/etc\/sudoers (\/\S+\w)/.exec(advice)[1]), 'bad', 'the saved version can be looked at');
    t.match(advice, 'delete it here');
    write(revoked, undefined);
    t.notOk((await pair.settle('save')).includes(revoked));
  });

  test(`a package's program is not deleted, replaced or installed, with an index of ${release}`, async (t) => {
    const [removed, edited, added] = ['/srv/bin/removed', '/srv/lib/edited.so', '/srv/bin/added'];
    const [config, own] = ['/srv/etc/slurm.conf', '/srv/bin/own'];
    const pair = hostPair(t, { [own]: 'one' });
    for (const host of ['mn2', 'mn1']) pair.on(host).install({ [removed]: 'one', [edited]: 'one', [config]: 'one' });
    await pair.activate('mn1');
    await pair.compare();
    pair.uninstall(removed).install({ [added]: 'one' });
    for (const path of [edited, config, own]) write(path, 'two');
    await pair.settle('save');
    await pair.settle('save');
    if (release === '0.13.0') outdateIndex();
    t.strictSame((await pair.on('mn2').settle('start')).sort(), [added, removed, edited]);
    t.strictSame([removed, edited, added, config, own].map(read), ['one', 'one', undefined, 'two', 'two']);
  });

  test(`a file that only the passive host has is not given to the pair, with an index of ${release}`, async (t) => {
    const pair = await agreedPair(t, { '/srv/both': 'one' });
    const strays = ['/opt/xcat/lib/perl/stale.pm', '/srv/stale'];
    await leaveOnSecond(pair, ...strays);
    t.equal((await pair.compare()).outlook('/srv/stale', undefined, ['digest', 0]), 'stays');
    if (release === '0.13.0') outdateIndex();
    await pair.on('mn2').settle('start');
    await setTimeout(20);
    write('/srv/new', 'made after the start');
    t.strictSame((await pair.settle('save')).sort(), strays);
    t.match(
      fileRefusal('updatenode', ['-F'], pair.report()),
      '/srv/stale is a file that the management node never had',
    );
    t.strictSame((await pair.reboot().activate('mn2')).sort(), strays, 'also after a reboot');
    t.strictSame(await pair.activate('mn1'), []);
    t.strictSame([...strays, '/srv/new'].map(read), [undefined, undefined, 'made after the start']);
    t.equal((await pair.compare()).conflicts.length, 2);
    t.strictSame((await pair.activate('mn2')).sort(), strays);
    t.strictSame(strays.map(read), ['stale', 'stale']);
  });
}

test('such a file is adopted or removed as the administrator chooses', async (t) => {
  const pair = await agreedPair(t, { '/srv/both': 'one' });
  await leaveOnSecond(pair, '/srv/wanted', '/srv/unwanted');
  await pair.activate('mn2');
  await pair.choose('keep', '/srv/wanted');
  t.strictSame(await pair.choose('take', '/srv/unwanted'), []);
  t.strictSame([read('/srv/unwanted'), keptCopies('/srv/unwanted')], [undefined, ['stale']]);
  await pair.activate('mn1');
  t.strictSame(['/srv/wanted', '/srv/unwanted'].map(read), ['stale', undefined]);
});

test('it is found if a wildcard names it, and if the tables are read late', async (t) => {
  const pair = hostPair(t, { '/srv/a.conf': 'one' });
  Object.assign(pair, { used: sources('/srv/a.conf'), patterns: ['/srv/*.conf'] });
  await pair.activate('mn1');
  await leaveOnSecond(pair, '/srv/b.conf');
  Object.assign(pair, { used: [], patterns: [], isComplete: false });
  t.strictSame(await pair.activate('mn2'), []);
  Object.assign(pair, { used: sources('/srv/a.conf', '/srv/b.conf'), patterns: ['/srv/*.conf'], isComplete: true });
  t.strictSame(await pair.reboot().activate('mn2'), ['/srv/b.conf']);
});

test("old files are the active host's if a synclist newly names them, or it was the last active one", async (t) => {
  const pair = await agreedPair(t, { '/srv/both': 'one' });
  await leaveOnSecond(pair, '/opt/site/old');
  await pair.on('mn2').settle('start');
  pair.used.push(...sources('/opt/site'));
  t.strictSame(await pair.settle('save'), []);
  write('/srv/while-stopped', 'new');
  await setTimeout(5);
  t.strictSame(await pair.reboot().activate('mn2'), []);
  await pair.activate('mn1');
  t.strictSame(['/opt/site/old', '/srv/while-stopped'].map(read), ['stale', 'new']);
});

test("a deletion leaves a package's configuration file, even if the administrator takes the saved versions", async (t) => {
  const config = '/srv/etc/packaged.conf';
  const pair = hostPair(t, { '/srv/etc/own.conf': 'one' });
  pair.on('mn2').install({ [config]: 'one' });
  write(pair.on('mn1') && config, 'one');
  await pair.activate('mn1');
  await pair.compare();
  for (const path of [config, '/srv/etc/own.conf']) write(path, undefined);
  await pair.settle('save');
  t.strictSame(await pair.on('mn2').settle('start'), [config]);
  t.strictSame(await pair.choose('take', config), [config]);
  t.strictSame([config, '/srv/etc/own.conf'].map(read), ['one', undefined]);
});

test("a file of xCAT's that was edited and then deleted stays on the other host", async (t) => {
  for (const release of ['this release', '0.13.0'])
    await t.test(release, async (t) => {
      const pair = hostPair(t);
      for (const host of ['mn2', 'mn1']) pair.on(host).install({ [plugin]: 'packaged' });
      write(plugin, 'edited');
      await pair.activate('mn1');
      await pair.activate('mn2');
      const { state: _, ...saved } = JSON.parse(read(indexFile)).files[plugin];
      write(plugin, undefined);
      await pair.settle('save');
      t.equal((await pair.compare()).outlook(plugin, undefined, ['digest', 0]), 'stays', 'the loss is reported');
      if (release === '0.13.0')
        editIndex(({ files }) => (files[plugin] = { ...saved, version: 'absent', earlier: [saved.version] }));
      t.strictSame(await pair.activate('mn1'), []);
      t.equal(read(plugin), 'edited');
    });
});

test('of ~/.xcat, only the credentials move', async (t) => {
  const pair = hostPair(t);
  pair.used = [{ path: credentials, use: 'credentials' }];
  const names = ['client-cred.pem', 'notes', 'client-req.pem/inside', 'client-key.pem'];
  for (const name of names) write(`${credentials}/${name}`, name === 'client-key.pem' ? 'x'.repeat(70_000) : 'text');
  await pair.activate('mn1');
  t.strictSame(await pair.activate('mn2'), []);
  t.strictSame(
    names.map((name) => read(`${credentials}/${name}`)),
    ['text', undefined, undefined, undefined],
  );
});

test('the other files of ~/.xcat in an index of 0.13.0 are neither installed nor deleted', async (t) => {
  const [cred, added, deleted] = ['client-cred.pem', 'added', 'deleted'].map((name) => `${credentials}/${name}`);
  const pair = hostPair(t, { [cred]: 'text', [deleted]: 'text' });
  pair.used = [{ path: credentials, use: 'credentials' }];
  await pair.activate('mn1');
  editIndex(({ files }) => {
    files[added] = files[cred];
    files[deleted] = { version: 'absent', earlier: [files[cred].version], uses: ['credentials'] };
  });
  t.strictSame(await pair.activate('mn2'), []);
  t.strictSame([added, deleted].map(read), [undefined, 'text']);
  t.strictSame(Object.keys(pair.savedListing().files).sort(), [credentials, cred]);
});

test('credentials that only the passive host has are a conflict, as the forecast says', async (t) => {
  const pair = hostPair(t);
  for (const host of ['mn2', 'mn1']) fs.mkdirSync(pair.on(host) && credentials, { recursive: true });
  pair.used = [{ path: credentials, use: 'credentials' }];
  await pair.activate('mn1');
  await leaveOnSecond(pair, `${credentials}/client-cred.pem`);
  t.match((await pair.compare()).conflicts, [{ name: `${credentials}/client-cred.pem`, reason: 'is missing on mn1' }]);
  t.strictSame(await pair.activate('mn2'), [`${credentials}/client-cred.pem`]);
});
