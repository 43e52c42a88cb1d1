import { basename, join } from 'node:path';
import type { Test } from 'tap';

/**
 * Like t.testdir, but in memory if the machine allows it (test/runner/memory.ts). That is below /dev, which much of the product skips or
 * refuses. So use it only where the product does not judge the real path.
 */
export function memoryTestdir(t: Test): string {
  // Only the runner provides the directory, and releases/record.ts runs without it.
  const { MEMORY_TESTDIRS: memory } = process.env;
  if (memory) t.testdirName = join(memory, basename(t.testdirName));
  return t.testdir();
}
