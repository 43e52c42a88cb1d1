import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Test, test } from 'tap';
import { isNewerThan } from '../../../../lib/host/package-versions';
import { Deadline } from '../../../../lib/ocf/deadline';
import { savedStateIn } from '../../../../lib/resources/saved-state/saved-state';
import { isUpdateDue } from '../../../../lib/resources/services/packaged-files/schedule';
import { updateSharedFiles } from '../../../../lib/resources/services/packaged-files/update';
import { recordAttachedDataSet } from '../../../../lib/xcat/attached-data';
import { machine } from '../../agents/machine';

/** Times in seconds. Version N is built on day 10 N. A package is installed before this host joins the pair, unless that is `inPair`. */
const day = (number: number) => 1_700_000_000 + number * 86_400;
const inPair = Date.now() / 1000 + 86_400;

const xhrm = '/opt/xcat/share/xcat/scripts/xHRM';
const genesis = '/opt/xcat/share/xcat/netboot/genesis/x86_64';
const first = { '/install/changed': '1', '/install/dropped': '1', '/install/same': '1' };
const second = { '/install/changed': '2', '/install/new/added': '2', '/install/same': '1' };

function write(path: string, text: string, time: number): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  utimesSync(path, time, time);
}

const read = (...paths: string[]) => paths.map((path) => (existsSync(path) ? readFileSync(path, 'utf8') : undefined));
const served = () => read('/install/changed', '/install/dropped', '/install/new/added', '/install/same');

/** An active node whose shared files are those of version 1. */
function activeNode(t: Test, programs = {}) {
  const versions = new Map<string, number>();
  const host = machine(t, {
    files: { '/usr/bin/dpkg-query': '', '/var/lib/xcatha/set.json': '', '/var/lib/dpkg/status': '' },
    programs: {
      'dpkg-query': () => [...versions].map(([name, version]) => `${name} ${version} ${name} installed\n`).join(''),
      dpkg: ([, one, , other]) => ({ code: Number(one) > Number(other) ? 0 : 1 }),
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
    isDue: () => isUpdateDue(state),
    update: (withImages = true) => updateSharedFiles(state, withImages, () => undefined),
    /** Installs a package as on a passive node. */
    install(version: number, files: Record<string, string>, installed = day(10 * version + 5), name = 'xcat') {
      versions.set(name, version);
      const sums = Object.entries(files).map(([path, text]) => {
        write(path.replace(/^\/(install|tftpboot)/, '$&.xcatha-local'), text, day(10 * version));
        return `${createHash('md5').update(text).digest('hex')}  ${path.slice(1)}\n`;
      });
      write(`/var/lib/dpkg/info/${name}.md5sums`, sums.join(''), day(10 * version));
      write(`/var/lib/dpkg/info/${name}.list`, '', installed);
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

test('rpm is asked about the first of epoch, version and release that differs', async (t) => {
  machine(t, { programs: { rpm: (_args, _input, env) => `${Math.sign(Number(env.OWN) - Number(env.OTHER))}\n` } });
  const own = { name: 'xCAT', manager: 'rpm', version: '1:2.5-3', installed: 0 } as const;
  const others = ['0:9-9', '1:2.4-9', '1:2.5-2', '1:2.5-3', '1:2.6-1'];
  const answers = await Promise.all(others.map((other) => isNewerThan(own, other, Deadline.in(60_000))));
  t.strictSame(answers, [true, true, true, false, false]);
});
