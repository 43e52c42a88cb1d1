import { test } from 'tap';
import { ownIncludes } from '../../../lib/services/web-configuration';

test("only the site's own Apache includes are listed", async (t) => {
  const top = t.testdir({
    available: { 'site.conf': '', 'charset.conf': '' },
    'site.conf': t.fixture('symlink', 'available/site.conf'),
    'charset.conf': t.fixture('symlink', 'available/charset.conf'),
    'xcat.conf': '',
    'httpd.conf': '',
  });
  const includes = ['charset.conf', 'site.conf', 'xcat.conf'].map((name) => `    (222) ${top}/${name}`);
  const listing = ['Included configuration files:', `  (*) ${top}/httpd.conf`, ...includes].join('\n');
  const notPackaged = async (paths: readonly string[]) =>
    paths.filter((path) => path !== `${top}/available/charset.conf`);
  t.strictSame(await ownIncludes(listing, notPackaged), [`${top}/httpd.conf`, `${top}/site.conf`]);
});
