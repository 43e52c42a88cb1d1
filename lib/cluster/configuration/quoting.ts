// How a value is written in each format, and which values do not arrive in the CIB unchanged.

/** Writes a value so that it is read as one value. */
export const quoting = {
  crm: (value: string): string => (isPlain(value) ? value : `"${value.replace(/[\\"]/g, '\\$&')}"`),
  pcs: (value: string): string => (isPlain(value) ? value : `'${value.replace(/'/g, "'\\''")}'`),
  cib: xmlText,
} as const;

export function xmlText(value: string): string {
  return value.replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
}

function isPlain(value: string): boolean {
  return /^[\w./:@%+,-]+$/.test(value);
}
