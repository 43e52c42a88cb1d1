import { join } from 'node:path';
import tap from 'tap';
import { ensurePrograms } from '../lab/prerequisites';

const timeout = 900_000;

const files = [
  ['the stop of xcat-disk succeeds only when the disk is free', 'disk-resource.js'],
  ['without xcat-disk, a stop frees the disk from other mount namespaces', 'cases.js'],
  ['a stop ends the users of a disk that is about to be unmounted', 'users.js'],
];

// The stop can reach only the processes of this PID namespace. They, their mounts and the loop device end with it.
for (const [title, file] of files) {
  tap.test(title, { timeout }, async (t) => {
    await ensurePrograms({ python3: 'python3', 'mkfs.ext4': 'e2fsprogs' }, (line) => t.comment(line));
    const isolation = ['--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
    // The shell reaps orphans.
    const words = [
      'sh',
      '-c',
      '"$@"; exit',
      'init',
      process.execPath,
      ...process.execArgv,
      join(__dirname, 'disk-release', file),
    ];
    await t.spawn('unshare', [...isolation, ...words], { timeout }, 'layouts');
  });
}
