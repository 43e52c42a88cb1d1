import { test } from 'tap';
import * as programs from '../../../../lib/host/programs/run';
import { Deadline } from '../../../../lib/ocf/deadline';

const lib = '../../../../lib';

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
  const modifiedOrUnownedFiles = async (paths: readonly string[]) =>
    paths.filter((path) => path !== `${top}/available/charset.conf`);
  const { customApacheFiles } = t.mockRequire(`${lib}/resources/services/web-configuration`, {
    [`${lib}/resources/services/catalogue`]: { unitsOf: () => ['httpd'] },
    [`${lib}/host/programs/run`]: {
      ...programs,
      isInstalled: () => true,
      run: async () => ({ code: 0, stdout: listing }),
    },
    [`${lib}/host/packages`]: { modifiedOrUnownedFiles },
  });
  t.strictSame(await customApacheFiles(Deadline.in(60_000)), [`${top}/httpd.conf`, `${top}/site.conf`]);
});
