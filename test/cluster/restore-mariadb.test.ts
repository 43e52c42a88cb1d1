import { test } from 'tap';
import { waitUntil } from '../lab/processes';
import { nightlyBackupTests } from './scenarios/nightly-backup';
import { assertRestored, backups, createSiteData, freshSite, guideCommands, limit, type } from './support/backup-steps';

// The cluster mounts a device on one node at a time. It gets a new file system, and the restore runs where that is mounted.

const disk = '/shared/disk';
const directory = '/srv/xcat';

/** In place of the client: like those before 10.11.8, it does not know the command in the first line of a newer dump. */
const olderClient = `#!/bin/sh
case "$*" in *max-allowed-packet*) ;; *) exec /usr/bin/mariadb "$@" ;; esac
touch /run/loaded
sed 's/999999\\\\- enable/999999\\\\Z enable/' | /usr/bin/mariadb "$@"
`;

test('a pair on MariaDB and --device is restored', async (t) => {
  const words = ['--device', disk, '--fstype', 'ext4', '--mount-options', 'loop', '--prefer', 'mn2'];
  const site = await freshSite(t, 'backup-restore-mariadb', { engine: 'mariadb', movedBy: 'setup', directory, words });
  const [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  await type(mn1, `mkfs.ext4 -q ${disk} 2G`);
  for (const node of [mn1, mn2]) {
    await type(node, 'mknod /dev/loop-control c 10 237; for n in $(seq 0 31); do mknod /dev/loop$n b 7 $n; done');
    await type(node, `mount --mkdir -t ext4 -o loop ${disk} ${directory}`);
    const plan = await node.run([...site.setupCommand, ...(await site.passwordWords(node)), '--dry-run'], limit);
    t.match(
      plan,
      RegExp(`back up to ${backups} .* keep 14 backups${node === mn1 ? '; the first takes about [1-9]' : ''}`),
    );
    await site.setUp(node.name);
    if (node === mn1) await node.run(['umount', directory]);
  }
  await site.waitActive('mn2');
  const before = await createSiteData(site, mn2);
  const account = ['mariadb', '--user=slurm', '--password=hunter2', '--default-character-set=utf8mb4', '-N'];
  await mn2.run([
    'mariadb',
    '-e',
    "CREATE DATABASE jobs; GRANT ALL ON jobs.* TO slurm@localhost IDENTIFIED BY 'hunter2'",
  ]);
  await mn2.run([...account, '-e', "CREATE TABLE jobs.job AS SELECT 'Größe' AS name"]);
  await nightlyBackupTests(t, site, mn2);
  await type(mn2, `cp -a ${backups} /shared/backups`);
  const elsewhere = ['xcatha-setup', 'restore', '/shared/backups', '--yes'];
  t.match(
    await mn1.exec(elsewhere, limit),
    { code: 2, stderr: /mounted the storage on mn2/ },
    'mn1 sees no data either',
  );

  const [stop = '', ...commands] = guideCommands('Destroyed storage', 'restoring.md');
  const isMounted = async () => (await mn2.exec(['mountpoint', '-q', directory])).code === 0;
  await type(mn2, `${stop}; crm resource stop xcat-disk`);
  await waitUntil(async () => !(await isMounted()), 300_000, 'the device is unmounted');
  t.match(await mn1.exec(elsewhere, limit), { code: 2, stderr: /fs-xcat does not run/ });
  await type(mn2, `mkfs.ext4 -qF ${disk}; crm resource start xcat-disk; crm_resource --wait`);
  const node = (await isMounted()) ? mn2 : mn1;
  t.match(await site.other(node).exec(elsewhere, limit), { code: 2, stderr: `mounted the storage on ${node.name}` });
  if (node === mn1) await type(mn1, `cp -aT /shared/backups ${backups}`);
  await node.writeFile('/usr/local/bin/mariadb', olderClient, 0o755);
  for (const command of commands) await type(node, command);
  await type(node, `rm /usr/local/bin/mariadb /run/loaded; grep 'enable the sandbox' ${backups}/*/database.sql`);

  const active = await site.waitActive('mn2');
  await assertRestored(t, site, active, before);
  t.equal(
    await active.run([...account, '-e', 'SELECT name FROM jobs.job']),
    'Größe\n',
    "the site's database and account",
  );
});
