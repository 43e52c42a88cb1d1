import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import {
  disarmFilesOfTables,
  planDisarming,
  verifyChain,
} from '../../../../../lib/commands/backup/restore/disarm-tables';
import { remedyLines } from '../../../printed';

const nodelist = ['cn1', 'cn2', 'cn3'].map((node) => ({ node, groups: 'store,all' }));
const osimage = [
  { imagename: 'disk', provmethod: 'install' },
  { imagename: 'light', provmethod: 'netboot' },
];
const macs = (...nodes: string[]) => nodes.map((node) => ({ node, mac: '52:54:00:00:00:01' }));

async function planFor(tables) {
  const { site, chain, warnings } = await planDisarming(async (name) => ({ nodelist, osimage, ...tables })[name] ?? []);
  const changes = [...site, ...chain].map(({ object, attribute, wanted }) => `${object} ${attribute}=${wanted}`);
  return { changes, warnings };
}

test("an undiscovered node's chain is disarmed, and the printed commands put back its own or its group's", async (t) => {
  const own = `runcmd=raid "it's" $(false),osimage=disk`;
  const chain = [
    { node: 'store', chain: 'osimage=disk' },
    { node: 'cn3', currstate: 'shell', chain: own },
  ];
  const { changes, warnings } = await planFor({ chain });
  t.strictSame(changes, ['cn1 chain=boot', 'cn2 chain=boot', 'cn3 chain=boot']);
  const script = ['chdef() { printf "%s\\t%s\\n" "$@"; }', ...remedyLines(warnings[0].remedy).slice(1)].join('\n');
  t.equal(execFileSync('bash', ['-ec', script], { encoding: 'utf8' }), `cn[1-2]\tchain=\ncn3\tchain=${own}\n`);
});

test('a node with a MAC address but no state would be discovered too', async (t) => {
  const { changes } = await planFor({ chain: [{ node: 'cn1', chain: 'osimage=disk' }], mac: macs('cn1') });
  t.strictSame(changes, ['cn1 chain=boot', 'cn1 currstate=boot', 'cn1 currchain=boot']);
});

test('discovered nodes, harmless chains and groups keep their definitions', async (t) => {
  const chain = [
    { node: 'store', chain: 'osimage=disk' },
    { node: 'cn1', currstate: 'boot', currchain: 'boot' },
    { node: 'cn2', chain: 'osimage=light:reboot4deploy' },
    { node: 'cn3', chain: 'shell' },
  ];
  t.strictSame(await planFor({ chain, mac: macs('cn1') }), { changes: [], warnings: [] });
});

test('a discovery that was running is ended', async (t) => {
  const site = [
    { key: 'master', value: '10.0.0.100' },
    { key: '__SEQDiscover', value: 'noderange=cn[1-3],osimage=disk' },
  ];
  const { changes, warnings } = await planFor({ site });
  t.strictSame(changes, ['clustersite __SEQDiscover=']);
  t.match(warnings, [{ remedy: /nodediscoverstart/ }]);
});

test("a node whose own row is disabled stops inheriting its group's chain", async (t) => {
  const chain = [
    { node: 'store', currstate: 'shell', chain: 'boot', currchain: 'osimage=disk' },
    { node: 'cn1', currstate: 'install a-b', disable: '1' },
  ];
  const { changes } = await planFor({ chain });
  t.strictSame(
    changes.filter((change) => change.startsWith('cn1 ')),
    ['cn1 currstate=shell', 'cn1 currchain=boot', 'cn1 disable='],
  );
});

test('the step fails if the table still arms a node', async (t) => {
  const tablesWith = (currstate: string) => async (name: string) =>
    ({ nodelist, chain: [{ node: 'cn2', currstate }] })[name] ?? [];
  await t.rejects(verifyChain(tablesWith('install a-b')), /may erase these nodes: cn2$/);
  await t.resolves(verifyChain(tablesWith('boot')));
});

test("the files of an armed node with an unknown loader are set aside, and a node's own TFTP directory is disarmed", async (t) => {
  const top = t.testdir({
    tftp: { uki: { 'cn1.json': '{ "install": true }', 'cn2.json': '{}' } },
    nas: { 'pxelinux.cfg': { cn3: '#install a-b\nDEFAULT xCAT\n KERNEL vmlinuz\n' } },
  });
  const tables = {
    nodelist,
    site: [{ key: 'tftpdir', value: join(top, 'tftp') }],
    noderes: [
      { node: 'store', netboot: 'uki' },
      { node: 'cn3', netboot: 'pxe', tftpdir: join(top, 'nas') },
    ],
    chain: ['cn1', 'cn3'].map((node) => ({ node, currstate: 'install a-b' })),
  };
  const unshared = { directory: join(top, 'shared'), paths: [] };
  const warnings = await disarmFilesOfTables(async (name) => tables[name] ?? [], unshared);
  t.match(warnings.at(-1).evidence, /of cn3 may still erase them, because their noderes\.tftpdir/);
  t.match(readFileSync(join(top, 'nas/pxelinux.cfg/cn3'), 'utf8'), 'vmlinuz', 'a directory that is not shared stays');

  const data = { directory: join(top, 'shared'), paths: [join(top, 'tftp'), join(top, 'nas')] };
  const [files, ...others] = await disarmFilesOfTables(async (name) => tables[name] ?? [], data);
  t.strictSame(readdirSync(join(top, 'tftp/uki')), ['cn2.json']);
  t.match(files.evidence, /removed: uki\/cn1\.json$/);
  const nodes = (await planFor(tables)).warnings.find(({ evidence }) => evidence.includes('noderes.netboot'));
  const script = ['nodeset() { echo "$@"; }', ...remedyLines(nodes.remedy).slice(1)].join('\n');
  t.equal(execFileSync('bash', ['-ec', script], { encoding: 'utf8' }), 'cn1 boot\n');
  t.strictSame(others, []);
  t.match(readFileSync(join(top, 'nas/pxelinux.cfg/cn3'), 'utf8'), 'LOCALBOOT 0');
});
