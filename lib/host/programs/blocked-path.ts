import { closeSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { tryCall } from '../../ocf/failure';
import { listDir } from '../files/local-file';
import { procLink, procText } from './processes';

/** PATH_MAX. */
const pathBytes = 4096;

/** The file in whose system call a process waits. Undefined if there is none, or the kernel does not tell. Accesses no storage. */
export function blockedPath(pid: number): string | undefined {
  const threads = tryCall(() => listDir(`/proc/${pid}/task`)) ?? [];
  return threads.map((thread) => pathInSystemCall(`${pid}/task/${thread}`)).find(Boolean);
}

/**
 * The numbers of the calls depend on the processor. But those that work on a file take its path, its descriptor, or the descriptor of a
 * directory and a path, as their first arguments.
 */
function pathInSystemCall(thread: string): string | undefined {
  const [, first, second] = /^\d+ (0x\w+) (0x\w+) /.exec(procText(`${thread}/syscall`)) ?? [];
  if (first === undefined || second === undefined) return undefined;
  const opened = procLink(`${thread}/fd/${BigInt(first)}`);
  if (opened !== undefined) return opened.startsWith('/') ? opened : undefined;
  const path = [first, second].map((address) => textAt(thread, BigInt(address))).find((text) => text?.startsWith('/'));
  // A file may be named through the descriptor of its directory.
  const [, link, name = ''] = /^\/proc\/(\d+\/fd\/\d+)(.*)/s.exec(path ?? '') ?? [];
  const directory = link && procLink(link);
  return directory ? join(directory, name) : path;
}

function textAt(thread: string, address: bigint): string | undefined {
  return tryCall(() => {
    const memory = openSync(`/proc/${thread}/mem`, 'r');
    try {
      const bytes = Buffer.alloc(pathBytes);
      const length = readSync(memory, bytes, 0, pathBytes, Number(address));
      return bytes.toString('utf8', 0, length).split('\0')[0];
    } finally {
      closeSync(memory);
    }
  });
}
