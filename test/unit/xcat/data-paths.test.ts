import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { findingText } from '../../../lib/findings/finding';
import {
  hostOnlyFiles,
  type UnsharedPath,
  unmovedFiles,
  unsharedPaths,
} from '../../../lib/inspection/facts/unshared-paths';
import { type UnsharedFacts, unsharedFindings, unsharedPathsFinding } from '../../../lib/inspection/rules/data';
import { Deadline } from '../../../lib/ocf/deadline';
import type { Row } from '../../../lib/xcat/client';
import { configuredPaths } from '../../../lib/xcat/data-paths';

const placesIn = (tables: Record<string, Row[]>) => configuredPaths(async (table) => tables[table] ?? []);

test("the paths that xCAT's tables refer to are collected", async (t) => {
  const places = await placesIn({
    site: [
      { key: 'tftpdir', value: '/srv/tftp/' },
      { key: 'tftpflags', value: '-v -l -s /srv/boot -m /etc/tftpmapfile4xcat.conf' },
      { key: 'binddir', value: '/srv/old', disable: '1' },
      { key: 'databaseloc', value: '/var/lib' },
    ],
    noderes: [{ node: 'rack1', tftpdir: '/srv//tftp' }],
    linuximage: [
      {
        imagename: 'gpu',
        pkgdir: '/srv/base, http://mirror/updates jammy main,file:///srv/url,/srv/more',
        partitionfile: 's:d:/root/disks.sh',
      },
    ],
  });
  t.strictSame(
    places.map(({ namedBy, path, kind }) => `${namedBy}: ${path} ${kind}`),
    [
      'site.tftpdir: /srv/tftp data',
      'site.tftpflags: /srv/boot data',
      'linuximage.pkgdir of gpu: /srv/base data',
      'linuximage.pkgdir of gpu: /srv/more data',
      'linuximage.partitionfile of gpu: /root/disks.sh moving',
    ],
  );
});

test('only an existing local directory of data counts as shareable, not a link, a file or iscsidir', async (t) => {
  const top = t.testdir({ shared: { image: {} }, image: {}, luns: {}, pkglist: '' });
  symlinkSync(join(top, 'image'), join(top, 'link'));
  const places = await placesIn({
    site: [
      { key: 'iscsidir', value: `${top}/luns` },
      { key: 'binddir', value: '/var/named/zones' },
    ],
    noderes: [{ node: 'rack1', tftpdir: `${top}/on-a-service-node` }],
    linuximage: [
      {
        imagename: 'a',
        rootimgdir: `${top}/image`,
        pkgdir: `${top}/link`,
        otherpkgdir: `${top}/gone`,
        pkglist: `${top}/pkglist`,
      },
      { imagename: 'b', rootimgdir: `${top}/shared/image`, template: '/opt/xcat/share/xcat/install/rh/compute.tmpl' },
    ],
  });
  const shared = { directory: '/proc/shared', paths: [`${top}/shared`], isAttached: false };
  const found = await unsharedPaths(places, shared, Deadline.in(60_000), [`${top}/shared`]);
  t.strictSame(
    found.map(({ path, found }) => `${path.slice(top.length)} ${found}`),
    ['/luns other', '/image data', '/link other', '/gone absent'],
  );
});

test('a link that leaves the shared data for something that this host lacks is named', async (t) => {
  const top = t.testdir({ shared: { install: { netboot: { el9: { x86_64: { plain: {} } } } } }, data: { file: '' } });
  const install = `${top}/shared/install`;
  symlinkSync(install, `${top}/install`);
  const links = {
    'netboot/img': `${top}/data/img`,
    'netboot/el9/x86_64/deep': `${top}/data/deep`,
    'netboot/loader': '/usr/share/no-such-loader',
    'netboot/present': `${top}/data/file`,
    'netboot/inside': 'removed',
    'netboot/loop': 'loop',
  };
  for (const [name, target] of Object.entries(links)) symlinkSync(target, `${install}/${name}`);
  const used = ['img', 'el9/x86_64/deep', 'el9/x86_64/deep/packages', 'el9/x86_64/plain', 'el9/x86_64/not-built'];
  const linuximage = used.map((name) => ({ imagename: name, rootimgdir: `${top}/install/netboot/${name}` }));
  const shared = { directory: `${top}/shared`, paths: [`${top}/install`], isAttached: true };
  const found = await unsharedPaths(await placesIn({ linuximage }), shared, Deadline.in(60_000), shared.paths);
  t.strictSame(
    found.map(({ namedBy, path, found }) => `${namedBy} ${path.replace(top, '')} ${found}`),
    [
      '/install/netboot/img /data/img absent',
      '/install/netboot/loader /usr/share/no-such-loader absent',
      '/install/netboot/el9/x86_64/deep /data/deep absent',
    ],
  );
});

test('running the set-up again is advised only for paths that it can share', async (t) => {
  const text = (path: string, found: UnsharedPath['found']) => {
    const place = { namedBy: 'site.tftpdir', path, isRemote: false, ...(found && { found }) };
    const finding = unsharedPathsFinding([place], { directory: '/shared', database: 'sqlite' });
    return finding && findingText(finding);
  };
  t.match(text('/srv/tftp', 'data'), /run xcatha-setup again on the active node/);
  t.match(text('/srv/tftp', 'absent'), /which does not exist on this node.*--share/);
  t.notMatch(text('/srv/J??rg', 'absent'), /does not exist/, 'xcatd has garbled that name');
  t.notMatch(text('/var/lib', 'data'), /again/);
});

test('named and included files outside the shared paths are found, and only data among them does not move', async (t) => {
  const top = t.testdir({ install: { own: '' }, site: { extra: '', motd: '', linked: '', bmc: '', old: '', lun: '' } });
  const includes = [`${top}/site/extra`, `${top}/site/gone`, 'own', 'link', '/usr/bin/env'];
  writeFileSync(`${top}/install/pkglist`, includes.map((path) => `#INCLUDE:${path}#\n`).join(''));
  symlinkSync(`${top}/site/linked`, `${top}/install/link`);
  const sources = [`${top}/site/motd`, `${top}/install/own`, '/etc/hosts'];
  writeFileSync(`${top}/site/synclist`, sources.map((path) => `${path} -> /etc/\n`).join(''));
  const tables = {
    linuximage: [{ imagename: 'a', pkglist: `${top}/install/pkglist` }],
    osimage: [{ imagename: 'a', synclists: `${top}/site/synclist` }],
    iscsi: [{ node: 'cn1', file: `${top}/site/lun` }],
    firmware: [
      { node: 'cn1', cfgfile: `${top}/site/bmc` },
      { node: 'cn2', cfgfile: `${top}/site/old`, disable: '1' },
    ],
  };
  const shared = (...paths: string[]) => ({ directory: '/proc/shared', paths, isAttached: false });
  t.strictSame(
    hostOnlyFiles(tables, shared(`${top}/install`)).map(({ namedBy, path }) =>
      `${namedBy}: ${path}`.replaceAll(top, ''),
    ),
    [
      'include in /install/pkglist: /site/extra',
      'include in /install/pkglist: /site/linked',
      'firmware.cfgfile of cn1: /site/bmc',
      'iscsi.file of cn1: /site/lun',
    ],
  );
  t.match(unmovedFiles(tables, shared(`${top}/install`)), [{ path: `${top}/site/lun` }]);
  t.strictSame(hostOnlyFiles(tables, shared(`${top}/install`, `${top}/site`)), []);
});

test("the first node's plan lists the files that stay on the host, except those that the run shares", async (t) => {
  const place = (namedBy: string, path: string) => ({ namedBy, path, isRemote: false, found: 'other' as const });
  const luns = place('site.iscsidir', '/srv/luns');
  const unshared: UnsharedFacts = {
    outside: { known: [luns] },
    hostFiles: { known: [luns, place('iscsi.file of cn1', '/srv/more')] },
    webFiles: { known: ['/srv/site.conf'] },
    mentions: { known: { files: [], unsearched: [] } },
  };
  const texts = (facts: UnsharedFacts, ...shares: string[]) =>
    unsharedFindings(facts, { directory: '/shared', database: 'sqlite', shares }).map(findingText);
  t.match(texts(unshared), [
    /data: site.iscsidir leads to \/srv\/luns; iscsi.file of cn1 leads to \/srv\/more\W.*--share/,
    /web server's .*: \/srv\/site.conf\W.*copy them to the other node/,
  ]);
  t.strictSame(texts(unshared, '/srv'), []);
  const mentions = { known: { files: ['/install/postscripts/site'], unsearched: ['/tftpboot'] } };
  t.match(texts({ ...unshared, mentions }, '/srv', '/home'), [
    /not corrected: \/install\/postscripts\/site\W.*virtual address/,
    /no time to search all of \/tftpboot/,
  ]);
  t.match(texts({ ...unshared, hostFiles: { why: 'no answer' } }, '/srv', '/home'), [
    /may stay on this host: no answer/,
  ]);
});
