import type { Test } from 'tap';

/**
 * Replaces a function until the end of the test. t.capture and t.intercept would record a stack trace for each call, which takes most of the
 * time of a test that makes thousands.
 */
export function replaceMethod(t: Test, object: object, name: string, method: unknown): void {
  const original = object[name];
  object[name] = method;
  t.teardown(() => {
    object[name] = original;
  });
}
