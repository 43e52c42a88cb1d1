import { test } from 'tap';
import { referencedFiles } from '../../../../lib/xcat/files/includes';

test('a name that xcatd has garbled stands for the files that it would pass on like that', async (t) => {
  const top = t.testdir({ 'größe.disk': '#INCLUDE:more#', 'grande.disk': '', more: '' });
  for (const marks of ['??', '????', '????????']) {
    const tables = { linuximage: [{ imagename: 'a', partitionfile: `d:${top}/gr${marks}e.disk` }] };
    const { files, patterns } = referencedFiles(tables, ['/install']);
    t.strictSame(
      files.map(({ path }) => path),
      [`${top}/größe.disk`, `${top}/more`],
    );
    t.ok(patterns.includes(`${top}/gr*e.disk`), 'its directory is watched');
  }
});
