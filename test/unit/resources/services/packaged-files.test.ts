import { createHash } from 'node:crypto';
import {
  existsSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { type Test, test } from 'tap';
import { changeStamp } from '../../../../lib/host/files/fingerprint';
import { isNewerThan } from '../../../../lib/host/package-versions';
import { Deadline } from '../../../../lib/ocf/deadline';
import { savedStateIn } from '../../../../lib/resources/saved-state/saved-state';
import { savedFiles } from '../../../../lib/resources/services/data/saved-files';
import { isUpdateDue } from '../../../../lib/resources/services/packaged-files/schedule';
import { updateSharedFiles } from '../../../../lib/resources/services/packaged-files/update';
import { vipState } from '../../../../lib/resources/vip/state';
import { recordAttachedDataSet } from '../../../../lib/xcat/attached-data';
import { thisDistribution } from '../../../../lib/xcat/distribution';
import { machine } from '../../agents/machine';
import { replaceMethod } from '../../replace-method';

/** Times in seconds. Version N is built on day 10 N. A package is installed before this host joins the pair, unless that is `inPair`. */
const day = (number: number) => 1_700_000_000 + number * 86_400;
const inPair = Date.now() / 1000 + 86_400;

const xhrm = '/opt/xcat/share/xcat/scripts/xHRM';
const genesis = '/opt/xcat/share/xcat/netboot/genesis/x86_64';
const openEmbedded = '/opt/xcat/share/xcat/netboot/genesis-openembedded/x86_64';
const first = { '/install/changed': '1', '/install/dropped': '1', '/install/same': '1' };
const second = { '/install/changed': '2', '/install/new/added': '2', '/install/same': '1' };

const isLink = (text: string) => text.startsWith('-> ');

/** The text `-> target` makes a symbolic link. */
function write(path: string, text: string, time: number): void {
  mkdirSync(dirname(path), { recursive: true });
  rmSync(path, { force: true, recursive: true });
  if (isLink(text)) symlinkSync(text.slice(3), path);
  else writeFileSync(path, text);
  lutimesSync(path, time, time);
}

/** What is at each path, in the form that `write` takes. */
function entries(...paths: string[]): (string | undefined)[] {
  return paths.map((path) => {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats?.isSymbolicLink()) return `-> ${readlinkSync(path)}`;
    return stats?.isDirectory() ? 'directory' : stats && readFileSync(path, 'utf8');
  });
}

const withParents = (path: string): string[] => (path === '/' ? ['/.'] : [...withParents(dirname(path)), path]);

const read = (...paths: string[]) => paths.map((path) => (existsSync(path) ? readFileSync(path, 'utf8') : undefined));
const served = () => read('/install/changed', '/install/dropped', '/install/new/added', '/install/same');

/** An active node whose shared files are those of version 1. */
function activeNode(t: Test, programs = {}) {
  const versions = new Map<string, number>();
  const listed = new Map<string, string[]>();
  const host = machine(t, {
    files: { '/usr/bin/dpkg-query': '', '/var/lib/xcatha/set.json': '', '/var/lib/dpkg/status': '' },
    programs: {
      'dpkg-query': () => [...versions].map(([name, version]) => `${name} ${version} ${name} installed\n`).join(''),
      dpkg: ([, one, , other]) => ({ code: Number(one) > Number(other) ? 0 : 1 }),
      unshare: () => undefined,
      tabdump: ([table]) => `rows of ${table}`,
      ...programs,
    },
  });
  const attachments = ['/install', '/tftpboot'].map((path) => ({ path, source: `/shared${path}` }));
  for (const { path, source } of attachments) {
    mkdirSync(source, { recursive: true });
    symlinkSync(source, path);
  }
  recordAttachedDataSet('xcat-shareddata', { directory: '/shared', attachments, since: 1 });
  for (const [path, text] of Object.entries(first)) write(path, text, day(10));
  const state = savedStateIn('/shared', Deadline.in(60_000));
  return {
    host,
    /** What the first set-up saves of the packages. */
    setUp: (isRestore = false) =>
      savedFiles.find(({ records }) => records?.includes('packaged-files'))?.saveInitial?.({}, state, !isRestore, []),
    /** Turns the record into the one that 0.13.0 would have written. */
    async recordWithoutLinks() {
      const { packages } = await state.read('packaged-files');
      for (const one of Object.values(packages)) delete one.links;
      await state.write('packaged-files', { packages, stamps: [changeStamp(statSync('/var/lib/dpkg/status'))] });
    },
    state,
    isDue: () => isUpdateDue(state),
    update: (withImages = true) => updateSharedFiles(state, withImages, () => undefined),
    /** Installs a package as on a passive node. */
    install(version: number, files: Record<string, string>, installed = day(10 * version + 5), name = 'xcat') {
      versions.set(name, version);
      const own = (path: string) => path.replace(/^\/(install|tftpboot)/, '$&.xcatha-local');
      for (const path of listed.get(name) ?? []) rmSync(own(path), { force: true });
      listed.set(name, Object.keys(files));
      const sums = Object.entries(files).map(([path, text]) => {
        write(own(path), text, day(10 * version));
        return isLink(text) ? '' : `${createHash('md5').update(text).digest('hex')}  ${path.slice(1)}\n`;
      });
      const list = [...new Set(Object.keys(files).flatMap(withParents))];
      write(`/var/lib/dpkg/info/${name}.md5sums`, sums.join(''), day(10 * version));
      write(`/var/lib/dpkg/info/${name}.list`, `${list.join('\n')}\n`, installed);
      writeFileSync('/var/lib/dpkg/status', '.', { flag: 'a' });
    },
  };
}

/** The same, with a record of version 1, and version 2 installed on day 25. */
async function upgradedNode(t: Test) {
  const node = activeNode(t);
  node.install(1, first);
  await node.update();
  node.install(2, second);
  return node;
}

test('an upgrade adds, replaces and removes files, and keeps the former ones', async (t) => {
  const { update, isDue } = await upgradedNode(t);
  write('/install/changed', 'edited before', day(24));
  write('/install/same', 'edited', day(24));
  t.ok(await isDue());
  t.strictSame(await update(), []);
  t.strictSame(served(), ['2', undefined, '2', 'edited']);
  const kept = '/shared/.xcatha/kept/xcat-2/install';
  t.strictSame(read(`${kept}/changed`, `${kept}/dropped`), ['edited before', '1']);
  t.notOk(await isDue());
});

test('what the site has written after the upgrade stays', async (t) => {
  const { update } = await upgradedNode(t);
  for (const name of ['changed', 'dropped', 'new/added']) write(`/install/${name}`, 'own', day(26));
  t.strictSame(await update(), []);
  t.strictSame(served(), ['own', 'own', 'own', '1']);
});

test('an older host takes nothing back, and its later upgrade keeps edits and deletions', async (t) => {
  const { update, install, isDue } = await upgradedNode(t);
  await update();
  install(1, first, day(26));
  await update();
  t.strictSame(served(), ['2', undefined, '2', '1']);
  t.notOk(await isDue());
  write('/install/changed', 'own', day(27));
  rmSync('/install/new/added');
  install(2, second, day(28));
  await update();
  t.strictSame(served(), ['own', undefined, undefined, '1']);
});

test('after a downgrade on the active node, the same upgrade arrives again', async (t) => {
  const { update, install } = await upgradedNode(t);
  await update();
  install(1, first, day(26));
  write('/install/changed', '1', day(10));
  await update();
  install(2, second, day(27));
  await update();
  t.strictSame(read('/install/changed'), ['2']);
});

test('a file that has moved to another package stays', async (t) => {
  const { update, install } = await upgradedNode(t);
  install(1, { '/install/dropped': '1' }, day(25), 'xcat-other');
  await update();
  t.strictSame(read('/install/dropped'), ['1']);
});

test('without a record, files that are older than the package are replaced', async (t) => {
  const { update, install } = activeNode(t);
  write('/install/same', 'edited since the build', day(21));
  install(2, second);
  t.strictSame(await update(), []);
  t.strictSame(served(), ['2', '1', '2', 'edited since the build']);
});

test("a host that has joined with the same packages undoes none of the site's changes", async (t) => {
  const { update, install } = activeNode(t);
  write('/install/changed', 'own', day(11));
  rmSync('/install/dropped');
  install(1, first);
  await update();
  t.strictSame(served(), ['own', undefined, undefined, '1']);
});

test("the copies that the packages' scripts make are updated too", async (t) => {
  const { update, install } = activeNode(t);
  const copies = ['/install/postscripts/xHRM', '/tftpboot/boot/grub2/grub2.ppc'];
  for (const path of copies) write(path, '1', day(21));
  install(2, { [xhrm]: '2', '/tftpboot/boot/grub2/powerpc-ieee1275/core.elf': '2' }, inPair);
  await update();
  t.strictSame(read(...copies), ['2', '2']);
});

test('a failure at any step loses nothing, and the next run finishes', async (t) => {
  for (const step of ['write /install/changed', 'write /install/new/added', 'remove /install/dropped']) {
    await t.test(step, async (t) => {
      const { update, host, isDue } = await upgradedNode(t);
      host.refuse(step);
      t.match(await update(), [/^\/install\/.*i\/o error/]);
      t.ok(await isDue());
      host.refuse();
      t.strictSame(await update(), []);
      t.strictSame(served(), ['2', undefined, '2', '1']);
      t.strictSame(read('/shared/.xcatha/kept/xcat-2/install/changed'), ['1']);
    });
  }
});

test("a file that was changed on this host is not installed as the package's", async (t) => {
  const { update } = await upgradedNode(t);
  write('/install.xcatha-local/changed', 'own', day(26));
  t.match(await update(), [/^\/install\/changed: this host has lost the file of xcat/]);
  write('/install/changed', 'own', day(24));
  t.strictSame(await update(), [], 'but an edit that both copies have is meant to stay');
  t.strictSame(read('/install/changed'), ['own']);
});

test("mknb's results arrive later, except scripts that are the site's or name the host", async (t) => {
  const scripts = { main: 'genesis 10.0.0.100', other: 'genesis 10.9.0.1', edited: 'genesis', custom: 'genesis' };
  let stderr = 'gzip: stdout: No space left on device';
  const { update, install, isDue } = activeNode(t, {
    ip: () => JSON.stringify([{ ifname: 'eth1', addr_info: [{ family: 'inet', local: '10.9.0.1', prefixlen: 24 }] }]),
    unshare: (args: string[]) => {
      const made = { 'genesis.fs.x86_64.gz': '2', 'genesis.kernel.x86_64': '2', ...scripts };
      for (const [name, text] of Object.entries(made)) write(`${args.at(-3)}/xcat/${name}`, text, inPair);
      return { code: 0, stderr };
    },
  });
  const image = '/tftpboot/xcat/genesis.fs.x86_64.lzma';
  const paths = Object.keys(scripts).map((name) => `/tftpboot/xcat/${name}`);
  for (const path of [image, ...paths]) write(path, 'genesis 1', day(15));
  write('/tftpboot/xcat/edited', 'genesis quiet', day(26));
  write('/tftpboot/xcat/custom', 'localboot', day(15));
  install(2, { [`${genesis}/kernel`]: '2' }, day(25), 'xcat-genesis-base-amd64');
  t.strictSame(await update(false), []);
  t.match(await update(), [/^mknb x86_64: .*No space left/]);
  t.strictSame([...read(image), await isDue()], ['genesis 1', true]);
  // As mknb prints it where sh is dash.
  stderr = 'sh: 1: shopt: not found';
  t.strictSame(await update(), []);
  t.strictSame(read(image, ...paths), ['2', scripts.main, 'genesis 1', 'genesis quiet', 'localboot']);
  t.notOk(await isDue());
});

const loaders = '/tftpboot/xcat/ipxe';
const below = (files: Record<string, string>) =>
  Object.fromEntries(Object.entries(files).map(([name, text]) => [`${loaders}/${name}`, text]));

/** An active node whose shared files and record are those of version 1 of ipxe-xcat, with version 2 installed. */
async function upgradedLoaders(t: Test, former: Record<string, string>, next: Record<string, string>) {
  const node = activeNode(t);
  for (const [path, text] of Object.entries(below(former))) write(path, text, day(10));
  node.install(1, below(former), day(15), 'ipxe-xcat');
  await node.update();
  node.install(2, below(next), day(25), 'ipxe-xcat');
  return node;
}

test("a new package's links arrive with its files, also from a host that had it before it joined", async (t) => {
  const { update, install } = await upgradedNode(t);
  await update();
  const files = below({ 'x86/shim': '1', 'x86/first': '-> shim', sb: '-> x86', absolute: '-> /tftpboot/missing' });
  install(1, files, day(15), 'ipxe-xcat');
  t.strictSame(await update(false), []);
  t.strictSame(entries(...Object.keys(files)), Object.values(files));
});

const changesOfLinks = {
  'a link gets another target': [
    { a: '1', b: '2', boot: '-> a' },
    { a: '1', b: '2', boot: '-> b' },
  ],
  'a link is dropped': [
    { a: '1', 'x/a': '1', boot: '-> a', sb: '-> x' },
    { a: '1', 'x/a': '1' },
  ],
  'a file becomes a link': [{ boot: '1' }, { a: '1', boot: '-> a' }],
  'a link becomes a file': [
    { a: '1', boot: '-> a' },
    { a: '1', boot: '1' },
  ],
  'a directory becomes a link': [{ 'sb/deep/a': '1' }, { 'x/deep/a': '1', sb: '-> x' }],
  'a link becomes a directory': [
    { 'x/a': '1', 'x/b': '1', sb: '-> x' },
    { 'x/a': '1', 'x/b': '1', 'sb/a': '1', 'sb/b': '2' },
  ],
};

for (const [change, [former, next]] of Object.entries(changesOfLinks)) {
  test(`${change}, also if the update is repeated after a crash`, async (t) => {
    const { update, state } = await upgradedLoaders(t, former, next);
    const record = await state.read('packaged-files');
    const isGone = (name: string) =>
      !Object.keys(next).some((other) => `${other}/`.startsWith(`${name}/`) || name.startsWith(`${other}/`));
    const dropped = Object.keys(former).filter(isGone);
    for (const run of ['first run', 'second run']) {
      await state.write('packaged-files', record);
      t.strictSame(await update(), [], run);
      t.strictSame(entries(...Object.keys(below(next))), Object.values(next), run);
      t.strictSame(entries(...dropped.map((name) => `${loaders}/${name}`)).filter(Boolean), [], run);
    }
  });
}

test("the site's own links and directories stay, and nothing is written through them", async (t) => {
  const former = { 'x/a': '1', pinned: '-> x', same: '-> x', sb: '-> x', 'old/a': '1' };
  const next = { 'x/a': '1', pinned: '-> y', same: '-> x', 'sb/a': '2', old: '-> x' };
  const { update } = await upgradedLoaders(t, former, next);
  const own = below({ pinned: '-> own', same: '-> own', sb: '-> own', 'old/notes': 'own' });
  write(`${loaders}/own/a`, 'own', day(11));
  for (const [path, text] of Object.entries(own)) write(path, text, day(26));
  t.strictSame(await update(), []);
  t.strictSame(entries(...Object.keys(own), `${loaders}/own/a`), [...Object.values(own), 'own']);
});

test("a link that was changed on this host is not installed as the package's", async (t) => {
  const { update } = await upgradedLoaders(t, { a: '1', boot: '-> a' }, { a: '2', boot: '-> a' });
  write('/tftpboot.xcatha-local/xcat/ipxe/boot', '-> own', day(26));
  t.strictSame(await update(), []);
  t.strictSame(entries(`${loaders}/boot`), ['-> a']);
});

test('a package that 0.13.0 has recorded gets its missing and outdated links, once', async (t) => {
  const links = { added: '-> a', chained: '-> added', changed: '-> a', pinned: '-> a', unused: '-> deleted' };
  const { update, isDue, recordWithoutLinks, install } = await upgradedLoaders(
    t,
    {},
    { a: '2', deleted: '2', ...links },
  );
  await update();
  await recordWithoutLinks();
  for (const name of ['deleted', ...Object.keys(links)]) rmSync(`${loaders}/${name}`, { force: true });
  write(`${loaders}/changed`, '-> old', day(10));
  write(`${loaders}/pinned`, '-> own', day(21));
  t.ok(await isDue());
  t.strictSame(await update(false), []);
  t.strictSame(entries(...Object.keys(below(links))), ['-> a', '-> added', '-> a', '-> own', undefined]);
  t.notOk(await isDue());
  rmSync(`${loaders}/added`);
  install(1, {}, day(30), 'xcat-other');
  await update();
  t.strictSame(entries(`${loaders}/added`), [undefined]);
});

test("rpm's links arrive with the targets that it has recorded", async (t) => {
  const rpm = (args: string[]) => {
    if (args.some((word) => word.includes('EPOCHNUM'))) return `ipxe-xcat 0:2.0.0-1 ${day(25)}\n`;
    if (args.includes('--all')) return 'bash\nipxe-xcat\n';
    const line = (name: string, target = '') => `ipxe-xcat ${day(25)} ${day(20)} ${loaders}/${name}\t${target}\n`;
    return args.some((word) => word.includes('FILELINKTOS')) ? line('x86') + line('secure boot', 'x86') : 'ipxe-xcat\n';
  };
  const { update } = activeNode(t, { rpm });
  replaceMethod(t, thisDistribution(), 'family', 'rhel');
  await update();
  write('/usr/bin/rpm', '', day(1));
  t.strictSame(await update(), []);
  t.strictSame(entries(`${loaders}/secure boot`, `${loaders}/x86`), ['-> x86', undefined]);
});

test("the first set-up records the files as the site's, whatever their times, until the package changes them", async (t) => {
  const { update, install, setUp, isDue } = activeNode(t);
  install(1, first);
  for (const name of ['changed', 'same']) write(`/install/${name}`, 'patched', day(5));
  rmSync('/install/dropped');
  await setUp();
  t.notOk(await isDue());
  install(1, first, day(16));
  await update();
  t.strictSame(served(), ['patched', undefined, undefined, 'patched']);
  install(2, second);
  await update();
  t.strictSame(served(), ['2', undefined, '2', 'patched']);
});

test('a patched file that 0.13.0 has reported as lost on the first host stays, and its package is recorded', async (t) => {
  const { update, install, state, isDue } = activeNode(t);
  install(1, first);
  for (const top of ['/install', '/install.xcatha-local']) write(`${top}/changed`, 'patched', day(5));
  await state.write('packaged-files', { packages: {}, stamps: [] });
  t.strictSame([await update(), await isDue(), ...read('/install/changed')], [[], false, 'patched']);
});

test("a restore keeps the backup's record, so that newer packages arrive", async (t) => {
  const { update, setUp, state } = await upgradedNode(t);
  await state.write('site', {});
  await setUp(true);
  await update();
  t.strictSame(served(), ['2', undefined, '2', '1']);
});

/** An active node with data of xCAT 2.19.2, on which `xcatconfig -u` gives `result`. */
async function migratingNode(t: Test) {
  const xcatconfig = { runs: 0, result: {} };
  const node = activeNode(t, {
    unshare() {
      xcatconfig.runs++;
      return xcatconfig.result;
    },
  });
  const install = (version: number, release: string, installed?: number) => {
    node.install(version, version === 1 ? first : second, installed);
    write('/opt/xcat/lib/perl/xCAT/Version.pm', `'Version ' . '${release}'`, day(1));
  };
  write('/shared/.xcatha/manifest.json', JSON.stringify({ layout: 1, set: 'a', xcatVersion: '2.19.2' }), day(1));
  install(1, '2.19.2');
  await node.update();
  return { ...node, install, xcatconfig };
}

test('the tables are migrated once for an upgrade, after the start, and never by an older host', async (t) => {
  const { update, install, isDue, xcatconfig } = await migratingNode(t);
  install(2, '2.20.1');
  await update(false);
  t.strictSame([xcatconfig.runs, await isDue(), ...read('/install/changed')], [0, true, '2']);
  install(1, '2.19.2');
  await update();
  t.equal(xcatconfig.runs, 0);
  install(2, '2.20.1');
  await update();
  t.strictSame([xcatconfig.runs, await isDue()], [1, false]);
  t.strictSame(read('/shared/.xcatha/kept/xcatconfig-2.20.1/policy.csv'), ['rows of policy']);
  install(2, '2.20.1', day(30));
  await update();
  t.equal(xcatconfig.runs, 1, 'the upgrade of the other host');
  install(3, '2.20.1');
  await update();
  t.equal(xcatconfig.runs, 2, 'a new package of the same release');
});

test('a package that is installed on the active node has migrated the tables itself', async (t) => {
  const { update, install, isDue, xcatconfig } = await migratingNode(t);
  install(2, '2.20.1', inPair);
  await update();
  t.strictSame([xcatconfig.runs, await isDue()], [0, false]);
});

test('the tables are not migrated while packages are being installed', async (t) => {
  const { update, install, isDue, xcatconfig, host } = await migratingNode(t);
  install(2, '2.20.1');
  host.systemd.begin('/usr/bin/dpkg', 777);
  write('/proc/777/fd/3', '-> /var/lib/dpkg/lock', day(1));
  t.strictSame([await update(), xcatconfig.runs, await isDue()], [[], 0, true]);
});

test('an upgrade that 0.13.0 has recorded gets its migration', async (t) => {
  const { update, install, recordWithoutLinks, state, xcatconfig } = await migratingNode(t);
  install(2, '2.20.1');
  await update();
  await recordWithoutLinks();
  await state.remove('migrated-tables');
  xcatconfig.runs = 0;
  await update();
  await update();
  t.equal(xcatconfig.runs, 1);
});

test('a migration that fails is reported and repeated, although xcatconfig exits with 0', async (t) => {
  const { update, install, isDue, xcatconfig } = await migratingNode(t);
  install(2, '2.20.1');
  xcatconfig.result = { stderr: 'Cannot open the site table\n' };
  t.strictSame(
    [await update(), await isDue()],
    [['migration of the tables by xcatconfig: Cannot open the site table'], true],
  );
  xcatconfig.result = { stderr: 'Smartmatch is deprecated\nCould not update the /etc/exports file.\n' };
  t.strictSame([await update(), await isDue()], [[], false]);
});

/** An active node with a legacy image, whose mknb writes what that of 2.20 does for an OpenEmbedded one. */
async function nodeWithGenesis(t: Test) {
  const addresses = ['10.0.0.1/24', '10.9.0.1/24', '10.9.0.100/24', '2001:db8::1/64'].map((text) => {
    const [local, prefix] = text.split('/');
    return { family: local.includes(':') ? 'inet6' : 'inet', local, prefixlen: Number(prefix) };
  });
  const node = activeNode(t, {
    ip: () => JSON.stringify([{ ifname: 'eth1', addr_info: addresses }]),
    unshare(args: string[]) {
      if (!args.join().includes('exec mknb')) return;
      const top = `${args.at(-3)}/xcat`;
      const shim = existsSync(`${top}/ipxe/x86_64-sb/shimx64.efi`) ? 'shim here\n' : '';
      const made = {
        'genesis.fs.x86_64.gz': 'OpenEmbedded',
        'genesis.exact-arch.x86_64': '',
        'ipxe/nets/main.uefi': `genesis 10.0.0.100\n${shim}`,
        'ipxe/nets/second': 'genesis xcatd=10.9.0.1:3001',
        'ipxe/nets/six': 'genesis xcatd=[2001:db8::1]:3001',
      };
      for (const [name, text] of Object.entries(made)) write(`${top}/${name}`, text, day(26));
    },
  });
  vipState.remember('xcat-vip-2', { address: { nic: 'eth1', ip: '10.9.0.100', prefix: 24 } });
  write('/tftpboot/xcat/genesis.fs.x86_64.gz', 'legacy', day(15));
  node.install(1, first);
  await node.update();
  node.install(2, { [`${openEmbedded}/kernel`]: '2' }, day(25), 'xcat-genesis-openembedded-x86-64');
  return { ...node, image: () => read('/tftpboot/xcat/genesis.fs.x86_64.gz')[0] };
}

test('an OpenEmbedded image arrives, and its scripts have the shim and only virtual addresses', async (t) => {
  const { update, install, image } = await nodeWithGenesis(t);
  install(2, below({ 'x86_64-sb/shimx64.efi': 'shim' }), day(25), 'ipxe-xcat');
  t.strictSame(await update(), []);
  t.equal(image(), 'OpenEmbedded');
  t.strictSame(read(...['main.uefi', 'second', 'six'].map((name) => `${loaders}/nets/${name}`)), [
    'genesis 10.0.0.100\nshim here\n',
    'genesis xcatd=10.9.0.100:3001',
    undefined,
  ]);
});

test('without a shim in the shared directory, no script names one', async (t) => {
  const { update } = await nodeWithGenesis(t);
  await update();
  t.strictSame(read(`${loaders}/nets/main.uefi`), ['genesis 10.0.0.100\n']);
});

test('an upgrade of xCAT renews the scripts of an OpenEmbedded image that has not changed', async (t) => {
  const { update, install } = await nodeWithGenesis(t);
  await update();
  rmSync(`${loaders}/nets/main.uefi`);
  install(2, second, day(30));
  await update();
  t.ok(existsSync(`${loaders}/nets/main.uefi`));
});

test('an OpenEmbedded image that 0.13.0 has passed over is installed, and a current one stays', async (t) => {
  const { update, recordWithoutLinks, image } = await nodeWithGenesis(t);
  await update();
  for (const [time, expected] of [
    [day(15), 'OpenEmbedded'],
    [day(26), 'former'],
  ] as const) {
    await recordWithoutLinks();
    write('/tftpboot/xcat/genesis.fs.x86_64.gz', 'former', time);
    await update();
    t.equal(image(), expected);
  }
});

test('a script from which 0.13.0 has dropped the shim gets it, unless the site has edited it', async (t) => {
  const { update, install, recordWithoutLinks } = await nodeWithGenesis(t);
  const script = `${loaders}/nets/main.uefi`;
  install(2, below({ 'x86_64-sb/shimx64.efi': 'shim' }), day(25), 'ipxe-xcat');
  await update();
  const repaired = async (text: string) => {
    await recordWithoutLinks();
    write(script, text, day(26));
    await update();
    return read(script)[0];
  };
  t.equal(await repaired('genesis 10.0.0.100\n'), 'genesis 10.0.0.100\nshim here\n');
  t.equal(await repaired('genesis 10.0.0.100 quiet\n'), 'genesis 10.0.0.100 quiet\n');
});

test('rpm is asked about the first of epoch, version and release that differs', async (t) => {
  machine(t, { programs: { rpm: (_args, _input, env) => `${Math.sign(Number(env.OWN) - Number(env.OTHER))}\n` } });
  const own = { name: 'xCAT', manager: 'rpm', version: '1:2.5-3', installed: 0 } as const;
  const others = ['0:9-9', '1:2.4-9', '1:2.5-2', '1:2.5-3', '1:2.6-1'];
  const answers = await Promise.all(others.map((other) => isNewerThan(own, other, Deadline.in(60_000))));
  t.strictSame(answers, [true, true, true, false, false]);
});
