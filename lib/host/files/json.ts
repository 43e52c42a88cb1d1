import { tryCall } from '../../ocf/failure';
import { withoutBom } from './text-file';

// Parses JSON and validates it, field by field. Unknown fields pass, since a later release may add some.

/** The value of a JSON text; undefined where that is missing or damaged. */
export function tryParseJson(text: string | null | undefined): unknown {
  return tryCall(() => JSON.parse(withoutBom(text ?? '')));
}

/** Returns the place of the first invalid value, such as `.peer.ip`, or '' for the value itself; undefined if all is valid. */
export type Validator<T> = ((value: unknown) => string | undefined) & { readonly type?: T };

/** The type of the values that have a shape, so that the fields of a message are declared once. */
export type TypeOf<S extends Validator<unknown>> = Exclude<S['type'], undefined>;

export function passesValidation<T>(value: unknown, shape: Validator<T>): value is T {
  return shape(value) === undefined;
}

/** @throws Error that names the invalid field, but not its value. */
export function requireValid<T>(value: unknown, shape: Validator<T>, what: string): T {
  const place = shape(value);
  if (place === undefined) return value as T;
  throw new Error(place === '' ? `${what} is invalid` : `${what} has an invalid field ${place.replace(/^\./, '')}`);
}

/** A value's type as far as JSON tells it, without the content of a list or an object. */
type JsonType<V> = V extends string
  ? string
  : V extends number
    ? number
    : V extends boolean
      ? boolean
      : V extends readonly unknown[]
        ? readonly unknown[]
        : object;

/** A validator for each required field of T. The compiler checks that all are listed. */
export type FieldTypes<T> = {
  readonly [K in keyof T as undefined extends T[K] ? never : K]: Validator<JsonType<T[K]>>;
};

/** Returns a stored value if it has the required fields, otherwise undefined. It may be damaged, or written by another version. */
export function ifValid<T>(value: unknown, required: FieldTypes<T>): T | undefined {
  return passesValidation(value, fields<unknown>(required)) ? (value as T) : undefined;
}

function satisfying<T>(isValid: (value: unknown) => boolean): Validator<T> {
  return (value) => (isValid(value) ? undefined : '');
}

export function textThat(isValid: (text: string) => boolean): Validator<string> {
  return satisfying((value) => typeof value === 'string' && isValid(value));
}

export function oneOf<const T>(values: readonly T[]): Validator<T> {
  return satisfying((value) => values.includes(value as T));
}

export const anything = satisfying<unknown>(() => true);
export const flag = oneOf([true, false]);
export const number = satisfying<number>(Number.isFinite);
export const anyText = textThat(() => true);
export const anyList = satisfying<readonly unknown[]>(Array.isArray);
export const anyObject = satisfying<object>(isObject);

export function optional<T>(shape: Validator<T>): Validator<T | undefined> {
  return (value) => (value === undefined ? undefined : shape(value));
}

export function listOf<T>(shape: Validator<T>): Validator<readonly T[]> {
  return (value) => (Array.isArray(value) ? firstInvalid(value.map((item, at) => [`[${at}]`, shape(item)])) : '');
}

/** An object with any keys. */
export function mapOf<T>(shape: Validator<T>): Validator<Record<string, T>> {
  return (value) => (isObject(value) ? firstInvalid(Object.values(value).map((item) => ['.*', shape(item)])) : '');
}

/** An object with these fields. If T is given, the compiler asks for all of its fields, also the optional ones. */
export function fields<T>(
  shapes: { readonly [K in keyof Required<T>]: Validator<T[K] | Absent<T, K>> },
): Validator<Fields<T>> {
  const named = Object.entries<Validator<unknown>>(shapes);
  return (value) =>
    isObject(value) ? firstInvalid(named.map(([name, shape]) => [`.${name}`, shape(value[name])])) : '';
}

/** A field that may be undefined may also be left out. */
type Fields<T> = Readonly<Partial<T> & { [K in keyof T as undefined extends T[K] ? never : K]: T[K] }>;
type Absent<T, K extends keyof T> = Record<never, never> extends Pick<T, K> ? undefined : never;

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function firstInvalid(results: readonly (readonly [step: string, place: string | undefined])[]): string | undefined {
  return results.find(([, place]) => place !== undefined)?.join('');
}
