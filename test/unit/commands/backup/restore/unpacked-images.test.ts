import { realpathSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { unpackedImages } from '../../../../../lib/commands/backup/restore/media';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { imagesToPack } from '../../../../../lib/xcat/records/unpacked-images';
import { writeFiles } from '../lived-in-files';

const leftOut = [
  { path: '/install/a/rootimg.cpio.gz', reason: 'packed image a (packimage)', packedImage: 'a' },
  { path: '/install/b/rootimg', reason: 'image b (genimage, packimage)' },
  { path: '/install/b/rootimg.sfs', reason: 'image b (genimage, packimage)' },
  { path: '/install/never-packed/rootimg', reason: 'image never-packed (genimage, packimage)' },
  { path: '/install/rhels9', reason: 'installation media (copycds)' },
].map((one) => ({ ...one, isReproducible: true }));
const backup = { siteFiles: { trees: ['/install'], leftOut } };

test('an image is remembered until it has been packed again, or deleted', async (t) => {
  const directory = realpathSync(t.testdir());
  const toPack = () => imagesToPack(directory, Deadline.in(60_000));
  t.strictSame(await toPack(), [], 'without a restore');
  t.strictSame(unpackedImages({ backup, kept: ['/install'] }), [], 'if /install has stayed on the storage');

  const record = '.xcatha/unpacked-images.json';
  const files = { 'install/a/rootimg.cpio.gz': 'old', 'install/b/kernel': '' };
  writeFiles(directory, { ...files, [record]: JSON.stringify(unpackedImages({ backup, kept: [] })) });
  utimesSync(join(directory, 'install/a/rootimg.cpio.gz'), 1000, 1000);
  utimesSync(join(directory, record), 2000, 2000);
  t.strictSame(await toPack(), ['a', 'b']);
  writeFiles(directory, { 'install/a/rootimg.cpio.gz.sha256': '' });
  t.strictSame(await toPack(), ['a', 'b'], 'nodeset writes the checksum of an old archive');
  writeFiles(directory, { 'install/a/rootimg.sfs': 'in another format' });
  t.strictSame(await toPack(), ['b']);
  rmSync(join(directory, 'install/b'), { recursive: true });
  t.strictSame(await toPack(), []);
});
