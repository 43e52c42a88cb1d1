import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'tap';

// These tests pass only under test/run.ts, which preloads test/runner/module-cache.ts into each Node process.

function output(cache: string, script: string): string {
  const words = [`MODULE_CACHE=${cache}`, process.execPath, '--print', script];
  return execFileSync('env', words, { cwd: __dirname, encoding: 'utf8' }).trim();
}

test('a second process searches for no module that the first has found, and has the same stack traces', async (t) => {
  const cache = t.testdir();
  const script = `
    const Module = require('node:module');
    const findPath = Module._findPath;
    const searched = [];
    Module._findPath = (...args) => searched.push(args[0]) && findPath(...args);
    try {
      require('../../lib/ocf/exit-reasons').idOfReason(Symbol());
    } catch (error) {
      JSON.stringify({ searched, place: /exit-reasons.js:.*/.exec(error.stack)[0] });
    }`;
  const [uncached, first, second] = ['', cache, cache].map((one) => JSON.parse(output(one, script)));
  t.ok(uncached.searched.length > 1);
  t.strictSame(first, uncached);
  t.strictSame(second, { searched: ['../../lib/ocf/exit-reasons'], place: uncached.place });
});

test('what a module of the product imports is loaded at its first use, with the mocks of that module', async (t) => {
  const script = `
    const isLoaded = () => require.resolve('../../lib/ocf/failure') in require.cache;
    const { parseXml } = require('../../lib/pacemaker/cib');
    const before = isLoaded();
    parseXml('<', 'the test').catch(() => console.log(before, isLoaded()));
    '';`;
  t.equal(output(t.testdir(), script), 'false true');

  class Failure extends Error {}
  const mocks = { '../../lib/ocf/failure': { ...require('../../lib/ocf/failure'), Failure } };
  const { parseXml } = t.mockRequire('../../lib/pacemaker/cib', mocks);
  const error = await parseXml('<', 'the test').catch((thrown) => thrown);
  t.ok(error instanceof Failure);
});

test('a dynamic import gets the real module, even in a module that was loaded with mocks', async (t) => {
  const { parseXml } = t.mockRequire('../../lib/pacemaker/cib', { xml2js: {} });
  t.equal((await parseXml('<cib/>', 'the test')).name, 'cib');
});

test('a module that a test has written is read anew by each process', async (t) => {
  const directory = t.testdir({ cache: {} });
  const file = JSON.stringify(join(directory, 'own.js'));
  for (const value of ['1', '2']) {
    const script = `fs.writeFileSync(${file}, 'module.exports = ${value}'); require(${file})`;
    t.equal(output(join(directory, 'cache'), script), value);
  }
});

test('a process that cannot use the cache works without it', async (t) => {
  t.equal(output(join(t.testdir(), 'missing'), "require('../../lib/ocf/duration').durationMs('2s')"), '2000');
});
