import { execFileSync } from 'node:child_process';
import { existsSync, linkSync, lstatSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { keptBootFileWarnings } from '../../../../../lib/commands/backup/restore/boot-files';
import { disarmBootFiles, disarmDhcpHosts } from '../../../../../lib/commands/backup/restore/disarm-files';
import type { RestoreDetails } from '../../../../../lib/commands/backup/restore/source';
import { remedyLines } from '../../../printed';
import { writeFiles } from '../lived-in-files';

const kernel = 'xcat/osimage/disk/vmlinuz';
const uefi = `#!gpxe\nimgfetch -n kernel http://mn/tftpboot/${kernel}\n`;

/** The files of each loader for a node in a state. */
const filesOf = (node: string, state: string) => ({
  [`xcat/xnba/nodes/${node}`]: `#!gpxe\n#${state}\nimgfetch -n kernel http://mn/tftpboot/${kernel}\n`,
  [`xcat/xnba/nodes/${node}.uefi`]: uefi,
  [`pxelinux.cfg/${node}`]: `#${state}\nDEFAULT xCAT\nLABEL xCAT\n KERNEL ${kernel}\n`,
  [`vsmp/pxelinux.cfg/${node}`]: `#${state}\nDEFAULT xCAT\nLABEL xCAT\n KERNEL ${kernel}\n`,
  [`boot/grub2/${node}`]: `#${state}\nset debug=all\nset timeout=5\nmenuentry "xCAT" {\n linux /${kernel}\n}`,
  [`petitboot/${node}`]: `#${state}\ndefault xCAT\nlabel xCAT\n\tkernel http://mn/tftpboot/${kernel}\n`,
  [`etc/${node}`]: `#${state}\ntimeout=5\nimage=${kernel}\n`,
});
const hardLinks = {
  'boot/grub2/grub.cfg-0A580001': 'boot/grub2/cn1',
  'boot/grub2/grub.cfg-01-52-54-00-00-00-01': 'boot/grub2/cn1',
  '0A580001': 'petitboot/cn1',
  'etc/0a580001': 'etc/cn1',
  'yaboot.conf-52-54-00-00-00-01': 'etc/cn1',
};

test('every loader boots an armed node from its disk afterwards, under each of its names', async (t) => {
  const states = [
    'install rhels9-x86_64-compute',
    'runimage=http://mn/a.tgz',
    'runcmd=raid 5',
    'sysclone a-b',
    'novel',
  ];
  for (const [at, state] of states.entries()) {
    const top = join(t.testdirName, String(at));
    if (at === 0) t.testdir();
    const files = filesOf('cn1', state);
    writeFiles(top, {
      ...files,
      'xcat/xnba/nodes/cn1.elilo': kernel,
      'yb/node/yaboot-cn1': '',
      'vios/nodes/cn2.info': '',
    });
    // A copy of the directory may have files in place of the links.
    for (const [link, file] of Object.entries(hardLinks))
      if (at % 2) writeFiles(top, { [link]: files[file] });
      else linkSync(join(top, file), join(top, link));
    symlinkSync('cn1', join(top, 'pxelinux.cfg/0A580001'));
    symlinkSync('grub2.x86_64', join(top, 'boot/grub2/grub2-cn1'));
    symlinkSync('../viobootimg', join(top, 'vios/nodes/cn2'));
    await disarmBootFiles(top);

    const read = (path: string) => readFileSync(join(top, path), 'utf8');
    for (const path of [...Object.keys(files), ...Object.keys(hardLinks)]) {
      t.match(read(path), /^#boot$/m, `${state}: ${path}`);
      t.notMatch(read(path), kernel);
    }
    t.match(read('pxelinux.cfg/0A580001'), 'LOCALBOOT 0');
    t.match(read('xcat/xnba/nodes/cn1.uefi'), /^exit$/m);
    for (const path of ['boot/grub2/grub2-cn1', 'yb/node/yaboot-cn1', 'vios/nodes/cn2', 'xcat/xnba/nodes/cn1.elilo'])
      t.notOk(lstatSync(join(top, path), { throwIfNoEntry: false }), path);
  }
});

test("the files of harmless states, of networks and the site's own stay as they are", async (t) => {
  const top = t.testdir();
  const files = {
    ...filesOf('cn1', 'netboot rhels9-x86_64-compute'),
    ...filesOf('cn2', 'statelite rhels9-x86_64-compute'),
    ...filesOf('cn3', 'shell'),
    ...filesOf('cn4', 'standby'),
    'xcat/xnba/nets/10.88.0.0_24': '#!gpxe\nimgfetch -n kernel genesis\n',
    'pxelinux.cfg/0A58': 'DEFAULT xCAT\n  LABEL xCAT\n',
    'pxelinux.cfg/default': '#menu of the site\nDEFAULT menu.c32\n',
    'boot/grub2/grub.cfg': '#ours\n\nset timeout=30\n',
    'boot/grub2/grub2-cn1': 'the loader',
    'mypostscripts/mypostscript.cn1': '#install a-b\n',
  };
  writeFiles(top, files);
  await disarmBootFiles(top);
  for (const [path, text] of Object.entries(files)) t.equal(readFileSync(join(top, path), 'utf8'), text, path);
  await disarmBootFiles(join(top, 'missing'));
  t.notOk(existsSync(join(top, 'missing')));
});

test('a script for UEFI is disarmed if its node boots from the disk, or has no other file', async (t) => {
  const nodes = t.testdir({
    xcat: { xnba: { nodes: { cn1: '#!gpxe\n#boot\nexit\n', 'cn1.uefi': uefi, 'cn2.uefi': uefi } } },
  });
  await disarmBootFiles(nodes);
  for (const name of ['cn1.uefi', 'cn2.uefi'])
    t.equal(readFileSync(join(nodes, 'xcat/xnba/nodes', name), 'utf8'), '#!gpxe\n#boot\nexit\n');
});

test('the plan has the commands for the boot files that stay on the storage', async (t) => {
  const top = t.testdir({ '.xcatha': { luggage: { 'site.json': '{"tftpDirectory":"/tftp"}' } } });
  execFileSync('tar', ['-cf', 'xcat.tar', './.xcatha'], { cwd: top });
  const files = { ...filesOf('cn1', 'install a-b'), ...filesOf('cn2', 'install a-b'), ...filesOf('cn3', 'runcmd=a b') };
  writeFiles(join(top, 'tftp'), files);
  for (const [link, file] of Object.entries(hardLinks)) linkSync(join(top, 'tftp', file), join(top, 'tftp', link));
  const warnings = (kept: string[]) => keptBootFileWarnings({ path: top, backup: {}, kept } as RestoreDetails, top);
  const [{ evidence, remedy }] = await warnings(['/tftp']);
  t.match(evidence, /: cn\[1-3\]$/);
  t.same(
    remedyLines(remedy)
      .slice(1)
      .map((line) => line.trim())
      .sort(),
    ["nodeset 'cn[1-2]' osimage=disk", "nodeset cn3 'runcmd=a b'"],
  );
  t.same(await warnings([]), []);
});

test('DHCP no longer sends a host to the installer of Windows', async (t) => {
  const top = t.testdir();
  const files = (referral: boolean) => ({
    'var/lib/dhcp/dhcpd.leases': `host win1 {\n  if option client-architecture = 0:7 {\n    supersede server.filename = "";${referral ? '\n    supersede vendor-class-identifier = "PXEClient";' : ''}\n  }\n}\nlease 10.0.0.9 {\n  set vendor-class-identifier = "PXEClient";\n}\n`,
    'etc/dhcp/dhcpd.conf': `class "own" { option vendor-class-identifier "PXEClient"; }\nhost win2 { if a { filename = "";${referral ? ' option vendor-class-identifier "PXEClient";' : ''} } }\n`,
  });
  writeFiles(top, files(true));
  await disarmDhcpHosts(top);
  for (const [path, text] of Object.entries(files(false))) t.equal(readFileSync(join(top, path), 'utf8'), text);
});
