import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { type Test, test } from 'tap';
import { stagingPath } from '../../../../lib/host/files/paths';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import {
  addMountDetails,
  attachPath,
  checkPathCanBeShared,
  detachPath,
} from '../../../../lib/host/storage/attach-detach';
import { copyReplacedLink, finishInterruptedCopies } from '../../../../lib/host/storage/copy-to-shared';
import { mountAt, readMounts } from '../../../../lib/host/storage/mounts';
import { linkReplacementAt } from '../../../../lib/host/storage/replaced-link';
import { newerCopyDirs, originalPath, sharedPathState } from '../../../../lib/host/storage/shared-path';
import { Deadline } from '../../../../lib/ocf/deadline';
import { failureFrom } from '../../support';

/** Creates a local directory, and the shared directory to attach in its place. */
function fixture(t: Test) {
  const directory = t.testdir({ local: { xcat: { own: 'own' } }, shared: { xcat: { data: 'data' } } });
  const path = join(directory, 'local', 'xcat');
  const source = join(directory, 'shared', 'xcat');
  return { path, source, attachment: { path, source } };
}

// The program runs operations on the shared directory in a child process of itself.
setSelfCommand([process.execPath, join(__dirname, '../../../../xcatha.js')]);

const deadline = Deadline.in(60_000);
const link = 'symlink';

test('attach makes the path show the shared directory, and detach restores the original', async (t) => {
  const { path, source, attachment } = fixture(t);
  t.equal(sharedPathState(attachment), 'detached');
  await attachPath(attachment, link, deadline);
  t.equal(sharedPathState(attachment), 'attached');
  t.equal(readlinkSync(path), source);
  t.strictSame(readdirSync(path), ['data']);
  t.strictSame(readdirSync(originalPath(path)), ['own'], 'the original is kept beside it');
  await detachPath(attachment, deadline);
  t.equal(sharedPathState(attachment), 'detached');
  t.strictSame(readdirSync(path), ['own']);
  t.strictSame(readdirSync(join(path, '..')), ['xcat'], 'nothing is left beside it');
});

test('attach and detach are idempotent', async (t) => {
  const { path, attachment } = fixture(t);
  for (let turn = 0; turn < 2; turn++) await attachPath(attachment, link, deadline);
  t.strictSame(readdirSync(path), ['data']);
  for (let turn = 0; turn < 2; turn++) await detachPath(attachment, deadline);
  t.strictSame(readdirSync(path), ['own']);
});

test('attach creates a missing path, and detach removes it again', async (t) => {
  const { path, source } = fixture(t);
  const attachment = { path: join(path, 'deep', 'er'), source };
  checkPathCanBeShared(attachment, link);
  await attachPath(attachment, link, deadline);
  t.strictSame(readdirSync(attachment.path), ['data']);
  await detachPath(attachment, deadline);
  t.equal(lstatSync(attachment.path, { throwIfNoEntry: false }), undefined);
});

/** Every state in which a killed attach or detach can leave a path that had an original. */
const interrupted = {
  'nothing was done yet': () => undefined,
  'the original was moved aside and there is no link': (path: string) => renameSync(path, originalPath(path)),
  'the link exists': (path: string, source: string) => {
    renameSync(path, originalPath(path));
    symlinkSync(source, path);
  },
  'a package recreated the directory while the original was moved aside': (path: string) => {
    renameSync(path, originalPath(path));
    mkdirSync(path);
  },
};

for (const [what, interrupt] of Object.entries(interrupted)) {
  test(`attach resumes after an interruption: ${what}`, async (t) => {
    const { path, source, attachment } = fixture(t);
    interrupt(path, source);
    checkPathCanBeShared(attachment, link);
    await attachPath(attachment, link, deadline);
    t.strictSame(readdirSync(path), ['data']);
    t.strictSame(readdirSync(originalPath(path)), ['own']);
    await detachPath(attachment, deadline);
    t.strictSame(readdirSync(path), ['own']);
  });
}

for (const [what, interrupt] of Object.entries(interrupted)) {
  test(`detach resumes after an interruption: ${what}`, async (t) => {
    const { path, source, attachment } = fixture(t);
    interrupt(path, source);
    await detachPath({ ...attachment, by: link }, deadline);
    t.strictSame(readdirSync(path), ['own']);
    t.equal(lstatSync(originalPath(path), { throwIfNoEntry: false }), undefined);
  });
}

test('detach works without the shared storage', async (t) => {
  const { path, source, attachment } = fixture(t);
  await attachPath(attachment, link, deadline);
  rmSync(source, { recursive: true });
  t.equal(sharedPathState(attachment), 'attached', 'a dangling link still counts as attached');
  await detachPath(attachment, deadline);
  t.strictSame(readdirSync(path), ['own']);
});

test('a link to another target is refused as foreign and left alone', async (t) => {
  const { path, attachment } = fixture(t);
  rmSync(path, { recursive: true });
  symlinkSync('/elsewhere', path);
  t.equal(sharedPathState(attachment), 'foreign');
  const failure = await failureFrom(() => checkPathCanBeShared(attachment, link));
  t.equal(failure.id, 'path-foreign');
  t.match(failure.message, '/elsewhere');
  await detachPath(attachment, deadline);
  t.equal(readlinkSync(path), '/elsewhere');
});

/** The local original has been moved aside, and a new directory has replaced the link. */
function replaced(t: Test) {
  const { path, source, attachment } = fixture(t);
  renameSync(path, originalPath(path));
  mkdirSync(path);
  writeFileSync(join(path, 'newer'), 'newer');
  return { path, source, attachment: { ...attachment, by: link } as const };
}

test('attach and detach both keep a directory that has replaced the link', async (t) => {
  for (const act of ['attach', 'detach'] as const) {
    const { path, attachment } = replaced(t);
    const said: string[] = [];
    const say = (text: string) => said.push(text);
    if (act === 'attach') await attachPath(attachment, link, deadline, say);
    else await detachPath(attachment, deadline, say);
    t.strictSame(readdirSync(path), [act === 'attach' ? 'data' : 'own'], act);
    t.strictSame(
      newerCopyDirs(path).map((kept) => readdirSync(kept)),
      [['newer']],
      act,
    );
    t.match(said, [`${path} had newer content than ${originalPath(path)}`]);
  }
});

test('detach leaves a directory alone unless the path is known to have been a link', async (t) => {
  const { path, source } = replaced(t);
  await detachPath({ path, source }, deadline);
  t.strictSame([readdirSync(path), readdirSync(originalPath(path))], [['newer'], ['own']]);
});

test('linkReplacementAt reports the size of a directory that replaced a link, and whether it is still growing', async (t) => {
  const { path, attachment } = replaced(t);
  const later = Date.now() + 60_000;
  t.same(linkReplacementAt(attachment), { size: 'little', isGrowing: true });
  t.same(linkReplacementAt(attachment, later), { size: 'little', isGrowing: false });
  t.equal(linkReplacementAt({ ...attachment, by: 'bind' }, later), undefined);
  truncateSync(join(path, 'newer'), 300 * 1024 * 1024);
  t.same(linkReplacementAt(attachment, later), { size: 'much', isGrowing: false });
  rmSync(join(path, 'newer'));
  t.same(linkReplacementAt(attachment, later), { size: 'nothing', isGrowing: false });
  rmSync(path, { recursive: true });
  t.same(
    linkReplacementAt(attachment),
    { size: 'nothing', isGrowing: true },
    'just removed, and possibly about to be recreated',
  );
  t.equal(linkReplacementAt(attachment, later), undefined, 'removed for good');
  renameSync(originalPath(path), path);
  t.equal(linkReplacementAt(attachment), undefined, 'the original itself');
});

test('an adopted replacement becomes the shared data, and the previous data is kept beside it', async (t) => {
  const { path, source, attachment } = replaced(t);
  const shared = dirname(source);
  // A partial copy from an attempt that was killed.
  mkdirSync(join(shared, 'xcat.xcatha-incoming', 'half'), { recursive: true });
  await copyReplacedLink(attachment, shared, deadline);
  t.strictSame(readdirSync(source), ['newer']);
  t.strictSame(readdirSync(`${source}.xcatha-before`), ['data']);
  t.strictSame(readdirSync(shared).sort(), ['xcat', 'xcat.xcatha-before']);
  t.strictSame(readdirSync(`${path}.xcatha-copied`), ['newer']);
  await detachPath(attachment, deadline);
  t.strictSame(readdirSync(path), ['own']);
});

test('an interrupted adoption is completed by the next start on any node', async (t) => {
  for (const formerIsThere of [true, false]) {
    const { source, attachment } = fixture(t);
    renameSync(source, stagingPath(source));
    if (formerIsThere) mkdirSync(source);
    await finishInterruptedCopies(dirname(source), [attachment], deadline);
    t.strictSame(readdirSync(source), ['data']);
    t.notOk(existsSync(stagingPath(source)));
  }
});

test('a mount point cannot be attached by symlink, but can by bind mount', async (t) => {
  const attachment = { path: '/proc', source: '/nowhere/proc' };
  t.equal(sharedPathState(attachment), 'foreign');
  t.equal((await failureFrom(() => checkPathCanBeShared(attachment, 'symlink'))).id, 'path-mounted');
  checkPathCanBeShared(attachment, 'bind');
});

test('a bind mount is recognised as attached even after the shared directory has gone', async (t) => {
  const device = mountAt(readMounts(), '/proc')?.device ?? '';
  t.equal(sharedPathState({ path: '/proc', source: '/nowhere/proc', device }), 'attached');
  t.equal(sharedPathState({ path: '/proc', source: '/nowhere/proc', device: '0:0' }), 'foreign');
  const given = { path: '/a', source: '/proc/sys' };
  t.strictSame(addMountDetails([given], 'bind'), [{ ...given, by: 'bind', device }]);
  const [covering = given] = addMountDetails([{ path: '/proc', source: '/proc/sys' }], 'bind');
  t.equal(sharedPathState(covering), 'foreign', 'a pre-existing mount is foreign, even from the same file system');
});
