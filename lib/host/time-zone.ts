import { readlinkSync } from 'node:fs';
import { tryCall } from '../ocf/failure';

/** The time zone of this host's daemons, if the caller's TZ overrides it in this process. Otherwise undefined, which means the default. */
export function daemonTimeZone(): string | undefined {
  if (process.env.TZ === undefined) return undefined;
  return /zoneinfo\/(?:posix\/)?(.+)/.exec(tryCall(() => readlinkSync('/etc/localtime')) ?? '')?.[1];
}

/** Returns a function that gives how many seconds the clock in `timeZone` is ahead of UTC at a Unix time. */
export function utcOffsetReader(timeZone: string | undefined): (time: number) => number {
  const digits = { year: 'numeric', month: 'numeric', day: 'numeric', hour: 'numeric', minute: 'numeric' } as const;
  const format = new Intl.DateTimeFormat('en-US', { ...digits, second: 'numeric', hourCycle: 'h23', timeZone });
  return (time) => {
    const [month = 0, day, year = 0, ...rest] = (format.format(time * 1000).match(/\d+/g) ?? []).map(Number);
    return Date.UTC(year, month - 1, day, ...rest) / 1000 - Math.floor(time);
  };
}
