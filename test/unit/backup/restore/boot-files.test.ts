import { join } from 'node:path';
import { test } from 'tap';
import { reinstallWarning } from '../../../../lib/backup/restore/boot-files';

const install = '#!gpxe\n#install rhels9-x86_64-compute\n';

test('a restore names the boot files that would install a node again', async (t) => {
  const directory = t.testdir({
    booting: { cn1: '#!gpxe\n#boot\nexit\n', cn2: '#netboot rhels9-x86_64-compute\n' },
    one: { 'pxelinux.cfg': { cn1: install, '0A580065': t.fixture('symlink', 'cn1') } },
    many: Object.fromEntries([1, 2, 3, 4, 5].map((number) => [`cn${number}`, install])),
  });
  const warning = (name) => reinstallWarning(join(directory, name));
  t.equal(await warning('booting'), undefined);
  t.equal(await warning('missing'), undefined);
  t.match(await warning('one'), 'next network boot (pxelinux.cfg/cn1): ');
  t.match(await warning('many'), '(cn1, cn2, cn3 and 2 more)');
});
