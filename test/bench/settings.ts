// Parses the settings that make passes as environment variables.

/** A setting that is a number from 1. @throws Error for any other. */
export function natural(setting: string, value: string): number {
  if (/^[1-9]\d*$/.test(value) && Number(value) <= 65_000) return Number(value);
  throw new Error(`${setting}: "${value}" is no number from 1 to 65000`);
}

/** A setting that is one of several words. @throws Error for any other. */
export function oneOf<Word extends string>(setting: string, value: string, words: readonly Word[]): Word {
  const found = words.find((word) => word === value);
  if (found) return found;
  throw new Error(`${setting}: there is no "${value}" here, but ${words.join(', ')}`);
}
