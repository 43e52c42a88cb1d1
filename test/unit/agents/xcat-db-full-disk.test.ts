import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-db';
import { machine, type Program } from './machine';

const parameters = { database: 'mariadb' };
const translated = '[ERROR] mariadbd: Festplatte voll (./ibtmp1)';
/** The block size, all blocks, free blocks, all inodes and free inodes. */
const full = '4096 900000 0 5000 4000\n';

/** Returns the monitor of a server that has exited, on a file system with these figures. */
async function afterExit(t: Test, figures: ReturnType<Program>) {
  let log = '';
  const mn1 = machine(t, {
    files: {
      '/etc/xcat/cfgloc': 'mysql:dbname=xcatdb;host=10.0.0.1|xcatadmin|secret',
      '/var/lib/mysql/mysql/user.frm': '',
      '/usr/bin/mariadb': '',
      '/usr/sbin/mariadbd': '',
    },
    units: { mariadb: { processes: ['/usr/sbin/mariadbd'], ports: [3306] } },
    programs: {
      mariadb: () => '1\n',
      mariadbd: () => '',
      grep: () => '/etc/mysql/conf.d/site.cnf:2:max_conections=5\n',
      journalctl: () => JSON.stringify({ MESSAGE: log }),
      stat: (args) => (args.includes('--file-system') ? figures : `directory:${args.at(-1)}\n`),
    },
  });
  t.match(await mn1.run(agent, 'start', parameters), { code: 0 });
  mn1.systemd.end('mariadb');
  return (logged: string) => {
    log = logged;
    return mn1.run(agent, 'monitor', parameters);
  };
}

for (const [disk, figures, id] of [
  ['has no free block', full, 'db-disk-full'],
  ['has no room for a segment of the log', '4096 900000 4095 5000 4000\n', 'db-disk-full'],
  ['has no free inode', '4096 900000 800000 5000 0\n', 'db-disk-full'],
  ['has room', '4096 900000 4096 5000 4000\n', 'db-down'],
  ['counts neither blocks nor inodes', '4096 0 0 0 0\n', 'db-down'],
  ['cannot be measured', { code: 1 }, 'db-down'],
] as const) {
  test(`a translated error gives ${id} if the disk ${disk}`, async (t) => {
    const monitor = await afterExit(t, figures);
    t.match(await monitor(translated), { code: 1, reason: new RegExp(`^\\[${id}\\] .*Festplatte voll`) });
  });
}

test('a full disk does not turn a mistake in the configuration into a failure', async (t) => {
  const monitor = await afterExit(t, full);
  const mistake = { code: 190, reason: /^\[db-config\]/ };
  t.match(await monitor("[ERROR] mariadbd: unknown variable 'max_conections=5'"), mistake);
  t.match(await monitor(''), mistake, 'nor when the mistake is only remembered');
});

test('a /tmp that is read-only or full is named, and the shared directory is not blamed', async (t) => {
  const monitor = await afterExit(t, full);
  const cannotCreate = (file: string, errno: string) =>
    `[ERROR] mariadbd: Can't create/write to file '${file}' (Errcode: ${errno})`;
  const noSpace = '28 "No space left on device"';
  for (const errno of ['30 "Read-only file system"', noSpace]) {
    const reason = /^\[db-down\] MariaDB cannot write to \/tmp on this node/;
    t.match(await monitor(cannotCreate('/tmp/ibV3bjvL', errno)), { code: 1, reason }, errno);
  }
  t.match(await monitor(cannotCreate('/var/lib/mysql/tmp/ibV3bjvL', noSpace)), { reason: /^\[db-disk-full\]/ });
});
