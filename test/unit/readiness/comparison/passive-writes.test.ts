import {
  chmodSync,
  existsSync,
  lutimesSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { type Test, test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { findPassiveWrites, passiveWrites } from '../../../../lib/readiness/comparison/passive-writes';
import { answerDigests } from '../../../../lib/readiness/comparison/passive-writes-equal';
import { clearAttachedDataSet, recordAttachedDataSet } from '../../../../lib/xcat/attached-data';
import { machine } from '../../agents/machine';
import { minute } from './hosts';

/** When xCAT's package was built, in seconds since 1970. */
const built = 1_700_000_000;

const key = Buffer.alloc(32);

/** A passive node whose files are older than the returned search. */
function passiveNode(t: Test, paths = ['/install']) {
  const attributes = new Map<string, string>();
  const programs = {
    attrd_updater([, name, action]: string[]) {
      if (action !== '--query') attributes.set(name, action.replace('--update=', ''));
      return `name="${name}" host="mn1" value="${attributes.get(name) ?? ''}"`;
    },
    find: (args: string[]) =>
      args
        .filter((path) => path.startsWith('/') && existsSync(path))
        .map((path) => `text:${readFileSync(path, 'hex')}  ${path}\0`)
        .join(''),
  };
  const files = {
    ...{ '/install/a/old': '', '/install/b/old': '', '/install/postscripts/_ssh/old': '' },
    '/var/lib/dpkg/info/xcat.md5sums': `${'0'.repeat(32)}  install/postscripts/syslog\n`,
    '/run/xcatha-compare/clock': '',
    '/var/lib/xcatha/set.json': '',
  };
  machine(t, { files, programs });
  utimesSync('/var/lib/dpkg/info/xcat.md5sums', built, built);
  const tick = () => {
    writeFileSync('/run/xcatha-compare/clock', 'x');
    return statSync('/run/xcatha-compare/clock').ctimeMs;
  };
  const since = tick();
  while (tick() === since);
  return (slice = minute(), directory = '/shared') =>
    findPassiveWrites(
      {
        since: Object.fromEntries(paths.map((path) => [path, since])),
        isIgnored: () => false,
        slice,
        shared: { key, directory },
      },
      minute(),
    );
}

test('a write on the passive node is reported until the file is deleted, even with an old mtime', async (t) => {
  const search = passiveNode(t);
  t.same(await search(), { files: [], count: 0, hasBootFiles: false, isSearched: true, gap: undefined });
  mkdirSync('/install/new');
  writeFileSync('/install/new/a.rpm', '');
  utimesSync('/install/new/a.rpm', 1, 1);
  writeFileSync('/install/a/old', 'edited');
  t.same((await search()).files, ['/install/a/old', '/install/new/a.rpm']);
  t.strictSame(passiveWrites(), ['/install/a/old', '/install/new/a.rpm']);
  rmSync('/install/new/a.rpm');
  t.same((await search()).files, ['/install/a/old']);
});

test("files from xCAT's packages, and mode changes, are not reported", async (t) => {
  const search = passiveNode(t);
  writeFileSync('/install/postscripts/syslog', '');
  utimesSync('/install/postscripts/syslog', built, built);
  writeFileSync('/install/postscripts/_ssh/authorized_keys', '');
  chmodSync('/install/b/old', 0o600);
  t.equal((await search()).count, 0);
});

test("a package's link is not reported, until somebody replaces it", async (t) => {
  const search = passiveNode(t);
  symlinkSync('syslog', '/install/postscripts/logging');
  writeFileSync('/var/lib/dpkg/info/xcat.list', '/install\n/install/postscripts\n/install/postscripts/logging\n');
  t.equal((await search()).count, 0);
  const later = Date.now() / 1000 + 60;
  lutimesSync('/install/postscripts/logging', later, later);
  t.strictSame((await search(minute(), '/elsewhere')).files, ['/install/postscripts/logging']);
});

test("a boot file that is written by hand is reported, unlike those of mknb and grub2's package", async (t) => {
  const search = passiveNode(t, ['/tftpboot']);
  const byHand = ['boot/grub2/grub2.x86_64', 'etc/yaboot.conf', 'pxelinux.cfg/default', 'xcat/ipxe/nodes/cn1'];
  for (const name of [
    ...byHand,
    'boot/grub2/grub2.ppc',
    'etc/0a58',
    'pxelinux.cfg/0A58',
    'pxelinux.cfg/p/10.88.0.0_16',
    'pxelinux.cfg/s390x/10.88.0.0_16',
    'boot/grub2/grub.cfg-0A58',
    'xcat/genesis.exact-arch.x86_64',
    'xcat/ipxe/nets/10.88.0.0_16.uefi',
    'xcat/ipxe/nets/2001:db8:89::_64',
    'xcat/xnba/nets/10.88.0.0_16.elilo',
  ]) {
    mkdirSync(dirname(`/tftpboot/${name}`), { recursive: true });
    writeFileSync(`/tftpboot/${name}`, '');
  }
  t.strictSame(
    (await search()).files,
    byHand.map((name) => `/tftpboot/${name}`),
  );
});

test('a search that reaches its deadline resumes in later runs, and reports when it is complete', async (t) => {
  const search = passiveNode(t);
  writeFileSync('/install/a/new', '');
  const runs = [];
  while (!runs.at(-1)?.isSearched && runs.length < 10) runs.push(await search(Deadline.in(0)));
  t.equal(runs.length, 4, 'one directory in each');
  t.same(runs.at(-1).files, ['/install/a/new']);
});

test('a new file in the top directory is found while a search is still in progress', async (t) => {
  const search = passiveNode(t);
  await search(Deadline.in(0));
  writeFileSync('/install/new.iso', '');
  t.match(await search(Deadline.in(0)), { files: ['/install/new.iso'], isSearched: false });
});

test("an edit of a package's file is reported", async (t) => {
  const search = passiveNode(t);
  writeFileSync('/install/postscripts/syslog', 'edited');
  t.match(await search(), { files: ['/install/postscripts/syslog'], hasBootFiles: true });
});

test('a file that was written just before a takeover is found below the shared data', async (t) => {
  const search = passiveNode(t);
  await search();
  writeFileSync('/install/a/mine', '');
  mkdirSync('/shared/install', { recursive: true });
  renameSync('/install', '/install.xcatha-local');
  symlinkSync('/shared/install', '/install');
  writeFileSync('/install/shared-file', '');
  const attachments = [{ path: '/install', source: '/shared/install' }];
  recordAttachedDataSet('xcat-shareddata', { directory: '/shared', attachments, since: 1000 });
  for (const run of ['first', 'later']) t.match(await search(), { files: ['/install/a/mine'], isSearched: true }, run);
});

test('no search runs while the shared data is being attached', async (t) => {
  const search = passiveNode(t);
  recordAttachedDataSet('xcat-shareddata', { directory: '/shared', attachments: [] });
  t.equal(await search(), undefined);
});

test('a file that was found is still reported after a later set-up and a reboot', async (t) => {
  const search = passiveNode(t);
  writeFileSync('/install/a/new', '');
  await search();
  rmSync('/run/xcatha-compare/own-copy.json');
  const later = {
    since: { '/install': Date.now() + 60_000 },
    isIgnored: () => false,
    slice: minute(),
    shared: { key, directory: '/shared' },
  };
  t.same((await findPassiveWrites(later, minute())).files, ['/install/a/new']);
});

function writeOnBoth(): void {
  mkdirSync('/shared/install', { recursive: true });
  for (const top of ['/install', '/shared/install']) {
    writeFileSync(`${top}/same`, 'same');
    writeFileSync(`${top}/differs`, top);
  }
}

test('a file that equals the shared one is not reported, until it is written again', async (t) => {
  const search = passiveNode(t);
  writeOnBoth();
  t.same((await search()).files, ['/install/differs']);
  writeFileSync('/shared/install/same', 'edited on the active node');
  t.same((await search()).files, ['/install/differs']);
  writeFileSync('/install/same', 'edited here');
  t.same((await search()).files, ['/install/differs', '/install/same']);
});

test('the active node gives the digests of shared files, and of no others', async (t) => {
  passiveNode(t);
  writeOnBoth();
  mkdirSync('/etc/corosync', { recursive: true });
  writeFileSync('/etc/corosync/authkey', 'of the cluster');
  writeFileSync('/shared/secret', 'same');
  const attachments = [{ path: '/install', source: '/shared/install' }];
  recordAttachedDataSet('xcat-shareddata', { directory: '/shared', attachments });
  const digests = await answerDigests(['/install/same', '/install/gone', '/secret'], minute());
  clearAttachedDataSet('xcat-shareddata');
  t.strictSame(Object.keys(digests), ['/install/same']);
  t.notMatch(digests['/install/same'], Buffer.from('same').toString('hex'), 'they are keyed');
});
