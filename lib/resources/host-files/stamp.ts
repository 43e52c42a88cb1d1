import { randomBytes } from 'node:crypto';

// A stamp names one version of a saved account, as `TIME.RANDOM`. By the time, a host can tell that the saved accounts have gone back, as
// with a restore or a snapshot. The stamps of release 0.13.0 have no time, and so no order.

/** In ms. */
export function timeOf(stamp: string | undefined): number | undefined {
  const dot = stamp?.indexOf('.') ?? -1;
  return dot < 0 ? undefined : Number.parseInt(stamp?.slice(0, dot) ?? '', 36);
}

export function stampAt(time: number): string {
  return `${time.toString(36)}.${randomBytes(3).toString('base64url')}`;
}

/** A stamp that is later than all of these, even if the clock is behind. */
export function stampAfter(stamps: Iterable<string>): string {
  let time = Date.now();
  for (const stamp of stamps) time = Math.max(time, (timeOf(stamp) ?? 0) + 1);
  return stampAt(time);
}

/** Whether a host that has agreed on the version `agreed` has had the version `saved`, or a later one. */
export function hasSeen(agreed: string | undefined, saved: string): boolean {
  return agreed === saved || (timeOf(agreed) ?? -Infinity) > (timeOf(saved) ?? Infinity);
}
