import { spawn } from 'node:child_process';
import { maskKeys } from '../ocf/secrets';

/**
 * Returns a function that writes a line to the system log under a tag. It never throws or blocks, so a hung logger cannot hang the program.
 */
export function openSyslog(tag: string): (line: string) => void {
  const child = spawn('logger', ['-t', tag], { cwd: '/', stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  child.on('error', ignoreLostLine);
  child.stdin.on('error', ignoreLostLine);
  child.unref();
  (child.stdin as unknown as { unref?: () => void }).unref?.();
  return (line) => child.stdin.write(`${maskKeys(line)}\n`);
}

function ignoreLostLine(): void {}
