import { execFileSync } from 'node:child_process';
import fs, { existsSync, linkSync, lstatSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { keptBootFileWarnings } from '../../../../../lib/commands/backup/restore/boot-files';
import { disarmDhcpHosts } from '../../../../../lib/commands/backup/restore/disarm-dhcp';
import { disarmBootFiles } from '../../../../../lib/commands/backup/restore/disarm-files';
import type { RestoreDetails } from '../../../../../lib/commands/backup/restore/source';
import { remedyLines } from '../../../printed';
import { replaceMethod } from '../../../replace-method';
import { writeFiles } from '../lived-in-files';

const kernel = 'xcat/osimage/disk/vmlinuz';
const uefi = `#!gpxe\nimgfetch -n kernel http://mn/tftpboot/${kernel}\n`;

/** The files of each loader for a node in a state. */
const filesOf = (node: string, state: string) => ({
  [`xcat/xnba/nodes/${node}`]: `#!gpxe\n#${state}\nimgfetch -n kernel http://mn/tftpboot/${kernel}\n`,
  [`xcat/xnba/nodes/${node}.uefi`]: uefi,
  [`xcat/ipxe/nodes/${node}`]: `#!gpxe\n#${state}\nimgfetch -n kernel http://mn/tftpboot/${kernel}\n`,
  [`xcat/ipxe/nodes/${node}.uefi`]: uefi,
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
    symlinkSync('grub2.aarch64', join(top, 'boot/grub2/grub2-cn1.efi'));
    symlinkSync('../viobootimg', join(top, 'vios/nodes/cn2'));
    t.strictSame(await disarmBootFiles(top, join(t.testdirName, 'kept')), []);

    const read = (path: string) => readFileSync(join(top, path), 'utf8');
    for (const path of [...Object.keys(files), ...Object.keys(hardLinks)]) {
      t.match(read(path), /^#boot$/m, `${state}: ${path}`);
      t.notMatch(read(path), kernel);
      t.match(readFileSync(join(t.testdirName, 'kept', path), 'utf8'), kernel, 'it is kept');
    }
    t.match(read('pxelinux.cfg/0A580001'), 'LOCALBOOT 0');
    t.match(read('xcat/xnba/nodes/cn1.uefi'), /^exit 1$/m);
    for (const path of [
      'boot/grub2/grub2-cn1',
      'boot/grub2/grub2-cn1.efi',
      'yb/node/yaboot-cn1',
      'vios/nodes/cn2',
      'xcat/xnba/nodes/cn1.elilo',
    ])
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
    'xcat/ipxe/nets/10.88.0.0_24': '#!gpxe\nimgfetch -n kernel genesis\n',
    'xcat/ipxe/nets/10.88.0.0_24.uefi': '#!gpxe\nimgfetch -n kernel genesis\n',
    'xcat/ipxe/autoexec.ipxe': '#!ipxe\n#memtest\nimgfetch memtest\n',
    'site/menu.uefi': '#!gpxe\nchain menu\n',
    'site/README': '#install notes\nread them first\n',
    'site/prepare': '#!/bin/sh\n#install rhels9-x86_64-compute\n',
    'pxelinux.cfg/0A58': 'DEFAULT xCAT\n  LABEL xCAT\n',
    'pxelinux.cfg/default': '#menu of the site\nDEFAULT menu.c32\n',
    'boot/grub2/grub.cfg': '#ours\n\nset timeout=30\n',
    'boot/grub2/grub2-cn1': 'the loader',
    'mypostscripts/mypostscript.cn1': '#install a-b\n',
  };
  writeFiles(top, files);
  await disarmBootFiles(top, join(t.testdirName, 'kept'));
  for (const [path, text] of Object.entries(files)) t.equal(readFileSync(join(top, path), 'utf8'), text, path);
  await disarmBootFiles(join(top, 'missing'), join(top, 'kept'));
  t.notOk(existsSync(join(top, 'missing')));
});

test('a script for UEFI is disarmed if its node boots from the disk, or has no other file', async (t) => {
  const top = t.testdir({
    tftp: { xcat: { xnba: { nodes: { cn1: '#!gpxe\n#boot\nexit\n', 'cn1.uefi': uefi, 'cn2.uefi': uefi } } } },
  });
  await disarmBootFiles(join(top, 'tftp'), join(top, 'kept'));
  for (const name of ['cn1.uefi', 'cn2.uefi'])
    t.equal(readFileSync(join(top, 'tftp/xcat/xnba/nodes', name), 'utf8'), '#!gpxe\n#boot\nexit 1\n');
});

test('a script outside the known directories is kept, named, and disarmed or removed', async (t) => {
  const state = '#install rhels9-x86_64-compute';
  const armed = {
    'xcat/next/nodes/cn1': `#!gpxe\n${state}\nkernel ${kernel}\n`,
    'xcat/next/nodes/cn1.uefi': uefi,
    'xcat/next/nodes/cn2.uefi': `${uefi}imgargs kernel inst.ks=http://mn/install/autoinst/cn2\n`,
    'old/cn3': `${state}\r\nDEFAULT xCAT\r\nLABEL xCAT\r\n KERNEL ${kernel}\r\n`,
    'uki/cn4.conf': `#!ukiboot\n${state}\nstart ${kernel}\n`,
  };
  const diskless = { 'xcat/next/nodes/cn5': `#!gpxe\n#netboot a-b\nimgfetch x\n`, 'xcat/next/nodes/cn5.uefi': uefi };
  const top = t.testdir();
  const [tftp, kept] = [join(top, 'tftp'), join(top, 'kept')];
  writeFiles(tftp, { ...armed, ...diskless });
  t.match(await disarmBootFiles(tftp, kept), [{ items: Object.keys(armed).sort(), remedy: kept }]);

  const read = (path: string) => readFileSync(join(tftp, path), 'utf8');
  for (const [path, text] of Object.entries(armed)) t.equal(readFileSync(join(kept, path), 'utf8'), text, path);
  t.equal(read('xcat/next/nodes/cn1'), '#!gpxe\n#boot\nexit\n');
  for (const node of ['cn1', 'cn2']) t.equal(read(`xcat/next/nodes/${node}.uefi`), '#!gpxe\n#boot\nexit 1\n');
  t.match(read('old/cn3'), 'LOCALBOOT 0');
  t.notOk(existsSync(join(tftp, 'uki/cn4.conf')));
  for (const [path, text] of Object.entries(diskless)) t.equal(read(path), text, path);
  t.strictSame(await disarmBootFiles(tftp, kept), [], 'a second run finds nothing');
});

test("a script is disarmed behind a link, and so is the directory of a loader's nodes", async (t) => {
  const top = t.testdir({ tftp: { xcat: {}, 'pxelinux.cfg': {} } });
  writeFiles(join(top, 'elsewhere'), filesOf('cn1', 'install a-b'));
  symlinkSync(join(top, 'elsewhere/xcat/ipxe'), join(top, 'tftp/xcat/ipxe'));
  symlinkSync(join(top, 'elsewhere/pxelinux.cfg/cn1'), join(top, 'tftp/pxelinux.cfg/cn1'));
  symlinkSync('loop', join(top, 'tftp/loop'));
  const texts = () =>
    ['xcat/ipxe/nodes/cn1', 'pxelinux.cfg/cn1'].map((path) => readFileSync(join(top, 'elsewhere', path), 'utf8'));
  const before = texts();
  await disarmBootFiles(join(top, 'tftp'), join(top, 'kept'));
  t.strictSame(texts(), before, 'no link is followed before the data is attached');
  const warnings = await disarmBootFiles(join(top, 'tftp'), join(top, 'kept'), 'through-links');
  t.match(warnings, [{ evidence: /: pxelinux\.cfg\/cn1$/ }]);
  t.equal(texts()[1], before[1], "the link is replaced, and the site's file stays");
  for (const path of ['xcat/ipxe/nodes/cn1', 'pxelinux.cfg/cn1'])
    t.match(readFileSync(join(top, 'tftp', path), 'utf8'), /^#boot$/m, path);
});

test('disarming fails if a script is still armed afterwards', async (t) => {
  const top = t.testdir();
  writeFiles(top, filesOf('cn1', 'install a-b'));
  replaceMethod(t, fs, 'writeFileSync', () => {});
  await t.rejects(disarmBootFiles(top, join(top, 'kept')), /may still erase a node/);
});

test('the plan has the commands for the boot files that stay on the storage', async (t) => {
  const top = t.testdir({ '.xcatha': { luggage: { 'site.json': '{"tftpDirectory":"/tftp"}' } } });
  execFileSync('tar', ['-cf', 'xcat.tar', './.xcatha'], { cwd: top });
  const files = { ...filesOf('cn1', 'install a-b'), ...filesOf('cn2', 'install a-b'), ...filesOf('cn3', 'runcmd=a b') };
  writeFiles(join(top, 'tftp'), { ...files, 'xcat/ipxe/nodes/cn1.bak': files['xcat/ipxe/nodes/cn1'] });
  for (const [link, file] of Object.entries(hardLinks)) linkSync(join(top, 'tftp', file), join(top, 'tftp', link));
  const warnings = (kept: string[]) => keptBootFileWarnings({ path: top, backup: {}, kept } as RestoreDetails, top);
  const [{ evidence, remedy }, copies] = await warnings(['/tftp']);
  t.match(copies.evidence, /: \/tftp\/xcat\/ipxe\/nodes\/cn1\.bak$/, 'a copy is no node');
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

test('Kea loses the classes that send a host to the installer of Windows, and keeps the others', async (t) => {
  const top = t.testdir();
  const ofPurpose = (name: string, purpose: string) => ({
    name,
    test: 'option[93].hex == 0x0007',
    'option-data': [{ name: 'vendor-class-identifier', data: 'PXEClient' }],
    'user-context': { 'xcat-purpose': purpose },
  });
  const others = [ofPurpose('xcat-localboot', 'localboot-suppress'), ofPurpose('own', '')];
  const [first, second] = ['win1', 'win2'].map((name) => ofPurpose(name, 'proxydhcp-deferral'));
  const configuration = (classes: unknown[]) => ({ Dhcp4: { 'client-classes': classes, 'valid-lifetime': 600 } });
  writeFiles(top, { 'etc/kea/kea-dhcp4.conf': JSON.stringify(configuration([first, ...others, second]), null, 2) });
  await disarmDhcpHosts(top);
  t.strictSame(JSON.parse(readFileSync(join(top, 'etc/kea/kea-dhcp4.conf'), 'utf8')), configuration(others));
});
