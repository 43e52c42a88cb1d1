import { tryCall } from '../../ocf/failure';
import { withoutBom } from './text-file';

/** The value of a JSON text; undefined where that is missing or damaged. */
export function tryParseJson(text: string | null | undefined): unknown {
  return tryCall(() => JSON.parse(withoutBom(text ?? '')));
}

type KindOf<V> = V extends string
  ? 'string'
  : V extends number
    ? 'number'
    : V extends boolean
      ? 'boolean'
      : V extends readonly unknown[]
        ? 'list'
        : 'object';

/** The required fields of T, with the JSON type of each. The compiler checks that all are listed. */
export type FieldTypes<T> = { readonly [K in keyof T as undefined extends T[K] ? never : K]: KindOf<T[K]> };

/** Returns a stored value if it has these fields, otherwise undefined. It may be damaged, or written by another version. */
export function ifValid<T>(value: unknown, fields: FieldTypes<T>): T | undefined {
  if (kindOf(value) !== 'object') return undefined;
  const found = value as Readonly<Record<string, unknown>>;
  return Object.entries(fields).every(([name, kind]) => kindOf(found[name]) === kind) ? (value as T) : undefined;
}

function kindOf(value: unknown): string {
  if (Array.isArray(value)) return 'list';
  return value === null ? 'nothing' : typeof value;
}
