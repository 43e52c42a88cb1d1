import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Test } from 'tap';
import type { TableRows } from '../../../../lib/xcat/references/rows';

/** Writes files below a directory. A text that begins with `-> ` makes a symbolic link. */
export function writeFiles(top: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    const path = join(top, name);
    mkdirSync(dirname(path), { recursive: true });
    if (text.startsWith('-> ')) symlinkSync(text.slice(3), path);
    else writeFileSync(path, text);
  }
}

/** Marks a directory as copycds does when it has copied an ISO. */
export function finishCopycds(media: string): void {
  writeFileSync(join(media, '.fingerprint'), `${'0'.repeat(32)},`);
}

/** A management node below `top`, whose install and tftp directories are links to the shared `directory`. No file is missing. */
export function livedInFiles(t: Test) {
  const top = realpathSync(t.testdir());
  const [directory, install, tftp] = [`${top}/shared`, `${top}/install`, `${top}/tftp`];
  writeFiles(directory + install, {
    'custom/gpu.pkglist': `vim\n#INCLUDE:lists/base.pkglist#\r\n# #INCLUDE:/commented#\n#INCLUDE:\${SITE}/by variable#\n`,
    'custom/lists/base.pkglist': '#INCLUDE:nested.pkglist#\n',
    'custom/nested.pkglist': '#INCLUDE:gpu.pkglist#\n',
    'custom/netboot/rh/compute.synclist': `${top}/site/of-profile -> /etc/motd\n/absent -> /etc/\n`,
    'prescripts/own': '',
    'postscripts/syslog': '',
    'post/otherpkgs/tool.rpm': '',
    'own/tool': '',
    'own/mirror': `-> ${top}/mirror`,
    'own/media': `-> ${install}/rhels9/x86_64/AppStream`,
    'own/shell': '-> /bin/sh',
    'own/null': '-> /dev/null',
    'own/everything': `-> ${top}`,
    'rhels9/x86_64/AppStream/big.rpm': 'x'.repeat(300_000),
    'rhels9/x86_64/AppStream/driver.rpm': '',
    'images/g[p]u/rootimg/bin/sh': '',
    'images/g[p]u/rootimg.cpio.gz': 'x'.repeat(100_000),
    'images/g[p]u/kernel': '',
    'images/g[p]u/notes': '',
    'images/captured/rootimg.cpio.gz': '',
  });
  finishCopycds(`${directory}${install}/rhels9/x86_64`);
  writeFiles(directory + tftp, {
    'xcat/osimage/gpu/kernel': '',
    'xcat/osimage/gpu/initrd-stateless.gz': '',
    'xcat/xnba/nodes/cn1': [
      `imgfetch -n kernel http://\${next-server}:80/tftpboot/xcat/osimage/gpu/kernel`,
      `imgargs kernel imgurl=http://10.0.0.100:80/${install}/images/g[p]u/rootimg.cpio.gz initrd=initrd`,
      'imgfetch -n initrd http://mirror/initrd',
    ].join('\n'),
    'pxelinux.cfg/cn2': ' KERNEL xcat/osimage/gpu/kernel\n APPEND initrd=xcat/osimage/gpu/initrd-stateless.gz quiet\n',
    'pxelinux.cfg/default': 'KERNEL menu.c32\n',
  });
  writeFiles(top, {
    install: `-> ${directory}${install}`,
    tftp: `-> ${directory}${tftp}`,
    'site/by variable': '',
    'site/current.tmpl': '-> v2/gpu.tmpl',
    'site/v2/gpu.tmpl': `#INCLUDE:#ENV:SITE#/pre.sh#\n#INCLUDE:${top}/site/nodes/#TABLE:nodelist:$NODE:node#.part#\n`,
    'site/pre.sh': '#INCLUDE:#TABLE:site:key=installdir:value#/postscripts/syslog#',
    'site/nodes/cn1.part': '',
    'site/partitions.sh': '',
    'site/postinstall': '',
    'site/gpu.synclist': `$SITE/etc/*.conf ${top}/site/keys/ -> /etc/\n${top}/site/none* -> /etc/\n`,
    'site/etc/a.conf': '',
    'site/etc/unnamed': '',
    'site/keys/key': '',
    'site/of-profile': '',
    'site/of-disabled-row': '',
    'site/callback.pm': '',
    'mirror/repodata': '',
  });
  const system = { osvers: 'rhels9', osarch: 'x86_64', provmethod: 'netboot' };
  const pkgdir = `${install}/rhels9/x86_64,${install}/rhels9/x86_64/AppStream,http://mirror/updates`;
  const tables: TableRows = {
    site: [
      { key: 'installdir', value: install },
      { key: 'tftpdir', value: tftp },
    ],
    osimage: [
      { imagename: 'gpu', ...system, environvar: `SITE=${top}/site`, synclists: `${top}/site/gpu.synclist` },
      { imagename: 'captured', ...system },
      { imagename: 'of-copycds', ...system, profile: 'service' },
    ],
    linuximage: [
      {
        ...{
          imagename: 'gpu',
          pkgdir,
          rootimgdir: `${install}/images/g[p]u`,
          pkglist: `${install}/custom/gpu.pkglist`,
        },
        ...{ template: `${top}/site/current.tmpl`, partitionfile: `s:${top}/site/partitions.sh` },
        postinstall: `${top}/site/postinstall --fast`,
        driverupdatesrc: `rpm:${install}/rhels9/x86_64/AppStream/driver.rpm`,
      },
      { imagename: 'captured', rootimgdir: `${install}/images/captured` },
      {
        imagename: 'of-copycds',
        pkgdir,
        rootimgdir: `${install}/netboot/service`,
        otherpkgdir: `${install}/post/none`,
      },
      { imagename: 'off', template: `${top}/site/of-disabled-row`, pkglist: '/absent', disable: '1' },
    ],
    nodetype: [{ node: 'cn1', provmethod: 'gpu' }],
    postscripts: [{ node: 'xcatdefaults', postscripts: 'syslog -v /var/log|cat' }],
    prescripts: [{ node: 'cn1', begin: 'install:own|netboot:own a:b' }],
    notification: [{ filename: `${top}/site/callback.pm` }],
  };
  return { top, directory, install, tftp, tables };
}
