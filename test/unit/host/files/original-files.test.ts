import { chmodSync, existsSync, lstatSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import {
  changedSinceSaved,
  discardOriginalFiles,
  hasOriginalFiles,
  restoreOriginalFiles,
  saveOriginalFiles,
} from '../../../../lib/host/files/original-files';

/** A host with one configuration file, one that is a link, and one that is not there. */
function host(t: Test) {
  const root = t.testdir({ etc: { 'named.conf': 'own\n' }, var: {} });
  const at = (name: string) => join(root, 'etc', name);
  const [named, link, absent] = [at('named.conf'), at('dhcpd.conf'), at('conserver.cf')] as const;
  chmodSync(named, 0o640);
  symlinkSync('elsewhere', link);
  return { named, link, absent, kept: join(root, 'var/kept'), paths: [named, link, absent] };
}

test('a restore undoes overwritten files, replaced links and added files', async (t) => {
  const { named, link, absent, kept, paths } = host(t);
  await saveOriginalFiles(paths, kept);
  t.equal(statSync(kept).mode & 0o777, 0o700, 'the copies are private, since some contain keys');
  t.strictSame(changedSinceSaved(kept), []);
  writeFileSync(named, 'of xCAT\n');
  chmodSync(named, 0o666);
  rmSync(link);
  writeFileSync(link, 'of xCAT\n');
  writeFileSync(absent, 'of xCAT\n');
  t.strictSame(changedSinceSaved(kept), [named, link, absent]);
  await restoreOriginalFiles(kept);
  t.strictSame([readFileSync(named, 'utf8'), statSync(named).mode & 0o777], ['own\n', 0o640]);
  t.ok(lstatSync(link).isSymbolicLink());
  t.notOk(existsSync(absent));
  t.strictSame(changedSinceSaved(kept), []);
  await restoreOriginalFiles(kept);
  discardOriginalFiles(kept);
  t.strictSame([hasOriginalFiles(kept), existsSync(kept)], [false, false]);
  await restoreOriginalFiles(kept);
  t.equal(readFileSync(named, 'utf8'), 'own\n', 'without saved files, a restore does nothing');
});

test('a file whose mode alone has changed is restored', async (t) => {
  const { named, kept, paths } = host(t);
  await saveOriginalFiles(paths, kept);
  chmodSync(named, 0o644);
  await restoreOriginalFiles(kept);
  t.equal(statSync(named).mode & 0o777, 0o640);
});

test('a second save does not overwrite the saved originals', async (t) => {
  const { named, kept, paths } = host(t);
  await saveOriginalFiles(paths, kept);
  writeFileSync(named, 'of xCAT\n');
  await saveOriginalFiles(paths, kept);
  await restoreOriginalFiles(kept);
  t.equal(readFileSync(named, 'utf8'), 'own\n');
});

test('an interrupted save is ignored, and the next run saves again', async (t) => {
  const { named, kept, paths } = host(t);
  const half = join(kept, named);
  outputFileSync(half, 'ow');
  t.notOk(hasOriginalFiles(kept));
  await saveOriginalFiles(paths, kept);
  t.strictSame(changedSinceSaved(kept), []);
});

test('an interrupted restore is completed by the next run, and a deleted directory is not recreated', async (t) => {
  const { named, kept, paths } = host(t);
  await saveOriginalFiles(paths, kept);
  writeFileSync(named, 'of xCAT\n');
  const temporary = join(named, '../.named.conf.xcatha-new');
  writeFileSync(temporary, 'ow');
  await restoreOriginalFiles(kept);
  t.strictSame([readFileSync(named, 'utf8'), existsSync(temporary)], ['own\n', false]);
  rmSync(join(named, '..'), { recursive: true });
  await restoreOriginalFiles(kept);
  t.notOk(existsSync(join(named, '..')));
});

test('a damaged index fails the restore with advice, and the copies are kept', async (t) => {
  const { named, kept, paths } = host(t);
  await saveOriginalFiles(paths, kept);
  writeFileSync(named, 'of xCAT\n');
  writeFileSync(join(kept, 'index.json'), '{"kept":');
  await t.rejects(restoreOriginalFiles(kept), { message: /index\.json is damaged: .*copy them back/ });
  t.equal(readFileSync(join(kept, named), 'utf8'), 'own\n');
});
