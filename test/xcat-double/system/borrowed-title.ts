import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';

const EVERY = 100;

/**
 * While `work` lasts, shows the title that this Perl process has given itself, if it is one of xcatd's. In the real daemon the two are one
 * process.
 */
export async function withTitleOf<T>(perl: number, work: Promise<T>): Promise<T> {
  let own: Buffer | undefined;
  const follow = () => {
    const title = titleOf(perl);
    if (!title.toString().startsWith('xcatd ')) return;
    own ??= titleOf(process.pid);
    setTitle(Buffer.concat([title], own.length - 1));
  };
  const timer = setInterval(follow, EVERY);
  try {
    return await work;
  } finally {
    clearInterval(timer);
    if (own) setTitle(own);
  }
}

function titleOf(pid: number): Buffer {
  try {
    return readFileSync(`/proc/${pid}/cmdline`);
  } catch {
    return Buffer.alloc(0);
  }
}

/** Overwrites the arguments in memory, whose address is field 48 of /proc/PID/stat. */
function setTitle(title: Buffer): void {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const address = Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[45]);
  const memory = openSync('/proc/self/mem', 'r+');
  writeSync(memory, title, 0, title.length, address);
  closeSync(memory);
}
