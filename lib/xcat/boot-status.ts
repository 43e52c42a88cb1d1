import { utcOffsetReader } from '../host/time-zone';
import { isRowEnabled, type Row } from './client';

// What nodelist.status and nodelist.statustime say of a boot (docs/xcat.md, section 12).

/** A period in which the management node did not serve, in Unix time. */
export interface Outage {
  readonly began: number;
  readonly ended: number;
}

/** A node that was booting during an outage, and whose status has not changed since. */
export interface StuckNode {
  readonly name: string;
  readonly status: string;
  /** Whether it may well be healthy: its status can last for hours, or its time is invalid. */
  readonly mayBeWorking: boolean;
}

/** Statuses that end within minutes, and in which a reset interrupts only firmware or the initrd. */
export const earlyBootStatuses = ['powering-on', 'netbooting'];
/** Statuses in which an installer, a postscript or a firmware update may be running. */
const longStatuses = ['installing', 'installed', 'booting', 'postbooting', 'discovering', 'configuring'];
/** A node that had its status for this long when the outage began was already stuck. */
const longestSeconds = { short: 30 * 60, long: 2 * 3600 };
/** How far another host's clock may be ahead. */
const skewSeconds = 60;
const daySeconds = 86_400;

/**
 * Returns the nodes in `nodelist` that one of the outages may have left stuck. `timeZone` is that of xcatd. `otherOffsets` are the seconds
 * by which the other hosts' zones are ahead of UTC: a time does not say which host wrote it.
 */
export function stuckNodes(
  nodelist: readonly Row[],
  outages: readonly Outage[],
  now: number,
  timeZone: string | undefined,
  otherOffsets: readonly number[] = [],
): StuckNode[] {
  const offsetAt = utcOffsetReader(timeZone);
  return nodelist.filter(isRowEnabled).flatMap(({ node: name = '', status = '', statustime = '' }) => {
    const isLong = longStatuses.includes(status);
    // A status without a time was set by hand, and says nothing of a boot.
    if (statustime === '' || !(isLong || earlyBootStatuses.includes(status))) return [];
    const reading = clockReading(statustime);
    const unclear = [{ name, status, mayBeWorking: true }];
    if (Number.isNaN(reading)) return unclear;
    // There are two times in the hour that is repeated when daylight saving ends, and none in the hour that is skipped.
    const own = [reading - daySeconds, reading + daySeconds]
      .map((time) => reading - offsetAt(time))
      .filter((time) => time + offsetAt(time) === reading && time <= now + skewSeconds);
    const others = otherOffsets.map((offset) => reading - offset).filter((time) => time <= now + skewSeconds);
    if (own.length + others.length === 0) return unclear;
    const longest = longestSeconds[isLong ? 'long' : 'short'];
    const isHit = (time: number) => outages.some(({ began, ended }) => time >= began - longest && time <= ended);
    if (own.some(isHit)) return [{ name, status, mayBeWorking: isLong }];
    // Read in this host's zone, it may be a boot that has just begun.
    return others.some(isHit)
      ? [{ name, status, mayBeWorking: isLong || own.some((time) => time > now - longest) }]
      : [];
  });
}

/** Reads a time such as `12-31-2026 23:59:00` as if it were UTC. Returns NaN if it is invalid. */
function clockReading(text: string): number {
  const [, month, day, year, time] = /^(\d\d)-(\d\d)-(\d{4}) (\d\d:\d\d:\d\d)$/.exec(text) ?? [];
  return time === undefined ? Number.NaN : Date.parse(`${year}-${month}-${day}T${time}Z`) / 1000;
}
