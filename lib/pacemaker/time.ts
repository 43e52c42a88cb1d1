/** Converts a crm_mon timestamp (2026-11-25 03:00:00Z, optionally with fractions) to seconds since 1970. Returns NaN if it is invalid. */
export function parseCrmTime(text: string): number {
  const [, day, time, zone] =
    /^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(?:\.\d+)?\s*(Z|[+-]\d\d:?\d\d)?$/.exec(text.trim()) ?? [];
  const iso = day && `${day}T${time}${(zone ?? '').replace(/^([+-]\d\d)(\d\d)$/, '$1:$2')}`;
  return Date.parse(iso ?? text) / 1000;
}

/** Formats seconds since 1970 in this node's time zone. All our output uses this format. */
export function localTimeText(seconds: number): string {
  const date = new Date(seconds * 1000);
  const two = (number: number) => String(number).padStart(2, '0');
  const day = [date.getFullYear(), two(date.getMonth() + 1), two(date.getDate())].join('-');
  return `${day} ${[date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':')}`;
}

/** Converts a crm_mon timestamp to this node's time zone. Other text is returned unchanged. */
export function crmTimeText(text: string): string {
  const seconds = parseCrmTime(text);
  return Number.isNaN(seconds) ? text : localTimeText(seconds);
}
