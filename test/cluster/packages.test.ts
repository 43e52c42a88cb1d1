import { test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { check } from './support/check-results';
import { Site } from './support/site';

// xCAT is upgraded on each host while it is passive, and nothing is reinstalled or copied.

const scripts = '/install/postscripts';
const loaders = '/tftpboot/xcat/loader';
const genesis = '/opt/xcat/share/xcat/netboot/genesis/x86_64';
const limitMs = 240_000;

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

/** Installs a package whose files have the text of its version. `PATH=TARGET` is a symbolic link. */
async function install(node: LabNode, name: string, version: number, paths: readonly string[]): Promise<void> {
  const script = `name=$1 version=$2; shift 2; rm -rf /root/deb; mkdir -p /root/deb/DEBIAN; cd /root/deb
    printf 'Package: %s\\nVersion: %s\\nArchitecture: all\\nMaintainer: none\\nDescription: sample\\n' $name $version >DEBIAN/control
    for entry; do path=\${entry%=*}; mkdir -p ".\${path%/*}"
      if [ "$path" != "$entry" ]; then ln -s "\${entry#*=}" ".$path"; continue; fi
      echo $version >".$path"; chmod 755 ".$path"; md5sum "\${path#/}" >>DEBIAN/md5sums
    done
    find . -exec touch -h -d 202$version-01-01 {} +
    dpkg-deb --build . ../sample.deb; dpkg --install ../sample.deb`;
  await node.run(['sh', '-ec', script, 'sh', name, String(version), ...paths]);
}

async function installVersion(node: LabNode, version: number): Promise<void> {
  const names = ['changed', 'edited-before', 'edited-after', version === 1 ? 'dropped' : 'added'];
  await install(
    node,
    'xcat',
    version,
    names.map((name) => `${scripts}/${name}`),
  );
  const links = version === 1 ? ['boot=x86/first', 'dropped=x86'] : ['boot=x86/second', 'added=x86'];
  const inLoaders = ['x86/first', 'x86/second', ...links].map((name) => `${loaders}/${name}`);
  await install(node, 'loader-xcat', version, inLoaders);
  await install(node, 'xcat-genesis-base-amd64', version, [`${genesis}/kernel`, `${genesis}/fs/version`]);
}

/** Like xCAT's, it names the host's own address in the networks that have no virtual one. */
const mknb = `#!/bin/sh -e
[ ! -e /root/no-room ] || { echo 'cp: No space left on device' >&2; exit 1; }
mkdir -p /tftpboot/xcat/xnba/nets; cd /tftpboot/xcat
cp ${genesis}/kernel genesis.kernel.$1; cp ${genesis}/fs/version genesis.fs.$1.gz
echo "genesis xcatd=10.88.0.100:3001" >xnba/nets/10.88.0.0_24
echo "genesis xcatd=127.0.0.1:3001" >xnba/nets/127.0.0.0_8
`;

const text = async (node: LabNode, path: string) => (await node.exec(['cat', path])).stdout.trim();
const status = async (node: LabNode) => (await node.exec(['xcatha-setup', 'status'])).stdout.replace(/\s+/g, ' ');
const finding = async (node: LabNode, id: string) => (await check(node)).find((one) => one.id === id)?.state;

const hasRule = async (node: LabNode) => (await site.xcat(node, 'tabdump', 'policy')).includes('getadapter');
const deleteRule = (node: LabNode) => site.xcat(node, 'chtab', '-d', 'priority=4.9', 'policy');

test('a pair is set up, and keeps a patched postscript that is older than its package', async (t) => {
  site = await Site.fresh('packages', () => undefined);
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  for (const node of [mn1, mn2]) {
    await installVersion(node, 1);
    await node.writeFile('/usr/local/sbin/mknb', mknb, 0o755);
  }
  await mn1.run(['mknb', 'x86_64']);
  await mn1.run(['rm', '/tftpboot/xcat/xnba/nets/127.0.0.0_8']);
  await mn1.writeFile(`${scripts}/edited-before`, 'patched');
  await mn1.run(['touch', '-d', '2019-01-01', `${scripts}/edited-before`]);
  // Each migration of the tables puts this rule back.
  await deleteRule(mn1);
  await site.setUp('mn1');
  await site.setUp('mn2');
  await site.waitActive('mn1');
  await site.move('mn2');
  await site.move('mn1');
  t.equal(await text(mn1, `${scripts}/edited-before`), 'patched');
  t.notOk(await hasRule(mn1), 'nothing is migrated without an upgrade');
});

test('a host with newer packages has updated the shared files when its start ends', async (t) => {
  await mn1.writeFile(`${scripts}/edited-before`, 'before');
  await installVersion(mn2, 2);
  await mn1.writeFile(`${scripts}/edited-after`, 'after');
  await mn2.writeFile('/root/no-room', '');
  await site.move('mn2');
  const names = ['changed', 'added', 'dropped', 'edited-before', 'edited-after'];
  t.strictSame(await Promise.all(names.map((name) => text(mn2, `${scripts}/${name}`))), ['2', '2', '', '2', 'after']);
  t.equal(await mn2.run(['stat', '--format=%a', `${scripts}/added`]), '755\n');
  t.equal(await text(mn2, `${site.directory}/.xcatha/kept/xcat-2${scripts}/edited-before`), 'before');
  const links = await mn2.run(['find', loaders, '-type', 'l', '-printf', '%P=%l\\n']);
  t.strictSame(links.trim().split('\n').sort(), ['added=x86', 'boot=x86/second']);
});

test('the tables are migrated afterwards, while xcatd runs on and the host stays as it is', async (t) => {
  const host = () => mn2.run(['sh', '-c', 'systemctl show --property=InvocationID xcatd; cat /etc/exports']);
  const before = await host();
  await waitUntil(() => hasRule(mn2), limitMs, 'the rule is back');
  await waitUntil(async () => (await status(mn2)).includes('mknb x86_64'), limitMs, 'the attempt has ended');
  t.equal(await host(), before);
  t.notMatch(await status(mn2), 'migration');
  await deleteRule(mn2);
});

test('status on either node reports a failed mknb until it has been repeated', async (t) => {
  const isReported = async (node: LabNode) => /packages on mn2: mknb x86_64: .*No space/.test(await status(node));
  await waitUntil(() => isReported(mn1), limitMs, 'status reports mknb');
  t.ok(await isReported(mn2));
  t.equal(await finding(mn2, 'upgrade-files'), 'warning');
  await mn2.run(['rm', '/root/no-room']);
  await waitUntil(async () => !(await isReported(mn1)), limitMs, 'the report ends');
  t.equal(await text(mn2, '/tftpboot/xcat/genesis.fs.x86_64.gz'), '2');
  t.equal(await mn2.run(['ls', '/tftpboot/xcat/xnba/nets']), '10.88.0.0_24\n', "no boot script has the host's address");
  t.equal(await finding(mn2, 'upgrade-files'), 'ok');
});

test('the older host takes nothing back, and its own upgrade changes nothing', async (t) => {
  await mn2.writeFile(`${scripts}/added`, 'edited');
  const files = (node: LabNode) => node.run(['sh', '-c', `md5sum ${scripts}/[a-e]* /tftpboot/xcat/genesis.*; true`]);
  const before = await files(mn2);
  await site.move('mn1');
  t.equal(await files(mn1), before);
  await site.move('mn2');
  await installVersion(mn1, 2);
  await site.move('mn1');
  t.equal(await files(mn1), before);
  t.equal(await finding(mn1, 'upgrade-files'), 'ok');
  t.notOk(await hasRule(mn1), 'the tables are not migrated again');
  t.notMatch(await status(mn1), 'while it was passive');
});

test('of two files that were written on both hosts, only the one that differs is reported', async (t) => {
  for (const node of [mn2, mn1]) {
    await node.writeFile(`${scripts}/same`, 'same');
    await node.writeFile(`${scripts}/differs`, node.name);
  }
  const isReported = async () => (await status(mn1)).includes('while it was passive');
  await waitUntil(isReported, limitMs, 'status reports a write');
  await mn1.writeFile(`${scripts}/differs`, 'mn2');
  await t.resolves(waitUntil(async () => !(await isReported()), limitMs, 'the report ends'));
  await site.lab.down();
});
