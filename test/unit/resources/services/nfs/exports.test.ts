import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { configuredExports } from '../../../../../lib/host/exports';
import { nfsSetting } from '../../../../../lib/host/nfs/settings';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { type SavedState, savedStateIn } from '../../../../../lib/resources/saved-state/saved-state';
import {
  installExports,
  makeExportsPermanent,
  revertExports,
  saveExports,
  saveInitialExports,
  withdrawExports,
} from '../../../../../lib/resources/services/nfs/exports';
import { exportsOnlyShared } from '../../../../../lib/resources/services/nfs/service';
import { recordAttachedDataSet } from '../../../../../lib/xcat/attached-data';
import { machine } from '../../../agents/machine';

const places = ['/install', '/srv/b\u00fccher'];
const more = '/etc/exports.d/site.exports';
const exported = () => configuredExports().map(({ path, client }) => `${path} ${client}`);

function node(t: Test, files: Readonly<Record<string, string>>): SavedState {
  machine(t, { files });
  mkdirSync('/shared', { recursive: true });
  share(places);
  return savedStateIn('/shared', Deadline.in(60_000));
}

function share(paths: readonly string[]): void {
  const attachments = paths.map((path) => ({ path, source: `/shared${path}` }));
  recordAttachedDataSet('xcat-shareddata', { directory: '/shared', attachments });
}

test("a node's own exports files are restored byte for byte after it has been active", async (t) => {
  const savedState = node(t, { [more]: '"/srv/b\u00fccher" c(ro)\r\n' });
  const own = Buffer.from('# caf\xe9 \\\n/install a(ro) \\\n  b(rw) # $& \\\n/home d(rw)\n\n/install/x e', 'latin1');
  writeFileSync('/etc/exports', own);
  const all = exported();
  await saveInitialExports(places, savedState);
  await withdrawExports(places);
  const passive = readFileSync('/etc/exports');
  t.strictSame(exported(), ['/home d']);
  for (const round of ['first', 'second']) {
    t.strictSame(await installExports(savedState), []);
    t.strictSame(exported().sort(), all.toSorted(), `${round} start`);
    await withdrawExports(places);
    t.strictSame(readFileSync('/etc/exports'), passive, `${round} stop`);
  }
  await revertExports();
  t.strictSame(readFileSync('/etc/exports'), own);
  t.equal(readFileSync(more, 'utf8'), '"/srv/b\u00fccher" c(ro)\r\n');
});

test('exports edited on the active node follow a failover, and those edited on a passive node are reported', async (t) => {
  const savedState = node(t, { '/etc/exports': '/install old\n', [more]: '' });
  await installExports(savedState);
  writeFileSync('/etc/exports', readFileSync('/etc/exports', 'utf8').replace(/^\/install old/m, '/install new'));
  writeFileSync(more, '/install/added *\n');
  await saveExports(savedState);
  await withdrawExports(places);
  t.strictSame([exported(), existsSync(more), exportsOnlyShared()], [[], false, true]);

  writeFileSync('/etc/exports', '/install passive\n', { flag: 'a' });
  t.strictSame(await installExports(savedState), ['/install passive']);
  t.strictSame(exported(), ['/install new', '/install/added *']);
});

test("the host's own export line is restored for a path that is no longer shared", async (t) => {
  const savedState = node(t, { '/etc/exports': '/install a\n/srv/b\u00fccher b\n' });
  await saveInitialExports(places, savedState);
  await withdrawExports(places);
  share(['/install']);
  await installExports(savedState);
  await withdrawExports(['/install']);
  t.strictSame(exported(), ['/srv/b\u00fccher b']);
});

test("after a removal, the node that keeps xCAT keeps the management node's exports", async (t) => {
  const savedState = node(t, { '/etc/exports': '/home d\n/install own\n' });
  await savedState.write('nfs-exports', { files: { '/etc/exports': ['/install shared\n'] } });
  await withdrawExports(places);
  for (const run of ['first', 'repeated']) {
    await makeExportsPermanent(places, savedState);
    t.equal(readFileSync('/etc/exports', 'utf8'), '/install shared\n/home d\n', run);
  }
});

test('the last value in a section of nfs.conf and nfs.conf.d wins', async (t) => {
  node(t, {
    '/etc/nfs.conf': '[nfsdcld]\n# storagedir=/no\nstoragedir=/first\n[nfsdcltrack]\nstoragedir=/other\n',
    '/etc/nfs.conf.d/site.conf': '[ nfsdcld ]\r\n storagedir = "/last"\r\n',
  });
  t.strictSame([nfsSetting('nfsdcld', 'storagedir'), nfsSetting('statd', 'storagedir')], ['/last', undefined]);
});
