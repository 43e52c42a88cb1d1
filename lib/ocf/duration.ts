const milliseconds: Readonly<Record<string, number>> = {
  us: 0.001,
  usec: 0.001,
  ms: 1,
  msec: 1,
  '': 1000,
  s: 1000,
  sec: 1000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
  hr: 3_600_000,
};

/** Converts a Pacemaker duration (20s, 20, 1min, PT20S) to ms. Returns undefined if it is invalid. */
export function durationMs(text: string): number | undefined {
  const [, number, unit = ''] = /^\s*(\d{1,9})\s*([a-z]{0,4})\s*$/i.exec(text) ?? [];
  const factor = milliseconds[unit.toLowerCase()];
  if (number !== undefined && factor !== undefined) return Number(number) * factor;
  const [iso, hours = 0, minutes = 0, seconds = 0] =
    /^PT(?=\d)(?:(\d{1,9})H)?(?:(\d{1,9})M)?(?:(\d{1,9})S)?$/i.exec(text.trim()) ?? [];
  return iso === undefined ? undefined : ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
}
