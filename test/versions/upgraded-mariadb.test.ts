import { test } from 'tap';
import { assertSqlWorks } from '../conformance/encodings/scenario';
import { run } from '../lab/host';
import { ensureImage } from '../lab/image';
import { profiles } from '../lab/profiles';
import { withThrowawayRoot } from '../lab/throwaway-root';

const data = '/var/lib/mysql';

for (const olderData of ['upgraded', 'as it is'] as const) {
  test(`set-up, monitor, backup and both restores work on MariaDB 11.8 with data of 10.11 (${olderData})`, async (t) => {
    const logging = { log: (line: string) => t.comment(line) };
    const older = await ensureImage(profiles.debian12, logging);
    await withThrowawayRoot([await ensureImage(profiles.debian13, logging)], async (root) => {
      await run('rsync', ['-a', '--delete', '--ignore-times', `${older}${data}/`, `${root}${data}`]);
      await run('chroot', [root, 'chown', '-R', 'mysql:', data]);
      await assertSqlWorks(t, root, { engine: 'mariadb', options: '', olderData });
    });
  });
}
