import { exposedSecretWarnings } from '../cluster/configuration/fencing';
import type { Options, OptionTexts } from '../site/options';
import { optionKey, optionTextsOf, rowsWith } from './read-options';

// The first node's `passedOn` options in the CIB, where the next node finds them before it knows the shared directory. The keys are those
// of /etc/xcatha.conf. The values of a repeated option are numbered: fence-1, fence-2.

/** Whether a --fence has a secret in its text instead of in a file. Such options are not passed on. */
export function hasExposedSecret({ fences = [] }: Options): boolean {
  return fences.some((text) => exposedSecretWarnings(text).length > 0);
}

/** The options as the values of a property set. */
export function pendingValues(options: Options): Record<string, string> {
  const texts = optionTextsOf(hasExposedSecret(options) ? { ...options, fences: undefined } : options);
  return Object.fromEntries(
    rowsWith('passedOn').flatMap(([name, row]) => {
      const [key, text] = [optionKey(name), texts[name]];
      if (typeof text === 'object') return text.map((one, index) => [`${key}-${index + 1}`, one]);
      if (typeof text === 'boolean') return text === (row.default ?? false) ? [] : [[key, 'true']];
      return text === undefined ? [] : [[key, text]];
    }),
  );
}

/** Converts the values of the property set back to options. */
export function pendingTexts(values: Readonly<Record<string, string>>): OptionTexts {
  return Object.fromEntries(
    rowsWith('passedOn').map(([name, row]) => {
      const key = optionKey(name);
      if (!row.flags.includes('<')) return [name, values[key] === 'true' ? !row.default : undefined];
      if (!row.repeats) return [name, values[key]];
      const numbered = new RegExp(`^${key}-\\d+$`);
      const texts = Object.entries(values).flatMap(([other, text]) => (numbered.test(other) ? text : []));
      return [name, texts.length > 0 ? texts : undefined];
    }),
  );
}
