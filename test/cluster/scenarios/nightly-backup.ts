import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { awaitNightlyBackup, backupStatus, backups, limit, type } from '../support/backup-steps';
import type { Site } from '../support/site';
import { printedCommands } from '../support/table-steps';

// The timer on a pair with MariaDB. At the end, the active node has one backup of the timer, and no other.

const unit = 'xcatha-nightly-backup';
const passNight = `cibadmin --delete --xml-text '<cluster_property_set id="xcatha-backup-runs"/>'`;
const passHours = 'attrd_updater --name xcatha-last-restore --update 2000-01-01T00:00:00Z --private';

export async function nightlyBackupTests(t: Test, site: Site, active: LabNode): Promise<void> {
  const passive = site.other(active);
  const listing = async (directory = backups) => (await type(active, `ls -A ${directory}`)).match(/.+/g) ?? [];
  const configure = (text: string) => active.writeFile('/etc/xcatha.conf', text, 0o600);
  /** Runs the timer's service, as if an hour had passed since its last attempt. */
  const runTimer = () => type(active, `rm -f /run/${unit}; systemctl start ${unit}.service`);
  const nextNight = () => type(active, passNight).then(runTimer);
  const failure = async () => (await backupStatus(passive)).failedBackup?.reason;
  const backUp = (...words: string[]) => active.exec(['xcatha-setup', 'backup', ...words], limit);

  await t.test('the timer makes one backup a night, and both nodes show it', async (t) => {
    t.strictSame(await backupStatus(passive), { lastBackup: null, failedBackup: null });
    const path = await awaitNightlyBackup(site, active);
    // The tests below decide when it runs.
    await type(active, `systemctl stop ${unit}.timer`);
    const status = await passive.exec(['xcatha-setup', 'status']);
    t.match(status, { code: 0, stdout: RegExp(`^backup +${path} on ${active.name}, .* old$`, 'm') });
    t.equal((await passive.exec(['test', '-e', backups])).code, 1, 'the passive node has made none');
    await type(
      active,
      `crm_attribute --set-name xcatha-backup-runs --name xcatha-backup-runs-nightly --update $(date -Is)`,
    );
    await runTimer();
    t.equal((await listing()).length, 1);
  });

  await t.test("the timer leaves the backup to a site's own job, and waits during maintenance", async (t) => {
    const before = await listing();
    const job = '0 3 * * * root /usr/sbin/xcatha-setup backup /root/own\n';
    await type(active, 'xcatha-setup backup /root/own');
    await active.writeFile('/etc/cron.d/own', job);
    await nextNight();
    await active.writeFile('/etc/cron.d/own', `#${job}`);
    await type(active, 'crm_attribute --name maintenance-mode --update true');
    await nextNight();
    await type(active, 'crm_attribute --name maintenance-mode --delete');
    t.strictSame(await listing(), before);
  });

  await t.test('the command still backs up to a disk that is down to its reserve', async (t) => {
    await type(active, 'mount --mkdir -t tmpfs -o size=60m tmpfs /mnt/tight');
    const made = await backUp('/mnt/tight');
    t.comment(made.stderr);
    t.equal(made.code, 0);
    t.match(await type(active, 'cat /mnt/tight/xcatha-*/backup.json'), '"withoutImages": true');
  });

  await t.test('the timer and --keep delete only their own backups', async (t) => {
    await configure('nightly-keep = 1\n');
    const [first] = await listing();
    const manual = (await backUp(backups, '--keep', '1')).stdout.trim();
    t.ok((await listing()).includes(first));
    await nextNight();
    const { lastBackup } = await backupStatus(passive);
    t.strictSame(
      (await listing()).map((name) => `${backups}/${name}`),
      [manual, lastBackup.path],
    );
  });

  await t.test('a run that fails is shown on the other node, and leaves nothing', async (t) => {
    let before = await listing();
    await active.writeFile('/root/.my.cnf', '[mysqldump]\nsocket=/nonexistent\n', 0o600);
    await nextNight();
    await type(active, 'rm /root/.my.cnf');
    t.match(await failure(), '/nonexistent');
    const status = await passive.exec(['xcatha-setup', 'status']);
    t.comment(status.stdout);
    t.match(status, { code: 1, stdout: `the last run failed on ${active.name}` });
    t.match(
      (await passive.exec(['xcatha-setup', 'status', '--format=prometheus'])).stdout,
      /^xcatha_backup_failed 1$/m,
    );
    await type(active, `systemctl start ${unit}.service; crm configure show >/dev/null`);
    t.strictSame(await listing(), before, 'it is not repeated at once');
    await type(active, printedCommands(status.stdout, /^xcatha-setup backup/)[0] ?? 'false');
    t.equal(await failure(), undefined, 'the advised backup clears the warning');
    // The tests below begin with a manual backup and a newer one of the timer.
    await type(active, `rm -r ${backups}/${before[0]}`);
    await nextNight();
    before = await listing();

    await configure('nightly-keep = none\n');
    await nextNight();
    t.equal(await failure(), '/etc/xcatha.conf line 1: nightly-keep "none" must be a whole number, 1 or more');
    t.match(await active.exec(['xcatha-setup', '--dry-run'], limit), { code: 2, stderr: 'nightly-keep "none"' });

    await configure('nightly-directory = /run/backups\n');
    await nextNight();
    t.match(await failure(), '/run/backups is in memory');

    await configure('nightly-directory = /mnt/small/xcat\n');
    await type(active, 'mkdir /mnt/small; mkfs.ext4 -q /root/small 64M');
    await type(active, "echo '/root/small /mnt/small ext4 loop,noauto' >>/etc/fstab");
    await nextNight();
    t.match(await failure(), '/mnt/small is in /etc/fstab, but is not mounted');
    t.match(await backUp('/mnt/small/own'), { code: 1, stderr: 'not mounted' });
    t.strictSame(await listing('/mnt/small'), []);
    await type(active, 'mount /mnt/small; mkdir /mnt/small/xcat');
    await nextNight();
    t.match(await failure(), 'less than 64.0 MiB free');
    t.strictSame(await listing('/mnt/small/xcat'), []);
    await type(active, 'umount /mnt/small');

    await configure('nightly-backup = no\n');
    await runTimer();
    t.equal(await failure(), undefined, 'a timer that is turned off has not failed');
    t.strictSame(await listing(), before);
  });

  await t.test('backups of emptied tables delete nothing, and a restore passes over them', async (t) => {
    await configure('nightly-keep = 1\n');
    const good = await listing();
    const { lastBackup } = await backupStatus(passive);
    await type(active, 'mariadb xcatdb -e "DELETE FROM nodelist; DELETE FROM policy; DELETE FROM site"');
    t.match(await backUp(backups, '--keep', '1'), { code: 1, stderr: /does not count as a backup/ });
    await nextNight();
    await runTimer();
    const names = await listing();
    t.strictSame(names.slice(0, 2), good);
    t.match(names.slice(2), [/\.unusable$/, /\.unusable$/], "the command's, and one a night of the timer");
    t.equal(names.length, 4);
    t.match(await backupStatus(passive), { lastBackup, failedBackup: { reason: 'site table has no master' } });

    t.match(await type(active, `xcatha-setup restore ${backups} --tables`), /unusable\s+is\s+passed\s+over/);
    await nextNight();
    t.strictSame(await listing(), names, 'the timer waits after a restore');
    await type(active, `${passHours}; rm -r ${backups}/${good[0]} ${backups}/${names[2]}`);
    await waitUntil(async () => (await active.exec(['xcatha-setup', 'status'])).code < 2, 300_000, 'xCAT runs');
    await runTimer();
    t.match(await listing(), [/Z$/], 'the next good backup displaces the others');
    t.equal(await failure(), undefined);
  });

  await type(active, `rm /etc/xcatha.conf; systemctl start ${unit}.timer`);
}
