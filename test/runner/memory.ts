import { readFileSync, statfsSync } from 'node:fs';

const memory = '/dev/shm';
/** Several times what the unit tests that run together write. A container often has only 64 MiB there. */
const neededBytes = 2 * 1024 ** 3;

/**
 * A directory in memory for the unit tests' files, if this machine has one that is large enough and allows programs. On a disk, creating,
 * flushing and deleting these files takes much of the tests' time.
 */
export function memoryDirectory(): string | undefined {
  const mount = readFileSync('/proc/mounts', 'utf8')
    .split('\n')
    .findLast((line) => line.includes(` ${memory} tmpfs rw`));
  if (mount === undefined || mount.includes('noexec')) return undefined;
  const { bavail, bsize } = statfsSync(memory);
  return bavail * bsize >= neededBytes ? memory : undefined;
}
