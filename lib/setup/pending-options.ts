import { exposedSecretWarnings } from '../cluster/configuration/fencing';
import { type Options, type OptionTexts, optionKey, optionTextsOf } from '../site/options';

// The first node's options in the CIB, where the next node finds them before it knows the shared directory.

const plainOptions = [
  'directory',
  'nic',
  'ip',
  'hostname',
  'netmask',
  'database',
  'after',
  'drbd',
  'nodes',
  'templates',
] as const;

/** The options that a set-up must be given. It inherits the pair's other options from the records in the shared directory. */
export const pairOptions = [...plainOptions, 'fences', 'sbd', 'fencing'] as const;

/** Whether a --fence has a secret in its text instead of in a file. Such options are not passed on. */
export function hasExposedSecret({ fences = [] }: Options): boolean {
  return fences.some((text) => exposedSecretWarnings(text).length > 0);
}

/** The options as the values of a property set. */
export function pendingValues(options: Options): Record<string, string> {
  const texts = optionTextsOf(options);
  const fences = hasExposedSecret(options) ? [] : (options.fences ?? []);
  const pairs = [
    ...plainOptions.map((name) => [optionKey(name), texts[name]]),
    ...fences.map((text, index) => [`fence-${index + 1}`, text]),
    ['sbd', options.sbd ? 'true' : undefined],
    ['no-fencing', options.fencing === false ? 'true' : undefined],
  ];
  return Object.fromEntries(pairs.filter(([, value]) => value !== undefined));
}

/** Converts the values of the property set back to options. */
export function pendingTexts(values: Readonly<Record<string, string>>): OptionTexts {
  const fences = Object.entries(values).flatMap(([name, text]) => (/^fence-\d+$/.test(name) ? [text] : []));
  return {
    ...Object.fromEntries(plainOptions.map((name) => [name, values[optionKey(name)]])),
    ...(fences.length > 0 && { fences }),
    ...(values.sbd === 'true' && { sbd: true }),
    ...(values['no-fencing'] === 'true' && { fencing: false }),
  };
}
