import { createRequire } from 'node:module';
import { isDeepStrictEqual } from 'node:util';

// The runner loads this before each test file. In tap's t.match, t.has and t.hasStrict, a list matches every list that begins with it, and
// so `[]` matches any list, as `{}` does any object. With this file a list in a pattern says how many items there are, and an empty
// collection means "none", at any depth and wherever the pattern comes from. tap has no option for it, so this changes the class that
// all three use; unit/exact-patterns fails if a new tap bypasses that.

const { Has } = createRequire(require.resolve('tap'))('tcompare');
const { simpleMatch } = Has.prototype;

Has.prototype.simpleMatch = function () {
  if (!this.parent && isIncomparable(this.object, this.expect))
    throw new TypeError(`the pattern ${this.expect} says nothing about a list or an object: compare a text`);
  if (hasRightSize(this.object, this.expect)) return simpleMatch.call(this);
  this.simple = false;
  this.unmatch();
};

function hasRightSize(found: unknown, pattern: unknown): boolean {
  if (Array.isArray(pattern)) return Array.isArray(found) && found.length === pattern.length;
  if (pattern instanceof Set || pattern instanceof Map) return (found as typeof pattern)?.size === pattern.size;
  return !isDeepStrictEqual(pattern, {}) || isDeepStrictEqual(found, {});
}

/** t.notMatch would pass whatever was found: a string is not sought in a list, and an object reads "[object Object]". */
function isIncomparable(found: unknown, pattern: unknown): boolean {
  if (typeof pattern === 'string') return typeof found === 'object' && found !== null && !(found instanceof Date);
  const isOpaque = (item: unknown) => typeof item === 'object' && /^\[object \w+\]$/.test(String(item));
  return pattern instanceof RegExp && [found].flat().some(isOpaque);
}
