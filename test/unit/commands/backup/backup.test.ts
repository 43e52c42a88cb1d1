import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { pathsByArchive } from '../../../../lib/commands/backup/contents';
import { deleteOldBackups, sharedDirOverlap } from '../../../../lib/commands/backup/destination';
import { type BackupIndex, writeIndexAndChecksums } from '../../../../lib/commands/backup/format';
import { openSource } from '../../../../lib/commands/backup/restore/source';
import { pack, packFiles, unpack } from '../../../../lib/host/files/archive';
import { parseMounts } from '../../../../lib/host/storage/mounts';
import { standardPaths } from '../../../../lib/xcat/layout';

const never = new AbortController().signal;

async function makeBackup(directory: string, day: number, changes: Partial<BackupIndex> = {}): Promise<string> {
  const path = join(directory, `xcatha-2027010${day}T030000Z`);
  mkdirSync(path);
  writeFileSync(join(path, 'xcat.tar'), 'an archive');
  const about = {
    created: 'then',
    node: 'mn1',
    set: 'set-1',
    database: 'sqlite',
    versions: { xcatVersion: '2.19.0' },
  } as const;
  await writeIndexAndChecksums(path, { ...about, options: {}, records: [], shares: [], trees: {}, ...changes }, never);
  return path;
}

function edit(file: string, change: (text: string) => string): void {
  writeFileSync(file, change(readFileSync(file, 'utf8')));
}

test("every path of a data set is in one archive, except for the database server's data", async (t) => {
  const shares = ['/srv/install', '/var/named/xcat', '/srv/zones', '/var/spool/slurm'];
  const site = { installDirectory: '/srv/install', zoneDirectories: ['/var/named/xcat', '/srv/zones'] };
  const paths = [...standardPaths('postgresql'), ...shares];
  t.same(pathsByArchive({ database: 'postgresql', paths }, ['/var/named', '/var/lib/dhcp'], site), {
    'xcat.tar': ['/etc/xcat', '/root/.xcat', '/var/lib/dhcp'],
    'dns.tar': ['/srv/zones', '/var/named'],
    'shares.tar': ['/var/spool/slurm'],
    'install.tar': ['/install', '/tftpboot', '/srv/install'],
  });
});

test('an archive omits only the files that match its exclude patterns', async (t) => {
  const top = t.testdir({ from: { xcat: { 'a.sqlite': '', cfgloc: '', old: { 'a.sqlite': '' } } }, to: {} });
  const file = join(top, 'a:b.tar');
  await pack(file, { top: join(top, 'from'), paths: ['/xcat'], excluded: ['/xcat/*.sqlite'] }, never);
  await unpack(file, join(top, 'to'), 'numbers', never);
  t.same(readdirSync(join(top, 'to/xcat'), { recursive: true }).sort(), ['cfgloc', 'old', 'old/a.sqlite']);
  await unpack(file, top, 'numbers', never, ['/xcat']);
  t.notOk(existsSync(join(top, 'xcat')), 'an excluded tree is not extracted');
  await t.rejects(pack(file, { top, paths: ['/absent'] }, never), /cannot write .*absent/);
  t.match(await packFiles(file, top, ['/from', '/vanished'], never), /vanished/);
});

test('a change inside a directory that is saved without its content is not reported', async (t) => {
  const top = t.testdir({ busy: {} });
  const timer = setInterval(() => {
    for (let count = 0; count < 100; count++) rmSync(mkdtempSync(join(top, 'busy/new')), { recursive: true });
  }, 0);
  const often = Array(20_000).fill('/busy');
  t.equal(await packFiles('/dev/zero', top, often, never), undefined);
  t.match(await packFiles('/dev/zero', top, [...often, '/vanished'], never), /^tar: \.\/vanished: [^;]*$/);
  clearInterval(timer);
});

test('a destination on the shared storage is recognised through any mount', async (t) => {
  const mounts = parseMounts(`1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:16 / /shared rw - xfs /dev/sdb rw
3 1 8:16 /xcat/install /install rw - xfs /dev/sdb rw
4 2 8:32 / /shared/xcat/other rw - xfs /dev/sdc rw`);
  const overlap = (destination: string, directory = '/shared/xcat') => sharedDirOverlap(destination, directory, mounts);
  t.same([overlap('/shared/xcat'), overlap('/install/b'), overlap('/shared/b', '/shared')], Array(3).fill('inside'));
  t.equal(overlap('/shared/xcat-backups'), 'same-file-system');
  t.same([overlap('/var/backups'), overlap('/shared/xcat/other/b')], [undefined, undefined]);
});

test('--keep deletes only older backups of the same pair and kind', async (t) => {
  const directory = t.testdir({ 'xcatha-20200101T030000Z': { 'notes.txt': '' }, other: {} });
  const others = [
    await makeBackup(directory, 1, { set: 'set-2' }),
    await makeBackup(directory, 2, { trees: { 'install.tar': [] } }),
  ];
  const [oldest, older, newest] = [
    await makeBackup(directory, 3),
    await makeBackup(directory, 4),
    await makeBackup(directory, 5),
  ];
  deleteOldBackups(newest, 2);
  t.same([oldest, older, newest, ...others].map(existsSync), [false, true, true, true, true]);
  t.equal(readdirSync(directory).length, 6);
});

test('a restore takes the newest backup, and refuses each kind of damage', async (t) => {
  const directory = t.testdir({ '.xcatha-partial-set-1-x': { 'xcat.tar': '' } });
  const older = await makeBackup(directory, 1);
  const damages: readonly [(path: string) => void, RegExp][] = [
    [(path) => edit(join(path, 'xcat.tar'), (text) => text.toUpperCase()), /xcat\.tar is damaged/],
    [(path) => rmSync(join(path, 'xcat.tar')), /xcat\.tar is missing/],
    [(path) => rmSync(join(path, 'SHA256SUMS')), /SHA256SUMS is missing/],
    [(path) => edit(join(path, 'SHA256SUMS'), (text) => text.replace(/.*xcat\.tar\n/, '')), /SHA256SUMS is damaged/],
    [(path) => truncateSync(join(path, 'backup.json'), 40), /backup\.json is damaged/],
    [(path) => edit(join(path, 'backup.json'), (text) => text.replace('mn1', 'mn2')), /backup\.json is damaged/],
    [(path) => edit(join(path, 'backup.json'), (text) => text.replace('"format": 2', '"format": 3')), /newer release/],
  ];
  for (const [damage, message] of damages) {
    const path = await makeBackup(directory, 2);
    t.equal((await openSource(directory, never)).path, path);
    damage(path);
    await t.rejects(openSource(path, never), message);
    await t.rejects(openSource(directory, never), { name: 'Refusal', message: `the one before it is ${older}` });
    rmSync(path, { recursive: true });
  }
});

test('a dumpxCATdb dump with missing, empty or malformed files is refused', async (t) => {
  const site = '#key,value\r\n"master","two\nlines, ""quoted"""\r\n';
  const directory = t.testdir({
    'site.csv': site,
    'policy.csv': '#priority,name\n"1","root"',
    'nodelist.csv': '#node\n',
    SHA256SUMS: "the site's own",
  });
  t.same(await openSource(directory, never), { path: directory });
  const texts = {
    '': /is empty/,
    '#key,value\n': /has no rows/,
    '#key\n"ma\n': /middle of a row/,
    '#key,value,disable\n"master",': /middle of a row/,
    '\ufeff#key\n"master"\n': /byte order mark/,
    'Error\n': /# line/,
    '# Exported: today\n#key,value\n"master","mn"\n': /first line/,
    '#key, value,\n"master","mn",\n': /first line/,
    '#key;value\n"master";"mn"\n': /separated by commas/,
    '#key\tvalue\nmaster\tmn\n': /separated by commas/,
  };
  for (const [text, message] of Object.entries(texts)) {
    writeFileSync(join(directory, 'site.csv'), text);
    await t.rejects(openSource(directory, never), message);
  }
  rmSync(join(directory, 'site.csv'));
  await t.rejects(openSource(directory, never), /site\.csv is missing/);
  await t.rejects(openSource(join(directory, 'policy.csv'), never), /is not a directory/);
});

test('a restore does not choose between the backups of several management nodes', async (t) => {
  const directory = t.testdir();
  await makeBackup(directory, 1, { options: { ip: '10.0.0.100' } });
  const own = await makeBackup(directory, 2, { set: 'set-2', options: { ip: '10.0.0.100' } });
  t.equal((await openSource(directory, never)).path, own, 'a restore on new hosts has changed the data set');
  const other = await makeBackup(directory, 3, { set: 'set-3', options: { ip: '10.1.0.100' } });
  const message = `give ${other} for 10.1.0.100, or ${own} for 10.0.0.100`;
  await t.rejects(openSource(directory, never), { name: 'Refusal', message });
  t.equal((await openSource(own, never)).path, own);
});

test('a pair that has changed its address is one management node, and one that took its old address is another', async (t) => {
  const directory = t.testdir();
  await makeBackup(directory, 1, { set: 'set-0', options: { ip: '10.0.0.100' } });
  await makeBackup(directory, 2, { options: { ip: '10.0.0.100' } });
  const own = await makeBackup(directory, 3, { options: { ip: '10.0.0.101' } });
  t.equal((await openSource(directory, never)).path, own);
  const other = await makeBackup(directory, 4, { set: 'set-2', options: { ip: '10.0.0.100' } });
  await t.rejects(openSource(directory, never), { message: `give ${other} for 10.0.0.100, or ${own} for 10.0.0.101` });
});

test('a backup warns of DNS journals that cannot be listed, and of tables that name no files', async (t) => {
  const directory = t.testdir({});
  const warningsWith = async (codes: number[], site = [{}]) => {
    const { saveContents } = t.mockRequire('../../../../lib/commands/backup/contents', {
      '../../../../lib/host/programs/run': { run: async () => ({ code: codes.shift() ?? 1, stdout: '' }) },
      '../../../../lib/host/files/archive': { pack: async () => undefined },
      '../../../../lib/resources/database/server-dumps': {
        dumpTools: { mariadb: { dump() {}, configuration: () => [] } },
      },
      '../../../../lib/resources/saved-state/saved-site': { readSavedSite: () => ({}) },
      '../../../../lib/resources/services/data/directories': { sharedServiceDirectories: () => ['/var/named'] },
      '../../../../lib/changes/transfer/file-operations': { existsOnStorage: () => false },
      '../../../../lib/commands/backup/saved-tables': { examineSavedTables: async () => ({ rows: { site } }) },
      '../../../../lib/commands/backup/site-files': { saveSiteFiles: () => ({ leftOut: [] }) },
    });
    const warnings: string[] = [];
    const manifest = { database: 'mariadb', paths: [] };
    await saveContents({
      directory,
      target: directory,
      manifest,
      excluded: [],
      stop: never,
      warn: (text) => warnings.push(text),
    });
    return warnings.join('\n');
  };
  t.equal(await warningsWith([0, 0]), '');
  t.equal(await warningsWith([1, 1, 0, 0]), '', 'a later pass succeeds');
  t.match(await warningsWith([]), /^the DNS zones .*could not be listed/);
  t.match(await warningsWith([0, 0], []), /nothing outside the shared data/);
});
