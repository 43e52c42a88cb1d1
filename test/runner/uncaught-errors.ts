import { AsyncLocalStorage } from 'node:async_hooks';
import { createRequire } from 'node:module';

// Preloaded into every unit test. To know which test an uncaught error belongs to, tap follows every promise with async_hooks, which is slow
// for tests that make millions of them. AsyncLocalStorage knows the same at almost no cost. tap has no option for it, so this replaces two
// of its parts; unit/uncaught-errors fails if a new tap bypasses that.

const requireOfTap = createRequire(require.resolve('tap'));

requireOfTap('async-hook-domain').Domain = class {
  constructor(readonly onerror: (error: unknown, origin: string) => void) {}

  destroy(): void {}
};

const { TapWrap, tap } = requireOfTap('@tapjs/core');
const runningTest = new AsyncLocalStorage();

TapWrap.prototype.runInAsyncScope = function (work, self, ...args) {
  return runningTest.run(this.test, work.bind(self), ...args);
};

// An unhandled rejection arrives here too.
process.on('uncaughtException', (error, origin) => {
  // tap does not fail a file whose last test has ended.
  process.exitCode = 1;
  (runningTest.getStore() ?? tap()).hookDomain.onerror(error, origin);
});
