import fs from 'node:fs';
import type { Test } from 'tap';
import { trackActions } from '../../lib/host/stall';
import { Deadline } from '../../lib/ocf/deadline';
import { noLog } from '../../lib/ocf/log';
import { replaceMethod } from './replace-method';

/** Runs `work` as a part of an agent's action. */
export function inAction<T>(
  name: 'start' | 'stop' | 'monitor',
  work: () => Promise<T>,
  { stallMs = 120_000, log = noLog, deadline = Deadline.in(300_000) } = {},
): Promise<T> {
  return trackActions({ [name]: () => work() })[name](
    { stall_timeout: stallMs },
    { instance: 'xcat-db', log, deadline },
  );
}

/** Returns a function that moves the time since boot forward, by which standstills are measured. */
export function skippableUptime(t: Test): (seconds: number) => void {
  let skipped = 0;
  const { readFileSync } = fs;
  replaceMethod(t, fs, 'readFileSync', (path: string, options?: object) =>
    path === '/proc/uptime' ? `${parseFloat(readFileSync(path, 'utf8')) + skipped} 0` : readFileSync(path, options),
  );
  return (seconds) => {
    skipped += seconds;
  };
}
