import { escapeXmlAttr } from '../../ocf/xml';
// How a value is written in each format, and which values do not arrive in the CIB unchanged.

/** For each format, the function that quotes a value. */
export const quoteByFormat = {
  crm: (value: string): string => (isPlain(value) ? value : `"${value.replace(/[\\"]/g, '\\$&')}"`),
  pcs: (value: string): string => (isPlain(value) ? value : `'${value.replace(/'/g, "'\\''")}'`),
  cib: escapeXmlAttr,
} as const;

/**
 * Returns why no format can store a value in the CIB unchanged, as a phrase to follow the parameter's name. The phrase never contains the
 * value.
 */
export function whyCibCannotStore(value: string): string | undefined {
  // Pacemaker 2 turns a tab into spaces and other control characters into octal escapes. XML does not allow the remaining characters.
  if (/[\0-\x1f\x7f\uFFFE\uFFFF]|\p{Surrogate}/u.test(value)) return 'contains a tab or another control character';
  // Node.js decodes invalid UTF-8 in an argument to U+FFFD.
  if (value.includes('\uFFFD')) return 'is not valid UTF-8';
  // Pacemaker 2.1 stops escaping at the first character that is not ASCII, and cuts the value off when it reads it again.
  if (/[^\0-\x7f].*[<&"]/s.test(value))
    return 'has <, & or " after a character that is not ASCII, which Pacemaker cannot store';
  return value.toLowerCase() === '#default' ? 'is "#default", which Pacemaker treats as unset' : undefined;
}

/** Returns why crmsh would alter a value: it turns non-ASCII characters into character references, and does not escape backslashes. */
export function whyCrmshChangesValue(value: string): string | undefined {
  if (/[^\0-\x7f]/.test(value)) return 'has a character that is not ASCII';
  return /\\("|$)/.test(value) ? 'has a backslash at its end or before a double quote' : undefined;
}

function isPlain(value: string): boolean {
  return /^[\w./:@%+,-]+$/.test(value);
}
