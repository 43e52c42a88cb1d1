import { test } from 'tap';
import { parseExports } from '../../../lib/host/exports';
import { savedTexts } from '../saved-forms';

test('export paths are parsed with comments, quotes, octal escapes and continuation lines', async (t) => {
  const text = `# /srv everybody \\
/install/ *(rw,no_root_squash,sync)   # xCAT
/tftpboot\t10.0.0.0/24(ro) \\
  10.1.0.0/24(ro)

"/data/with #blank" host(rw)
/other\\040one host
   //indented/./a#b host
`;
  const paths = ['/install', '/tftpboot', '/tftpboot', '/data/with #blank', '/other one', '/indented/a#b'];
  for (const [form, saved] of savedTexts(text)) {
    t.strictSame(
      parseExports(saved).map(({ path }) => path),
      paths,
      form,
    );
  }
  t.strictSame(parseExports(''), []);
});

test("each client of an export gets the line's default options and its own", async (t) => {
  t.strictSame(parseExports('/a one(ro) -sync,fsid=1 two(rw) three # four(ro)\n/b\n/c (ro)'), [
    { path: '/a', client: 'one', options: ['ro'] },
    { path: '/a', client: 'two', options: ['sync', 'fsid=1', 'rw'] },
    { path: '/a', client: 'three', options: ['sync', 'fsid=1'] },
    { path: '/b', client: '', options: [] },
    { path: '/c', client: '', options: ['ro'] },
  ]);
});
