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
import { successorPath } from '../../../../lib/host/files/paths';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { attach, checkAttachable, detach, withMountDetails } from '../../../../lib/host/storage/attaching';
import { asidePath, attachmentState, keptNewerDirectories } from '../../../../lib/host/storage/attachment';
import { adoptReplacement, finishReplacements } from '../../../../lib/host/storage/copy-in';
import { mountAt, readMounts } from '../../../../lib/host/storage/mounts';
import { replacementAt } from '../../../../lib/host/storage/replacement';
import { Deadline } from '../../../../lib/ocf/deadline';
import { failureFrom } from '../../support';

/** A node's own directory with a file in it, and the shared one that is to be seen in its place. */
function scene(t: Test) {
  const directory = t.testdir({ local: { xcat: { own: 'own' } }, shared: { xcat: { data: 'data' } } });
  const path = join(directory, 'local', 'xcat');
  const source = join(directory, 'shared', 'xcat');
  return { path, source, attachment: { path, source } };
}

// What is done on the shared directory, the program does as its own child.
setSelfCommand([process.execPath, join(__dirname, '../../../../xcatha.js')]);

const deadline = Deadline.in(60_000);
const link = 'symlink';

test('attached, the path shows the shared directory; detached, the original is back', async (t) => {
  const { path, source, attachment } = scene(t);
  t.equal(attachmentState(attachment), 'detached');
  await attach(attachment, link, deadline);
  t.equal(attachmentState(attachment), 'attached');
  t.equal(readlinkSync(path), source);
  t.strictSame(readdirSync(path), ['data']);
  t.strictSame(readdirSync(asidePath(path)), ['own'], 'the original waits beside it');
  await detach(attachment, deadline);
  t.equal(attachmentState(attachment), 'detached');
  t.strictSame(readdirSync(path), ['own']);
  t.strictSame(readdirSync(join(path, '..')), ['xcat'], 'nothing is left beside it');
});

test('both may be done twice', async (t) => {
  const { path, attachment } = scene(t);
  for (let turn = 0; turn < 2; turn++) await attach(attachment, link, deadline);
  t.strictSame(readdirSync(path), ['data']);
  for (let turn = 0; turn < 2; turn++) await detach(attachment, deadline);
  t.strictSame(readdirSync(path), ['own']);
});

test('a path that is not there is made, and is gone again afterwards', async (t) => {
  const { path, source } = scene(t);
  const attachment = { path: join(path, 'deep', 'er'), source };
  checkAttachable(attachment, link);
  await attach(attachment, link, deadline);
  t.strictSame(readdirSync(attachment.path), ['data']);
  await detach(attachment, deadline);
  t.equal(lstatSync(attachment.path, { throwIfNoEntry: false }), undefined);
});

/** Every state in which a killed attach or detach can leave a path that had an original. */
const interrupted = {
  'nothing was done yet': () => undefined,
  'the original stands aside and there is no link yet (or no longer)': (path: string) =>
    renameSync(path, asidePath(path)),
  'the link is there': (path: string, source: string) => {
    renameSync(path, asidePath(path));
    symlinkSync(source, path);
  },
  'a package made the directory again while the original stood aside': (path: string) => {
    renameSync(path, asidePath(path));
    mkdirSync(path);
  },
};

for (const [what, interrupt] of Object.entries(interrupted)) {
  test(`attach goes on from any state: ${what}`, async (t) => {
    const { path, source, attachment } = scene(t);
    interrupt(path, source);
    checkAttachable(attachment, link);
    await attach(attachment, link, deadline);
    t.strictSame(readdirSync(path), ['data']);
    t.strictSame(readdirSync(asidePath(path)), ['own']);
    await detach(attachment, deadline);
    t.strictSame(readdirSync(path), ['own']);
  });
}

for (const [what, interrupt] of Object.entries(interrupted)) {
  test(`detach goes on from any state: ${what}`, async (t) => {
    const { path, source, attachment } = scene(t);
    interrupt(path, source);
    await detach({ ...attachment, by: link }, deadline);
    t.strictSame(readdirSync(path), ['own']);
    t.equal(lstatSync(asidePath(path), { throwIfNoEntry: false }), undefined);
  });
}

test('nothing of the shared storage is needed to detach', async (t) => {
  const { path, source, attachment } = scene(t);
  await attach(attachment, link, deadline);
  rmSync(source, { recursive: true });
  t.equal(attachmentState(attachment), 'attached', 'a link into nowhere is still ours');
  await detach(attachment, deadline);
  t.strictSame(readdirSync(path), ['own']);
});

test('a link to elsewhere is foreign: refused, and left alone', async (t) => {
  const { path, attachment } = scene(t);
  rmSync(path, { recursive: true });
  symlinkSync('/elsewhere', path);
  t.equal(attachmentState(attachment), 'foreign');
  const failure = await failureFrom(() => checkAttachable(attachment, link));
  t.equal(failure.id, 'path-foreign');
  t.match(failure.message, '/elsewhere');
  await detach(attachment, deadline);
  t.equal(readlinkSync(path), '/elsewhere');
});

/** The local original waits, and somebody has put a directory of his own in the place of the link. */
function replaced(t: Test) {
  const { path, source, attachment } = scene(t);
  renameSync(path, asidePath(path));
  mkdirSync(path);
  writeFileSync(join(path, 'newer'), 'newer');
  return { path, source, attachment: { ...attachment, by: link } as const };
}

test('what has come into the place of a link is kept, whatever is done next', async (t) => {
  for (const act of ['attach', 'detach'] as const) {
    const { path, attachment } = replaced(t);
    const said: string[] = [];
    const say = (text: string) => said.push(text);
    if (act === 'attach') await attach(attachment, link, deadline, say);
    else await detach(attachment, deadline, say);
    t.strictSame(readdirSync(path), [act === 'attach' ? 'data' : 'own'], act);
    t.strictSame(
      keptNewerDirectories(path).map((kept) => readdirSync(kept)),
      [['newer']],
      act,
    );
    t.match(said, [`${path} had newer content than ${asidePath(path)}`]);
  }
});

test('who is not known to have been a link is left alone: it may be the original', async (t) => {
  const { path, source } = replaced(t);
  await detach({ path, source }, deadline);
  t.strictSame([readdirSync(path), readdirSync(asidePath(path))], [['newer'], ['own']]);
});

test('a directory in the place of a link: what it holds, and whether somebody is at work on it', async (t) => {
  const { path, attachment } = replaced(t);
  const later = Date.now() + 60_000;
  t.same(replacementAt(attachment), { size: 'little', isGrowing: true });
  t.same(replacementAt(attachment, later), { size: 'little', isGrowing: false });
  t.equal(replacementAt({ ...attachment, by: 'bind' }, later), undefined);
  truncateSync(join(path, 'newer'), 300 * 1024 * 1024);
  t.same(replacementAt(attachment, later), { size: 'much', isGrowing: false });
  rmSync(join(path, 'newer'));
  t.same(replacementAt(attachment, later), { size: 'nothing', isGrowing: false });
  rmSync(path, { recursive: true });
  t.same(replacementAt(attachment), { size: 'nothing', isGrowing: true }, 'removed, and about to be made anew');
  t.equal(replacementAt(attachment, later), undefined, 'removed for good');
  renameSync(asidePath(path), path);
  t.equal(replacementAt(attachment), undefined, 'the original itself');
});

test('newer content becomes the shared data; the former one is kept beside it', async (t) => {
  const { path, source, attachment } = replaced(t);
  const shared = dirname(source);
  // Half a copy of an attempt that was killed.
  mkdirSync(join(shared, 'xcat.xcatha-incoming', 'half'), { recursive: true });
  await adoptReplacement(attachment, shared, deadline);
  t.strictSame(readdirSync(source), ['newer']);
  t.strictSame(readdirSync(`${source}.xcatha-before`), ['data']);
  t.strictSame(readdirSync(shared).sort(), ['xcat', 'xcat.xcatha-before']);
  t.strictSame(readdirSync(`${path}.xcatha-copied`), ['newer']);
  await detach(attachment, deadline);
  t.strictSame(readdirSync(path), ['own']);
});

test('killed in the middle of that, the next start ends it, on whichever node', async (t) => {
  for (const formerIsThere of [true, false]) {
    const { source, attachment } = scene(t);
    renameSync(source, successorPath(source));
    if (formerIsThere) mkdirSync(source);
    await finishReplacements(dirname(source), [attachment], deadline);
    t.strictSame(readdirSync(source), ['data']);
    t.notOk(existsSync(successorPath(source)));
  }
});

test('a mount point takes no link, but another mount on top', async (t) => {
  const attachment = { path: '/proc', source: '/nowhere/proc' };
  t.equal(attachmentState(attachment), 'foreign');
  t.equal((await failureFrom(() => checkAttachable(attachment, 'symlink'))).id, 'path-mounted');
  checkAttachable(attachment, 'bind');
});

test('a bind mount is known for ours also when the shared directory is no longer where it was', async (t) => {
  const device = mountAt(readMounts(), '/proc')?.device ?? '';
  t.equal(attachmentState({ path: '/proc', source: '/nowhere/proc', device }), 'attached');
  t.equal(attachmentState({ path: '/proc', source: '/nowhere/proc', device: '0:0' }), 'foreign');
  const given = { path: '/a', source: '/proc/sys' };
  t.strictSame(withMountDetails([given], 'bind'), [{ ...given, by: 'bind', device }]);
  const [covering = given] = withMountDetails([{ path: '/proc', source: '/proc/sys' }], 'bind');
  t.equal(attachmentState(covering), 'foreign', 'what was there before is not, though it is of the same file system');
});
