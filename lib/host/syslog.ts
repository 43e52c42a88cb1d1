import { type ChildProcessByStdio, spawn } from 'node:child_process';
import type { Writable } from 'node:stream';
import { maskKeys } from '../ocf/secrets';

/**
 * Returns a function that writes a line to the system log under a tag. It never throws or blocks, so a hung logger cannot hang the program.
 */
export function openSyslog(tag: string): (line: string) => void {
  let logger = startLogger(tag);
  return (line) => {
    // The end of a session may have signalled all of its processes.
    if (logger.signalCode) logger = startLogger(tag);
    logger.stdin.write(`${maskKeys(line)}\n`);
  };
}

function startLogger(tag: string): ChildProcessByStdio<Writable, null, null> {
  const child = spawn('logger', ['-t', tag], { cwd: '/', stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  child.on('error', ignoreLostLine);
  child.stdin.on('error', ignoreLostLine);
  child.unref();
  (child.stdin as unknown as { unref?: () => void }).unref?.();
  return child;
}

function ignoreLostLine(): void {}
