import { readFileSync } from 'node:fs';

/** Returns the seconds since boot. Processes can compare this clock, and setting the time does not affect it. */
export function uptimeSeconds(): number {
  return Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]);
}
