/** A time as crm_mon writes it (2026-11-25 03:00:00Z, with parts of a second or without), in seconds since 1970; NaN for none. */
export function epochSecondsOf(text: string): number {
  const [, day, time, zone] =
    /^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(?:\.\d+)?\s*(Z|[+-]\d\d:?\d\d)?$/.exec(text.trim()) ?? [];
  const iso = day && `${day}T${time}${(zone ?? '').replace(/^([+-]\d\d)(\d\d)$/, '$1:$2')}`;
  return Date.parse(iso ?? text) / 1000;
}

/** A point in time (seconds since 1970) in this node's own time, as people read it in all that we print. */
export function localTime(seconds: number): string {
  const date = new Date(seconds * 1000);
  const two = (number: number) => String(number).padStart(2, '0');
  const day = [date.getFullYear(), two(date.getMonth() + 1), two(date.getDate())].join('-');
  return `${day} ${[date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':')}`;
}

/** A time as crm_mon writes it, in this node's own; what is none stays as it is. */
export function localTimeOf(text: string): string {
  const seconds = epochSecondsOf(text);
  return Number.isNaN(seconds) ? text : localTime(seconds);
}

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

/** A time as the cluster's configuration writes it (20s, 20, 1min, PT20S), in ms; undefined for what is none. */
export function durationMs(text: string): number | undefined {
  const [, number, unit = ''] = /^\s*(\d+)\s*([a-z]*)\s*$/i.exec(text) ?? [];
  const factor = milliseconds[unit.toLowerCase()];
  if (number !== undefined && factor !== undefined) return Number(number) * factor;
  const [iso, hours = 0, minutes = 0, seconds = 0] = /^PT(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)S)?$/i.exec(text.trim()) ?? [];
  return iso === undefined ? undefined : ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
}
