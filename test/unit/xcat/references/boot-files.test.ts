import {
  chmodSync,
  linkSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, relative } from 'node:path';
import { type Test, test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import {
  bootFilePaths,
  collectUndoData,
  findBootFiles,
  replaceServersInFiles,
  restoreBootFiles,
} from '../../../../lib/xcat/references/boot-files';
import { addressing, secondVip, vip } from './samples';

const { exchange } = addressing;
const work = { progress: () => {} };
const pxe = '#install rhels9\n APPEND imgurl=http://10.88.0.1:80//install/x XCAT=mn1:3001 NODE=cn1\n';

function site(t: Test) {
  const top = t.testdir({
    tftp: {
      'pxelinux.cfg': { cn1: pxe, cn11: 'XCAT=10.88.0.11:3001', mn2: 'ip=10.88.0.2 XCAT=10.88.0.1:3001' },
      xcat: { xnba: { nets: { '10.89.0.0_24': 'xcatd=10.89.0.1:3001' } } },
      boot: { grub2: { 'grub2.x86_64': Buffer.from('\0 10.88.0.1 '), mn2: 'ip=10.88.0.2' } },
      petitboot: { cn2: 'kernel http://10.88.0.1:80/k' },
      'switch.cfg': 'logging 10.88.0.1',
    },
    install: { autoinst: { cn1: Buffer.from('# \xe9\r\nurl http://mn1/\r\n', 'latin1'), cn3: 'ssh-rsa AA root@mn1' } },
    local: { petitboot: { cn9: 'kernel http://10.88.0.1:80/k' } },
  });
  const path = (name: string) => join(top, name);
  symlinkSync('cn1', path('tftp/pxelinux.cfg/0A58000B'));
  linkSync(path('tftp/petitboot/cn2'), path('tftp/0A58000C'));
  linkSync(path('tftp/boot/grub2/mn2'), path('tftp/boot/grub2/grub.cfg-0A580002'));
  chmodSync(path('install/autoinst/cn1'), 0o640);
  const tables = {
    site: [
      { key: 'tftpdir', value: path('tftp/') },
      { key: 'installdir', value: path('install') },
    ],
    noderes: [{ node: 'cn9', tftpdir: path('local') }],
  };
  const find = () =>
    findBootFiles(bootFilePaths(tables, [path('tftp'), path('install')]), exchange, Deadline.in(60_000));
  return { top, path, find, text: (name: string) => readFileSync(path(name), 'latin1') };
}

test("xCAT's shared text files that name a host as a server are found", async (t) => {
  const { top, find } = site(t);
  t.same((await find()).map((path) => relative(top, path)).sort(), [
    'install/autoinst/cn1',
    'tftp/0A58000C',
    'tftp/petitboot/cn2',
    'tftp/pxelinux.cfg/cn1',
    'tftp/pxelinux.cfg/mn2',
    'tftp/xcat/xnba/nets/10.89.0.0_24',
  ]);
});

test('only the servers change: other bytes, modes and links stay', async (t) => {
  const { path, find, text } = site(t);
  await replaceServersInFiles(await find(), exchange, work);
  t.equal(text('tftp/pxelinux.cfg/cn1'), pxe.replace('10.88.0.1', vip).replace('mn1', vip));
  t.equal(text('tftp/pxelinux.cfg/mn2'), `ip=10.88.0.2 XCAT=${vip}:3001`);
  t.equal(text('tftp/xcat/xnba/nets/10.89.0.0_24'), `xcatd=${secondVip}:3001`);
  t.equal(text('install/autoinst/cn1'), `# \xe9\r\nurl http://${vip}/\r\n`);
  t.equal(statSync(path('install/autoinst/cn1')).mode & 0o777, 0o640);
  t.equal(readlinkSync(path('tftp/pxelinux.cfg/0A58000B')), 'cn1');
  t.equal(statSync(path('tftp/0A58000C')).ino, statSync(path('tftp/petitboot/cn2')).ino);
  t.same(await find(), []);
});

test('an interrupted replacement is resumed', async (t) => {
  const { find } = site(t);
  const stop = new AbortController();
  const progress = (text: string) => text.startsWith('boot file 3 ') && stop.abort();
  await t.rejects(replaceServersInFiles(await find(), exchange, { progress, stop: stop.signal }));
  t.equal((await find()).length, 3);
  await replaceServersInFiles(await find(), exchange, work);
  t.same(await find(), []);
});

test('an undo restores the servers, and never the former state of a node', async (t) => {
  const { path, find, text } = site(t);
  const files = await find();
  const words = collectUndoData(files, exchange);
  await replaceServersInFiles(files, exchange, work);
  writeFileSync(path('tftp/petitboot/cn2'), '#boot\n');
  for (const _attempt of [1, 2]) await restoreBootFiles(words, work);
  t.equal(text('tftp/pxelinux.cfg/cn1'), pxe);
  t.equal(text('tftp/0A58000C'), '#boot\n');
});

test('more files than fit on a command line are searched', async (t) => {
  const { path } = site(t);
  // 6 MiB is the most that Linux takes. A long path gets there with few files.
  const deep = path(`tftp/${`${'d'.repeat(250)}/`.repeat(14)}`);
  mkdirSync(deep, { recursive: true });
  const links = Array.from({ length: 2000 }, (_, index) => join(deep, (0x0a580000 + index).toString(16)));
  for (const link of links) linkSync(path('tftp/petitboot/cn2'), link);
  t.equal((await findBootFiles(links, exchange, Deadline.in(60_000))).length, links.length);
  t.same(
    await findBootFiles([path('tftp/xcat/gone'), path('install/autoinst/cn3')], exchange, Deadline.in(60_000)),
    [],
  );
});

test("the scripts of iPXE and of a loader in an unknown directory are found, and the site's own files are not", async (t) => {
  const kernel = 'imgfetch -n kernel http://10.88.0.1/tftpboot/xcat';
  const scripts = {
    nodes: { cn1: `#!gpxe\n#netboot a-b\n${kernel}/k\n`, 'cn1.uefi': `#!gpxe\n${kernel}/k\n` },
    nets: { '10.88.0.0_24': `#!gpxe\n${kernel}/genesis.kernel.x86_64 xcatd=10.88.0.1:3001\n` },
  };
  const own = { 'menu.ipxe': `#!ipxe\n#rescue\n${kernel}/k\n`, cafe: 'logging 10.88.0.1' };
  const top = t.testdir({ xcat: { ipxe: scripts, next: structuredClone(scripts) }, own });
  const places = bootFilePaths({ site: [{ key: 'tftpdir', value: top }] }, [top]);
  const found = await findBootFiles(places, exchange, Deadline.in(60_000));
  t.strictSame(
    found.map((path) => relative(top, path)),
    ['ipxe', 'next'].flatMap((loader) =>
      ['nets/10.88.0.0_24', 'nodes/cn1', 'nodes/cn1.uefi'].map((name) => `xcat/${loader}/${name}`),
    ),
  );
});
