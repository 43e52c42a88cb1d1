import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { runInternalCommand } from '../../../../lib/commands/daemons/internal-commands';
import { configuredExports, currentExports } from '../../../../lib/host/exports';
import { takeLock } from '../../../../lib/host/lock';
import { locks } from '../../../../lib/host/run-state';
import { machine } from '../../agents/machine';
import { recorded } from '../check/samples';

const cibFile = '/var/lib/pacemaker/cib/cib.xml';
const setFile = '/var/lib/xcatha/set.json';
const cib = recorded('cib-fenced.xml');
const withdrawn = '#xcatha /install *(rw)\n';
const ofUpgrade = '/install *(rw)\n/tftpboot *(rw)\n';

/** A passive node with these lines in /etc/exports, on which an upgrade of xCAT has started and enabled the NFS server. */
function upgradedNode(t: Test, lines: string) {
  const exportfs = () => {
    const table = configuredExports().map(({ path }) => `${path}\t*(rw)\n`);
    return void writeFileSync('/var/lib/nfs/etab', table.join(''));
  };
  const node = machine(t, {
    files: { [setFile]: '{"set":"our-set"}', [cibFile]: cib, '/etc/exports': lines, '/var/lib/nfs/etab': '' },
    units: { pacemaker: { processes: ['/usr/sbin/pacemakerd'] }, 'nfs-server': { processes: ['nfsd'], ports: [2049] } },
    programs: { exportfs },
  });
  const { systemd } = node;
  systemd.systemctl(['start', 'pacemaker', 'nfs-server'], '');
  systemd.systemctl(['enable', 'nfs-server'], '');
  exportfs();
  const state = () => ({
    configured: configuredExports().map(({ path }) => path),
    exported: currentExports().map(({ path }) => path),
    runs: systemd.running().includes('nfs-server'),
    isEnabled: systemd.systemctl(['is-enabled', 'nfs-server'], '') === 'enabled',
  });
  return { ...node, state };
}

/** One run of the timer. Returns what it has logged about NFS. The comparison fails, because there is no cluster to ask. */
async function runTimer(): Promise<string[]> {
  const said: string[] = [];
  await runInternalCommand(['compare'], (line) => said.push(line.trim()));
  return said.filter((line) => line.startsWith('nfs'));
}

const idle = { configured: [], exported: [], runs: false, isEnabled: false };

test("NFS exports that xCAT's upgrade has added on a passive node are removed, and the server is stopped and disabled", async (t) => {
  const node = upgradedNode(t, withdrawn + ofUpgrade);
  t.match(await runTimer(), [/passive: \/install \*\(rw\)$/, /passive: \/tftpboot/, /^nfs-server: stopped/]);
  t.strictSame(node.state(), idle);
  t.match(readFileSync('/etc/exports', 'utf8'), /here\n#xcatha \/install \*\(rw\)\n#xcatha \/tftpboot \*\(rw\)\n$/);
  t.strictSame(await runTimer(), [], 'a second run has nothing to do');
});

for (const [what, lines] of Object.entries({
  'a node that exported nothing before': ofUpgrade,
  'a server that the upgrade enabled after its lines were withdrawn': withdrawn,
})) {
  test(`nothing stays exported and the NFS server is disabled for ${what}`, async (t) => {
    const node = upgradedNode(t, lines);
    await runTimer();
    t.strictSame(node.state(), idle);
  });
}

test("the server keeps running for the host's own exports, and a failed exportfs is repeated", async (t) => {
  const node = upgradedNode(t, `/home *(rw)\n${withdrawn}${ofUpgrade}`);
  node.refuse('exportfs -ra');
  await runTimer();
  node.refuse(undefined);
  await runTimer();
  t.strictSame(node.state(), { configured: ['/home'], exported: ['/home'], runs: true, isEnabled: true });
});

const withPair = (after: string, name: string, value: string, set: string) =>
  writeFileSync(
    cibFile,
    cib.replaceAll(after, `$&<${set} id="a"><nvpair id="b" name="${name}" value="${value}"/></${set}>`),
  );

for (const [situation, make] of Object.entries({
  'the shared data is attached': () => symlinkSync('/shared/xcat/install', '/install'),
  'the node is not set up': () => rmSync(setFile),
  'xcatha-setup is running': () => takeLock(locks.setup),
  'the site runs the NFS server itself': () =>
    withPair('type="xcat-services">', 'except', 'nfs', 'instance_attributes'),
  'the cluster is in maintenance mode': () =>
    withPair('<crm_config>', 'maintenance-mode', 'true', 'cluster_property_set'),
})) {
  test(`the exports stay if ${situation}`, async (t) => {
    const node = upgradedNode(t, withdrawn + ofUpgrade);
    make();
    const before = node.state();
    t.strictSame(await runTimer(), []);
    t.strictSame(node.state(), before);
  });
}
