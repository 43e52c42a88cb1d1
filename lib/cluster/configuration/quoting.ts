// How a value is written in each format, and which values do not arrive in the CIB unchanged.

/** Writes a value so that it is read as one value. */
export const quoting = {
  crm: (value: string): string => (isPlain(value) ? value : `"${value.replace(/[\\"]/g, '\\$&')}"`),
  pcs: (value: string): string => (isPlain(value) ? value : `'${value.replace(/'/g, "'\\''")}'`),
  cib: xmlText,
} as const;

/** Why a value would not arrive in the CIB as it is, whichever way it is loaded; to be read behind its name. It never quotes the value. */
export function whyUnstorable(value: string): string | undefined {
  // Pacemaker 2 turns a tab into blanks and other control characters into octal escapes; XML has no room for the rest.
  if (/[\0-\x1f\x7f\uFFFE\uFFFF]|\p{Surrogate}/u.test(value)) return 'contains a tab or another control character';
  // That is what a byte that is not UTF-8 has become in an argument.
  if (value.includes('\uFFFD')) return 'is not valid UTF-8';
  // Pacemaker 2.1 stops escaping at the first character that is not ASCII, and cuts the value off when it reads it again.
  if (/[^\0-\x7f].*[<&"]/s.test(value))
    return 'has <, & or " after a character that is not ASCII, which Pacemaker cannot store';
  return value.toLowerCase() === '#default' ? 'is "#default", which Pacemaker treats as unset' : undefined;
}

/** What crmsh cannot load besides: it turns non-ASCII characters into character references, and does not escape backslashes. */
export function whyCrmAlters(value: string): string | undefined {
  if (/[^\0-\x7f]/.test(value)) return 'has a character that is not ASCII';
  return /\\("|$)/.test(value) ? 'has a backslash at its end or before a double quote' : undefined;
}

export function xmlText(value: string): string {
  return value.replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
}

function isPlain(value: string): boolean {
  return /^[\w./:@%+,-]+$/.test(value);
}
