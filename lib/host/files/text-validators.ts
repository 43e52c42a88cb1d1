import { ipFamily } from '../network/ip-address';
import { textThat, type Validator } from './json';
import { absolutePathProblem } from './paths';

// Validators for text that comes from another node. They have their own file because no monitor needs them.

export function matching(pattern: RegExp): Validator<string> {
  return textThat((text) => pattern.test(text));
}

/** Text without control characters other than tabs. */
export const textLine = matching(/^[\t\P{Cc}]*$/u);
/** A name that no program takes for an option or a path. */
export const safeName = matching(/^\w[\w.@:+-]*$/);
export const hostName = matching(/^\w[\w.-]{0,252}$/);
export const ipAddress = textThat((text) => ipFamily(text) !== undefined);
export const absolutePath = textThat((text) => absolutePathProblem(text) === undefined);
