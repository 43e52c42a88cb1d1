import { durationMs } from './duration';
import { Failure, truncateText } from './failure';

/** How each type is parsed, and what a text must be. A parser returns undefined for an invalid text. */
const types = {
  string: { parse: (text: string) => text, expected: 'a string' },
  boolean: { parse: parseBoolean, expected: 'true or false' },
  integer: { parse: parseInteger, expected: 'a whole number, 0 or more' },
  /** In milliseconds. A bare number is seconds. */
  duration: { parse: durationMs, expected: 'a time such as 30s, 200ms or 2m' },
  list: { parse: (text: string): readonly string[] => wordsOf(text), expected: 'a list separated by commas or blanks' },
};

/** A row of an agent's parameter table, which is the only definition of that parameter. */
export interface Parameter {
  readonly type: keyof typeof types;
  readonly shortdesc: string;
  readonly longdesc: string;
  readonly required?: boolean;
  /** Resources of this type must differ in the combination of parameters of one group (OCF 1.1 `unique-group`). */
  readonly uniqueGroup?: string;
  /** May change without a restart (OCF 1.1 `reloadable`). */
  readonly reloadable?: boolean;
  /** The default as an administrator would write it. Without one, an unset parameter is undefined. */
  readonly default?: string;
  /** The only values allowed, listed in the long description. */
  readonly oneOf?: readonly string[];
  /** Returns the problem with a value, if any. Must not examine the system. */
  readonly check?: (text: string) => string | undefined;
}

export type ParameterTable = Readonly<Record<string, Parameter>>;

type TypeOf<P extends Parameter> = NonNullable<ReturnType<(typeof types)[P['type']]['parse']>>;
type ValueOf<P extends Parameter> = P extends { oneOf: readonly (infer V)[] } ? V : TypeOf<P>;

/** The values an agent works with: typed by the table, undefined only where a row has neither a default nor `required`. */
export type ParameterValues<T extends ParameterTable> = {
  readonly [K in keyof T]: ValueOf<T[K]> | (T[K] extends { default: string } | { required: true } ? never : undefined);
};

/** The values that stop receives. Even a required one may be missing. */
export type StopParameters<T extends ParameterTable> = {
  readonly [K in keyof T]: ValueOf<T[K]> | (T[K] extends { default: string } ? never : undefined);
};

export type ParameterTexts = Readonly<Record<string, string>>;

/** Returns the raw values of the `OCF_RESKEY_name` variables. An empty value counts as unset. */
export function parameterTexts(table: ParameterTable, env: NodeJS.ProcessEnv): Record<string, string> {
  const texts: Record<string, string> = {};
  for (const name of Object.keys(table)) {
    const text = env[`OCF_RESKEY_${name}`]?.trim();
    if (text) texts[name] = text;
  }
  return texts;
}

/** Returns one message for each missing or invalid parameter. Does not examine the system. */
export function parameterProblems(table: ParameterTable, texts: ParameterTexts): string[] {
  return Object.entries(table).flatMap(([name, parameter]) => {
    const text = texts[name];
    if (text === undefined) return parameter.required ? [`parameter ${name} is required and not set`] : [];
    const problem = parameterProblem(parameter, text);
    return problem ? [`parameter ${name}="${printable(text)}": ${problem}`] : [];
  });
}

/** Typed values of all parameters, defaults filled in. @throws Failure `bad-parameter` (6) naming the first bad one. */
export function parseParameters<T extends ParameterTable>(table: T, texts: ParameterTexts): ParameterValues<T> {
  const problem = parameterProblems(table, texts)[0];
  if (problem) throw new Failure('bad-parameter', problem);
  return parseValidParameters(table, texts) as ParameterValues<T>;
}

/** Separates out the invalid values of reloadable parameters, which actions ignore. */
export function dropInvalidReloadable(table: ParameterTable, texts: ParameterTexts) {
  const bad = Object.entries(table).filter(
    ([name, row]) => row.reloadable && texts[name] !== undefined && parameterProblem(row, texts[name]) !== undefined,
  );
  const ignored = bad.map(([name]) => name);
  const usable = Object.fromEntries(Object.entries(texts).filter(([name]) => !ignored.includes(name)));
  return { usable, ignored, problems: parameterProblems(Object.fromEntries(bad), texts) };
}

/** Parses the valid parameters and uses the defaults for the rest, because stop must clean up even if a parameter has become invalid. */
export function parseValidParameters<T extends ParameterTable>(table: T, texts: ParameterTexts): StopParameters<T> {
  const values: Record<string, unknown> = {};
  for (const [name, parameter] of Object.entries(table)) {
    const given = texts[name];
    const text = given !== undefined && parameterProblem(parameter, given) === undefined ? given : parameter.default;
    if (text !== undefined) values[name] = types[parameter.type].parse(text);
  }
  return values as StopParameters<T>;
}

/** Returns the problem with one parameter's value, or undefined. Does not examine the system. */
export function parameterProblem(parameter: Parameter, text: string): string | undefined {
  if (/[\0\n\r]/.test(text)) return 'must be one line';
  const { parse, expected } = types[parameter.type];
  if (parse(text) === undefined) return `must be ${expected}`;
  if (parameter.oneOf && !parameter.oneOf.includes(text)) return `must be one of ${parameter.oneOf.join(', ')}`;
  return parameter.check?.(text);
}

/** Parses a boolean as resource agents do: yes, true, 1, ja, on and their opposites, ignoring case. */
export function parseBoolean(text: string): boolean | undefined {
  if (/^(yes|true|1|ja|on)$/i.test(text)) return true;
  if (/^(no|false|0|nein|off)$/i.test(text)) return false;
  return undefined;
}

function parseInteger(text: string): number | undefined {
  return /^\d{1,9}$/.test(text) ? Number(text) : undefined;
}

/** Splits a list at whitespace and commas. */
export function wordsOf(text = ''): string[] {
  return text.split(/[\s,]+/).filter((word) => word !== '');
}

/** Makes a text safe to quote in a message: printable ASCII only, and at most 80 characters. */
export function printable(text: string): string {
  return truncateText(text.replace(/[^\x20-\x7e]/g, '?'), 80);
}
