import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { commandsMatching } from '../lab/command-lines';
import { waitFor } from '../lab/processes';
import { check } from './support/check-results';
import { retest, status } from './support/readiness-steps';
import { SanDisk } from './support/san-disk';
import { Site } from './support/site';

// What `status` and `check` say about a pair on a shared disk, where that once was not true.

const limit = { timeoutMs: 300_000 };
const directory = '/srv/xcat';
let site: Site;
let disk: SanDisk;
let mn1: LabNode;
let mn2: LabNode;

teardown(async () => {
  await site?.lab.down();
  await disk?.detach();
});

const sh = (node: LabNode, script: string) => node.run(['sh', '-ec', script], limit);
const setFencing = (value: string) => mn1.run(['crm_attribute', '--name', 'stonith-enabled', '--update', value]);
const ddOfUutils = '#!/bin/sh\ncase "$*" in *iflag=direct*) exit 1;; esac\nexec /bin/dd "$@"\n';

test('a healthy pair is ready, although dd cannot read past the page cache', async (t) => {
  const words = ['--device', SanDisk.path, '--fstype', 'ext4', '--serve-at-once'];
  site = await Site.fresh('true-reports', (line) => t.comment(line), { directory, words, engine: 'mariadb' });
  [mn1, mn2] = site.lab.nodes;
  disk = await SanDisk.attach(site.lab);
  await mn2.run(['mkdir', directory]);
  await mn1.run(['mount', SanDisk.path, directory]);
  for (const node of [mn1, mn2]) await node.writeFile('/usr/local/bin/dd', ddOfUutils, 0o755);
  for (const node of [mn1, mn2]) await site.setUp(node.name);
  await site.waitActive('mn1');
  t.match(await retest(mn1), { state: 'ready', code: 0 });
  t.match(
    (await check(mn1)).find(({ id }) => id === 'data-outside'),
    { state: 'ok' },
  );
});

test('fencing that is off is healthy only after an explicit --no-fencing', async (t) => {
  const leftOff = { state: 'not-ready', code: 1, reasons: [/fencing is off/] };
  await setFencing('false');
  await mn2.run(['xcatha-setup', '--yes'], limit);
  t.match(await status(mn1), leftOff, 'a set-up that infers the option changes nothing');
  await mn2.run(['xcatha-setup', '--no-fencing'], limit);
  t.match(await status(mn1), { state: 'ready', code: 0 });
  await setFencing('true');
  await mn2.run(['xcatha-setup', '--yes'], limit);
  await setFencing('false');
  t.match(await status(mn1), leftOff, 'a set-up with fencing has withdrawn the option');
  await setFencing('true');
});

test("a setting in one host's my.cnf makes the hosts differ", async (t) => {
  await mn1.writeFile('/etc/my.cnf', '[mysqld]\ninnodb_lock_wait_timeout=900\n');
  const files = (await check(mn1)).find(({ id }) => id === 'nodes-files');
  t.match(files, { state: 'warning', evidence: '/etc/my.cnf is missing on mn2' });
  await mn1.run(['rm', '/etc/my.cnf']);
});

test("a link to the other host's own disk is named after a move", async (t) => {
  await sh(mn1, 'mkdir -p /data/img /install/netboot; ln -s /data/img /install/netboot/img');
  await site.move('mn2');
  const evidence = '/install/netboot/img leads to /data/img, which does not exist on this node';
  t.match(
    (await check(mn2)).find(({ id }) => id === 'data-outside'),
    { state: 'warning', evidence },
  );
  await mn2.run(['rm', '/install/netboot/img']);
});

test('for a disk that cannot be mounted, status names the last backup and its host', async (t) => {
  await mn2.run(['xcatha-setup', 'backup', '/var/backups/xcat'], limit);
  await sh(
    mn2,
    `crm_resource --resource fs-xcat --meta --set-parameter target-role --parameter-value Stopped; crm_resource --wait
    blockdev --setrw ${SanDisk.path}; wipefs --all ${SanDisk.path}
    crm_resource --resource fs-xcat --meta --delete-parameter target-role; crm_resource --wait`,
  );
  const text = await waitFor(
    async () => (await mn1.exec(['xcatha-setup', 'status'])).stdout,
    (output) => output.includes('after failures'),
    'the cluster has given up',
  );
  t.comment(text);
  t.match(text, /cannot be mounted; the last backup is\s+\/var\/backups\/xcat\/\S+\s+on\s+mn2/);
  const [command = ''] = commandsMatching(text, /xcatha-setup restore /);
  // A new disk may have the name of the lost one.
  await sh(mn2, `blockdev --setrw ${SanDisk.path}; mkfs.ext4 -qF ${SanDisk.path}`);
  const plan = await mn2.exec(['sh', '-c', command.replace('NEW', SanDisk.path)], limit);
  t.equal(plan.code, 0, plan.stderr);
  t.match(plan.stdout, `${directory} is on ${SanDisk.path}`, 'the printed command plans the restore');
});
