import { execFileSync } from 'node:child_process';
import { linkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { plannedReinstallWarning, reinstallWarning } from '../../../../../lib/commands/backup/restore/boot-files';
import type { RestoreDetails } from '../../../../../lib/commands/backup/restore/source';
import { findingText } from '../../../../../lib/findings/finding';

const install = '#!gpxe\n#install rhels9-x86_64-compute\n';

test('a restore names the nodes that would be installed again', async (t) => {
  const directory = t.testdir({
    booting: { cn1: '#!gpxe\n#boot\nexit\n', cn2: '#netboot rhels9-x86_64-compute\n' },
    one: { 'pxelinux.cfg': { cn1: install, '0A580065': t.fixture('symlink', 'cn1') } },
    many: Object.fromEntries([1, 2, 3, 4, 5].map((number) => [`cn${number}`, install])),
  });
  const warning = (name) => reinstallWarning(join(directory, name));
  t.equal(await warning('booting'), undefined);
  t.equal(await warning('missing'), undefined);
  t.match(findingText(await warning('one')), 'next network boot: cn1: ');
  t.match(findingText(await warning('many')), 'boot: cn[1-5]: ');
});

test('the plan finds the nodes to be reinstalled in the backup, or on the storage if its boot files are kept', async (t) => {
  const top = t.testdir({
    '.xcatha': { luggage: { 'site.json': '{"tftpDirectory":"/tftp"}' } },
    tftp: {
      xcat: { xnba: { nodes: { cn01: install, 'cn01.uefi': install, cn04: '#boot\n' } } },
      boot: { grub2: { cn02: install } },
      petitboot: { cn03: install },
    },
    storage: { tftp: { petitboot: { kept1: install } } },
  });
  linkSync(join(top, 'tftp/boot/grub2/cn02'), join(top, 'tftp/boot/grub2/grub.cfg-0A580002'));
  linkSync(join(top, 'tftp/petitboot/cn03'), join(top, 'tftp/0A580003'));
  execFileSync('tar', ['-cf', 'xcat.tar', './.xcatha'], { cwd: top });
  for (const name of ['boot.tar', 'install.tar'])
    execFileSync('tar', ['--sort=name', '-cf', name, './tftp'], { cwd: top });
  const warning = (backup, kept: string[] = []) =>
    plannedReinstallWarning({ path: top, backup, kept } as unknown as RestoreDetails, join(top, 'storage'));
  t.match(findingText(await warning({ trees: {}, files: ['boot.tar'] })), 'boot: cn[01-03]: ');
  t.match(
    findingText(await warning({ trees: { 'install.tar': ['/tftp'] }, files: ['install.tar'] })),
    'boot: cn[01-03]: ',
  );
  t.match(findingText(await warning({ trees: {}, files: ['boot.tar'] }, ['/tftp'])), 'boot: kept1: ');
  t.equal(await warning({ trees: {}, files: [] }), undefined);
});
